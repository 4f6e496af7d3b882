//! What the clients have seen, for the terminal: outages with their reasons, and lost writes.

use std::cmp::Reverse;

use sim_engine::{Duration, Instant, Meaning, Outage};

use super::incident::most;
use crate::preset::Detail;
use crate::report::{Report, violations};
use crate::sort::Sort;
use crate::story::outages::Explained;
use crate::words;
use crate::words::faults;

/// The most outages without `--detail full`.
const OUTAGES_MAX: usize = 8;
/// The most begins and ends of faults in a run whose outages are all explained.
const FAULTS_MAX: usize = 10;
/// The most reasons for one outage, and the share of it below which one is not told.
const CAUSES_MAX: usize = 5;
const SHARE_DIVISOR: u64 = 50;
/// A shorter rest of an outage would be printed as no time.
const VISIBLE: Duration = Duration::micros(500);
/// A client that has waited less has received an error, or has lost its connection.
pub(super) const PROMPT: Duration = Duration::millis(100);

/// What a client has seen.
pub(super) struct Seen {
    pub(super) sentence: String,
    /// For an outage, the reasons that matter.
    pub(super) causes: Vec<Cause>,
}

/// The time of an outage that has one reason.
pub(super) struct Cause {
    pub(super) length: String,
    pub(super) clause: String,
    pub(super) setting: Option<String>,
}

impl Seen {
    const fn plain(sentence: String) -> Self {
        Self { sentence, causes: Vec::new() }
    }
}

/// Returns `true` if a run has so many faults that only its longest outage is explained.
pub(super) fn is_brief(report: &Report) -> bool {
    let mut times: Vec<Instant> = faults::all(&report.trace).iter().map(|fault| fault.at).collect();
    times.dedup();
    times.len() > most(report, FAULTS_MAX)
}

/// The outages, and the lost writes.
pub(super) fn seen(report: &Report, outages: &[Explained]) -> Vec<Seen> {
    let mut outages: Vec<&Explained> = outages.iter().collect();
    outages.order_by(|found| Reverse(found.outage.length()));
    let listed = if is_brief(report) { 1 } else { most(report, OUTAGES_MAX) };
    let shorter = outages.split_off(outages.len().min(listed));
    outages.order_by(|found| found.outage.time.start);
    let seen = |found: &Explained| Seen {
        sentence: tell(report, &found.outage),
        causes: causes(report, found),
    };
    let mut all: Vec<Seen> = outages.into_iter().map(seen).collect();
    let mut sentences = Vec::new();
    sentences.extend((!shorter.is_empty()).then(|| format!("shorter outages: {}", shorter.len())));
    let meanings = violations(&report.trace).flat_map(|(event, _)| report.trace.meanings(event));
    sentences.extend(meanings.filter_map(|meaning| match meaning {
        Meaning::LostWrites(count) => Some(format!("acknowledged writes lost: {count}")),
        _ => None,
    }));
    all.extend(sentences.into_iter().map(Seen::plain));
    all
}

/// The largest shares of an outage in the order of time, and then the sum of the others.
fn causes(report: &Report, explained: &Explained) -> Vec<Cause> {
    let whole = explained.outage.length();
    if whole < PROMPT {
        return Vec::new();
    }
    let mut shares = explained.shares();
    let mut lengths: Vec<u64> = shares.iter().map(|share| share.nanos).collect();
    lengths.order_by(|nanos| Reverse(*nanos));
    let smallest = lengths.get(most(report, CAUSES_MAX)).map_or(0, |nanos| nanos + 1);
    let least = if report.detail == Detail::Full { 0 } else { whole.as_nanos() / SHARE_DIVISOR };
    shares.retain(|share| share.nanos >= smallest.max(least));
    let rest = whole.as_nanos() - shares.iter().map(|share| share.nanos).sum::<u64>();
    let told = shares.into_iter().map(|share| Cause {
        length: words::length(share.nanos),
        clause: share.reason.clause.clone(),
        setting: share.reason.setting_text(),
    });
    let others = (rest >= VISIBLE.as_nanos()).then(|| Cause {
        length: words::length(rest),
        clause: "shorter waits".to_owned(),
        setting: None,
    });
    told.chain(others).collect()
}

fn tell(report: &Report, outage: &Outage) -> String {
    let client = words::name(&report.trace.node_list, outage.client);
    let length = words::short_ms(outage.length().as_nanos());
    let from = words::moment(outage.time.start);
    // One error says nothing about how long the system was unavailable.
    let operations = report.outcome.history_of(&report.trace).operations.iter();
    let own = operations.filter(|operation| operation.client == outage.client);
    let has_later = own.clone().any(|operation| operation.invoked_at > outage.time.end);
    let tries = own.filter(|operation| outage.time.contains(&operation.invoked_at)).count();
    let error = outage.error.map(|error| format!(": {error}")).unwrap_or_default();
    if tries == 1 && outage.length() < PROMPT {
        return format!("one operation of {client} is not served, at {from}{error}");
    }
    let until = match (outage.has_ended, outage.time.end >= report.trace.end) {
        (true, _) => "",
        (false, true) => " until the end",
        (false, false) if has_later => "",
        (false, false) => " until its last attempt",
    };
    format!("{client} is not served for {length}, from {from}{until}{error}")
}
