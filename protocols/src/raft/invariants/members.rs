//! Invariants of configuration changes.

use sim_engine::{EventId, InvariantInfo, Look, NodeId, Reads, Violation};

use super::{entry_mut, server};
use crate::kit::{Checked, FactInvariant, safety};
use crate::raft::config::RaftConfig;
use crate::raft::facts::{Fact, Upkeep};
use crate::raft::state::Membership;
use crate::raft::{RaftNode, topics};

/// The majorities of configurations that can elect a leader overlap (dissertation 4.1, figure 4.3,
/// and the correction of 2015). That requires that a log has at most one uncommitted configuration,
/// and that a server uses no configuration but those of its log and snapshot.
///
/// A configuration can elect a leader if the logs of a majority of its voters are no more
/// up-to-date than that of the server that uses it. Checked whenever a configuration takes effect.
#[derive(Clone, Debug, Default)]
pub(super) struct QuorumOverlap {
    /// The last configuration change of each server.
    last: Vec<Option<EventId>>,
    /// The highest committed index.
    committed: u64,
}

impl FactInvariant<RaftNode> for QuorumOverlap {
    const INFO: InvariantInfo = safety(
        "quorum-overlap",
        "majorities of configurations overlap",
        "the majorities of configurations that can elect a leader overlap, and a log has at \
         most one uncommitted configuration",
    );

    fn reads(_: &RaftConfig) -> Reads {
        Reads::facts(topics::COMMITS.and(topics::MEMBERS).and(topics::ROLES))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RaftNode>) -> Checked {
        if let Fact::Committed { index, .. } = fact {
            self.committed = self.committed.max(*index);
        }
        if let Fact::BecameFollower { .. } = fact
            && let Some(why) = find_unlogged(look)
        {
            return Err(Violation::new(why, [event]));
        }
        let Fact::Upkeep(Upkeep::MembersChanged { .. }) = fact else { return Ok(false) };
        let before = entry_mut(&mut self.last, look.node).replace(event);
        if let Some(why) = find_uncommitted_pair(look, self.committed) {
            return Err(Violation::new(why, before.into_iter().chain([event])));
        }
        let candidates: Vec<NodeId> =
            look.node_list().ids().filter(|id| server(look, *id).is_some()).collect();
        for (position, one) in candidates.iter().enumerate() {
            for two in &candidates[position + 1..] {
                if let Some(why) = find_disjoint_quorums(look, *one, *two) {
                    let changed = [one, two].map(|id| *entry_mut(&mut self.last, *id));
                    let changed = changed.into_iter().chain([before]).flatten();
                    return Err(Violation::new(why, changed.chain([event])));
                }
            }
        }
        Ok(true)
    }
}

/// Describes the latest configuration of a server if that is neither in its log nor its snapshot.
fn find_unlogged(look: &Look<'_, RaftNode>) -> Option<String> {
    let server = server(look, look.node)?;
    let (index, members) = server.configs.latest();
    let name = look.node_list().name(look.node);
    (*index > server.durable.log.last_index()).then(|| {
        format!("{name} has configuration {members} of log index {index}, which is not in its log")
    })
}

/// Describes two uncommitted configurations in the log of a server, if there are two.
fn find_uncommitted_pair(look: &Look<'_, RaftNode>, committed: u64) -> Option<String> {
    let (one, two) = server(look, look.node)?.configs.two_after(committed)?;
    let name = look.node_list().name(look.node);
    Some(format!("{name} has two uncommitted configurations, at log indexes {one} and {two}"))
}

/// Describes two servers that can both be elected by disjoint majorities, if so.
fn find_disjoint_quorums(look: &Look<'_, RaftNode>, one: NodeId, two: NodeId) -> Option<String> {
    let members = |id| server(look, id).map(|server| &server.members);
    let first = members(one)?;
    let second = members(two)?;
    if first == second || !first.is_voter(one) || !second.is_voter(two) {
        return None;
    }
    let is_disjoint = voter_sets(first).into_iter().all(|set| {
        voter_sets(second).into_iter().all(|other| are_disjoint(look, (one, set), (two, other)))
    });
    is_disjoint.then(|| {
        let name = |id| look.node_list().name(id);
        let one = name(one);
        let two = name(two);
        format!(
            "{one} with configuration {first} and {two} with {second} can be elected by disjoint \
             majorities"
        )
    })
}

/// The sets of voters of which a majority is required.
fn voter_sets(members: &Membership) -> Vec<&[NodeId]> {
    let outgoing = members.is_joint().then_some(members.outgoing());
    [Some(members.voters()), outgoing].into_iter().flatten().collect()
}

/// Returns true if both candidates can get the votes of disjoint majorities.
fn are_disjoint(
    look: &Look<'_, RaftNode>,
    (one, ours): (NodeId, &[NodeId]),
    (two, theirs): (NodeId, &[NodeId]),
) -> bool {
    let end = |id| {
        let log = &look.durable(id).log;
        (log.last_term(), log.last_index())
    };
    let would_vote = |voter: NodeId, candidate: NodeId| end(voter) <= end(candidate);
    let for_one: Vec<&NodeId> = ours.iter().filter(|id| would_vote(**id, one)).collect();
    let for_two: Vec<&NodeId> = theirs.iter().filter(|id| would_vote(**id, two)).collect();
    let shared = for_one.iter().filter(|id| for_two.contains(id)).count();
    let missing = |all: &[NodeId], votes: usize| (all.len() / 2 + 1).saturating_sub(votes - shared);
    let lack_one = missing(ours, for_one.len());
    let lack_two = missing(theirs, for_two.len());
    for_one.len() > ours.len() / 2
        && for_two.len() > theirs.len() / 2
        && lack_one + lack_two <= shared
}
