//! The master collects tasks, and publishes one cluster state at a time (`Publication`).

use sim_engine::{Health, NodeId, VecMap};

use super::allocation::{Task, next_state};
use super::changes::announce;
use super::findings::Findings;
use super::lag::LagDetector;
use super::voting::{is_quorum, reconfigured};
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{Alarm, CopyReport, Message};
use crate::elasticsearch::mutants::{
    APPLY_EARLY, ASSUME_ACCEPTED, FORCE_UNASKED, NO_RETRY, PROMOTE_STALE,
};
use crate::elasticsearch::roles::is_eligible;
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::state::{AllocationId, ClusterState, Voter};

/// What only the master has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct Master {
    tasks: Vec<Task>,
    /// The nodes of the last published state that have not failed since.
    members: VecMap<NodeId, u32>,
    publication: Option<Publication>,
    /// The id of the last state that this master has committed.
    committed: Option<u64>,
    health: Option<Health>,
    findings: Findings,
    lag: LagDetector,
    /// The nodes whose timer for delayed allocation runs. A new master starts them again.
    awaited: Vec<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Publication {
    parent: ClusterState,
    state: ClusterState,
    accepted: Vec<NodeId>,
    /// The nodes that have neither applied the state nor failed.
    open: Vec<NodeId>,
    is_late: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    Continues,
    /// The state is committed, and all nodes have applied it or the time is over.
    Completed,
    /// The same, but a master-eligible member has not voted for this master.
    LacksVote,
    /// The same, but this master may no longer be one.
    Excluded {
        successor: NodeId,
    },
    Failed,
}

fn has_quorum<'n>(
    io: &Io<'_, '_>,
    state: &ClusterState,
    nodes: impl Iterator<Item = &'n NodeId>,
) -> bool {
    let eligible = nodes.filter(|node| is_eligible(io.nodes(), **node));
    let mut votes: Vec<Voter> = eligible.map(|node| Voter::of(io.nodes(), *node)).collect();
    votes.sort_unstable();
    votes.dedup();
    if io.config().is_zen() {
        votes.len() >= io.config().zen_minimum()
    } else {
        is_quorum(io, state, &votes)
    }
}

impl Publication {
    fn may_commit(&self, io: &Io<'_, '_>) -> bool {
        if io.mutant(APPLY_EARLY) {
            return true;
        }
        has_quorum(io, &self.state, self.accepted.iter())
    }

    /// Returns the node that is to take over, if the completed state excludes this master.
    fn successor(&self, io: &Io<'_, '_>) -> Option<NodeId> {
        let may_win = |node| io.disk.accepted.may_win(Voter::of(io.nodes(), node));
        if may_win(io.me()) {
            return None;
        }
        let completed = self.accepted.iter().copied().filter(|node| !self.open.contains(node));
        completed.filter(|node| is_eligible(io.nodes(), *node)).find(|node| may_win(*node))
    }
}

impl Master {
    pub(super) fn initial(io: &mut Io<'_, '_>) -> Self {
        let state = &io.disk.accepted;
        let health = state.health(io.config());
        let members = state.nodes.clone();
        let committed = Some(state.id);
        io.emit(Fact::ClusterHealth { health, is_initial: true });
        Self { members, committed, health: Some(health), ..Self::default() }
    }

    pub(super) fn elected(joins: VecMap<NodeId, u32>) -> Self {
        let join = |(node, incarnation)| Task::Join { node, incarnation };
        Self { tasks: joins.into_iter().map(join).collect(), ..Self::default() }
    }

    pub(super) const fn members(&self) -> &VecMap<NodeId, u32> {
        &self.members
    }

    pub(super) fn add(&mut self, node: NodeId, incarnation: u32) {
        self.findings.forget(node);
        self.lag.forget(node);
        self.tasks.push(Task::Join { node, incarnation });
    }

    pub(super) fn remove(&mut self, io: &mut Io<'_, '_>, node: NodeId, reason: &'static str) {
        io.emit(Fact::NodeLeft { member: node, reason });
        self.members.remove(&node);
        self.findings.forget(node);
        self.lag.forget(node);
        self.tasks.push(Task::Leave(node));
    }

    /// The open requests to a node are lost.
    pub(super) fn repeat_inquiries(&mut self, node: NodeId) {
        self.findings.forget(node);
        self.tasks.push(Task::Reroute);
    }

    pub(super) fn is_lagging(&self, node: NodeId) -> bool {
        self.lag.awaits(node) && self.members.contains_key(&node)
    }

    /// Only the end of its link, not a failed check, ends the wait for a node.
    pub(super) fn on_disconnected(&mut self, node: NodeId) {
        if let Some(publication) = &mut self.publication {
            publication.open.retain(|open| *open != node);
        }
    }

    pub(super) fn on_timer(&mut self, alarm: Alarm) {
        match (alarm, &mut self.publication) {
            (Alarm::Publish, Some(publication)) => publication.is_late = true,
            (Alarm::DelayedAllocation(node), _) if self.awaited.contains(&NodeId::new(node)) => {
                self.tasks.push(Task::EndDelay(NodeId::new(node)));
            }
            _ => {}
        }
    }

    pub(super) fn on_message(&mut self, io: &mut Io<'_, '_>, from: NodeId, message: &Message) {
        let current = |id| move |publication: &&mut Publication| publication.state.id == id;
        match *message {
            Message::Accepted { state, .. } => {
                if let Some(publication) = self.publication.as_mut().filter(current(state)) {
                    publication.accepted.push(from);
                }
                if self.committed == Some(state) {
                    io.send(from, Message::ApplyCommit { state, term: io.disk.term });
                }
            }
            Message::PublishDone { state, .. } => {
                let latest = self.publication.as_mut().filter(current(state));
                self.lag.on_applied(io, from, state, latest.is_some());
                if let Some(publication) = latest {
                    publication.open.retain(|open| *open != from);
                }
            }
            Message::NotStored { state } => {
                if let Some(publication) = self.publication.as_mut().filter(current(state)) {
                    publication.open.retain(|open| *open != from);
                    self.lag.start(io, from, state);
                }
            }
            Message::ShardStarted(report) => self.tasks.push(Task::Started(report)),
            Message::ShardFailed(report) => self.on_shard_failed(io, from, report),
            Message::Store { shard, id } if self.findings.record(shard, from, id) => {
                self.tasks.push(Task::Reroute);
                if io.mutant(FORCE_UNASKED)
                    && let Some(id) = id
                    && let Some(routing) = io.disk.accepted.shards.get(usize::from(shard))
                    && !routing.in_sync.contains(&id)
                {
                    self.tasks.push(Task::ForcePrimary { shard, id, is_empty: false });
                }
            }
            Message::OfferIndex(ref shards) => {
                self.findings.dangling.get_or_insert_with(|| shards.clone());
                self.tasks.push(Task::Reroute);
            }
            Message::ExcludeVoters(ref voters) => {
                self.tasks.extend(voters.iter().copied().map(Task::Exclude));
            }
            Message::ClearExclusions => self.tasks.push(Task::ClearExclusions),
            Message::RetryFailed => self.tasks.push(Task::RetryFailed),
            Message::AllocateStalePrimary { shard, id } => self.force_primary(io, shard, id, false),
            Message::AllocateEmptyPrimary { shard, id } => self.force_primary(io, shard, id, true),
            _ => {}
        }
    }

    fn on_shard_failed(&mut self, io: &mut Io<'_, '_>, from: NodeId, report: CopyReport) {
        let Some(shard) = io.disk.accepted.shards.get(usize::from(report.shard)) else { return };
        if report.term < shard.primary_term && self.committed == Some(io.disk.accepted.id) {
            return io.reply(from, Message::NoLongerPrimary(report));
        }
        self.tasks.push(Task::Failed(report));
    }

    fn force_primary(
        &mut self,
        io: &mut Io<'_, '_>,
        shard: ShardId,
        id: AllocationId,
        is_empty: bool,
    ) {
        let routing = io.disk.accepted.shards.get(usize::from(shard));
        let is_rival = |task: &Task| match *task {
            Task::ForcePrimary { shard: other, .. } => other == shard,
            _ => false,
        };
        let is_unassigned = routing.is_some_and(|routing| routing.primary().is_none());
        let is_accepted = is_unassigned && !self.tasks.iter().any(is_rival);
        if is_accepted {
            self.tasks.push(Task::ForcePrimary { shard, id, is_empty });
        }
        io.reply(id.node, Message::AllocateReply { shard, is_accepted, is_empty });
    }

    /// `votes` are those for this master in its term.
    pub(super) fn advance(&mut self, io: &mut Io<'_, '_>, votes: &[Voter]) -> Progress {
        if self.publication.is_none() && !self.tasks.is_empty() {
            self.publish(io, votes);
        }
        let Some(publication) = &self.publication else { return Progress::Continues };
        if self.committed != Some(publication.state.id) {
            let possible = publication.accepted.iter().chain(&publication.open);
            if publication.may_commit(io) {
                self.commit(io);
            } else if publication.is_late || !has_quorum(io, &publication.state, possible) {
                return Progress::Failed;
            }
            return Progress::Continues;
        }
        let is_stored = !publication.open.contains(&io.me());
        if !(publication.open.is_empty() || is_stored && publication.is_late) {
            return Progress::Continues;
        }
        if !publication.open.is_empty() {
            let silent = publication.open.clone();
            for node in silent.iter().filter(|node| self.members.contains_key(node)) {
                if !io.config().is_zen() {
                    self.lag.start(io, *node, publication.state.id);
                }
            }
            io.emit(Fact::PublicationTimedOut { version: publication.state.version, silent });
        }
        let lacks_vote = |node: &NodeId| {
            is_eligible(io.nodes(), *node) && !votes.contains(&Voter::of(io.nodes(), *node))
        };
        if !io.config().is_zen() && publication.accepted.iter().any(lacks_vote) {
            return Progress::LacksVote;
        }
        if let Some(successor) = publication.successor(io) {
            return Progress::Excluded { successor };
        }
        self.publication = None;
        io.out.cancel_timer(Alarm::Publish);
        self.follow_up(io);
        Progress::Completed
    }

    /// Executes the tasks, and publishes the result if it is news to a node.
    fn publish(&mut self, io: &mut Io<'_, '_>, votes: &[Voter]) {
        let tasks = std::mem::take(&mut self.tasks);
        for task in &tasks {
            // The disks of its nodes have changed.
            if let Task::Started(report) | Task::Failed(report) = task {
                self.findings.forget_shard(report.shard);
            }
        }
        let parent = io.disk.accepted.clone();
        let id = io.cx.nonce();
        self.findings.accepts_stale_copies = io.mutant(PROMOTE_STALE);
        let mut state = next_state(io.config(), io.nodes(), &parent, &tasks, &self.findings, id);
        if io.mutant(NO_RETRY) {
            for shard in &mut state.shards {
                shard.replica_failures.fill(io.config().allocation_max_retries);
            }
        }
        self.findings.inquire(io, &state);
        self.findings.explain_red_shards(io, &state);
        // Only one change of the configuration can be open.
        if self.committed.is_some() && !io.config().is_zen() {
            let is_member = |voter: &Voter| {
                let has_same_disk = *voter == Voter::of(io.nodes(), voter.node);
                has_same_disk && parent.nodes.contains_key(&voter.node)
            };
            let live: Vec<Voter> = votes.iter().copied().filter(is_member).collect();
            let shrinks = io.config().auto_shrink_voting_configuration;
            assert_eq!(parent.voters, parent.committed_voters, "the parent is committed");
            state.voters = reconfigured(&parent.voters, &live, &state.exclusions, io.me(), shrinks);
        }
        if state == parent && !tasks.iter().any(|task| matches!(task, Task::Join { .. })) {
            return;
        }
        state.id = id;
        state.term = io.disk.term;
        state.version += 1;
        state.master = Some(io.me());
        io.out.emit_now(Fact::Published {
            term: state.term,
            version: state.version,
            id,
            parent: parent.id,
        });
        for node in state.nodes.keys() {
            io.send(*node, Message::Publish(Box::new(state.clone())));
        }
        io.out.set_timer(Alarm::Publish, io.config().publish_timeout);
        self.members = state.nodes.clone();
        let open: Vec<NodeId> = state.nodes.keys().copied().collect();
        let assumes = io.mutant(ASSUME_ACCEPTED) && io.config().is_zen();
        let accepted = if assumes { open.clone() } else { Vec::new() };
        self.publication = Some(Publication { parent, state, accepted, open, is_late: false });
    }

    fn commit(&mut self, io: &mut Io<'_, '_>) {
        let Some(Publication { parent, state, accepted, .. }) = &self.publication else { return };
        self.committed = Some(state.id);
        let accepted_by =
            accepted.iter().copied().filter(|node| is_eligible(io.nodes(), *node)).collect();
        io.emit(Fact::Committed {
            version: state.version,
            accepted_by,
            state: Box::new(state.clone()),
        });
        announce(io, parent, state);
        let health = state.health(io.config());
        if self.health.replace(health) != Some(health) {
            io.emit(Fact::ClusterHealth { health, is_initial: false });
        }
        for node in accepted {
            io.send(*node, Message::ApplyCommit { state: state.id, term: state.term });
        }
    }

    /// Starts what a committed state calls for: timers, and a round of allocation.
    fn follow_up(&mut self, io: &mut Io<'_, '_>) {
        let shards = io.disk.accepted.shards.iter();
        let mut awaited: Vec<NodeId> = shards.flat_map(|shard| &shard.delayed).copied().collect();
        awaited.sort_unstable();
        awaited.dedup();
        for node in awaited.iter().filter(|node| !self.awaited.contains(node)) {
            io.out.set_timer(Alarm::DelayedAllocation(node.number()), io.config().delayed_timeout);
        }
        self.awaited = awaited;
        self.tasks.push(Task::Reroute);
    }
}
