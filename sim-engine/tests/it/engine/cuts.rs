//! Cut links: one way, both ways, and partial healing.

use sim_engine::faults::{Corruption, CorruptionMode, Cut, HealLinks};
use sim_engine::{EventKind, Fault, FaultView, Selector, Step};

use crate::common::{Act, Do, at, fault_count, inject, lines, partition, play, tell, whom};

type Names<'n> = Option<&'n [&'n str]>;

fn selectors(names: Names<'_>) -> Option<Vec<Selector>> {
    names.map(|names| names.iter().map(|name| whom(name)).collect())
}

fn cut(ms: u64, from: Names<'_>, to: Names<'_>, both: bool) -> Step<Do> {
    inject(ms, Fault::Cut(Cut { from: selectors(from), to: selectors(to), both }))
}

fn heal_links(ms: u64, from: Names<'_>, to: Names<'_>, both: bool) -> Step<Do> {
    inject(ms, Fault::HealLinks(HealLinks { from: selectors(from), to: selectors(to), both }))
}

fn corrupt(ms: u64) -> Step<Do> {
    let per_million = 1_000_000;
    let mode = CorruptionMode::Checksum;
    inject(ms, Fault::Corrupt(Corruption { from: None, to: None, per_million, mode }))
}

#[test]
fn cut_is_one_way() {
    let (outcome, trace) = play(
        2,
        0,
        vec![
            cut(5, Some(&["n0"]), Some(&["n1"]), false),
            tell(10, "n0", [Act::Send(1, 1)]),
            tell(10, "n1", [Act::Send(0, 2)]),
        ],
    );
    assert_eq!(lines(&trace), ["10 n0 loses Word 1 for n1: link cut", "15 n0 gets Word 2 from n1"]);
    assert_eq!(fault_count(&outcome, "cut"), (1, 1));
}

#[test]
fn node_can_lose_only_incoming_or_outgoing_links() {
    let send = |ms| {
        [tell(ms, "n0", [Act::Send(1, 1), Act::Send(2, 2)]), tell(ms, "n1", [Act::Send(0, 3)])]
    };
    let deliveries = |step| {
        let (_, trace) = play(3, 0, std::iter::once(step).chain(send(10)).collect());
        trace
            .events
            .iter()
            .filter(|event| matches!(event.what, EventKind::Delivered { .. }))
            .count()
    };
    assert_eq!(deliveries(cut(5, Some(&["n0"]), None, false)), 1);
    assert_eq!(deliveries(cut(5, None, Some(&["n0"]), false)), 2);
    assert_eq!(deliveries(cut(5, Some(&["n0"]), None, true)), 0);
}

#[test]
fn node_between_two_sides_is_a_bridge() {
    let (outcome, trace) = play(
        5,
        0,
        vec![
            cut(5, Some(&["n0", "n1"]), Some(&["n3", "n4"]), true),
            tell(10, "n0", [Act::Send(1, 1), Act::Send(2, 2), Act::Send(4, 4)]),
            tell(20, "n4", [Act::Send(3, 3), Act::Send(2, 2), Act::Send(0, 9)]),
            tell(30, "n2", [Act::Send(0, 5), Act::Send(4, 6)]),
        ],
    );
    let expected = [
        "10 n0 loses Word 4 for n4: link cut",
        "15 n1 gets Word 1 from n0",
        "15 n2 gets Word 2 from n0",
        "20 n4 loses Word 9 for n0: link cut",
        "25 n3 gets Word 3 from n4",
        "25 n2 gets Word 2 from n4",
        "35 n0 gets Word 5 from n2",
        "35 n4 gets Word 6 from n2",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(fault_count(&outcome, "cut"), (1, 2));
}

#[test]
fn cut_drops_only_messages_that_arrive_while_it_lasts() {
    let (outcome, trace) = play(
        2,
        0,
        vec![
            tell(10, "n0", [Act::Send(1, 1)]),
            cut(12, Some(&["n0"]), None, false),
            heal_links(16, Some(&["n0"]), None, false),
            tell(20, "n0", [Act::Send(1, 2)]),
            cut(22, Some(&["n0"]), None, false),
            inject(24, Fault::Heal),
        ],
    );
    assert_eq!(lines(&trace), ["15 n0 loses Word 1 for n1: link cut", "25 n1 gets Word 2 from n0"]);
    assert_eq!(fault_count(&outcome, "cut"), (2, 1));
    assert_eq!(fault_count(&outcome, "heal"), (2, 2));
}

#[test]
fn healing_one_cut_keeps_others() {
    let (_, trace) = play(
        3,
        0,
        vec![
            cut(5, Some(&["n0"]), Some(&["n1"]), false),
            cut(5, Some(&["n0"]), Some(&["n2"]), true),
            heal_links(8, Some(&["n0"]), Some(&["n1"]), false),
            tell(10, "n0", [Act::Send(1, 1), Act::Send(2, 2)]),
            heal_links(20, Some(&["n2"]), Some(&["n0"]), false),
            tell(30, "n2", [Act::Send(0, 3)]),
            tell(40, "n0", [Act::Send(2, 4)]),
        ],
    );
    let expected = [
        "10 n0 loses Word 2 for n2: link cut",
        "15 n1 gets Word 1 from n0",
        "35 n0 gets Word 3 from n2",
        "40 n0 loses Word 4 for n2: link cut",
    ];
    assert_eq!(lines(&trace), expected);
    let is_cut = |view: &FaultView| matches!(view, FaultView::Cut { .. });
    let ends = trace.events.iter().filter_map(|event| match &event.what {
        EventKind::FaultBegan(view) if is_cut(view) => Some((event.at, "began")),
        EventKind::FaultEnded { fault, .. } if is_cut(fault) => Some((event.at, "ended")),
        _ => None,
    });
    let expected = [(at(5), "began"), (at(5), "began"), (at(8), "ended")];
    assert_eq!(ends.collect::<Vec<_>>(), expected, "one direction of the second cut remains");
}

#[test]
fn healing_uncut_links_has_no_effect_on_partition() {
    let (outcome, trace) = play(
        2,
        0,
        vec![
            partition(5, &[&["n0"], &["n1"]]),
            heal_links(8, Some(&["n0"]), Some(&["n1"]), true),
            tell(10, "n0", [Act::Send(1, 1)]),
        ],
    );
    assert_eq!(lines(&trace), ["10 n0 loses Word 1 for n1: partition"]);
    assert_eq!(outcome.steps_without_effect, [1]);
}

#[test]
fn clear_keeps_cuts_and_heal_keeps_other_link_faults() {
    let (outcome, trace) = play(
        2,
        0,
        vec![
            cut(5, Some(&["n0"]), None, false),
            corrupt(5),
            inject(8, Fault::Clear(sim_engine::faults::Clear::Everything)),
            tell(10, "n0", [Act::Send(1, 1)]),
            corrupt(15),
            inject(18, Fault::Heal),
            tell(20, "n0", [Act::Send(1, 2)]),
        ],
    );
    assert_eq!(
        lines(&trace),
        ["10 n0 loses Word 1 for n1: link cut", "25 n0 loses Word 2 for n1: corrupted"]
    );
    assert_eq!(fault_count(&outcome, "corrupt"), (2, 1));
}
