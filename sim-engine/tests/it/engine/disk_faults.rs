//! Disk faults and their counters.

use sim_engine::faults::{Crash, CrashOf, DiskCondition, DiskFault, HostCondition, HostFault};
use sim_engine::{Delay, Duration, EventKind, Fault, FaultView, Outcome, Simulation, Step, Trace};

use crate::common::{Act, Do, crash, fault_count, inject, lines, restart, spec, tell, whom};

fn condition(ms: u64, node: &str, condition: DiskCondition) -> Step<Do> {
    inject(ms, Fault::Disk(DiskFault { nodes: vec![whom(node)], condition }))
}

fn kill(ms: u64, node: &str) -> Step<Do> {
    inject(ms, Fault::Crash(Crash { nodes: vec![whom(node)], of: CrashOf::Process }))
}

fn takes(ms: u64) -> DiskCondition {
    DiskCondition::Slow { takes: Delay::Fixed(Duration::millis(ms)) }
}

/// Runs two nodes whose syncs take `sync` milliseconds; messages take 5 ms.
fn play_with(sync: u64, steps: Vec<Step<Do>>) -> (Outcome, Trace) {
    let mut spec = spec(2, 0);
    spec.disk.sync = Delay::Fixed(Duration::millis(sync));
    spec.steps = steps;
    Simulation::new(spec).run()
}

/// Syncs take 20 ms.
fn play(steps: Vec<Step<Do>>) -> (Outcome, Trace) {
    play_with(20, steps)
}

#[test]
fn slow_disk_delays_effects_until_cleared() {
    let (outcome, trace) = play(vec![
        tell(5, "n0", [Act::Write(0), Act::Tell(0)]),
        condition(10, "n0", takes(200)),
        tell(30, "n0", [Act::Write(1), Act::Tell(1)]),
        tell(30, "n1", [Act::Write(1), Act::Tell(1)]),
        condition(300, "n0", DiskCondition::Clear),
        tell(310, "n0", [Act::Write(2), Act::Tell(2)]),
    ]);
    let expected = ["25 n0 told 0", "50 n1 told 1", "230 n0 told 1", "330 n0 told 2"];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "slow-disk"), (1, 1));
    assert_eq!(fault_count(&outcome, "clear-disk"), (1, 1));
}

#[test]
fn unused_slow_disk_has_no_effect() {
    let (outcome, _) = play(vec![condition(10, "n0", takes(200))]);
    assert_eq!(fault_count(&outcome, "slow-disk"), (1, 0));
}

#[test]
fn slow_disk_does_not_change_later_syncs() {
    let run = |slow: bool| {
        let mut spec = spec(1, 0);
        spec.disk.sync = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(9) };
        let wait = if slow { 50 } else { 500 };
        spec.steps = vec![
            condition(wait, "n0", takes(20)),
            tell(60, "n0", [Act::Write(1), Act::Tell(1)]),
            condition(if slow { 90 } else { 510 }, "n0", DiskCondition::Clear),
            tell(100, "n0", [Act::Write(2), Act::Tell(2)]),
        ];
        lines(&Simulation::new(spec).run().1).pop()
    };
    assert_eq!(run(true), run(false));
}

#[test]
fn effects_waiting_for_failed_sync_are_discarded() {
    for sync in [0, 20] {
        let (outcome, trace) = play_with(
            sync,
            vec![
                condition(5, "n0", DiskCondition::FailSync { count: 1 }),
                tell(10, "n0", [Act::Write(1), Act::Send(1, 1), Act::WriteAndTell(2)]),
                tell(40, "n0", [Act::Write(3), Act::Tell(3)]),
                crash(70, "n0"),
                restart(80, "n0"),
            ],
        );
        let expected = [
            format!("{} n0 has lost 2", 10 + sync),
            format!("{} n0 disk-failed ", 10 + sync),
            format!("{} n0 told 3", 40 + sync),
            "70 n0 crashes and loses 0".to_owned(),
            "80 n0 woke [3]".to_owned(),
        ];
        assert_eq!(lines(&trace), expected);
        assert_eq!(fault_count(&outcome, "fail-sync"), (1, 1));
    }
}

#[test]
fn node_rereads_pending_writes_but_not_refused_ones() {
    let (_, trace) = play(vec![
        tell(10, "n0", [Act::Write(1)]),
        condition(15, "n0", DiskCondition::Full),
        tell(20, "n0", [Act::Write(2)]),
        tell(40, "n0", [Act::TellNotes]),
    ]);
    assert_eq!(lines(&trace).last().unwrap(), "40 n0 woke [1]");
}

#[test]
fn failed_sync_loses_later_writes() {
    let (_, trace) = play(vec![
        tell(5, "n0", [Act::Write(1), Act::Tell(1)]),
        condition(26, "n0", DiskCondition::FailSync { count: 1 }),
        tell(30, "n0", [Act::Write(2)]),
        tell(40, "n0", [Act::Write(3), Act::Tell(3)]),
        kill(60, "n0"),
        restart(70, "n0"),
    ]);
    let expected = [
        "25 n0 told 1",
        "50 n0 has lost 2",
        "50 n0 disk-failed ",
        "60 n0 crashes and loses 0",
        "70 n0 woke [1]",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn write_between_failed_sync_and_its_report_is_lost() {
    let host =
        |ms, condition| inject(ms, Fault::Host(HostFault { nodes: vec![whom("n0")], condition }));
    let (_, trace) = play(vec![
        condition(5, "n0", DiskCondition::FailSync { count: 1 }),
        tell(10, "n0", [Act::Write(1)]),
        host(15, HostCondition::Pause),
        tell(20, "n0", [Act::Write(2), Act::Tell(2)]),
        host(50, HostCondition::Resume),
        tell(60, "n0", [Act::Write(3), Act::Tell(3)]),
        crash(90, "n0"),
        restart(95, "n0"),
    ]);
    let expected = [
        "30 n0 has lost 1",
        "50 n0 disk-failed ",
        "80 n0 told 3",
        "90 n0 crashes and loses 0",
        "95 n0 woke [3]",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn configured_number_of_syncs_fails() {
    let (outcome, trace) = play(vec![
        condition(5, "n0", DiskCondition::FailSync { count: 2 }),
        tell(10, "n0", [Act::Write(1)]),
        tell(40, "n0", [Act::Write(2)]),
        tell(80, "n0", [Act::Write(3), Act::Tell(3)]),
    ]);
    assert_eq!(lines(&trace).iter().filter(|line| line.contains("disk-failed")).count(), 2);
    assert_eq!(lines(&trace).last().unwrap(), "100 n0 told 3");
    assert_eq!(fault_count(&outcome, "fail-sync"), (1, 2));
    let ended = trace.events.iter().find_map(|event| match &event.what {
        EventKind::FaultEnded { fault: FaultView::Node { words, .. }, .. } => {
            Some((event.at, words))
        }
        _ => None,
    });
    assert_eq!(ended, Some((crate::common::at(60), &"next 2 fsyncs fail".to_owned())));
}

#[test]
fn halted_node_stops_and_keeps_writes_in_kernel() {
    let acts = [Act::Tell(1), Act::Write(7), Act::Send(1, 1), Act::Halt, Act::TellNow(2)];
    let (_, trace) =
        play(vec![tell(10, "n0", acts), tell(20, "n0", [Act::TellNow(3)]), restart(50, "n0")]);
    let expected = ["10 n0 told 1", "10 n0 exits", "70 n0 woke [7]"];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn machine_crash_loses_writes_if_disk_ignores_fsync() {
    for sync in [0, 20] {
        let (outcome, trace) = play_with(
            sync,
            vec![
                tell(5, "n0", [Act::Write(1)]),
                condition(30, "n0", DiskCondition::Lie),
                tell(40, "n0", [Act::WriteAndTell(2), Act::Tell(2)]),
                crash(100, "n0"),
                restart(110, "n0"),
            ],
        );
        let expected = [
            format!("{} n0 told 2", 40 + sync),
            format!("{} n0 on-disk 1", 40 + sync),
            "100 n0 crashes and loses 1".to_owned(),
            "110 n0 woke [1]".to_owned(),
        ];
        assert_eq!(lines(&trace), expected);
        assert_eq!(fault_count(&outcome, "lying-disk"), (1, 1));
    }
}

#[test]
fn first_real_sync_makes_earlier_writes_durable() {
    let (_, trace) = play(vec![
        condition(5, "n0", DiskCondition::Lie),
        tell(10, "n0", [Act::WriteAndTell(1)]),
        condition(40, "n0", DiskCondition::Clear),
        tell(50, "n0", [Act::WriteAndTell(2)]),
        crash(100, "n0"),
        restart(110, "n0"),
    ]);
    let expected =
        ["30 n0 on-disk 1", "70 n0 on-disk 2", "100 n0 crashes and loses 0", "110 n0 woke [1, 2]"];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn process_crash_keeps_writes_in_kernel() {
    let (outcome, trace) = play(vec![
        tell(10, "n0", [Act::Write(1), Act::WriteLazily(2), Act::Send(1, 1)]),
        kill(20, "n0"),
        restart(30, "n0"),
        // Writes found in the kernel are synced at 50 ms, before any effect is visible.
        crash(60, "n0"),
        restart(70, "n0"),
    ]);
    let expected = [
        "20 n0 crashes and loses 0",
        "50 n0 woke [1, 2]",
        "60 n0 crashes and loses 0",
        "70 n0 woke [1, 2]",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "crash"), (2, 2));
}

#[test]
fn machine_crash_loses_writes_in_kernel() {
    let (_, trace) = play(vec![
        tell(10, "n0", [Act::Write(1)]),
        kill(20, "n0"),
        restart(30, "n0"),
        crash(40, "n0"),
        restart(50, "n0"),
    ]);
    let expected = ["20 n0 crashes and loses 0", "40 n0 crashes and loses 1", "50 n0 woke []"];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn torn_write_is_partial_and_earlier_ones_are_complete() {
    let (outcome, trace) = play(vec![
        condition(5, "n0", DiskCondition::Tear),
        // A small write has no part that could survive: the fault waits for another crash.
        tell(10, "n0", [Act::Write(1), Act::Write(7)]),
        crash(20, "n0"),
        restart(30, "n0"),
        tell(40, "n0", [Act::Write(2), Act::Write(345)]),
        crash(50, "n0"),
        restart(60, "n0"),
    ]);
    let expected = [
        "20 n0 crashes and loses 2",
        "30 n0 woke []",
        "50 n0 crashes and loses 1",
        "60 n0 woke [2, 300]",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "torn-write"), (1, 1));
}

#[test]
fn process_crash_tears_no_write() {
    let (outcome, trace) = play(vec![
        condition(5, "n0", DiskCondition::Tear),
        tell(10, "n0", [Act::Write(345)]),
        kill(20, "n0"),
        restart(30, "n0"),
    ]);
    assert_eq!(lines(&trace).last().unwrap(), "50 n0 woke [345]");
    assert_eq!(fault_count(&outcome, "torn-write"), (1, 0));
}

#[test]
fn corrupted_read_occurs_at_boot_and_persists() {
    let (outcome, trace) = play(vec![
        tell(10, "n0", [Act::Write(1)]),
        condition(40, "n0", DiskCondition::Rot),
        crash(50, "n0"),
        restart(60, "n0"),
        crash(70, "n0"),
        restart(80, "n0"),
    ]);
    let woke: Vec<_> = lines(&trace).into_iter().filter(|line| line.contains("woke")).collect();
    assert_eq!(woke, ["60 n0 woke [0]", "80 n0 woke [0]"]);
    assert_eq!(fault_count(&outcome, "corrupt-read"), (1, 1));
}

#[test]
fn corrupted_read_of_empty_disk_has_no_effect() {
    let (outcome, _) =
        play(vec![condition(5, "n0", DiskCondition::Rot), crash(10, "n0"), restart(20, "n0")]);
    assert_eq!(fault_count(&outcome, "corrupt-read"), (1, 0));
}

#[test]
fn full_disk_refuses_writes_until_cleared() {
    let run = |sync| {
        let (outcome, trace) = play_with(
            sync,
            vec![
                tell(10, "n0", [Act::Write(1), Act::Tell(1)]),
                condition(15, "n0", DiskCondition::Full),
                tell(20, "n0", [Act::Tell(2), Act::Write(2), Act::Write(3), Act::Tell(3)]),
                condition(50, "n0", DiskCondition::Clear),
                tell(60, "n0", [Act::Write(4), Act::Tell(4)]),
                crash(100, "n0"),
                restart(110, "n0"),
            ],
        );
        assert_eq!(fault_count(&outcome, "full-disk"), (1, 2));
        lines(&trace)
    };
    let crash = "100 n0 crashes and loses 0";
    let boot = "110 n0 woke [1, 4]";
    let told = "20 n0 told 2";
    let lost = "20 n0 has lost 1";
    let failed = "20 n0 disk-failed ";
    assert_eq!(run(0), ["10 n0 told 1", told, lost, failed, "60 n0 told 4", crash, boot]);
    // Effects before the refused write wait for the running sync and are then released.
    let told = "30 n0 told 2";
    let failed = "30 n0 disk-failed ";
    let before = "30 n0 told 1";
    assert_eq!(run(20), [lost, before, told, failed, "80 n0 told 4", crash, boot]);
}

#[test]
fn wiped_node_boots_with_empty_disk() {
    let (outcome, trace) = play(vec![
        tell(10, "n0", [Act::Write(1)]),
        // No effect while the node is up.
        condition(40, "n0", DiskCondition::Wipe),
        crash(50, "n0"),
        condition(55, "n0", DiskCondition::Wipe),
        restart(60, "n0"),
    ]);
    assert_eq!(lines(&trace), ["50 n0 crashes and loses 0", "60 n0 woke []"]);
    assert_eq!(fault_count(&outcome, "wipe-disk"), (2, 1));
    assert_eq!(outcome.steps_without_effect, [1]);
}

#[test]
fn disk_faults_are_recorded_when_they_begin_and_end() {
    let (_, trace) = play(vec![
        condition(10, "n1", DiskCondition::Lie),
        condition(20, "n1", DiskCondition::Full),
        condition(30, "n1", DiskCondition::Clear),
    ]);
    let seen: Vec<_> = trace
        .events
        .iter()
        .filter_map(|event| match &event.what {
            EventKind::FaultBegan(FaultView::Node { words, .. }) => Some(format!("+ {words}")),
            EventKind::FaultEnded { fault: FaultView::Node { words, .. }, .. } => {
                Some(format!("- {words}"))
            }
            _ => None,
        })
        .collect();
    assert_eq!(
        seen,
        ["+ disk ignores fsync", "+ disk full", "- disk ignores fsync", "- disk full"]
    );
}
