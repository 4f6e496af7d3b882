//! What the terminal tells beyond the captions of a figure: outages, losses and all faults.

use std::cmp::Reverse;

use sim_engine::{Instant, Meaning, Outage};

use crate::preset::Detail;
use crate::report::{Report, violations};
use crate::sort::Sort;
use crate::story::{Story, faults, words};

/// The most outages and further faults without `--detail full`. Random faults cause many.
const OUTAGES_MAX: usize = 8;
const FAULTS_MAX: usize = 20;

fn most(report: &Report, usually: usize) -> usize {
    if report.detail == Detail::Full { usize::MAX } else { usually }
}

/// A sentence for each outage, and one for lost writes.
pub(super) fn seen_by_clients(report: &Report) -> Vec<String> {
    let mut outages = report.outcome.outages(&report.trace, report.refusals);
    outages.order_by(|outage| Reverse(outage.length()));
    let shorter = outages.split_off(outages.len().min(most(report, OUTAGES_MAX)));
    outages.order_by(|outage| outage.time.start);
    let mut sentences: Vec<String> = outages.iter().map(|outage| tell(report, outage)).collect();
    sentences.extend((!shorter.is_empty()).then(|| format!("shorter outages: {}", shorter.len())));
    let meanings = violations(&report.trace).flat_map(|(event, _)| report.trace.meanings(event));
    sentences.extend(meanings.filter_map(|meaning| match meaning {
        Meaning::LostWrites(count) => Some(format!("acknowledged writes lost: {count}")),
        _ => None,
    }));
    sentences
}

fn tell(report: &Report, outage: &Outage) -> String {
    let client = words::name(&report.trace.node_list, outage.client);
    let length = words::short_ms(outage.length().as_nanos());
    let from = words::moment(outage.time.start);
    let is_open = !outage.has_ended && outage.time.end >= report.trace.end;
    let until = if is_open { " until the end" } else { "" };
    let error = outage.error.map(|error| format!(": {error}")).unwrap_or_default();
    format!("{client} is not served for {length}, from {from}{until}{error}")
}

/// A line of the story.
pub(super) struct Line {
    /// That of its caption in the figure, if it has one.
    pub(super) number: Option<usize>,
    pub(super) at: Instant,
    pub(super) sentence: String,
}

/// The captions of the figure, and `with_faults` the faults that they omit.
pub(super) fn lines(report: &Report, story: &Story, with_faults: bool) -> Vec<Line> {
    let mut omitted = if with_faults { faults::all(&report.trace) } else { Vec::new() };
    omitted.retain(|fault| !story.steps.iter().any(|step| step.tells(fault)));
    let omitted = faults::told(&report.trace, &omitted);
    let line = |at, sentence| Line { number: None, at, sentence };
    let mut lines = match omitted.last().filter(|_| omitted.len() > most(report, FAULTS_MAX)) {
        Some(last) => {
            let count = omitted.len();
            let hint = "`--detail full` lists them";
            vec![line(last.at, format!("Further begins and ends of faults: {count}; {hint}."))]
        }
        None => omitted.into_iter().map(|fault| line(fault.at, fault.sentence)).collect(),
    };
    lines.extend(story.steps.iter().map(|step| Line {
        number: Some(step.number),
        at: step.at,
        sentence: step.sentence.clone(),
    }));
    lines.order_by(|line| (line.at, line.number));
    lines
}
