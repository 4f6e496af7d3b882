//! The scenarios that tests of the whole catalog run. The variable `PARTITURA_ONLY=zab` restricts
//! them to those with that word in their name, family or protocol.

use std::sync::LazyLock;

use scenarios::family::JUDGED;
use scenarios::registry::{self, Entry, shipped};
use scenarios::{Prepared, Scenario, catalog, prepare};

/// The word that restricts the tests.
#[expect(clippy::disallowed_methods, reason = "a switch for the person who runs the tests")]
pub(crate) fn only() -> Option<String> {
    std::env::var("PARTITURA_ONLY").ok()
}

fn is_selected(name: &str) -> bool {
    only().is_none_or(|word| name.contains(&word))
}

/// True if the word is in the name of the protocol or of its family.
pub(crate) fn is_protocol_selected(protocol: &str) -> bool {
    let judged = JUDGED.iter().find(|judged| judged.protocol == protocol);
    is_selected(protocol) || judged.is_some_and(|judged| is_selected(judged.family))
}

/// True if the tests write the generated files, instead of comparing them.
#[expect(clippy::disallowed_methods, reason = "a switch for the person who runs the tests")]
pub(crate) fn is_rewriting() -> bool {
    std::env::var("REWRITE").is_ok()
}

/// The size of a statistical test: `thorough` with `PARTITURA_THOROUGH=1`. The name of such a test
/// begins with `sampled_`, by which `.ci/run thorough` finds it.
#[expect(clippy::disallowed_methods, reason = "a switch for the person who runs the tests")]
pub(crate) fn sample<T>(usual: T, thorough: T) -> T {
    let thread = std::thread::current();
    let test = thread.name().unwrap_or_default();
    assert!(test.contains("::sampled_"), "`{test}` would never run with its whole sample");
    if std::env::var("PARTITURA_THOROUGH").is_ok() { thorough } else { usual }
}

/// The step through the cases of a sampled test. A thorough or a restricted test omits none.
pub(crate) fn stride(usual: usize) -> usize {
    sample(if only().is_some() { 1 } else { usual }, 1)
}

/// The selected protocols.
pub(crate) fn protocols() -> impl Iterator<Item = &'static Entry> {
    // The catalog starts no programs; `node.rs` tests the protocol that does.
    registry::ALL
        .iter()
        .filter(|protocol| protocol.name != "external" && is_protocol_selected(protocol.name))
}

/// The selected scenarios and variants. Those with the tag `slow` are checked but not returned.
pub(crate) fn scenarios() -> &'static [Scenario] {
    static SELECTED: LazyLock<Vec<Scenario>> = LazyLock::new(|| {
        let loaded = catalog::ALL.iter().map(|entry| shipped().load(entry.name)?.with_variants());
        let mut all: Vec<Scenario> =
            loaded.flat_map(|it| it.unwrap_or_else(|why| panic!("{why}"))).collect();
        all.retain(|scenario| {
            if scenario.is_slow() {
                systems(scenario);
                return false;
            }
            let has_protocol = scenario.file.systems.iter().any(|it| is_selected(&it.protocol));
            has_protocol || is_selected(scenario.family()) || is_selected(&scenario.label())
        });
        assert!(!all.is_empty(), "PARTITURA_ONLY selects no scenario");
        all
    });
    &SELECTED
}

/// All systems of a scenario, ready to run.
pub(crate) fn systems(scenario: &Scenario) -> Vec<Prepared> {
    let prepared = |system| prepare(scenario, system, None).unwrap_or_else(|why| panic!("{why}"));
    scenario.systems().into_iter().map(prepared).collect()
}

/// All systems of the selected scenarios.
pub(crate) fn every_system() -> impl Iterator<Item = (&'static Scenario, Prepared)> {
    scenarios().iter().flat_map(|it| systems(it).into_iter().map(move |system| (it, system)))
}
