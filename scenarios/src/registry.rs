//! The protocols of this program.

use std::sync::{LazyLock, OnceLock};

pub use partitura::Entry;
use partitura::Registry;

use crate::catalog;
use crate::family::PROTOCOLS;

/// Every protocol, in the order of lists: Raft, then the others as the course has them. Those of
/// examples come last.
#[doc(hidden)]
pub static ALL: LazyLock<Vec<Entry>> = LazyLock::new(|| {
    // A name that several protocols have is explained with the first one.
    let (mut all, others): (Vec<Entry>, Vec<Entry>) =
        PROTOCOLS.iter().partition(|entry| entry.name.ends_with("raft"));
    all.extend(others);
    #[cfg(all(feature = "cli", unix))]
    all.push(Entry {
        build: crate::external::build,
        ..Entry::described::<crate::external::External>()
    });
    all.extend(ADDED.get().into_iter().flatten());
    all
});

static ADDED: OnceLock<Vec<Entry>> = OnceLock::new();

/// The protocols of [`ALL`] and the scenarios of the catalog.
#[doc(hidden)]
pub fn shipped() -> &'static Registry {
    // A page brings its scenario: the catalog would only enlarge the engine of the player.
    const CATALOG: &[catalog::CatalogEntry] = if cfg!(player_engine) { &[] } else { catalog::ALL };
    static SHIPPED: LazyLock<Registry> = LazyLock::new(|| {
        Registry::of(&ALL, CATALOG)
            .with_deployments(include_str!("../deployments.json"), other_name)
            .with_related_lessons(related_lesson)
    });
    &SHIPPED
}

/// The protocol or product for a word that only the glossary of the command line has.
fn other_name(word: &str) -> Option<&'static str> {
    (GLOSSARY.get()?.system)(word)
}

/// A lesson on a word of the glossary.
fn related_lesson(word: &str) -> Option<&'static str> {
    (GLOSSARY.get()?.lesson)(word)
}

/// Look-ups in the glossary, which the engine of the player does not contain.
#[derive(Debug)]
pub(crate) struct Glossary {
    pub(crate) system: fn(&str) -> Option<&'static str>,
    pub(crate) lesson: fn(&str) -> Option<&'static str>,
}

/// The command line sets it, so that a file can name its protocol by a term of that system.
pub(crate) static GLOSSARY: OnceLock<Glossary> = OnceLock::new();

/// Adds protocols. Has an effect only once, before the first use of the list.
pub(crate) fn add(protocols: &[Entry]) {
    ADDED.get_or_init(|| protocols.to_vec());
}

/// True if the engine of the player has this protocol.
pub(crate) fn runs_in_browser(name: &str) -> bool {
    PROTOCOLS.iter().any(|entry| entry.name == name)
}

/// The protocol called `name`.
#[doc(hidden)]
pub fn find(name: &str) -> Option<&'static Entry> {
    ALL.iter().find(|entry| entry.name == name)
}
