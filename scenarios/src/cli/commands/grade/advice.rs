//! What a student reads about a failed stage: the first violation, and the chapter's rule for it.

use std::path::Path;

use reports::program::{PROGRAM, as_called, quoted};
use reports::sweep::{Gap, SweepSummary, Violated};
use sim_engine::Duration;

use crate::cli::contents::course::course_file;

/// Each invariant with the rules of the chapter on Raft that it concerns, and its usual cause.
const RULES: &[(&str, &[u8], &str)] = &[
    (
        "node-protocol",
        &[],
        "a handler must return, and must not crash or print; `replay` shows its stderr",
    ),
    (
        "election-liveness",
        &[1],
        "a timer is not random, not set after a change of role, or not restarted",
    ),
    ("vote-uniqueness", &[2], "votedFor is not checked, not set, or cleared within a term"),
    ("election-safety", &[2], "a server has voted twice, or votes are miscounted"),
    (
        "election-majority",
        &[2, 4],
        "require more than half of the voters in this term, and step down in a later one",
    ),
    (
        "persistent-state",
        &[2, 4],
        "save each new term and vote; only a higher term clears the vote",
    ),
    (
        "election-restriction",
        &[3],
        "compare the last terms first, and the lengths only if these are equal, also after a restart",
    ),
    (
        "leader-completeness",
        &[3],
        "an outdated candidate has won, or the entry was committed too early",
    ),
    (
        "entries-from-leader",
        &[4, 5],
        "an old leader is obeyed, or entries are stored at wrong indexes",
    ),
    ("leader-append-only", &[4, 5], "a leader accepts the AppendEntries of another one"),
    ("log-matching", &[5], "check the preceding entry, and delete all that follows a conflict"),
    (
        "committed-log-append-only",
        &[5],
        "truncate only at a conflict: a late message has fewer entries",
    ),
    (
        "state-machine-safety",
        &[5],
        "check the preceding entry, in heartbeats too; replace conflicting entries, and commit \
         only those that a message confirms",
    ),
    (
        "followers-catch-up",
        &[5],
        "nextIndex does not go back, lost entries are not sent again, or the commit index is not \
         passed on",
    ),
    (
        "persistent-log",
        &[6],
        "save the log after each change, also after replacing entries, and on the leader, too",
    ),
    (
        "durability",
        &[6],
        "require more than half, reset matchIndex at each election, and count only what replies \
         of this term confirm",
    ),
    ("requests-succeed", &[6], "the leader refuses commands, does not commit, or does not reply"),
    ("each-type-succeeds", &[6], "commit, apply and answer each type of command"),
    ("current-term-commit", &[7], "check the term of an entry before you count its copies"),
    (
        "linearizability",
        &[6, 9],
        "reply only after the commit, also to a read; apply each entry once after each start; \
         refuse no appended command",
    ),
];

/// The causes that replace those above in a scenario in which servers crash for good.
const RULES_OF_MAJORITY: &[(&str, &[u8], &str)] = &[
    (
        "election-liveness",
        &[1, 2, 3],
        "every server must start elections, and wins with more than half, its own vote included; \
         a shorter log is more up to date if its last term is higher",
    ),
    (
        "requests-succeed",
        &[6],
        "commit once more than half of the servers have an entry, the leader included",
    ),
];

const NO_COMMIT_REPORTED: &str =
    "no server has shown a committed entry; keep them in the skeleton's log and commit index";

const TOO_MANY_EVENTS: &str = "a run has reached its limit of events; look for a reply that \
                               always causes another request, or for a very short timer";

/// The advice for a solution whose servers exchange more bytes than the stage allows.
const RULE_OF_TRAFFIC: (&str, &[u8], &str) = (
    "expect.measurements",
    &[5],
    "keep nextIndex for each follower, and send only the entries from that index on",
);

/// The lines about a sweep that has not passed. The first continues that of its stage.
pub(super) fn explain(summary: &SweepSummary, loses_servers: bool) -> String {
    let hint_on_limit = (summary.limited > 0).then(|| format!("hint      {TOO_MANY_EVENTS}"));

    let unexpected = summary.violated.iter().filter(|violated| !violated.expected);
    let Some(first) = unexpected.min_by_key(|violated| order(violated)) else {
        let mut lines = vec![summary.scenario.clone()];
        lines.extend(summary.unmet_sentences());
        if summary.gaps().contains(&Gap::NotExercised("durability".to_owned())) {
            lines.push(format!("hint      {NO_COMMIT_REPORTED}"));
        }
        lines.extend(hint_on_limit);
        return lines.join("\n    ");
    };

    let Violated { invariant, first_seed, at, .. } = first;
    let why = first.why();
    let mut lines = vec![
        format!("`{invariant}` is violated in {}, seed {first_seed}", summary.scenario),
        format!("at {at}: {why}"),
    ];
    lines.extend(hint_on_limit);

    let preferred = if loses_servers { RULES_OF_MAJORITY } else { &[] };
    let mut rules = preferred.iter().chain(RULES).chain([&RULE_OF_TRAFFIC]);
    if let Some((_, numbers, cause)) = rules.find(|(name, ..)| name == invariant) {
        lines.push(format!("hint      {cause}"));
        lines.extend(numbers.iter().filter_map(|number| rule(*number)));
    }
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
    let is_of_clients = ["requests-succeed", "each-type-succeeds"].contains(&&*violated.invariant);
    (violated.first_seed, time, is_of_clients)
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
        for (name, numbers, _) in RULES.iter().chain(RULES_OF_MAJORITY) {
            assert!(crate::external::External::INVARIANTS.iter().any(|info| info.name == *name));
            assert!(numbers.iter().all(|number| rule(*number).is_some()), "{name}");
        }
        let second = rule(2).unwrap();
        assert!(second.contains("One vote per term.") && second.ends_with("second-vote@granted"));
    }
}
