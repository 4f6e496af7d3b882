//! Reordering, corruption, bandwidth limits and loss in bursts, and their counters.

use std::num::NonZeroU32;

use sim_engine::faults::{
    Bandwidth, BurstLoss, Clear, Corruption, CorruptionMode, Loss, Reordering,
};
use sim_engine::{
    Delay, DropCause, Duration, EventId, EventKind, Fault, Link, NodeId, Outcome, Simulation, Step,
    Trace, TraceEvent,
};

use crate::common::{Act, Do, at, fault_count, inject, lines, partition, play, spec, tell, whom};

fn reorder(ms: u64, per_million: u32, by: Delay) -> Step<Do> {
    inject(ms, Fault::Reorder(Reordering { from: None, to: None, per_million, by }))
}

fn corrupt(ms: u64, per_million: u32, mode: CorruptionMode) -> Step<Do> {
    inject(ms, Fault::Corrupt(Corruption { from: None, to: None, per_million, mode }))
}

/// Messages of puppets have 8 bytes.
fn limit_bandwidth(ms: u64, bytes_per_second: u64, queue_bytes: Option<u64>) -> Step<Do> {
    let fault = Bandwidth { from: None, to: None, bytes_per_second, queue_bytes };
    inject(ms, Fault::Bandwidth(fault))
}

/// Runs two nodes that send 100 words to each other, one per millisecond from 10 ms on.
fn chatter(steps: Vec<Step<Do>>) -> (Outcome, Trace) {
    let words = (10..110)
        .flat_map(|ms| [tell(ms, "n0", [Act::Send(1, 1)]), tell(ms, "n1", [Act::Send(0, 2)])]);
    play(2, 0, steps.into_iter().chain(words).collect())
}

fn n_lines(trace: &Trace, what: &str) -> usize {
    lines(trace).iter().filter(|line| line.contains(what)).count()
}

#[test]
fn reordered_messages_are_overtaken_and_counted() {
    let (outcome, trace) =
        chatter(vec![reorder(5, 300_000, Delay::Fixed(Duration::micros(20_500)))]);
    let late = lines(&trace).iter().filter(|line| line.contains(".5 n")).count();
    assert!((30..90).contains(&late), "{late} of 200");
    assert_eq!(fault_count(&outcome, "reorder"), (1, u64::try_from(late).unwrap()));
    assert_eq!(outcome.messages.delivered, 200, "no message is lost");
    let arrivals: Vec<_> = trace
        .events
        .iter()
        .filter_map(|event| match event.what {
            EventKind::Delivered { message, from } => Some((from, message)),
            _ => None,
        })
        .filter(|(from, _)| from.index() == 0)
        .map(|(_, message)| message)
        .collect();
    assert!(!arrivals.is_sorted(), "some messages are overtaken");
}

#[test]
fn reordered_messages_arrive_late_after_fault_ends() {
    let (_, trace) = play(
        2,
        0,
        vec![
            tell(4, "n0", [Act::Send(1, 1)]),
            reorder(5, 1_000_000, Delay::Fixed(Duration::millis(20))),
            tell(6, "n0", [Act::Send(1, 2)]),
            inject(7, Fault::Clear(Clear::Everything)),
            tell(8, "n0", [Act::Send(1, 3)]),
        ],
    );
    let expected =
        ["9 n1 gets Word 1 from n0", "13 n1 gets Word 3 from n0", "31 n1 gets Word 2 from n0"];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn reordering_without_delay_has_no_effect() {
    let (outcome, _) = chatter(vec![reorder(5, 1_000_000, Delay::Fixed(Duration::ZERO))]);
    assert_eq!(fault_count(&outcome, "reorder"), (1, 0));
}

#[test]
fn detected_corruption_drops_message_on_arrival() {
    let (outcome, trace) = chatter(vec![corrupt(5, 300_000, CorruptionMode::Checksum)]);
    let lost = n_lines(&trace, ": corrupted");
    assert!((30..90).contains(&lost), "{lost} of 200");
    assert!(lines(&trace)[0].starts_with("15 "), "nothing is dropped before arrival");
    let lost = u64::try_from(lost).unwrap();
    assert_eq!(fault_count(&outcome, "corrupt"), (1, lost));
    assert_eq!((outcome.messages.delivered, outcome.messages.dropped), (200 - lost, lost));
}

#[test]
fn undetected_corruption_changes_delivered_message() {
    let steps = vec![
        corrupt(5, 1_000_000, CorruptionMode::Mutate),
        tell(10, "n0", [Act::Send(1, 1), Act::Send(1, 2)]),
        inject(12, Fault::Clear(Clear::Everything)),
        tell(14, "n0", [Act::Send(1, 3)]),
    ];
    let (outcome, trace) = play(2, 0, steps);
    let statement = trace.events.iter().filter_map(|event| match &event.what {
        EventKind::Mutated { label, .. } => Some((event.at, label.as_str())),
        _ => None,
    });
    let statement: Vec<_> = statement.collect();
    assert_eq!(statement.len(), 2, "{statement:?}");
    assert!(statement.iter().all(|(when, label)| *when == at(15) && label.starts_with("Word ")));
    assert!(statement[0].1 != "Word 1" && statement[1].1 != "Word 2", "{statement:?}");
    assert_eq!(fault_count(&outcome, "corrupt"), (1, 2));
    assert_eq!(outcome.messages.delivered, 3);
}

#[test]
fn corruption_not_supported_by_message_has_no_effect() {
    let (outcome, trace) = play(
        2,
        0,
        vec![corrupt(5, 1_000_000, CorruptionMode::Mutate), tell(10, "n0", [Act::Serve(1, 1)])],
    );
    assert_eq!(lines(&trace), ["15 n1 gets Ball 1 from n0", "20 n0 gets Ball 0 from n1"]);
    assert_eq!(fault_count(&outcome, "corrupt"), (1, 0));
}

#[test]
fn corruption_of_message_dropped_by_partition_has_no_effect() {
    let (outcome, trace) = play(
        2,
        0,
        vec![
            corrupt(5, 1_000_000, CorruptionMode::Checksum),
            tell(10, "n0", [Act::Send(1, 1)]),
            partition(12, &[&["n0"], &["n1"]]),
        ],
    );
    assert_eq!(lines(&trace), ["15 n0 loses Word 1 for n1: partition"]);
    assert_eq!(fault_count(&outcome, "corrupt"), (1, 0));
}

#[test]
fn limited_link_sends_one_message_at_a_time() {
    // 8 bytes take 8 ms at 1,000 bytes per second.
    let (outcome, trace) = play(
        3,
        0,
        vec![
            limit_bandwidth(5, 1_000, None),
            tell(10, "n0", [Act::Send(1, 1), Act::Send(1, 2), Act::Send(2, 3)]),
            tell(40, "n0", [Act::Send(1, 4)]),
            inject(41, Fault::Clear(Clear::Everything)),
            tell(42, "n0", [Act::Send(1, 5)]),
        ],
    );
    let expected = [
        "23 n1 gets Word 1 from n0",
        "23 n2 gets Word 3 from n0",
        "31 n1 gets Word 2 from n0",
        "47 n1 gets Word 5 from n0",
        "53 n1 gets Word 4 from n0",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "bandwidth"), (1, 4));
}

#[test]
fn full_queue_drops_messages() {
    let words: Vec<Act> = (1..=4).map(|n| Act::Send(1, n)).collect();
    let (outcome, trace) = play(
        2,
        0,
        vec![
            limit_bandwidth(5, 1_000, Some(16)),
            tell(10, "n0", words),
            // The first message was sent; the queue holds 4 bytes of the second and 8 of this one.
            tell(22, "n0", [Act::Send(1, 5)]),
        ],
    );
    let expected = [
        "10 n0 loses Word 3 for n1: queue full",
        "10 n0 loses Word 4 for n1: queue full",
        "23 n1 gets Word 1 from n0",
        "31 n1 gets Word 2 from n0",
        "39 n1 gets Word 5 from n0",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "bandwidth"), (1, 5));
    assert_eq!((outcome.messages.delivered, outcome.messages.dropped), (3, 2));
}

#[test]
fn idle_link_accepts_message_larger_than_queue() {
    let (_, trace) =
        play(2, 0, vec![limit_bandwidth(5, 1_000, Some(0)), tell(10, "n0", [Act::Send(1, 1)])]);
    assert_eq!(lines(&trace), ["23 n1 gets Word 1 from n0"]);
}

#[test]
fn newest_bandwidth_limit_applies() {
    let fast = Bandwidth {
        from: Some(vec![whom("n0")]),
        to: None,
        bytes_per_second: 8_000_000_000,
        queue_bytes: None,
    };
    let (_, trace) = play(
        2,
        0,
        vec![
            limit_bandwidth(5, 1_000, None),
            inject(6, Fault::Bandwidth(fast)),
            tell(10, "n0", [Act::Send(1, 1)]),
            tell(10, "n1", [Act::Send(0, 2)]),
        ],
    );
    assert_eq!(lines(&trace), ["15 n1 gets Word 1 from n0", "23 n0 gets Word 2 from n1"]);
}

#[test]
fn log_normal_and_pareto_delays_apply_to_messages() {
    let least = Duration::millis(5);
    let p99 = Duration::millis(50);
    for (delay, earliest) in
        [(Delay::LogNormal { median: least, p99 }, 0), (Delay::Pareto { min: least, p99 }, 5)]
    {
        let mut spec = spec(2, 0);
        spec.link = Link::clean(delay);
        spec.steps = (10..210).map(|ms| tell(ms, "n0", [Act::Send(1, 1)])).collect();
        let (outcome, trace) = Simulation::new(spec).run();
        assert_eq!(outcome.messages.delivered + outcome.messages.in_flight, 200);
        let first =
            trace.events.iter().find(|event| matches!(event.what, EventKind::Delivered { .. }));
        assert!(first.unwrap().at >= at(10 + earliest));
        let counts: std::collections::BTreeSet<_> =
            trace.events.iter().map(|event| event.at).collect();
        assert!(counts.len() > 300, "every message has its own delay");
    }
}

/// The fates of the messages from the first node in their order, true for a lost one.
fn losses(trace: &Trace) -> Vec<bool> {
    let sent = trace.events.iter().filter(|event| {
        event.node == Some(NodeId::new(0)) && matches!(event.what, EventKind::Sent { .. })
    });
    let is_lost = |id: EventId| {
        let is_its_loss = |event: &TraceEvent| match event.what {
            EventKind::Dropped { message, why, .. } => message == id && why == DropCause::Loss,
            _ => false,
        };
        trace.events.iter().any(is_its_loss)
    };
    sent.map(|event| is_lost(event.id)).collect()
}

#[test]
fn messages_are_lost_in_bursts() {
    let per_million = 500_000;
    let burst = NonZeroU32::new(10).unwrap();
    let changes = |fault| {
        let (outcome, trace) = chatter(vec![inject(5, fault)]);
        let lost = losses(&trace);
        assert!((20..80).contains(&lost.iter().filter(|lost| **lost).count()), "{lost:?}");
        assert_eq!(outcome.faults[0].effective, outcome.messages.dropped);
        lost.windows(2).filter(|pair| pair[0] != pair[1]).count()
    };
    let single = changes(Fault::Loss(Loss { from: None, to: None, per_million }));
    let bursts = changes(Fault::BurstLoss(BurstLoss { from: None, to: None, per_million, burst }));
    assert!(bursts < 15 && single > 30, "{bursts} and {single} changes");
}

#[test]
fn burst_loss_affects_only_its_links_and_ends() {
    let burst = NonZeroU32::MIN;
    let from = Some(vec![whom("n0")]);
    let fault = Fault::BurstLoss(BurstLoss { from, to: None, per_million: 1_000_000, burst });
    let (outcome, trace) =
        chatter(vec![inject(5, fault), inject(60, Fault::Clear(Clear::BurstLoss))]);
    let lost = losses(&trace);
    assert_eq!(lost.iter().filter(|lost| **lost).count(), 50);
    assert!(lost[..50].iter().all(|lost| *lost), "until the fault ends");
    assert_eq!(fault_count(&outcome, "burst-loss"), (1, 50));
}
