//! What a run reports besides its verdict: Maelstrom's statistics, and warnings.

use std::collections::BTreeSet;
use std::fmt::Write;

use partitura::internal::run::Prepared;
use sim_engine::{Duration, Ending, History, Instant, NodeId, OperationRecord, Reply, Trace};

use super::call::{Call, REFUSALS};
use super::config::Clock;
use super::node::Session;
use super::storm::Cascades;

/// The name of the results among the logs of the servers.
pub(super) const LOG: &str = "results";
/// The quantiles of stable latencies, in percent.
const QUANTILES: [(&str, usize); 5] =
    [("min", 0), ("median", 50), ("p95", 95), ("p99", 99), ("max", 100)];
/// A run that waits this long for the wall clock suggests the virtual one.
const NOTICEABLE_WAIT_MS: u64 = 2_000;

/// What the nodes of a run have counted and noticed.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// The operations that Maelstrom would also have invoked.
    pub(super) operations: u64,
    /// The messages of these operations, and those of the setup.
    pub(super) client_messages: u64,
    /// The messages among servers and services.
    pub(super) server_messages: u64,
    /// The operations that had not begun when the time for requests ended.
    pub(super) dropped: u64,
    /// The checks that are undecided because the requests that they need did not succeed.
    pub(super) unserved_checks: u64,
    /// The simulated time that has waited for the wall clock.
    pub(super) paced_ms: u64,
    pub(super) cascades: Cascades,
    pub(super) warnings: BTreeSet<String>,
    /// The failures that the lag of the simulator may have caused.
    pub(super) doubts: Vec<String>,
}

/// Returns the results of the last run of a system; empty for other protocols.
pub(crate) fn results(prepared: &Prepared) -> String {
    let log = prepared.logs().into_iter().find(|(name, _)| name == LOG);
    log.map(|(_, text)| String::from_utf8_lossy(&text).into_owned()).unwrap_or_default()
}

/// Returns the results of a run as text.
pub(super) fn text(session: &Session, history: &History, trace: &Trace, clock: Clock) -> String {
    let Tally { operations, client_messages, server_messages, dropped, .. } = session.tally;
    let mut text = String::new();
    if operations > 0 {
        let each = |messages: u64| {
            let hundredths = (messages * 100 + operations / 2) / operations;
            format!("{}.{:02}", hundredths / 100, hundredths % 100)
        };
        let servers = each(server_messages);
        let all = each(server_messages + client_messages);
        let _infallible = writeln!(
            text,
            "messages per operation: servers {servers}, all {all} \
             ({server_messages} among servers and services, {operations} operations that count)"
        );
    }
    let latencies = stable_latencies(session, history);
    if let Some(last) = latencies.len().checked_sub(1) {
        let quantiles = QUANTILES.map(|(name, percent)| {
            let latency = latencies[last.min(latencies.len() * percent / 100)];
            format!("{name} {} ms", latency.as_millis())
        });
        let _infallible = writeln!(text, "stable latencies: {}", quantiles.join(", "));
    }
    if dropped > 0 {
        let _infallible =
            writeln!(text, "note: {dropped} requests were not sent: their clients were still busy");
    }
    let unserved: Vec<&str> =
        unserved(history).iter().map(|id| trace.node_list.name(*id)).collect();
    if !unserved.is_empty() {
        let names = unserved.join(", ");
        let _infallible = writeln!(text, "warning: these clients were never served: {names}");
    }
    for warning in &session.tally.warnings {
        let _infallible = writeln!(text, "warning: {warning}");
    }
    for doubt in &session.tally.doubts {
        let _infallible = writeln!(text, "undecided, because the simulator lagged: {doubt}");
    }
    if !session.tally.doubts.is_empty() {
        text += "hint: repeat the run when the machine is less busy, or with a lower rate\n";
    }
    let is_on_real_time = session.has_own_timer
        || session.tally.paced_ms >= NOTICEABLE_WAIT_MS
        || !session.tally.doubts.is_empty();
    if is_on_real_time && clock != Clock::Virtual {
        text += "hint: this run used real time; with `node --clock virtual`, programs in Go, \
                 Python and Node.js run faster and repeat\n";
    }
    text
}

/// The clients whose requests have all ended without an answer. A failed comparison is an answer.
fn unserved(history: &History) -> Vec<NodeId> {
    let mut refused = BTreeSet::new();
    let mut served = BTreeSet::new();
    for record in &history.operations {
        let Some(end) = &record.ended else { continue };
        match end.ending {
            Ending::Failed(why) | Ending::Unknown(why) if !REFUSALS.contains(&why) => {
                refused.insert(record.client)
            }
            _ => served.insert(record.client),
        };
    }
    refused.difference(&served).copied().collect()
}

/// What the reads of a set show of one element.
#[derive(Debug, Default)]
struct Element {
    value: i64,
    added_at: Instant,
    /// The earliest end of its addition, or of a read with it.
    known_at: Instant,
    /// The latest invocations of a read with it, and of one without it.
    last_present: Option<Instant>,
    last_absent: Option<Instant>,
}

/// For each element that the last read has: the time from when it is known to exist until the last
/// read without it begins, as in Jepsen's `set-full`. The shortest is first.
fn stable_latencies(session: &Session, history: &History) -> Vec<Duration> {
    let reply = |record: &'_ OperationRecord| {
        record.ended.as_ref().filter(|end| matches!(end.ending, Ending::Ok(_))).map(|end| end.at)
    };
    let added = history.operations.iter().filter_map(|record| {
        let call = session.clients.get(&record.client)?.calls.get(&record.op)?.first()?;
        let (Call::Broadcast(value) | Call::AddElement(value)) = *call else { return None };
        let known_at = reply(record).unwrap_or(Instant::NEVER);
        Some(Element { value, added_at: record.invoked_at, known_at, ..Element::default() })
    });
    let mut elements: Vec<Element> = added.collect();
    elements.sort_by_key(|element| element.value);
    for read in &history.operations {
        let Some(end) = &read.ended else { continue };
        let Ending::Ok(Reply::List(values)) = &end.ending else { continue };
        let mut values = values.iter().peekable();
        for element in elements.iter_mut().filter(|element| element.added_at <= end.at) {
            while values.next_if(|value| **value < element.value).is_some() {}
            if values.peek() == Some(&&element.value) {
                element.known_at = element.known_at.min(end.at);
                element.last_present = Some(read.invoked_at);
            } else {
                element.last_absent = Some(read.invoked_at);
            }
        }
    }
    let stable = elements.iter().filter(|element| element.last_present > element.last_absent);
    let latency = |element: &Element| {
        let missed_at = element.last_absent.filter(|at| *at > element.known_at);
        missed_at.map_or(Duration::ZERO, |at| at.since(element.known_at))
    };
    let mut latencies: Vec<Duration> = stable.map(latency).collect();
    latencies.sort_unstable();
    latencies
}
