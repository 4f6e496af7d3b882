//! Invariants of every protocol in which a leader replicates a log.

use std::collections::BTreeMap;

use sim_engine::{
    EventId, Evidence, InvariantInfo, Key, Look, Meaning, Node, NodeId, Reads, Topics, Violation,
};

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

    /// Returns the key and the value of the client's write at `index`, for the figure of a
    /// violation; `None` for other entries.
    fn write_at(_log: &Self::Durable, _index: u64) -> Option<(Key, i64)> {
        None
    }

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

    /// See [`Replicated::write_at`].
    fn write_at(_log: &Self::Durable, _index: u64) -> Option<(Key, i64)> {
        None
    }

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

    fn write_at(log: &S::Durable, index: u64) -> Option<(Key, i64)> {
        S::write_at(log, index)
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
    evidence: Vec<Meaning>,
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

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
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
            let leads = |node, event| Evidence::new(node, event, format!("leads {term} {epoch}"));
            self.evidence = vec![leads(first, earlier).into(), leads(look.node, event).into()];
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }

    /// The evidence for the violation of [`Self::elected`].
    pub fn violation_meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// A committed index.
#[derive(Clone, Copy, Debug)]
struct Commit {
    /// The digest of the log at the index.
    digest: u64,
    /// The epoch of the commit.
    epoch: u64,
    leader: NodeId,
    event: EventId,
}

/// Every committed entry is in the log of every leader of a later epoch.
#[derive(Clone, Debug, Default)]
pub struct LeaderCompleteness {
    /// By index, from 1.
    committed: Vec<Commit>,
    evidence: Vec<Meaning>,
}

impl LeaderCompleteness {
    /// Records the commits up to `index`.
    fn extend(&mut self, index: u64, commit: impl Fn(u64) -> Commit) {
        self.committed.extend((length(&self.committed) + 1..=index).map(commit));
    }
}

/// The commit of the first write that `log` lacks, if a disk still has it.
fn missing_write<N: Replicated>(
    committed: &[Commit],
    log: &N::Durable,
    look: &Look<'_, N>,
) -> Option<Evidence> {
    let indexed = (1_u64..).zip(committed);
    let mut missing = indexed.filter(|(index, commit)| !N::covers(log, *index, commit.digest));
    missing.find_map(|(index, commit)| {
        let mut disks = look.node_list().ids().map(|id| look.durable(id));
        let disk = disks.find(|disk| N::digest_at(disk, index) == Some(commit.digest))?;
        let (key, value) = N::write_at(disk, index)?;
        let text = format!("commits {key}={value} at index {index}");
        Some(Evidence::new(commit.leader, commit.event, text).about_write(key, value))
    })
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
                let leader = look.node;
                self.extend(index, |index| Commit { digest: digest(index), epoch, leader, event });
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
            let unnamed = Evidence::new(last.leader, last.event, format!("commits index {index}"));
            let commits = missing_write(&self.committed[..earlier], log, look).unwrap_or(unnamed);
            let leads = Evidence::new(look.node, event, format!("leads {term} {epoch} without it"));
            self.evidence = vec![commits.into(), leads.into()];
            return Err(Violation::new(why, [last.event, event]));
        }
        Ok(true)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// All servers have the same state after they have applied the same index. Compares states, not
/// entries: this also finds entries that are executed differently and incomplete snapshots.
#[derive(Clone, Debug, Default)]
pub struct StateMachineSafety {
    /// The first state at each index, its server and the event.
    applied: Vec<Option<(u64, NodeId, EventId)>>,
    evidence: Vec<Meaning>,
}

/// The two servers whose states differ at `index`, with their writes there if those differ, too.
fn different_states<N: Replicated>(
    servers: [(NodeId, EventId); 2],
    index: u64,
    look: &Look<'_, N>,
) -> Vec<Meaning> {
    let writes = servers.map(|(node, _)| {
        let in_memory = look.memory(node).and_then(N::memory);
        N::write_at(in_memory.unwrap_or_else(|| look.durable(node)), index)
    });
    let side = |position: usize, which: &str| {
        let (node, event) = servers[position];
        let write = if writes[0] == writes[1] { None } else { writes[position] };
        let Some((key, value)) = write else {
            return Evidence::new(node, event, format!("has {which} state at index {index}"));
        };
        let text = format!("applies {key}={value} at index {index}");
        Evidence::new(node, event, text).about_write(key, value)
    };
    vec![side(0, "one").into(), side(1, "another").into()]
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
            // A server returns to an index after a restart or a truncation.
            let why = if node == look.node {
                format!("{one} reaches log index {index} again, but with a different state")
            } else {
                format!("{one} and {two} have different states after applying log index {index}")
            };
            self.evidence = different_states([(node, earlier), (look.node, event)], index, look);
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(earlier != event)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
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
