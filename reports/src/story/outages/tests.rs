//! The split of outages on small traces.

use sim_engine::{
    Caption, CrashCause, DropCause, Duration, Ended, Ending, EventId, EventKind, FaultView,
    History, Instant, Meaning, NodeId, OpId, OperationRecord, Outage, Reply, Wait, WaitKind,
};

use super::{Kind, explain};
use crate::sample::{Script, ms, report, write};
use crate::story::Scene;

/// The parts of the outage of c1 from 10 ms to 110 ms, without ordinary work.
fn split(script: Script, has_ended: bool) -> Vec<String> {
    let client = script.id("c1");
    let report = report("An outage", script.trace(ms(200)));
    let mut outage = any_outage();
    outage.client = client;
    outage.time = ms(10)..ms(110);
    outage.has_ended = has_ended;
    let parts = explain(&Scene::of(&report), vec![outage]).remove(0).parts;
    assert_eq!(parts.iter().map(|part| part.span.nanos()).sum::<u64>(), 100_000_000);
    let told = parts.into_iter().filter(|part| part.reason.kind != Kind::Work).map(|part| {
        let setting = part.reason.setting_text().map(|setting| format!(" [{setting}]"));
        let millis = part.span.nanos() / 1_000_000;
        format!("{millis} ms {}{}", part.reason.clause, setting.unwrap_or_default())
    });
    told.collect()
}

/// Only the engine can make an outage.
fn any_outage() -> Outage {
    let ended = Ended { at: ms(2), event: EventId(2), ending: Ending::Unknown("timeout") };
    let record = OperationRecord {
        op: OpId(0),
        client: NodeId::new(0),
        operation: write("x", 1),
        invoked_at: ms(1),
        invoked: EventId(1),
        ended: Some(ended),
    };
    History { operations: vec![record], initial: Vec::new() }
        .outages(ms(3), Duration::millis(1), &[])
        .remove(0)
}

/// c1 sends a write to n1, which leads. Returns the operation and its request.
fn request(script: &mut Script) -> (OpId, EventId) {
    script.enter(ms(0), "n1", "leader", 1, None);
    let (op, invoked) = script.invoke(ms(10), "c1", write("x", 1));
    (op, script.send(ms(10), ("c1", "n1"), ("Request", "x=1", 0), Some(invoked)))
}

/// A timer that a setting controls expires.
fn wait_ends(script: &mut Script, at: Instant, node: &str, waited: u64, kind: WaitKind) -> EventId {
    let fired = script.timer(at, node, "timeout", waited);
    let what = Caption { template: "{node} waits", values: Vec::new() };
    script.means(Meaning::Waited(Box::new(Wait::new(kind, what).by("timeout", &waited))));
    fired
}

fn give_up(script: &mut Script, op: OpId) {
    let fired = wait_ends(script, ms(110), "c1", 100, WaitKind::Attempt);
    script.finish(ms(110), "c1", op, Ending::Unknown("timeout"), Some(fired));
}

#[test]
fn a_timer_that_delays_the_reply_is_the_reason_with_its_setting() {
    let mut script = Script::new(3, 1);
    let (op, sent) = request(&mut script);
    script.deliver(ms(10), sent);
    let fired = wait_ends(&mut script, ms(110), "n1", 100, WaitKind::Deadline);
    let reply = script.send(ms(110), ("n1", "c1"), ("Reply", "ok", 0), Some(fired));
    let arrival = script.deliver(ms(110), reply);
    script.finish(ms(110), "c1", op, Ending::Ok(Reply::Done), Some(arrival));
    assert_eq!(split(script, true), ["100 ms n1 waits [timeout 100]"]);
}

#[test]
fn a_missing_majority_is_the_reason_whatever_ticks_meanwhile() {
    let mut script = Script::new(3, 1);
    let groups = [["n1", "c1"], ["n2", "n3"]].map(|side| side.map(|it| script.id(it)).to_vec());
    let partition = FaultView::Partition { groups: groups.to_vec() };
    script.push(ms(5), None, None, EventKind::FaultBegan(partition));
    let (op, sent) = request(&mut script);
    let arrival = script.deliver(ms(11), sent);
    let append = script.send(ms(11), ("n1", "n2"), ("Append", "x=1", 1), Some(arrival));
    script.drop(ms(11), append, DropCause::Directed);
    give_up(&mut script, op);
    assert_eq!(split(script, false), ["100 ms n1 has no majority: its side has 1 of 3 servers"]);
}

#[test]
fn an_outage_without_an_end_names_no_timer() {
    let mut script = Script::new(3, 1);
    let (op, sent) = request(&mut script);
    script.deliver(ms(11), sent);
    give_up(&mut script, op);
    assert_eq!(split(script, false), ["100 ms c1 waits"]);
}

#[test]
fn a_server_is_down_only_until_it_restarts() {
    let mut script = Script::new(3, 1);
    let n1 = script.id("n1");
    let crash = EventKind::Crashed { death: CrashCause::Process, writes_lost: 0 };
    script.push(ms(5), Some(n1), None, crash);
    let (op, invoked) = script.invoke(ms(10), "c1", write("x", 1));
    let sent = script.send(ms(10), ("c1", "n1"), ("Request", "x=1", 0), Some(invoked));
    script.drop(ms(10), sent, DropCause::Directed);
    script.push(ms(40), Some(n1), None, EventKind::Started { incarnation: 1 });
    give_up(&mut script, op);
    let parts = split(script, false);
    assert_eq!(parts[0], "30 ms n1 is down");
    assert!(parts[1..].iter().all(|part| !part.contains("is down")), "{parts:?}");
}
