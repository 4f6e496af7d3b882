//! Links of paused and slow processes, whose kernels continue.

use sim_engine::faults::{HostCondition, HostFault};
use sim_engine::{Delay, Duration, Fault, Step};

use super::caller::{Act, Do, from, lines, play, tell, to};
use super::{connected, dial, kill, transmit};
use crate::common::{balanced, crash, fault_count, inject, partition, whom};

fn condition(ms: u64, node: &str, condition: HostCondition) -> Step<Do> {
    inject(ms, Fault::Host(HostFault { nodes: vec![whom(node)], condition }))
}

fn pause(ms: u64, node: &str) -> Step<Do> {
    condition(ms, node, HostCondition::Pause)
}

fn resume(ms: u64, node: &str) -> Step<Do> {
    condition(ms, node, HostCondition::Resume)
}

#[test]
fn messages_in_receiver_kernel_survive_power_loss_of_sender() {
    let (outcome, lines) = connected(vec![
        pause(28, "n1"),
        transmit(30, "n0", to(1), &[1]),
        partition(36, &[&["n0"], &["n1"]]),
        transmit(37, "n0", to(1), &[2]),
        crash(40, "n0"),
        inject(50, Fault::Heal),
        resume(100, "n1"),
    ]);
    let expected = ["40 n0 crashes", "40 n0 loses 2: sender lost power", "100 n1 gets 1"];
    assert_eq!(lines, expected);
    assert_eq!(fault_count(&outcome, "pause"), (1, 1));
}

#[test]
fn kernel_accepts_links_for_paused_process() {
    let steps = vec![
        pause(5, "n1"),
        dial(10),
        transmit(30, "n0", to(1), &[1, 2]),
        tell(40, "n0", [Act::Close(to(1))]),
        resume(100, "n1"),
    ];
    let (_, trace) = play(2, steps);
    let expected = [
        "20 n0 up to n1 red",
        "100 n1 up from n0 red",
        "100 n1 gets 1",
        "100 n1 gets 2",
        "100 n1 down from n0 red: closed",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn resumed_process_is_notified_of_superseded_link() {
    let (_, lines) = connected(vec![
        pause(28, "n1"),
        transmit(30, "n0", to(1), &[1]),
        dial(40),
        transmit(60, "n0", to(1), &[2]),
        resume(100, "n1"),
    ]);
    let expected = [
        "50 n0 up to n1 red",
        "100 n1 gets 1",
        "100 n1 down from n0 red: superseded",
        "100 n1 up from n0 red",
        "100 n1 gets 2",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn unread_answer_to_an_old_dial_leaves_the_new_link_alone() {
    let steps = vec![
        dial(10),
        pause(12, "n0"),
        // The process reads this command before the answer to its first dial.
        dial(14),
        resume(100, "n0"),
        transmit(150, "n0", to(1), &[1]),
    ];
    let (_, trace) = play(2, steps);
    let expected = [
        "25 n1 up from n0 red",
        "105 n1 down from n0 red: superseded",
        "110 n0 up to n1 red",
        "115 n1 up from n0 red",
        "155 n1 gets 1",
    ];
    assert_eq!(lines(&trace), expected);
}

#[test]
fn kernel_retransmits_for_paused_sender() {
    let (_, lines) = connected(vec![
        partition(28, &[&["n0"], &["n1"]]),
        transmit(30, "n0", to(1), &[1]),
        pause(31, "n0"),
        inject(40, Fault::Heal),
    ]);
    assert_eq!(lines, ["235 n1 gets 1"]);
}

#[test]
fn unread_messages_of_old_link_do_not_arrive_on_new_link() {
    let takes = Delay::Fixed(Duration::millis(10));
    let (outcome, lines) = connected(vec![
        condition(28, "n1", HostCondition::SlowCpu { takes }),
        tell(30, "n1", [Act::Close(from(0))]),
        transmit(30, "n0", to(1), &[1, 2, 3, 4, 5]),
        tell(31, "n0", [Act::Close(to(1))]),
        dial(46),
    ]);
    let lost = lines.iter().filter(|line| line.ends_with(": link closed")).count();
    assert_eq!(lost, 5, "{lines:?}");
    assert!(lines.iter().any(|line| line.ends_with("n1 up from n0 red")), "{lines:?}");
    assert_eq!(outcome.messages.dropped, 5);
}

#[test]
fn resumed_process_reads_messages_in_kernel_after_partition() {
    let (outcome, lines) = connected(vec![
        pause(30, "n1"),
        transmit(31, "n0", to(1), &[1, 2]),
        partition(40, &[&["n0"], &["n1"]]),
        transmit(41, "n0", to(1), &[3]),
        kill(50, "n0"),
        resume(100, "n1"),
    ]);
    let received: Vec<_> = lines.iter().filter(|line| line.contains("n1 ")).collect();
    assert_eq!(received.len(), 2, "{lines:?}");
    assert!(received.iter().all(|line| line.starts_with("100 ")), "{lines:?}");
    balanced(&outcome);
}

#[test]
fn unread_messages_of_killed_process_are_lost() {
    let (outcome, lines) =
        connected(vec![pause(30, "n1"), transmit(31, "n0", to(1), &[1, 2]), kill(50, "n1")]);
    let expected = [
        "50 n1 crashes",
        "50 n0 loses 1: receiver down",
        "50 n0 loses 2: receiver down",
        "55 n0 down to n1 red: reset",
    ];
    assert_eq!(lines, expected);
    balanced(&outcome);
}
