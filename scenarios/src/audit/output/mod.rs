//! An audit for people and for programs, and its verdict.

mod data;
mod page;
mod table;
mod text;

use std::collections::BTreeSet;
use std::path::Path;

use partitura::Problem;
use partitura::document::compact;
use partitura::output::command::quoted;
use partitura::output::files::Files;
use reports::sweep::count;
use sim_engine::Duration;

use super::advice::Advice;
use super::defaults::version_note;
use super::effect::{Loss, Writes};
use super::{Audit, Finding, Row, failure, scenario, words};

/// What holds for every audit.
const ENVIRONMENT: &str = "Messages take up to 1 ms, the data is small, and clients give up a write \
    after 0.2 s and try again at once.";

/// The limits beyond which an audit fails.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) outage: Option<Duration>,
    pub(crate) loss: Option<Duration>,
}

#[derive(Debug)]
pub(crate) struct Output<'a> {
    pub(crate) audit: &'a Audit,
    pub(crate) limits: Limits,
    pub(crate) folder: &'a Path,
    /// The command that writes the folder, if this one does not.
    pub(crate) missing_files: Option<String>,
}

impl Output<'_> {
    /// Why a row fails the audit, if it does.
    fn breach(&self, finding: &Finding, row: &Row) -> Option<String> {
        let summary = &row.summary;
        let outage = summary.without_writes_ms.map_or(0, |times| times.p95);
        let group = &row.group;
        let what = if summary.writes == Writes::Stop
            && (finding.failure.is_one_host_down() || self.limits.outage.is_some())
        {
            format!("writes to {group} stop")
        } else if self.limits.outage.is_some_and(|limit| outage > limit.as_millis()) {
            format!("the outage of {group}, {}, exceeds `--max-outage`", words::seconds(outage))
        } else if self.limits.loss.is_some_and(|limit| summary.loss > Loss::Of(limit)) {
            format!("the loss of {group}, {}, exceeds `--max-loss`", words::loss(summary.loss))
        } else {
            return None;
        };
        Some(format!("{what} if {}", finding.failure))
    }

    /// One sentence for each failure that fails the audit.
    fn breaches(&self) -> Vec<String> {
        let first =
            |finding: &Finding| finding.rows.iter().find_map(|row| self.breach(finding, row));
        self.audit.findings.iter().filter_map(first).collect()
    }

    pub(crate) fn passes(&self) -> bool {
        self.breaches().is_empty()
    }

    fn verdict(&self) -> String {
        match self.breaches().as_slice() {
            [] if self.limits.outage.or(self.limits.loss).is_some() => {
                "✓ writes survive the loss of any one host, and no limit is exceeded".to_owned()
            }
            [] => "✓ writes survive the loss of any one host".to_owned(),
            [only] => format!("✕ {only}"),
            [first, others @ ..] => format!("✕ {first} (and {} more)", others.len()),
        }
    }

    /// The command that draws a finding.
    fn command(&self, finding: &Finding) -> String {
        let path = self.folder.join(scenario_path(finding));
        let draws = format!("partitura {}", quoted(&path.display().to_string()));
        self.missing_files.as_ref().map_or(draws.clone(), |writes| format!("{writes}; {draws}"))
    }

    pub(crate) fn files(&self) -> Result<Files, Problem> {
        let mut files = Files::default();
        for finding in &self.audit.findings {
            let typical = &self.audit.studies[finding.study].typical;
            let file = scenario::file(&self.audit.case(finding), typical.seed, typical.schedule);
            files.add(scenario_path(finding), compact(&file));
        }
        files.add("audit.json", self.json());
        let page = self.page(&mut files)?;
        files.add("report.html", page);
        Ok(files)
    }
}

fn scenario_path(finding: &Finding) -> String {
    format!("scenarios/{}.json", finding.name)
}

impl Audit {
    /// `Redis Sentinel: 6 processes on 3 hosts`.
    fn headline(&self) -> String {
        let systems = &self.deployment.systems;
        let titles: BTreeSet<&str> = systems.iter().map(|system| system.kind.title()).collect();
        let addresses: BTreeSet<_> = systems
            .iter()
            .flat_map(|system| &system.processes)
            .map(|process| &process.address)
            .collect();
        let processes = if addresses.len() == 1 { "process" } else { "processes" };
        let titles = Vec::from_iter(titles).join(", ");
        format!(
            "{titles}: {} {processes} on {}",
            addresses.len(),
            counted(failure::hosts(systems).len(), "host")
        )
    }

    fn versions(&self) -> BTreeSet<String> {
        self.deployment.systems.iter().filter_map(version_note).collect()
    }

    fn assumed(&self) -> Vec<String> {
        let mut all = self.deployment.assumed.clone();
        if self.deployment.systems.iter().any(|system| system.kind.is_ensemble()) {
            all.push("The member that fails first is the leader.".to_owned());
        }
        all.push(ENVIRONMENT.to_owned());
        all
    }

    /// What the results rest on, by heading.
    fn notes(&self) -> Vec<(&'static str, Vec<String>)> {
        let deployment = &self.deployment;
        let not_modeled: Vec<String> = deployment.not_modeled.iter().cloned().collect();
        let read = format!(
            "{}; {} skipped",
            counted(deployment.files_read, "file"),
            deployment.files_skipped
        );
        let runs: usize = self.studies.iter().map(|study| study.seeds).sum();
        let tried = format!(
            "{} failures, {} of them different, in {runs} runs",
            self.findings.len(),
            self.studies.len()
        );
        let mut notes = vec![
            ("changed", self.changes.iter().map(ToString::to_string).collect()),
            ("assumed", self.assumed()),
            ("not modeled", not_modeled),
            ("version", self.versions().into_iter().collect()),
            ("read", vec![read]),
            ("tried", vec![tried]),
        ];
        notes.retain(|(_, lines)| !lines.is_empty());
        notes
    }
}

fn counted(number: usize, noun: &str) -> String {
    count(number.try_into().unwrap_or(u64::MAX), noun)
}

impl Advice {
    fn sentences(&self) -> String {
        format!("{}: {}. Cost: {}.", self.remedy.title, self.result, self.remedy.cost)
    }

    /// The options that audit the deployment with it.
    fn options(&self) -> String {
        let options = self
            .remedy
            .changes
            .iter()
            .map(|change| format!("--set {}", quoted(&change.to_string())));
        options.collect::<Vec<_>>().join(" ")
    }
}
