//! The topics of facts and messages, by which invariants select them.

use sim_engine::Topics;

/// Facts: changes of roles, terms and leaders.
pub(super) const ROLES: Topics = Topics::one(0);
/// Facts: votes granted and rejected. Messages: RequestVote and its replies.
pub(super) const VOTES: Topics = Topics::one(1);
/// Facts: committed entries.
pub(super) const COMMITS: Topics = Topics::one(2);
/// Facts: applied entries and installed snapshots.
pub(super) const APPLIES: Topics = Topics::one(3);
/// Facts: reads served without the log. Messages: client requests.
pub(super) const REQUESTS: Topics = Topics::one(4);
/// Facts: configuration changes that took effect.
pub(super) const MEMBERS: Topics = Topics::one(5);
/// Messages with the sender's term.
pub(super) const TERMS: Topics = Topics::one(6);
/// Replies of followers to the leader.
pub(super) const ANSWERS: Topics = Topics::one(7);
/// Replies to RequestVote and PreVote.
pub(super) const VOTE_REPLIES: Topics = Topics::one(8);
