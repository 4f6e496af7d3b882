//! Links and writes: visible effects wait for the disk.

use sim_engine::{Delay, Duration, EventKind, Simulation};

use super::caller::{self, Act, Line, from, lines, tell, to};
use super::dial;

#[test]
fn transmit_dial_and_close_wait_for_disk() {
    let mut spec = caller::spec(2);
    spec.disk.sync = Delay::Fixed(Duration::millis(7));
    spec.steps = vec![
        tell(10, "n0", [Act::Write(1), Act::Dial(1, Line::Red)]),
        tell(50, "n0", [Act::Write(2), Act::Transmit(to(1), 1), Act::TransmitNow(to(1), 2)]),
        tell(80, "n0", [Act::Write(3), Act::Close(to(1))]),
    ];
    let (_, trace) = Simulation::new(spec).run();
    let expected = [
        "27 n0 up to n1 red",
        "32 n1 up from n0 red",
        "55 n1 gets 2",
        "62 n1 gets 1",
        "92 n1 down from n0 red: closed",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn effects_waiting_for_disk_do_not_use_later_link() {
    let mut spec = caller::spec(2);
    spec.disk.sync = Delay::Fixed(Duration::millis(100));
    spec.steps = vec![
        dial(10),
        tell(50, "n1", [Act::Write(1), Act::Transmit(from(0), 1), Act::Close(from(0))]),
        // The disk of `n1` is busy while the link is superseded.
        tell(60, "n0", [Act::Dial(1, Line::Red)]),
        tell(200, "n1", [Act::Transmit(from(0), 2)]),
    ];
    let (outcome, trace) = Simulation::new(spec).run();
    let expected = [
        "20 n0 up to n1 red",
        "25 n1 up from n0 red",
        "65 n1 down from n0 red: superseded",
        "70 n0 up to n1 red",
        "75 n1 up from n0 red",
        "205 n0 gets 2",
    ];
    assert_eq!(lines(&trace), expected);
    assert_eq!(outcome.messages.sent, 1, "effects that were discarded are not counted as sent");
}

#[test]
fn dial_waiting_for_disk_separates_old_and_new_link() {
    let mut spec = caller::spec(2);
    spec.disk.sync = Delay::Fixed(Duration::millis(100));
    spec.steps = vec![
        dial(10),
        tell(
            50,
            "n0",
            [Act::Write(1), Act::Transmit(to(1), 1), Act::Dial(1, Line::Red), Act::Close(to(1))],
        ),
        tell(60, "n1", [Act::Close(from(0))]),
    ];
    let (outcome, trace) = Simulation::new(spec).run();
    let expected = ["20 n0 up to n1 red", "25 n1 up from n0 red", "65 n0 down to n1 red: closed"];
    assert_eq!(lines(&trace), expected, "the second dial was closed immediately");
    assert_eq!(outcome.messages.sent, 0);
    let closed =
        trace.events.iter().filter(|event| matches!(event.what, EventKind::LinkClosed { .. }));
    assert_eq!(closed.count(), 2);
}

#[test]
fn reply_behind_a_waiting_close_does_not_use_later_link() {
    let mut spec = caller::spec(2);
    spec.disk.sync = Delay::Fixed(Duration::millis(100));
    spec.steps = vec![
        dial(10),
        tell(50, "n1", [Act::Write(1), Act::Close(from(0))]),
        tell(60, "n1", [Act::Write(2)]),
        // The link closes at 150 ms, and the reply waits until 250 ms.
        tell(70, "n0", [Act::Request(to(1), 1)]),
        dial(160),
    ];
    let (_, trace) = Simulation::new(spec).run();
    let expected = [
        "75 n1 gets 1?",
        "155 n0 down to n1 red: closed",
        "170 n0 up to n1 red",
        "175 n1 up from n0 red",
    ];
    assert_eq!(lines(&trace)[2..], expected);
}
