//! The servers, and their state at the first fault.

use protocols::zab::Zxid;
use serde_json::json;

use super::plan::{Plan, SERVING, When};
use crate::conform::micros::Micros;

/// When the servers start that would otherwise win the first election.
const LATER: Micros = Micros::millis(600);
/// When the writes begin that ended just before the first fault.
const BEFORE_FAULT: Micros = Micros::millis(-40);
/// The most transactions of the set-up.
pub(super) const HISTORY_MAX: u64 = 2_000;
/// The client whose session is open from the set-up on.
pub(super) const DRIVER: &str = "driver";
/// A write of the driver. It takes a zxid even if the node exists.
pub(super) const WRITE: &str = "create /driver";

impl Plan<'_> {
    /// The last zxid at the first fault: from a status, or else from the first synchronization.
    fn initial_zxid(&self) -> Zxid {
        let status: Option<Zxid> = self.recording.leader().and_then(|leader| {
            self.recording.file.observations.get("before")?[leader]["zxid"].as_str()?.parse().ok()
        });
        let synchronized = || {
            let sync = self.events.iter().find(|it| it.kind == "sync" && it.at >= Micros::ZERO)?;
            let mut actions = self.recording.file.faults.iter();
            let has_written = actions.any(|it| it.action == "write" && it.at >= Micros::ZERO);
            sync.detail(if has_written { "peer" } else { "last" })?.parse().ok()
        };
        let led = self.events.iter().rfind(|it| it.kind == "new-epoch" && it.at < Micros::ZERO);
        let led = led.and_then(|seen| seen.detail("zxid")?.parse().ok());
        status.or_else(synchronized).max(led).unwrap_or_default().max(Zxid::new(1, 0))
    }

    /// The counter at which epochs begin in a test of its overflow.
    pub(super) fn initial_counter(&self) -> u64 {
        let mut options = self.recording.file.config.iter();
        let value = options.find(|(name, _)| name.ends_with("initialZxid")).and_then(|(_, it)| {
            let text = || Some(it.as_str()?.parse::<Zxid>().ok()?.counter);
            it.as_u64().or_else(text)
        });
        value.unwrap_or(0) & Zxid::COUNTER_MAX
    }

    /// True if the recording names all transactions. Those with clients omit some sessions.
    pub(super) fn counts_transactions(&self) -> bool {
        self.clients.is_empty()
    }

    pub(super) fn add_servers(&mut self) {
        let leader = self.recording.leader();
        let zxid = self.initial_zxid();
        let file = &self.recording.file;
        let mut start = Micros::ZERO;
        for node in file.nodes.iter().filter(|node| node.role.as_deref() != Some("client")) {
            let name = node.name.as_str();
            let first = file.faults.iter().find(|action| action.target == name);
            let joins =
                first.is_some_and(|it| it.action.ends_with("start") && it.at >= Micros::ZERO);
            let runs = leader.is_some() && !joins;
            let leads = leader == Some(name);
            // The longest history wins the election; without any, the highest id that runs.
            let log = (runs && zxid.epoch > 1)
                .then(|| format!("{0}.1-{0}.{1}", zxid.epoch - 1, 1 + u8::from(leads)));
            // With dynamic reconfiguration the others do not accept a new server as a voter.
            let is_unknown = joins && file.config.get("reconfigEnabled") == Some(&json!(true));
            let observes = is_unknown || node.role.as_deref() == Some("observer");
            let role = json!({if observes { "observer" } else { "server" }: {}});
            let durable = json!({"log": log.as_slice()});
            self.nodes.push(json!({"name": name, "role": role, "durable": durable, "late": true}));
            if runs {
                self.step(When::SetUp(start), "start", &json!({"node": name}));
            }
            if leads && log.is_none() {
                start = LATER;
            }
        }
        if let Some(leader) = leader {
            self.add_history(leader, zxid.counter.saturating_sub(self.initial_counter()));
        }
    }

    /// Writes the transactions of the epoch so far. The first one opens the session of the driver.
    fn add_history(&mut self, leader: &str, transactions: u64) {
        let mut writes = self.recording.file.faults.iter().filter(|it| it.action == "write");
        let is_recent = writes.any(|it| it.at < Micros::ZERO && it.target == leader);
        let transactions = match transactions {
            _ if !self.counts_transactions() => 1,
            0 if is_recent => 2,
            0 => return,
            recorded => recorded.min(HISTORY_MAX),
        };
        self.client(
            When::SetUp(SERVING),
            DRIVER,
            &json!({"contact": leader, "session_timeout": "40s"}),
        );
        let when = if is_recent { When::Recorded(BEFORE_FAULT) } else { When::SetUp(SERVING) };
        for _ in 1..transactions {
            self.command(when, DRIVER, WRITE);
        }
    }
}
