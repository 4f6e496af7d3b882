//! A server: its state, the dispatch of events, and the transactions it applies.
//!
//! # Terms
//!
//! A *learner* is a follower or an observer. The *history* is the log of transactions, and the
//! *tree* is the data that results from it. The *accepted epoch* (`f.p` in the paper) is the last
//! one that a server has agreed to; the *current epoch* (`f.a`) is the last one whose history it
//! has. Messages have the names of ZooKeeper:
//!
//! | phase | paper | here | sender |
//! |---|---|---|---|
//! | election | (leader oracle) | `Notification` | each server |
//! | discovery | CEPOCH | `FollowerInfo` | learner |
//! | | NEWEPOCH | `LeaderInfo` | leader |
//! | | ACK-E | `AckEpoch`, with the last zxid instead of the history | learner |
//! | synchronization | NEWLEADER | `Diff`, `Trunc` or `Snap`, then `NewLeader` | leader |
//! | | ACK-LD | `Ack` with counter 0 | learner |
//! | | COMMIT-LD | `UpToDate` | leader |
//! | broadcast | PROPOSE | `Proposal` | leader |
//! | | ACK | `Ack` | follower |
//! | | COMMIT | `Commit`; `Inform` for an observer | leader |
//!
//! A *step* handles one event, and lists its effects in `out`. `transmit` and `to_leader` wait
//! until each earlier `persist` is on disk; their forms with `_now` do not. `emit` and `explain`
//! only describe the run. A *mutant* is a deliberate bug: `cx.mutant(..)` is false in a correct
//! server.
//!
//! # Stages, in the order of reading
//!
//! 1. `election`: a quorum agrees on the server with the latest history.
//! 2. `discovery`: that server has a quorum accept a new epoch.
//! 3. `synchronization`: it brings a quorum to its history.
//! 4. `broadcast`: it proposes and commits transactions, while `upkeep` checks its quorum.
//!
//! `learner` has the other side of 2 to 4, and `start_over` returns to 1. `clients`, `sessions` and
//! `watches` build the service of ZooKeeper on top.
//!
//! # What must always hold
//!
//! - A server follows no leader of an epoch below its accepted one.
//! - A history is on disk before its current epoch, and both before their acknowledgement.
//! - Transactions are committed in zxid order, each when a quorum has it on disk.
//! - A server has clients only in the broadcast phase: before it, the tree can contain proposals.
//!
//! `consistency` asserts the rules of one server, and `zab::invariants` checks the ensemble.

mod broadcast;
mod clients;
mod consistency;
mod details;
mod discovery;
mod disk_errors;
mod election;
mod leader;
mod learner;
mod learner_link;
mod peers;
mod sessions;
mod snapshots;
mod synchronization;
mod upkeep;
mod watches;

pub use clients::{Clients, Connection};
pub use election::Election;
pub(in crate::zab) use election::{PATIENCE, PATIENCE_MAX};
pub use leader::{Handler, HandlerStage, Leader};
pub use learner::Learner;
pub use peers::Peers;
pub use sessions::Sessions;
pub use snapshots::Snapshots;

use sim_engine::{Event, LinkId, NodeId, RoleClass, Standing};

use super::facts::Fact;
use super::message::Message;
use super::mutants::{FAILED_WRITE_KEPT, RETAINED_DATABASE};
use super::roles::{Alarm, Ensemble, Port};
use crate::kit;
use crate::zab::state::{Change, Durable, Tree, Zxid};

pub(in crate::zab) type Cx<'a> = kit::Cx<'a, Server>;
pub(in crate::zab) type Out = kit::Out<Server>;

/// A server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    pub(in crate::zab) id: NodeId,
    pub(in crate::zab) ensemble: Ensemble,
    /// The copy of the disk in memory.
    pub(in crate::zab) durable: Durable,
    /// What the disk really has, after a write has failed.
    after_error: Option<Box<Durable>>,
    pub(in crate::zab) tree: Tree,
    /// The log index of the last transaction in the tree.
    pub(in crate::zab) applied: u64,
    /// The log index of the last transaction that is known to be committed.
    pub(in crate::zab) committed: u64,
    /// The NEWLEADER proposal that counts as the last transaction, as long as the process runs.
    new_leader: Zxid,
    /// The first transaction in memory for learners.
    first_cached: u64,
    /// Transactions that are missing there by mistake; only with a mutant.
    uncached: (u64, u64),
    peers: Peers,
    pub(in crate::zab) election: Election,
    pub(in crate::zab) role: Role,
    clients: Clients,
    snapshots: Snapshots,
}

/// The role of a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// LOOKING.
    Looking,
    /// FOLLOWING, or OBSERVING.
    Learner(Learner),
    /// LEADING.
    Leader(Box<Leader>),
}

/// The phases after an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Phase {
    /// A quorum accepts a new epoch.
    Discovery,
    /// A quorum receives the history of the leader.
    Synchronization,
    /// The servers serve clients.
    Broadcast,
}

impl Phase {
    pub(in crate::zab) fn name(self) -> &'static str {
        match self {
            Self::Discovery => "discovery",
            Self::Synchronization => "synchronization",
            Self::Broadcast => "broadcast",
        }
    }
}

impl Server {
    pub(in crate::zab) fn boot(cx: &Cx<'_>, durable: &Durable) -> Self {
        let id = cx.id();
        let ensemble = Ensemble::of(cx.node_list());
        Self {
            id,
            durable: durable.clone(),
            after_error: None,
            // The disk does not record what is committed, so the whole log is applied. No client
            // sees this tree before a leader has confirmed or truncated the log.
            tree: durable.restore(),
            applied: durable.log.last_index(),
            committed: 0,
            new_leader: Zxid::default(),
            first_cached: durable.replayed().first,
            uncached: (0, 0),
            peers: Peers::new(id, ensemble.servers()),
            election: Election::new(id),
            role: Role::Looking,
            clients: Clients::default(),
            snapshots: Snapshots::default(),
            ensemble,
        }
    }

    pub(in crate::zab) fn step(
        &mut self,
        cx: &mut Cx<'_>,
        event: kit::EventOf<Self>,
        out: &mut Out,
    ) {
        let was_serving = self.is_serving();
        let is_tick = matches!(event, Event::Timer(Alarm::Tick));
        match event {
            Event::Started => {
                if cx.mutant(FAILED_WRITE_KEPT) {
                    self.cut_at_tear(out);
                }
                self.look(cx, out);
            }
            Event::Received { link, message } => self.on_message(cx, link, message, out),
            Event::LinkUp(link) => self.on_link_up(cx, link, out),
            Event::LinkDown { link, .. } => self.on_link_down(cx, link, out),
            Event::Timer(alarm) => self.on_timer(cx, alarm, out),
            Event::Synced(ticket) if self.leader().is_some() => self.on_synced(cx, ticket, out),
            Event::Synced(ticket) => self.on_learner_synced(cx, ticket, out),
            Event::DiskFailed => self.on_disk_error(cx, out),
            Event::Admin(command) => {
                out.emit_now(Fact::CommandIgnored { command: command.to_string() });
            }
            // Messages travel on links; clients issue the commands.
            Event::Message { .. } | Event::Command { .. } => {}
        }
        let is_steady = was_serving && self.is_serving();
        if !is_steady || is_tick && self.leader().is_some() {
            self.assert_consistent(cx);
        }
    }

    fn on_message(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, message: Message, out: &mut Out) {
        match (link.port, message) {
            (Port::Election, Message::Notification(vote)) => {
                self.on_notification(cx, link.peer, vote, out);
            }
            (Port::Election, _) => {}
            (Port::Quorum, message) if self.is_to_leader(link) => {
                self.on_leader_message(cx, message, out);
            }
            (Port::Quorum, message) if !link.is_dialed() && self.leader().is_some() => {
                self.on_learner_message(cx, link.peer, message, out);
            }
            (Port::Quorum, _) => out.close(link),
            (Port::Client, message) => self.on_client_message(cx, link.peer, message, out),
        }
    }

    fn on_link_up(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, out: &mut Out) {
        match (link.port, &self.role) {
            (Port::Election, _) => self.peers.linked(cx, link, out),
            (Port::Quorum, _) if self.is_to_leader(link) => self.connected(cx, out),
            (Port::Quorum, Role::Leader(leader))
                if !link.is_dialed() && cx.monotonic() >= leader.listens => {}
            (Port::Client, _) if self.is_serving() => self.clients.accept(link.peer),
            (Port::Quorum, _) if !link.is_dialed() => {
                out.transmit_now(link, Message::Refused);
                out.close(link);
            }
            // A client tries again later, or elsewhere.
            (Port::Quorum | Port::Client, _) => out.close(link),
        }
    }

    fn on_link_down(&mut self, cx: &mut Cx<'_>, link: LinkId<Port>, out: &mut Out) {
        match link.port {
            Port::Election => self.peers.unlinked(link),
            Port::Quorum if link.is_dialed() => self.leader_unlinked(cx, link.peer, out),
            Port::Quorum => self.remove_learner(link.peer, out),
            Port::Client => self.client_unlinked(link.peer, cx, out),
        }
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, alarm: Alarm, out: &mut Out) {
        match alarm {
            Alarm::Notification => self.on_notification_timeout(cx, out),
            Alarm::Finalize => self.finish_election(cx, out),
            Alarm::Queue(peer) => self.peers.flush(peer, out),
            Alarm::Connect => self.dial_leader(out),
            Alarm::Silence => self.leave_leader(cx, out),
            Alarm::Init => self.on_init_timeout(cx, out),
            Alarm::Tick => self.on_half_tick(cx, out),
            Alarm::Expiry => self.expire_sessions(cx, out),
            Alarm::Snapshot => self.write_snapshot(out),
            // Timers of clients.
            Alarm::Reconnect | Alarm::Ping | Alarm::Retry | Alarm::GiveUp => {}
        }
    }

    /// Returns `true` if it is the link of a learner to its current leader.
    fn is_to_leader(&self, link: LinkId<Port>) -> bool {
        let Role::Learner(learner) = &self.role else { return false };
        link == LinkId::dialed(learner.leader, Port::Quorum)
    }

    /// Returns `true` if the server votes.
    pub(in crate::zab) fn is_voter(&self) -> bool {
        self.ensemble.is_voter(self.id)
    }

    /// The phase of a server with a leader.
    pub(in crate::zab) fn phase(&self) -> Option<Phase> {
        match &self.role {
            Role::Looking => None,
            Role::Learner(learner) => Some(learner.phase),
            Role::Leader(leader) => Some(leader.phase),
        }
    }

    /// Returns `true` if clients are served.
    pub(in crate::zab) fn is_serving(&self) -> bool {
        self.phase() == Some(Phase::Broadcast)
    }

    /// The end of the history: the last transaction in the log, or a later NEWLEADER proposal.
    pub(in crate::zab) fn last_zxid(&self) -> Zxid {
        self.durable.last_zxid().max(self.new_leader)
    }

    /// The end of the history, as the server names it in an election.
    fn history_end(&self, cx: &Cx<'_>) -> Zxid {
        if cx.mutant(RETAINED_DATABASE) { self.applied_zxid() } else { self.last_zxid() }
    }

    /// The tree, while the server serves clients.
    pub(crate) fn served_tree(&self) -> Option<&Tree> {
        self.is_serving().then_some(&self.tree)
    }

    /// The client that requested a transaction in the log.
    pub(crate) fn client_of(&self, zxid: Zxid) -> Option<NodeId> {
        let entry = self.durable.log.entries().iter().rfind(|it| it.payload().zxid == zxid)?;
        Some(entry.payload().session?.client)
    }

    /// The last transaction in the tree.
    fn applied_txn(&self) -> Zxid {
        let applied = self.durable.log.entry(self.applied).map(|entry| entry.payload().zxid);
        let saved = self.durable.snapshot.as_ref().map(|snapshot| snapshot.zxid);
        applied.or(saved).unwrap_or_default()
    }

    /// The same, or a later NEWLEADER proposal.
    fn applied_zxid(&self) -> Zxid {
        self.applied_txn().max(self.new_leader)
    }

    /// Applies all transactions up to `index` and replies to their clients.
    fn deliver(&mut self, cx: &mut Cx<'_>, index: u64, out: &mut Out) {
        assert!(self.is_serving(), "transactions are delivered only in the broadcast phase");
        assert!(index <= self.committed, "only committed transactions are delivered");
        while self.applied < index {
            let Some(entry) = self.durable.log.entry(self.applied + 1) else { return };
            let txn = *entry.payload();
            self.applied += 1;
            if let (Change::CloseSession, Some(session)) = (txn.change, txn.session) {
                self.remove_ephemerals(session, txn.zxid, out);
            }
            let answer = self.tree.apply(&txn);
            let zxid = txn.zxid;
            let index = self.applied;
            let state = self.tree.digest();
            out.emit_now(Fact::Applied { zxid, index, state });
            self.answer(cx, &txn, answer, out);
        }
        self.snapshot_if_due(cx, out);
    }

    /// Gives up the current role and looks for a leader. The tree then contains all transactions of
    /// the log, committed or not, as after a restart.
    fn start_over(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        for alarm in [Alarm::Connect, Alarm::Silence, Alarm::Init, Alarm::Tick, Alarm::Snapshot] {
            out.cancel_timer(alarm);
        }
        // Without a leader the tree can become arbitrarily stale, so the clients must move.
        self.clients.close_all(out);
        self.return_to_disk(cx);
        // An acknowledged proposal may be committed elsewhere. It must count in the election, and
        // be in the tree if this server wins (`ZKDatabase.fastForwardDataBase`).
        if !cx.mutant(RETAINED_DATABASE) {
            for entry in self.durable.log.entries_after(self.applied, u32::MAX) {
                self.tree.apply(entry.payload());
            }
            self.applied = self.durable.log.last_index();
        }
        self.look(cx, out);
    }

    pub(in crate::zab) fn standing(&self) -> Standing {
        let leads = matches!(self.role, Role::Leader(_)) && self.is_serving();
        let (role, class) = match (&self.role, self.phase()) {
            (Role::Leader(_), Some(Phase::Broadcast)) => ("leader", RoleClass::Leader),
            (Role::Learner(_), _) if !self.is_voter() => ("observer", RoleClass::Observer),
            (Role::Learner(_), Some(Phase::Broadcast)) => ("follower", RoleClass::Follower),
            (_, Some(Phase::Discovery)) => ("discovery", RoleClass::Candidate),
            (_, Some(Phase::Synchronization)) => ("synchronization", RoleClass::Candidate),
            (_, _) => ("looking", RoleClass::Candidate),
        };
        let is_looking = matches!(self.role, Role::Looking);
        let durable = &self.durable;
        let epoch = if is_looking { durable.current_epoch } else { durable.accepted_epoch };
        Standing { role, class, leads, epoch }
    }
}
