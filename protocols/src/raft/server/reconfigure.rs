//! Configuration changes: the configuration in effect and the steps to the next one (dissertation
//! 4; joint consensus 4.3, learners 4.2.1).

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Cx, Out, Role, Server};
use crate::raft::admin::Admin;
use crate::raft::config::Profile;
use crate::raft::facts::{Fact, StepDown, Upkeep};
use crate::raft::mutants::{
    CONFIG_NO_NOOP, DEMOTE_REMOVES, JOINT_ONE_MAJORITY, OBSOLETE_MEMBERS, OVERLAPPING_CHANGES,
    SWITCH_IN_ONE_STEP,
};
use crate::raft::roles::RaftRole;
use crate::raft::state::{Change, Durable, Entry, Membership, Payload};

/// All configurations in the log with their indexes, after the one before the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Configs {
    initial: Arc<Membership>,
    first: (u64, Arc<Membership>),
    later: Vec<(u64, Arc<Membership>)>,
}

impl Configs {
    /// Reads the configurations from a disk: that of the snapshot, or else the initial one, and
    /// those in the log unless it is obsolete.
    pub(super) fn at_boot(cx: &Cx<'_>, durable: &Durable) -> Self {
        let node_list = cx.node_list();
        let with_role = |wanted: fn(&RaftRole) -> bool| {
            node_list.iter().filter(move |(_, node_spec)| wanted(&node_spec.role)).map(|(id, _)| id)
        };
        let voters = with_role(|role| matches!(role, RaftRole::Server {}));
        let learners = with_role(|role| matches!(role, RaftRole::Learner {}));
        let initial = Arc::new(Membership::new(voters, learners));
        let first = match &durable.snapshot {
            Some(snapshot) => (snapshot.last.index, Arc::clone(&snapshot.members)),
            None => (0, Arc::clone(&initial)),
        };
        let mut configs = Self { initial, first, later: Vec::new() };
        if !durable.has_obsolete_log() || cx.mutant(OBSOLETE_MEMBERS) {
            configs.note_appended(durable, configs.first.0 + 1);
        }
        configs
    }

    /// Records the configurations among the entries from `from` on. Returns whether there are any.
    fn note_appended(&mut self, durable: &Durable, from: u64) -> bool {
        let entries = durable.log.entries_after(from.saturating_sub(1), u32::MAX);
        let before = self.later.len();
        let indexed = (from..).zip(entries);
        self.later.extend(indexed.filter_map(|(index, entry)| match entry.payload() {
            Payload::Members(members) => Some((index, Arc::clone(members))),
            Payload::Noop | Payload::Command { .. } => None,
        }));
        self.later.len() > before
    }

    /// Returns true if the log has the entry of each configuration, unless it is compacted.
    pub(super) fn are_in_log(&self, durable: &Durable) -> bool {
        self.later.iter().all(|(index, _)| {
            let payload = durable.log.entry(*index).map(Entry::payload);
            *index <= durable.log.start().index || matches!(payload, Some(Payload::Members(_)))
        })
    }

    /// The latest configuration and its index.
    pub(in crate::raft) fn latest(&self) -> &(u64, Arc<Membership>) {
        self.later.last().unwrap_or(&self.first)
    }

    /// The configuration in effect: in the dissertation the latest one in the log, committed or
    /// not; in etcd the latest one applied.
    pub(super) fn in_effect(&self, profile: Profile, applied: u64) -> Arc<Membership> {
        let is_in_effect = |index| profile == Profile::Paper || index <= applied;
        let found = self.later.iter().rev().find(|(index, _)| is_in_effect(*index));
        Arc::clone(&found.unwrap_or(&self.first).1)
    }

    /// The configuration as of an index.
    pub(super) fn as_of(&self, index: u64) -> Arc<Membership> {
        self.in_effect(Profile::Etcd, index)
    }

    /// The indexes of the first two configurations after `index`, if there are two.
    pub(in crate::raft) fn two_after(&self, index: u64) -> Option<(u64, u64)> {
        let mut behind = self.later.iter().map(|(at, _)| *at).filter(|at| *at > index);
        Some((behind.next()?, behind.next()?))
    }

    /// Returns true for a member of the initial configuration.
    pub(super) fn is_initial(&self, member: NodeId) -> bool {
        self.initial.all_nodes().contains(&member)
    }

    /// Returns true if the initial configuration was replaced.
    pub(in crate::raft) fn has_changed(&self) -> bool {
        !self.later.is_empty() || self.first.1 != self.initial
    }
}

impl Server {
    /// Updates the configuration after entries were appended from `from` on.
    pub(super) fn note_appended_members(&mut self, cx: &mut Cx<'_>, from: u64, out: &mut Out) {
        if self.configs.note_appended(&self.durable, from) {
            self.update_members(cx, out);
        }
    }

    /// Updates the configuration after the entries after `keep` were removed.
    pub(super) fn note_truncated_members(&mut self, cx: &mut Cx<'_>, keep: u64, out: &mut Out) {
        let before = self.configs.later.len();
        self.configs.later.retain(|(index, _)| *index <= keep);
        if self.configs.later.len() < before {
            self.update_members(cx, out);
        }
    }

    /// Updates the configuration after a snapshot was installed.
    pub(super) fn reload_members(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.configs = Configs::at_boot(cx, &self.durable);
        self.update_members(cx, out);
    }

    /// Switches to the configuration in effect.
    pub(super) fn update_members(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let members = self.configs.in_effect(cx.config().profile, self.applied);
        if members == self.members {
            return;
        }
        if cx.config().etcd_server {
            self.note_removal(cx, &members);
        }
        self.members = Arc::clone(&members);
        out.emit(Fact::Upkeep(Upkeep::MembersChanged { members: Arc::clone(&members) }));
        let me = self.id;
        let last = self.durable.log.last_index();
        if let Role::Leader(leadership) = &mut self.role {
            leadership.set_members(me, &members, last);
        }
    }

    /// Returns true if the server can become candidate. Until its removal is committed, its log may
    /// be the only one that can win an election (dissertation 4.2.2).
    pub(in crate::raft) fn is_promotable(&self) -> bool {
        let (index, latest) = self.configs.latest();
        let is_uncommitted = *index > self.commit && *latest == self.members;
        self.members.is_voter(self.id)
            || is_uncommitted && self.configs.as_of(index - 1).is_voter(self.id)
    }

    /// The configuration that determines a majority.
    pub(super) fn quorum_members(&self, cx: &Cx<'_>) -> std::borrow::Cow<'_, Membership> {
        if cx.mutant(JOINT_ONE_MAJORITY) {
            return std::borrow::Cow::Owned(self.members.union());
        }
        std::borrow::Cow::Borrowed(&self.members)
    }

    /// Handles an administrator's command.
    pub(super) fn on_admin(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) {
        if let Err(why) = self.try_admin(cx, admin, out) {
            out.emit(Fact::Upkeep(Upkeep::AdminRefused { what: admin.to_string(), why }));
        }
    }

    fn try_admin(
        &mut self,
        cx: &mut Cx<'_>,
        admin: &Admin,
        out: &mut Out,
    ) -> Result<(), &'static str> {
        if cx.config().etcd_server && matches!(self.role, Role::Leader(_)) {
            self.check_change(cx, admin)?;
        }
        let find = |name: &str| {
            let id = cx
                .node_list()
                .find(name)
                .filter(|id| cx.node_list().node_spec(*id).role.is_server());
            id.ok_or("unknown server")
        };
        let all =
            |names: &[String]| names.iter().map(|name| find(name)).collect::<Result<Vec<_>, _>>();
        match admin {
            Admin::ForceNewCluster => self.force_new_cluster(cx, out),
            Admin::Snapshot {} => {
                self.take_snapshot(cx, out);
                Ok(())
            }
            Admin::Transfer { to } => {
                let target = find(to)?;
                self.start_transfer(cx, target, out)
            }
            // With one voter more or less, any old and new majority overlap (dissertation §4.1).
            Admin::AddVoter { server } | Admin::Promote { server } => {
                let change = Change::AddVoter(find(server)?);
                self.propose(cx, |now| now.changed(change), out)
            }
            Admin::Demote { server } if cx.mutant(DEMOTE_REMOVES) => {
                let change = Change::Remove(find(server)?);
                self.propose(cx, |now| now.changed(change), out)
            }
            // A learner catches up without counting in any majority (dissertation §4.2.1).
            Admin::AddLearner { server } | Admin::Demote { server } => {
                let change = Change::AddLearner(find(server)?);
                self.propose(cx, |now| now.changed(change), out)
            }
            Admin::Remove { server } => {
                let change = Change::Remove(find(server)?);
                self.propose(cx, |now| now.changed(change), out)
            }
            Admin::Join { add, learn, remove, leave_by_hand } => {
                let voters = all(add)?.into_iter().map(Change::AddVoter);
                let learners = all(learn)?.into_iter().map(Change::AddLearner);
                let changes: Vec<Change> = voters
                    .chain(learners)
                    .chain(all(remove)?.into_iter().map(Change::Remove))
                    .collect();
                if cx.mutant(SWITCH_IN_ONE_STEP) {
                    return self.propose(cx, |now| now.switched(&changes), out);
                }
                // After several changes, old and new majorities can be disjoint. The joint
                // configuration requires both (dissertation §4.3).
                self.propose(cx, |now| now.joined(&changes, !leave_by_hand), out)
            }
            Admin::Leave {} => self.propose(cx, Membership::left, out),
        }
    }

    /// Appends the next configuration if this server is the leader and the previous one is
    /// committed.
    fn propose(
        &mut self,
        cx: &mut Cx<'_>,
        next: impl FnOnce(&Membership) -> Result<Membership, &'static str>,
        out: &mut Out,
    ) -> Result<(), &'static str> {
        if !matches!(self.role, Role::Leader(_)) {
            return Err("it is not the leader");
        }
        // Only one change can be pending. Without a committed entry of its own term, the leader can
        // miss a pending change of an earlier leader (the correction of 2015).
        if !self.durable.is_of_current_term(self.commit) && !cx.mutant(CONFIG_NO_NOOP) {
            return Err("it has not committed an entry of its term");
        }
        let (index, latest) = self.configs.latest();
        if *index > self.commit && !cx.mutant(OVERLAPPING_CHANGES) {
            return Err("the previous change is not committed");
        }
        let members = Arc::new(next(latest)?);
        self.append_members(cx, members, out);
        Ok(())
    }

    fn append_members(&mut self, cx: &mut Cx<'_>, members: Arc<Membership>, out: &mut Out) {
        assert!(!members.voters().is_empty(), "a configuration has a voter");
        let entry = Entry::new(self.durable.term, Payload::Members(members));
        let value = entry.payload().clone();
        self.append_own(cx, entry, out);
        let index = self.durable.log.last_index();
        let term = self.durable.term;
        out.emit(Fact::EntryAppended { index, term, value });
    }

    /// Completes a committed change: leaves a joint configuration, or steps down if this leader is
    /// no longer a voter.
    pub(super) fn finish_reconfiguration(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let (index, latest) = self.configs.latest();
        if *index > self.commit || !self.configs.has_changed() {
            return;
        }
        // The joint configuration is committed, so the old one can no longer decide alone
        // (dissertation §4.3).
        if latest.auto_leave()
            && let Ok(next) = latest.left()
        {
            return self.append_members(cx, Arc::new(next), out);
        }
        // A removed leader leads until its removal is committed. Before that, it may be the only
        // server that can be elected (dissertation §4.2.2).
        if !latest.is_voter(self.id) {
            let term = self.durable.term;
            out.emit(Fact::SteppedDown { why: StepDown::Removed { term } });
            self.become_follower(cx, term, None, out);
        }
    }

    /// All voters except this server.
    pub(super) fn other_voters(&self) -> Vec<NodeId> {
        let is_voter = |id: &NodeId| *id != self.id && self.members.is_voter(*id);
        self.members.all_nodes().into_iter().filter(is_voter).collect()
    }
}
