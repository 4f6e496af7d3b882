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
use super::deployment::Condition;
use super::effect::{Loss, Writes};
use super::{Audit, Finding, Row, failure, scenario, words};

/// What holds for every audit.
const ENVIRONMENT: &str = "Messages take up to 1 ms, the data is small, and clients give up a \
    write after 0.2 s and try again at once.";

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
            && (finding.failure.is_one_host_or_zone_down() || self.limits.outage.is_some())
        {
            format!("writes to {} stop", stopped(finding, row))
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
        let audit = self.audit;
        if !audit.already_stopped.is_empty() {
            let groups = words::some_of(&audit.already_stopped, 3);
            return format!("✕ writes are already stopped, without any failure: {groups}");
        }
        let (verdict, conjunction) = match self.breaches().as_slice() {
            [] => (self.survival(), "if"),
            [only] => (format!("✕ {only}"), "provided that"),
            [first, others @ ..] => {
                (format!("✕ {first} (and {} more)", others.len()), "provided that")
            }
        };
        match conditions_text(&audit.deployment.conditions) {
            Some(conditions) => format!("{verdict}, {conjunction} {conditions}"),
            None => verdict,
        }
    }

    /// The verdict of an audit that passes.
    fn survival(&self) -> String {
        let zone = if self.audit.zones.is_empty() { "" } else { " or zone" };
        let has_limits = self.limits.outage.or(self.limits.loss).is_some();
        let limits = if has_limits { ", and no limit is exceeded" } else { "" };
        let verdict = format!("✓ writes survive the loss of any one host{zone}{limits}");
        let pairs = self.audit.findings.iter().filter(|finding| finding.failure.second.is_some());
        let all = pairs.clone().count();
        match pairs.filter(|finding| finding.worst().writes == Writes::Stop).count() {
            0 => verdict,
            stops => format!("{verdict} (they stop in {stops} of {all} pairs of failures)"),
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

/// The group of a row that stops, or all groups if even the mildest row stops.
fn stopped(finding: &Finding, row: &Row) -> String {
    match finding.rows.as_slice() {
        [_, .., mildest] if mildest.summary.writes == Writes::Stop => {
            words::all_shards(finding.rows.len())
        }
        _ => row.group.clone(),
    }
}

/// `this Sentinel runs on 10.0.2.23; otherwise add ...`, unless nothing was guessed.
fn conditions_text(conditions: &[Condition]) -> Option<String> {
    let option = quoted(&format!("{}/host=HOST", conditions.first()?.sentinel));
    let host = |condition: &Condition| {
        if condition.has_own_host {
            "a host of its own".to_owned()
        } else {
            condition.sentinel.host.clone()
        }
    };
    let hosts: Vec<String> = conditions.iter().map(host).collect();
    if let [host] = hosts.as_slice() {
        return Some(format!("this Sentinel runs on {host}; otherwise add `--set {option}`"));
    }
    let hosts = if conditions.iter().all(|condition| condition.has_own_host) {
        "hosts of their own".to_owned()
    } else {
        words::some_of(&hosts, 5)
    };
    let count = conditions.len();
    Some(format!("{count} Sentinels run on {hosts}; otherwise move each, as in `--set {option}`"))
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
        let processes = self.deployment.systems.iter().flat_map(|system| &system.processes);
        let down = processes.filter(|process| process.is_down);
        let down: BTreeSet<String> = down.map(|process| process.address.to_string()).collect();
        if !down.is_empty() {
            let down = Vec::from_iter(down).join(", ");
            all.push(format!("What the files show as down stays down: {down}."));
        }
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
