//! The reasons of outages and losses, from the recording of a typical run.

use std::collections::BTreeMap;

use partitura::Problem;
use reports::Report;
use reports::formats::{OutageReason, outage_reasons};
use sim_engine::Instant;

use super::case::{Case, Node};
use super::effect::{Effect, Loss, Writes};
use super::failure::Fault;
use super::scenario;
use super::study::Study;
use super::words::seconds;

/// A part is left out if the longest one is this many times as long.
const RATIO_MAX: u64 = 10;
const PARTS_MAX: usize = 4;

/// The reasons for each probe of a study, with the names of the case that was recorded.
#[derive(Clone, Debug, Default)]
pub(super) struct Reasons {
    outages: Vec<Vec<OutageReason>>,
    names: Vec<String>,
    /// The position of the master of each slot that begins a range.
    masters: BTreeMap<String, usize>,
}

pub(super) fn recorded(case: &Case<'_>, study: &Study, command: String) -> Result<Report, Problem> {
    let typical = &study.typical;
    let prepared = scenario::prepared(&scenario::file(case, typical.seed, typical.schedule))?;
    Ok(partitura::run::abridged(&prepared, typical.seed, command))
}

impl Reasons {
    pub(super) fn of(case: &Case<'_>, study: &Study) -> Result<Self, Problem> {
        if study.summaries.iter().all(|summary| summary.writes == Writes::Unaffected) {
            return Ok(Self::default());
        }
        let report = recorded(case, study, String::new())?;
        let mut outages =
            outage_reasons(&report, Instant::ZERO + study.typical.schedule.last_fault);
        let writers = scenario::writers(case).into_iter().take(case.probes.len());
        let first_slots = |(position, node): (usize, &Node<'_>)| -> Vec<_> {
            node.process.slots().iter().map(|range| (range.start().to_string(), position)).collect()
        };
        Ok(Self {
            outages: writers
                .map(|writer| main_parts(outages.remove(&writer.name).unwrap_or_default()))
                .collect(),
            names: case.nodes.iter().map(|node| node.name.clone()).collect(),
            masters: case.nodes.iter().enumerate().flat_map(first_slots).collect(),
        })
    }

    /// The lines for one probe of a case with the same shape.
    pub(super) fn lines(&self, case: &Case<'_>, study: &Study, probe: usize) -> Vec<String> {
        let summary = study.summaries[probe];
        let parts = self.outages.get(probe).filter(|_| summary.writes != Writes::Unaffected);
        let line = |part: &OutageReason| {
            let clause = self.renamed(&part.clause, case);
            let setting =
                part.setting.as_ref().map(|setting| format!(" ({setting})")).unwrap_or_default();
            // The length of what does not end is that of the run.
            if summary.writes == Writes::Stop && !part.is_wait {
                return format!("{clause}{setting}");
            }
            format!("{}: {clause}{setting}", seconds(part.length.as_millis()))
        };
        let mut lines: Vec<String> = parts.into_iter().flatten().map(line).collect();
        let Effect { outages, without_writes, .. } = study.typical.effects[probe];
        if outages > 1 && summary.writes == Writes::Resume {
            lines.push(format!(
                "{outages} outages last {} in all",
                seconds(without_writes.as_millis())
            ));
        }
        if summary.seeds < study.seeds {
            let verb = if summary.writes == Writes::Stop { "stop" } else { "fail" };
            lines.push(format!("writes {verb} in {} of {} seeds", summary.seeds, study.seeds));
        }
        lines.extend(of_loss(case, study, probe));
        lines
    }

    /// Replaces the names and slots of the recorded case by the addresses and slots of this one.
    fn renamed(&self, clause: &str, case: &Case<'_>) -> String {
        let mut previous = "";
        let words = clause.split(' ').map(|text| {
            let word = text.trim_end_matches("'s").trim_end_matches([',', ':', ';']);
            let is_slot = std::mem::replace(&mut previous, word) == "slot";
            let own = if let Some(position) = self.names.iter().position(|name| name == word) {
                case.nodes[position].process.address.to_string()
            } else if let Some(master) = self.masters.get(word).filter(|_| is_slot) {
                case.nodes[*master].process.slots()[0].start().to_string()
            } else if word.trim_end_matches(char::is_numeric) == "app" {
                "the client".to_owned()
            } else if word.trim_end_matches(char::is_numeric) == "local" {
                "a local client".to_owned()
            } else {
                word.to_owned()
            };
            own + &text[word.len()..]
        });
        words.collect::<Vec<_>>().join(" ")
    }
}

/// The longest parts, in their order.
fn main_parts(mut parts: Vec<OutageReason>) -> Vec<OutageReason> {
    let mut lengths: Vec<u64> = parts.iter().map(|part| part.length.as_millis()).collect();
    lengths.sort_unstable_by(|one, other| other.cmp(one));
    let least = lengths.get(PARTS_MAX - 1).copied().unwrap_or(0);
    parts.retain(|part| {
        part.is_blocked || part.length.as_millis() >= least.max(lengths[0] / RATIO_MAX)
    });
    parts
}

fn of_loss(case: &Case<'_>, study: &Study, probe: usize) -> Option<String> {
    let master = &case.nodes[case.probes[probe].leader];
    let address = &master.process.address;
    let setting = |option: &str| match master.process.settings.get(option) {
        Some(value) if !value.is_empty() => format!("{option} {value}"),
        _ => format!("{option} \"\""),
    };
    Some(match (study.summaries[probe].loss, study.typical.schedule.lasts) {
        (Loss::None, _) => return None,
        (Loss::AllUnsaved, _) => format!(
            "{address} returns as master with only what it has saved ({}, {})",
            setting("appendonly"),
            setting("save")
        ),
        (Loss::Of(_), Some(lasts)) if case.failure.fault == Fault::Cut && master.fails[0] => {
            format!(
                "in a cut of {}, {address} acknowledges writes that its successor lacks ({})",
                seconds(lasts.as_millis()),
                setting("min-replicas-to-write")
            )
        }
        (Loss::Of(_), _) => "a master acknowledges writes before its successor has them".to_owned(),
    })
}
