//! Directives for messages on links: hold, drop, deliver and release keep the order.

use sim_engine::{
    Action, Condition, Direct, Fault, FilterAction, Occurrence, Release, Step, Trigger,
};

use super::caller::{self, Act, Do, from, to};
use super::{connected, transmit};
use crate::common::{at, crash, inject, partition, step, whom};

fn direct(ms: u64, action: FilterAction, count: Option<u32>) -> Step<Do> {
    let kind = None;
    let from = None;
    let to = None;
    step(Trigger::At(at(ms)), Action::Direct(Direct { action, kind, from, to, count, until: None }))
}

fn release(ms: u64, count: Option<u32>, drop: bool) -> Step<Do> {
    let kind = None;
    let from = None;
    let to = None;
    step(Trigger::At(at(ms)), Action::Release(Release { kind, from, to, count, drop }))
}

#[test]
fn held_message_blocks_later_ones() {
    let (outcome, lines) = connected(vec![
        direct(28, FilterAction::Hold, Some(1)),
        transmit(30, "n0", to(1), &[1, 2]),
        close(40),
        release(100, Some(1), false),
    ]);
    let expected = ["105 n1 gets 1", "105 n1 gets 2", "105 n1 down from n0 red: closed"];
    assert_eq!(lines, expected);
    assert_eq!(outcome.messages.dropped, 0);
}

fn close(ms: u64) -> Step<Do> {
    caller::tell(ms, "n0", [Act::Close(to(1))])
}

#[test]
fn released_messages_keep_their_order() {
    let (_, lines) = connected(vec![
        direct(28, FilterAction::Hold, None),
        transmit(30, "n0", to(1), &[1, 2, 3]),
        release(100, Some(2), false),
        release(200, None, false),
    ]);
    assert_eq!(lines, ["105 n1 gets 1", "105 n1 gets 2", "205 n1 gets 3"]);
}

#[test]
fn dropped_message_is_retransmitted() {
    let (outcome, lines) =
        connected(vec![direct(28, FilterAction::Drop, Some(2)), transmit(30, "n0", to(1), &[1])]);
    assert_eq!(lines, ["635 n1 gets 1"]);
    assert_eq!(outcome.messages.dropped, 0);
    let (_, lines) = connected(vec![
        direct(28, FilterAction::Hold, Some(1)),
        transmit(30, "n0", to(1), &[1, 2]),
        release(100, Some(1), true),
    ]);
    assert_eq!(lines, ["305 n1 gets 1", "305 n1 gets 2"]);
}

#[test]
fn deliver_directive_does_not_reorder_link() {
    let (_, lines) = connected(vec![
        transmit(30, "n0", to(1), &[1]),
        direct(31, FilterAction::Deliver, Some(1)),
        transmit(32, "n0", to(1), &[2]),
    ]);
    assert_eq!(lines, ["35 n1 gets 1", "35 n1 gets 2"]);
}

#[test]
fn held_message_survives_power_loss_of_sender() {
    let (outcome, lines) = connected(vec![
        direct(28, FilterAction::Hold, Some(1)),
        transmit(30, "n0", to(1), &[1, 2]),
        crash(40, "n0"),
        release(100, None, false),
    ]);
    let expected = ["40 n0 crashes", "40 n0 loses 2: sender lost power", "105 n1 gets 1"];
    assert_eq!(lines, expected);
    assert_eq!(outcome.messages.in_flight, 0);
}

#[test]
fn message_held_behind_lost_one_is_lost() {
    let steps = vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        direct(35, FilterAction::Hold, Some(1)),
        transmit(36, "n0", to(1), &[2]),
        crash(40, "n0"),
        inject(50, Fault::Heal),
        caller::tell(98, "n1", [Act::Send(0, 3), Act::Send(0, 4)]),
        release(100, Some(1), false),
    ];
    let (outcome, lines) = connected(steps);
    let expected = [
        "40 n0 crashes",
        "40 n0 loses 1: sender lost power",
        "40 n0 loses 2: sender lost power",
        "103 n1 loses 3: receiver down",
        "103 n1 loses 4: receiver down",
    ];
    assert_eq!(lines, expected);
    assert_eq!(outcome.messages.in_flight, 0);
    assert_eq!(outcome.steps_without_effect, [8], "no message is held");
}

#[test]
fn step_can_wait_for_message_on_link() {
    let what = Occurrence::Delivered { kind: "Word".to_owned(), from: None };
    let delivered = Trigger::When(Condition { what, node: Some(whom("n1")), count: 2 });
    let answer = Do(vec![Act::Transmit(from(0), 9)]);
    let answer = step(delivered, Action::Admin { nodes: whom("n1"), command: answer });
    let (_, lines) = connected(vec![transmit(30, "n0", to(1), &[1, 2]), answer]);
    assert_eq!(lines, ["35 n1 gets 1", "35 n1 gets 2", "40 n0 gets 9"]);
}
