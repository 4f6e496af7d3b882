//! The client history of Raft is linearizable under random faults, for all operations; mutants with
//! effects on clients violate it.

use crate::setup::{ChaosSetup, chaos_spec, run_chaos};
use protocols::compiled::Compiled;
use protocols::kit::LINEARIZABILITY;
use protocols::raft::{Raft, RaftConfig, mutants};
use sim_engine::{
    Duration, EventKind, Instant, InvariantResult, Key, Mutant, NodeId, Operation, Outcome,
    PlannedOperation, Protocol, Recording, Rng, RngPurpose, Status,
};

/// Operations of every kind, on registers, lists and locks.
fn operations(seed: u64, servers: u16) -> Vec<PlannedOperation> {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 1);
    let key = |name: &str| -> Key { name.parse().expect("a short key") };
    (0..200_u16)
        .map(|n| {
            let (x, y) = if rng.below(2) == 0 { ("x", "y") } else { ("y", "x") };
            let value = i64::from(n % 4);
            let operation = match rng.below(9) {
                0 => Operation::Read { key: key(x) },
                1 => Operation::Write { key: key(x), value },
                2 => Operation::Cas { key: key(x), old: value, new: i64::from(n) },
                3 => Operation::Append { key: key("list"), value },
                4 => Operation::Read { key: key("list") },
                5 => Operation::Increment { key: key(x) },
                6 => Operation::Acquire { lock: key("lock") },
                7 => Operation::Release { lock: key("lock") },
                _ => Operation::Transfer { from: key(x), to: key(y), amount: value },
            };
            let at = Instant::ZERO + Duration::millis(u64::from(n) * 45);
            PlannedOperation { at, client: NodeId::new(servers + n % 3), operation }
        })
        .collect()
}

fn run(seed: u64, mutant: Option<Mutant>) -> Outcome {
    let setup = ChaosSetup::usual(RaftConfig::paper());
    let mut spec = chaos_spec(seed, &setup, mutant);
    spec.operations = operations(seed, setup.servers);
    Raft::execute(spec, None).0
}

fn linearizability(outcome: &Outcome) -> &InvariantResult {
    let mut invariants = outcome.invariants.iter();
    invariants
        .find(|invariant| invariant.name == LINEARIZABILITY.name)
        .expect("an invariant of Raft")
}

#[test]
fn every_kind_of_operation_is_linearizable_under_random_faults() {
    let mut exercised = 0;
    for seed in 0..40 {
        let outcome = run(seed, None);
        let invariant = linearizability(&outcome);
        assert_eq!(invariant.status(), Status::Held, "seed {seed}: {invariant:#?}");
        exercised += invariant.exercised;
    }
    assert!(exercised > 3_000, "{exercised} replies");
}

#[test]
fn duplicate_execution_violates_linearizability() {
    let violation = (0..40).find_map(|seed| {
        let outcome = run(seed, Some(mutants::NO_DEDUPE));
        linearizability(&outcome).violation.clone().map(|violation| (seed, violation))
    });
    let (seed, violation) = violation.expect("a violation");
    assert!(violation.why.starts_with("no order of operations explains"), "{}", violation.why);
    let mut spec = chaos_spec(seed, &ChaosSetup::usual(RaftConfig::paper()), None);
    spec.operations = operations(seed, 5);
    spec.mutant = Some(mutants::NO_DEDUPE);
    spec.recording = Recording::Everything;
    let (_, trace) = Raft::execute(spec, None);
    for id in &violation.witness {
        let event = trace.events.iter().find(|event| event.id == *id).expect("a recorded event");
        let is_of_a_client =
            matches!(event.what, EventKind::Invoked { .. } | EventKind::Finished { .. });
        assert!(is_of_a_client, "{event:?}");
    }
    assert!(violation.witness.len() >= 2, "{violation:?}");
}

#[test]
fn lost_commits_violate_linearizability() {
    for mutant in [mutants::NO_LOG_CHECK, mutants::TRUNCATE_ALWAYS] {
        let is_violated = |seed| {
            let outcome = run_chaos(seed, &ChaosSetup::of(seed), Some(mutant));
            linearizability(&outcome).status() == Status::Violated
        };
        assert!((0..120).any(is_violated), "{mutant:?} violated nothing");
    }
    assert!(Raft::INVARIANTS.iter().any(|info| info.name == LINEARIZABILITY.name));
}
