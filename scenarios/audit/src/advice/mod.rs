//! Simulates remedies for the worst failures, and keeps those that help.

mod remedies;
mod together;

use std::collections::BTreeSet;

use partitura::Problem;
use sim_engine::Duration;

use super::effect::{Loss, Summary, Writes};
use super::failure::{Failure, Fault};
use super::setup::Setup;
use super::study::{Seeds, Studies};
use super::{CaseResult, words};
use remedies::{Alternatives, Remedy};
pub(super) use together::Together;

/// The number of stops of a system for which remedies are tried.
const STOPS_MAX: usize = 3;
/// A smaller loss is the usual price of asynchronous replication.
const LOSS_MIN: Loss = Loss::Of(Duration::secs(1));

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) advice: Vec<Advice>,
    /// `None` without advice.
    pub(super) together: Option<Together>,
}

#[derive(Clone, Debug)]
pub(super) struct Advice {
    pub(super) remedy: Remedy,
    /// What the simulation shows with it.
    pub(super) result: String,
}

struct Adviser<'a> {
    setup: &'a Setup,
    studies: &'a mut Studies,
}

/// A remedy that helps.
struct Candidate {
    advice: Advice,
    /// The number of stops that it leaves.
    stops: usize,
}

/// A group that stops: the host or zone that is down, and the position of the system.
type Stop = (String, usize, String);

/// `findings` are in the order of their severity.
pub(super) fn for_findings(
    findings: &[CaseResult],
    setup: &Setup,
    studies: &mut Studies,
) -> Result<Plan, Problem> {
    let mut adviser = Adviser { setup, studies };
    let stops = adviser.stops(setup)?;
    let mut advice: Vec<Advice> = Vec::new();
    // The positions of the first advice for each flaw. Further advice is an alternative to it.
    let mut preferred = Vec::new();
    for flaw in flaws(findings) {
        let mut first = None;
        for alternatives in kinds_of_remedies(flaw, setup) {
            let Some(best) = adviser.best(flaw, alternatives, &stops)? else { continue };
            let earlier = advice.iter().position(|given| given.remedy.overlaps(&best.remedy));
            first = first.or(earlier).or(Some(advice.len()));
            if earlier.is_none() {
                advice.push(best);
            }
        }
        preferred.extend(first);
    }
    let preferred = BTreeSet::from_iter(preferred);
    let together = Together::of(&advice, &preferred, findings, setup, adviser.studies)?;
    Ok(Plan { advice, together })
}

fn kinds_of_remedies(flaw: &CaseResult, setup: &Setup) -> Vec<Alternatives> {
    let system = &setup.systems()[flaw.system];
    if flaw.failure.fault != Fault::Down {
        return remedies::for_loss(system, &flaw.failure);
    }
    // A further process would only hide the mistake in a file.
    if flaw.rows.iter().any(|row| row.barrier.is_some()) {
        return vec![vec![remedies::for_barriers(setup.barriers.iter().flatten())]];
    }
    remedies::for_stop(setup, system, &flaw.failure.target)
}

/// Of each system, the first stops and the worst loss of each kind.
fn flaws(findings: &[CaseResult]) -> Vec<&CaseResult> {
    let mut flaws: Vec<&CaseResult> = Vec::new();
    for finding in findings.iter().filter(|finding| finding.failure.second.is_none()) {
        let fault = finding.failure.fault;
        let room = match fault {
            Fault::Down if finding.worst().writes == Writes::Stop => STOPS_MAX,
            Fault::Cut | Fault::Restart | Fault::Pause if finding.worst().loss >= LOSS_MIN => 1,
            _ => 0,
        };
        let alike = flaws
            .iter()
            .filter(|flaw| flaw.system == finding.system && flaw.failure.fault == fault);
        if alike.count() < room {
            flaws.push(finding);
        }
    }
    flaws
}

impl Adviser<'_> {
    /// The groups of a system under a failure, by name.
    fn summaries(
        &mut self,
        setup: &Setup,
        system: usize,
        failure: &Failure,
    ) -> Result<Vec<(String, Summary)>, Problem> {
        let case = setup.case(system, failure);
        let study = self.studies.of(&case, Seeds::FEW)?;
        let summaries = &self.studies.all[study].summaries;
        Ok(case.groups.into_iter().map(|group| (group.name, summaries[group.probe])).collect())
    }

    fn stops(&mut self, setup: &Setup) -> Result<BTreeSet<Stop>, Problem> {
        let mut stops = BTreeSet::new();
        for failure in setup.failures_of_machines(Fault::Down) {
            for position in 0..setup.systems().len() {
                let groups = self.summaries(setup, position, &failure)?.into_iter();
                let stopped = groups.filter(|(_, summary)| summary.writes == Writes::Stop);
                stops.extend(stopped.map(|(group, _)| (failure.targets(), position, group)));
            }
        }
        Ok(stops)
    }

    /// Of the remedies that help, the first of those that leave the fewest stops.
    fn best(
        &mut self,
        flaw: &CaseResult,
        alternatives: Alternatives,
        stops: &BTreeSet<Stop>,
    ) -> Result<Option<Advice>, Problem> {
        let mut candidates = Vec::new();
        for remedy in alternatives {
            let Some(candidate) = self.try_remedy(flaw, remedy, stops)? else { continue };
            // The runs of a large system take long.
            let is_enough = candidate.stops == 0 || self.setup.systems()[flaw.system].is_large();
            candidates.push(candidate);
            if is_enough {
                break;
            }
        }
        let best = candidates.into_iter().min_by_key(|candidate| candidate.stops);
        Ok(best.map(|candidate| candidate.advice))
    }

    /// A remedy helps if it lessens the flaw, and no other failure of a host then stops writes.
    fn try_remedy(
        &mut self,
        flaw: &CaseResult,
        remedy: Remedy,
        stops: &BTreeSet<Stop>,
    ) -> Result<Option<Candidate>, Problem> {
        let Ok(changed) = remedy.applied_to(self.setup) else { return Ok(None) };
        let after = self.summaries(&changed, flaw.system, &flaw.failure)?;
        let after: Vec<Summary> = after.into_iter().map(|(_, summary)| summary).collect();
        let Some(gain) = gain(flaw, &after) else { return Ok(None) };
        let left = self.stops(&changed)?;
        let result = format!("if {}, {gain}{}", flaw.failure, other_stops(flaw, &left));
        let advice = Advice { remedy, result };
        Ok(left.is_subset(stops).then_some(Candidate { advice, stops: left.len() }))
    }
}

/// The clause on the other hosts and zones whose loss still stops the system, or nothing.
fn other_stops(flaw: &CaseResult, left: &BTreeSet<Stop>) -> String {
    let own = flaw.failure.targets();
    let others = left.iter().filter(|(target, system, _)| *system == flaw.system && *target != own);
    let mut targets: Vec<String> = others.map(|(target, _, _)| target.clone()).collect();
    targets.dedup();
    if targets.is_empty() || flaw.failure.fault != Fault::Down {
        return String::new();
    }
    let each = if targets.len() == 1 { "" } else { "any of " };
    format!("; the loss of {each}{} still stops writes", words::some_of(&targets, 3))
}

/// What has become better, if anything.
fn gain(flaw: &CaseResult, after: &[Summary]) -> Option<String> {
    let stopped_before = flaw.rows.iter().filter(|row| row.summary.writes == Writes::Stop).count();
    let stopped = after.iter().filter(|summary| summary.writes == Writes::Stop).count();
    if flaw.failure.fault == Fault::Down {
        let longest = after
            .iter()
            .filter_map(|summary| summary.accepted_again_ms)
            .map(|times| times.p50)
            .max();
        return (stopped < stopped_before).then(|| match (stopped, longest) {
            (0, None) => "writes are unaffected".to_owned(),
            (0, Some(time)) => format!("writes resume after {}", words::seconds(time)),
            _ => format!(
                "writes stop in {stopped} of {} shards instead of {stopped_before}",
                after.len()
            ),
        });
    }
    match (after.iter().map(|summary| summary.loss).max()?, flaw.worst().loss) {
        _ if stopped > stopped_before => None,
        (Loss::None, _) => Some("no write is lost".to_owned()),
        (Loss::Of(time), before) if Loss::Of(time.times(2)) <= before => Some(format!(
            "the writes of {} are lost instead of {}",
            words::loss(Loss::Of(time)),
            words::loss(before)
        )),
        _ => None,
    }
}
