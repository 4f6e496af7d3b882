//! Asks a process of Redis, then all that it reports, and so on.

use std::collections::BTreeMap;

use partitura::Problem;
use reports::sort::Sort;
use sim_engine::VecMap;

use super::reading::{Expected, Monitor, Reading, Report};
use crate::deployment::Address;
use crate::running::connection::Mishap;
use crate::running::gaps::Cause;
use crate::running::target::Target;
use crate::running::{MEMBERS_MAX, in_parallel, too_many_members};

const SENTINEL_LOGIN: &str = "set PARTITURA_SENTINEL_AUTH or give `--sentinel-password`; \
    an ACL user also needs `--sentinel-user`";
const SERVER_LOGIN: &str =
    "set REDISCLI_AUTH or give `--password`; an ACL user also needs `--user`";
const OUT_OF_REACH: &str =
    "audit from a host that reaches all members; a forwarded port reaches only one";

/// The answers of all processes. One process can have several addresses, such as a name and an IP
/// address, or a port that is forwarded to it.
pub(super) struct Survey {
    given: Address,
    answers: VecMap<Address, Result<Reading, Mishap>>,
    /// What the processes say about each address.
    reports: BTreeMap<Address, Vec<Report>>,
    /// The address that stands for each run id.
    names: VecMap<String, Address>,
}

impl Survey {
    pub(super) fn of(target: &Target) -> Result<Self, Problem> {
        let expected = Expected { is_sentinel: false, lacks_sentinels: true };
        let (given, first) =
            target.first_answer(|address| Reading::of(target, address, expected))?;
        let mut survey = Self {
            given: given.clone(),
            answers: VecMap::new(),
            reports: BTreeMap::new(),
            names: VecMap::new(),
        };
        survey.add(given, Ok(first));
        loop {
            if survey.reports.len() > MEMBERS_MAX {
                return Err(too_many_members());
            }
            let all = || survey.reports.values().flatten();
            let lacks_sentinels =
                !survey.given().is_sentinel() && all().all(|report| !report.is_sentinel);
            let mut wave: Vec<Report> = all().cloned().collect();
            wave.retain(|report| !survey.answers.contains_key(&report.address));
            wave.dedup_by(|one, other| one.address == other.address);
            if wave.is_empty() {
                break;
            }
            let answers = in_parallel(&wave, |report| {
                let expected = Expected { is_sentinel: report.is_sentinel, lacks_sentinels };
                Reading::of(target, &report.address, expected)
            });
            for (report, answer) in wave.into_iter().zip(answers) {
                survey.add(report.address, answer);
            }
        }
        survey.choose_names();
        // Without any server, or without any of their Sentinels, all would be a guess.
        for (report, mishap) in survey.unread() {
            let has_read_peer = survey.readings().any(|it| it.is_sentinel() == report.is_sentinel);
            if !has_read_peer && (report.is_up || mishap.is_of_login()) {
                return Err(problem(target, report, mishap));
            }
        }
        Ok(survey)
    }

    /// The error for the first member that refuses the login.
    pub(super) fn refused_login(&self, target: &Target) -> Option<Problem> {
        let (report, mishap) = self.unread().find(|(_, mishap)| mishap.is_of_login())?;
        Some(Problem { origin: target.origin(), ..problem(target, report, mishap) })
    }

    fn unread(&self) -> impl Iterator<Item = (&Report, &Mishap)> {
        let reports = self.reports.values().flatten();
        reports.filter_map(|report| Some((report, self.reading(&report.address).err()?)))
    }

    /// The `replica-priority` of a server, if the Sentinels that reach it agree.
    pub(super) fn reported_priority(&self, server: &Address) -> Option<u32> {
        let current = self.reports_on(server).filter(|report| report.is_up);
        let mut priorities = current.filter_map(|report| report.priority);
        let first = priorities.next()?;
        priorities.all(|other| other == first).then_some(first)
    }

    /// False if the master has no link that can be that of an unread replica.
    pub(super) fn may_feed(&self, master: &Address, replica: &Address) -> bool {
        let Ok(links) = self.reading(master).map(Reading::replicas) else { return true };
        if links.iter().any(|link| link.address == *replica) {
            return true;
        }
        // A master can know its replicas by other addresses, so the links are counted.
        let uplinks = self.readings().filter_map(Reading::master);
        let of_read = uplinks.filter(|it| it.is_up && self.name(&it.address) == *master).count();
        let is_running = |link: &&Report| {
            self.reading(&link.address).is_err_and(|mishap| mishap.cause() != Cause::NoAnswer)
        };
        let of_other_unread = links.iter().filter(is_running).count();
        links.len() > of_read + of_other_unread
    }

    /// The number of Sentinels that report a connection to the server with this name.
    pub(super) fn watchers(&self, server: &Address) -> usize {
        let monitors = self.readings().flat_map(|reading| &reading.monitors);
        let reports = monitors.flat_map(Monitor::reports);
        reports.filter(|report| report.is_up && self.name(&report.address) == *server).count()
    }

    fn add(&mut self, address: Address, answer: Result<Reading, Mishap>) {
        for report in answer.iter().flat_map(Reading::reports) {
            self.reports.entry(report.address.clone()).or_default().push(report);
        }
        self.answers.insert(address, answer);
    }

    /// A process is named as most of the others know it.
    fn choose_names(&mut self) {
        let mut addresses: Vec<&Address> = self.answers.keys().collect();
        addresses.order_by(|address| self.reports.get(*address).map_or(0, Vec::len));
        let mut names = VecMap::new();
        for address in addresses {
            if let Ok(reading) = self.reading(address) {
                names.insert(reading.run_id().to_owned(), address.clone());
            }
        }
        self.names = names;
    }

    /// The process that the user has named.
    pub(super) fn given(&self) -> &Reading {
        self.answers[&self.given].as_ref().expect("a survey begins with an answer")
    }

    /// Each process once.
    pub(super) fn readings(&self) -> impl Iterator<Item = &Reading> {
        self.names.values().filter_map(|address| self.reading(address).ok())
    }

    pub(super) fn reading(&self, address: &Address) -> Result<&Reading, &Mishap> {
        let answer = self.answers.get(address).ok_or(&Mishap::UnknownName)?;
        // The given process may be out of reach at the address that the others use.
        let mut ids = self.reports_on(address).filter_map(|report| report.id.as_deref());
        match answer {
            Err(_) if ids.any(|id| self.given().has_id(id)) => Ok(self.given()),
            _ => answer.as_ref(),
        }
    }

    /// The one address that stands for the process at this one.
    pub(super) fn name(&self, address: &Address) -> Address {
        let reading = self.reading(address).ok();
        reading.and_then(|it| self.names.get(it.run_id())).unwrap_or(address).clone()
    }

    pub(super) fn is_reported_up(&self, address: &Address) -> bool {
        self.reports_on(address).any(|report| report.is_up)
    }

    fn reports_on(&self, address: &Address) -> impl Iterator<Item = &Report> {
        self.reports.get(address).into_iter().flatten()
    }
}

/// The message for a member that another one has reported.
fn problem(target: &Target, report: &Report, mishap: &Mishap) -> Problem {
    let noun = if report.is_sentinel { "Sentinel" } else { "member" };
    let mut problem = mishap.problem(target);
    problem.what = format!("{noun} {}: {}", report.address, problem.what);
    if mishap.is_of_login() {
        let hint = if report.is_sentinel { SENTINEL_LOGIN } else { SERVER_LOGIN };
        problem.hint = Some(hint.to_owned());
    } else if matches!(mishap, Mishap::UnknownName | Mishap::Unreachable(_)) {
        problem.what.push_str(", although it is reported as up");
        problem.hint = Some(OUT_OF_REACH.to_owned());
    }
    problem
}
