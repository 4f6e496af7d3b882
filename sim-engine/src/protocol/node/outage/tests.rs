//! Outages of small histories.

use super::*;
use crate::id::{EventId, OpId};
use crate::protocol::node::{Ended, Ending, Operation, OperationRecord, Reply};

const OK: Option<Ending> = Some(Ending::Ok(Reply::Done));
const DOWN: Option<Ending> = Some(Ending::Failed("DOWN"));
const DIFFERS: Option<Ending> = Some(Ending::Failed("differs"));

fn at(ms: u64) -> Instant {
    Instant::ZERO + Duration::millis(ms)
}

fn record(operation: Operation, time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
    OperationRecord {
        op: OpId(0),
        client: NodeId::new(1),
        operation,
        invoked_at: at(time.start),
        invoked: EventId(time.start),
        ended: ending.map(|ending| Ended { at: at(time.end), event: EventId(0), ending }),
    }
}

fn write_to(key: &str, time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
    record(Operation::Write { key: key.parse().unwrap(), value: 1 }, time, ending)
}

fn write(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
    write_to("x", time, ending)
}

fn read(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
    record(Operation::Read { key: "x".parse().unwrap() }, time, ending)
}

fn cas(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
    record(Operation::Cas { key: "x".parse().unwrap(), old: 1, new: 2 }, time, ending)
}

/// A hundred writes of 1 ms, one every 10 ms. The functions get the number of each.
fn steady(key: impl Fn(u64) -> String, fails: impl Fn(u64) -> bool) -> Vec<OperationRecord> {
    let nth = |n| write_to(&key(n), n * 10..n * 10 + 1, if fails(n) { DOWN } else { OK });
    (0..100).map(nth).collect()
}

/// The outages in a run of one second, as pairs of milliseconds.
fn outages(operations: &[OperationRecord], refusals: &[&str]) -> Vec<(u64, u64)> {
    let history = History { operations: operations.to_vec(), initial: Vec::new() };
    let ms = |time: Instant| time.since(Instant::ZERO).as_millis();
    let all = history.outages(at(1_000), Duration::millis(100), refusals).into_iter();
    all.map(|outage| (ms(outage.time.start), ms(outage.time.end))).collect()
}

#[test]
fn time_between_quick_failures_counts() {
    let all = [write(0..1, OK), write(200..201, DOWN), write(400..401, DOWN), write(600..601, OK)];
    assert_eq!(outages(&all, &[]), [(200, 600)]);
}

#[test]
fn usual_latency_and_idle_time_do_not_count() {
    assert_eq!(outages(&[write(0..99, OK), write(800..801, OK), write(950..950, None)], &[]), []);
    assert_eq!(outages(&[write(0..1, DOWN), write(800..801, OK)], &[]), [(0, 1)]);
}

#[test]
fn idle_time_between_failures_does_not_count() {
    let mut all = steady(|_| "x".to_owned(), |n| (8..92).contains(&n));
    all.drain(10..90);
    assert_eq!(outages(&all, &[]), [(80, 91), (900, 920)]);
}

#[test]
fn stalled_operation_ends_its_own_outage() {
    assert_eq!(outages(&[read(0..150, OK), write(150..300, OK)], &[]), [(0, 150), (150, 300)]);
}

#[test]
fn served_read_ends_only_an_outage_of_reads() {
    let around = |first, third| [first, read(100..101, OK), third, write(400..401, OK)];
    assert_eq!(outages(&around(write(0..1, DOWN), write(200..201, DOWN)), &[]), [(0, 400)]);
    let reads = around(read(0..1, DOWN), read(200..201, DOWN));
    assert_eq!(outages(&reads, &[]), [(0, 1), (200, 201)]);
}

#[test]
fn outage_lasts_to_the_end_only_while_the_client_tries() {
    assert_eq!(outages(&[write(0..1, DOWN), write(200..201, DOWN)], &[]), [(0, 201)]);
    assert_eq!(outages(&[write(600..601, DOWN), write(800..801, DOWN)], &[]), [(600, 1_000)]);
    assert_eq!(outages(&[write(0..1, OK), write(600..601, DOWN)], &[]), [(600, 601)]);
    assert_eq!(outages(&[write(300..300, None)], &[]), [(300, 1_000)]);
}

#[test]
fn other_keys_do_not_hide_a_key_that_keeps_failing() {
    let key = |n| if n % 40 == 0 { "rare" } else { "x" }.to_owned();
    assert_eq!(outages(&steady(key, |n| n % 40 == 0), &[]), [(0, 801)]);
    assert_eq!(outages(&steady(key, |n| n == 0 || n == 40), &[]), [(0, 1), (400, 401)]);
    assert_eq!(outages(&steady(key, |n| n == 0 || n == 80), &[]), [(0, 1), (800, 801)]);
}

#[test]
fn new_keys_do_not_hide_a_share_that_keeps_failing() {
    let key = |n| format!("k{n}");
    assert_eq!(outages(&steady(key, |n| n % 4 == 0 && n <= 60), &[]), [(0, 610)]);
    assert_eq!(outages(&steady(key, |n| n % 4 == 0 && n <= 12), &[]).len(), 4);
    assert_eq!(outages(&steady(key, |n| n <= 16 && n % 4 == 0 || n == 50), &[]).len(), 2);
}

#[test]
fn failures_of_a_key_that_is_served_between_them_are_separate() {
    assert_eq!(outages(&steady(|_| "x".to_owned(), |n| n % 10 == 0), &[]).len(), 10);
}

#[test]
fn a_moment_of_service_between_timeouts_ends_no_outage() {
    let around = |key| [write(0..300, DOWN), write_to(key, 300..301, OK), write(301..600, OK)];
    assert_eq!(outages(&around("y"), &[]), [(0, 600)]);
    assert_eq!(outages(&around("x"), &[]), [(0, 300), (301, 600)]);
}

#[test]
fn failed_condition_is_a_reply_and_an_error_is_not() {
    let all = [cas(0..1, DIFFERS), cas(100..101, DOWN), cas(300..301, DIFFERS)];
    assert_eq!(outages(&all, &["differs"]), [(100, 101)]);
    assert_eq!(outages(&all, &[]), []);
}

#[test]
fn downtime_of_the_client_does_not_count() {
    let crashed = || Some(Ending::Unknown(CLIENT_CRASHED));
    assert_eq!(outages(&[write(0..5, crashed()), write(900..901, OK)], &[]), []);
    let all = [write(0..200, crashed()), write(900..901, DOWN)];
    assert_eq!(outages(&all, &[]), [(0, 200), (900, 901)]);
}

/// Like [`outages`], if the keys `x` and `y` have different shards.
fn outages_of_shards(operations: &[OperationRecord], changes: &[u64]) -> Vec<(u64, u64)> {
    let history = History { operations: operations.to_vec(), initial: Vec::new() };
    let run = RunNotes {
        stall: Duration::millis(100),
        shards: [("x".parse().unwrap(), 0), ("y".parse().unwrap(), 1)].into(),
        changes: changes.iter().copied().map(at).collect(),
        ..RunNotes::default()
    };
    let ms = |time: Instant| time.since(Instant::ZERO).as_millis();
    let all = history.outages_of_run(at(1_000), &[], &run).into_iter();
    all.map(|outage| (ms(outage.time.start), ms(outage.time.end))).collect()
}

#[test]
fn failures_of_a_shard_are_one_outage_unless_something_changes_between_them() {
    let is_rare = |n| n == 10 || n == 80;
    let all = steady(|n| if is_rare(n) { "x" } else { "y" }.to_owned(), is_rare);
    assert_eq!(outages_of_shards(&all, &[50, 900]), [(100, 801)]);
    assert_eq!(outages_of_shards(&all, &[400]), [(100, 101), (800, 801)]);
}

#[test]
fn late_reply_of_another_shard_ends_no_outage() {
    let all = [
        write(0..300, DOWN),
        write_to("y", 300..420, OK),
        write(430..730, DOWN),
        write(740..741, OK),
    ];
    assert_eq!(outages_of_shards(&all, &[350]), [(0, 740)]);
}
