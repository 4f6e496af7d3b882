//! Determines the times of a recording in the run of one seed.
//!
//! The recorded leader leads in the run, too: its timers fire first. Driver actions that follow the
//! first successful write wait for that write in the run.

use partitura::internal::document::{Complaint, Path, Problem};
use partitura::internal::run::Timetable;
use reports::sort::Sort;
use serde_json::Value;
use sim_engine::{Key, NodeId, PlannedOperation, Rng, RngPurpose};

use super::clients::Client;
use super::driver::{Driver, DriverAction, EventKind};
use super::micros::Micros;
use super::recording::Recording;
use super::scene::Cue;
use super::settings::settings;
use super::words::completion_in;

/// The only register that is written and read.
const KEY: &str = "x";
/// The time of the first election: before the timers of the other members.
const STANDS_AT: Micros = Micros::millis(110);
/// The duration of the first election if the members elect a leader when they start.
const ELECTION: Micros = Micros::millis(60);
/// The shortest time of leadership before the first fault, in microseconds, if it is not recorded.
const LED_FOR: i64 = 500_000;
/// The range of random additional leadership, in microseconds.
const LED_LONGER: u64 = 1_000_000;
/// The delay of an admin command in microseconds: minimum and range.
const COMMAND_TAKES: (i64, u64) = (10_000, 140_000);
/// The duration of a run after the last recorded event.
pub(super) const AFTERWARDS: Micros = Micros::secs(2);
/// How much earlier or later than in the recording links may be healed.
const HEAL_VARIES: Micros = Micros::millis(700);
/// The time for the inspection of the nodes at the end.
const SETTLING: Micros = Micros::millis(50);
/// How much later than in the recording the first write may succeed.
const LATER: Micros = Micros::secs(4);

/// A recording that is ready for simulation.
#[derive(Debug)]
pub(super) struct Stage<'r> {
    pub(super) recording: &'r Recording,
    pub(super) driver: Driver,
    pub(super) settings: Value,
    pub(super) key: Key,
    /// The commands that the protocol does not have.
    pub(super) not_played: Vec<String>,
    cues: Vec<Cue>,
}

/// The times of the run of one seed.
#[derive(Clone, Debug)]
pub(super) struct Play {
    pub(super) timetable: Timetable,
    /// The time of the first fault in the run.
    pub(super) zero: Micros,
    /// The times of the driver actions since the first fault.
    pub(super) actions: Vec<Micros>,
}

/// The first successful write of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Written {
    /// Unknown: actions that wait for it are omitted, and the run ends at this time at the latest.
    Unknown(Micros),
    /// No write succeeds: actions that wait for it are omitted.
    Never,
    At(Micros),
}

impl Written {
    pub(super) fn time(self) -> Option<Micros> {
        match self {
            Self::At(time) => Some(time),
            Self::Unknown(_) | Self::Never => None,
        }
    }
}

impl<'r> Stage<'r> {
    pub(super) fn of(recording: &'r Recording) -> Result<Self, Problem> {
        let stage = Self::set(recording, Driver::of(recording)?);
        let mut stage = stage.map_err(|complaint| recording.document.problem(complaint))?;
        while let Err(problem) = stage.prepared(None) {
            let Some(index) = stage.rejected_command(&problem) else { return Err(problem) };
            stage.leave_out(index);
        }
        Ok(stage)
    }

    /// The driver action with the command that a problem of the scenario is about.
    fn rejected_command(&self, problem: &Problem) -> Option<usize> {
        let path = problem.path.to_string();
        self.cues.iter().enumerate().find_map(|(step, cue)| {
            let Cue::DriverAction(index) = *cue else { return None };
            let command = Path::root().key("steps").index(step).key("do").key("admin");
            path.starts_with(&command.key("command").to_string()).then_some(index)
        })
    }

    /// Removes a command, and all equal ones.
    fn leave_out(&mut self, index: usize) {
        let command = self.driver.actions[index].what.clone();
        self.driver.actions.retain(|action| action.what != command);
        if let EventKind::Command { node, words } = command {
            self.not_played.push(format!("command {node}: {words}"));
        }
        self.cues = self.steps_with_cues().into_iter().map(|(cue, _)| cue).collect();
    }

    fn set(recording: &'r Recording, driver: Driver) -> Result<Self, Complaint> {
        let settings = settings(recording)?;
        let key = KEY.parse().map_err(|what: String| Complaint::new(&Path::root(), what))?;
        let mut stage =
            Self { recording, driver, settings, key, not_played: Vec::new(), cues: Vec::new() };
        stage.check_commands()?;
        stage.cues = stage.steps_with_cues().into_iter().map(|(cue, _)| cue).collect();
        Ok(stage)
    }

    /// Determines the times for a seed.
    pub(super) fn play(&self, seed: u64, first_write: Written) -> Play {
        let mut rng = Rng::new(seed, RngPurpose::Workload, u16::MAX);
        let elected = if self.elects_itself() { ELECTION } else { Micros::ZERO };
        let replayed = self.recording.table.replay.and(self.driver.actions.first());
        let zero = match replayed {
            // Systems that count whole seconds depend on the phase of the wall clock.
            Some(first) => STANDS_AT - first.at + up_to(&mut rng, Micros::secs(1)),
            None => STANDS_AT + elected + self.led_for(&mut rng),
        };
        let written = first_write.time();
        let mut actions = Vec::new();
        let mut moments = Vec::new();
        for action in &self.driver.actions {
            let is_typed = matches!(action.what, EventKind::Command { .. }) && replayed.is_none();
            let later = if is_typed { drawn(&mut rng, COMMAND_TAKES) } else { Micros::ZERO };
            let shift = self.shift(action, &mut rng);
            actions.extend(self.time(action.at + shift, written));
            let at = self.time(self.takes_effect(action) + shift, written);
            moments.push(at.map(|at| zero + at + later));
        }
        // The end of a recording is unknown, and periodic events continue after it.
        let afterwards =
            replayed.map_or(AFTERWARDS, |_| SETTLING + up_to(&mut rng, AFTERWARDS - SETTLING));
        let end = self.end(written) + afterwards;
        let steps = self.cues.iter().map(|cue| match cue {
            Cue::Tick { started, length } => Some((zero + *started).within(*length)),
            Cue::Lead => Some(STANDS_AT),
            Cue::DriverAction(index) => {
                moments[*index].map(|at| at + up_to(&mut rng, self.duration(*index)))
            }
            Cue::End => Some(zero + end - SETTLING),
        });
        let steps = steps.map(|at| at.map(Micros::in_run)).collect();
        let end = match first_write {
            Written::Unknown(until) => until.min(end),
            Written::Never | Written::At(_) => end,
        };
        let operations = self.operations(zero, written, end);
        let until = (zero + end).in_run();
        Play { timetable: Timetable { steps, operations, until, is_checked: true }, zero, actions }
    }

    /// The driver heals links some time after a failover, whose end differs from run to run. Which
    /// connection attempt succeeds depends on that distance, so half of the runs vary it.
    fn shift(&self, action: &DriverAction, rng: &mut Rng) -> Micros {
        let near = action.at - HEAL_VARIES..=action.at + HEAL_VARIES;
        let is_alone =
            || self.driver.actions.iter().filter(|it| near.contains(&it.at)).count() == 1;
        let is_heal = matches!(action.what, EventKind::Heal(_));
        if self.recording.table.replay.is_some() && is_heal && is_alone() && rng.below(2) == 0 {
            return up_to(rng, HEAL_VARIES.times(2)) - HEAL_VARIES;
        }
        Micros::ZERO
    }

    /// The duration of an action: the driver cuts and heals one link after the other.
    fn duration(&self, action: usize) -> Micros {
        let action = &self.recording.file.faults[self.driver.actions[action].index];
        completion_in(&action.details).map_or(Micros::ZERO, |end| end - action.at)
    }

    /// The end of a run that only determines its first successful write: nearly all have one
    /// before.
    pub(super) fn soon(&self) -> Micros {
        self.driver.probe.as_ref().map_or(Micros::ZERO, |probe| probe.done + Micros::secs(2))
    }

    /// True if no timer of the protocol starts the first election.
    pub(super) fn elects_itself(&self) -> bool {
        self.recording.table.leads_by.is_empty()
    }

    /// A process that is started runs from its first recorded event on.
    fn takes_effect(&self, action: &DriverAction) -> Micros {
        let (EventKind::Start(node) | EventKind::Restart(node)) = &action.what else {
            return action.at;
        };
        let kinds = self.recording.table.kinds;
        let mut events = self.recording.file.events.iter();
        let first = events.find(|event| {
            event.source == *node && event.at >= action.at && kinds.contains(&event.event.as_str())
        });
        first.map_or(action.at, |event| event.at)
    }

    /// Converts a recorded time for a run whose first write succeeded at `written`.
    fn time(&self, at: Micros, written: Option<Micros>) -> Option<Micros> {
        match &self.driver.probe {
            Some(probe) if at >= probe.done => written.map(|written| written + (at - probe.done)),
            Some(_) | None => Some(at),
        }
    }

    /// The time of the last recorded event in the run.
    pub(super) fn end(&self, written: Option<Micros>) -> Micros {
        let events = self.recording.file.events.iter().map(|event| event.at);
        let actions = self.driver.actions.iter().map(|action| action.at);
        let requests = self.driver.requesters.iter();
        let requests = requests.map(|requester| {
            requester.from + requester.every.times(requester.count) + requester.timeout
        });
        let end = events
            .chain(actions)
            .chain(requests)
            .chain(self.last_snapshot())
            .max()
            .unwrap_or_default();
        self.time(end, written).unwrap_or(end + LATER)
    }

    /// The duration of the leadership before the first fault.
    fn led_for(&self, rng: &mut Rng) -> Micros {
        let leader = self.recording.leader().unwrap_or_default();
        let elected = self.recording.file.events.iter().rfind(|event| {
            event.at < Micros::ZERO
                && event.source == leader
                && event.event == self.recording.table.leads
        });
        match elected {
            Some(elected) => -elected.at,
            None => drawn(rng, (LED_FOR, LED_LONGER)),
        }
    }

    /// All clients with their nodes, which follow those of the members.
    pub(super) fn node_specs(&self) -> Vec<(NodeId, Client<'_>)> {
        let first = u16::try_from(self.recording.file.nodes.len()).unwrap_or(u16::MAX);
        (first..).map(NodeId::new).zip(self.driver.clients()).collect()
    }

    /// The operations of clients, sorted by time. Written values are unique.
    fn operations(
        &self,
        zero: Micros,
        written: Option<Micros>,
        end: Micros,
    ) -> Vec<PlannedOperation> {
        let mut operations = Vec::new();
        let mut value = 0;
        for (node_spec, client) in self.node_specs() {
            for at in client.times(written, end) {
                let at = match client {
                    // A probe does not wait for a write.
                    Client::Probe { .. } => Some(at),
                    Client::Requester(_) => self.time(at, written),
                };
                let Some(at) = at else { continue };
                value += 1;
                operations.push(PlannedOperation {
                    at: (zero + at).in_run(),
                    client: node_spec,
                    operation: client.operation(self.key, value),
                });
            }
        }
        operations.order_by(|planned| planned.at);
        operations
    }
}

fn drawn(rng: &mut Rng, (from, longer): (i64, u64)) -> Micros {
    Micros::whole(from + i64::try_from(rng.below(longer)).unwrap_or(0))
}

fn up_to(rng: &mut Rng, length: Micros) -> Micros {
    match u64::try_from(length.over(Micros::whole(1))) {
        Ok(micros @ 1..) => drawn(rng, (0, micros)),
        Ok(0) | Err(_) => Micros::ZERO,
    }
}
