//! The command `partitura audit`: what each failure does to a deployment, read from its running
//! servers or from its files.
//!
//! This crate is internal: only the `partitura` program uses it, and it can change in any release.
//!
//! ```text
//! servers ──running──┐
//!                    ├─> Deployment ─failure─> Case ──scenario, study──> CaseResult ─> advice, output
//! files ─────read────┘
//! ```
//!
//! `model` has what differs between the systems.

mod access;
mod advice;
mod alternatives;
mod case;
mod change;
mod defaults;
mod deployment;
mod effect;
mod failure;
mod model;
mod names;
mod output;
mod read;
mod running;
mod scenario;
mod setup;
mod study;
mod times;
mod why;
mod words;

use std::cmp::Reverse;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use indicatif::ProgressBar;
use partitura::internal::sweep::Workers;
use partitura::{Problem, Registry};
use reports::sort::Sort;

use access::{Barrier, Purpose};
use advice::Plan;
use alternatives::Disputed;
use case::Case;
use change::Change;
use deployment::{Address, Condition, Kind, Process, Role, System};
use effect::{Loss, Summary, Writes};
use failure::Failure;
pub use output::{Limits, Output, wrapped};
pub use running::{Credentials, Snapshot, Target};
use setup::Setup;
pub use study::Seeds;
use study::{Studies, Study};
use why::{Reasons, Why};

/// The most results, each for one failure and one group.
const ROWS_MAX: usize = 200_000;
/// The most processes of one system.
const PROCESSES_MAX: usize = 250;

/// What to audit, as the command line states it.
#[derive(Debug)]
pub struct Request<'a> {
    /// What describes the deployment.
    pub input: Input<'a>,
    /// The values of `--zone`.
    pub zones: &'a [String],
    /// The values of `--set`.
    pub sets: &'a [String],
    /// True if pairs of failures are tried, too.
    pub has_pairs: bool,
    /// `None` for the usual number.
    pub seeds: Option<Seeds>,
    /// It must have the protocols of the audited systems.
    pub registry: &'static Registry,
}

/// What describes a deployment.
#[derive(Clone, Copy, Debug)]
pub enum Input<'a> {
    /// Files, folders, and `-` for standard input.
    Files(&'a [String]),
    /// What its servers have told.
    Servers(&'a Snapshot),
}

/// The results of all failures of a deployment.
#[derive(Debug)]
pub struct Audit {
    setup: Setup,
    changes: Vec<Change>,
    /// The worst first.
    findings: Vec<CaseResult>,
    studies: Vec<Study>,
    /// The groups that take no writes even without a failure.
    already_stopped: Vec<String>,
    /// Whether the loss of a host stops writes even if [`Condition::SinceRedis7`] does not hold.
    stops_before_redis_7: bool,
    plan: Plan,
}

/// What one failure does to one system.
#[derive(Debug)]
struct CaseResult {
    /// The positions of its system and of its study.
    system: usize,
    study: usize,
    failure: Failure,
    /// The name of its files.
    name: String,
    /// The worst first.
    rows: Vec<Row>,
}

#[derive(Debug)]
struct Row {
    group: String,
    /// Whether the master of the group fails.
    is_direct: bool,
    summary: Summary,
    lasts_as_long_as_fault: bool,
    loses_all_of_cut: bool,
    why: Why,
    /// Without the barriers of the system, writes would not stop. This one is to blame.
    barrier: Option<Barrier>,
}

impl Audit {
    /// Reads the deployment, simulates each failure, and tries remedies.
    pub fn run(
        request: &Request<'_>,
        workers: Workers,
        progress: &ProgressBar,
    ) -> Result<Self, Problem> {
        Self::run_with(request, Disputed::Down, workers, progress)
    }

    fn run_with(
        request: &Request<'_>,
        disputed: Disputed,
        workers: Workers,
        progress: &ProgressBar,
    ) -> Result<Self, Problem> {
        let changes = request.sets.iter().map(|text| Change::parse(text));
        let changes: Vec<Change> = changes.collect::<Result<_, _>>()?;
        let mut deployment = match request.input {
            Input::Files(paths) => read::read(paths)?,
            Input::Servers(snapshot) => snapshot.deployment()?,
        };
        defaults::complete(&mut deployment);
        let setup = Setup::new(deployment, &changes, request, disputed)?;
        let failures = failures(&setup, request.has_pairs)?;
        progress.set_length(failures.len().try_into().unwrap_or(u64::MAX));

        let mut studies = Studies::new(workers, request.registry);
        let mut reasons_by_study = BTreeMap::new();
        let mut names = BTreeSet::new();
        let mut findings = Vec::new();
        for (system, failure) in failures {
            let case = setup.case(system, &failure);
            let study = studies.of(&case, request.seeds.unwrap_or(Seeds::usual(case.system)))?;
            // Cases of the same shape share their study.
            let reasons = match reasons_by_study.entry(study) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(Reasons::of(&case, &studies.all[study])?),
            };
            let rows = rows(&case, &studies.all[study], reasons);
            let name = unused_name(&case, &mut names);
            findings.push(CaseResult { system, study, failure, name, rows });
            progress.inc(1);
        }
        // The studies from here on only try changes, and no finding refers to them.
        let of_findings = studies.all.len();
        findings.order_by(CaseResult::rank);
        let already_stopped = already_stopped(&findings, &setup, &mut studies)?;
        blame_barriers(&mut findings, &setup, &mut studies)?;
        let stops_before_redis_7 = setup.deployment.conditions.contains(&Condition::SinceRedis7)
            && alternatives::stops_before_redis_7(&setup, &mut studies)?;
        progress.set_message("trying remedies");
        let plan = advice::for_findings(&findings, &setup, &mut studies)?;
        studies.all.truncate(of_findings);
        Ok(Self {
            setup,
            changes,
            findings,
            studies: studies.all,
            already_stopped,
            stops_before_redis_7,
            plan,
        })
    }

    fn case<'a>(&'a self, finding: &'a CaseResult) -> Case<'a> {
        self.setup.case(finding.system, &finding.failure)
    }
}

/// The row that loses the most after a single failure, if any loses something.
fn worst_loss(findings: &[CaseResult]) -> Option<(&CaseResult, &Row)> {
    let single = findings.iter().filter(|finding| finding.failure.second.is_none());
    let rows = single.flat_map(|finding| finding.rows.iter().map(move |row| (finding, row)));
    let lossy = rows.filter(|(_, row)| row.summary.loss != Loss::None);
    lossy.min_by_key(|(_, row)| {
        Reverse((row.summary.loss == Loss::AllUnsaved, row.loses_all_of_cut, row.summary.loss))
    })
}

impl CaseResult {
    fn worst(&self) -> &Summary {
        &self.rows[0].summary
    }

    /// Of equal results, that of the more likely failure comes first.
    fn rank(&self) -> impl Ord + use<> {
        (Reverse(self.worst().severity()), self.failure.order().map(Reverse), self.study)
    }
}

impl Row {
    fn writes_text(&self) -> String {
        if self.lasts_as_long_as_fault {
            "stop until it ends".to_owned()
        } else {
            words::writes(&self.summary)
        }
    }

    /// With the 5th and the 95th percentile.
    fn writes_text_with_range(&self) -> String {
        let range = (!self.lasts_as_long_as_fault).then(|| words::range(&self.summary));
        self.writes_text() + &range.unwrap_or_default()
    }

    /// The loss as a noun.
    fn lost_writes(&self) -> String {
        match self.summary.loss {
            Loss::AllUnsaved => "all unsaved writes".to_owned(),
            _ if self.loses_all_of_cut => "all writes to a cut-off master".to_owned(),
            loss => format!("{} of writes", words::loss(loss)),
        }
    }

    fn loss_text(&self) -> String {
        if self.loses_all_of_cut {
            "all while cut off".to_owned()
        } else {
            words::loss(self.summary.loss)
        }
    }
}

/// The groups whose servers say that they take no writes, and those that take none in a run without
/// a failure. That run is made if every lost host seems to stop a system.
fn already_stopped(
    findings: &[CaseResult],
    setup: &Setup,
    studies: &mut Studies,
) -> Result<Vec<String>, Problem> {
    let failure = Failure::none();
    let mut all = Vec::new();
    for (position, system) in setup.systems().iter().enumerate() {
        if setup.deployment.stopped.contains(&system.name) {
            all.push(system.name.clone());
            continue;
        }
        let own = findings.iter().filter(|finding| finding.system == position);
        let mut of_hosts = own.filter(|finding| finding.failure.is_one_host_down());
        if of_hosts.any(|finding| finding.worst().writes != Writes::Stop) {
            continue;
        }
        let case = setup.case(position, &failure);
        let study = studies.of(&case, Seeds::FEW)?;
        let summaries = &studies.all[study].summaries;
        let stopped =
            case.groups.iter().filter(|group| summaries[group.probe].writes == Writes::Stop);
        let names: Vec<String> = stopped.map(|group| group.name.clone()).collect();
        if names.len() > 1 && names.len() == case.groups.len() {
            all.push(words::all_shards(names.len()));
        } else {
            all.extend(names);
        }
    }
    Ok(all)
}

/// Names a barrier in each row that would not stop without the barriers.
fn blame_barriers(
    findings: &mut [CaseResult],
    setup: &Setup,
    studies: &mut Studies,
) -> Result<(), Problem> {
    let is_stopped = |row: &Row| row.summary.writes == Writes::Stop || row.lasts_as_long_as_fault;
    for CaseResult { system, failure, rows: stopped, .. } in findings {
        let barriers = &setup.barriers[*system];
        if barriers.is_empty() || !stopped.iter().any(is_stopped) {
            continue;
        }
        let is_lost = |address: &Address| failure.target.contains(address);
        let case = Case::new(&setup.systems()[*system], &[], failure);
        let study = studies.of(&case, Seeds::FEW)?;
        let open = rows(&case, &studies.all[study], &Reasons::default());
        for row in stopped.iter_mut().filter(|row| is_stopped(row)) {
            if open.iter().any(|other| other.group == row.group && is_stopped(other)) {
                continue;
            }
            // A replica that cannot reach the lost master matters more than its other barriers.
            let blamed = barriers.iter().min_by_key(|barrier| {
                let is_of_replica = barrier.purpose == Purpose::Replicate && is_lost(&barrier.to);
                let is_moot = is_lost(&barrier.from) || (barrier.spares_link && is_of_replica);
                (!barrier.is_present, is_moot, !is_of_replica, is_lost(&barrier.to))
            });
            let Some(barrier) = blamed else { continue };
            let reason = barrier.sentence.trim_end_matches('.').to_owned();
            row.why.lines.insert(0, reason.clone());
            row.why.main = Some(reason);
            row.barrier = Some(barrier.clone());
        }
    }
    Ok(())
}

fn check(system: &System) -> Result<(), Problem> {
    let name = &system.name;
    let takes_writes = |process: &Process| match system.kind {
        Kind::Cluster => !process.slots().is_empty(),
        _ => matches!(process.role, Role::Master { .. } | Role::Voter),
    };
    if !system.processes.iter().any(takes_writes) {
        let hint = "a cluster needs a master with slots, and an ensemble a voter".to_owned();
        return Err(Problem::new(format!("no process of `{name}` takes writes")).hint(hint));
    }
    let count = system.processes.len();
    if count > PROCESSES_MAX {
        return Err(Problem::new(format!(
            "`{name}` has {count} processes; the limit is {PROCESSES_MAX}"
        )));
    }
    times::check(system)
}

/// Each failure with the position of the system on which it is tried.
fn failures(setup: &Setup, has_pairs: bool) -> Result<Vec<(usize, Failure)>, Problem> {
    let mut all = Vec::new();
    let mut rows = 0;
    for (position, system) in setup.systems().iter().enumerate() {
        let mut own = setup.single_failures(system);
        if has_pairs {
            own.extend(failure::pairs(system, setup.machines()));
        }
        rows += own.len() * setup.case(position, &own[0]).groups.len();
        if rows > ROWS_MAX {
            let hint = if has_pairs {
                "leave out `--failures 2`"
            } else {
                "audit fewer systems at a time"
            };
            return Err(Problem::new(format!("an audit has at most {ROWS_MAX} results"))
                .hint(hint.to_owned()));
        }
        all.extend(own.into_iter().map(|failure| (position, failure)));
    }
    Ok(all)
}

fn rows(case: &Case<'_>, study: &Study, reasons: &Reasons) -> Vec<Row> {
    let whys: Vec<_> =
        (0..case.probes.len()).map(|probe| reasons.why(case, study, probe)).collect();
    let rows = case.groups.iter().map(|group| Row {
        group: group.name.clone(),
        is_direct: case.nodes[case.probes[group.probe].leader].fails.ever(),
        summary: study.summaries[group.probe],
        lasts_as_long_as_fault: study.lasts_as_long_as_fault(case.failure.fault, group.probe),
        loses_all_of_cut: study.loses_all_of_cut(case.failure.fault, group.probe),
        why: whys[group.probe].clone(),
        barrier: None,
    });
    let mut rows: Vec<Row> = rows.collect();
    rows.order_by(|row| {
        let (stops, loss, outage) = row.summary.severity();
        Reverse((stops, loss, row.summary.writes, row.is_direct, outage))
    });
    rows
}

/// `orders-host-down-10.0.3.31`.
fn unused_name(case: &Case<'_>, used: &mut BTreeSet<String>) -> String {
    let text = format!("{}-{}-{}", case.system.name, case.failure.kind(), case.failure.targets());
    let plain =
        |c: char| if c.is_ascii_alphanumeric() || c == '.' { c.to_ascii_lowercase() } else { '-' };
    let mut name: String = text.chars().take(120).map(plain).collect();
    if used.contains(&name) {
        name = format!("{name}_{}", used.len());
    }
    used.insert(name.clone());
    name
}
