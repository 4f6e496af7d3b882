//! Configurations of a cluster and their majorities (dissertation, chapter 4).
//!
//! Joint consensus and learners work as in etcd: a voter that becomes a learner keeps its vote in
//! the old configuration until the joint one is left.

use std::fmt;
use std::hash::{Hash, Hasher};

use sim_engine::NodeId;

use crate::kit::quorum::is_majority;
pub use crate::kit::quorum::{Tally, majority_index, tally as majority_tally};

/// A configuration.
///
/// Invariants: every list is sorted and without duplicates; no server is both a voter and a
/// learner.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    voters: Vec<NodeId>,
    /// The voters of the old configuration; empty unless the configuration is joint.
    outgoing: Vec<NodeId>,
    learners: Vec<NodeId>,
    /// Voters that become learners when the joint configuration is left.
    learners_next: Vec<NodeId>,
    /// True if the leader leaves the joint configuration automatically once it is committed.
    auto_leave: bool,
    /// True from `force-new-cluster` on.
    is_forced: bool,
}

/// Without `force-new-cluster`, the digest of a run does not depend on `is_forced`.
impl Hash for Membership {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { voters, outgoing, learners, learners_next, auto_leave, is_forced } = self;
        (voters, outgoing, learners, learners_next, auto_leave).hash(state);
        if *is_forced {
            is_forced.hash(state);
        }
    }
}

/// A change of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// Adds a voter or promotes a learner.
    AddVoter(NodeId),
    /// Adds a learner or demotes a voter.
    AddLearner(NodeId),
    /// Removes a server.
    Remove(NodeId),
}

/// The number of voters that meet a condition, and of all voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct VoterCount {
    /// In the configuration; in the new one if it is joint.
    pub current: [u64; 2],
    /// In the old configuration if it is joint.
    pub outgoing: Option<[u64; 2]>,
}

impl fmt::Display for VoterCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { current: [count, of], outgoing } = self;
        write!(f, "{count} of {of}")?;
        match outgoing {
            Some([count, of]) => write!(f, " new and {count} of {of} old"),
            None => Ok(()),
        }
    }
}

impl Membership {
    /// Creates a configuration that is not joint.
    pub fn new(
        voters: impl IntoIterator<Item = NodeId>,
        learners: impl IntoIterator<Item = NodeId>,
    ) -> Self {
        let mut members = Self::default();
        members.voters.extend(voters);
        members.voters.sort_unstable();
        members.voters.dedup();
        for id in learners {
            insert(&mut members.learners, id);
        }
        members
    }

    /// The configuration that `force-new-cluster` creates.
    pub(in crate::raft) fn forced(survivor: NodeId) -> Self {
        Self { is_forced: true, ..Self::new([survivor], []) }
    }

    /// Returns true if `force-new-cluster` has created this configuration or an earlier one.
    pub(in crate::raft) const fn is_forced(&self) -> bool {
        self.is_forced
    }

    /// The voters; of a joint configuration, those of the new one.
    pub fn voters(&self) -> &[NodeId] {
        &self.voters
    }

    /// The voters of the old configuration if it is joint.
    pub fn outgoing(&self) -> &[NodeId] {
        &self.outgoing
    }

    /// The learners.
    pub fn learners(&self) -> &[NodeId] {
        &self.learners
    }

    /// Returns true if the configuration is joint.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Returns true if the leader leaves this joint configuration automatically.
    pub fn auto_leave(&self) -> bool {
        self.is_joint() && self.auto_leave
    }

    /// Returns true if the server is a voter of the new or the old configuration.
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.voters.binary_search(&id).is_ok() || self.outgoing.contains(&id)
    }

    /// Returns true if the server is a voter or a learner.
    pub fn is_member(&self, id: NodeId) -> bool {
        self.is_voter(id) || self.learners.contains(&id)
    }

    /// All voters and learners, ordered by ID.
    pub fn all_nodes(&self) -> Vec<NodeId> {
        let mut all: Vec<NodeId> =
            [&self.voters, &self.outgoing, &self.learners].into_iter().flatten().copied().collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Counts the voters that meet a condition; in a joint configuration, separately for both.
    pub fn count_voters(&self, is: impl Fn(NodeId) -> bool) -> VoterCount {
        let count = |voters: &[NodeId]| {
            let n = voters.iter().filter(|id| is(**id)).count();
            [n, voters.len()].map(|n| u64::try_from(n).unwrap_or(u64::MAX))
        };
        let outgoing = self.is_joint().then(|| count(&self.outgoing));
        VoterCount { current: count(&self.voters), outgoing }
    }

    /// The highest index that a majority has; in a joint configuration, a majority of both.
    pub fn committed(&self, matched: impl Fn(NodeId) -> u64) -> u64 {
        let index = majority_index(&self.voters, &matched);
        if self.is_joint() { index.min(majority_index(&self.outgoing, &matched)) } else { index }
    }

    /// The state of an election. In a joint configuration it must be won in both.
    pub fn tally(&self, vote: impl Fn(NodeId) -> Option<bool>) -> Tally {
        match (majority_tally(&self.voters, &vote), majority_tally(&self.outgoing, &vote)) {
            (Tally::Won, Tally::Won) => Tally::Won,
            (Tally::Lost, _) | (_, Tally::Lost) => Tally::Lost,
            (Tally::Pending, _) | (_, Tally::Pending) => Tally::Pending,
        }
    }

    /// Returns true if the servers for which `has` is true are a majority; in a joint
    /// configuration, of both.
    pub fn is_quorum(&self, has: impl Fn(NodeId) -> bool) -> bool {
        is_majority(&self.voters, &has) && is_majority(&self.outgoing, &has)
    }

    /// Both parts of a joint configuration as one. A majority of it is not sufficient.
    #[must_use]
    pub fn union(&self) -> Self {
        Self::new(self.voters.iter().chain(&self.outgoing).copied(), [])
    }

    /// The configuration after one change. Majorities before and after it overlap, as at most one
    /// voter changes.
    pub fn changed(&self, change: Change) -> Result<Self, &'static str> {
        if self.is_joint() {
            return Err("the configuration is joint; leave it first");
        }
        let mut next = self.clone();
        next.apply(change);
        next.checked(self)
    }

    /// The joint configuration for these changes.
    pub fn joined(&self, changes: &[Change], auto_leave: bool) -> Result<Self, &'static str> {
        if self.is_joint() {
            return Err("the configuration is already joint");
        }
        let mut next = self.clone();
        for change in changes {
            next.apply(*change);
        }
        next.outgoing.clone_from(&self.voters);
        next.auto_leave = auto_leave;
        let keeps_vote = |id: &NodeId| self.voters.contains(id);
        next.learners_next = next.learners.iter().copied().filter(keeps_vote).collect();
        next.learners.retain(|id| !keeps_vote(id));
        next.checked(self)
    }

    /// The configuration after these changes, without a joint one. Its majorities need not overlap
    /// with the old ones; [`joined`](Self::joined) prevents that.
    pub fn switched(&self, changes: &[Change]) -> Result<Self, &'static str> {
        let mut next = self.clone();
        for change in changes {
            next.apply(*change);
        }
        next.checked(self)
    }

    /// The configuration after a joint one.
    pub fn left(&self) -> Result<Self, &'static str> {
        if !self.is_joint() {
            return Err("there is no joint configuration to leave");
        }
        let learners = self.learners.iter().chain(&self.learners_next).copied();
        Ok(Self::new(self.voters.iter().copied(), learners))
    }

    fn apply(&mut self, change: Change) {
        let (Change::AddVoter(id) | Change::AddLearner(id) | Change::Remove(id)) = change;
        self.voters.retain(|voter| *voter != id);
        self.learners.retain(|learner| *learner != id);
        match change {
            Change::AddVoter(_) => insert(&mut self.voters, id),
            Change::AddLearner(_) => insert(&mut self.learners, id),
            Change::Remove(_) => {}
        }
    }

    /// The text of its log entry: `voters 1,2,3`, `old 1,2,3 + new 3,4,5`.
    pub(super) fn label(&self) -> String {
        let voters = if self.is_joint() { "new" } else { "voters" };
        let parts = [("old", &self.outgoing), (voters, &self.voters), ("learners", &self.learners)];
        let parts = parts.into_iter().filter(|(_, ids)| !ids.is_empty());
        parts
            .map(|(name, ids)| format!("{name} {}", numbers(ids, ",")))
            .collect::<Vec<_>>()
            .join(" + ")
    }

    fn checked(self, old: &Self) -> Result<Self, &'static str> {
        if self.voters.is_empty() {
            return Err("the configuration would have no voters");
        }
        if self == *old {
            return Err("the configuration would not change");
        }
        Ok(self)
    }
}

fn numbers(ids: &[NodeId], separator: &str) -> String {
    ids.iter().map(|id| (id.number() + 1).to_string()).collect::<Vec<_>>().join(separator)
}

fn insert(list: &mut Vec<NodeId>, id: NodeId) {
    if let Err(position) = list.binary_search(&id) {
        list.insert(position, id);
    }
}

impl fmt::Display for Membership {
    /// `(1 2 3)`; joint `(3 4 5)&(1 2 3)`; with learners `(1 2 3) learners (6)`. Servers are
    /// numbered from 1 in the order of the node list.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list =
            |f: &mut fmt::Formatter<'_>, ids: &[NodeId]| write!(f, "({})", numbers(ids, " "));
        list(f, &self.voters)?;
        if self.is_joint() {
            f.write_str("&")?;
            list(f, &self.outgoing)?;
        }
        if !self.learners.is_empty() {
            f.write_str(" learners ")?;
            list(f, &self.learners)?;
        }
        if !self.learners_next.is_empty() {
            f.write_str(" then learners ")?;
            list(f, &self.learners_next)?;
        }
        Ok(())
    }
}
