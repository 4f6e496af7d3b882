//! ZAB: the atomic broadcast of ZooKeeper, with elections, synchronization and sessions.
//!
//! Implements what ZooKeeper 3.8 does, which differs from the paper (Junqueira, Reed and Serafini,
//! "Zab: High-performance broadcast for primary-backup systems") in the election: it selects a
//! leader with the latest history, so that no follower has to send its own.
//!
//! ```text
//!              LOOKING ------- a quorum of votes ------.
//!                 ^                                    v
//!                 |                          leader, or learner
//!   no quorum, or |                                    |
//!   no leader     |    DISCOVERY        a quorum accepts a new epoch
//!                 |    SYNCHRONIZATION  a quorum has the history of the leader
//!                 '--- BROADCAST        writes: PROPOSAL, ACK of a quorum, COMMIT
//! ```
//!
//! # What is implemented
//!
//! | what | class of ZooKeeper | where |
//! |---|---|---|
//! | Fast Leader Election | `FastLeaderElection`, `QuorumCnxManager` | `server/election`, `peers` |
//! | accepted and current epoch | `Leader.getEpochToPropose` | `server/discovery` |
//! | DIFF, TRUNC or SNAP | `LearnerHandler.syncFollower` | `state/sync` |
//! | NEWLEADER and UPTODATE | `Learner.syncWithLeader` | `server/learner` |
//! | proposals and commits | `Leader.propose`, `tryToCommit` | `server/broadcast` |
//! | sessions, ephemeral nodes | `SessionTrackerImpl` | `server/sessions` |
//! | local reads, `sync`, watches | `FinalRequestProcessor` | `server/clients` |
//! | the connection of a client | `ClientCnxn` | `client` |
//! | the API and the lock recipe, as [`Command`] | `ZooKeeperMain` | `client/commands` |
//!
//! A zxid such as `0x200000003` is written `2.3`: epoch 2, counter 3. A read returns what the
//! contacted server has, which can be old; writes are linearizable.
//!
//! # What is left out
//!
//! Reconfiguration, weights and groups of servers, access control, and transactions of several
//! operations. The size of the log on disk does not limit a DIFF. The packets of one
//! synchronization are one message. A path has at most 15 bytes, and data is a number. Sequential
//! nodes have no prefix and no children. `cas` is checked by the leader, where a client of
//! ZooKeeper reads the version first. A server whose last transaction is of a later epoch than its
//! current one starts, where ZooKeeper refuses to (`QuorumPeer.loadDataBase`).
//! `docs/reference/real-systems.md` lists all known differences.

mod admin;
mod client;
mod config;
mod facts;
pub mod invariants;
mod known_limits;
mod message;
pub mod mutants;
mod obstacles;
mod random;
mod recorded;
mod roles;
mod script;
mod server;
mod state;
mod stories;
mod topics;
mod waits;

pub use admin::Command;
pub use client::Connector;
pub(crate) use config::{LEFT_OUT, longest_session, session_bound, shortest_session};
pub use config::{SyncPolicy, ZabConfig};
pub use facts::Fact;
pub use message::{Message, Notification, PeerState, Sync, Vote};
pub use roles::{Alarm, ClientSettings, Ensemble, Port, Reconnect, ZabRole};
pub use server::{
    Clients, Connection, Election, Handler, HandlerStage, Leader, Learner, Peers, Sessions,
    Snapshots,
};
pub use server::{Phase, Role, Server};
pub use state::{Call, Delta, Durable, Initial, Outcome, Path, Zxid};
pub use state::{
    Change, CommittedLog, Entry, Log, Session, Snapshot, SyncDecision, SyncKind, Tree, Txn, Watch,
    WatchKind, Watched, Znode, decide,
};

use sim_engine::{
    Detail, DiskSpec, Duration, Invariant, InvariantInfo, Lexicon, Limit, Link, Meaning,
    MutantInfo, NodeList, NodeView, Protocol, Recorded, Setting, SetupError, Standing,
};

use crate::kit::{
    APPEND, CAS, ClientOptions, ClientTimes, Cx, EventOf, LOCKS, Only, Out, READ, Service,
    ServiceNode, WRITE,
};

/// The protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Zab;

/// A server or a client.
pub type ZabNode = ServiceNode<Server>;

impl Service for Server {
    type Config = ZabConfig;
    type Role = ZabRole;
    type Message = Message;
    type Port = Port;
    type Timer = Alarm;
    type Durable = Durable;
    type Command = Only<{ READ | WRITE | CAS | APPEND | LOCKS }>;
    type Admin = Command;
    type Fact = Fact;
    type Router = Connector;

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        let settings = cx.node_spec().role.client_settings();
        let give_up = settings.give_up.unwrap_or(cx.config().client_give_up);
        ClientOptions {
            // Requests are not repeated: the connection is reliable.
            times: ClientTimes { client_retry: give_up, client_give_up: give_up },
            contact: settings.contact.as_deref().and_then(|name| cx.node_list().find(name)),
            keeps_contact: settings.keeps_contact,
        }
    }

    fn boot(cx: &Cx<'_, Self>, durable: &Durable) -> Self {
        Self::boot(cx, durable)
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        self.step(cx, event, out);
    }

    fn wait(&self, cx: &Cx<'_, Self>, alarm: Alarm) -> Option<sim_engine::Wait> {
        self.wait(cx.config(), alarm)
    }

    fn reread(&mut self, durable: &Durable) {
        self.reread(durable);
    }

    fn standing(&self) -> Standing {
        self.standing()
    }

    fn view(&self) -> NodeView {
        self.view()
    }

    fn variables(&self, _: &NodeList<ZabRole>) -> Vec<sim_engine::Row> {
        Vec::from_iter(crate::values_row::values_row(self.tree.values()))
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        self.details()
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.meanings()
    }

    fn disk_view(durable: &Durable) -> Option<NodeView> {
        Some(Self::disk_view(durable))
    }
}

crate::compiled::compile!(Zab);

impl Protocol for Zab {
    type Node = ZabNode;

    const NAME: &'static str = "zab";
    const TITLE: &'static str = "ZooKeeper";
    const ABOUT: &'static str =
        "ZooKeeper: an ordered history of transactions, replicated by a leader";
    const LEXICON: Lexicon = Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Histories" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const REFUSALS: &'static [&'static str] = state::REFUSALS;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const ROLES: &'static [&'static str] =
        &["looking", "discovery", "synchronization", "leader", "follower", "observer", "client"];

    const RECORDED: &'static [Recorded] = &[recorded::ZOOKEEPER];
    const SPELLINGS: sim_engine::Spellings = config::SPELLINGS;
    const SETTINGS: &'static [Setting] = ZabConfig::SETTINGS;
    const STORIES: &'static [sim_engine::UsualStory] = stories::ALL;
    const EXTRAS: sim_engine::Extras = random::EXTRAS;
    /// Any fault that deposes leaders can leave a server with a later epoch than the next one.
    const STRICT: &'static [sim_engine::Strict] =
        &[sim_engine::Strict::under(&["duplicate", "clock-offset", "clock-step"])];

    fn invariants() -> Vec<Box<dyn Invariant<ZabNode>>> {
        invariants::all()
    }

    fn check(config: &ZabConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<ZabRole>, _: &[Durable]) -> Result<(), SetupError> {
        roles::check(node_list)
    }

    fn futile_settings(
        config: &ZabConfig,
        node_list: &NodeList<ZabRole>,
        link: &Link,
    ) -> Option<String> {
        if crate::kit::of_kind(node_list, "server").count() < 2 {
            return None;
        }
        crate::kit::time_bounds::always_expires("init_limit × tick_time", config.init_time(), link)
    }

    fn failure_timeout(config: &ZabConfig) -> Option<Duration> {
        Some(config.sync_time())
    }

    fn recovery_time(
        config: &ZabConfig,
        node_list: &NodeList<ZabRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::recovery_time(config, node_list, link, disk)
    }

    fn is_refusal(fact: &str, command: &str, reply: &str) -> bool {
        // A missing znode is a regular result of a read, and `NodeExists` is one of the recipes.
        let needs_parent = command.starts_with("lock ") || command.starts_with("create ");
        fact == "command-ignored" || (needs_parent && reply.contains("NoNode"))
    }

    fn subtitle(config: &ZabConfig) -> Vec<String> {
        let mut parts = vec![format!("tick {}", config.tick_time)];
        let wanted = config.session_timeout;
        if wanted != ZabConfig::default().session_timeout
            && let Some(bound) = config.session_bound(wanted)
        {
            parts.push(format!("session timeout {} ({bound})", config.granted(wanted)));
        }
        parts
    }
}
