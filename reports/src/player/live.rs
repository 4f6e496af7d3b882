//! A run for the laboratory. It is written after each click, so it has no story and no figure.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use sim_engine::{EventId, Instant};

use super::events::Events;
use super::{RunData, about};
use crate::lang::{invariant_title, translate};
use crate::report::Report;

/// The page asks again when its clock leaves these events.
const EVENTS_MAX: usize = 1_200;

/// `RunData` of `web/types.d.ts`, with the events around a time.
pub fn live_json(report: &Report, around: Instant) -> String {
    let records = &report.trace.events;
    let last = records.iter().take_while(|record| record.at <= around).last();
    let anchors: BTreeSet<EventId> = last.iter().map(|record| record.id).collect();
    let events = Events::of(&report.trace, None, &anchors, EVENTS_MAX);
    serde_json::to_string(&RunData { about: about(report), events }).unwrap_or_default()
}

/// A `Guarantee` of `web/types.d.ts` for each invariant.
pub fn guarantees(report: &Report) -> Vec<Value> {
    let all = report.outcome.invariants.iter().map(|result| {
        let violation = result.violation.as_ref().map(|violation| {
            json!({
                "at": violation.at.nanos(),
                "why": translate(&violation.why),
                "isKnown": violation.exemption.is_some(),
            })
        });
        let title = invariant_title(result.name);
        json!({ "title": title, "status": result.status().word(), "violation": violation })
    });
    all.collect()
}
