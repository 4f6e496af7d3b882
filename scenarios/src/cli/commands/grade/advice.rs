//! What a student reads about a failed stage: the first violation, and the chapter's rule for it.

use std::path::Path;

use reports::program::{PROGRAM, as_called, quoted};
use reports::sweep::{SweepSummary, Violated};
use sim_engine::Duration;

use crate::cli::course::course_file;

/// Each invariant with the rules of the chapter on Raft whose breach usually violates it.
const RULES: &[(&str, &[u8])] = &[
    ("election-liveness", &[1]),
    ("vote-uniqueness", &[2]),
    ("election-safety", &[2]),
    ("election-majority", &[2, 4]),
    ("persistent-state", &[2, 4]),
    ("election-restriction", &[3]),
    ("leader-completeness", &[3]),
    ("entries-from-leader", &[4, 5]),
    ("leader-append-only", &[4, 5]),
    ("log-matching", &[5]),
    ("committed-log-append-only", &[5]),
    ("state-machine-safety", &[5]),
    ("followers-catch-up", &[5]),
    ("persistent-log", &[6]),
    ("durability", &[6]),
    ("requests-succeed", &[5, 6]),
    ("current-term-commit", &[7]),
    ("linearizability", &[6, 9]),
];

/// The lines about a sweep that has not passed. The first continues that of its stage.
pub(super) fn of(summary: &SweepSummary) -> String {
    let unexpected = summary.violated.iter().filter(|violated| !violated.expected);
    let Some(first) = unexpected.min_by_key(|violated| order(violated)) else {
        return format!("{}\n    {}", summary.scenario, summary.unmet.join("\n    "));
    };

    let Violated { invariant, first_seed, at, why, .. } = first;
    let mut lines = vec![
        format!("`{invariant}` is violated in {}, seed {first_seed}", summary.scenario),
        format!("at {at}: {why}"),
    ];
    let numbers = RULES.iter().filter(|(name, _)| name == invariant).flat_map(|(_, rules)| *rules);
    lines.extend(numbers.filter_map(|number| rule(*number)));
    if let Some(file) = &first.failure {
        lines.push(format!("your run  {}", Path::new(file).with_extension("svg").display()));
        lines.push(format!("repeat    {PROGRAM} replay {}", quoted(file)));
    } else {
        lines.push(format!("repeat    {}", as_called(&first.command)));
    }
    lines.join("\n    ")
}

/// Sorts causes before their consequences: by time, and without a leader no request succeeds.
fn order(violated: &Violated) -> impl Ord + use<> {
    let time = violated.at.replace(' ', "").parse::<Duration>().ok();
    (violated.first_seed, time, violated.invariant == "requests-succeed")
}

/// The title of a rule and the command that draws its figure, from the text of the chapter.
fn rule(number: u8) -> Option<String> {
    let (_, rules) = course_file("raft.md")?.split_once("## The rules")?;
    let (_, rule) = rules.split_once(&format!("\n{number}. **"))?;
    let (title, text) = rule.split_once("**")?;
    let (_, lesson) = text.split_once("Lesson: `")?;
    let (lesson, _) = lesson.split_once('`')?;
    Some(format!("rule {number}    {title} Its figure: {PROGRAM} {lesson}"))
}

#[cfg(test)]
mod tests {
    use sim_engine::Protocol;

    use super::*;

    #[test]
    fn each_invariant_and_rule_exists() {
        for (name, numbers) in RULES {
            assert!(crate::external::External::INVARIANTS.iter().any(|info| info.name == *name));
            assert!(numbers.iter().all(|number| rule(*number).is_some()), "{name}");
        }
        let second = rule(2).unwrap();
        assert!(second.contains("One vote per term.") && second.ends_with("second-vote@granted"));
    }
}
