//! Data that the released types have no place for.
//!
//! Users build these types from their fields, so none can gain one.
//!
//! | place | what it also carries |
//! |---|---|
//! | `Report::unmet` | findings, as their sentences |
//! | `SweepSummary::exempt` | the `Further` counts, as JSON in a row for no invariant |
//! | `Timing::jobs` | a reused sweep, as 0 |
//! | `Violated::why` | the setting or known limit that has caused it, as a last sentence |
//! | `Replayed::why` | a known failure, as its first words |

use sim_engine::verdict::{Finding, Subject, Weight};
use sim_engine::{Outcome, Stopped};

use crate::report::{Report, violation_sentence};
use crate::sweep::{Exempt, Further, Judgment, Replayed, SweepSummary, Violated};

/// The beginnings of the sentences about the cause of a violation.
const KNOWN_LIMIT: &str = "known limit: ";
const CAUSED_BY: &str = "caused by the `";
/// Summaries up to 0.1.8 have this in place of `CAUSED_BY`.
const GIVEN_UP: &str = "given up by ";

/// The entries of [`Report::unmet`] for the findings of a run.
pub fn unmet_sentences(findings: &[Finding]) -> Vec<String> {
    let unmet = findings.iter().filter(|finding| finding.weight != Weight::Counted);
    unmet.map(|finding| finding.why.clone()).collect()
}

/// The sentence about the limit that has stopped a run before its end.
pub fn stopped_sentence(outcome: &Outcome) -> Option<String> {
    match outcome.stopped {
        Stopped::Time | Stopped::Quiet => None,
        Stopped::EventLimit => {
            let events = outcome.events;
            Some(format!("the run stopped at the limit of {events} events (`events_max`)"))
        }
        Stopped::MailLimit => Some(format!(
            "the run stopped at the limit of {} messages in flight",
            outcome.messages.in_flight
        )),
    }
}

/// The sentence about an invariant without a verdict.
pub fn undecided_sentence(invariant: &str, why: &str) -> String {
    format!("`{invariant}` is undecided: {why}")
}

/// The sentence about the settings that have caused a violation.
pub fn given_up_sentence(settings: &str, why: &str) -> String {
    let noun = if settings.contains(", ") { "settings" } else { "setting" };
    format!("caused by the {} {noun}: {why}", settings.replacen(", ", " and ", 1))
}

/// The sentence about a known limit. With an invariant, it also says how to accept the limit.
pub fn known_limit_sentence(limit: &str, invariant: Option<&str>) -> String {
    let Some(invariant) = invariant else { return format!("{KNOWN_LIMIT}{limit}") };
    format!(r#"{KNOWN_LIMIT}{limit}; `"exemptions": ["{invariant}"]` in `expect` accepts it"#)
}

impl Report {
    /// The findings of the run. If a caller has changed `unmet`, they follow that list.
    pub fn findings(&self) -> Vec<Finding> {
        let judged = self.trace.findings();
        let mut findings = Vec::new();
        for sentence in &self.unmet {
            let known =
                judged.iter().find(|it| it.why == *sentence && it.weight != Weight::Counted);
            findings.push(known.cloned().unwrap_or_else(|| recognize(&self.outcome, sentence)));
        }

        let others = judged.iter().filter(|finding| !self.unmet.contains(&finding.why));
        findings.extend(others.map(|finding| finding.clone().excused_if(true)));
        findings
    }
}

/// The finding for a sentence that a caller has written. An unknown sentence fails the run.
fn recognize(outcome: &Outcome, sentence: &str) -> Finding {
    let why = sentence.to_owned();
    if stopped_sentence(outcome).as_deref() == Some(sentence) {
        return Finding::new(Subject::Stopped, "events_max", Weight::Undecided, why);
    }

    for result in &outcome.invariants {
        let name = result.name;
        if let Some(violation) = &result.violation {
            if sentence == violation_sentence(name, violation) {
                return Finding::new(Subject::Violation, name, Weight::Fails, why);
            }
        } else if result.is_undecided && sentence.starts_with(&format!("`{name}` is undecided")) {
            return Finding::new(Subject::Undecided, name, Weight::Undecided, why);
        }
    }
    Finding::new(Subject::Deviation, "expect", Weight::Fails, why)
}

impl SweepSummary {
    /// The exemptions of invariants.
    pub fn exemptions(&self) -> impl Iterator<Item = &Exempt> {
        self.exempt.iter().filter(|exempt| !exempt.invariant.is_empty())
    }

    /// The counts that have no field.
    pub fn further(&self) -> Further {
        let row = self.exempt.iter().find(|exempt| exempt.invariant.is_empty());
        row.and_then(|row| serde_json::from_str(&row.reason).ok()).unwrap_or_default()
    }

    /// Adds to those counts.
    pub fn add_further(&mut self, more: Further) {
        if more == Further::default() {
            return;
        }
        let sum = self.further().plus(more);
        let reason = serde_json::to_string(&sum).expect("counts and texts are JSON");
        self.exempt.retain(|exempt| !exempt.invariant.is_empty());
        self.exempt.insert(0, Exempt { invariant: String::new(), reason, seeds: 0, violated: 0 });
    }

    /// True if an earlier sweep of the same program had all its results.
    pub const fn is_reused(&self) -> bool {
        self.timing.jobs == 0 && self.seeds.run > 0
    }

    /// Notes that an earlier sweep had all its results.
    pub const fn mark_reused(&mut self) {
        self.timing.jobs = 0;
    }
}

impl Violated {
    /// Adds the known limit that caused the violation of the first seed to its message.
    #[must_use]
    pub fn with_known_limit(self, limit: &str) -> Self {
        let cause = known_limit_sentence(limit, Some(&self.invariant));
        self.with_cause(&cause)
    }

    /// Adds the sentence about a setting or a known limit to its message.
    #[must_use]
    pub fn with_cause(self, cause: &str) -> Self {
        Self { why: format!("{}; {cause}", self.why), ..self }
    }

    /// The message without that sentence.
    pub(crate) fn message(&self) -> &str {
        &self.why[..self.end_of_message().unwrap_or(self.why.len())]
    }

    /// That sentence, if the message has one.
    pub fn cause(&self) -> Option<&str> {
        Some(self.why[self.end_of_message()?..].trim_start_matches("; "))
    }

    /// That sentence, if it is about a known limit.
    pub fn known_limit(&self) -> Option<&str> {
        self.cause().filter(|cause| cause.starts_with(KNOWN_LIMIT))
    }

    fn end_of_message(&self) -> Option<usize> {
        [KNOWN_LIMIT, CAUSED_BY, GIVEN_UP]
            .iter()
            .find_map(|start| self.why.rfind(&format!("; {start}")))
    }
}

impl Replayed {
    /// The words with which the reason of a known failure begins.
    pub const KNOWN_FAILURE: &'static str = "known failure";

    /// True if the run still violates its invariant, and has been accepted so.
    pub fn is_known_failure(&self) -> bool {
        self.expectation == Judgment::Met && self.why.starts_with(Self::KNOWN_FAILURE)
    }

    /// The sign and the words of its result.
    pub(crate) fn words(&self) -> (char, &'static str) {
        if self.is_known_failure() { ('!', Self::KNOWN_FAILURE) } else { self.expectation.words() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_become_the_findings_that_they_were_written_for() {
        let mut report = crate::sample::split_brain();
        report.outcome.stopped = Stopped::EventLimit;
        report.outcome.invariants[0].is_undecided = true;
        let name = report.outcome.invariants[0].name;
        let stopped = stopped_sentence(&report.outcome).unwrap();
        let findings = [
            Finding::new(Subject::Stopped, "events_max", Weight::Undecided, stopped),
            Finding::new(
                Subject::Undecided,
                name,
                Weight::Undecided,
                undecided_sentence(name, "slow"),
            ),
            Finding::new(Subject::Deviation, "expect", Weight::Fails, "my own rule".to_owned()),
        ];

        report.unmet = unmet_sentences(&findings);
        assert_eq!(report.findings(), findings);
        assert!(!report.is_undecided());

        report.unmet.pop();
        assert!(report.is_undecided());
    }
}
