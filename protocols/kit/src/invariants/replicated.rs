//! Invariants of every protocol in which a leader replicates a log.

use std::collections::BTreeMap;

use sim_engine::{EventId, InvariantInfo, Look, Node, NodeId, Reads, Topics, Violation};

use super::facts::{Checked, FactInvariant};
use super::info::safety;
use crate::service::{Service, ServiceNode};

/// What a fact means for a replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Milestone {
    /// The server became leader of this epoch.
    Elected { epoch: u64 },
    /// The server, leader of this epoch, committed all entries up to this index.
    Committed { epoch: u64, index: u64 },
    /// The server has applied all entries up to this index. `state` is the digest of its state.
    Applied { index: u64, state: u64 },
}

/// A node with a replicated log. Indices begin at 1. Two logs with the same digest at an index have
/// the same entries up to it. A [`Service`] implements [`ReplicatedService`] instead.
pub trait Replicated: Node {
    /// The protocol's term for an epoch.
    const EPOCH: &'static str;
    /// The topics of all facts that are milestones.
    const TOPICS: Topics = Topics::UNKNOWN;
    /// The topics of [`Milestone::Elected`] alone.
    const ELECTED: Topics = Self::TOPICS;
    /// The topics of [`Milestone::Committed`] alone.
    const COMMITTED: Topics = Self::TOPICS;
    /// The topics of [`Milestone::Applied`] alone.
    const APPLIED: Topics = Self::TOPICS;

    /// Returns the meaning of a fact.
    fn milestone(fact: &Self::Fact) -> Option<Milestone>;

    /// Returns the copy of the durable state in memory, with the log; `None` for a client.
    fn memory(&self) -> Option<&Self::Durable>;

    /// Returns the digest of a log at `index`; `None` if there is no entry, or if a snapshot has
    /// replaced it.
    fn digest_at(log: &Self::Durable, index: u64) -> Option<u64>;

    /// Returns `true` if a log has this digest at `index`, or if a snapshot has replaced the entry.
    fn covers(log: &Self::Durable, index: u64, digest: u64) -> bool;

    /// Returns `true` if the servers for which `has` is true are a quorum, in the configuration of
    /// this server.
    fn is_quorum(&self, has: &dyn Fn(NodeId) -> bool) -> bool;
}

/// Implements [`Replicated`] for the [`ServiceNode`] of a service, which only this crate can do.
pub trait ReplicatedService: Service {
    /// See [`Replicated::EPOCH`].
    const EPOCH: &'static str;
    /// See [`Replicated::TOPICS`].
    const TOPICS: Topics = Topics::UNKNOWN;
    /// See [`Replicated::ELECTED`].
    const ELECTED: Topics = Self::TOPICS;
    /// See [`Replicated::COMMITTED`].
    const COMMITTED: Topics = Self::TOPICS;
    /// See [`Replicated::APPLIED`].
    const APPLIED: Topics = Self::TOPICS;

    /// See [`Replicated::milestone`].
    fn milestone(fact: &Self::Fact) -> Option<Milestone>;

    /// Returns the copy of the durable state in memory, with the log.
    fn memory(&self) -> &Self::Durable;

    /// See [`Replicated::digest_at`].
    fn digest_at(log: &Self::Durable, index: u64) -> Option<u64>;

    /// See [`Replicated::covers`].
    fn covers(log: &Self::Durable, index: u64, digest: u64) -> bool;

    /// See [`Replicated::is_quorum`].
    fn is_quorum(&self, has: &dyn Fn(NodeId) -> bool) -> bool;
}

impl<S: ReplicatedService> Replicated for ServiceNode<S> {
    const EPOCH: &'static str = S::EPOCH;
    const TOPICS: Topics = S::TOPICS;
    const ELECTED: Topics = S::ELECTED;
    const COMMITTED: Topics = S::COMMITTED;
    const APPLIED: Topics = S::APPLIED;

    #[inline]
    fn milestone(fact: &S::Fact) -> Option<Milestone> {
        S::milestone(fact)
    }

    fn memory(&self) -> Option<&S::Durable> {
        self.server().map(S::memory)
    }

    fn digest_at(log: &S::Durable, index: u64) -> Option<u64> {
        S::digest_at(log, index)
    }

    fn covers(log: &S::Durable, index: u64, digest: u64) -> bool {
        S::covers(log, index, digest)
    }

    fn is_quorum(&self, has: &dyn Fn(NodeId) -> bool) -> bool {
        self.server().is_some_and(|server| server.is_quorum(has))
    }
}

/// The log of the node that took the step.
fn log<'a, N: Replicated>(look: &Look<'a, N>) -> Option<&'a N::Durable> {
    look.memory(look.node)?.memory()
}

/// At most one leader per epoch.
#[derive(Clone, Debug, Default)]
pub struct ElectionSafety {
    leaders: BTreeMap<u64, (NodeId, EventId)>,
}

impl<N: Replicated> FactInvariant<N> for ElectionSafety {
    const INFO: InvariantInfo = safety(
        "election-safety",
        "at most one leader per epoch",
        "at most one server becomes leader in an epoch",
    );

    fn reads(_: &N::Config) -> Reads {
        Reads::facts(N::ELECTED)
    }

    fn check(&mut self, fact: &N::Fact, event: EventId, look: &Look<'_, N>) -> Checked {
        let Some(Milestone::Elected { epoch }) = N::milestone(fact) else { return Ok(false) };
        self.elected(N::EPOCH, epoch, event, look)
    }
}

impl ElectionSafety {
    /// Checks that the node which took the step is the only leader of this epoch, for protocols
    /// with several logs. `term` is their word for an epoch.
    pub fn elected<N: Node>(
        &mut self,
        term: &str,
        epoch: u64,
        event: EventId,
        look: &Look<'_, N>,
    ) -> Checked {
        let (first, earlier) = *self.leaders.entry(epoch).or_insert((look.node, event));
        if first != look.node {
            let one = look.node_list().name(first);
            let two = look.node_list().name(look.node);
            let why = format!("{one} and {two} both became leader in {term} {epoch}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }
}

/// A committed index.
#[derive(Clone, Copy, Debug)]
struct Commit {
    /// The digest of the log at the index.
    digest: u64,
    /// The epoch of the commit.
    epoch: u64,
    event: EventId,
}

/// Every committed entry is in the log of every leader of a later epoch.
#[derive(Clone, Debug, Default)]
pub struct LeaderCompleteness {
    /// By index, from 1.
    committed: Vec<Commit>,
}

impl LeaderCompleteness {
    /// Records the commits up to `index`.
    fn extend(&mut self, index: u64, commit: impl Fn(u64) -> Commit) {
        self.committed.extend((length(&self.committed) + 1..=index).map(commit));
    }
}

impl<N: Replicated> FactInvariant<N> for LeaderCompleteness {
    const INFO: InvariantInfo = safety(
        "leader-completeness",
        "leaders have all committed entries",
        "a committed entry is in the log of every leader of a later epoch",
    );

    fn reads(_: &N::Config) -> Reads {
        Reads::facts(N::ELECTED.and(N::COMMITTED))
    }

    fn check(&mut self, fact: &N::Fact, event: EventId, look: &Look<'_, N>) -> Checked {
        let (Some(milestone), Some(log)) = (N::milestone(fact), log(look)) else {
            return Ok(false);
        };
        let epoch = match milestone {
            Milestone::Elected { epoch } => epoch,
            Milestone::Committed { epoch, index } => {
                let digest = |index| N::digest_at(log, index).unwrap_or(0);
                self.extend(index, |index| Commit { digest: digest(index), epoch, event });
                return Ok(false);
            }
            Milestone::Applied { .. } => return Ok(false),
        };
        // The epochs of commits never decrease along the log, so comparing the last entry is
        // sufficient.
        let earlier = self.committed.partition_point(|commit| commit.epoch < epoch);
        let Some(last) = self.committed[..earlier].last() else { return Ok(false) };
        let index = length(&self.committed[..earlier]);
        if !N::covers(log, index, last.digest) {
            let name = look.node_list().name(look.node);
            let term = N::EPOCH;
            let why = format!(
                "{name} became leader of {term} {epoch}, but its log lacks a committed entry at or \
                 before log index {index}"
            );
            return Err(Violation::new(why, [last.event, event]));
        }
        Ok(true)
    }
}

/// All servers have the same state after they have applied the same index. Compares states, not
/// entries: this also finds entries that are executed differently and incomplete snapshots.
#[derive(Clone, Debug, Default)]
pub struct StateMachineSafety {
    /// The first state at each index, its server and the event.
    applied: Vec<Option<(u64, NodeId, EventId)>>,
}

impl<N: Replicated> FactInvariant<N> for StateMachineSafety {
    const INFO: InvariantInfo = safety(
        "state-machine-safety",
        "same entry applied at each index",
        "all servers have the same state after they have applied the same index",
    );

    fn reads(_: &N::Config) -> Reads {
        Reads::facts(N::APPLIED)
    }

    fn check(&mut self, fact: &N::Fact, event: EventId, look: &Look<'_, N>) -> Checked {
        let Some(Milestone::Applied { index, state }) = N::milestone(fact) else {
            return Ok(false);
        };
        let position = usize::try_from(index).expect("a log fits in memory");
        if self.applied.len() <= position {
            self.applied.resize(position + 1, None);
        }
        let (first, node, earlier) =
            *self.applied[position].get_or_insert((state, look.node, event));
        if first != state {
            let one = look.node_list().name(node);
            let two = look.node_list().name(look.node);
            let why =
                format!("{one} and {two} have different states after applying log index {index}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(earlier != event)
    }
}

/// An entry is on the disks of a quorum when a leader commits it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Durability;

impl<N: Replicated> FactInvariant<N> for Durability {
    const INFO: InvariantInfo = safety(
        "durability",
        "commits are on a majority of disks",
        "an entry is on the disks of a majority when a leader commits it",
    );

    fn reads(_: &N::Config) -> Reads {
        Reads::facts(N::COMMITTED)
    }

    fn check(&mut self, fact: &N::Fact, event: EventId, look: &Look<'_, N>) -> Checked {
        let (Some(Milestone::Committed { index, .. }), Some(leader)) =
            (N::milestone(fact), look.memory(look.node))
        else {
            return Ok(false);
        };
        // The entry can be compacted in the same step.
        let Some(wanted) = log(look).and_then(|log| N::digest_at(log, index)) else {
            return Ok(false);
        };
        if !leader.is_quorum(&|id| N::covers(look.durable(id), index, wanted)) {
            let name = look.node_list().name(look.node);
            let why =
                format!("{name} committed log index {index}, which is not on a quorum of disks");
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}

fn length<T>(list: &[T]) -> u64 {
    u64::try_from(list.len()).unwrap_or(u64::MAX)
}
