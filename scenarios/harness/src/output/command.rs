//! The command that repeats a run.

#[doc(inline)]
pub use reports::program::quoted;

use crate::check::Scenario;
use crate::document::bare_value;

/// The command that runs a scenario with `changes`.
pub fn command(scenario: &Scenario, changes: &[String]) -> String {
    let mut words = vec![format!("partitura {}", quoted(scenario.argument()))];
    words.extend(changes.iter().cloned());
    words.join(" ")
}

/// Changes of a scenario as options.
pub fn changes(system: Option<&str>, sets: &[String], mutant: Option<&str>) -> Vec<String> {
    let system = system.map(|system| format!("--system {}", quoted(system)));
    // `--search` can be given only once, and the last change counts.
    let last_search = sets.iter().rposition(|set| set.starts_with("chaos.search="));
    let counts = |(index, set): &(usize, &String)| {
        !set.starts_with("chaos.search=") || Some(*index) == last_search
    };
    let sets = sets.iter().enumerate().filter(counts).map(|(_, set)| set).map(|set| {
        match set.strip_prefix("chaos.search=") {
            Some(level @ ("plain" | "aimed" | "wide")) => format!("--search {level}"),
            Some(_) | None if cfg!(windows) => format!("--set {}", quoted(&with_bare_words(set))),
            Some(_) | None => format!("--set {}", quoted(set)),
        }
    });
    let mutant = mutant.map(|mutant| format!("--mutant {}", quoted(mutant)));
    system.into_iter().chain(sets).chain(mutant).collect()
}

/// A change without double quotes, if it then means the same. The shells of Windows
/// disagree on quotes inside a word.
fn with_bare_words(set: &str) -> String {
    let value = |set: &str| bare_value(set.split_once('=')?.1);
    for quote in ["", "'"] {
        let spelling = set.replace('"', quote);
        if value(set).is_some() && value(set) == value(&spelling) {
            return spelling;
        }
    }
    set.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_are_dropped_only_where_they_mean_nothing() {
        assert_eq!(with_bare_words(r#"expect={"never":["a"]}"#), "expect={never:[a]}");
        assert_eq!(with_bare_words(r#"config={"acks":"1"}"#), "config={'acks':'1'}");
        for needed in [r#"tags=["a,b's"]"#, r#"title="1""#] {
            assert_eq!(with_bare_words(needed), needed);
        }
    }
}
