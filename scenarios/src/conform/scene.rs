//! Converts a recording to a scenario with the same members, settings and driver actions. Their
//! times are set for each run.

use partitura::internal::document::{Complaint, Path, Problem};
use partitura::internal::run::{Prepared, prepare};
use serde_json::{Value, json};

use super::driver::EventKind;
use super::micros::Micros;
use super::recording::{MemberFile, Recording};
use super::replayed::is_flood;
use super::settings::role;
use super::stage::{AFTERWARDS, Stage};
use super::words::{Links, interval_in};
use crate::registry::shipped;

/// The median and the 99th percentile of the delays and disk syncs on one machine.
const NETWORK: (&str, &str) = ("1ms", "25ms");
const DISK: (&str, &str) = ("1ms", "12ms");
/// The delays of a recording that is played from the beginning, with its exact times.
const EXACT: (&str, &str) = ("100us", "400us");

/// The interval of writes that the driver sent as fast as it could.
const FLOOD_INTERVAL: Micros = Micros::millis(1);
/// The most repetitions of a command.
const REPEATS_MAX: i64 = 100_000;

/// The time of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cue {
    /// The first tick of a clock that ticks every `length` since `started`, as in the recording.
    Tick { started: Micros, length: Micros },
    /// The election of the recorded leader.
    Lead,
    /// The driver action with this index.
    DriverAction(usize),
    /// The inspection of a node at the end.
    End,
}

impl Stage<'_> {
    /// The prepared scenario.
    pub(super) fn prepared(&self, mutant: Option<&str>) -> Result<Prepared, Problem> {
        let table = self.recording.table;
        let mut node_list = self.members();
        let mut operations = Vec::new();
        for (index, client) in (1..).zip(self.driver.clients()) {
            node_list.push(client.node_spec(index, table));
            operations.push(client.sample(index, self.key));
        }
        let steps = self.steps_with_cues().into_iter().map(|(cue, step)| {
            // Each run sets the time.
            let mut step = json!({"at": "0us", "may_miss": true, "do": step});
            if let Some((every, times)) = self.repetition(cue) {
                step["repeat"] = json!({"every": every.in_file(), "times": times});
            }
            step
        });
        let (network, disk) = table.replay.map_or((NETWORK, DISK), |it| (EXACT, it.disk_sync));
        let scenario = json!({
            "format": 2,
            "name": "recorded",
            "family": "recorded",
            "title": self.recording.file.case,
            "lesson": "A simulated recording of a real system.",
            "systems": [{
                "name": table.system,
                "protocol": self.recording.protocol,
                "config": self.settings,
            }],
            "nodes": node_list,
            "network": {"delay": {"log-normal": {"median": network.0, "p99": network.1}}},
            "disk": {"sync": {"log-normal": {"median": disk.0, "p99": disk.1}}},
            // The end of each run is set with its times.
            "duration": if table.replay.is_some() { "7200s" } else { "1s" },
            "steps": steps.collect::<Vec<_>>(),
            "operations": operations,
        });
        let origin = format!("the scenario of {}", self.recording.file.case);
        prepare(&shipped().parse(&origin, &scenario.to_string())?, table.system, mutant)
    }

    /// The interval and the number of writes that continue until the end: `every 2 ms`.
    fn repetition(&self, cue: Cue) -> Option<(Micros, i64)> {
        let Cue::DriverAction(index) = cue else { return None };
        let action = &self.driver.actions[index];
        let EventKind::Command { words, .. } = &action.what else { return None };
        let every = interval_in(words).or_else(|| is_flood(words).then_some(FLOOD_INTERVAL))?;
        // `until 2 s after ...`: the driver ends the writes before its last action.
        let stop = self.driver.actions.last().filter(|it| {
            it.at > Micros::ZERO && words.contains(" until ") && words.contains(" s after ")
        });
        let last = stop.map_or(self.end(None) + AFTERWARDS, |it| it.at);
        Some((every, (last - action.at).over(every).clamp(2, REPEATS_MAX)))
    }

    fn members(&self) -> Vec<Value> {
        let table = self.recording.table;
        let names = self.recording.names();
        let member = |node: &MemberFile| {
            let name = node.name.as_str();
            let role = role(self.recording, node);
            let is_late = self.driver.starts_late(name);
            let disk = constant(&fill_disk(table.disk, names.len()));
            json!({"name": name, "role": role, "durable": disk, "late": is_late})
        };
        self.recording.file.nodes.iter().map(member).collect()
    }

    /// All steps in order, each with its time.
    pub(super) fn steps_with_cues(&self) -> Vec<(Cue, Value)> {
        let fire = |node: &str, timer: &str| json!({"fire": {"node": node, "timer": timer}});
        let recording = self.recording;
        let table = self.recording.table;
        let mut steps = Vec::new();
        if let Some((timer, option)) = table.ticks_by {
            let length = recording.file.config.get(option).and_then(Value::as_i64);
            let length = Micros::millis(length.unwrap_or(0));
            let started = recording.names().into_iter();
            let started = started.filter_map(|name| Some((name, self.started(name)?)));
            steps.extend(
                started.map(|(name, started)| (Cue::Tick { started, length }, fire(name, timer))),
            );
        }
        if let Some(leader) = recording.leader()
            && !self.elects_itself()
        {
            steps.push((Cue::Lead, fire(leader, table.leads_by)));
        }
        for (index, action) in self.driver.actions.iter().enumerate() {
            let own = self.step_actions(&action.what).into_iter();
            steps.extend(own.map(|step| (Cue::DriverAction(index), step)));
        }
        steps.extend(self.inspections().into_iter().map(|step| (Cue::End, step)));
        steps
    }

    /// The time of the first event of a node, if it is before the first fault.
    fn started(&self, name: &str) -> Option<Micros> {
        let mut events = self.recording.file.events.iter();
        let first = events.find(|event| event.source == name).map(|event| event.at);
        first.filter(|at| *at < Micros::ZERO)
    }

    fn step_actions(&self, what: &EventKind) -> Vec<Value> {
        let each = |fault: &str, links: &[Links]| {
            let step = |it: Links| json!({fault: {"from": it.one, "to": it.other, "both": true}});
            links.iter().flat_map(Links::singles).map(step).collect()
        };
        match what {
            EventKind::Start(node) => {
                vec![json!({"start": {"node": node}})]
            }
            EventKind::Kill(node) => vec![json!({"crash": {"node": node, "of": "process"}})],
            // The process may have been killed while it was paused.
            EventKind::Restart(node) => {
                vec![json!({"restart": {"node": node}}), json!({"release": {"to": node}})]
            }
            // On links, its kernel keeps the messages even if the sender closes the connection.
            EventKind::Pause(node) if self.recording.table.replay.is_some() => {
                vec![json!({"pause": {"node": node}})]
            }
            // Messages for a paused process wait in several sockets: their order is undefined when
            // it resumes.
            EventKind::Pause(node) => {
                vec![json!({"pause": {"node": node}}), json!({"hold": {"to": node}})]
            }
            EventKind::Resume(node) => {
                vec![json!({"resume": {"node": node}}), json!({"release": {"to": node}})]
            }
            EventKind::Cut(links) => each("cut", links),
            EventKind::Heal(links) if links.is_empty() => vec![json!({"heal": {}})],
            EventKind::Heal(links) => each("heal", links),
            EventKind::Command { node, words } => {
                let command = command(self.recording, words).unwrap_or_default();
                vec![json!({"admin": {"node": node, "command": command}})]
            }
        }
    }

    /// Checks that all admin commands are supported.
    pub(super) fn check_commands(&self) -> Result<(), Complaint> {
        for action in &self.driver.actions {
            let EventKind::Command { words, .. } = &action.what else { continue };
            if command(self.recording, words).is_none() {
                let path = Path::root().key("faults").index(action.index).key("details");
                let what = format!("unsupported command `{words}`");
                return Err(Complaint::new(&path, what));
            }
        }
        Ok(())
    }
}

/// Converts an admin command.
fn command(recording: &Recording, words: &str) -> Option<Value> {
    if let Some(replay) = recording.table.replay {
        return serde_json::from_str(&(replay.command)(words)?).ok();
    }
    let mut commands = recording.table.commands.iter();
    let (rest, template) =
        commands.find_map(|(begin, template)| Some((words.strip_prefix(begin)?, template)))?;
    let argument = rest.split_whitespace().next()?;
    recording.names().contains(&argument).then_some(())?;
    serde_json::from_str(&template.replace("{}", argument)).ok()
}

/// Replaces `{each:X}` by one X for each member.
fn fill_disk(template: &str, members: usize) -> String {
    let Some((before, rest)) = template.split_once("{each:") else { return template.to_owned() };
    let Some((one, after)) = rest.split_once('}') else { return template.to_owned() };
    format!("{before}{}{after}", vec![one; members].join(", "))
}

/// Parses a constant of the protocol's table, which is empty if the protocol has no such value.
pub(super) fn constant(text: &str) -> Value {
    if text.is_empty() {
        return Value::Null;
    }
    serde_json::from_str(text).expect("the constants in `RECORDED` are JSON")
}

/// Parses a template that is filled with words of a recording. Those can break its syntax, which
/// is invalid input and no bug, so the result is then `null`.
pub(super) fn read(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_default()
}
