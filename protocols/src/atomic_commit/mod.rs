//! Atomic commit: all participants of a transaction commit it, or none does. The protocols
//! `two-phase-commit` and `three-phase-commit` share their parts.
//!
//! Two phases from Gray, "Notes on Data Base Operating Systems", and Mohan, Lindsay and Obermarck,
//! "Transaction Management in the R* Distributed Database Management System" (presumptions); the
//! properties and cooperative termination from Bernstein, Hadzilacos and Goodman, chapter 7; the
//! last agent from Gray and Reuter, "Transaction Processing", and Samaras, Britton, Citron and
//! Mohan, "Two-Phase Commit Optimizations in a Commercial Distributed Environment" (1995); three
//! phases from Skeen, "Nonblocking Commit Protocols" (1981) and "A Quorum-Based Commit Protocol"
//! (1982).
//!
//! ```text
//! coordinator                 participant
//!   |  PREPARE                  |  locks, PREPARED to disk
//!   |-------------------------->|
//!   |                      yes  |  in doubt from here on
//!   |<--------------------------|
//!   |  COMMIT to disk: decided  |
//!   |-------------------------->|  COMMITTED to disk, locks released
//!   |                      ack  |
//!   |<--------------------------|  END: the record may be dropped
//! ```
//!
//! ```text
//! coordinator                 last agent
//!   |  (all others vote yes)    |
//!   |  PREPARED to disk         |
//!   |  DECIDE                   |  locks
//!   |-------------------------->|  COMMITTED to disk: decided, locks released
//!   |                   COMMIT  |
//!   |<--------------------------|
//! ```
//!
//! # What is implemented
//!
//! - Logs with forced and lazy records; presumed nothing, presumed abort and presumed commit; the
//!   read-only vote.
//! - The last agent (`last_agent`): once all others have voted yes the coordinator logs its own
//!   PREPARED and leaves the decision to the last participant that makes changes. That participant
//!   executes its part and commits in one forced record. If it is the only participant, this takes
//!   one phase and the coordinator writes nothing. The coordinator's record of the decision is
//!   lazy: until it is on disk, PREPARED is, and the last agent still has the decision.
//! - Locks from the vote to the decision, a wait-for graph at the coordinator, and the abort of the
//!   youngest transaction in a deadlock.
//! - Participants in doubt send inquiries to the coordinator, its backups and, with cooperative
//!   termination, each other.
//! - Three phases: Skeen's termination protocol by the first participant that is up, the popular
//!   variant in which each participant decides by its own timeout, and quorums.
//! - The phase in which locks are taken (`lock_phase`) is independent of the termination protocol.
//! - At the end of a run the client history is checked: transactions and reads of one account are
//!   linearizable ([`Bank`](history_checkers::Model::Bank)), since locks are held from the vote
//!   to the decision and reads wait for them.
//! - A node halts after a failed sync. A restarted coordinator starts no request that was first
//!   sent to an earlier incarnation: the request may be a copy.
//!
//! # Scenarios
//!
//! - All vote yes; one votes no; a vote is lost: `txn2-commit-and-abort`, `@vote-lost`.
//! - The coordinator fails with the decision on its disk only; before that:
//!   `txn2-coordinator-crash-blocks-locks`, `@before-the-decision`.
//! - Each point at which the coordinator can fail, in order:
//!   `txn2-coordinator-crash@before-begin`, `@after-begin`, `@some-prepares`,
//!   `@before-the-force`, `@after-the-force`, without variant (some decisions are sent),
//!   `@all-decisions`.
//! - Each point at which a participant can fail, in order:
//!   `txn2-participant-crash@before-the-vote`, `@before-its-yes`, without variant (after its
//!   yes), `@after-the-decision`, `@before-its-ack`.
//! - One participant has the decision, with and without cooperative termination:
//!   `txn2-backup-coordinator-decides@cooperative`, `@alone`.
//! - Two of three have the decision; the third and the coordinator fail:
//!   `txn2-backup-coordinator-decides`.
//! - The only participant with the decision fails with the coordinator; a guess is wrong:
//!   `txn2-sole-informed-crash-blocks`, `@guess`.
//! - An administrator ends the doubt of a participant: `txn2-heuristic-rollback`.
//! - PREPARE does not arrive; arrives late: `txn2-backup-coordinator-decides@never-prepared`,
//!   `@late-prepare`.
//! - A lost acknowledgement: `txn2-participant-crash@lost-ack`.
//! - An inquiry after the coordinator has forgotten: `txn2-participant-crash@presumed-abort`.
//! - No record at all; the collecting record: `txn2-coordinator-crash@presumed-abort`,
//!   `@presumed-commit`.
//! - The last agent commits; aborts; is the only participant: `txn2-last-agent`, `@cannot`,
//!   `@single-participant`.
//! - It fails before its decision, after it; its reply is lost:
//!   `txn2-last-agent@fails-before-deciding`, `@fails-after-deciding`, `@answer-lost`.
//! - The coordinator fails, or does not wait for the last agent:
//!   `txn2-last-agent@coordinator-crash`, `@impatient`.
//! - Two transfers deadlock, with one coordinator, with two: `txn2-deadlock`,
//!   `@two-coordinators`.
//! - One half of a transfer is done; one is refused: `txn2-cross-shard-transfer`, `@refused`.
//! - Three phases with a no; with locks before the vote: `txn3-commit-and-cheap-abort`,
//!   `@skeen`.
//! - Three phases, the coordinator fails after and before PRE-COMMIT: `txn3-coordinator-crash`,
//!   `@before-pre-commit`.
//! - It fails after it has sent PRE-COMMIT to one participant, and all decide by their timeouts;
//!   with Skeen's termination: `txn3-coordinator-crash-diverges`, `@skeen`.
//! - It fails together with the only pre-committed participant; the participant that takes over
//!   fails, too: `txn3-double-crash-unblocked`, `@second-crash`.
//! - Votes that do not bind under Skeen's termination:
//!   `txn3-double-crash-unblocked@late-locks`.
//! - A partition after an abort that some do not receive; with quorums:
//!   `txn3-partition-diverges`, `@quorum-commits`.
//! - Pre-committed on one side, uncertain on the other; with quorums:
//!   `txn3-partition-diverges@skeen`, `@quorum`.
//! - A pause longer than a timeout; in Skeen's protocol:
//!   `txn3-partition-diverges@paused-participant`, `@paused-participant-skeen`.
//!
//! # What is left out
//!
//! Trees of coordinators, checkpoints of logs (participants remember every outcome), shared locks
//! for reads, and recovery after all participants of three-phase commit have failed, which requires
//! finding out which of them failed last: the transaction stays in doubt. A participant does not
//! report a heuristic decision to its coordinator, as XA does with `XA_HEURRB` and `XA_HEURCOM`.

mod client;
mod config;
mod coordinator;
mod details;
mod directory;
mod evidence;
mod facts;
pub mod invariants;
mod known_limits;
mod message;
pub mod mutants;
mod participant;
mod random;
mod resolution;
mod roles;
mod script;
mod state;
mod stories;
mod view;

pub use client::Contacts;
pub use config::{Config, Heuristic, LockPhase, Phases, Presumption, RestartNotice, Variant};
pub use coordinator::Coordinator;
pub use coordinator::{ActiveTxn, Phase};
pub use directory::Directory;
pub use facts::{Fact, Reason, Source};
pub use message::{Message, State, TxnResult, Vote};
pub use participant::Participant;
pub use participant::{Doubt as Waiting, PendingTxn};
pub use resolution::{Inquiry, Resolution};
pub use roles::{
    Administration, Alarm, ClientSettings, CommitRole, CoordinatorSettings, ParticipantSettings,
};
pub use state::{
    Action, AtMostTwo, Branch, Change, Doubt, LastPerClient, Lock, Locks, Open, Outcomes, Plan,
    PreDecision, Prepared, RecordKind, Stage, TxnMap, Waiter, Waits,
};
pub use state::{Decision, Initial, Log, Record, Txn};

use sim_engine::{
    Detail, DiskSpec, Duration, Effects, Event, Exemption, Invariant, InvariantInfo, Lexicon,
    Limit, Link, MutantInfo, Never, NodeList, NodeView, Protocol, Setting, SetupError, SetupPart,
    Standing, StepContext, Strict,
};

use crate::kit::{APPEND, ClientOptions, ClientTimes, LOCKS, Only, Service, ServiceNode, ToDetail};

type Cx<'a> = StepContext<'a, CommitNode>;
type Out = Effects<CommitNode>;

/// Two phases: vote, decision.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhaseCommit;

/// Three phases: vote, pre-commit, decision.
#[derive(Clone, Copy, Debug)]
pub struct ThreePhaseCommit;

/// A node of either protocol.
pub type CommitNode = ServiceNode<Server>;

/// A node that is no client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Server {
    /// Runs transactions and decides them.
    Coordinator(Coordinator),
    /// Stores values and executes its part of transactions.
    Participant(Participant),
}

impl Service for Server {
    type Config = Config;
    type Role = CommitRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Log;
    type Command = Only<{ !(APPEND | LOCKS) }>;
    type Admin = Administration;
    type Fact = Fact;
    type Router = Contacts;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let Config { client_retry, client_give_up, .. } = *cx.config();
        ClientTimes { client_retry, client_give_up }.into()
    }

    fn boot(cx: &Cx<'_>, durable: &Log) -> Self {
        if matches!(cx.node_spec().role, CommitRole::Coordinator(_)) {
            Self::Coordinator(Coordinator::boot(cx, durable))
        } else {
            Self::Participant(Participant::boot(cx, durable))
        }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event<CommitNode>, out: &mut Out) {
        match self {
            Self::Coordinator(coordinator) => coordinator.step(cx, event, out),
            Self::Participant(participant) => participant.step(cx, event, out),
        }
    }

    fn standing(&self) -> Standing {
        match self {
            Self::Coordinator(coordinator) => coordinator.standing(),
            Self::Participant(participant) => participant.standing(),
        }
    }

    fn view(&self) -> NodeView {
        match self {
            Self::Coordinator(coordinator) => coordinator.view(),
            Self::Participant(participant) => participant.view(),
        }
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        match self {
            Self::Coordinator(coordinator) => {
                vec![("state", coordinator.standing().role.to_detail())]
            }
            Self::Participant(participant) => participant.details(),
        }
    }

    fn disk_view(log: &Log) -> Option<NodeView> {
        view::disk_view(log)
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}

const LEXICON: Lexicon = Lexicon { epoch: "decision", epoch_sign: "", cells: "Logs" };
const ROLES: &[&str] = &[
    "coordinator",
    "backup",
    "collecting votes",
    "awaiting decision",
    "commit",
    "abort",
    "participant",
    "prepared, in doubt",
    "committed",
    "aborted",
    "client",
    "pre-committing",
    "pre-committed",
    "pre-aborted",
];

crate::compiled::compile!(copyable TwoPhaseCommit, ThreePhaseCommit);

impl Protocol for TwoPhaseCommit {
    type Node = CommitNode;

    const NAME: &'static str = "two-phase-commit";
    const RELY_ON_DISKS: &'static [&'static str] = &["integrity", "total-balance"];
    const TITLE: &'static str = "2PC";
    const ABOUT: &'static str = "all participants of a transaction commit it, or none does";
    const LEXICON: Lexicon = LEXICON;
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO_2;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL_2;
    const LIMITS: &'static [Limit] = known_limits::OF_TWO_PHASES;
    const FACTS: &'static [&'static str] = facts::NAMES_2;
    const MESSAGES: &'static [&'static str] = message::KINDS_2;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["coordinator"];
    const ROLES: &'static [&'static str] = ROLES.split_at(11).0;
    const SETTINGS: &'static [Setting] = random::SETTINGS_2;
    const STORIES: &'static [sim_engine::UsualStory] = stories::TWO_PHASES;
    const STRICT: &'static [Strict] = random::STRICT_2;

    fn ignores_command(_: &Config, role: &str, _: &Administration) -> bool {
        role != "participant"
    }

    fn invariants() -> Vec<Box<dyn Invariant<CommitNode>>> {
        invariants::of(Phases::Two)
    }

    fn configure(config: Config) -> Config {
        config.with_phases(Phases::Two)
    }

    fn check(config: &Config) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<CommitRole>, durables: &[Log]) -> Result<(), SetupError> {
        roles::check(node_list, durables)
    }

    fn futile_settings(config: &Config, _: &NodeList<CommitRole>, link: &Link) -> Option<String> {
        config.futile_timeout(link)
    }

    fn failure_timeout(config: &Config) -> Option<Duration> {
        Some(config.vote_timeout.max(config.doubt_timeout()))
    }

    fn recovery_time(
        config: &Config,
        node_list: &NodeList<CommitRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::recovery_time(config, node_list, link, disk)
    }

    fn exemptions(config: &Config, _: &[&str]) -> Vec<Exemption> {
        random::exemptions(config)
    }

    fn subtitle(config: &Config) -> Vec<String> {
        config.subtitle()
    }
}

impl Protocol for ThreePhaseCommit {
    type Node = CommitNode;

    const NAME: &'static str = "three-phase-commit";
    const RELY_ON_DISKS: &'static [&'static str] = &["integrity", "total-balance", "commit-quorum"];
    const TITLE: &'static str = "3PC";
    const ABOUT: &'static str =
        "atomic commit that does not block if every missing reply means a crash";
    const LEXICON: Lexicon = LEXICON;
    const INVARIANTS: &'static [InvariantInfo] = invariants::INFO_3;
    const MUTANTS: &'static [MutantInfo] = mutants::ALL_3;
    const LIMITS: &'static [Limit] = known_limits::OF_THREE_PHASES;
    const FACTS: &'static [&'static str] = facts::NAMES_3;
    const MESSAGES: &'static [&'static str] = message::KINDS_3;
    const TIMERS: &'static [&'static str] = Alarm::NAMES;
    const AUXILIARY_ROLES: &'static [&'static str] = &["coordinator"];
    const ROLES: &'static [&'static str] = ROLES;
    const SETTINGS: &'static [Setting] = random::SETTINGS_3;
    const STORIES: &'static [sim_engine::UsualStory] = stories::THREE_PHASES;
    const STRICT: &'static [Strict] = random::STRICT_3;

    fn ignores_command(_: &Config, role: &str, _: &Administration) -> bool {
        role != "participant"
    }

    fn invariants() -> Vec<Box<dyn Invariant<CommitNode>>> {
        invariants::of(Phases::Three)
    }

    fn configure(config: Config) -> Config {
        config.with_phases(Phases::Three)
    }

    fn check(config: &Config) -> Result<(), String> {
        config.check()
    }

    fn check_nodes(node_list: &NodeList<CommitRole>, durables: &[Log]) -> Result<(), SetupError> {
        roles::check(node_list, durables)
    }

    fn check_together(
        config: &Config,
        node_list: &NodeList<CommitRole>,
        _: &[Log],
    ) -> Result<(), SetupError> {
        let participants = directory::participants(node_list).count();
        let check = config.check_quorums(participants);
        check.map_err(|what| SetupError::new(SetupPart::Config, what))
    }

    fn futile_settings(config: &Config, _: &NodeList<CommitRole>, link: &Link) -> Option<String> {
        config.futile_timeout(link)
    }

    fn failure_timeout(config: &Config) -> Option<Duration> {
        Some(config.vote_timeout.max(config.doubt_timeout()))
    }

    fn recovery_time(
        config: &Config,
        node_list: &NodeList<CommitRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Duration, &'static str> {
        invariants::recovery_time(config, node_list, link, disk)
    }

    fn exemptions(config: &Config, _: &[&str]) -> Vec<Exemption> {
        random::exemptions(config)
    }

    fn subtitle(config: &Config) -> Vec<String> {
        config.subtitle()
    }
}
