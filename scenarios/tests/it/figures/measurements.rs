//! Each printed measurement, against a value that is computed anew from the recorded events.

#![expect(clippy::unwrap_used, reason = "a test that cannot run its scenario must fail")]

use std::collections::{BTreeMap, BTreeSet};

use reports::Report;
use reports::measure::{Measured, WriteState};
use scenarios::registry::shipped;
use scenarios::{Prepared, Run, Scenario, measure, prepare, run};
use sim_engine::{
    Duration, Ending, EventKind, Instant, Key, NodeId, NodeView, Operation, Outcome, Recording,
    Reply, Tone, Trace,
};

use crate::support::selection::systems;
use crate::systems::every_run::Drawn;

/// An operation as the events of a trace show it.
#[derive(Clone, Debug)]
struct Call {
    client: NodeId,
    operation: Operation,
    sent: Instant,
    /// The time of its result, of the crash of its client, or of the end of the run.
    over: Instant,
    ending: Option<Ending>,
    is_abandoned: bool,
}

impl Call {
    fn is_ok(&self) -> bool {
        matches!(self.ending, Some(Ending::Ok(_)))
    }

    fn read(&self) -> Option<(Key, Option<i64>)> {
        match (self.operation, &self.ending) {
            (Operation::Read { key }, Some(Ending::Ok(Reply::Value(value)))) => Some((key, *value)),
            _ => None,
        }
    }
}

/// The operations of a run that ends at `over`.
fn calls(trace: &Trace, over: Instant) -> Vec<Call> {
    let mut calls: Vec<Call> = Vec::new();
    for event in &trace.events {
        let is_open = |call: &&mut Call| {
            Some(call.client) == event.node && call.ending.is_none() && !call.is_abandoned
        };
        match &event.what {
            &EventKind::Invoked { operation, .. } => {
                let client = event.node.unwrap();
                let sent = event.at;
                calls.push(Call {
                    client,
                    operation,
                    sent,
                    over,
                    ending: None,
                    is_abandoned: false,
                });
            }
            EventKind::Finished { op, ending } => {
                let call = &mut calls[usize::try_from(op.0).unwrap()];
                (call.over, call.ending) = (event.at, Some(ending.clone()));
            }
            EventKind::Crashed { .. } => {
                if let Some(call) = calls.iter_mut().rev().find(is_open) {
                    (call.over, call.is_abandoned) = (event.at, true);
                }
            }
            _ => {}
        }
    }
    calls
}

/// Bounds the longest outage. `verdicts/outages.rs` compares it with faults of a known length.
fn check_outage(name: &str, calls: &[Call], refusals: &[&str], found: Duration) {
    let is_served = |call: &Call| match call.ending {
        Some(Ending::Failed(why)) => refusals.contains(&why),
        _ => call.is_ok(),
    };
    let latency = |call: &Call| call.over - call.sent;
    if calls.iter().all(is_served) {
        let slowest = calls.iter().map(latency).max().unwrap_or_default();
        assert!(found == Duration::ZERO || found == slowest, "{name}: {found}");
    }
    let timeouts = calls.iter().filter(|call| matches!(call.ending, Some(Ending::Unknown(_))));
    assert!(found >= timeouts.map(latency).max().unwrap_or_default(), "{name}: {found}");
}

/// The time with more leaders than at the start and at least two, and the time without any.
fn leadership(trace: &Trace, end: Instant) -> [Duration; 2] {
    let mut leaders = BTreeSet::new();
    let mut counts = Vec::new();
    for event in &trace.events {
        match &event.what {
            EventKind::StateChanged(now) if now.leads => leaders.insert(event.node),
            EventKind::StateChanged(_) | EventKind::Crashed { .. } => leaders.remove(&event.node),
            _ => continue,
        };
        counts.push((event.at, leaders.len()));
    }
    counts.push((end, 0));
    let at_start = counts.iter().filter(|(at, _)| *at == Instant::ZERO).map(|(_, count)| *count);
    let shards = at_start.max().unwrap_or(0).max(1);
    let since_first = counts.windows(2).skip_while(|pair| pair[0].1 == 0);
    let time = |fits: &dyn Fn(usize) -> bool| {
        let periods = since_first.clone().filter(|pair| fits(pair[0].1));
        periods.fold(Duration::ZERO, |sum, pair| sum + (pair[1].0 - pair[0].0))
    };
    [time(&|count| count > shards), time(&|count| count == 0)]
}

/// The slots, groups or regions that a node leads, by its table.
fn shards_in(view: &NodeView) -> Vec<usize> {
    if let Some(regions) = view.rows.iter().find(|row| row.name == "regions") {
        let names = regions.value.split(", ");
        return names.filter_map(|name| name.strip_prefix('R')?.parse().ok()).collect();
    }
    let Some(slots) = view.rows.iter().find(|row| row.name == "slots") else {
        let groups = view.rows.iter().enumerate();
        let led = groups.filter(|(_, row)| row.value.starts_with("leader"));
        return led.map(|(at, _)| at).collect();
    };
    let is_master = slots.tone != Tone::Plain;
    let ranges = slots.value.split(',').filter(|range| is_master && *range != "none");
    let ends = ranges.map(|range| range.split_once('–').unwrap_or((range, range)));
    ends.flat_map(|(first, last)| first.parse().unwrap()..=last.parse().unwrap()).collect()
}

/// Like [`leadership`], for each slot or group. The target of a migration is a second leader here.
fn leadership_of_shards(trace: &Trace, end: Instant, has_slots: bool) -> [Duration; 2] {
    let mut led = BTreeMap::new();
    let mut leaders: BTreeMap<usize, u32> = BTreeMap::new();
    let mut times = [Duration::ZERO; 2];
    let mut since = Instant::ZERO;
    let mut add_up = |leaders: &BTreeMap<usize, u32>, now: Instant| {
        let counts = || leaders.values();
        let flags = [counts().any(|count| *count > 1), counts().any(|count| *count == 0)];
        for (time, _) in times.iter_mut().zip(flags).filter(|(_, is_set)| *is_set) {
            *time = *time + (now - since);
        }
        since = now;
    };
    for event in &trace.events {
        let shards = match &event.what {
            EventKind::Crashed { .. } => Vec::new(),
            EventKind::Viewed(view) => shards_in(view),
            _ => continue,
        };
        let before: &mut Vec<usize> = led.entry(event.node).or_default();
        if *before != shards {
            add_up(&leaders, event.at);
            for shard in before.iter() {
                *leaders.get_mut(shard).unwrap() -= 1;
            }
            for shard in &shards {
                *leaders.entry(*shard).or_default() += 1;
            }
            *before = shards;
        }
    }
    add_up(&leaders, end);
    let rows = trace.events.iter().map(|event| match &event.what {
        EventKind::Viewed(view) => view.rows.iter().filter(|row| row.name.starts_with('g')).count(),
        _ => 0,
    });
    let shards = if has_slots { 16_384 } else { rows.max().unwrap() };
    if leaders.len() < shards {
        times[1] = end - Instant::ZERO;
    }
    times
}

fn has_migration(trace: &Trace) -> bool {
    let migrates = |view: &NodeView| view.rows.iter().any(|row| row.value.starts_with("migrating"));
    trace
        .events
        .iter()
        .any(|event| matches!(&event.what, EventKind::Viewed(view) if migrates(view)))
}

/// Only a complete recording has the tables of the nodes.
fn check_leaders_of_shards(name: &str, prepared: &Prepared, seed: u64, end: Instant) {
    let Run { outcome, trace, .. } = run(prepared, seed, Recording::Everything);
    let own = outcome.measurements;
    let has_slots = prepared.protocol == "redis-cluster";
    let [two_leaders, leaderless] = leadership_of_shards(&trace, end, has_slots);
    assert_eq!(own.leaderless, leaderless, "{name}");
    if has_migration(&trace) {
        assert!(own.two_leaders <= two_leaders, "{name}");
    } else {
        assert_eq!(own.two_leaders, two_leaders, "{name}");
    }
}

fn count(items: impl Iterator) -> u64 {
    u64::try_from(items.count()).unwrap()
}

/// Compares the numbers of one run.
fn check_run(scenario: &Scenario, prepared: &Prepared, outcome: &Outcome, trace: &Trace) {
    let name = format!("{} {}", prepared.scenario, prepared.system);
    let duration = Instant::ZERO + scenario.file.duration;
    let calls = calls(trace, duration);
    let own = &outcome.measurements;
    let ok = count(calls.iter().filter(|call| call.is_ok()));
    let failed = count(calls.iter().filter(|call| matches!(call.ending, Some(Ending::Failed(_)))));
    let counts = outcome.history.counts();
    let unknown = count(calls.iter()) - ok - failed;
    assert_eq!([counts.ok, counts.failed, counts.unknown], [ok, failed, unknown], "{name}");
    let events =
        |fits: fn(&EventKind) -> bool| count(trace.events.iter().filter(|e| fits(&e.what)));
    let sent = events(|what| matches!(what, EventKind::Sent { .. } | EventKind::Duplicated { .. }));
    let delivered = events(|what| matches!(what, EventKind::Delivered { .. }));
    let dropped = events(|what| matches!(what, EventKind::Dropped { .. }));
    let messages = outcome.messages;
    let printed = [messages.sent, messages.delivered, messages.dropped, messages.in_flight];
    assert_eq!(printed, [sent, delivered, dropped, sent - delivered - dropped], "{name}");
    let forced = events(|what| matches!(what, EventKind::Written { forced: true, .. }));
    assert_eq!(own.forced_writes, forced, "{name}");
    if matches!(prepared.protocol, "redis-cluster" | "multi-raft" | "hbase") {
        check_leaders_of_shards(&name, prepared, outcome.seed, duration);
    } else {
        assert_eq!([own.two_leaders, own.leaderless], leadership(trace, duration), "{name}");
    }
    check_outage(&name, &calls, prepared.refusals, own.unavailable);
}

/// The numbers of a run follow from its events.
pub(crate) fn check_numbers(drawn: &Drawn) {
    let Report { outcome, trace, .. } = &drawn.report;
    check_run(drawn.scenario, &drawn.prepared, outcome, trace);
}

/// Compares the numbers of a comparison whose workload writes each key once.
fn check_comparison(name: &str, run: &Run, measured: &Measured) {
    let calls = calls(&run.trace, Instant::ZERO + run.outcome.simulated);
    let written = |call: &Call| match call.operation {
        Operation::Write { key, value } => Some((key, (value, call.over, call.is_ok()))),
        _ => None,
    };
    let writes: BTreeMap<Key, _> = calls.iter().filter_map(written).collect();
    let workload = || calls.iter().filter(|call| call.sent < measured.window.end);
    let last_reads: BTreeMap<Key, Option<i64>> = calls.iter().filter_map(Call::read).collect();
    let lost = writes.iter().filter(|(key, (value, _, ok))| *ok && last_reads[key] != Some(*value));
    assert_eq!(measured.lost, Some(count(lost)), "{name}");
    let is_unknown = |call: &&Call| matches!(call.ending, None | Some(Ending::Unknown(_)));
    assert_eq!(measured.unknown, count(workload().filter(is_unknown)), "{name}");
    let is_stale = |call: &&Call| {
        let Some((key, None)) = call.read() else { return false };
        let was_read = |other: &Call| other.read().is_some_and(|it| it.0 == key && it.1.is_some());
        writes.get(&key).is_some_and(|(_, at, ok)| *ok && *at <= call.sent)
            || calls.iter().any(|other| other.over <= call.sent && was_read(other))
    };
    assert_eq!(measured.stale_reads, count(workload().filter(is_stale)), "{name}");
    let fault = measured.fault.as_ref().unwrap().from;
    let before = measured.window.start..fault;
    let operations = calls.iter().filter(|call| call.is_ok() && call.over <= fault);
    let sizes = run.trace.events.iter().filter_map(|event| match event.what {
        EventKind::Sent { bytes, .. } if before.contains(&event.at) => Some(u64::from(bytes)),
        _ => None,
    });
    let cost = &measured.costs[0];
    let expected = [count(operations), count(sizes.clone()), sizes.sum()];
    assert_eq!([cost.operations, cost.messages, cost.bytes], expected, "{name}");
    let periods = measured.clients.iter().flat_map(|client| &client.periods);
    let outages = periods.filter(|period| period.state == WriteState::Unavailable);
    let longest = outages.map(|period| period.time.end - period.time.start).max();
    assert_eq!(longest.unwrap_or_default(), run.outcome.measurements.unavailable, "{name}");
}

#[test]
fn numbers_of_comparisons_follow_from_their_events() {
    let scenario = shipped().load("one-partition-six-systems").unwrap();
    for prepared in systems(&scenario) {
        let (run, measured) = measure(&scenario, &prepared, 3).unwrap();
        check_run(&scenario, &prepared, &run.outcome, &run.trace);
        check_comparison(&prepared.system, &run, &measured);
    }
}

#[test]
fn quick_refusals_are_an_outage() {
    let scenario = shipped().load("sen-min-replicas-guard").unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    let outcome = run(&prepared, scenario.seed(), Recording::Nothing).outcome;
    // One write every 200 ms.
    let expected = outcome.history.counts().failed * 200;
    let found = outcome.measurements.unavailable.as_millis();
    assert!(expected > 10_000 && found.abs_diff(expected) < 1_000, "{found} and {expected} ms");
}
