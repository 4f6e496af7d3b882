//! Counts the findings that did not fail a result, so that its last line can name them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::findings::{Finding, Subject, Weight};
use serde::{Deserialize, Serialize};

use super::summary::SweepSummary;
use super::text::{as_text, count};
use crate::lang::translate;
use crate::report::Report;
use crate::sort::Sort;

/// A clause lists the most frequent names. The JSON has all.
const NAMES_MAX: usize = 3;

/// The runs with each kind of finding that was let through.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LetThrough(BTreeMap<Kind, Tally>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    AcceptedViolations,
    StaleReads,
    UnservedClients,
    MissedExpectations,
    UncheckedExpectations,
    EndedStuck,
    RefusedCommands,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Tally {
    runs: u64,
    /// The runs with each invariant, key, fact or field.
    names: BTreeMap<String, u64>,
    /// The first of the runs. Single runs and summaries up to 0.1.8 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    example: Option<Example>,
}

/// A run that shows a remark.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Example {
    /// The scenario, if the counts cover several.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    scenario: String,
    #[serde(with = "as_text")]
    seed: u64,
}

impl Example {
    fn words(&self) -> String {
        match self.scenario.as_str() {
            "" => format!("such as seed {}", self.seed),
            scenario => format!("such as seed {} of {scenario}", self.seed),
        }
    }
}

impl Kind {
    const fn of_subject(subject: Subject) -> Self {
        match subject {
            Subject::Violation => Self::AcceptedViolations,
            Subject::StaleRead => Self::StaleReads,
            Subject::UnservedClient => Self::UnservedClients,
            Subject::Missed | Subject::IdleStep | Subject::Deviation => Self::MissedExpectations,
            Subject::EndedStuck => Self::EndedStuck,
            Subject::RefusedCommand => Self::RefusedCommands,
            Subject::ForbiddenFact
            | Subject::NotChecked
            | Subject::UncheckedRecovery
            | Subject::Undecided
            | Subject::Unrecovered
            | Subject::Stopped => Self::UncheckedExpectations,
        }
    }

    const fn words(self) -> &'static str {
        match self {
            Self::AcceptedViolations => "with an accepted violation",
            Self::StaleReads => "with a stale read",
            Self::UnservedClients => "with unserved clients",
            Self::MissedExpectations => "with a missed expectation",
            Self::UncheckedExpectations => "with an unchecked expectation",
            Self::EndedStuck => "that ended stuck",
            Self::RefusedCommands => "with a refused command",
        }
    }
}

impl LetThrough {
    /// The counts of single runs.
    pub fn of_runs(reports: &[Report]) -> Self {
        let mut sum = Self::default();
        for report in reports {
            sum.add_run(&report.findings, &[Weight::Counted], None);
        }
        sum
    }

    /// The counts of sweeps.
    pub fn of_sweeps(sweeps: &[SweepSummary]) -> Self {
        let mut sum = Self::default();
        for sweep in sweeps {
            let mut own = sweep.remarks();
            if sweeps.len() > 1 {
                for example in own.0.values_mut().filter_map(|runs| runs.example.as_mut()) {
                    example.scenario.clone_from(&sweep.scenario);
                }
            }
            sum.add(&own);
        }
        sum
    }

    /// Counts one of many runs. What it misses is let through, since another run can show it.
    pub fn add_seed(&mut self, findings: &[Finding]) {
        self.add_run(findings, &[Weight::Counted, Weight::Missing], None);
    }

    /// Like [`add_seed`](Self::add_seed), and keeps the seed as an example of its remarks.
    pub fn add_findings_of(&mut self, seed: u64, findings: &[Finding]) {
        self.add_run(findings, &[Weight::Counted, Weight::Missing], Some(seed));
    }

    fn add_run(&mut self, findings: &[Finding], weights: &[Weight], seed: Option<u64>) {
        let mut run = Self::default();
        for finding in findings.iter().filter(|finding| weights.contains(&finding.weight)) {
            let of_kind = run.0.entry(Kind::of_subject(finding.subject)).or_default();
            of_kind.runs = 1;
            of_kind.example = seed.map(|seed| Example { scenario: String::new(), seed });
            of_kind.names.insert(finding.name.clone(), 1);
        }
        self.add(&run);
    }

    /// Adds the counts of other runs.
    pub fn add(&mut self, other: &Self) {
        for (kind, more) in &other.0 {
            let sum = self.0.entry(*kind).or_default();
            sum.runs = sum.runs.saturating_add(more.runs);
            sum.example = sum.example.take().into_iter().chain(more.example.clone()).min();
            for (name, runs) in &more.names {
                let of_name = sum.names.entry(name.clone()).or_default();
                *of_name = of_name.saturating_add(*runs);
            }
        }
    }

    /// Removes the count of unserved clients, for a system that must refuse some of them.
    pub fn remove_unserved_clients(&mut self) {
        self.0.remove(&Kind::UnservedClients);
    }

    /// True if nothing was let through.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// One clause for each kind: `97 runs with a stale read (x), such as seed 3`.
    pub fn clauses(&self) -> Vec<String> {
        self.clauses_in(&str::to_owned)
    }

    /// The same in the reader's language.
    pub fn translated_clauses(&self) -> Vec<String> {
        self.clauses_in(&|text| translate(text).into_owned())
    }

    fn clauses_in(&self, language: &dyn Fn(&str) -> String) -> Vec<String> {
        let mut clauses = Vec::new();
        for (kind, Tally { runs, names, example }) in &self.0 {
            let mut listed: Vec<&str> = names.keys().map(String::as_str).collect();
            listed.order_by(|name| Reverse(names[*name]));
            if listed.len() > NAMES_MAX {
                listed.truncate(NAMES_MAX);
                listed.push("…");
            }

            let runs = count(*runs, "run");
            let clause = language(&format!("{runs} {} ({})", kind.words(), listed.join(", ")));
            clauses.push(match example {
                Some(example) => format!("{clause}, {}", language(&example.words())),
                None => clause,
            });
        }
        clauses
    }

    /// Appends the clauses to the last line of a result, in the reader's language.
    pub fn complete(&self, line: &str) -> String {
        let mut parts = vec![line.trim_end().to_owned()];
        parts.extend(self.translated_clauses());
        parts.join(" · ") + "\n"
    }
}

impl SweepSummary {
    /// The counts of its seeds. The run with the seed of the file adds what only it has shown.
    pub fn remarks(&self) -> LetThrough {
        let mut sum = self.let_through.clone();
        let mut own = self.own_let_through.clone().unwrap_or_default();

        own.0.retain(|kind, runs| {
            let Some(known) = sum.0.get(kind) else { return true };
            runs.names.keys().any(|name| !known.names.contains_key(name))
        });
        sum.add(&own);
        sum
    }
}
