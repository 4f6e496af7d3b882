//! Liveness properties of Raft: they hold after a recovery that meets Raft's requirements, and
//! mutants violate them.

use crate::setup::{ChaosSetup, chaos_spec};
use protocols::compiled::Compiled;
use protocols::raft::Raft;
use protocols::raft::{Admin, RaftConfig, mutants};
use sim_engine::faults::{Crash, CrashOf, Partition, Recover};
use sim_engine::{
    Action, Duration, Fault, Instant, InvariantResult, Mutant, NodeId, Selector, Status, Step,
};

fn pre_vote() -> RaftConfig {
    RaftConfig { pre_vote: true, check_quorum: true, ..RaftConfig::paper() }
}

/// The result of `no-disruptive-rejoin` after the last server was isolated for two seconds.
fn rejoin(seed: u64, mutant: Option<Mutant>) -> InvariantResult {
    let mut spec = chaos_spec(seed, &ChaosSetup::usual(pre_vote()), mutant);
    let at = |ms| Instant::ZERO + Duration::millis(ms);
    let last = vec![Selector::Node(NodeId::new(4))];
    let partition = Fault::Partition(Partition { groups: vec![last] });
    let nodes = vec![Selector::AllNodes];
    let within = Some(Duration::millis(1_900));
    let recover = Fault::Recover(Recover { nodes, within });
    spec.steps = vec![
        Step::at(at(1_000), Action::Fault(partition)),
        Step::at(at(3_000), Action::Fault(recover)),
    ];
    let (outcome, _) = Raft::execute(spec, None);
    outcome
        .invariants
        .into_iter()
        .find(|result| result.name == "no-disruptive-rejoin")
        .expect("an invariant of Raft")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "many seeds: cargo test --release")]
fn sampled_rejoining_server_does_not_disrupt_unless_pre_vote_increases_terms() {
    let of = |mutant| (0..120).map(move |seed| rejoin(seed, mutant));
    for (seed, result) in of(None).enumerate() {
        let status = result.status();
        assert!(matches!(status, Status::Held | Status::NotExercised), "seed {seed}: {result:?}");
    }
    assert!(of(None).map(|result| result.exercised).sum::<u64>() > 60);
    let violation = of(Some(mutants::PREVOTE_BUMPS_TERM));
    let violation = violation.filter(|result| result.status() == Status::Violated).count();
    assert!(violation > 3, "{violation} of 120");
}

fn at(ms: u64, action: Action<Admin>) -> Step<Admin> {
    Step::at(Instant::ZERO + Duration::millis(ms), action)
}

fn fire(node_spec: u16, ms: u64) -> Step<Admin> {
    let nodes = Selector::Node(NodeId::new(node_spec));
    at(ms, Action::Fire { nodes, timer: "election".to_owned() })
}

fn node_specs(ids: &[u16]) -> Vec<Selector> {
    ids.iter().map(|id| Selector::Node(NodeId::new(*id))).collect()
}

/// The result of `election-liveness` after the leader of three servers crashed and the others took
/// `steps`.
fn elect_after_leader_crash(
    seed: u64,
    mutant: Option<Mutant>,
    steps: impl IntoIterator<Item = Step<Admin>>,
) -> InvariantResult {
    let few = ChaosSetup { servers: 3, ..ChaosSetup::usual(RaftConfig::paper()) };
    let mut spec = chaos_spec(seed, &few, mutant);
    spec.link.delay = sim_engine::Delay::Fixed(Duration::millis(10));
    let crash = Fault::Crash(Crash { nodes: node_specs(&[0]), of: CrashOf::Machine });
    let within = Some(Duration::millis(1_900));
    let recover = Fault::Recover(Recover { nodes: node_specs(&[1, 2]), within });
    let begin = [fire(0, 0), at(900, Action::Fault(crash)), at(910, Action::Fault(recover))];
    spec.steps = begin.into_iter().chain(steps).collect();
    let (outcome, _) = Raft::execute(spec, None);
    outcome
        .invariants
        .into_iter()
        .find(|invariant| invariant.name == "election-liveness")
        .expect("an invariant of Raft")
}

#[test]
fn split_votes_end_only_with_random_timeouts() {
    for seed in 0..20 {
        let split = || [fire(1, 1_000), fire(2, 1_000)];
        assert_eq!(
            elect_after_leader_crash(seed, None, split()).status(),
            Status::Held,
            "seed {seed}"
        );
        let stuck = elect_after_leader_crash(seed, Some(mutants::SAME_TIMEOUTS), split());
        assert_eq!(stuck.status(), Status::Violated, "seed {seed}");
    }
}

#[test]
fn ineligible_candidate_blocks_elections_only_if_rejections_restart_the_timeout() {
    let mut violation = 0;
    for seed in 0..20 {
        // The third server lacks committed entries and starts one election after another.
        let cut = Fault::Partition(Partition { groups: vec![node_specs(&[2])] });
        let steps = || {
            let again = (0..19).map(|n| fire(2, 920 + n * 100));
            std::iter::once(at(200, Action::Fault(cut.clone()))).chain(again)
        };
        assert_eq!(
            elect_after_leader_crash(seed, None, steps()).status(),
            Status::Held,
            "seed {seed}"
        );
        let kept = elect_after_leader_crash(seed, Some(mutants::TIMER_RESET_ON_REFUSE), steps());
        violation += u32::from(kept.status() == Status::Violated);
    }
    assert!(violation > 15, "{violation} of 20");
}

#[test]
fn isolated_leader_steps_down_unless_it_ignores_check_quorum() {
    let cut_off = |seed, mutant| {
        let config = RaftConfig { check_quorum: true, ..RaftConfig::paper() };
        let mut spec = chaos_spec(seed, &ChaosSetup::usual(config), mutant);
        let cut = Fault::Partition(Partition { groups: vec![node_specs(&[0])] });
        spec.steps = vec![fire(0, 0), at(500, Action::Fault(cut))];
        let (outcome, _) = Raft::execute(spec, None);
        let mut invariants = outcome.invariants.into_iter();
        invariants
            .find(|invariant| invariant.name == "isolated-leader-steps-down")
            .expect("an invariant of Raft")
    };
    for seed in 0..20 {
        assert_eq!(cut_off(seed, None).status(), Status::Held, "seed {seed}");
        let kept = cut_off(seed, Some(mutants::NO_STEP_DOWN));
        assert_eq!(kept.status(), Status::Violated, "seed {seed}");
    }
}

/// The result of `election-liveness` after all five servers crashed and those in `core` recovered.
fn elect_after_recovery(
    core: &[u16],
    change: impl Fn(&mut sim_engine::Spec<protocols::raft::RaftNode>),
) -> InvariantResult {
    let mut spec = chaos_spec(1, &ChaosSetup::usual(RaftConfig::paper()), None);
    let at = |ms| Instant::ZERO + Duration::millis(ms);
    let crash = Fault::Crash(Crash { nodes: node_specs(&[0, 1, 2, 3, 4]), of: CrashOf::Machine });
    let within = Some(Duration::millis(1_900));
    let recover = Fault::Recover(Recover { nodes: node_specs(core), within });
    spec.steps = vec![
        Step::at(at(1_000), Action::Fault(crash)),
        Step::at(at(2_000), Action::Fault(recover)),
    ];
    change(&mut spec);
    let (outcome, _) = Raft::execute(spec, None);
    outcome
        .invariants
        .into_iter()
        .find(|invariant| invariant.name == "election-liveness")
        .expect("an invariant of Raft")
}

#[test]
fn liveness_is_suspended_with_a_reason_if_requirements_are_not_met() {
    let why = |invariant: InvariantResult| {
        assert_eq!(invariant.status(), Status::Suspended, "{invariant:?}");
        invariant.suspended.expect("a reason")
    };
    assert_eq!(elect_after_recovery(&[0, 1, 2], |_| ()).status(), Status::Held);
    assert_eq!(
        why(elect_after_recovery(&[0, 1], |_| ())),
        "only 2 of 5 servers recovered, not a majority"
    );
    // Settings that guarantee nothing matter only if no leader is elected.
    let lossy = elect_after_recovery(&[0, 1, 2], |spec| spec.link.loss = 60_000);
    assert_eq!(lossy.status(), Status::Held);
    let patient = elect_after_recovery(&[0, 1, 2], |spec| spec.config = RaftConfig::etcd());
    assert_eq!(patient.status(), Status::Held);
    let delay = sim_engine::Delay::Fixed(Duration::millis(400));
    let slow = why(elect_after_recovery(&[0, 1, 2], |spec| spec.link.delay = delay));
    assert!(slow.ends_with("808 ms, but the minimum election timeout is 150 ms"), "{slow}");
    let silent = why(elect_after_recovery(&[0, 1, 2], |spec| spec.link.loss = 1_000_000));
    assert!(silent.ends_with("the message loss is too high"), "{silent}");
    let half = why(elect_after_recovery(&[0, 1, 2], |spec| {
        let from = Some(vec![Selector::Node(NodeId::new(0))]);
        let to = Some(vec![Selector::Node(NodeId::new(4))]);
        let cut = Fault::Cut(sim_engine::faults::Cut { from, to, both: false });
        let restart = Fault::Restart(sim_engine::faults::Restart {
            nodes: vec![Selector::Node(NodeId::new(4))],
        });
        let at = Instant::ZERO + Duration::millis(1_500);
        spec.steps.extend([cut, restart].map(|fault| Step::at(at, Action::Fault(fault))));
    }));
    assert_eq!(half, "n5 is only partially connected");
    let down = why(elect_after_recovery(&[0, 1, 2], |spec| {
        let nodes = vec![Selector::Node(NodeId::new(1))];
        let crash = Fault::Crash(Crash { nodes, of: CrashOf::Process });
        let at = Instant::ZERO + Duration::millis(3_000);
        spec.steps.push(Step::at(at, Action::Fault(crash)));
    }));
    assert_eq!(down, "n2 is down");
}
