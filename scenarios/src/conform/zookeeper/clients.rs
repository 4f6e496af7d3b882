//! The recorded clients: their servers, their commands, and the nodes that these presuppose.

use serde_json::{Value, json};

use super::calls::{CONNECTION, Line, subject_of};
use super::plan::{Plan, When};
use super::servers::DRIVER;
use crate::conform::micros::Micros;
use crate::conform::recording::DriverActionFile;
use crate::conform::windows::GRAIN;
use crate::conform::words::length_after;

/// The interval of a call that a client repeats. The recording has a line when its result changes.
const POLL: Micros = Micros::millis(50);
/// Watches are set one after the other.
const WATCH_TAKES: Micros = Micros::millis(8);
/// An action and a line within this time are the same call.
const SAME_CALL: Micros = Micros::millis(30);
/// The first pause of kazoo. The protocol has the pauses of the Java client.
const OTHER_BACKOFF: &str = "100ms";
/// The session timeout of clients whose sessions are not the subject.
const LONG_SESSION: Micros = Micros::secs(40);

pub(super) fn path_in(text: &str) -> Option<&str> {
    text.split(' ').find(|word| word.starts_with('/'))
}

impl Plan<'_> {
    pub(super) fn issue(&mut self, at: Micros, client: &str, command: &str) {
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
                "persistent" => "addWatch -m PERSISTENT",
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
            if self.contact_of(name).is_none() {
                self.unplaced.push(self.nodes.len());
            }
            self.client(when, name, &self.settings_of(name));
        }
        let lines = self.lines.clone();
        let given = self.commands.clone();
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
            match self.values.line(&seen) {
                Some(line) if self.clients.contains(&seen.source.as_str()) => self.lines.push(line),
                _ if seen.details.starts_with("outside resource") => {}
                _ => self.not_played.push(format!("{}: {}", seen.source, seen.details)),
            }
        }
    }

    /// Returns `true` if the call is repeated until the end.
    fn add_call(&mut self, line: &Line) -> bool {
        let client = &line.seen.source;
        let at = self.begin_of(line);
        let via = line.seen.detail("via");
        if !line.subject.starts_with("connect")
            && let Some(server) = via
        {
            self.issue(at, client, &format!("connect -k {server}"));
        }
        let is_polled = via.is_none() && (line.is_read() || line.has_result("NodeExists"));
        let repeat = json!({"every": POLL.in_file(), "times": (self.until() - at).over(POLL) + 2});
        for command in &line.commands {
            // A client that waits for an ephemeral node to go creates its own.
            let is_ephemeral = is_polled || self.is_removed_with(client, command);
            let verb = if is_ephemeral { "create -e" } else { "create" };
            self.issue(at, client, &command.replacen("create ", &format!("{verb} "), 1));
            if is_polled && let Some((_, step)) = self.steps.last_mut() {
                step["repeat"] = repeat.clone();
            }
        }
        is_polled
    }

    /// When a call is issued. In a client that resumes, it races with the thread that notices the
    /// lost connection; a call that failed with that connection was first.
    fn begin_of(&self, line: &Line) -> Micros {
        let began = line.began();
        let actions = self.recording.file.faults.iter();
        let mut own = actions.filter(|action| action.target == line.seen.source);
        let resume = own.rfind(|action| action.action == "resume" && action.at <= line.seen.at);
        let is_racing = resume.is_some_and(|resume| began - resume.at < GRAIN);
        if !is_racing || !line.has_result("ConnectionLoss") {
            return began;
        }
        own.rfind(|action| action.action == "pause").map_or(began, |pause| pause.at + GRAIN)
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
        let configured = if is_subject { self.option("session_timeout") } else { None };
        let timeout = named.or(logged).or(configured);
        let library = self.recording.file.config.get("client").and_then(Value::as_str);
        let is_java = library.is_some_and(|name| name.contains("Java"));
        json!({
            "contact": self.contact_of(client),
            "session_timeout": timeout.unwrap_or(LONG_SESSION).in_file(),
            "reconnect": if is_automatic { "automatic" } else { "manual" },
            "backoff": (!is_java).then_some(OTHER_BACKOFF),
        })
    }

    /// The first server of a client, if the recording names it in one of its usual places.
    fn contact_of(&self, client: &str) -> Option<&str> {
        let observed = || {
            let server = self.recording.file.observations.get(&format!("server_of_{client}"))?;
            self.server_in(server.as_str()?)
        };
        let commanded =
            || self.actions_of(client).find_map(|text| self.server_in(text.split_once(" at ")?.1));
        let asked = || {
            let first = self.lines.iter().find(|line| line.seen.source == client)?;
            self.server_in(first.seen.detail("via")?)
        };
        let numbered = || {
            let number: usize = client.strip_prefix("observer")?.parse().ok()?;
            self.servers.get(number.checked_sub(1)?).copied()
        };
        observed().or_else(commanded).or_else(asked).or_else(numbered)
    }
}
