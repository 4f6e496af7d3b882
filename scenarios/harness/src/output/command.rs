//! The command that repeats a run.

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
    let sets = sets.iter().map(|set| format!("--set {}", quoted(set)));
    let mutant = mutant.map(|mutant| format!("--mutant {}", quoted(mutant)));
    system.into_iter().chain(sets).chain(mutant).collect()
}

/// Quotes a word for a shell if necessary.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=@+:,%".contains(c);
    if word.chars().all(is_plain) && !word.is_empty() {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}
