//! The recorded clients: their servers, their commands, and the nodes that these presuppose.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::calls::{CONNECTION, Line, subject_of};
use super::plan::{Plan, SERVING, When};
use super::servers::DRIVER;
use crate::conform::micros::Micros;
use crate::conform::recording::DriverActionFile;
use crate::conform::words::length_after;

/// The interval of a call that a client repeats. The recording has a line when its result changes.
const POLL: Micros = Micros::millis(50);
/// Watches are set one after the other.
const WATCH_TAKES: Micros = Micros::millis(8);
/// An action and a line within this time are the same call.
const SAME_CALL: Micros = Micros::millis(30);
/// The session timeout of clients whose sessions are not the subject.
const LONG_SESSION: Micros = Micros::secs(40);

fn path_in(text: &str) -> Option<&str> {
    text.split(' ').find(|word| word.starts_with('/'))
}

impl Plan<'_> {
    fn issue(&mut self, at: Micros, client: &str, command: &str) {
        self.commands.push((at, client.to_owned(), command.to_owned()));
        self.command(When::Recorded(at), client, command);
    }

    fn server_in(&self, text: &str) -> Option<&str> {
        let mut words = text.split([' ', ',', ';', ':']);
        words.find_map(|word| self.servers.iter().copied().find(|name| *name == word))
    }

    /// Returns `false` if the action is not supported.
    pub(super) fn add_client_action(&mut self, action: &DriverActionFile) -> bool {
        let text = action.details.as_str();
        let commands = match (text.split_once("watch on each: "), self.server_in(text)) {
            (Some((_, list)), _) => self.watches(list),
            _ if text.contains("silen") => vec!["exists /driver".to_owned(), "mute".to_owned()],
            _ if text.starts_with("close") => vec!["close".to_owned()],
            (_, Some(server)) if action.action == "command" => vec![format!("connect -k {server}")],
            _ => self.values.commands(text),
        };
        let pace = if text.contains("watch on each") { WATCH_TAKES } else { Micros::ZERO };
        for (index, command) in (0..).zip(&commands) {
            self.issue(action.at + pace.times(index), &action.target, command);
        }
        !commands.is_empty()
    }

    /// Reads `data a,b; children c; persistent`: siblings of the first node that is written.
    fn watches(&self, list: &str) -> Vec<String> {
        let written = self.recording.file.faults.iter().find_map(|it| path_in(&it.details));
        let parent = written.and_then(|path| path.split('/').nth(1)).unwrap_or_default();
        let each = list.split("; ").flat_map(|group| {
            let (kind, names) = group.split_once(' ').unwrap_or((group, group));
            let verb = match kind {
                "data" => "get -w",
                "children" => "ls -w",
                "exists" => "exists -w",
                "persistent" => "addWatch",
                other => other,
            };
            names.split(',').map(move |name| format!("{verb} /{parent}/{name}"))
        });
        each.filter(|command| subject_of(command).is_some()).collect()
    }

    pub(super) fn add_clients(&mut self) {
        self.read_lines();
        for name in self.clients.clone() {
            let first = self.lines.iter().find(|line| line.seen.source == name);
            let opens = first.filter(|line| line.seen.details.starts_with("open a session"));
            let when = opens.map_or(When::ClientsStart, |line| When::Recorded(line.began()));
            self.client(when, name, &self.settings_of(name));
        }
        let (lines, given) = (self.lines.clone(), self.commands.clone());
        let mut polled: Vec<&Line> = Vec::new();
        for line in &lines {
            let is_given = given.iter().any(|(at, client, command)| {
                (*at - line.began()).max(line.began() - *at) < SAME_CALL
                    && *client == line.seen.source
                    && subject_of(command).as_ref() == Some(&line.subject)
            });
            if !is_given && !polled.iter().any(|it| it.continues(line)) && self.add_call(line) {
                polled.push(line);
            }
        }
        self.add_initial_nodes();
    }

    fn read_lines(&mut self) {
        for seen in self.events.iter().filter(|seen| seen.kind == "client-reply") {
            let mut seen = seen.clone();
            if let ([only], DRIVER) = (&self.clients[..], seen.source.as_str()) {
                seen.source = (*only).to_owned();
            }
            // A node that is created several times is a sequential one.
            if let Some((call, _)) = seen.details.split_once(" => ok")
                && call.starts_with("create")
                && self
                    .events
                    .iter()
                    .filter(|it| it.details.starts_with(&format!("{call} => ok")))
                    .count()
                    > 1
            {
                seen.details = seen.details.replace(" => ", "- => ");
            }
            match self.values.line(&seen).filter(|_| self.clients.contains(&seen.source.as_str())) {
                Some(line) => self.lines.push(line),
                None if seen.details.starts_with("outside resource") => {}
                None => self.not_played.push(format!("{}: {}", seen.source, seen.details)),
            }
        }
    }

    /// Returns `true` if the call is repeated until the end.
    fn add_call(&mut self, line: &Line) -> bool {
        let (client, at, via) = (&line.seen.source, line.began(), line.seen.detail("via"));
        if let Some(server) = via.filter(|_| !line.subject.starts_with("connect")) {
            self.issue(at, client, &format!("connect -k {server}"));
        }
        let is_polled = via.is_none() && (line.is_read() || line.has_result("NodeExists"));
        let repeat = json!({"every": POLL.in_file(), "times": (self.until() - at).over(POLL) + 2});
        for command in &line.commands {
            // A client that waits for an ephemeral node to go creates its own.
            let verb = if is_polled { "create -e" } else { "create" };
            self.issue(at, client, &command.replacen("create ", &format!("{verb} "), 1));
            if let Some((_, step)) = self.steps.last_mut().filter(|_| is_polled) {
                step["repeat"] = repeat.clone();
            }
        }
        is_polled
    }

    fn actions_of(&self, client: &str) -> impl Iterator<Item = &str> {
        let own = self.recording.file.faults.iter().filter(move |action| action.target == client);
        own.map(|action| action.details.as_str())
    }

    fn settings_of(&self, client: &str) -> Value {
        let lines = || self.lines.iter().filter(|line| line.seen.source == client);
        // A client library reconnects by itself; the driver names each connection of the others.
        let is_automatic = lines().any(|it| it.subject == CONNECTION && it.has_result("connected"))
            || self.actions_of(client).any(|text| text.contains("session timeout"));
        let named = self
            .actions_of(client)
            .find_map(|text| length_after(text, "timeout").or_else(|| length_after(text, "got")));
        let ended = || self.events.iter().filter(|seen| seen.detail("session") == Some(client));
        let logged = ended().find_map(|seen| seen.detail("timeout_ms")?.parse().ok());
        let is_subject = is_automatic || ended().next().is_some();
        let timeout = named.or(logged).or(self.option("session_timeout").filter(|_| is_subject));
        let library = self.recording.file.config.get("client").and_then(Value::as_str);
        json!({
            "contact": self.contact_of(client),
            "session_timeout": timeout.unwrap_or(LONG_SESSION).in_file(),
            "reconnect": if is_automatic { "automatic" } else { "manual" },
            "backoff": if library.is_some_and(|it| it.contains("Java")) { "1s" } else { "100ms" },
        })
    }

    /// The first server of a client. Recordings name it in different places.
    fn contact_of(&self, client: &str) -> Option<&str> {
        let (file, leader) = (&self.recording.file, self.recording.leader());
        let observed = |name: &str| self.server_in(file.observations.get(name)?.as_str()?);
        let first = self.lines.iter().find(|line| line.seen.source == client);
        let notes = self.recording.document.value["notes"].as_str().unwrap_or_default();
        let numbered = || {
            let number: usize = client.strip_prefix("observer")?.parse().ok()?;
            self.servers.get(number.checked_sub(1)?).copied()
        };
        observed(&format!("server_of_{client}"))
            .or_else(|| {
                self.actions_of(client).find_map(|it| self.server_in(it.split_once(" at ")?.1))
            })
            .or_else(|| self.server_in(first?.seen.detail("via")?))
            .or_else(numbered)
            .or_else(|| leader.filter(|_| client == "writer" || notes.contains("on the leader")))
            .or_else(|| observed("isolated").or_else(|| observed("lagging")))
            .or_else(|| self.servers.iter().copied().find(|name| Some(*name) != leader))
    }

    /// The paths in commands, and whether their first use shows that they existed.
    fn used_paths(&self) -> BTreeMap<String, bool> {
        let mut commands: Vec<_> = self.commands.iter().collect();
        commands.sort_by_key(|(at, ..)| *at);
        let mut paths = BTreeMap::new();
        for (_, _, command) in commands {
            let Some(path) = path_in(command) else { continue };
            for (end, _) in path.match_indices('/').skip(1) {
                paths.entry(path[..end].to_owned()).or_insert(true);
            }
            let first = self.lines.iter().find(|line| line.commands.contains(command));
            let is_absent = command.starts_with("create") && !command.contains(" -s ")
                || command.starts_with("exists -w")
                || first.is_some_and(|line| line.has_result("false") || line.has_result("NoNode"));
            paths.entry(path.to_owned()).or_insert(!is_absent);
        }
        paths
    }

    /// Creates the nodes that existed before the recording began.
    fn add_initial_nodes(&mut self) {
        let mut paths = self.used_paths();
        for seen in self.events.clone().iter().filter(|seen| seen.kind == "ephemeral-removed") {
            let (Some(path), Some(owner)) = (seen.detail("path"), seen.detail("session")) else {
                continue;
            };
            let has = |verb| self.commands.iter().any(|it| it.1 == owner && it.2.starts_with(verb));
            if has("lock")
                || !self.clients.contains(&owner)
                || paths.insert(path.into(), false) == Some(false)
            {
                continue;
            }
            let mut expired = self.events.iter().filter(|it| it.kind == "session-expired");
            // The driver closes the remaining sessions at the end.
            if !has("close") && !expired.any(|it| it.detail("session") == Some(owner)) {
                self.issue(seen.at, owner, "close");
            }
            self.command(When::ClientsStart, owner, &format!("create -e {path}"));
        }
        for (path, _) in paths.iter().filter(|(_, existed)| **existed) {
            // The initial data is what a client reads and no client writes.
            let reads = self.lines.iter().filter(|line| line.subject == format!("get {path}"));
            let mut values = reads.filter_map(|line| line.result.as_ref()?.parse::<i64>().ok());
            let is_set =
                |value: &i64| self.commands.iter().any(|it| it.2 == format!("set {path} {value}"));
            let value = values.find(|value| !is_set(value)).unwrap_or(-1);
            self.command(When::SetUp(SERVING), DRIVER, &format!("create {path} {value}"));
        }
    }
}
