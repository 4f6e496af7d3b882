//! The topics of facts and messages, by which invariants select them.

use sim_engine::Topics;

/// Elections, epochs and the loss of a leader.
pub(super) const ROLES: Topics = Topics::one(0);
/// Proposals.
pub(super) const PROPOSALS: Topics = Topics::one(1);
/// Commits by the leader.
pub(super) const COMMITS: Topics = Topics::one(2);
/// Transactions applied at a server that serves, and the begin of its service.
pub(super) const APPLIES: Topics = Topics::one(3);
/// Replies to clients and events of watches.
pub(super) const REPLIES: Topics = Topics::one(4);
/// Expired sessions and deleted ephemeral nodes, and the message that reports signs of life.
pub(super) const SESSIONS: Topics = Topics::one(5);
/// The messages TRUNC and SNAP, which remove the history of a learner or a part of it.
pub(super) const REWRITES: Topics = Topics::one(6);
