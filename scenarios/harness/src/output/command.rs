//! The command that repeats a run.

#[doc(inline)]
pub use reports::program::quoted;

use crate::check::Scenario;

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
            Some(_) | None => format!("--set {}", quoted(set)),
        }
    });
    let mutant = mutant.map(|mutant| format!("--mutant {}", quoted(mutant)));
    system.into_iter().chain(sets).chain(mutant).collect()
}
