//! The counts and times in the terminal report of a run.

use std::fmt::Write;

use sim_engine::{Duration, FaultCount, Outage};

use super::terminal::Writer;
use crate::measure::Holders;
use crate::report::Report;
use crate::words;

/// The kinds of faults whose effects are counted in messages.
const MESSAGE_FAULTS: [&str; 5] = ["partition", "cut", "loss", "delay", "duplicate"];

impl Writer {
    pub(super) fn numbers(&mut self, report: &Report) {
        self.line("");
        let outcome = &report.outcome;
        let counts = outcome.history.counts();
        let total = counts.ok + counts.failed + counts.unknown;
        if total > 0 {
            let counts =
                format!("{} ok, {} failed, {} unknown", counts.ok, counts.failed, counts.unknown);
            self.entry("operations", &counts);
        }
        // `recover` only begins the time in which liveness is judged.
        let faults = outcome.faults.iter().filter(|fault| fault.kind != "recover");
        let faults = faults.map(describe_faults).collect::<Vec<_>>().join("; ");
        if !faults.is_empty() {
            self.entry("faults", &faults);
        }
        let messages = outcome.messages;
        let mut counts = format!("{} sent, {} delivered", messages.sent, messages.delivered);
        for (n, word) in [(messages.dropped, "dropped"), (messages.in_flight, "in flight")] {
            if n > 0 {
                let _ = write!(counts, ", {n} {word}");
            }
        }
        self.entry("messages", &counts);
        if outcome.measurements.forced_writes > 0 {
            let synced = outcome.measurements.forced_writes;
            self.entry("disk", &crate::sweep::count(synced, "synced write"));
        }
        let counts = outcome.measurements.counts.iter().filter(|(_, number)| **number > 0);
        for (name, number) in counts {
            let text = match name.strip_suffix("_ms") {
                Some(name) => format!("{name} {number} ms"),
                None => format!("{name} {number}"),
            };
            self.entry("measured", &words::spoken(&text.replace('_', " ")));
        }
        self.times(report);
    }

    fn times(&mut self, report: &Report) {
        let measured = &report.outcome.measurements;
        let two = measured.two_leaders;
        let times = match Holders::of(&report.trace) {
            Some(holders) => [(two, "two holders"), (holders.stalled(), "stalled")],
            None => [(two, "two leaders"), (measured.leaderless, "no leader")],
        };
        let spans = report.outcome.measurements.spans.iter();
        let spans = spans.map(|(name, sum)| (*sum, name.strip_suffix("_ms").unwrap_or(name)));
        let in_words = |(length, name): (Duration, &str)| {
            let time = words::short_ms(length.as_nanos());
            (length > Duration::ZERO).then(|| format!("{name} {time}"))
        };
        let mut times: Vec<String> = times.into_iter().filter_map(in_words).collect();
        if let Some(outage) = in_words((measured.unavailable, "unavailable")) {
            times.push(match worst_served(report) {
                Some(client) => format!("{outage} for {client}"),
                None => outage,
            });
        }
        // Nodes and transactions overlap, so the sum can exceed the run.
        times.extend(spans.filter_map(in_words).map(|time| format!("{time} in sum")));
        if !times.is_empty() {
            self.entry("times", &times.join(", "));
        }
    }
}

/// Says how many faults of one kind were injected, and what they did.
fn describe_faults(count: &FaultCount) -> String {
    let FaultCount { kind, injected, effective, .. } = count;
    if MESSAGE_FAULTS.contains(kind) && *effective > 1 {
        format!("{kind}: {injected} injected, {effective} messages affected")
    } else if effective > injected {
        format!("{kind}: {injected} injected, took effect {effective} times")
    } else {
        format!("{kind}: {injected} injected, {effective} took effect")
    }
}

/// The client with the longest outage, if there are several clients.
fn worst_served(report: &Report) -> Option<&str> {
    let history = &report.outcome.history;
    let outages = report.outcome.outages(&report.trace, report.refusals);
    let client = outages.into_iter().max_by_key(Outage::length)?.client;
    let has_others = history.operations.iter().any(|record| record.client != client);
    has_others.then(|| report.trace.node_list.name(client))
}
