//! Recovery of a core, and liveness properties within the recovery window.

use sim_engine::faults::{
    Bandwidth, Corruption, CorruptionMode, Cut, DelayFault, DiskCondition, DiskFault, Duplication,
    Loss, Partition, Recover, Reordering,
};
use sim_engine::{
    Action, Delay, Direct, Duration, Fault, FilterAction, Instant, Invariant, Look, NodeId,
    Outcome, Phase, Recovery, Selector, Simulation, Status, Step, Violation,
};

use crate::common::{
    Act, Do, Note, Puppet, at, crash, fault_count, inject, lines, partition, play, restart, spec,
    tell, whom,
};

fn recover(ms: u64, nodes: &[&str], within: Option<u64>) -> Step<Do> {
    let nodes = nodes.iter().map(|name| whom(name)).collect();
    inject(ms, Fault::Recover(Recover { nodes, within: within.map(Duration::millis) }))
}

/// All link faults for all nodes, each strong enough to affect every message.
fn link_faults() -> Vec<Fault<Selector>> {
    let per_million = 1_000_000;
    let fixed = Delay::Fixed(Duration::millis(50));
    let mode = CorruptionMode::Checksum;
    let bytes_per_second = 1_000;
    let queue_bytes = None;
    let each = |name: &str| vec![whom(name)];
    vec![
        Fault::Partition(Partition { groups: vec![each("n0"), each("n1"), each("n2")] }),
        Fault::Cut(Cut { from: None, to: None, both: false }),
        Fault::Delay(DelayFault { from: None, to: None, delay: fixed }),
        Fault::Loss(Loss { from: None, to: None, per_million }),
        Fault::Duplicate(Duplication { from: None, to: None, per_million }),
        Fault::Reorder(Reordering { from: None, to: None, per_million, by: fixed }),
        Fault::Corrupt(Corruption { from: None, to: None, per_million, mode }),
        Fault::Bandwidth(Bandwidth { from: None, to: None, bytes_per_second, queue_bytes }),
    ]
}

/// The pairs of nodes between which a message sent at 100 ms arrives unaffected.
fn arrivals(steps: impl IntoIterator<Item = Step<Do>>) -> Vec<String> {
    let mut all: Vec<Step<Do>> = steps.into_iter().collect();
    for (from, others) in [("n0", [1, 2]), ("n1", [0, 2]), ("n2", [0, 1])] {
        all.push(tell(100, from, others.map(|to| Act::Send(to, 1))));
    }
    let lines = lines(&play(3, 0, all).1);
    let all = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];
    let is_usual = |from: i32, to: i32| {
        let word = format!("105 n{to} gets Word 1 from n{from}");
        let copy = "gets a copy";
        lines.contains(&word) && !lines.contains(&format!("105 n{to} {copy} from n{from}"))
    };
    let usual = all.into_iter().filter(|(from, to)| is_usual(*from, *to));
    usual.map(|(from, to)| format!("{from}>{to}")).collect()
}

#[test]
fn recovery_of_all_nodes_ends_all_link_faults() {
    for fault in link_faults() {
        let kind = fault.kind();
        assert_eq!(arrivals([inject(50, fault.clone())]).len(), 0, "{kind}");
        let after = arrivals([inject(50, fault), recover(60, &["all nodes"], None)]);
        assert_eq!(after.len(), 6, "{kind}: {after:?}");
    }
}

#[test]
fn recovery_ends_only_link_faults_within_core() {
    for fault in link_faults() {
        let kind = fault.kind();
        let after = arrivals([inject(50, fault), recover(60, &["n0", "n1"], None)]);
        assert_eq!(after, ["0>1", "1>0"], "{kind}");
    }
}

#[test]
fn ended_faults_of_core_do_not_return_when_another_fault_ends() {
    let loss = Fault::Loss(Loss { from: None, to: None, per_million: 1_000_000 });
    let late = Fault::Delay(DelayFault {
        from: Some(vec![whom("n2")]),
        to: None,
        delay: Delay::Fixed(Duration::millis(9)),
    });
    for fault in [loss, Fault::Cut(Cut { from: None, to: None, both: false })] {
        let temporary = Step { lasts: Some(Duration::millis(20)), ..inject(55, late.clone()) };
        let after = arrivals([inject(50, fault), temporary, recover(60, &["n0", "n1"], None)]);
        assert_eq!(after, ["0>1", "1>0"]);
    }
}

#[test]
fn recovery_restarts_core_and_clears_its_disk_faults() {
    let ignore_fsync = |name: &str| {
        let condition = DiskCondition::Lie;
        inject(10, Fault::Disk(DiskFault { nodes: vec![whom(name)], condition }))
    };
    let write = |name: &str| tell(70, name, [Act::Write(1)]);
    let (outcome, trace) = play(
        3,
        1,
        vec![
            ignore_fsync("n0"),
            ignore_fsync("n2"),
            crash(20, "n0"),
            crash(20, "n1"),
            crash(20, "c0"),
            crash(20, "n2"),
            recover(60, &["n0", "n1"], None),
            restart(65, "n2"),
            write("n0"),
            write("n2"),
            crash(80, "n0"),
            crash(80, "n2"),
            restart(90, "n0"),
            restart(90, "n2"),
        ],
    );
    let woke: Vec<String> =
        lines(&trace).into_iter().filter(|line| line.contains("woke")).collect();
    let expected = [
        "60 n0 woke []",
        "60 n1 woke []",
        "60 c0 woke []",
        "65 n2 woke []",
        "90 n0 woke [1]",
        "90 n2 woke []",
    ];
    assert_eq!(woke, expected);
    assert_eq!(fault_count(&outcome, "recover"), (1, 4), "three restarts and one disk fault");
}

#[test]
fn recovery_without_faults_is_idle() {
    let (outcome, _) = play(2, 0, vec![recover(10, &["all nodes"], None)]);
    assert_eq!(outcome.steps_without_effect, [0]);
    let (outcome, _) = play(2, 0, vec![recover(10, &["all nodes"], Some(10))]);
    assert_eq!(outcome.steps_without_effect, [0; 0], "it begins a recovery window");
}

/// After a recovery, `n0` sends a word in time, provided that `n0` and `n1` are healthy and
/// connected, and `n2` is either healthy and connected or silent.
#[derive(Debug, Default)]
struct SendsWord {
    has_sent: bool,
    exercised: u64,
    beyond: Option<String>,
    seen: Vec<(Instant, Phase)>,
}

const N: [NodeId; 3] = [NodeId::new(0), NodeId::new(1), NodeId::new(2)];

impl Invariant<Puppet> for SendsWord {
    fn name(&self) -> &'static str {
        "sends-word"
    }

    fn look(&mut self, look: &Look<'_, Puppet>) -> Result<(), Violation> {
        self.has_sent |= look.node == N[0] && look.sent().any(|(.., note)| *note == Note::Word(7));
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, Puppet>) -> Result<(), Violation> {
        self.seen.push((recovery.at, recovery.phase));
        if recovery.phase == Phase::Begins {
            (self.has_sent, self.beyond) = (false, None);
        }
        let third = recovery.is_well(N[2]) && recovery.are_connected(N[0], N[2]);
        if !(third || recovery.is_silent_for(N[2], N[0])) {
            self.beyond = Some("n2 is partly connected".to_owned());
        }
        if !recovery.is_well(N[0]) || !recovery.is_well(N[1]) {
            self.beyond = Some("a node is not healthy".to_owned());
        } else if !recovery.are_connected(N[0], N[1]) {
            self.beyond = Some("n0 and n1 are not connected".to_owned());
        }
        if recovery.phase == Phase::Ends && self.beyond.is_none() {
            self.exercised += 1;
            if !self.has_sent {
                return Err(Violation::new("n0 sent nothing", [recovery.event]));
            }
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.beyond.as_deref()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

fn run(steps: Vec<Step<Do>>) -> Outcome {
    let mut spec = spec(3, 0);
    spec.invariants = vec![Box::new(SendsWord::default())];
    spec.steps = steps;
    Simulation::new(spec).run().0
}

fn status(steps: impl IntoIterator<Item = Step<Do>>) -> Status {
    run(steps.into_iter().collect()).invariants[0].status()
}

fn word() -> Step<Do> {
    tell(120, "n0", [Act::Send(1, 7)])
}

#[test]
fn liveness_is_checked_only_within_recovery_window() {
    let window = || recover(100, &["all nodes"], Some(50));
    assert_eq!(status([word()]), Status::NotExercised);
    assert_eq!(status([word(), recover(100, &["all nodes"], None)]), Status::NotExercised);
    assert_eq!(status([window(), word()]), Status::Held);
    assert_eq!(status([window()]), Status::Violated);
    assert_eq!(status([window(), tell(151, "n0", [Act::Send(1, 7)])]), Status::Violated);
    assert_eq!(status([window(), tell(99, "n0", [Act::Send(1, 7)])]), Status::Violated);
    let beyond_the_run = recover(990, &["all nodes"], Some(50));
    assert_eq!(status([beyond_the_run]), Status::NotExercised);
}

#[test]
fn liveness_violation_is_reported_at_end_of_window() {
    let outcome = run(vec![recover(100, &["all nodes"], Some(50))]);
    let violation = outcome.invariants[0].violation.clone().unwrap();
    assert_eq!((violation.at, violation.why.as_str()), (at(150), "n0 sent nothing"));
}

#[test]
fn fault_within_recovery_window_suspends_liveness() {
    let window = || recover(100, &["all nodes"], Some(50));
    let temporary = |ms: u64, step: Step<Do>| Step { lasts: Some(Duration::millis(ms)), ..step };
    for fault in link_faults() {
        let kind = fault.kind();
        let step = temporary(1, inject(130, fault.clone()));
        assert_eq!(status([window(), word(), step]), Status::Suspended, "{kind}");
        // Faults before or after the window do not matter.
        let before = temporary(10, inject(80, fault.clone()));
        assert_eq!(status([before, window(), word()]), Status::Held, "{kind}");
        assert_eq!(status([window(), word(), inject(160, fault)]), Status::Held, "{kind}");
    }
    assert_eq!(status([window(), crash(130, "n1"), restart(131, "n1")]), Status::Suspended);
    assert_eq!(status([window(), tell(130, "n1", [Act::Halt])]), Status::Suspended);
    let slow = DiskCondition::Slow { takes: Delay::Fixed(Duration::millis(1)) };
    let slow = Fault::Disk(DiskFault { nodes: vec![whom("n0")], condition: slow });
    assert_eq!(status([window(), inject(130, slow)]), Status::Suspended);
    let hold = Action::Direct(Direct {
        action: FilterAction::Hold,
        kind: None,
        from: Some(whom("n1")),
        to: None,
        count: None,
        until: None,
    });
    assert_eq!(status([window(), Step::at(at(130), hold.clone())]), Status::Suspended);
    assert_eq!(
        status([Step::at(at(50), hold), window()]),
        Status::Suspended,
        "a recovery does not end directives"
    );
}

#[test]
fn liveness_tolerates_silent_nodes_but_not_half_connected_ones() {
    let window = || recover(100, &["n0", "n1"], Some(50));
    assert_eq!(status([crash(50, "n2"), window()]), Status::Violated);
    assert_eq!(status([crash(50, "n2"), window(), word()]), Status::Held);
    assert_eq!(status([partition(50, &[&["n2"]]), window(), word()]), Status::Held);
    let one_way = |from: &str, to: &str| {
        let from = Some(vec![whom(from)]);
        let to = Some(vec![whom(to)]);
        inject(50, Fault::Cut(Cut { from, to, both: false }))
    };
    assert_eq!(status([one_way("n2", "n0"), window(), word()]), Status::Held);
    assert_eq!(status([one_way("n0", "n2"), window(), word()]), Status::Suspended);
}

#[test]
fn newer_recovery_window_replaces_older_one() {
    let first = recover(100, &["all nodes"], Some(50));
    let second = recover(120, &["all nodes"], Some(100));
    let late = tell(200, "n0", [Act::Send(1, 7)]);
    let outcome = run(vec![first, second, late]);
    assert_eq!(
        (outcome.invariants[0].status(), outcome.invariants[0].exercised),
        (Status::Held, 1)
    );
}
