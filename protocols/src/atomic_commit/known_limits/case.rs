//! Decides for one transaction whether a node has mistaken a slow node for a crashed one.
//!
//! A *leader* is the coordinator, or a participant that has taken over from it.
//!
//! A decision is exempt only if its timeout has elapsed or the clock of its node was wrong, because
//! a node that gives up early has a bug:
//!
//! - To decide without the reply of a node that is up, the coordinator must have waited for
//!   `vote_timeout`, and a participant that took over for `collect_timeout`.
//! - To take over from a leader that is up, a participant must have waited for `doubt_timeout`. The
//!   wait counts from the last PRE-COMMIT or inquiry of a leader that reached it in doubt, or else
//!   from the start of the transaction.
//! - To decide by its own timeout, a participant must have waited in the same way.
//!
//! Two cases need no such evidence: the PRE-COMMIT of an earlier leader arrives after a takeover,
//! or a leader with all votes logs a commit while its PRE-COMMIT still waits for the disk.

use std::sync::Arc;

use sim_engine::{Duration, EventId, Instant, Look, MachineTimes, NodeId, VecMap};

use super::{OWN_TIMEOUT, SUSPICION};
use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Variant};
use crate::atomic_commit::state::{Decision, Log, Plan};

/// The nodes that are up, each with the event of its last start.
#[derive(Clone, Debug, Default)]
pub(super) struct Running(VecMap<NodeId, EventId>);

impl Running {
    pub(super) fn note_start(&mut self, node: NodeId, event: EventId) {
        self.0.insert(node, event);
    }

    pub(super) fn note_crash(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    pub(super) fn is_up(&self, node: NodeId) -> bool {
        self.0.contains_key(&node)
    }

    /// Returns `true` if a node has been up without a break since this event.
    pub(super) fn is_up_since(&self, node: NodeId, event: EventId) -> bool {
        self.0.get(&node).is_some_and(|start| *start <= event)
    }
}

/// A node at one moment, with what it takes to tell whether one of its timeouts has elapsed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timing<'a> {
    pub(super) now: Instant,
    pub(super) machine: MachineTimes,
    pub(super) config: &'a Config,
}

impl<'a> Timing<'a> {
    pub(super) fn of(look: &Look<'a, CommitNode>) -> Self {
        Self { now: look.at, machine: look.machine(look.node), config: look.config() }
    }

    /// A node with a wrong clock can't measure a timeout, so it may give up at any time.
    fn has_waited(self, since: Instant, timeout: Duration) -> bool {
        self.now.since(since) >= timeout || self.machine.had_clock_fault(since)
    }
}

/// The evidence about one transaction.
#[derive(Clone, Debug, Default)]
pub(super) struct Case {
    /// The result: the first known limit that has affected a decision.
    pub(super) limit: Option<&'static str>,
    pub(super) plan: Option<Arc<Plan>>,
    /// When the coordinator began the transaction.
    pub(super) began_at: Instant,

    // The vote.
    /// The first yes of each participant.
    pub(super) voters: VecMap<NodeId, EventId>,
    /// When the last participant first voted yes.
    pub(super) voted_at: Instant,
    pub(super) prepared: Vec<NodeId>,
    pub(super) has_sent_pre_commit: bool,
    /// The participants that have acknowledged a PRE-COMMIT.
    pub(super) pre_committed: Vec<NodeId>,

    // The leaders.
    /// Each leader, with the event at which it began to lead. The coordinator comes first.
    pub(super) leaders: Vec<(NodeId, EventId)>,
    /// Whether a participant has taken over from a leader that was up, or whose message was late.
    pub(super) has_rivals: bool,
    /// The requests of undecided leaders whose replies haven't arrived.
    pub(super) awaited: Vec<Request>,
    /// When a leader's message last restarted the timer of each participant in doubt.
    pub(super) heard_at: VecMap<NodeId, Instant>,

    // The decisions.
    /// The nodes that have reported a decision, and whether any of those was a commit.
    pub(super) decided: Vec<NodeId>,
    pub(super) has_commit: bool,
    /// The participants to which the coordinator has sent its decision.
    pub(super) told: Vec<NodeId>,
    /// The decisions that nodes may have logged just before they crashed.
    unreported: Vec<Unreported>,
}

/// A PRE-COMMIT or an inquiry that a leader has sent to a participant.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) leader: NodeId,
    pub(super) participant: NodeId,
    pub(super) is_pre_commit: bool,
    pub(super) sent: EventId,
    /// The earliest time at which the leader can have set its timer for the reply.
    pub(super) since: Instant,
}

/// A decision that would be a known limit, if the log of its node turns out to have it.
#[derive(Clone, Copy, Debug)]
struct Unreported {
    node: NodeId,
    limit: &'static str,
    /// Whether the limit only applies if that decision is a commit.
    needs_commit: bool,
}

impl Case {
    pub(super) fn is_coordinator(&self, node: NodeId) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.coordinator == node)
    }

    pub(super) fn has_all_votes(&self) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.branches.len() == self.voters.len())
    }

    /// Returns `true` if a leader other than this node has been up ever since it began to lead.
    pub(super) fn has_other_leader(&self, node: NodeId, running: &Running) -> bool {
        self.leaders.iter().any(|(id, since)| *id != node && running.is_up_since(*id, *since))
    }

    /// Returns `true` if a participant can have waited for `doubt_timeout`.
    pub(super) fn is_overdue(&self, node: NodeId, timing: Timing<'_>) -> bool {
        let since = self.heard_at.get(&node).copied().unwrap_or(self.began_at);
        timing.has_waited(since, timing.config.doubt_timeout())
    }

    /// Returns `true` if a leader that decides now does so by a wrong suspicion: either it has a
    /// rival, or a participant is up but its reply is later than the timeout.
    pub(super) fn suspects(&self, leader: NodeId, running: &Running, timing: Timing<'_>) -> bool {
        let config = timing.config;
        let timeout = if self.is_coordinator(leader) {
            config.vote_timeout
        } else {
            config.collect_timeout()
        };

        let mut requests = self.awaited.iter().filter(|request| request.leader == leader);
        let has_late_reply = requests.any(|request| {
            running.is_up_since(request.participant, request.sent)
                && timing.has_waited(request.since, timeout)
        });
        self.has_rivals || has_late_reply
    }

    /// Returns the known limit of a participant that decides by its own timeout.
    pub(super) fn limit_of_timeout(
        &self,
        node: NodeId,
        running: &Running,
        timing: Timing<'_>,
    ) -> Option<&'static str> {
        // It's a bug if a running coordinator has kept its decision from the participant.
        let (coordinator, began) = *self.leaders.first()?;
        let is_withheld = running.is_up_since(coordinator, began)
            && self.decided.contains(&coordinator)
            && !self.told.contains(&node);
        if is_withheld || self.decided.contains(&node) || !self.is_overdue(node, timing) {
            return None;
        }

        let limit = if self.has_other_leader(node, running) { SUSPICION } else { OWN_TIMEOUT };
        Some(limit.reason)
    }

    /// Notes that a node stops, by a crash or at the end of the run. It may have logged a decision
    /// without reporting it, which [`Self::read_log`] checks later.
    pub(super) fn note_stop(&mut self, node: NodeId, running: &Running, timing: Timing<'_>) {
        if self.decided.contains(&node) {
            return;
        }

        // In the popular variant, a participant decides by its timeout.
        if timing.config.variant == Variant::Popular && self.voters.contains_key(&node) {
            let needs_commit = self.pre_committed.contains(&node);
            let limit = self.limit_of_timeout(node, running, timing);
            self.unreported.extend(limit.map(|limit| Unreported { node, limit, needs_commit }));
            return;
        }

        // Otherwise, only a leader decides. If its disk is slow, its PRE-COMMIT can even time out
        // before it is sent.
        let is_leader = self.leaders.iter().any(|(leader, _)| *leader == node);
        let suspects = self.suspects(node, running, timing);
        let is_any_voter_up = self.voters.keys().any(|voter| running.is_up(*voter));
        let holds_pre_commit = self.has_all_votes() && is_any_voter_up && !self.has_sent_pre_commit;

        if is_leader && (suspects || holds_pre_commit) {
            let limit = SUSPICION.reason;
            self.unreported.push(Unreported { node, limit, needs_commit: !suspects });
        }
    }

    /// Checks whether a node has really logged the decisions that it may have made as it stopped.
    pub(super) fn read_log(&mut self, node: NodeId, log: &Log) {
        let Some(plan) = &self.plan else { return };
        for unreported in self.unreported.extract_if(.., |unreported| unreported.node == node) {
            let logged = log.decision(plan.txn);
            if logged.is_some_and(|it| it == Decision::Commit || !unreported.needs_commit) {
                self.limit.get_or_insert(unreported.limit);
            }
        }
    }
}
