//! Invariants about participants in doubt.

use sim_engine::{
    Delivery, DiskSpec, Duration, End, Excuse, Instant, Invariant, Link, Look, Moment, NodeId,
    NodeList, Phase, Reads, Recovery, Violation,
};

use crate::atomic_commit::CommitNode;
use crate::atomic_commit::config::{Config, Phases, Variant};
use crate::atomic_commit::evidence::{Table, participant};
use crate::atomic_commit::facts::{Fact, Source};
use crate::atomic_commit::known_limits;
use crate::atomic_commit::message::Message;
use crate::atomic_commit::participant::{Doubt, Participant};
use crate::atomic_commit::roles::CommitRole;
use crate::atomic_commit::state::{Plan, PreDecision, Txn};
use crate::kit::too_slow;

/// A participant holds its locks from its yes vote to the decision.
#[derive(Clone, Copy, Debug, Default)]
pub struct StrictTwoPhaseLocking {
    exercised: u64,
}

impl Invariant<CommitNode> for StrictTwoPhaseLocking {
    fn name(&self) -> &'static str {
        "strict-two-phase-locking"
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        let Some(participant) = participant(look.memory(look.node)) else { return Ok(()) };
        for (txn, doubt) in participant.log.doubts.iter() {
            self.exercised += 1;
            let mut changes = doubt.prepared.changes.iter();
            if let Some(open) = changes.find(|change| !participant.locks.holds(change.key, txn)) {
                let name = look.node_list().name(look.node);
                let key = open.key;
                let why = format!("{name} is in doubt about {txn} but holds no lock on {key}");
                return Err(Violation::new(why, [look.event]));
            }
        }
        check_holders(participant, look)
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// A lock ends with its transaction. One that stays is found when another transaction waits for it.
fn check_holders(participant: &Participant, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
    for (event, fact) in look.facts() {
        let Fact::LockWait { key, .. } = fact else { continue };
        let Some(txn) = participant.locks.of(*key).and_then(|lock| lock.holder) else { continue };
        if !participant.pending.contains(txn) && !participant.log.doubts.contains(txn) {
            let name = look.node_list().name(look.node);
            let why = format!("{name} has finished {txn} but still holds its lock on {key}");
            return Err(Violation::new(why, [event]));
        }
    }
    Ok(())
}

pub(super) fn ends_doubt(fact: &Fact) -> bool {
    matches!(
        fact,
        Fact::Done {
            by: Source::Message(_) | Source::Peer(_) | Source::Termination | Source::Timeout(_),
            ..
        }
    )
}

/// The number of rounds of inquiries that a decision can take.
const ROUNDS: u64 = 4;

/// The time after faults in which a participant in doubt gets the decision. Slow messages and disks
/// make every round of inquiries longer.
pub(super) fn decision_time(
    config: &Config,
    node_list: &NodeList<CommitRole>,
    link: &Link,
    disk: DiskSpec,
) -> Duration {
    let nodes = u64::try_from(node_list.len()).unwrap_or(u64::MAX);
    let messages = link.delay.longest().times(4);
    let syncs = disk.sync.longest().times(3);
    let waits = config.doubt_timeout() + config.rank_step().times(nodes) + config.collect_timeout();
    config.doubt_max().max((waits + messages + syncs).times(ROUNDS))
}

/// When all nodes have been up for `doubt_max`, no participant is in doubt (AC5). With three
/// phases, the participants that can take over are enough.
///
/// Three-phase commit does not guarantee this after all participants have failed: only the last to
/// fail could decide, and it is unknown which one that was. That violation is a known limit.
#[derive(Clone, Debug, Default)]
pub struct Termination {
    /// The time since which each node is up; `None` while it is down.
    up: Vec<Option<Instant>>,
    /// The time at which each participant voted yes. Its own clock can be wrong.
    prepared: Table<Option<Instant>>,
    long_enough: Duration,
    /// The begin of the last recovery.
    recovered: Instant,
    /// The longest time from an inquiry to its reply, without faults.
    reply_time: Duration,
    /// True if the network of that recovery loses messages without any fault.
    has_usual_loss: bool,
    /// The transactions about which a participant has received a reply since that recovery.
    answered: Vec<Txn>,
    /// The nodes that this recovery has left out. They may be up, and still cut off.
    left_out: Vec<NodeId>,
    suspension: Option<String>,
    exercised: u64,
}

impl Termination {
    fn is_up(&self, id: NodeId, now: Instant) -> bool {
        let since = self.up.get(id.index()).copied().flatten();
        !self.left_out.contains(&id) && since.is_some_and(|since| now - since >= self.long_enough)
    }

    /// A participant that takes over needs the states of a quorum in one round, and discards late
    /// replies. If they can take longer than a round, any number of rounds can fail.
    fn short_rounds(&self, txn: Txn, config: &Config) -> Option<String> {
        let needs_replies = config.variant == Variant::Quorum && self.answered.contains(&txn);
        if !needs_replies {
            return None;
        }
        too_slow("a reply to an inquiry", self.reply_time, config.collect_timeout())
    }

    /// Returns `true` if a participant of three-phase commit needs no node that is down.
    fn can_take_over(&self, end: &End<'_, CommitNode>, plan: &Plan, doubt: &Doubt) -> bool {
        let config = end.config();
        if config.phases == Phases::Two || doubt.is_recovering() {
            return false;
        }
        if config.variant != Variant::Quorum {
            return true;
        }
        let up = plan.participants().filter(|id| self.is_up(*id, end.at));
        let logged = up.filter_map(|id| end.durable(id).doubts.get(plan.txn));
        let states: Vec<PreDecision> = logged.map(|doubt| doubt.pre_decision).collect();
        // Those on opposite sides count for no common quorum (Skeen 1982).
        let is_split = states.contains(&PreDecision::PreCommitted)
            && states.contains(&PreDecision::PreAborted);
        let (commit, abort) = config.quorums(plan.branches.len());
        !is_split && states.len() >= commit.max(abort)
    }

    fn check(
        &mut self,
        end: &End<'_, CommitNode>,
        (id, txn): (NodeId, Txn),
        (plan, doubt): (&Plan, &Doubt),
        since: Instant,
    ) -> Result<(), Violation> {
        let waited = end.at - since;
        if waited < self.long_enough || !self.is_up(id, end.at) {
            return Ok(());
        }
        let name = end.node_list().name(id);
        let mut all_nodes = plan.participants().chain([plan.coordinator]);
        if !all_nodes.all(|id| self.is_up(id, end.at)) {
            if !self.can_take_over(end, plan, doubt) {
                return Ok(());
            }
            let why = format!(
                "{name} has been in doubt about {txn} for {waited}, although enough participants \
                 are up to decide"
            );
            return Err(Violation::new(why, []));
        }
        let why =
            format!("{name} has been in doubt about {txn} for {waited}, although all nodes are up");
        Err(Violation::new(why, [])
            .exempt_if(self.have_all_failed(end, plan), known_limits::TOTAL_FAILURE.reason))
    }

    /// Returns `true` if each participant of three-phase commit has restarted since its vote, and
    /// none has the decision on its disk.
    fn have_all_failed(&mut self, end: &End<'_, CommitNode>, plan: &Plan) -> bool {
        // With quorums, restarted participants decide like any others.
        if end.config().phases == Phases::Two || end.config().variant == Variant::Quorum {
            return false;
        }
        plan.participants().all(|id| {
            // A crash can keep a vote that is on the disk from being reported.
            let vote = self.prepared.at(id, plan.txn).unwrap_or(Instant::ZERO);
            let is_in_doubt = end.durable(id).doubts.contains(plan.txn);
            is_in_doubt && end.node_list().has_restarted(id, vote)
        })
    }

    /// Returns `true` if a fault of the network has lasted into the time for a decision, between
    /// nodes that the participant needs for it.
    fn is_cut_off(
        &self,
        end: &End<'_, CommitNode>,
        id: NodeId,
        plan: &Plan,
        doubt: &Doubt,
    ) -> bool {
        let needed: Vec<NodeId> = if self.can_take_over(end, plan, doubt) {
            plan.participants().filter(|other| self.is_up(*other, end.at)).collect()
        } else if end.config().phases == Phases::Two {
            plan.last_agent.into_iter().chain([plan.coordinator, id]).collect()
        } else {
            plan.participants().chain([plan.coordinator]).collect()
        };
        let since = Instant::from_nanos(end.at.nanos().saturating_sub(self.long_enough.as_nanos()));
        since > self.recovered
            && !self.has_usual_loss
            && end.node_list().had_network_fault(&needed, since)
    }

    /// Finds a transaction about which a participant has been in doubt for `long_enough`. One
    /// without a known cause comes first.
    fn stuck(&mut self, end: &End<'_, CommitNode>) -> Option<(Txn, Violation)> {
        let mut known_limit = None;
        for id in end.node_list().ids() {
            let Some(participant) = participant(end.memory(id)) else { continue };
            for (txn, doubt) in participant.doubts.iter() {
                let Some(logged) = participant.log.doubts.get(txn) else { continue };
                // The vote of a participant that has not restarted may still wait for its disk.
                let up = self.up.get(id.index()).copied().flatten();
                let vote = *self.prepared.at(id, txn);
                let Some(since) = vote.max(up) else { continue };
                if vote.is_none() && !doubt.is_recovering() {
                    continue;
                }
                let plan = &logged.prepared.plan;
                let Err(violation) = self.check(end, (id, txn), (plan, doubt), since) else {
                    continue;
                };
                if violation.exemption.is_some() {
                    known_limit.get_or_insert((txn, violation));
                } else if self.is_cut_off(end, id, plan, doubt) {
                    self.suspension = Some(format!("a fault of the network still delays {txn}"));
                } else {
                    return Some((txn, violation));
                }
            }
        }
        known_limit
    }

    /// Lets a recovery go on while a doubt from the time of the faults can still end.
    fn check_in_time(&mut self, recovery: &Recovery<'_, CommitNode>) -> Result<(), Violation> {
        let length = recovery.window.length();
        let need = std::mem::replace(&mut self.long_enough, length);
        let stuck = self.stuck(&recovery.as_end());
        self.long_enough = need;
        let Some((txn, violation)) = stuck else { return Ok(()) };
        // More time cannot end a known limit.
        if violation.exemption.is_some() {
            return Err(violation);
        }
        let short_rounds = || self.short_rounds(txn, recovery.config()).map(Excuse::NoBound);
        let excuse = too_slow("a decision", need, length).map(Excuse::Time).or_else(short_rounds);
        // Without one, the end of the run decides.
        let Some(excuse) = excuse else { return Ok(()) };
        recovery.excuse(excuse);
        Err(violation)
    }
}

impl Invariant<CommitNode> for Termination {
    fn name(&self) -> &'static str {
        "termination"
    }

    /// Facts, starts and crashes.
    fn reads(&self, _: &Config) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        if let Message::State { txn, .. } = delivery.message
            && participant(delivery.memory(delivery.to)).is_some()
            && !self.answered.contains(txn)
        {
            self.answered.push(*txn);
        }
    }

    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        if self.up.is_empty() {
            self.up.resize(look.node_list().len(), None);
            self.long_enough = look.config().doubt_max();
        }
        let up = &mut self.up[look.node.index()];
        match look.moment {
            Moment::Crash => *up = None,
            Moment::Boot | Moment::Step => *up = up.or(Some(look.at)),
        }
        for (_, fact) in look.facts() {
            if let Fact::Prepared { txn, .. } = fact {
                *self.prepared.at(look.node, *txn) = Some(look.at);
            }
        }
        let ended = look.facts().filter(|(_, fact)| ends_doubt(fact)).count();
        self.exercised += u64::try_from(ended).unwrap_or(0);
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, CommitNode>) -> Result<(), Violation> {
        let link = recovery.usual_link();
        let disk = recovery.usual_disk();
        self.long_enough = decision_time(recovery.config(), recovery.node_list(), link, disk);
        self.reply_time = link.delay.longest().times(2) + disk.sync.longest();
        self.has_usual_loss = link.loss > 0;
        if self.recovered != recovery.window.since {
            self.answered.clear();
        }
        self.recovered = recovery.window.since;
        let nodes = recovery.node_list().ids();
        self.left_out = nodes.filter(|id| !recovery.window.core.contains(id)).collect();
        if recovery.phase == Phase::Ends { self.check_in_time(recovery) } else { Ok(()) }
    }

    fn at_end(&mut self, end: &End<'_, CommitNode>) -> Result<(), Violation> {
        let Some((txn, violation)) = self.stuck(end) else { return Ok(()) };
        if violation.exemption.is_some() {
            self.suspension = None;
            return Err(violation);
        }
        self.reply_time = self.reply_time.max(end.node_list().round_trip);
        // Faults of the network can have lasted until the recovery.
        let time = end.at.since(self.recovered);
        self.suspension = too_slow("a decision", self.long_enough, time)
            .or_else(|| self.short_rounds(txn, end.config()));
        if self.suspension.is_some() { Ok(()) } else { Err(violation) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.suspension.as_deref()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
