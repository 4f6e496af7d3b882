//! `mvcc` answers, waits and vacuums as PostgreSQL did in random interleavings with timeouts and
//! lost clients. `testdata/interleavings.py` recorded them, and explains their notation.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use scenarios::{Scenario, prepare, run};
use serde_json::{Value, json};
use sim_engine::{Ending, EventKind, Instant, Outcome, Recording, Trace};

use crate::systems::hermitage::{answer, operation, violated};

const RECORDED: &str = include_str!("../../testdata/interleavings.txt");
const TICK_MS: u64 = 500;
/// A fact lists four versions, and one mark for all others.
const REMOVED_MAX: usize = 5;

/// A line of the recording.
struct Case {
    seed: &'static str,
    config: Value,
    steps: Vec<Step>,
}

/// A step with what became of it.
#[derive(Debug, PartialEq, Eq)]
struct Step {
    action: &'static str,
    answer: String,
    waited_ticks: u64,
    removed_versions: usize,
}

impl Step {
    fn parse(word: &'static str) -> Self {
        let (word, removed) = word.split_once('/').unwrap_or((word, "0"));
        let (word, waited) = word.split_once('+').unwrap_or((word, "0"));
        let (action, answer) = word.split_once(':').unwrap_or((word, "ok"));
        Self {
            action,
            answer: answer.to_owned(),
            waited_ticks: waited.parse().unwrap(),
            removed_versions: REMOVED_MAX.min(removed.parse().unwrap()),
        }
    }

    /// `None` if the client leaves, or nothing happens.
    fn statement(&self, number: u64) -> Option<String> {
        match self.action[1..].split_at(1) {
            ("B", _) => Some("begin".to_owned()),
            ("C", _) => Some("commit".to_owned()),
            ("A", _) => Some("abort".to_owned()),
            ("R", key) => Some(format!("read {key}")),
            ("W", key) => Some(format!("write {key} {number}")),
            _ => None,
        }
    }

    /// What became of the same action in a run.
    fn in_run(&self, number: u64, outcome: &Outcome, trace: &Trace) -> Self {
        let mut records = outcome.history.operations.iter();
        let record = records.find(|record| tick(record.invoked_at) == number);
        let (answer, waited_ticks) = match record {
            None if self.statement(number).is_none() => ("ok".to_owned(), 0),
            None => ("not sent".to_owned(), 0),
            Some(record) => match &record.ended {
                Some(ended) if !matches!(ended.ending, Ending::Unknown(_)) => {
                    (answer(record), tick(ended.at) - number)
                }
                _ => ("?".to_owned(), 0),
            },
        };
        // The vacuum runs just before the next step reaches the server.
        let mut events = trace.events.iter().filter(|event| tick(event.at) == number + 1);
        let removed = events.find_map(|event| match &event.what {
            EventKind::Fact(fact) if fact.name == "vacuumed" => {
                Some(fact.details_text(&trace.node_list))
            }
            _ => None,
        });
        let removed_versions = removed.map_or(0, |versions| versions.split(',').count());
        Self { action: self.action, answer, waited_ticks, removed_versions }
    }

    fn result(&self) -> String {
        format!("{}+{}/{}", self.answer, self.waited_ticks, self.removed_versions)
    }
}

fn tick(at: Instant) -> u64 {
    at.nanos() / 1_000_000 / TICK_MS
}

fn time(tick: u64) -> String {
    format!("{}ms", tick * TICK_MS)
}

impl Case {
    fn parse(line: &'static str) -> Self {
        let words: Vec<&'static str> = line.split(' ').collect();
        let [seed, level, deadlock, lock, idle, steps @ ..] = words.as_slice() else {
            panic!("no case: {line}")
        };
        let config = json!({
            "default_transaction_isolation": level,
            "deadlock_timeout": format!("{deadlock}ms"),
            "lock_timeout": format!("{lock}ms"),
            "idle_in_transaction_session_timeout": format!("{idle}ms"),
            "autovacuum_naptime": time(1),
            "client_give_up": "100s"
        });
        Self { seed, config, steps: steps.iter().copied().map(Step::parse).collect() }
    }

    fn scenario(&self) -> Scenario {
        let mut operations = Vec::new();
        let mut crashes = Vec::new();
        for (step, number) in self.steps.iter().zip(1..) {
            let client = &step.action[..1];
            let at = time(number);
            if let Some(statement) = step.statement(number) {
                let operation = operation(&statement);
                operations.push(json!({"at": at, "client": client, "operation": operation}));
            } else if step.action.ends_with('L') {
                let crash = json!({"crash": {"node": client, "of": "process"}});
                crashes.push(json!({"at": at, "do": crash, "lasts": "10ms"}));
            }
        }
        let ticks = u64::try_from(self.steps.len()).unwrap() + 2;
        let store = json!({"x": 0, "y": 0, "z": 0});
        let scenario = json!({
            "format": 2, "name": "case", "family": "mvcc", "title": "Case", "lesson": "A test.",
            "systems": [{"name": "mvcc", "protocol": "mvcc", "config": self.config}],
            "nodes": [
                {"name": "db", "role": {"server": {}}, "durable": {"store": store}},
                {"names": ["a", "b", "c", "d", "e"], "role": {"client": {}}}
            ],
            "network": {"delay": "1ms"}, "disk": {"sync": "100us"},
            "duration": time(ticks), "operations": operations, "steps": crashes
        });
        shipped().parse("case.json", &scenario.to_string()).unwrap()
    }

    /// The first step that differs, or else the violated invariants.
    fn disagreement(&self) -> Option<String> {
        let prepared = prepare(&self.scenario(), "mvcc", None).unwrap();
        let played = run(&prepared, 1, Recording::Facts(&["vacuumed"]));
        let seed = self.seed;
        for (real, number) in self.steps.iter().zip(1..) {
            let model = real.in_run(number, &played.outcome, &played.trace);
            if model != *real {
                let action = real.action;
                let results = format!("PostgreSQL {}, mvcc {}", real.result(), model.result());
                return Some(format!("seed {seed}, step {number} ({action}): {results}"));
            }
        }
        let names = violated(&played.outcome);
        (!names.is_empty()).then(|| format!("seed {seed} violates {}", names.join(", ")))
    }
}

#[test]
fn mvcc_agrees_with_postgresql_in_random_interleavings() {
    let lines = RECORDED.lines().filter(|line| !line.starts_with('#'));
    let cases: Vec<Case> = lines.map(Case::parse).collect();
    assert_eq!(cases.len(), 300);
    let disagreements: Vec<String> = cases.iter().filter_map(Case::disagreement).collect();
    assert!(
        disagreements.is_empty(),
        "{} cases differ (answer+ticks waited/versions removed):\n{}",
        disagreements.len(),
        disagreements.join("\n")
    );
}

#[test]
fn mvcc_reports_a_lock_timeout_that_expires_with_the_deadlock_timeout() {
    // As recorded from PostgreSQL 15.
    let case = Case::parse(
        "0 read-committed 1100 1100 0 aB bB aWx bWy aWy:55P03+2 bWx+1 -- -- -- aC:rollback bC/2 \
         aRx:6 aRy:4",
    );
    assert_eq!(case.disagreement(), None);
}

#[test]
fn mvcc_ends_no_newer_snapshot_with_an_abandoned_transaction() {
    let case = Case::parse("0 repeatable-read 1040 0 0 aB aWx bB bWx bL bB bRy aC -- bC");
    let prepared = prepare(&case.scenario(), "mvcc", None).unwrap();
    let played = run(&prepared, 1, Recording::Facts(&["snapshot-released"]));
    let releases = played.trace.events.iter().filter(
        |event| matches!(&event.what, EventKind::Fact(fact) if fact.name == "snapshot-released"),
    );
    let ticks: Vec<u64> = releases.map(|event| tick(event.at)).collect();
    // Client b leaves, a commits, and b commits.
    assert_eq!(ticks, [5, 8, 10]);
}
