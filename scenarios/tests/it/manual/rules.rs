//! Each rule of a teaching chapter names its code, and a lesson in which a client is harmed
//! without it.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;
use std::path::Path;

use partitura::internal::run::recorded;
use scenarios::registry::shipped;

use crate::support::selection::systems;

const CHAPTERS: [&str; 7] = [
    "quorum",
    "atomic-commit",
    "raft",
    "zab",
    "redis-replication",
    "redis-sentinel",
    "redis-cluster",
];

/// The invariants and liveness properties about what clients see.
const OF_CLIENTS: &[&str] = &[
    "acknowledged-writes-survive",
    "ephemeral-lifetime",
    "exactly-once",
    "linearizability",
    "no-stale-reads",
    "operations-succeed",
    "regularity",
    "requests-answered",
    "resharding-keeps-keys",
    "sequential-consistency",
    "servers-answer",
    "session-order",
    "total-balance",
    "wait-means-executed",
    "watch-order",
];

/// An item of the list below `## The rules`.
struct Rule {
    lesson: String,
    function: String,
    /// From the folder of the course.
    file: String,
}

impl Rule {
    /// Reads an item whose lines are joined.
    fn parse(number: u32, item: &str) -> Option<Self> {
        let rest = item.strip_prefix(&format!("{number}. **"))?;
        let (_title, rest) = rest.split_once("** ")?;
        let (_statement, rest) = rest.split_once(" Lesson: `")?;
        let (lesson, rest) = rest.split_once("`. Code: [`")?;
        let (function, rest) = rest.split_once("`](")?;
        let file = rest.strip_suffix(").")?;
        Some(Self { lesson: lesson.into(), function: function.into(), file: file.into() })
    }
}

fn read(file: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/course").join(file);
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{file}: {error}"));
    text.replace("\r\n", "\n")
}

fn rules_of(chapter: &str) -> Vec<Rule> {
    let text = read(&format!("{chapter}.md"));
    let (_, rest) = text.split_once("\n## The rules\n").unwrap_or_default();
    let section = rest.split("\n## ").next().unwrap().replace("\n   ", " ");
    let is_item = |line: &&str| {
        line.split_once(". ").is_some_and(|(number, _)| number.parse::<u32>().is_ok())
    };
    let mut rules = Vec::new();
    for (item, number) in section.lines().filter(is_item).zip(1..) {
        let rule = Rule::parse(number, item);
        rules.push(rule.unwrap_or_else(|| panic!("{chapter}.md: malformed rule {number}: {item}")));
    }
    assert!((5..=9).contains(&rules.len()), "{chapter}.md has {} rules", rules.len());
    rules
}

/// Runs a lesson, and returns the invariants that it violates as it expects to.
fn violated_in(lesson: &str) -> BTreeSet<&'static str> {
    let scenario = shipped().load(lesson).unwrap_or_else(|problem| panic!("{problem}"));
    assert!(scenario.file.has_figure(), "{lesson} has no figure");
    let mut names = BTreeSet::new();
    for system in systems(&scenario) {
        let report = recorded(&system, scenario.seed(), String::new());
        assert!(report.is_met(), "{lesson}: {:?}", report.unmet());
        let violated = report.outcome.invariants.iter().filter(|it| it.violation.is_some());
        names.extend(violated.map(|it| it.name));
    }
    names
}

#[test]
fn each_rule_names_a_function_of_its_file() {
    for Rule { function, file, .. } in CHAPTERS.into_iter().flat_map(rules_of) {
        let code = read(&file);
        let is_defined = ['(', '<'].iter().any(|it| code.contains(&format!("fn {function}{it}")));
        assert!(is_defined, "{file} has no function `{function}`");
    }
}

#[test]
fn a_client_is_harmed_without_each_rule_but_not_with_it() {
    let mut harmless = Vec::new();
    for Rule { lesson, .. } in CHAPTERS.into_iter().flat_map(rules_of) {
        let (base, _) = lesson.split_once('@').unwrap_or_else(|| panic!("{lesson} is no variant"));
        let added = &violated_in(&lesson) - &violated_in(base);
        if !added.iter().any(|name| OF_CLIENTS.contains(name)) {
            harmless.push(format!("{lesson} only adds violations of {added:?}"));
        }
    }
    assert!(harmless.is_empty(), "{harmless:#?}");
}
