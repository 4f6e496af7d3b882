//! Runs one seed of a sweep. A panic is a result, too.

use std::collections::BTreeMap;
use std::time::Duration;

use reports::findings::{Finding, Subject, Weight, acceptance_sentence, known_limit_sentence};
use reports::sweep::{Cause, Operations, Overdue, Seconds};
use serde::{Deserialize, Serialize};
use sim_engine::{
    Exemption, FaultCount, Instant, InvariantResult, Outcome, Recording, Status, Strict, Turmoil,
};

use crate::run::panics::catch;
use crate::run::{Expectation, Prepared, Run, run, why_undecided};

/// The result of one seed.
#[derive(Clone, Debug)]
pub(crate) struct SeedResult {
    pub(crate) seed: u64,
    pub(crate) end: Result<Ended, Abort>,
}

/// The reason why a run has no outcome.
#[derive(Clone, Debug)]
pub(crate) enum Abort {
    Panic(String),
    Timeout(Duration),
}

/// A seed that did not pass.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FailingSeed {
    pub seed: u64,
    pub duration: Seconds,
    pub result: Reason,
    /// The invariants or facts that the result refers to.
    pub names: Vec<String>,
}

/// The reason why a seed did not pass. All but `EventLimit` and `Undecided` are failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reason {
    Violated,
    ForbiddenFact,
    EventLimit,
    Timeout,
    Panicked,
    Undecided,
}

/// The summary of a run.
#[derive(Clone, Debug)]
pub(crate) struct Ended {
    pub(crate) digest: u64,
    pub(crate) findings: Vec<Finding>,
    /// In the order of the protocol.
    pub(crate) invariants: Vec<(&'static str, Status)>,
    pub(crate) violation: Vec<Breach>,
    /// The fields of `expect` that fail the run, each once.
    pub(crate) deviations: Vec<Breach>,
    pub(crate) milestones: BTreeMap<&'static str, u64>,
    pub(crate) faults: Vec<FaultCount>,
    pub(crate) operations: Operations,
    /// Steps that were not executed or had no effect, by their index in the engine.
    pub(crate) steps_in_vain: Vec<u32>,
    /// What its random settings may violate, and its exempt violations.
    pub(crate) exempt: Vec<Exemption>,
    /// The liveness property that was late by most.
    pub(crate) late: Option<Overdue>,
    /// The first liveness property that has failed until the recovery was given up.
    pub(crate) unrecovered: Option<Overdue>,
    /// True if a liveness property has failed, and has no verdict.
    pub(crate) has_excused_failure: bool,
    /// Why an invariant is suspended, if one is.
    pub(crate) why_suspended: Option<String>,
    /// Why invariants are undecided, if any are.
    pub(crate) why_undecided: Option<String>,
    /// The conditions of a strict seed.
    pub(crate) strict: Option<&'static Strict>,
    pub(crate) turmoil: Turmoil,
    /// The longest outage of any client.
    pub(crate) unavailable: sim_engine::Duration,
}

/// A violation in a run.
#[derive(Clone, Debug)]
pub(crate) struct Breach {
    pub(crate) invariant: &'static str,
    pub(crate) at: Instant,
    pub(crate) why: String,
    /// True if it does not fail the run.
    pub(crate) is_accepted: bool,
    /// The setting or the known limit that caused it, if it fails the run.
    pub(crate) cause: Option<Cause>,
}

/// Runs one seed without recording its events.
pub(crate) fn run_seed(prepared: &Prepared, seed: u64) -> SeedResult {
    if let Some(searched) = prepared.searched(seed) {
        return run_drawn(searched.prepared, seed);
    }
    let end = catch(|| summarize(prepared, &run(prepared, seed, Recording::Nothing)));
    SeedResult { seed, end: end.map_err(Abort::Panic) }
}

/// Runs a seed in the system that it has drawn.
pub(super) fn run_drawn(drawn: Prepared, seed: u64) -> SeedResult {
    let mut result = run_seed(&drawn, seed);
    if let Ok(ended) = &mut result.end {
        ended.set_exempt(drawn.exemptions, drawn.no_progress);
    }
    result
}

/// Keeps what a sweep needs of a judged run.
fn summarize(prepared: &Prepared, run: &Run) -> Ended {
    let expectation = &prepared.expectation;
    let outcome = &run.outcome;
    let findings = &run.findings;
    let counts = outcome.history.counts();

    let with = |status| outcome.invariants.iter().filter(move |it| it.status() == status);
    let is_overdue = |result: &&InvariantResult| result.overtime.is_some();
    let late = with(Status::Held).filter(is_overdue).map(|result| overdue(outcome, result));
    let unrecovered = with(Status::Suspended).filter(|result| {
        // With drawn settings it is only counted, but a note names its seed.
        find(findings, Subject::Unrecovered, result.name).is_some_and(|it| {
            it.weight == Weight::Undecided || !expectation.may_violate(result.name)
        })
    });
    let unrecovered = unrecovered.min_by_key(|result| !result.is_due_to_loss);
    let results = outcome.invariants.iter();

    Ended {
        digest: outcome.digest.0,
        findings: findings.clone(),
        invariants: results.clone().map(|it| (it.name, counted_status(it, findings))).collect(),
        violation: results.filter_map(|result| breach(expectation, result, findings)).collect(),
        deviations: deviations(expectation, outcome, findings),
        milestones: outcome.milestones.clone(),
        faults: prepared.faults(outcome),
        operations: Operations { ok: counts.ok, failed: counts.failed, unknown: counts.unknown },
        steps_in_vain: [&outcome.steps_not_executed[..], &outcome.steps_without_effect].concat(),
        exempt: expectation.exemptions(outcome),
        late: late.max_by_key(|late| late.longest_ms),
        unrecovered: unrecovered.map(|result| overdue(outcome, result)),
        has_excused_failure: with(Status::Suspended).any(|result| is_overdue(&result)),
        why_suspended: with(Status::Suspended).find_map(|result| result.suspended.clone()),
        why_undecided: with(Status::Undecided).next().map(|_| why_undecided(outcome)),
        strict: prepared.strict,
        turmoil: run.trace.turmoil(),
        unavailable: outcome.measurements.unavailable,
    }
}

fn find<'f>(findings: &'f [Finding], subject: Subject, name: &str) -> Option<&'f Finding> {
    findings.iter().find(|finding| finding.subject == subject && finding.name == name)
}

/// The status under which a sweep counts a result. An excused check leaves nothing undecided.
fn counted_status(result: &InvariantResult, findings: &[Finding]) -> Status {
    match find(findings, Subject::Undecided, result.name) {
        Some(finding) if finding.weight == Weight::Counted => Status::Suspended,
        Some(_) | None => result.status(),
    }
}

fn overdue(outcome: &Outcome, result: &InvariantResult) -> Overdue {
    let length = result.overtime.unwrap_or_default();
    let why = result.suspended.clone().unwrap_or_default();
    let of_seed = Overdue::of_seed(outcome.seed, result.name, length, why);
    Overdue { is_due_to_loss: result.is_due_to_loss, ..of_seed }
}

/// The violation of an invariant, if it has one.
fn breach(
    expectation: &Expectation,
    result: &InvariantResult,
    findings: &[Finding],
) -> Option<Breach> {
    let invariant = result.name;
    let violation = result.violation.as_ref()?;
    let finding = find(findings, Subject::Violation, invariant).expect("no excuse removes it");

    let is_accepted = finding.weight == Weight::Counted;
    let cause = if is_accepted {
        None
    } else if let Some(setting) = &finding.setting {
        let acceptance = expectation.can_accept(invariant).then(|| acceptance_sentence(findings));
        let clauses: Vec<String> = [setting.clone()].into_iter().chain(acceptance).collect();
        Some(Cause::Setting(clauses.join("; ")))
    } else {
        let to_exempt = expectation.can_accept(invariant).then_some(invariant);
        violation.exemption.map(|limit| Cause::KnownLimit(known_limit_sentence(limit, to_exempt)))
    };
    Some(Breach { invariant, at: violation.at, why: violation.why.clone(), is_accepted, cause })
}

/// The first failing finding on each field of `expect`. No failing finding is left out.
fn deviations(expectation: &Expectation, outcome: &Outcome, findings: &[Finding]) -> Vec<Breach> {
    let at = Instant::ZERO + outcome.simulated;
    let mut breaches: Vec<Breach> = Vec::new();
    for finding in findings.iter().filter(|finding| finding.weight == Weight::Fails) {
        // A summary has other rows for these two.
        if matches!(finding.subject, Subject::Violation | Subject::ForbiddenFact) {
            continue;
        }

        let stated = expectation.stated().into_iter().find(|field| *field == finding.name);
        let field = stated.unwrap_or("expect");
        if breaches.iter().all(|breach| breach.invariant != field) {
            let why = finding.why.clone();
            breaches.push(Breach { invariant: field, at, why, is_accepted: false, cause: None });
        }
    }
    breaches
}

impl SeedResult {
    /// The record of the seed, unless it has passed.
    pub(crate) fn failing(&self, duration: Duration) -> Option<FailingSeed> {
        let (result, names) = match &self.end {
            Ok(ended) if ended.panic().is_some() => (Reason::Panicked, Vec::new()),
            Ok(ended) => ended.reason()?,
            Err(Abort::Panic(_)) => (Reason::Panicked, Vec::new()),
            Err(Abort::Timeout(_)) => (Reason::Timeout, Vec::new()),
        };
        Some(FailingSeed { seed: self.seed, duration: Seconds(duration), result, names })
    }
}

impl Ended {
    /// The panic of a node that has ended the run.
    pub(crate) fn panic(&self) -> Option<&Breach> {
        self.violation.iter().find(|breach| breach.invariant == InvariantResult::ASSERTIONS)
    }

    /// True if the judge has found that a step did not do what it says.
    pub(crate) fn is_idle(&self, step: &str) -> bool {
        find(&self.findings, Subject::IdleStep, step).is_some()
    }

    /// True if a limit was reached before the end.
    pub(crate) fn is_limited(&self) -> bool {
        self.findings.iter().any(|finding| finding.subject == Subject::Stopped)
    }

    /// The most serious kind of its findings, with their names; `None` if the seed has passed.
    fn reason(&self) -> Option<(Reason, Vec<String>)> {
        let reasons =
            [Reason::Violated, Reason::ForbiddenFact, Reason::EventLimit, Reason::Undecided];
        let has = |reason: &Reason| self.findings.iter().any(|it| reason_of(it) == Some(*reason));
        let reason = reasons.into_iter().find(has)?;

        let with_name = self.findings.iter().filter(|finding| finding.subject != Subject::Stopped);
        let alike = with_name.filter(|finding| reason_of(finding) == Some(reason));
        let mut names: Vec<String> = alike.map(|finding| finding.name.clone()).collect();
        names.dedup();
        Some((reason, names))
    }

    /// Adds what the settings do not guarantee. Such an invariant is not judged: it cannot count as
    /// held, nor leave the verdict undecided.
    pub(crate) fn set_exempt(&mut self, exempt: Vec<Exemption>, no_progress: Option<&'static str>) {
        self.exempt.retain(|own| exempt.iter().all(|it| it.invariant != own.invariant));
        for (invariant, status) in &mut self.invariants {
            if let Some(exemption) = exempt.iter().find(|it| it.invariant == *invariant) {
                if *status != Status::Violated {
                    self.why_suspended.get_or_insert_with(|| exemption.reason.to_owned());
                    *status = Status::Suspended;
                }
            } else if let (Status::Suspended, Some(reason)) = (*status, no_progress) {
                self.exempt.push(Exemption { invariant, reason });
            }
        }
        self.exempt.extend(exempt);
    }

    /// True if the random settings of the seed may violate an invariant.
    pub(crate) fn is_exempt(&self, invariant: &str) -> bool {
        self.exempt.iter().any(|exempt| exempt.invariant == invariant)
    }
}

/// How the records of a sweep name a finding; `None` if other seeds can make up for it.
const fn reason_of(finding: &Finding) -> Option<Reason> {
    match (finding.weight, finding.subject) {
        (Weight::Fails, Subject::ForbiddenFact) => Some(Reason::ForbiddenFact),
        (Weight::Fails, _) => Some(Reason::Violated),
        (Weight::Undecided, Subject::Stopped) => Some(Reason::EventLimit),
        (Weight::Undecided, Subject::UncheckedRecovery) => None,
        (Weight::Undecided, _) => Some(Reason::Undecided),
        _ => None,
    }
}
