//! The actions of the driver of a recording, parsed from its list of faults.

use partitura::internal::document::{Complaint, Path, Problem, quoted};
use reports::sort::Sort;

use super::micros::Micros;
use super::recording::{DriverActionFile, Recording};
use super::replayed::{await_migrations, listed_commands};
use super::set_up::omitted_commands;
use super::words::{Links, count_in, every_in, links, timeout_in};

/// The time between two attempts of a driver.
const BETWEEN_ATTEMPTS: Micros = Micros::millis(8);
/// How much earlier than its nominal time an action begins that ends just before the first fault.
const BEFORE_FAULT: Micros = Micros::millis(60);
/// The timeout of a probe if the recording contains none.
const USUAL_TIMEOUT: Micros = Micros::millis(300);
/// The timeout of consecutive writes if the recording contains none.
const PATIENCE: Micros = Micros::secs(5);
/// The timeout of a single request if the recording contains none.
const LONG_TIMEOUT: Micros = Micros::secs(2);

/// The faults that the driver injected and the requests of its clients.
#[derive(Clone, Debug, Default)]
pub(super) struct Driver {
    /// Sorted by time; the first fault is at 0.
    pub(super) actions: Vec<DriverAction>,
    pub(super) requesters: Vec<Requester>,
    /// Writes to one member after the other until a write succeeds.
    pub(super) probe: Option<Probe>,
}

/// An action on nodes or links.
#[derive(Clone, Debug)]
pub(super) struct DriverAction {
    pub(super) at: Micros,
    pub(super) what: EventKind,
    pub(super) index: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum EventKind {
    /// The first start.
    Start(String),
    Kill(String),
    Restart(String),
    Pause(String),
    Resume(String),
    Cut(Vec<Links>),
    /// Some links; all if the list is empty.
    Heal(Vec<Links>),
    /// An admin command at a node.
    Command {
        node: String,
        words: String,
    },
}

/// A client that sends requests to one member.
#[derive(Clone, Debug)]
pub(super) struct Requester {
    pub(super) contact: String,
    pub(super) from: Micros,
    pub(super) every: Micros,
    pub(super) count: i64,
    pub(super) timeout: Micros,
    pub(super) request: Request,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// A write before the first fault, or a single one.
    Write,
    /// Continuous writes. Their longest gap is compared.
    WriteContinuously {
        elsewhere: bool,
    },
    Read,
    StaleRead,
}

#[derive(Clone, Debug)]
pub(super) struct Probe {
    pub(super) from: Micros,
    pub(super) timeout: Micros,
    pub(super) contacts: Vec<String>,
    /// The time of its success in the recording.
    pub(super) done: Micros,
}

impl Requester {
    /// True if it writes continuously.
    pub(super) fn writes_continuously(&self) -> bool {
        matches!(self.request, Request::WriteContinuously { .. })
    }
}

impl Probe {
    /// The duration of one attempt.
    pub(super) fn attempt(&self) -> Micros {
        self.timeout + BETWEEN_ATTEMPTS
    }
}

impl Driver {
    pub(super) fn of(recording: &Recording) -> Result<Self, Problem> {
        let mut driver = Self::default();
        let names = recording.names();
        for (index, action) in recording.file.faults.iter().enumerate() {
            let path = Path::root().key("faults").index(index);
            driver
                .take(recording, action, (index, &path), &names)
                .map_err(|complaint| recording.document.problem(complaint))?;
        }
        driver.actions.extend(omitted_commands(recording, &driver.actions));
        driver.actions.order_by(|action| action.at);
        await_migrations(&mut driver.actions);
        driver.complete_probe(recording);
        Ok(driver)
    }

    fn take(
        &mut self,
        recording: &Recording,
        action: &DriverActionFile,
        (index, path): (usize, &Path),
        names: &[&str],
    ) -> Result<(), Complaint> {
        let target = || node(&action.target, names, path);
        let each = |what: fn(String) -> EventKind| {
            let targets = members(recording, &action.target, path)?;
            Ok::<_, Complaint>(targets.into_iter().map(what).collect::<Vec<_>>())
        };
        let replay = recording.table.replay;
        let what = match action.action.as_str() {
            "start" if replay.is_some() => each(EventKind::Start)?,
            "read" if replay.is_some() && action.details.contains(" for ") => {
                listed_commands(recording, action)
            }
            "write" | "command" | "read" if replay.is_some() => {
                vec![EventKind::Command { node: target()?, words: action.details.clone() }]
            }
            // Members that were started before the first fault run from the beginning.
            "start" if action.at < Micros::ZERO => return Ok(()),
            "restart" if action.at < Micros::ZERO && !self.was_killed(&action.target) => {
                return Ok(());
            }
            "start" => {
                let starts = members(recording, &action.target, path)?.into_iter();
                starts.filter_map(|node| self.started(recording, node, action.at)).collect()
            }
            "write" => return self.take_write(recording, action, path),
            "read" => return self.take_read(recording, action, path),
            "kill" => each(EventKind::Kill)?,
            "restart" => each(EventKind::Restart)?,
            "pause" => each(EventKind::Pause)?,
            "resume" => each(EventKind::Resume)?,
            "cut" => vec![EventKind::Cut(target_links(action, names, path)?)],
            "heal" if action.target == "all" => vec![EventKind::Heal(Vec::new())],
            "heal" => vec![EventKind::Heal(target_links(action, names, path)?)],
            "command" => {
                vec![EventKind::Command { node: target()?, words: action.details.clone() }]
            }
            other => {
                let known = [
                    "start", "kill", "restart", "pause", "resume", "cut", "heal", "command",
                    "write", "read",
                ];
                let what = format!("unsupported action `{other}`");
                let hint = format!("supported actions: {}", quoted(&known));
                return Err(Complaint::new(&path.key("action"), what).hint(hint));
            }
        };
        let at = |what: &EventKind| match what {
            // The start of a process takes time. Its first event ends it.
            EventKind::Start(node) | EventKind::Restart(node) if replay.is_some() => {
                let mut events = recording.file.events.iter();
                let first = events.find(|event| event.source == *node && event.at >= action.at);
                first.map_or(action.at, |event| event.at)
            }
            _ => action.at,
        };
        self.actions.extend(what.into_iter().map(|what| DriverAction {
            at: at(&what),
            what,
            index,
        }));
        Ok(())
    }

    /// Starting a killed process restarts it; starting a running one has no effect.
    fn started(&self, recording: &Recording, node: String, at: Micros) -> Option<EventKind> {
        let killed = EventKind::Kill(node.clone());
        let own =
            [EventKind::Start(node.clone()), killed.clone(), EventKind::Restart(node.clone())];
        let earlier =
            self.actions.iter().rfind(|action| action.at <= at && own.contains(&action.what));
        match earlier {
            Some(action) => (action.what == killed).then_some(EventKind::Restart(node)),
            None if recording.is_there(&node) => None,
            None => Some(EventKind::Start(node)),
        }
    }

    /// True if the driver has killed a member.
    fn was_killed(&self, name: &str) -> bool {
        let is_it = |what: &EventKind| matches!(what, EventKind::Kill(node) if node == name);
        self.actions.iter().any(|action| is_it(&action.what))
    }

    /// True if a member does not run before the driver starts it.
    pub(super) fn starts_late(&self, name: &str) -> bool {
        self.actions
            .iter()
            .any(|action| matches!(&action.what, EventKind::Start(node) if node == name))
    }

    fn take_write(
        &mut self,
        recording: &Recording,
        action: &DriverActionFile,
        path: &Path,
    ) -> Result<(), Complaint> {
        let names = recording.names();
        let timeout = timeout_in(&action.details);
        if action.details.contains("until one succeeds") {
            let contacts = members(recording, &action.target, path)?;
            let timeout = timeout.unwrap_or(USUAL_TIMEOUT);
            self.probe = Some(Probe { from: action.at, timeout, contacts, done: Micros::ZERO });
            return Ok(());
        }
        let elsewhere = !names.contains(&action.target.as_str());
        let contacts = members(recording, &action.target, path)?;
        // The leader is the first choice.
        let leader = recording.leader().map(str::to_owned);
        let leader = leader.filter(|leader| contacts.contains(leader));
        let Some(contact) = leader.or_else(|| contacts.first().cloned()) else { return Ok(()) };
        let repeated = every_in(&action.details);
        let (every, count, request) = match repeated {
            // The driver waits for the answer before each pause.
            Some((every, length)) => {
                let every = every + Micros::millis(10);
                (every, length.over(every), Request::WriteContinuously { elsewhere })
            }
            None => (Micros::millis(1), count_in(&action.details), Request::Write),
        };
        let usual = if count > 1 { PATIENCE } else { LONG_TIMEOUT };
        let timeout = timeout.unwrap_or(usual);
        // An action just before the first fault ended before it.
        let is_over = action.at < Micros::ZERO && action.details.contains("just before");
        let from = if is_over { action.at - BEFORE_FAULT } else { action.at };
        self.requesters.push(Requester { contact, from, every, count, timeout, request });
        Ok(())
    }

    fn take_read(
        &mut self,
        recording: &Recording,
        action: &DriverActionFile,
        path: &Path,
    ) -> Result<(), Complaint> {
        let contact = node(&action.target, &recording.names(), path)?;
        let timeout = timeout_in(&action.details);
        // A nominal time only gives the order. The time of the answer is exact.
        let is_nominal = action.details.contains("time nominal");
        let answered = recording.file.events.iter().find(|event| {
            event.event == "client-reply" && event.details.contains("read") && event.at > action.at
        });
        let from = match (timeout, answered) {
            (Some(timeout), Some(answer)) if is_nominal => answer.at - timeout,
            _ => action.at,
        };
        for (word, request) in
            [("serializable", Request::StaleRead), ("linearizable", Request::Read)]
        {
            if action.details.contains(word) {
                let timeout = timeout.unwrap_or(LONG_TIMEOUT);
                let contact = contact.clone();
                let every = Micros::ZERO;
                self.requesters.push(Requester {
                    contact,
                    from,
                    every,
                    count: 1,
                    timeout,
                    request,
                });
            }
        }
        Ok(())
    }

    /// Some recordings contain only the success of the probe. The driver works sequentially: the
    /// probe begins after its last request, with the members that are not isolated.
    fn complete_probe(&mut self, recording: &Recording) {
        let done = recording.file.events.iter().find(|event| event.event == "first-write");
        let Some(done) = done.map(|event| event.at) else {
            self.probe = None;
            return;
        };
        if recording.table.replay.is_some() {
            return;
        }
        if let Some(probe) = &mut self.probe {
            probe.done = done;
            return;
        }
        let is_before = |requester: &&Requester| {
            requester.request == Request::Write
                && requester.from > Micros::ZERO
                && requester.from < done
        };
        let busy = self
            .requesters
            .iter()
            .filter(is_before)
            .map(|requester| requester.from + requester.timeout);
        let from = busy.max().filter(|from| *from < done).unwrap_or(Micros::ZERO);
        let contacts = self.undisturbed(recording);
        self.probe = Some(Probe { from, timeout: USUAL_TIMEOUT, contacts, done });
    }

    /// The largest group of members that remain connected after the first fault.
    fn undisturbed(&self, recording: &Recording) -> Vec<String> {
        let all = || recording.names().into_iter().map(str::to_owned);
        let Some(first) = self.actions.first() else { return all().collect() };
        match &first.what {
            EventKind::Kill(node) | EventKind::Pause(node) => {
                all().filter(|name| name != node).collect()
            }
            EventKind::Cut(links) => {
                let sides = links.iter().flat_map(|cut| [&cut.one, &cut.other]);
                sides.max_by_key(|side| side.len()).cloned().unwrap_or_default()
            }
            EventKind::Start(_)
            | EventKind::Restart(_)
            | EventKind::Resume(_)
            | EventKind::Heal(_)
            | EventKind::Command { .. } => all().collect(),
        }
    }
}

/// The members of a target: names, or a group such as `all other members` or `followers`.
pub(super) fn members(
    recording: &Recording,
    target: &str,
    path: &Path,
) -> Result<Vec<String>, Complaint> {
    let names = recording.names();
    let own = |is_meant: &dyn Fn(&str) -> bool| {
        let meant = names.iter().filter(|name| is_meant(name));
        Ok(meant.map(|name| (*name).to_owned()).collect())
    };
    let is_leader = |name: &str| recording.leader() == Some(name);
    match target.strip_prefix("the ").unwrap_or(target) {
        "all members" | "all nodes" | "all" => own(&|_| true),
        "all other members" | "all other servers" | "all others" => own(&|name| {
            !recording.file.faults.iter().any(|action| {
                let is_stopped = ["kill", "pause"].contains(&action.action.as_str());
                is_stopped && action.target.split(',').any(|target| target.trim() == name)
            })
        }),
        "leader" if recording.leader().is_some() => own(&is_leader),
        "followers" | "all followers" | "both followers" if recording.leader().is_some() => {
            own(&|name| !is_leader(name))
        }
        list => list.split(',').map(|name| node(name.trim(), &names, path)).collect(),
    }
}

fn node(name: &str, names: &[&str], path: &Path) -> Result<String, Complaint> {
    if names.contains(&name) {
        return Ok(name.to_owned());
    }
    Err(Complaint::unknown(&path.key("target"), "node", name, names.iter().copied()))
}

pub(super) fn target_links(
    action: &DriverActionFile,
    names: &[&str],
    path: &Path,
) -> Result<Vec<Links>, Complaint> {
    links(&action.target, names).map_err(|why| {
        let hint = "expected `a,b|c,d` for groups or `a-b` for a link".to_owned();
        Complaint::new(&path.key("target"), why).hint(hint)
    })
}
