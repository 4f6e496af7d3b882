//! Network faults only delay the messages of a link.

use sim_engine::faults::{Bandwidth, Corruption, CorruptionMode, Cut, Loss, Reordering};
use sim_engine::{Delay, Duration, Fault, Link, Simulation};

use super::caller::{self, Act, from, lines, tell, to};
use super::{connected, dial, transmit};
use crate::common::{fault_count, inject, partition, whom};

fn ms(n: u64) -> Delay {
    Delay::Fixed(Duration::millis(n))
}

#[test]
fn messages_are_retransmitted_after_partition_heals() {
    let (outcome, lines) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        transmit(100, "n0", to(1), &[2, 3]),
        inject(700, Fault::Heal),
        transmit(701, "n0", to(1), &[4]),
    ]);
    // Lost at 30 ms and at the retransmissions 200 and 400 ms later; the next one follows after 800
    // ms.
    assert_eq!(lines, ["1435 n1 gets 1", "1435 n1 gets 2", "1435 n1 gets 3", "1435 n1 gets 4"]);
    assert_eq!(outcome.messages.dropped, 0);
    assert_eq!(fault_count(&outcome, "partition").1, 3, "one for each lost attempt");
}

#[test]
fn messages_in_flight_are_retransmitted_after_partition() {
    let (_, lines) = connected(vec![
        transmit(30, "n0", to(1), &[1]),
        partition(32, &[&["n0"], &["n1"]]),
        inject(40, Fault::Heal),
        transmit(50, "n0", to(1), &[2]),
    ]);
    assert_eq!(lines, ["240 n1 gets 1", "240 n1 gets 2"]);
}

#[test]
fn queued_messages_are_lost_if_link_is_reset() {
    let (outcome, lines) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        super::kill(40, "n1"),
        inject(50, Fault::Heal),
    ]);
    let expected =
        ["40 n1 crashes", "235 n0 loses 1: receiver down", "245 n0 down to n1 red: reset"];
    assert_eq!(lines, expected);
    assert_eq!((outcome.messages.delivered, outcome.messages.dropped), (0, 1));
}

#[test]
fn dial_into_partition_succeeds_after_heal() {
    let steps = vec![partition(5, &[&["n0"], &["n1"]]), dial(10), inject(5_100, Fault::Heal)];
    let (_, trace) = caller::play(2, steps);
    // Lost at 10 ms and at five retransmissions 1 s apart; the next one follows after 2 s.
    assert_eq!(lines(&trace), ["7020 n0 up to n1 red", "7025 n1 up from n0 red"]);
}

#[test]
fn one_way_cut_prevents_setup() {
    let cut = Cut { from: Some(vec![whom("n1")]), to: Some(vec![whom("n0")]), both: false };
    let (_, trace) = caller::play(2, vec![inject(5, Fault::Cut(cut)), dial(10)]);
    assert_eq!(lines(&trace), Vec::<String>::new());
}

fn cut_of_acknowledgments() -> Fault<sim_engine::Selector> {
    Fault::Cut(Cut { from: Some(vec![whom("n1")]), to: Some(vec![whom("n0")]), both: false })
}

#[test]
fn sender_without_acknowledgments_stops_at_its_timeout_in_each_cut() {
    let (_, lines) = connected(vec![
        inject(28, cut_of_acknowledgments()),
        transmit(30, "n0", to(1), &[1]),
        transmit(420, "n0", to(1), &[2]),
        transmit(440, "n0", to(1), &[3]),
        inject(700, Fault::Heal),
        inject(2_000, cut_of_acknowledgments()),
        transmit(2_010, "n0", to(1), &[4]),
        transmit(3_000, "n0", to(1), &[5]),
    ]);
    assert_eq!(lines, ["35 n1 gets 1", "425 n1 gets 2", "1055 n1 gets 3", "2015 n1 gets 4"]);
}

#[test]
fn sender_without_acknowledgments_stops_after_ten_segments() {
    let burst = transmit(30, "n0", to(1), &[1; 12]);
    let (_, lines) = connected(vec![inject(28, cut_of_acknowledgments()), burst]);
    assert_eq!(lines, ["35 n1 gets 1"; 10]);
}

#[test]
fn retransmission_timeout_doubles_with_each_loss() {
    let loss = |per_million| Fault::Loss(Loss { from: None, to: None, per_million });
    for (until, arrives) in [(100, 235), (300, 635), (700, 1_435)] {
        let (outcome, lines) = connected(vec![
            inject(28, loss(1_000_000)),
            transmit(30, "n0", to(1), &[1]),
            inject(until, loss(0)),
        ]);
        assert_eq!(lines, [format!("{arrives} n1 gets 1")]);
        assert!(fault_count(&outcome, "loss").1 > 0);
        assert_eq!((outcome.messages.delivered, outcome.messages.dropped), (1, 0));
    }
}

#[test]
fn retransmission_timeout_resets_after_success() {
    let loss = |per_million| Fault::Loss(Loss { from: None, to: None, per_million });
    let (_, lines) = connected(vec![
        inject(28, loss(1_000_000)),
        transmit(30, "n0", to(1), &[1]),
        inject(300, loss(0)),
        inject(900, loss(1_000_000)),
        transmit(1_000, "n0", to(1), &[2]),
        inject(1_100, loss(0)),
    ]);
    assert_eq!(lines, ["635 n1 gets 1", "1205 n1 gets 2"]);
}

#[test]
fn detected_corruption_causes_retransmission() {
    let corrupt =
        |per_million, mode| Fault::Corrupt(Corruption { from: None, to: None, per_million, mode });
    let (outcome, lines) = connected(vec![
        inject(28, corrupt(1_000_000, CorruptionMode::Checksum)),
        transmit(30, "n0", to(1), &[1]),
        inject(100, corrupt(1_000_000, CorruptionMode::Mutate)),
    ]);
    assert_eq!(lines, ["235 n1 gets 1"], "the label shows the sent message");
    assert_eq!(fault_count(&outcome, "corrupt"), (2, 2));
}

#[test]
fn links_discard_duplicates() {
    let mut spec = caller::spec(2);
    spec.link = Link { delay: ms(5), loss: 0, duplication: 1_000_000 };
    spec.steps = vec![dial(10), transmit(30, "n0", to(1), &[1, 2])];
    let (outcome, trace) = Simulation::new(spec).run();
    assert_eq!(lines(&trace)[2..], ["35 n1 gets 1", "35 n1 gets 2"]);
    assert_eq!(outcome.messages.sent, 2);
    assert_eq!(fault_count(&outcome, "duplicate"), (1, 0));
}

#[test]
fn delayed_message_delays_later_ones() {
    let reorder =
        |per_million| Fault::Reorder(Reordering { from: None, to: None, per_million, by: ms(40) });
    let (outcome, lines) = connected(vec![
        inject(28, reorder(1_000_000)),
        transmit(30, "n0", to(1), &[1]),
        inject(31, reorder(0)),
        transmit(35, "n0", to(1), &[2]),
        tell(36, "n0", [Act::Send(1, 3)]),
    ]);
    assert_eq!(lines, ["41 n1 gets 3", "75 n1 gets 1", "75 n1 gets 2"]);
    assert_eq!(fault_count(&outcome, "reorder").1, 1);
}

#[test]
fn full_queue_causes_retransmission() {
    let from = None;
    let to_all = None;
    let limit = Bandwidth { from, to: to_all, bytes_per_second: 800, queue_bytes: Some(16) };
    let (outcome, lines) = connected(vec![
        inject(28, Fault::Bandwidth(limit)),
        transmit(30, "n0", to(1), &[1, 2, 3, 4]),
    ]);
    // 8 bytes take 10 ms. The queue holds two messages; others are lost and retransmitted.
    assert_eq!(lines, ["45 n1 gets 1", "55 n1 gets 2", "245 n1 gets 3", "255 n1 gets 4"]);
    assert_eq!(outcome.messages.dropped, 0);
}

#[test]
fn random_delays_do_not_reorder_links() {
    let mut spec = caller::spec(2);
    spec.link = Link::clean(Delay::Uniform { min: Duration::millis(1), max: Duration::millis(50) });
    spec.steps = vec![dial(10)];
    spec.steps.extend((0..200).map(|n| transmit(200 + n, "n0", to(1), &[n])));
    let (outcome, trace) = Simulation::new(spec).run();
    let lines = lines(&trace);
    let words: Vec<_> = lines[2..].iter().map(|line| line.rsplit(' ').next().unwrap()).collect();
    let expected: Vec<_> = (0..200).map(|n| n.to_string()).collect();
    assert_eq!(words, expected);
    assert_eq!(outcome.messages.delivered, 200);
}

#[test]
fn links_do_not_change_datagrams() {
    let run = |steps: Vec<sim_engine::Step<caller::Do>>| {
        let mut spec = caller::spec(3);
        spec.link = Link {
            delay: Delay::Uniform { min: Duration::millis(1), max: Duration::millis(50) },
            loss: 100_000,
            duplication: 100_000,
        };
        spec.steps = (10..60).map(|at| tell(at, "n0", [Act::Send(2, at)])).collect();
        spec.steps.extend(steps);
        let lines = lines(&Simulation::new(spec).run().1);
        lines.into_iter().filter(|line| line.contains(" n2 ")).collect::<Vec<_>>()
    };
    let baseline = run(vec![]);
    assert!(baseline.len() > 40, "{baseline:?}");
    assert_eq!(run(vec![dial(5), transmit(40, "n0", to(1), &[1, 2, 3])]), baseline);
}

#[test]
fn loss_does_not_change_later_delays() {
    let run = |loss| {
        let mut spec = caller::spec(2);
        spec.link =
            Link::clean(Delay::Uniform { min: Duration::millis(1), max: Duration::millis(50) });
        let fault = |per_million| Fault::Loss(Loss { from: None, to: None, per_million });
        spec.steps = vec![
            dial(10),
            inject(299, fault(loss)),
            transmit(300, "n0", to(1), &[1]),
            inject(301, fault(1)),
            transmit(320, "n0", to(1), &[2]),
            transmit(2_000, "n0", to(1), &[3]),
        ];
        lines(&Simulation::new(spec).run().1)
    };
    let baseline = run(1);
    let lossy = run(1_000_000);
    assert_ne!(baseline[2], lossy[2]);
    assert_eq!(baseline[4], lossy[4], "{baseline:?} {lossy:?}");
}

#[test]
fn blocked_link_causes_few_events() {
    let (outcome, _) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        transmit(30, "n1", from(0), &[1]),
    ]);
    assert!(outcome.events < 20, "{}", outcome.events);
    assert_eq!(outcome.messages.in_flight, 2);
}
