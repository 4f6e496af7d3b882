//! Simulates all advice at once: what it achieves, and which failures it makes worse.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use partitura::Problem;
use reports::sort::Sort;

use super::Advice;
use crate::effect::Writes;
use crate::setup::Setup;
use crate::study::{Seeds, Studies};
use crate::why::Reasons;
use crate::{CaseResult, Row, rows, words, worst_loss};

/// An outage has grown if it has doubled and is this much longer. Less can be due to the seeds.
const GROWTH_MIN_MS: u64 = 1_000;

#[derive(Clone, Debug)]
pub(crate) struct Together {
    /// The positions of the advice that was taken.
    pub(crate) taken: Vec<usize>,
    pub(crate) result: String,
    /// A clause for each failure that has become worse, the worst first.
    pub(crate) costs: Vec<String>,
}

impl Together {
    pub(super) fn of(
        advice: &[Advice],
        preferred: &BTreeSet<usize>,
        before: &[CaseResult],
        setup: &Setup,
        studies: &mut Studies,
    ) -> Result<Option<Self>, Problem> {
        let mut changed = setup.clone();
        let mut taken = Vec::new();
        for &position in preferred {
            // Earlier advice can have moved the process that this one is about.
            if let Ok(next) = advice[position].remedy.applied_to(&changed) {
                changed = next;
                taken.push(position);
            }
        }
        if taken.is_empty() {
            return Ok(None);
        }
        let after = findings(&changed, studies)?;
        Ok(Some(Self { taken, result: result(&after), costs: costs(before, &after) }))
    }
}

/// The single failures, without names and recorded reasons.
fn findings(setup: &Setup, studies: &mut Studies) -> Result<Vec<CaseResult>, Problem> {
    let mut findings = Vec::new();
    for (position, system) in setup.systems().iter().enumerate() {
        for failure in setup.single_failures(system) {
            let case = setup.case(position, &failure);
            let study = studies.of(&case, Seeds::FEW)?;
            let rows = rows(&case, &studies.all[study], &Reasons::default());
            findings.push(CaseResult {
                system: position,
                study,
                failure,
                name: String::new(),
                rows,
            });
        }
    }
    Ok(findings)
}

fn result(after: &[CaseResult]) -> String {
    let stops = after.iter().filter(|finding| {
        finding.failure.is_one_host_or_zone_down() && finding.worst().writes == Writes::Stop
    });
    let targets: BTreeSet<String> = stops.map(|finding| finding.failure.targets()).collect();
    let writes = if targets.is_empty() {
        "no lost host stops writes".to_owned()
    } else {
        let each = if targets.len() == 1 { "" } else { "any of " };
        let targets = words::some_of(&Vec::from_iter(targets), 3);
        format!("the loss of {each}{targets} still stops writes")
    };
    match worst_loss(after) {
        Some((_, row)) => format!("{writes}, and the worst loss is {}", row.lost_writes()),
        None => format!("{writes}, and no write is lost"),
    }
}

fn costs(before: &[CaseResult], after: &[CaseResult]) -> Vec<String> {
    let mut worse = Vec::new();
    for finding in after {
        let name = finding.failure.to_string();
        let is_same = |other: &&CaseResult| {
            other.system == finding.system && other.failure.to_string() == name
        };
        let Some(earlier) = before.iter().find(is_same) else { continue };
        let old = longest_outage(earlier);
        let new = longest_outage(finding);
        if has_grown(Outage::of(old), Outage::of(new)) {
            let clause =
                format!("if {name}, writes {} (now: {})", new.writes_text(), old.writes_text());
            worse.push((Outage::of(new), clause));
        }
    }
    worse.order_by(|(outage, _)| Reverse(*outage));
    worse.into_iter().map(|(_, clause)| clause).collect()
}

/// A longer one is greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outage {
    Millis(u64),
    AsLongAsFault,
    Endless,
}

impl Outage {
    fn of(row: &Row) -> Self {
        if row.summary.writes == Writes::Stop {
            Self::Endless
        } else if row.lasts_as_long_as_fault {
            Self::AsLongAsFault
        } else {
            Self::Millis(row.summary.accepted_again_ms.map_or(0, |times| times.p50))
        }
    }
}

fn longest_outage(finding: &CaseResult) -> &Row {
    finding.rows.iter().max_by_key(|row| Outage::of(row)).expect("a system has a group")
}

fn has_grown(old: Outage, new: Outage) -> bool {
    match (old, new) {
        (Outage::Millis(old), Outage::Millis(new)) => new >= old + old.max(GROWTH_MIN_MS),
        _ => new > old,
    }
}
