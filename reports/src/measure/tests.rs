//! Measurements of small histories.

use sim_engine::{Ended, EventId, NodeId, OpId, Reply};

use super::*;
use crate::sample::{self, ms};

fn record(time: Range<u64>, operation: Operation, ending: Ending) -> OperationRecord {
    OperationRecord {
        op: OpId(u32::try_from(time.start).unwrap()),
        client: NodeId::new(0),
        operation,
        invoked_at: ms(time.start),
        invoked: EventId(time.start),
        ended: Some(Ended { at: ms(time.end), event: EventId(time.end), ending }),
    }
}

fn write(time: Range<u64>, key: &str, value: i64) -> OperationRecord {
    record(time, Operation::Write { key: key.parse().unwrap(), value }, Ending::Ok(Reply::Done))
}

fn read(time: Range<u64>, key: &str, value: Option<i64>) -> OperationRecord {
    record(time, Operation::Read { key: key.parse().unwrap() }, Ending::Ok(Reply::Value(value)))
}

#[test]
fn a_read_is_stale_once_a_newer_value_was_acknowledged_or_read() {
    let writes = [write(0..1, "x", 1), write(2..10, "x", 2)];
    let stale = |reads: &[_]| reads::staleness(&[&writes, reads].concat()).stale;
    assert_eq!(stale(&[read(5..6, "x", Some(1))]), 0);
    assert_eq!(stale(&[read(11..12, "x", Some(1)), read(5..6, "x", None)]), 2);
    assert_eq!(stale(&[read(3..4, "x", Some(2)), read(5..6, "x", Some(1))]), 1);
}

#[test]
fn a_delete_overwrites_and_is_overwritten() {
    let delete = Operation::Custom("delete x".to_owned().try_into().unwrap());
    let changes = [write(0..1, "x", 1), record(2..3, delete, Ending::Ok(Reply::Done))];
    let stale = |later: &[_]| reads::staleness(&[&changes, later].concat()).stale;
    assert_eq!(stale(&[read(4..5, "x", None)]), 0);
    assert_eq!(stale(&[read(4..5, "x", Some(1))]), 1);
    assert_eq!(stale(&[write(4..5, "x", 2), read(6..7, "x", None)]), 1);
}

#[test]
fn stale_reads_are_not_measured_without_reads_or_with_repeated_values() {
    let measured = |operations: &[OperationRecord]| {
        stale_reads(&History { operations: operations.to_vec(), initial: Vec::new() }, None)
    };
    assert_eq!(measured(&[write(0..1, "x", 1), read(2..3, "x", Some(1))]), Some(0));
    assert_eq!(measured(&[write(0..1, "x", 1)]), None);
    assert_eq!(measured(&[write(0..1, "x", 1), write(2..3, "x", 1), read(4..5, "x", None)]), None);
}

#[test]
fn losses_are_counted_only_if_every_write_is_checked() {
    let writes = [write(0..1, "a", 1), write(2..3, "b", 2)];
    let checks = [read(4..5, "a", Some(1)), read(6..7, "b", None)];
    assert_eq!(reads::lost(&writes, &checks), Some([OpId(2)].into()));
    assert_eq!(reads::lost(&writes, &checks[..1]), None);
    assert_eq!(reads::lost(&[write(0..1, "a", 2), write(2..3, "a", 1)], &checks), None);
}

#[test]
fn a_stalled_write_is_an_outage_and_an_idle_client_is_not() {
    let writes = [write(0..1, "a", 1), write(500..501, "b", 2), write(600..900, "c", 3)];
    let history = History { operations: writes.to_vec(), initial: Vec::new() };
    let outages = history.outages(ms(900), Duration::millis(100), &[]);
    let trace = sample::split_brain().trace;
    let client = ClientWrites::of(NodeId::new(0), &trace, &writes, &outages, None);
    assert_eq!(client.time(WriteState::Acknowledged), Duration::millis(600));
    assert_eq!(client.recovery(), Some(Duration::millis(300)));
}
