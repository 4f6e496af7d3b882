//! Steps with a duration, and steps that repeat.

use sim_engine::faults::{
    Bandwidth, Clear, Corruption, CorruptionMode, Crash, CrashOf, Cut, DelayFault, DiskCondition,
    DiskFault, Duplication, Loss, Partition, Reordering,
};
use sim_engine::{
    Action, Condition, Delay, Duration, EventKind, Fault, Occurrence, Repeat, Selector, Step,
    Trigger,
};

use crate::common::{Act, Do, at, crash, fault_count, inject, lines, play, restart, tell, whom};

fn for_ms(ms: u64, step: Step<Do>) -> Step<Do> {
    Step { lasts: Some(Duration::millis(ms)), ..step }
}

fn repeat(times: u32, every: Option<u64>, step: Step<Do>) -> Step<Do> {
    Step { repeat: Some(Repeat { times, every: every.map(Duration::millis) }), ..step }
}

fn from_n0(fault: impl Fn(Option<Vec<Selector>>) -> Fault<Selector>) -> Fault<Selector> {
    fault(Some(vec![whom("n0")]))
}

fn delay(ms: u64) -> Delay {
    Delay::Fixed(Duration::millis(ms))
}

/// All link faults, each strong enough to affect every message of `n0`.
fn link_faults() -> Vec<Fault<Selector>> {
    let to = None;
    let per_million = 1_000_000;
    vec![
        Fault::Partition(Partition { groups: vec![vec![whom("n0")], vec![whom("n1")]] }),
        from_n0(|from| Fault::Cut(Cut { from, to: None, both: false })),
        from_n0(|from| Fault::Delay(DelayFault { from, to: None, delay: delay(50) })),
        from_n0(|from| Fault::Loss(Loss { from, to: None, per_million })),
        from_n0(|from| Fault::Duplicate(Duplication { from, to: None, per_million })),
        from_n0(|from| Fault::Reorder(Reordering { from, to: None, per_million, by: delay(50) })),
        Fault::Corrupt(Corruption { from: None, to, per_million, mode: CorruptionMode::Checksum }),
        from_n0(|from| {
            let bytes_per_second = 1_000;
            let queue_bytes = None;
            Fault::Bandwidth(Bandwidth { from, to: None, bytes_per_second, queue_bytes })
        }),
    ]
}

#[test]
fn link_faults_end_after_their_duration() {
    for fault in link_faults() {
        let kind = fault.kind();
        let mut steps = vec![for_ms(200, inject(100, fault))];
        steps.extend([50, 150, 350].map(|ms| tell(ms, "n0", [Act::Send(1, 1)])));
        let (outcome, trace) = play(2, 0, steps);
        let lines = lines(&trace);
        let usual = |ms: u64| lines.contains(&format!("{} n1 gets Word 1 from n0", ms + 5));
        assert!(usual(50) && usual(350), "{kind}: {lines:?}");
        let is_alone = lines.iter().filter(|line| line.starts_with("155 ")).count() == 1;
        assert!(!usual(150) || !is_alone, "{kind}: {lines:?}");
        let views: Vec<_> = trace
            .events
            .iter()
            .filter_map(|event| match event.what {
                EventKind::FaultBegan(_) => Some((event.at, true)),
                EventKind::FaultEnded { .. } => Some((event.at, false)),
                _ => None,
            })
            .collect();
        assert_eq!(views, [(at(100), true), (at(300), false)], "{kind}");
        assert_eq!(fault_count(&outcome, kind).0, 1);
    }
}

#[test]
fn end_of_one_cut_keeps_another_cut() {
    let cut = |to: &str| {
        Fault::Cut(Cut { from: Some(vec![whom("n0")]), to: Some(vec![whom(to)]), both: false })
    };
    let everywhere = Fault::Cut(Cut { from: Some(vec![whom("n0")]), to: None, both: false });
    let (_, trace) = play(
        3,
        0,
        vec![
            inject(50, cut("n1")),
            for_ms(100, inject(100, everywhere)),
            tell(150, "n0", [Act::Send(1, 1), Act::Send(2, 2)]),
            tell(250, "n0", [Act::Send(1, 3), Act::Send(2, 4)]),
        ],
    );
    let expected = [
        "150 n0 loses Word 1 for n1: link cut",
        "150 n0 loses Word 2 for n2: link cut",
        "250 n0 loses Word 3 for n1: link cut",
        "255 n2 gets Word 4 from n0",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn healed_link_stays_healed_when_another_fault_ends() {
    let ends = || (Some(vec![whom("n0")]), Some(vec![whom("n1")]));
    let (from, to) = ends();
    let all = Fault::Cut(Cut { from: Some(vec![whom("n0")]), to: None, both: false });
    let heal_links = Fault::HealLinks(sim_engine::faults::HealLinks { from, to, both: false });
    let late = Fault::Delay(DelayFault { from: None, to: None, delay: delay(20) });
    let (_, trace) = play(
        3,
        0,
        vec![
            inject(50, all),
            inject(60, heal_links),
            for_ms(40, inject(70, late)),
            tell(80, "n0", [Act::Send(1, 1)]),
            tell(150, "n0", [Act::Send(1, 2), Act::Send(2, 3)]),
        ],
    );
    let expected = [
        "100 n1 gets Word 1 from n0",
        "150 n0 loses Word 3 for n2: link cut",
        "155 n1 gets Word 2 from n0",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn newer_delay_outlives_older_one() {
    let slow = |ms| Fault::Delay(DelayFault { from: None, to: None, delay: delay(ms) });
    let (_, trace) = play(
        2,
        0,
        vec![
            for_ms(100, inject(50, slow(20))),
            for_ms(200, inject(100, slow(30))),
            tell(60, "n0", [Act::Send(1, 1)]),
            tell(110, "n0", [Act::Send(1, 2)]),
            tell(200, "n0", [Act::Send(1, 3)]),
            tell(310, "n0", [Act::Send(1, 4)]),
        ],
    );
    let expected = ["80", "140", "230", "315"];
    let times: Vec<String> = lines(&trace)
        .iter()
        .map(|line| line.split(' ').next().unwrap_or_default().to_owned())
        .collect();
    assert_eq!(times, expected);
}

#[test]
fn temporary_crash_restarts_only_nodes_that_it_crashed() {
    let nodes = vec![whom("n0"), whom("n1"), whom("n2")];
    let all = Fault::Crash(Crash { nodes, of: CrashOf::Machine });
    let (_, trace) = play(
        3,
        0,
        vec![
            // Already down because of another step.
            crash(50, "n0"),
            Step { may_miss: true, ..for_ms(100, inject(100, all)) },
            // Restarted in between, then crashed by another step.
            restart(120, "n1"),
            crash(150, "n1"),
        ],
    );
    let woke: Vec<String> =
        lines(&trace).into_iter().filter(|line| line.contains("woke")).collect();
    assert_eq!(woke, ["120 n1 woke []", "200 n2 woke []"]);
}

#[test]
fn disk_faults_end_after_their_duration() {
    for condition in [
        DiskCondition::Slow { takes: delay(30) },
        DiskCondition::FailSync { count: 1 },
        DiskCondition::Lie,
        DiskCondition::Full,
        DiskCondition::Tear,
        DiskCondition::Rot,
    ] {
        let fault = Fault::Disk(DiskFault { nodes: vec![whom("n0")], condition });
        let steps = vec![
            for_ms(50, inject(10, fault)),
            tell(100, "n0", [Act::Write(1), Act::Tell(1)]),
            tell(200, "n0", [Act::Write(2)]),
            crash(210, "n0"),
            restart(220, "n0"),
        ];
        let (outcome, trace) = play(1, 0, steps);
        let expected = ["100 n0 told 1", "210 n0 crashes and loses 0", "220 n0 woke [1, 2]"];
        assert_eq!(lines(&trace), expected, "{}", condition.kind());
        assert_eq!(fault_count(&outcome, condition.kind()), (1, 0));
    }
}

#[test]
fn end_of_disk_fault_keeps_its_replacement() {
    let slow = |ms| {
        let condition = DiskCondition::Slow { takes: delay(ms) };
        Fault::Disk(DiskFault { nodes: vec![whom("n0")], condition })
    };
    let (_, trace) = play(
        1,
        0,
        vec![
            for_ms(50, inject(10, slow(20))),
            inject(30, slow(40)),
            tell(100, "n0", [Act::Write(1), Act::Tell(1)]),
        ],
    );
    assert_eq!(lines(&trace), ["140 n0 told 1"]);
}

#[test]
fn next_step_follows_last_repetition() {
    let word = |n| Action::Admin { nodes: whom("n0"), command: Do(vec![Act::Tell(n)]) };
    let said = Step { say: Some("once".to_owned()), ..Step::at(at(10), word(1)) };
    let next =
        Step { trigger: Trigger::Previous, after: Duration::millis(1), ..Step::at(at(0), word(2)) };
    let (outcome, trace) = play(1, 0, vec![repeat(3, Some(20), said), next]);
    assert_eq!(lines(&trace), ["10 n0 told 1", "30 n0 told 1", "50 n0 told 1", "51 n0 told 2"]);
    assert_eq!(outcome.steps_not_executed, Vec::<u32>::new());
    let statement = |event: &&sim_engine::TraceEvent| {
        matches!(&event.what, EventKind::Step { say: Some(_), .. })
    };
    assert_eq!(trace.events.iter().filter(statement).count(), 1, "a caption appears once");
}

#[test]
fn step_without_interval_repeats_with_its_condition() {
    let rings = Condition { what: Occurrence::Fact("rang".to_owned()), node: None, count: 2 };
    let mut step = tell(0, "n0", [Act::Tell(7)]);
    step.trigger = Trigger::When(rings);
    let alarms = (1..=7).map(|n| tell(10 * n, "n1", [Act::Set(crate::common::Alarm::A, 0)]));
    let steps: Vec<_> = [repeat(3, None, step)].into_iter().chain(alarms).collect();
    let (_, trace) = play(2, 0, steps);
    let told: Vec<String> =
        lines(&trace).into_iter().filter(|line| line.contains("told")).collect();
    assert_eq!(told, ["20 n0 told 7", "40 n0 told 7", "60 n0 told 7"]);
}

#[test]
fn unchanged_role_counts_once_for_repeating_step() {
    let leads = Condition { what: Occurrence::Role("leader".to_owned()), node: None, count: 1 };
    let mut step = tell(0, "n1", [Act::Tell(7)]);
    step.trigger = Trigger::When(leads);
    let steps = vec![
        repeat(9, None, step),
        tell(10, "n0", [Act::Lead(1)]),
        tell(20, "n0", [Act::Follow]),
        tell(30, "n0", [Act::Lead(2)]),
    ];
    let (_, trace) = play(2, 0, steps);
    assert_eq!(lines(&trace), ["10 n1 told 7", "30 n1 told 7"]);
}

#[test]
fn temporary_fault_can_repeat() {
    let cut = Fault::Cut(Cut { from: Some(vec![whom("n0")]), to: None, both: false });
    let mut steps = vec![repeat(2, Some(100), for_ms(50, inject(10, cut)))];
    steps.extend([20, 70, 120, 170, 220].map(|ms| tell(ms, "n0", [Act::Send(1, 1)])));
    let (outcome, trace) = play(2, 0, steps);
    let lost: Vec<String> =
        lines(&trace).into_iter().filter(|line| line.contains("link cut")).collect();
    let expected = ["20 n0 loses Word 1 for n1: link cut", "120 n0 loses Word 1 for n1: link cut"];
    assert_eq!(lost, expected);
    assert_eq!(fault_count(&outcome, "cut"), (2, 2));
}

#[test]
fn cleared_fault_does_not_end_twice() {
    let late = Fault::Delay(DelayFault { from: None, to: None, delay: delay(20) });
    let (_, trace) = play(
        2,
        0,
        vec![for_ms(100, inject(10, late)), inject(50, Fault::Clear(Clear::Everything))],
    );
    let ended =
        trace.events.iter().filter(|event| matches!(event.what, EventKind::FaultEnded { .. }));
    assert_eq!(ended.map(|event| event.at).collect::<Vec<_>>(), [at(50)]);
}
