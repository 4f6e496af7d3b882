//! The outcome of a run as JSON: `partitura-outcome/2`. Fields may be added, never renamed.

use std::collections::BTreeMap;

use serde::Serialize;
use sim_engine::{Instant, InvariantKind, InvariantResult};

use crate::comparison::MeasurementsJson;
use crate::measure::Measured;
use crate::proof::Account;
use crate::report::Report;
use crate::story::Story;
use crate::story::outages::{self, Explained};
use crate::sweep::LetThrough;
use crate::words::Millis;

/// One run of one system. The command line prints an array of them.
#[derive(Clone, Debug, Serialize)]
pub struct OutcomeJson {
    format: &'static str,
    scenario: String,
    system: String,
    seed: String,
    digest: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    mutant: Option<String>,
    events: u64,
    messages: Messages,
    simulated_ms: Millis,
    expectation: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unmet: Vec<String>,
    #[serde(skip_serializing_if = "LetThrough::is_empty")]
    let_through: LetThrough,
    invariants: Vec<Invariant>,
    milestones: BTreeMap<&'static str, u64>,
    faults: Vec<Fault>,
    operations: Operations,
    measurements: Times,
    outages: Vec<Outage>,
    story: Vec<Step>,
    command: String,
    files: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
struct Messages {
    sent: u64,
    delivered: u64,
    dropped: u64,
    in_flight: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Invariant {
    name: &'static str,
    kind: &'static str,
    status: &'static str,
    exercised: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    at_ms: Option<Millis>,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    exemption: Option<&'static str>,
    /// The sentence about the settings that give the invariant up.
    #[serde(skip_serializing_if = "Option::is_none")]
    given_up: Option<String>,
    /// The length of the recovery, if the property has failed at the time limit with an excuse.
    #[serde(skip_serializing_if = "Option::is_none")]
    overtime_ms: Option<Millis>,
    #[serde(skip_serializing_if = "Option::is_none")]
    witness: Option<Vec<u64>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    chain: Option<Vec<String>>,
}

#[derive(Clone, Debug, Serialize)]
struct Fault {
    kind: &'static str,
    injected: u64,
    effective: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Operations {
    ok: u64,
    failed: u64,
    unknown: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Times {
    #[serde(rename = "unavailable_ms")]
    unavailable: Millis,
    #[serde(rename = "two_leaders_ms")]
    two_leaders: Millis,
    #[serde(rename = "leaderless_ms")]
    leaderless: Millis,
    forced_writes: u64,
    /// Times measured by facts of the protocol.
    #[serde(flatten)]
    spans: BTreeMap<&'static str, Millis>,
    /// Numbers measured by invariants of the protocol.
    #[serde(flatten)]
    counts: BTreeMap<&'static str, u64>,
    #[serde(flatten)]
    compared: Option<MeasurementsJson>,
}

#[derive(Clone, Debug, Serialize)]
struct Step {
    number: usize,
    at_ms: Millis,
    sentence: String,
}

#[derive(Clone, Debug, Serialize)]
struct Outage {
    client: String,
    from_ms: Millis,
    length_ms: Millis,
    has_ended: bool,
    parts: Vec<Part>,
}

/// All the time of an outage that has one reason.
#[derive(Clone, Debug, Serialize)]
struct Part {
    kind: &'static str,
    length_ms: Millis,
    why: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    setting: Option<String>,
}

impl OutcomeJson {
    /// Adds the measurements of a comparison.
    #[must_use]
    pub fn with(mut self, measured: &Measured) -> Self {
        let all = &mut self.measurements;
        all.counts.extend(measured.lost.map(|lost| ("acknowledged_writes_lost", lost)));
        all.compared = Some(measured.into());
        self
    }
}

/// Converts the outcome of a run to JSON.
pub fn outcome_json(report: &Report) -> OutcomeJson {
    let _english = crate::lang::english();
    with_story(report, Story::of(report))
}

pub(super) fn with_story(report: &Report, story: Story) -> OutcomeJson {
    let outcome = &report.outcome;
    let counts = outcome.history.counts();
    let measured = &outcome.measurements;
    let _english = crate::lang::english();
    let story = story.steps.into_iter().map(|step| Step {
        number: step.number,
        at_ms: Millis::from(step.at),
        sentence: step.sentence,
    });
    OutcomeJson {
        format: "partitura-outcome/2",
        scenario: report.scenario.clone(),
        system: report.system.clone(),
        seed: outcome.seed.to_string(),
        digest: outcome.digest.to_string(),
        mutant: report.mutant.clone(),
        events: outcome.events,
        messages: Messages {
            sent: outcome.messages.sent,
            delivered: outcome.messages.delivered,
            dropped: outcome.messages.dropped,
            in_flight: outcome.messages.in_flight,
        },
        simulated_ms: Millis::from(Instant::ZERO + outcome.simulated),
        expectation: expectation(report),
        unmet: report.unmet(),
        let_through: LetThrough::of_runs(std::slice::from_ref(report)),
        invariants: outcome.invariants.iter().map(|result| invariant(report, result)).collect(),
        milestones: outcome.milestones.clone(),
        faults: outcome
            .faults
            .iter()
            .map(|fault| Fault {
                kind: fault.kind,
                injected: fault.injected,
                effective: fault.effective,
            })
            .collect(),
        operations: Operations { ok: counts.ok, failed: counts.failed, unknown: counts.unknown },
        measurements: Times {
            compared: None,
            unavailable: Millis::from(measured.unavailable),
            two_leaders: Millis::from(measured.two_leaders),
            leaderless: Millis::from(measured.leaderless),
            forced_writes: measured.forced_writes,
            spans: outcome
                .measurements
                .spans
                .iter()
                .map(|(name, sum)| (*name, Millis::from(*sum)))
                .collect(),
            counts: measured.counts.clone(),
        },
        outages: outages::of(report).iter().map(|found| outage(report, found)).collect(),
        story: story.collect(),
        command: report.command.clone(),
        files: report.files.clone(),
    }
}

fn outage(report: &Report, explained: &Explained) -> Outage {
    let parts = explained.shares().into_iter().map(|share| Part {
        kind: share.reason.kind.word(),
        length_ms: Millis::from(sim_engine::Duration::nanos(share.nanos)),
        why: share.reason.clause.clone(),
        setting: share.reason.setting_text(),
    });
    let outage = &explained.outage;
    Outage {
        client: report.trace.node_list.name(outage.client).to_owned(),
        from_ms: Millis::from(outage.time.start),
        length_ms: Millis::from(outage.length()),
        has_ended: outage.has_ended,
        parts: parts.collect(),
    }
}

fn expectation(report: &Report) -> &'static str {
    if report.is_met() {
        "met"
    } else if report.is_undecided() {
        "undecided"
    } else {
        "not-met"
    }
}

fn invariant(report: &Report, result: &InvariantResult) -> Invariant {
    let violation = result.violation.as_ref();
    let kind = report.info(result.name).map_or_else(InvariantKind::default, |info| info.kind);
    Invariant {
        given_up: report.finding_on(result.name).and_then(|finding| finding.setting.clone()),
        name: result.name,
        kind: kind.word(),
        status: result.status().word(),
        exercised: result.exercised,
        overtime_ms: result.overtime.map(Millis::from),
        at_ms: violation.map(|violation| Millis::from(violation.at)),
        why: violation.map(|violation| violation.why.clone()).or_else(|| result.suspended.clone()),
        exemption: violation.and_then(|violation| violation.exemption),
        witness: violation.map(|violation| violation.witness.iter().map(|event| event.0).collect()),
        chain: violation.map(|_| {
            let account = Account::of(report, result.name, crate::preset::Detail::Lesson);
            account.map(|account| account.texts()).unwrap_or_default()
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn the_outcome_has_all_fields() {
        let json = serde_json::to_value(outcome_json(&sample::split_brain())).unwrap();
        assert_eq!(json["format"], "partitura-outcome/2");
        assert_eq!(json["seed"], "42");
        assert_eq!(json["digest"], "5f1c00001234abcd");
        assert_eq!(json["simulated_ms"], 530.0);
        assert_eq!(json["expectation"], "met");
        assert_eq!(json["messages"]["delivered"], 744);
        assert_eq!(json["invariants"][0]["kind"], "safety");
        assert_eq!(json["invariants"][0]["status"], "held");
        assert_eq!(json["invariants"][3]["status"], "not-exercised");
        assert_eq!(json["operations"]["unknown"], 1);
        assert_eq!(json["measurements"]["two_leaders_ms"], 180.0);
        assert_eq!(json["measurements"]["forced_writes"], 12);
        assert_eq!(json["measurements"]["blocked_ms"], 31.5);
        assert_eq!(json["milestones"]["became-leader"], 2);
        assert_eq!(json["story"][0]["sentence"], "The network splits. n1 can reach only n2.");
    }
}
