//! Raft with disk faults: those it tolerates, and those that no protocol tolerates.

use crate::setup::{ChaosSetup, chaos_spec, run_chaos};
use protocols::compiled::Compiled;
use protocols::raft::Raft;
use protocols::raft::{Admin, RaftConfig, RaftNode};
use sim_engine::faults::{Crash, CrashOf, DiskCondition, DiskFault, Restart};
use sim_engine::{
    Action, Delay, Duration, Fault, Instant, NodeId, Outcome, Selector, Spec, Status, Step, Trigger,
};

fn inject(ms: u64, fault: Fault<Selector>) -> Step<Admin> {
    let at = Instant::ZERO + Duration::millis(ms);
    Step { may_miss: true, ..Step::at(at, Action::Fault(fault)) }
}

fn servers(which: impl IntoIterator<Item = u16>) -> Vec<Selector> {
    which.into_iter().map(|n| Selector::Node(NodeId::new(n))).collect()
}

fn condition(ms: u64, which: Vec<Selector>, condition: DiskCondition) -> Step<Admin> {
    inject(ms, Fault::Disk(DiskFault { nodes: which, condition }))
}

/// Crashes and restarts three of five servers together every 700 ms.
fn power_failures(of: CrashOf) -> Vec<Step<Admin>> {
    let power_failure = |round: u64| {
        let nodes = servers((0..3).map(|n| u16::try_from((round + n) % 5).expect("below five")));
        let at = round * 700;
        [
            inject(at, Fault::Crash(Crash { nodes: nodes.clone(), of })),
            inject(at + 80, Fault::Restart(Restart { nodes })),
        ]
    };
    (1..11).flat_map(power_failure).collect()
}

/// Five servers and three clients, without random faults.
fn clear(seed: u64) -> Spec<RaftNode> {
    let mut spec = chaos_spec(seed, &ChaosSetup::usual(RaftConfig::paper()), None);
    spec.steps.clear();
    spec
}

fn run(mut spec: Spec<RaftNode>, steps: Vec<Step<Admin>>) -> Outcome {
    spec.steps.extend(steps);
    spec.steps.sort_by_key(|step| match step.trigger {
        Trigger::At(at) => at,
        Trigger::Previous | Trigger::When(_) => Instant::NEVER,
    });
    Raft::execute(spec, None).0
}

fn violations(outcome: &Outcome) -> Vec<&'static str> {
    let violations =
        outcome.invariants.iter().filter(|invariant| invariant.status() == Status::Violated);
    violations.map(|invariant| invariant.name).collect()
}

fn effective(outcome: &Outcome, kind: &str) -> u64 {
    outcome.faults.iter().filter(|count| count.kind == kind).map(|count| count.effective).sum()
}

#[test]
fn machine_crashes_violate_invariants_only_if_disks_ignore_fsync() {
    let mut seen = Vec::new();
    for seed in 0..20 {
        let ignore_fsync = vec![condition(50, servers(0..5), DiskCondition::Lie)];
        let honest = run(clear(seed), power_failures(CrashOf::Machine));
        assert_eq!(violations(&honest), [""; 0], "seed {seed}");
        assert!(honest.history.counts().ok > 50, "seed {seed}: {:?}", honest.history.counts());
        let faulty = run(clear(seed), [ignore_fsync, power_failures(CrashOf::Machine)].concat());
        assert!(effective(&faulty, "lying-disk") > 0, "seed {seed}");
        assert!(
            violations(&faulty).contains(&"durability"),
            "seed {seed}: {:?}",
            violations(&faulty)
        );
        seen.extend(violations(&faulty));
    }
    for invariant in ["durability", "leader-completeness", "state-machine-safety"] {
        assert!(
            seen.contains(&invariant),
            "`{invariant}` held with disks that ignore fsync: {seen:?}"
        );
    }
}

#[test]
fn process_crashes_lose_no_data_if_disks_ignore_fsync() {
    for seed in 0..5 {
        let ignore_fsync = vec![condition(50, servers(0..5), DiskCondition::Lie)];
        let outcome = run(clear(seed), [ignore_fsync, power_failures(CrashOf::Process)].concat());
        // Only this invariant reads the disks directly.
        assert_eq!(violations(&outcome), ["durability"], "seed {seed}");
    }
}

#[test]
fn all_invariants_hold_under_reported_disk_faults() {
    let mut sums = [0; 4];
    let kinds = ["fail-sync", "full-disk", "torn-write", "slow-disk"];
    for seed in 0..40 {
        let spec = chaos_spec(seed, &ChaosSetup::of(seed), None);
        let n = ChaosSetup::of(seed).servers;
        let mut steps = Vec::new();
        for round in 0..14_u16 {
            let at = 400 + u64::from(round) * 500;
            let one = servers([round % n]);
            let other = servers([(round + 1) % n]);
            let takes = Delay::Fixed(Duration::millis(60));
            let crash = |at, whom: &Vec<Selector>, of| {
                inject(at, Fault::Crash(Crash { nodes: whom.clone(), of }))
            };
            let restart = |at| inject(at, Fault::Restart(Restart { nodes: servers(0..n) }));
            steps.extend([
                condition(at, one.clone(), DiskCondition::FailSync { count: 1 }),
                condition(at + 20, other.clone(), DiskCondition::Full),
                condition(at + 60, other.clone(), DiskCondition::Clear),
                crash(at + 70, &other, CrashOf::Machine),
                crash(at + 190, &one, CrashOf::Process),
                // The server catches up with a slow disk, and crashes meanwhile.
                condition(at + 240, other.clone(), DiskCondition::Slow { takes }),
                condition(at + 240, other.clone(), DiskCondition::Tear),
                restart(at + 250),
                crash(at + 350, &other, CrashOf::Machine),
                condition(at + 360, other, DiskCondition::Clear),
                restart(at + 400),
            ]);
        }
        let outcome = run(spec, steps);
        assert_eq!(violations(&outcome), [""; 0], "seed {seed}");
        let without = run_chaos(seed, &ChaosSetup::of(seed), None);
        assert_ne!(outcome.digest, without.digest, "seed {seed}: the faults had no effect");
        for (sum, kind) in sums.iter_mut().zip(kinds) {
            *sum += effective(&outcome, kind);
        }
    }
    assert!(sums.iter().zip([100, 20, 2, 100]).all(|(sum, min)| *sum > min), "{kinds:?} {sums:?}");
}
