//! The cost of a transaction without faults: messages and forced writes, by the textbook formulas.

use protocols::atomic_commit::{
    Administration, ClientSettings, CommitNode, CommitRole, Config, CoordinatorSettings,
    ParticipantSettings, Presumption, ThreePhaseCommit, TwoPhaseCommit, Variant,
};
use protocols::compiled::Compiled;
use sim_engine::{
    Action, Delay, Duration, Instant, Link, NodeId, NodeList, NodeSpec, Operation,
    PlannedOperation, Role, Selector, Spec, Step,
};

const PARTICIPANTS: std::ops::RangeInclusive<u16> = 1..=8;

fn node_list(participants: u16) -> NodeList<CommitRole> {
    let node_spec = |name: String, role: CommitRole| NodeSpec {
        name,
        kind: role.kind().to_owned(),
        is_client: role.is_client(),
        role,
        place: None,
    };
    let coordinator = CommitRole::Coordinator(CoordinatorSettings::default());
    let participant = |n| {
        let role = CommitRole::Participant(ParticipantSettings::default());
        node_spec(format!("p{n}"), role)
    };
    let client = node_spec("c".to_owned(), CommitRole::Client(ClientSettings::default()));
    let first = std::iter::once(node_spec("co".to_owned(), coordinator));
    NodeList::new(first.chain((1..=participants).map(participant)).chain([client]).collect())
}

/// Messages between coordinator and participants, and forced writes, of one operation on a key that
/// `n` participants store. Participant number `refuses` is read-only.
fn cost<P: Compiled<Node = CommitNode>>(
    config: Config,
    n: u16,
    operation: Operation,
    refuses: Option<u16>,
) -> (u64, u64) {
    let mut spec = Spec::new(1, P::configure(config), node_list(n), Duration::secs(5));
    spec.link = Link::clean(Delay::Fixed(Duration::millis(5)));
    spec.invariants = P::invariants();
    let at = Instant::ZERO + Duration::millis(10);
    spec.operations = vec![PlannedOperation { at, client: NodeId::new(n + 1), operation }];
    if let Some(number) = refuses {
        let nodes = Selector::Node(NodeId::new(number));
        let command = Administration::ReadOnly(true);
        spec.steps = vec![Step::at(Instant::ZERO, Action::Admin { nodes, command })];
    }
    let outcome = P::execute(spec, None).0;
    let violation = outcome.invariants.iter().find(|invariant| invariant.violation.is_some());
    assert!(violation.is_none(), "{violation:?}");
    let counts = outcome.history.counts();
    let failed = u64::from(refuses.is_some());
    assert_eq!((counts.ok, counts.failed), (1 - failed, failed));
    // Without the client's request and its reply.
    (outcome.messages.sent - 2, outcome.measurements.forced_writes)
}

fn key() -> sim_engine::Key {
    "x".parse().expect("a short key")
}

fn two(presumption: Presumption, n: u16, refuses: bool) -> (u64, u64) {
    let config = Config { presumption, ..Config::default() };
    let write = Operation::Write { key: key(), value: 1 };
    cost::<TwoPhaseCommit>(config, n, write, refuses.then_some(1))
}

/// The same with a last agent; participant number `refuses` is read-only.
fn last_agent(presumption: Presumption, n: u16, refuses: Option<u16>) -> (u64, u64) {
    let config = Config { presumption, last_agent: true, ..Config::default() };
    let write = Operation::Write { key: key(), value: 1 };
    cost::<TwoPhaseCommit>(config, n, write, refuses)
}

#[test]
fn presumed_nothing_forces_and_acknowledges_every_decision() {
    for n in PARTICIPANTS {
        let k = u64::from(n);
        // Prepare, vote, decision, ack; PREPARED and COMMITTED of each, and COMMIT.
        assert_eq!(two(Presumption::Nothing, n, false), (4 * k, 2 * k + 1), "commit, {n}");
        // The participant that votes no does not prepare and gets no decision.
        assert_eq!(two(Presumption::Nothing, n, true), (4 * k - 2, 2 * k), "abort, {n}");
    }
}

#[test]
fn presumed_abort_saves_acks_and_forced_writes_of_aborts() {
    for n in PARTICIPANTS {
        let k = u64::from(n);
        assert_eq!(two(Presumption::Abort, n, false), (4 * k, 2 * k + 1), "commit, {n}");
        // No acks; the only forced writes are the PREPARED of those that vote yes.
        assert_eq!(two(Presumption::Abort, n, true), (3 * k - 1, k - 1), "abort, {n}");
    }
}

#[test]
fn presumed_commit_saves_acks_but_forces_a_collecting_record() {
    for n in PARTICIPANTS {
        let k = u64::from(n);
        // No acks; PREPARED of each, the collecting record and COMMIT.
        assert_eq!(two(Presumption::Commit, n, false), (3 * k, k + 2), "commit, {n}");
        // ABORTED of each, PREPARED of those that vote yes, and the collecting record.
        assert_eq!(two(Presumption::Commit, n, true), (4 * k - 2, 2 * k), "abort, {n}");
    }
}

#[test]
fn read_only_participants_need_two_messages_and_no_write() {
    for n in PARTICIPANTS {
        for presumption in [Presumption::Nothing, Presumption::Abort, Presumption::Commit] {
            let config = Config { presumption, reads_are_transactions: true, ..Config::default() };
            let cost = cost::<TwoPhaseCommit>(config, n, Operation::Read { key: key() }, None);
            assert_eq!(cost, (2 * u64::from(n), 0), "{n}");
        }
    }
}

#[test]
fn a_last_agent_saves_two_messages_and_a_forced_write() {
    for n in 2..=8 {
        let k = u64::from(n);
        // One request and one reply of the last agent. PREPARED and COMMITTED of each of the
        // others, its COMMITTED, and PREPARED of the coordinator.
        let commit = (4 * k - 2, 2 * k);
        assert_eq!(last_agent(Presumption::Nothing, n, None), commit, "nothing, {n}");
        assert_eq!(last_agent(Presumption::Abort, n, None), commit, "abort, {n}");
        // There is no ack to save: PREPARED of the coordinator replaces that of the last agent.
        assert_eq!(last_agent(Presumption::Commit, n, None), (3 * k - 1, k + 2), "commit, {n}");
        // If it aborts, its ABORTED is forced with every presumption, and the others get the
        // decision.
        assert_eq!(last_agent(Presumption::Nothing, n, Some(n)), commit, "nothing, {n}");
        assert_eq!(last_agent(Presumption::Abort, n, Some(n)), (3 * k - 1, k + 1), "abort, {n}");
        // If another one votes no, the last agent gets no message, as if it did not participate.
        for presumption in [Presumption::Nothing, Presumption::Abort, Presumption::Commit] {
            let fewer = two(presumption, n - 1, true);
            assert_eq!(last_agent(presumption, n, Some(1)), fewer, "{presumption:?}, {n}");
        }
    }
}

#[test]
fn a_single_participant_needs_one_phase() {
    for presumption in [Presumption::Nothing, Presumption::Abort, Presumption::Commit] {
        assert_eq!(last_agent(presumption, 1, None), (2, 1), "{presumption:?}");
        assert_eq!(last_agent(presumption, 1, Some(1)), (2, 1), "{presumption:?}");
    }
}

#[test]
fn pre_commit_costs_two_messages_and_one_forced_write_per_participant() {
    for n in PARTICIPANTS {
        let k = u64::from(n);
        for variant in [Variant::Skeen, Variant::Popular] {
            let config = Config { variant, ..Config::default() };
            let write = Operation::Write { key: key(), value: 1 };
            let cost = cost::<ThreePhaseCommit>(config, n, write, None);
            assert_eq!(cost, (6 * k, 3 * k + 2), "{variant:?}, {n}");
        }
    }
}
