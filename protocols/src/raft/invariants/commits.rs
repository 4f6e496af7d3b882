//! Invariants of committed and applied entries.

use std::hash::BuildHasherDefault;
use std::sync::Arc;

use indexmap::IndexMap;
use sim_engine::{DigestHasher, EventId, Invariant, InvariantInfo, Look, Reads, Violation};

use super::{entry_mut, server};
use crate::kit::{Checked, FactInvariant, safety};
use crate::raft::config::{Profile, RaftConfig};
use crate::raft::facts::Fact;
use crate::raft::server::Server;
use crate::raft::state::Membership;
use crate::raft::{RaftNode, topics};

/// An entry is on the disks of a majority when a leader commits it; in a joint configuration, of
/// both majorities. Unlike the invariant of the kit, it follows changes of the configuration.
#[derive(Clone, Debug, Default)]
pub(super) struct Durability {
    /// The configuration in effect on each server after its last step. In etcd's profile, a
    /// configuration that takes effect in a step does not count for the commits of that step.
    before: Vec<Option<Arc<Membership>>>,
    exercised: u64,
}

impl Durability {
    /// Records the configuration of this server and returns the one that determined commits in this
    /// step.
    fn members(&mut self, look: &Look<'_, RaftNode>, server: &Server) -> Arc<Membership> {
        let before = entry_mut(&mut self.before, look.node);
        let is_same = before.as_ref().is_some_and(|before| Arc::ptr_eq(before, &server.members));
        if is_same {
            return Arc::clone(&server.members);
        }
        let earlier = before.replace(Arc::clone(&server.members));
        match look.config().profile {
            Profile::Etcd => earlier.unwrap_or_else(|| Arc::clone(&server.members)),
            Profile::Paper => Arc::clone(&server.members),
        }
    }
}

impl Invariant<RaftNode> for Durability {
    fn name(&self) -> &'static str {
        "durability"
    }

    /// A configuration changes with a fact or a restart.
    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::facts(topics::COMMITS.and(topics::MEMBERS)).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let Some(leader) = server(look, look.node) else { return Ok(()) };
        let members = self.members(look, leader);
        for (event, fact) in look.facts() {
            let Fact::Committed { index, .. } = fact else { continue };
            // The entry can be compacted in the same step.
            let Some(wanted) = leader.durable.log.digest_at(*index) else { continue };
            self.exercised += 1;
            let has = |id| look.durable(id).log.covers(*index, wanted);
            if !members.is_quorum(has) {
                let name = look.node_list().name(look.node);
                let copies = members.count_voters(has);
                let why = format!(
                    "{name} committed log index {index}, which is on the disks of {copies} voters"
                );
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// A leader commits only entries of its own term by counting replicas (section 5.4.2, Figure 8).
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct CurrentTermCommit;

impl FactInvariant<RaftNode> for CurrentTermCommit {
    const INFO: InvariantInfo = safety(
        "current-term-commit",
        "old-term entries commit indirectly",
        "a leader commits only entries of its own term by counting replicas",
    );

    fn reads(_: &RaftConfig) -> Reads {
        Reads::facts(topics::COMMITS)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RaftNode>) -> Checked {
        let Fact::Committed { index, term, .. } = fact else { return Ok(false) };
        let Some(leader) = server(look, look.node) else { return Ok(false) };
        let Some(entry_term) = leader.durable.log.term_at(*index) else { return Ok(false) };
        if entry_term != *term {
            let name = look.node_list().name(look.node);
            let why = format!(
                "{name}, leader of term {term}, committed log index {index} of term \
                 {entry_term} by counting replicas"
            );
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}

/// A client command is executed at most once, even if it is sent again (section 8).
#[derive(Clone, Debug, Default)]
pub(super) struct ExactlyOnce {
    /// The first execution of each command, by session and sequence number: its index and event.
    executed: IndexMap<(u64, u64), (u64, EventId), BuildHasherDefault<DigestHasher>>,
    /// By index: the command whose first execution is known to be there.
    known: Vec<Option<(u64, u64)>>,
}

impl FactInvariant<RaftNode> for ExactlyOnce {
    const INFO: InvariantInfo = safety(
        "exactly-once",
        "no command is executed twice",
        "a client command is executed at most once, even if it is sent again",
    );

    fn reads(_: &RaftConfig) -> Reads {
        Reads::facts(topics::APPLIES)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RaftNode>) -> Checked {
        let Fact::Applied { index, executed: Some((session, seq)), .. } = fact else {
            return Ok(false);
        };
        let position = usize::try_from(*index).unwrap_or(usize::MAX);
        if self.known.len() <= position {
            self.known.resize(position + 1, None);
        }
        // Every server executes the command at this index, and repeats it after a crash.
        if self.known[position] == Some((*session, *seq)) {
            return Ok(true);
        }
        let (first_index, earlier) =
            *self.executed.entry((*session, *seq)).or_insert((*index, event));
        if *index != first_index {
            let name = look.node_list().name(look.node);
            let why = format!(
                "{name} executed command {seq} of session {session} at log index {index}, but \
                 it was already executed at log index {first_index}"
            );
            return Err(Violation::new(why, [earlier, event]));
        }
        self.known[position] = Some((*session, *seq));
        Ok(true)
    }
}
