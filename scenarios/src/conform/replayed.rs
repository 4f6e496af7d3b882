//! The results of a recording that is played from its beginning: replies, the texts of events, lost
//! writes, and the roles at the end.

use std::collections::BTreeSet;

use reports::sort::Sort;
use serde_json::{Value, json};
use sim_engine::Replay;

use super::driver::{DriverAction, EventKind};
use super::edges::TOLERANCE;
use super::losses::{share, simulated_share};
use super::micros::Micros;
use super::observed::{Observed, Seen};
use super::recording::{DriverActionFile, Recording};
use super::results::{ResultLine, one_of};
use super::scene::read;
use super::stage::Stage;
use super::words::interval_in;

/// A change in the replies to a client that writes continuously.
const CLIENT_REPLY: &str = "client-reply";
/// The result of the inspection of a node.
const STATE: &str = "state";
const LOST: &str = "acknowledged writes lost";
const OK: &str = "\"OK\"";

/// True for writes without a number and without pauses.
pub(super) fn is_flood(words: &str) -> bool {
    (words.contains("pipelined") || words.contains("full speed")) && !words.contains("..")
}

/// True if a node was killed or paused while it received writes. It may have sent the last one to
/// only some of its peers. Steps of a run are atomic, so random IDs stand for this difference.
pub(super) fn stops_within_write(recording: &Recording) -> bool {
    let actions = || recording.file.faults.iter();
    let is_endless = |words| interval_in(words).is_some() || is_flood(words);
    actions().filter(|it| it.action == "write" && is_endless(&it.details)).any(|write| {
        actions().any(|it| it.target == write.target && ["kill", "pause"].contains(&&*it.action))
    })
}

/// The commands of an action such as `CLUSTER KEYSLOT for 36 keys`. Only the replies list them.
pub(super) fn listed_commands(recording: &Recording, action: &DriverActionFile) -> Vec<EventKind> {
    let name = action.details.split(" for ").next().unwrap_or_default();
    let events = recording.file.events.iter().filter(|it| it.at >= action.at);
    let commands = events.filter_map(|it| Some(it.details.split_once(" => ")?.0));
    let command =
        |words: &str| EventKind::Command { node: action.target.clone(), words: words.to_owned() };
    commands.filter(|words| words.starts_with(name)).map(command).collect()
}

/// The driver waits for each reply. `MIGRATE` involves a second node, but the next action can have
/// the same time in whole milliseconds.
pub(super) fn await_migrations(actions: &mut [DriverAction]) {
    let mut idle_at = None;
    for action in actions {
        action.at = idle_at.map_or(action.at, |at| action.at.max(at));
        if is_migration(action) {
            idle_at = Some(action.at + Micros::millis(1));
        }
    }
}

fn is_migration(action: &DriverAction) -> bool {
    matches!(&action.what, EventKind::Command { words, .. } if words.starts_with("MIGRATE"))
}

/// The first reply to a command from this time on.
fn reply_to<'o>(words: &str, observed: &'o Observed, from: Micros) -> Option<&'o Seen> {
    let start = format!("{words} => ");
    let mut replies = observed.events.iter().filter(|seen| seen.kind == "reply" && seen.at >= from);
    replies.find(|reply| reply_text(reply).starts_with(&start))
}

impl Stage<'_> {
    /// The time of the first `MIGRATE` of a run whose reply is missing, differs from the recorded
    /// one, or arrives after the next action. The driver read each reply before its next command;
    /// a run sends it in any case, such as `SETSLOT NODE` after a failed `MIGRATE`.
    pub(super) fn unconfirmed_migration(
        &self,
        recorded: &Observed,
        run: &Observed,
    ) -> Option<Micros> {
        let mut actions = self.driver.actions.iter().zip(run.actions.windows(2));
        actions.find_map(|(action, times)| {
            let EventKind::Command { words, .. } = &action.what else { return None };
            let is_confirmed = || {
                let Some(reply) = reply_to(words, run, times[0]) else { return false };
                // A recording omits the replies during its setup, all of which were successes.
                let is_expected = match reply_to(words, recorded, Micros::ZERO) {
                    Some(expected) => reply_text(expected) == reply_text(reply),
                    None => reply_text(reply).ends_with(OK),
                };
                is_expected && reply.at <= times[1]
            };
            (is_migration(action) && !is_confirmed()).then_some(times[0])
        })
    }

    /// The steps that inspect all nodes, for each series of writes.
    pub(super) fn inspections(&self) -> Vec<Value> {
        let Some(replay) = self.recording.table.replay else { return Vec::new() };
        let writes = self.recording.file.faults.iter().filter(|action| action.action == "write");
        let is_series =
            |words: &&str| words.contains("..") || words.contains("<i") || is_flood(words);
        let series = writes.map(|action| action.details.as_str()).filter(is_series);
        let mut commands: Vec<Value> = Vec::new();
        for command in series.map(|words| read(&(replay.inspect)(words))) {
            commands.retain(|earlier| *earlier != command);
            commands.push(command);
        }
        if commands.is_empty() {
            commands.push(read(&(replay.inspect)("")));
        }
        let names = self.recording.names();
        let steps = commands.iter().flat_map(|command| {
            names.iter().map(move |node| json!({"admin": {"node": node, "command": command}}))
        });
        steps.collect()
    }

    /// The time of the last snapshot: the recording lasted at least as long.
    pub(super) fn last_snapshot(&self) -> Option<Micros> {
        self.recording.table.replay?;
        let snapshots = self.recording.file.observations.get("snapshots")?.as_array()?;
        snapshots.iter().filter_map(|snapshot| time(&snapshot["t_ms"])).max()
    }
}

impl Observed {
    /// Adds what a recording states about writes and final roles.
    pub(super) fn with_recorded_writes(mut self, recording: &Recording) -> Self {
        if recording.table.replay.is_none() {
            return self;
        }
        self.align_with_commands(recording);
        let observation = |name: &str| recording.file.observations.get(name);
        let entries = |name| observation(name).and_then(Value::as_object).into_iter().flatten();
        let number = |name| observation(name).and_then(Value::as_u64);
        if let Some((acked, lost)) = number("acked").zip(number("lost")) {
            self.results.insert(LOST.to_owned(), share(lost, acked));
            self.compared.extend(["acked", "lost"]);
        }
        let tables = ["final_roles", "client_errors"].into_iter();
        self.compared.extend(tables.filter(|name| observation(name).is_some_and(Value::is_object)));
        for (node, role) in entries("final_roles") {
            let role = role.as_str().and_then(|role| own_role(recording, node, role));
            self.results.extend(role.map(|role| (final_role(node), role)));
        }
        let events = self.take(CLIENT_REPLY);
        let replies = events.iter().map(|seen| (seen.at, after(seen, " => ")));
        let errors = entries("client_errors").filter(|(error, _)| !error.starts_with("EXC"));
        let errors = errors.filter_map(|(error, when)| {
            Some((time(&when["first_ms"])?, format!("\"(error) {error}\"")))
        });
        self.add_changes(replies.chain(errors).collect());
        self
    }

    /// Replaces the facts about writes and inspections by what a recording states about them.
    pub(super) fn with_simulated_writes(mut self, recording: &Recording) -> Self {
        if recording.table.replay.is_none() {
            return self;
        }
        let states = self.take(STATE);
        let mut writes = self.take(CLIENT_REPLY);
        let end = states.first().map(|state| state.at);
        writes.retain(|seen| Some(seen.at) <= end);
        let acked = recording.file.observations.get("acked").and_then(Value::as_u64);
        self.results.insert(LOST.to_owned(), simulated_share(&states, &writes, acked));
        let last = states.last().and_then(|state| state.detail("series"));
        writes.retain(|seen| seen.detail("series") == last);
        for node in recording.names() {
            let state = states.iter().find(|state| state.source == node);
            let role = state.map_or_else(|| "down".to_owned(), |state| after(state, "role="));
            self.results.insert(final_role(node), role);
        }
        let file = &recording.file;
        if file.observations.contains_key("client_errors")
            || file.events.iter().any(|event| event.event == CLIENT_REPLY)
        {
            self.add_changes(writes.iter().map(|seen| (seen.at, after(seen, "reply="))).collect());
        }
        self.events.shrink_to_fit();
        self
    }

    /// An event can appear before the command that caused it: logs round times down, and the
    /// driver can note a command late.
    fn align_with_commands(&mut self, recording: &Recording) {
        for command in recording.file.faults.iter().filter(|action| action.action == "command") {
            let before = command.at - TOLERANCE - TOLERANCE..command.at;
            let own = self.events.iter_mut().filter(|seen| seen.source == command.target);
            for seen in own.filter(|seen| seen.kind != "reply" && before.contains(&seen.at)) {
                seen.at = command.at;
            }
        }
    }

    fn take(&mut self, kind: &str) -> Vec<Seen> {
        self.events.extract_if(.., |seen| seen.kind == kind).collect()
    }

    /// Adds the replies that differ from the one before. A lost connection is no reply.
    fn add_changes(&mut self, mut replies: Vec<(Micros, String)>) {
        replies.retain(|(_, reply)| reply == OK || reply.starts_with("\"(error)"));
        replies.order_by(|(at, _)| *at);
        replies.dedup_by(|next, last| next.1 == last.1);
        for (at, details) in replies.into_iter().skip_while(|(_, reply)| reply == OK) {
            self.events.push(Seen { at, source: "driver".to_owned(), kind: CLIENT_REPLY, details });
        }
        self.events.order_by(|seen| seen.at);
    }
}

/// A time in an observation, if it is within an hour of the first fault.
fn time(value: &Value) -> Option<Micros> {
    value.to_string().parse().ok().filter(|at| *at <= Micros::secs(3_600))
}

fn after(seen: &Seen, mark: &str) -> String {
    seen.details.split_once(mark).map_or("", |(_, rest)| rest).to_owned()
}

/// Some roles are the view of another node. Its flags `pfail` and `fail` say that a killed node is
/// down, and nothing about the state of one that is cut off or paused.
fn own_role(recording: &Recording, node: &str, role: &str) -> Option<String> {
    if !role.split(", ").any(|flag| ["pfail", "fail"].contains(&flag)) {
        return Some(role.replace(", ", ","));
    }
    let mut own = recording.file.faults.iter().filter(|action| action.target == node);
    let last =
        own.rfind(|action| ["kill", "start", "restart"].contains(&action.action.as_str()))?;
    (last.action == "kill").then(|| "down".to_owned())
}

fn final_role(node: &str) -> String {
    format!("{node} at the end")
}

/// Compares all results.
pub(super) fn results(recorded: &Observed, runs: &[Observed], replay: &Replay) -> Vec<ResultLine> {
    let details = replay.details.iter().map(|(kind, detail)| {
        let what = format!("{detail} of {kind}");
        one_of(&what, recorded, runs, |seen| Some(details(seen, kind, detail)))
    });
    let replies =
        [("replies", "reply"), ("replies to the writer", CLIENT_REPLY)].map(|(what, kind)| {
            one_of(what, recorded, runs, |seen| {
                // Some recordings omit the replies to commands.
                Some(replies(seen, kind)).filter(|all| kind == CLIENT_REPLY || !all.is_empty())
            })
        });
    details.chain(replies).chain(texts(recorded, runs, replay)).collect()
}

/// The values of a detail, in the order of the events.
fn details(observed: &Observed, kind: &str, detail: &str) -> String {
    let own = observed.since_fault().filter(|seen| seen.kind == kind);
    let values = own.filter_map(|seen| seen.detail(detail)).filter(|value| *value != "none");
    values.collect::<Vec<_>>().join(" ")
}

/// The replies of one node after the other, without the time that they took.
fn replies(observed: &Observed, kind: &str) -> String {
    let mut own: Vec<&Seen> = observed.since_fault().filter(|seen| seen.kind == kind).collect();
    own.order_by(|seen| &seen.source);
    let text = own.into_iter().map(reply_text);
    text.collect::<Vec<_>>().join("; ")
}

fn reply_text(reply: &Seen) -> String {
    let text = reply.details.split(" took_ms=").next().unwrap_or_default();
    normalized(text.strip_prefix("text=").unwrap_or(text))
}

/// Some recordings list the replies to both commands of `ASKING; GET x`, others only the last one.
/// The order of listed keys is undefined. Simulated nodes have names, but no ports.
fn normalized(text: &str) -> String {
    if let Some((command, address)) = text.split_once(" => [")
        && command.to_uppercase().contains("GET-MASTER-ADDR")
    {
        return format!("{command} => {}", address.split('"').nth(1).unwrap_or_default());
    }
    if let Some((command, list)) = text.split_once(" => ").filter(|it| it.0.contains("GETKEYS")) {
        let keys: BTreeSet<&str> = list.split('"').skip(1).step_by(2).collect();
        return format!("{command} => {keys:?}");
    }
    match text.strip_suffix(']').and_then(|text| text.split_once(" => [\"OK\", ")) {
        Some((commands, last)) if commands.contains("; ") => format!("{commands} => {last}"),
        _ => text.to_owned(),
    }
}

/// Each recorded text of an event must occur in a run, letter for letter.
fn texts(recorded: &Observed, runs: &[Observed], replay: &Replay) -> Vec<ResultLine> {
    fn of<'o>(all: &'o [Observed], kind: &str) -> BTreeSet<&'o str> {
        let events = all.iter().flat_map(|one| &one.events).filter(|seen| seen.kind == kind);
        events.map(|seen| seen.details.as_str()).collect()
    }
    let kinds: BTreeSet<&str> = recorded.events.iter().map(|seen| seen.kind).collect();
    let line = |kind: &str| {
        let wanted = of(std::slice::from_ref(recorded), kind);
        let simulated = of(runs, kind);
        let missing = wanted.difference(&simulated).next();
        ResultLine {
            what: format!("text of {kind}"),
            recorded: missing.or(wanted.first()).map(ToString::to_string).unwrap_or_default(),
            simulated: simulated.iter().map(ToString::to_string).collect(),
            ok: missing.is_none(),
        }
    };
    kinds.into_iter().filter(|kind| (replay.is_verbatim)(kind)).map(line).collect()
}
