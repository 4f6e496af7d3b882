//! Raft: a replicated log with a strong leader.
//!
//! Implements Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (the
//! paper), and Ongaro's dissertation. Facts have the names that etcd logs.
//!
//! ```text
//!                      times out,                 receives votes from
//!        starts up     starts election            a majority
//!            |        .---------------.  .------------------------.
//!            v        |               v  |                        v
//!        [Follower]---'            [Candidate]                 [Leader]
//!            ^  ^                     |   | ^                     |
//!            |  '---------------------'   '-' times out,          |
//!            |    discovers leader            new election        |
//!            '----------------------------------------------------'
//!                          discovers server with higher term
//! ```
//!
//! With PreVote a server first becomes a *pre-candidate*. It becomes a candidate only if a majority
//! would vote for it.
//!
//! # What is implemented
//!
//! Section numbers refer to the paper; after a `D`, to the dissertation.
//!
//! | what | from | where |
//! |---|---|---|
//! | elections, the election restriction | 5.2, 5.4.1 | `election` |
//! | PreVote; CheckQuorum; no vote during a leader's lease | D 9.6, 6.2, 4.2.3 | `election` |
//! | the consistency check; each rejection skips a whole term | 5.3 | `append`, `log` |
//! | probing, pipelining with a window, batches | 5.3 | `progress` |
//! | the commit rule of Figure 8 | 5.4.2 | `replication` |
//! | persist before reply; leader writes and sends in parallel | D 3.8, 10.2.1 | `durable` |
//! | leadership transfer | D 3.10 | `transfer` |
//! | one server at a time, with the correction of 2015 | D 4.1 | `reconfigure` |
//! | joint consensus; learners | D 4.2, 4.3 | `membership` |
//! | snapshots, compaction, InstallSnapshot in chunks | 7 | `install`, `snapshot` |
//! | sessions, exactly-once commands, sessions in snapshots | 8, D 6.3 | `machine` |
//! | reads: log, ReadIndex (also on followers), lease, local | 8, D 6.4 | `reads` |
//!
//! A server halts if a sync fails, because its persistent state is then unknown. In the paper's
//! [profile](Profile) a configuration takes effect when it is appended, and heartbeats are empty
//! AppendEntries. In etcd's profile it takes effect when it is applied, heartbeats are separate
//! messages without a log index, timeouts are whole ticks (`ticks`), and the facts are those that
//! etcd logs (`etcd`). It also has the rules of the etcd server (`stalls`, `member_checks`,
//! `new_cluster`).
//!
//! # What is left out
//!
//! Registration and expiry of sessions: a client chooses its session ID. A removed leader steps
//! down without a leadership transfer.

mod admin;
mod config;
pub(crate) mod facts;
pub(crate) mod invariants;
pub(crate) mod known_limits;
mod message;
pub mod mutants;
mod nodes;
mod random;
mod recorded;
mod roles;
mod script;
mod server;
mod spellings;
pub(crate) mod state;
mod stories;
mod topics;

pub(crate) use crate::kit::REFUSALS;
pub use crate::kit::{Machine, Record};
pub use admin::Admin;
pub use config::{Profile, RaftConfig, Reads};
pub use facts::{EtcdFact, Fact, LogEnd, StepDown, TransferPhase, Upkeep, VoteDecision};
pub use message::{
    AppendReply, AppendRequest, AppendResult, Heartbeat, HeartbeatReply, Message, ReadId,
    VoteReply, VoteRequest,
};
pub use roles::{Alarm, ClientSettings, RaftRole};
pub use server::{
    ClientReads, Configs, Leadership, Progress, ProgressState, ReadQueue, ReadRequest, Requester,
    Votes,
};
pub use server::{Role, Server};
pub use state::{Change, Delta, Durable, Entry, Initial, Log, Membership, Payload, Snapshot};
pub use state::{
    Chunk, ChunkReply, Incoming, LogStart, Tally, VoterCount, majority_index, majority_tally,
};

use sim_engine::{
    Detail, DiskSpec, Duration, Event, Exemption, Invariant, InvariantInfo, Lexicon, Limit, Link,
    Meaning, MutantInfo, Never, NodeList, NodeView, Operation, Protocol, Row, Setting, SetupError,
    Standing,
};

use crate::kit::{ClientOptions, ClientTimes, Cx, Out, Servers, Service, ServiceNode};

/// The protocol.
#[derive(Clone, Copy, Debug)]
pub struct Raft;

/// A node of a Raft run.
pub type RaftNode = ServiceNode<Server>;

impl Service for Server {
    type Config = RaftConfig;
    type Role = RaftRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Durable;
    type Command = Operation;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Servers;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        let RaftConfig { client_retry, client_give_up, .. } = *cx.config();
        let RaftRole::Client(own) = &cx.node_spec().role else {
            return ClientTimes { client_retry, client_give_up }.into();
        };
        ClientOptions {
            times: ClientTimes {
                client_retry: own.retry.unwrap_or(client_retry),
                client_give_up: own.give_up.unwrap_or(client_give_up),
            },
            contact: own.contact.as_deref().and_then(|name| cx.node_list().find(name)),
            keeps_contact: own.keeps_contact,
        }
    }

    fn wait(&self, cx: &Cx<'_, Self>, alarm: Alarm) -> Option<sim_engine::Wait> {
        self.wait(cx, alarm)
    }

    fn stream_timeout(config: &RaftConfig) -> Option<Duration> {
        config.stream_timeout()
    }

    fn boot(cx: &Cx<'_, Self>, durable: &Durable) -> Self {
        Self::boot(cx, durable)
    }

    fn step(&mut self, cx: &mut Cx<'_, Self>, event: Event<RaftNode>, out: &mut Out<Self>) {
        self.step(cx, event, out);
    }

    fn standing(&self) -> Standing {
        self.standing()
    }

    fn view(&self) -> NodeView {
        self.view()
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.meanings()
    }

    fn disk_view(durable: &Self::Durable) -> Option<NodeView> {
        Some(Self::disk_view(durable))
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        self.details()
    }

    fn variables(&self, nodes: &NodeList<RaftRole>) -> Vec<Row> {
        self.variables(nodes)
    }
}

crate::compiled::compile!(copyable Raft);

impl Protocol for Raft {
    type Node = RaftNode;

    const NAME: &'static str = "raft";
    const TITLE: &'static str = "Raft";
    const ABOUT: &'static str = "a replicated log with a strong leader";
    const LEXICON: Lexicon = Lexicon { epoch: "term", epoch_sign: "T", cells: "Logs" };
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO;
    const REFUSALS: &'static [&'static str] = REFUSALS;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL;
    const LIMITS: &'static [Limit] = known_limits::ALL;
    const FACTS: &'static [&'static str] = Fact::NAMES;
    const MESSAGES: &'static [&'static str] = Message::KINDS;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const ROLES: &'static [&'static str] =
        &["follower", "pre-candidate", "candidate", "leader", "client"];

    const RECORDED: &'static [sim_engine::Recorded] = &[recorded::ETCD];
    const SETTINGS: &'static [Setting] = RaftConfig::SETTINGS;
    const COMMANDS: &'static [&'static str] = random::COMMANDS;
    const EXTRAS: sim_engine::Extras = random::EXTRAS;
    const STORIES: &'static [sim_engine::UsualStory] = stories::ALL;
    const STRICT: &'static [sim_engine::Strict] = random::STRICT;
    const SPELLINGS: sim_engine::Spellings = spellings::ETCD;

    fn ignores_command(_: &RaftConfig, role: &str, _: &Admin) -> bool {
        role == "client"
    }

    fn invariants() -> Vec<Box<dyn Invariant<RaftNode>>> {
        invariants::all()
    }

    fn check(config: &RaftConfig) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<RaftRole>, durables: &[Durable]) -> Result<(), SetupError> {
        nodes::check(node_list, durables)
    }

    fn futile_settings(
        config: &RaftConfig,
        node_list: &NodeList<RaftRole>,
        link: &Link,
    ) -> Option<String> {
        if crate::kit::of_kind(node_list, "server").count() < 2 {
            return None;
        }
        crate::kit::time_bounds::always_expires(
            "election_timeout.max",
            config.election_timeout.max,
            link,
        )
    }

    fn failure_timeout(config: &RaftConfig) -> Option<Duration> {
        Some(config.election_timeout.max)
    }

    fn recovery_time(
        config: &RaftConfig,
        node_list: &NodeList<RaftRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::Timing::new(config, node_list, link, disk).recovery_time()
    }

    fn exemptions(config: &RaftConfig, _: &[&str]) -> Vec<Exemption> {
        random::exemptions(config)
    }

    fn is_refusal(fact: &str, _: &str, _: &str) -> bool {
        fact == "admin-refused"
    }

    fn subtitle(config: &RaftConfig) -> Vec<String> {
        let span = config.election_timeout;
        let timeout = if span.min == span.max {
            format!("election timeout {}", span.max)
        } else {
            format!("election timeout {}–{}", span.min.as_millis(), span.max)
        };
        let mut parts = vec![timeout];
        if config.pre_vote {
            parts.push("PreVote".to_owned());
        }
        if config.check_quorum {
            parts.push("CheckQuorum".to_owned());
        }
        parts
    }
}
