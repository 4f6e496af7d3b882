//! Links: setup, close, redial, and the fate of transmitted messages.

mod caller;
mod disk;
mod network;
mod paused;
mod random;
mod records;
mod replica;
mod schedule;

use crate::common::{crash, inject, partition, restart, whom};
use caller::{Act, Do, Line, Over, from, lines, play, tell, to};
use sim_engine::faults::{Crash, CrashOf};
use sim_engine::{EventKind, Fault, Outcome, Step};

fn dial(ms: u64) -> Step<Do> {
    tell(ms, "n0", [Act::Dial(1, Line::Red)])
}

fn kill(ms: u64, node: &str) -> Step<Do> {
    let nodes = vec![whom(node)];
    inject(ms, Fault::Crash(Crash { nodes, of: CrashOf::Process }))
}

/// Runs two nodes; `n0` dials `n1` on the red port at 10 ms, and the link is open at both ends at
/// 25 ms.
fn connected(steps: Vec<Step<Do>>) -> (Outcome, Vec<String>) {
    let (outcome, trace) = play(2, [dial(10)].into_iter().chain(steps).collect());
    let lines = lines(&trace);
    assert_eq!(lines[..2], ["20 n0 up to n1 red", "25 n1 up from n0 red"]);
    (outcome, lines[2..].to_vec())
}

fn transmit(ms: u64, node: &str, over: Over, words: &[u64]) -> Step<Do> {
    tell(ms, node, words.iter().map(|word| Act::Transmit(over, *word)).collect::<Vec<_>>())
}

#[test]
fn setup_takes_one_and_a_half_round_trips() {
    let (_, lines) = connected(vec![]);
    assert_eq!(lines, Vec::<String>::new());
}

#[test]
fn link_is_bidirectional() {
    let (outcome, lines) = connected(vec![tell(30, "n0", [Act::Request(to(1), 1)])]);
    assert_eq!(lines, ["35 n1 gets 1?", "40 n0 gets 2"]);
    assert_eq!((outcome.messages.sent, outcome.messages.delivered), (2, 2));
}

#[test]
fn peer_without_process_refuses_connection() {
    let (_, trace) = play(2, vec![kill(5, "n1"), dial(10)]);
    assert_eq!(lines(&trace), ["5 n1 crashes", "20 n0 down to n1 red: refused"]);
}

#[test]
fn machine_without_power_does_not_answer_until_restart() {
    let (_, trace) = play(2, vec![crash(5, "n1"), dial(10)]);
    assert_eq!(lines(&trace), ["5 n1 crashes"]);
    // Attempts at 10 ms, then 1 s after each loss.
    let (_, trace) = play(2, vec![crash(5, "n1"), dial(10), restart(1_500, "n1")]);
    assert_eq!(lines(&trace), ["5 n1 crashes", "2030 n0 up to n1 red", "2035 n1 up from n0 red"]);
}

#[test]
fn close_delivers_transmitted_messages_first() {
    let (_, lines) = connected(vec![tell(
        30,
        "n0",
        [
            Act::Transmit(to(1), 1),
            Act::Transmit(to(1), 2),
            Act::Close(to(1)),
            Act::Transmit(to(1), 3),
        ],
    )]);
    let expected = [
        "30 n0 loses 3: no link",
        "35 n1 gets 1",
        "35 n1 gets 2",
        "35 n1 down from n0 red: closed",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn messages_to_closed_end_are_lost() {
    let (_, lines) =
        connected(vec![transmit(30, "n1", from(0), &[1]), tell(32, "n0", [Act::Close(to(1))])]);
    assert_eq!(lines, ["35 n1 loses 1: link closed", "37 n1 down from n0 red: closed"]);
}

#[test]
fn kernel_of_killed_process_sends_remaining_messages_then_resets() {
    for halt in [false, true] {
        let mut steps = vec![transmit(30, "n0", to(1), &[1, 2])];
        steps.push(if halt { tell(31, "n0", [Act::Halt]) } else { kill(31, "n0") });
        let (_, lines) = connected(steps);
        assert_eq!(
            lines,
            ["31 n0 crashes", "35 n1 gets 1", "35 n1 gets 2", "36 n1 down from n0 red: reset"]
        );
    }
}

#[test]
fn restarted_machine_resets_link_after_power_loss() {
    let (_, lines) = connected(vec![
        crash(30, "n1"),
        transmit(40, "n0", to(1), &[1]),
        restart(100, "n1"),
        transmit(400, "n0", to(1), &[2]),
    ]);
    assert_eq!(
        lines,
        [
            "30 n1 crashes",
            "250 n0 loses 1: link reset",
            "255 n0 down to n1 red: reset",
            "400 n0 loses 2: no link"
        ]
    );
}

#[test]
fn restarted_node_has_no_links() {
    let (_, lines) =
        connected(vec![kill(30, "n0"), restart(31, "n0"), transmit(40, "n0", to(1), &[1])]);
    assert_eq!(lines, ["30 n0 crashes", "35 n1 down from n0 red: reset", "40 n0 loses 1: no link"]);
}

#[test]
fn power_loss_drops_messages_queued_in_kernel() {
    let (outcome, lines) = connected(vec![
        transmit(30, "n0", to(1), &[1]),
        partition(34, &[&["n0"], &["n1"]]),
        crash(40, "n0"),
        inject(50, Fault::Heal),
    ]);
    assert_eq!(lines, ["40 n0 crashes", "40 n0 loses 1: sender lost power"]);
    assert_eq!((outcome.messages.sent, outcome.messages.dropped), (1, 1));
}

#[test]
fn messages_sent_before_power_loss_arrive() {
    let (_, lines) = connected(vec![transmit(30, "n0", to(1), &[1]), crash(31, "n0")]);
    assert_eq!(lines, ["31 n0 crashes", "35 n1 gets 1"]);
}

#[test]
fn power_loss_drops_messages_of_closed_link() {
    let (_, lines) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        tell(30, "n0", [Act::Transmit(to(1), 1), Act::Close(to(1))]),
        crash(40, "n0"),
        inject(50, Fault::Heal),
        restart(60, "n0"),
        transmit(70, "n1", from(0), &[2]),
    ]);
    assert_eq!(
        lines,
        [
            "40 n0 crashes",
            "40 n0 loses 1: sender lost power",
            "75 n1 loses 2: link closed",
            "80 n1 down from n0 red: reset"
        ]
    );
}

#[test]
fn transmit_without_link_loses_message() {
    let (outcome, trace) = play(
        2,
        vec![tell(
            10,
            "n0",
            [Act::Transmit(to(1), 1), Act::Dial(1, Line::Red), Act::Transmit(to(1), 2)],
        )],
    );
    assert_eq!(
        lines(&trace)[..2],
        ["10 n0 loses 1: no link", "10 n0 loses 2: no link"],
        "a link that is not open yet accepts no message"
    );
    assert_eq!((outcome.messages.sent, outcome.messages.dropped), (2, 2));
}

#[test]
fn dialing_again_supersedes_link() {
    let (_, lines) = connected(vec![
        dial(30),
        transmit(50, "n0", to(1), &[1]),
        transmit(51, "n1", from(0), &[2]),
    ]);
    let expected = [
        "35 n1 down from n0 red: superseded",
        "40 n0 up to n1 red",
        "45 n1 up from n0 red",
        "55 n1 gets 1",
        "56 n0 gets 2",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn messages_queued_on_superseded_link_are_lost() {
    let (_, lines) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        transmit(30, "n1", from(0), &[2]),
        inject(40, Fault::Heal),
        dial(50),
        transmit(500, "n0", to(1), &[3]),
    ]);
    let expected = [
        "50 n0 loses 1: link superseded",
        "55 n1 down from n0 red: superseded",
        "55 n1 loses 2: link superseded",
        "60 n0 up to n1 red",
        "65 n1 up from n0 red",
        "505 n1 gets 3",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn older_connection_does_not_supersede_newer_one() {
    // The last segment of the first handshake is lost, and retransmitted after the second one.
    for closes_newer in [false, true] {
        let close = Act::Close(to(1));
        let mut steps = vec![
            dial(10),
            partition(22, &[&["n0"], &["n1"]]),
            tell(23, "n0", [Act::Transmit(to(1), 1), close]),
            inject(30, Fault::Heal),
            dial(40),
            transmit(60, "n0", to(1), &[2]),
        ];
        steps.extend(closes_newer.then(|| tell(70, "n0", [Act::Close(to(1))])));
        let lines = lines(&play(2, steps).1);
        let of_acceptor = |word: &str| lines.iter().filter(|line| line.contains(word)).count();
        assert_eq!((of_acceptor("n1 up"), of_acceptor("n1 gets")), (1, 1), "{lines:?}");
        assert!(lines.contains(&"65 n1 gets 2".to_owned()), "{lines:?}");
        assert_eq!(of_acceptor("n0 loses 1: link superseded"), 1, "{lines:?}");
    }
}

#[test]
fn dial_after_restart_supersedes_old_link_of_peer() {
    let (_, lines) = connected(vec![crash(30, "n0"), restart(40, "n0"), dial(50)]);
    let expected = [
        "30 n0 crashes",
        "60 n0 up to n1 red",
        "65 n1 down from n0 red: superseded",
        "65 n1 up from n0 red",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn port_and_direction_identify_link() {
    let steps = vec![
        tell(10, "n0", [Act::Dial(1, Line::Red), Act::Dial(1, Line::Blue)]),
        tell(10, "n1", [Act::Dial(0, Line::Red)]),
        tell(30, "n0", [Act::Close(Over(1, Line::Blue, true)), Act::Transmit(to(1), 1)]),
        transmit(40, "n0", from(1), &[2]),
    ];
    let (_, trace) = play(2, steps);
    let expected = [
        "20 n0 up to n1 red",
        "20 n0 up to n1 blue",
        "20 n1 up to n0 red",
        "25 n1 up from n0 red",
        "25 n1 up from n0 blue",
        "25 n0 up from n1 red",
        "35 n1 down from n0 blue: closed",
        "35 n1 gets 1",
        "45 n1 gets 2",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn node_can_dial_itself() {
    let steps = vec![tell(10, "n0", [Act::Dial(0, Line::Red)]), transmit(20, "n0", to(0), &[1])];
    let (_, trace) = play(1, steps);
    assert_eq!(lines(&trace), ["10 n0 up to n0 red", "10 n0 up from n0 red", "20 n0 gets 1"]);
}

#[test]
fn closing_before_accept_leaves_no_link() {
    for close_at in [12, 17] {
        let (_, trace) = play(
            2,
            vec![
                dial(10),
                tell(close_at, "n0", [Act::Close(to(1))]),
                transmit(40, "n1", from(0), &[1]),
            ],
        );
        assert_eq!(lines(&trace), ["40 n1 loses 1: no link"], "closed at {close_at}");
    }
}

#[test]
fn acceptor_killed_during_setup_resets_link() {
    let (_, trace) = play(2, vec![dial(10), kill(22, "n1"), restart(23, "n1")]);
    let expected = ["20 n0 up to n1 red", "22 n1 crashes", "27 n0 down to n1 red: reset"];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn closing_unknown_link_has_no_effect() {
    let (outcome, trace) = play(2, vec![tell(10, "n0", [Act::Close(to(1)), Act::Close(from(1))])]);
    assert_eq!(lines(&trace), Vec::<String>::new());
    assert!(!trace.events.iter().any(|event| matches!(event.what, EventKind::LinkClosed { .. })));
    assert_eq!(outcome.messages.sent, 0);
}
