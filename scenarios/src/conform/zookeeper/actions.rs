//! The actions of the driver: faults, and its own writes.

use partitura::internal::document::{Complaint, Path};
use protocols::zab::Zxid;
use reports::sort::Sort;
use serde_json::json;

use super::plan::{Plan, When};
use super::servers::{DRIVER, WRITE};
use crate::conform::driver::{members, target_links};
use crate::conform::micros::Micros;
use crate::conform::recording::DriverActionFile;
use crate::conform::words::count_in;

/// The client that writes as soon as a server serves again.
pub(super) const PROBE: &str = "driver-probe";
/// How long a killed process can keep its sockets.
const DYING: Micros = Micros::millis(18);
/// The actions that begin a phase.
const FAULTS: [&str; 8] = ["start", "restart", "kill", "pause", "resume", "cut", "heal", "command"];

impl Plan<'_> {
    pub(super) fn add_actions(&mut self) -> Result<(), Complaint> {
        for (index, action) in self.recording.file.faults.iter().enumerate() {
            let path = Path::root().key("faults").index(index);
            let is_played = match action.action.as_str() {
                "write" | "read" | "command" if self.clients.contains(&action.target.as_str()) => {
                    self.add_client_action(action)
                }
                // The set-up has the same result.
                _ if action.at < Micros::ZERO => true,
                "write" => self.add_writes(action),
                "read" => false,
                _ => self.add_fault(action, &path)?,
            };
            if !is_played {
                let DriverActionFile { action, target, details, .. } = action;
                self.not_played.push(format!("{action} {target}: {details}"));
            }
        }
        self.add_start_phases();
        self.actions.order_by(|(at, _)| *at);
        self.add_probe();
        Ok(())
    }

    fn add_fault(&mut self, action: &DriverActionFile, path: &Path) -> Result<bool, Complaint> {
        let Some(kind) = FAULTS.into_iter().find(|kind| *kind == action.action) else {
            let known = FAULTS.into_iter().chain(["write", "read"]);
            return Err(Complaint::unknown(&path.key("action"), "action", &action.action, known));
        };
        let when = When::Recorded(action.at);
        let says = |word| action.details.contains(word);
        if !kind.ends_with("start") {
            self.actions.push((action.at, kind));
        }
        if ["cut", "heal"].contains(&kind) {
            for links in target_links(action, &self.recording.names(), path)? {
                self.step(when, kind, &json!({"from": links.one, "to": links.other, "both": true}));
            }
            return Ok(true);
        }
        for name in members(self.recording, &action.target, path)? {
            let node = json!({"node": name});
            match kind {
                "start" | "restart" => self.add_start(&name, action.at),
                "kill" => self.step(
                    When::Within(action.at, DYING),
                    "crash",
                    &json!({"node": name, "of": "process"}),
                ),
                "pause" | "resume" => self.step(when, kind, &node),
                _ if says("disk full") => self.step(when, "full-disk", &node),
                _ if says("room on the disk") => self.step(when, "clear-disk", &node),
                _ if says("data directory") => {
                    self.has_wipe = true;
                    self.step(when, "wipe-disk", &node);
                }
                _ => return Ok(action.details.starts_with("nothing")),
            }
        }
        Ok(true)
    }

    /// Two threads of a real follower race: the acknowledgement of a transaction can overtake that
    /// of NEWLEADER, which the leader then never counts. A run loses the same acknowledgement.
    pub(super) fn add_overtaken_acks(&mut self) {
        let events = self.recording.file.events.iter();
        for ignored in events.filter(|event| event.event == "newleader-ack-ignored") {
            let mut words = ignored.details.split(' ');
            let Some(sender) = words.find_map(|word| word.strip_prefix("from=")) else { continue };
            let looking = self.events.iter().rfind(|seen| {
                seen.kind == "looking" && seen.source == sender && seen.at <= ignored.at
            });
            let Some(at) = looking.map(|seen| seen.at) else { continue };
            let ack = json!({"kind": "Ack", "from": sender, "count": 1});
            self.step(When::Recorded(at), "hold", &ack);
        }
    }

    /// A recording with clients omits the sessions in which the driver inspects the servers. They
    /// are transactions, so they decide between TRUNC and SNAP.
    pub(super) fn add_omitted_sessions(&mut self) {
        if self.counts_transactions() {
            return;
        }
        let events = self.events.clone();
        for led in events.iter().filter(|seen| seen.kind == "new-epoch" && seen.at >= Micros::ZERO)
        {
            let epoch = led.detail("epoch").and_then(|epoch| epoch.parse().ok());
            let syncs = events.iter().filter(|seen| seen.kind == "sync");
            let mut ends = syncs.filter_map(|seen| seen.detail("last")?.parse::<Zxid>().ok());
            if ends.any(|last| Some(last.epoch) == epoch && !last.is_new_epoch()) {
                let name = format!("{DRIVER}-{}", self.nodes.len());
                self.add_writer(When::Recorded(led.at), (&name, &led.source), 0);
            }
        }
    }

    /// Writes at a server: in a session of their own, unless the server can no longer open one.
    fn add_writes(&mut self, action: &DriverActionFile) -> bool {
        let when = When::Recorded(action.at);
        let text = &action.details;
        if !self.servers.contains(&action.target.as_str()) {
            return text.contains("until one succeeds");
        }
        // Other calls of the driver have no recorded results that could show their times.
        if !text.contains("create") {
            return false;
        }
        if text.contains("never acknowledged") && self.nodes.iter().any(|it| it["name"] == DRIVER) {
            for _ in 0..text.matches(" /").count().max(1) {
                self.command(when, DRIVER, WRITE);
            }
            return true;
        }
        let name = format!("{DRIVER}-{}", self.nodes.len());
        self.add_writer(when, (&name, &action.target), count_in(text));
        // The recording does not say whether the parent of the nodes had to be created.
        self.command(When::Maybe(action.at), &name, WRITE);
        self.command(when, &name, "close");
        true
    }

    fn add_writer(&mut self, when: When, (name, server): (&str, &str), writes: i64) {
        let settings = json!({"contact": server, "keeps_contact": true, "backoff": "150ms"});
        self.client(when, name, &settings);
        for _ in 0..writes {
            self.command(when, name, WRITE);
        }
    }

    fn add_probe(&mut self) {
        let file = &self.recording.file;
        let Some(done) = file.events.iter().find(|it| it.event == "first-write") else { return };
        let is_intact = |name: &&str| {
            let mut own = file.faults.iter().filter(|action| action.target == *name);
            !own.any(|action| (Micros::ZERO..done.at).contains(&action.at))
        };
        if let Some(server) = self.servers.iter().copied().find(is_intact) {
            // It does not try while the servers wait for a leader that is paused.
            let elected = self.events.iter().rfind(|it| it.kind == "leading" && it.at < done.at);
            let when = When::Recorded(elected.map_or(Micros::ZERO, |seen| seen.at));
            self.add_writer(when, (PROBE, server), 1);
            self.command(when, PROBE, "close");
        }
    }
}
