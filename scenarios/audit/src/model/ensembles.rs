//! ZooKeeper and etcd.

use protocols::raft::Raft;
use protocols::zab::Zab;
use serde_json::{Value, json};
use sim_engine::{Duration, Protocol, Spellings};

use super::{
    Client, Defaults, Model, Options, Pace, START_MARGIN, Unmodeled, WRITE_INTERVAL, greatest,
    longest,
};
use crate::deployment::{Role, System};

/// The servers elect a leader and synchronize with it, and then the client connects again.
const ZOOKEEPER_MARGIN: Duration = Duration::secs(4);
/// The client must still find the new leader and complete a write.
const ETCD_MARGIN: Duration = Duration::secs(2);

#[derive(Clone, Copy, Debug)]
pub(super) struct ZooKeeper;

impl Model for ZooKeeper {
    fn protocol(&self) -> &'static str {
        Zab::NAME
    }

    fn title(&self) -> &'static str {
        "ZooKeeper"
    }

    fn products(&self) -> &'static [&'static str] {
        &["ZooKeeper"]
    }

    fn followed_version(&self) -> [u32; 2] {
        [3, 8]
    }

    fn spellings(&self) -> Spellings {
        Zab::SPELLINGS
    }

    fn unmodeled(&self) -> Unmodeled {
        &[
            ("cnxTimeout", Some("5000")),
            ("electionAlg", Some("3")),
            ("forceSync", Some("yes")),
            ("group", None),
            ("leaderServes", Some("yes")),
            ("observerMasterPort", None),
            ("oraclePath", None),
            ("weight", Some("1")),
        ]
    }

    fn defaults_of_version(&self, _: &System, _: &Role) -> Defaults {
        &[]
    }

    fn timeouts(&self, _: &Role) -> Options {
        &["tickTime", "syncLimit"]
    }

    fn essentials(&self, role: &Role) -> Options {
        self.timeouts(role)
    }

    fn pace(&self, system: &System) -> Pace {
        let tick = longest(system, "tickTime");
        let reaction = tick.times(greatest(system, "syncLimit")) + tick + ZOOKEEPER_MARGIN;
        let retry = tick.times(greatest(system, "initLimit")) + reaction;
        Pace { start: START_MARGIN, period: tick, reaction, retry }
    }

    fn client(&self, client: &Client<'_>) -> Value {
        json!({"contact": client.guide, "keeps_contact": true, "backoff": WRITE_INTERVAL})
    }

    fn is_ensemble(&self) -> bool {
        true
    }

    /// It acknowledges only what a majority has stored.
    fn has_counters(&self) -> bool {
        false
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Etcd;

impl Model for Etcd {
    fn protocol(&self) -> &'static str {
        Raft::NAME
    }

    fn title(&self) -> &'static str {
        "etcd"
    }

    fn products(&self) -> &'static [&'static str] {
        &["etcd"]
    }

    fn followed_version(&self) -> [u32; 2] {
        [3, 4]
    }

    fn spellings(&self) -> Spellings {
        Raft::SPELLINGS
    }

    fn unmodeled(&self) -> Unmodeled {
        &[
            ("force-new-cluster", Some("false")),
            ("initial-election-tick-advance", Some("true")),
            ("unsafe-no-fsync", Some("false")),
        ]
    }

    fn defaults_of_version(&self, system: &System, _: &Role) -> Defaults {
        if system.is_before(&[3, 5]) { &[] } else { &[("pre-vote", "true")] }
    }

    fn timeouts(&self, _: &Role) -> Options {
        &["election-timeout"]
    }

    fn essentials(&self, _: &Role) -> Options {
        &["election-timeout", "heartbeat-interval"]
    }

    fn pace(&self, system: &System) -> Pace {
        // A random timeout is below twice the setting, and the first vote can be split.
        let reaction = longest(system, "election-timeout").times(4) + ETCD_MARGIN;
        let period = longest(system, "heartbeat-interval");
        Pace { start: START_MARGIN, period, reaction, retry: reaction }
    }

    fn client(&self, client: &Client<'_>) -> Value {
        json!({"contact": client.guide, "keeps_contact": true})
    }

    fn is_ensemble(&self) -> bool {
        true
    }

    fn observer(&self) -> &'static str {
        "learner"
    }

    fn config(&self) -> Value {
        json!({"profile": "etcd", "client_retry": WRITE_INTERVAL})
    }

    /// ZooKeeper needs no such step: it elects the last voter by itself.
    fn first_steps(&self, leader: &str) -> Vec<Value> {
        let fire = json!({"node": leader, "timer": "election"});
        vec![json!({"at": "1ms", "do": {"fire": fire}, "may_miss": true})]
    }
}
