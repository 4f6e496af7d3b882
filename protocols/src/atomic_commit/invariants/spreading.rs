//! A decision that one participant has reaches the nodes that can ask for it.
//!
//! `decisions-spread` judges only the decisions that a participant has on disk when a recovery
//! begins. The coordinator must learn them if all participants have recovered. With two phases, so
//! must a participant in doubt: by cooperative termination, or from a backup if a round trip is
//! shorter than `collect_timeout`. The property has no worst case on a network with `loss`, because
//! any number of inquiries can be lost.

use sim_engine::{Delivery, Instant, Invariant, Look, Moment, NodeId, VecMap, Violation};

use super::{DECISIONS_SPREAD, decision_time};
use crate::atomic_commit::config::Phases;
use crate::atomic_commit::coordinator::Phase;
use crate::atomic_commit::message::Message;
use crate::atomic_commit::roles::CommitRole;
use crate::atomic_commit::state::{Plan, Txn};
use crate::atomic_commit::{CommitNode, Server};
use crate::kit::time_bounds::any_loss;
use crate::kit::{RecoveryWatch, impairment, round_trip, too_slow};

type Recovery<'a> = sim_engine::Recovery<'a, CommitNode>;

#[derive(Clone, Debug, Default)]
pub(super) struct DecisionsSpread {
    /// The nodes that could have asked for a decision since the recovery began, and still lack it.
    waiting: Vec<(NodeId, Txn)>,
    /// By backup and transaction.
    requests: VecMap<(NodeId, Txn), Requests>,
    watch: RecoveryWatch,
    exercised: u64,
}

/// The inquiries that a backup has received since it last sent its own.
#[derive(Clone, Copy, Debug)]
struct Requests {
    since: Instant,
    /// How many of them came when no round of the backup can have been open any longer.
    late: u32,
}

/// The longest round of a backup in `collect_timeout`: inquiries, pre-commits and a margin.
const LONGEST_ROUND: u64 = 3;

const fn is_backup(role: &CommitRole) -> bool {
    matches!(role, CommitRole::Coordinator(it) if it.backup)
}

/// Returns `true` if a participant has the decision, and the inquiries of this node reach it.
fn can_learn(node: NodeId, plan: &Plan, recovery: &Recovery<'_>) -> bool {
    let config = recovery.config();
    let are_well = |nodes: &[NodeId]| {
        nodes.iter().all(|id| recovery.window.core.contains(id))
            && impairment(recovery, nodes).is_none()
    };
    let has_decision = |id: &NodeId| recovery.durable(*id).outcomes.of(plan.txn).is_some();
    let mut informed = plan.participants().filter(has_decision);
    if node == plan.coordinator {
        let all: Vec<NodeId> = plan.participants().chain([node]).collect();
        return informed.next().is_some() && are_well(&all);
    }
    // A backup discards late replies.
    let is_timely = round_trip(recovery) < config.collect_timeout();
    let has_backup = |peer: NodeId| {
        let mut nodes = recovery.node_list().iter();
        nodes.any(|(id, node_spec)| is_backup(&node_spec.role) && are_well(&[node, id, peer]))
    };
    let is_asked = |peer: NodeId| {
        config.cooperative && are_well(&[node, peer]) || is_timely && has_backup(peer)
    };
    // With three phases, `termination` demands more.
    config.phases == Phases::Two && informed.any(is_asked)
}

/// The undecided transactions whose decision a node can learn.
fn learnable(node: NodeId, recovery: &Recovery<'_>) -> Vec<(NodeId, Txn)> {
    let plans: Vec<&Plan> = match recovery.memory(node).and_then(|it| it.server()) {
        Some(Server::Participant(it)) => {
            it.log.doubts.values().map(|doubt| &*doubt.prepared.plan).collect()
        }
        Some(Server::Coordinator(it)) => {
            let open = it.active.values().filter(|txn| !matches!(txn.phase, Phase::Decided(_)));
            open.map(|txn| &*txn.plan).filter(|plan| plan.coordinator == node).collect()
        }
        None => Vec::new(),
    };
    let known = plans.into_iter().filter(|plan| can_learn(node, plan, recovery));
    known.map(|plan| (node, plan.txn)).collect()
}

fn suspension(recovery: &Recovery<'_>) -> Option<String> {
    let config = recovery.config();
    let link = recovery.usual_link();
    let inquiries = decision_time(config, recovery.node_list(), link, recovery.usual_disk());
    let timeouts = config.vote_timeout + config.resend + config.lock_timeout;
    let need = inquiries.max(timeouts.times(2));
    any_loss(recovery).or_else(|| too_slow("a decision", need, recovery.window.length()))
}

impl Invariant<CommitNode> for DecisionsSpread {
    fn name(&self) -> &'static str {
        DECISIONS_SPREAD.name
    }

    fn reads_role(&self, role: &CommitRole) -> bool {
        is_backup(role)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, CommitNode>) {
        let Delivery { to, at, .. } = *delivery;
        let Message::Inquire { plan, .. } = delivery.message else { return };
        let receiver = delivery.memory(to).and_then(|it| it.server());
        if !matches!(receiver, Some(Server::Coordinator(it)) if it.is_backup) {
            return;
        }
        let requests =
            self.requests.entry((to, plan.txn)).or_insert(Requests { since: at, late: 0 });
        let round = delivery.config().collect_timeout().times(LONGEST_ROUND);
        if at.since(requests.since) > round && !delivery.machine(to).had_fault(requests.since) {
            requests.late += 1;
        }
    }

    /// A backup that is asked passes the inquiry on, unless it waits for replies.
    fn look(&mut self, look: &Look<'_, CommitNode>) -> Result<(), Violation> {
        if look.moment != Moment::Step {
            self.requests.retain(|(backup, _), _| *backup != look.node);
        }
        for (_, _, message) in look.sent() {
            if let Message::Inquire { plan, .. } = message {
                self.requests.remove(&(look.node, plan.txn));
            }
        }
        // A crash can interrupt the step that handles the first late inquiry.
        let ignored =
            self.requests.iter().find(|((backup, _), it)| *backup == look.node && it.late > 1);
        let Some(((_, txn), _)) = ignored else { return Ok(()) };
        let name = look.node_list().name(look.node);
        let why = format!("{name} does not pass on the inquiries about {txn}");
        Err(Violation::new(why, [look.event]))
    }

    fn recovery(&mut self, recovery: &Recovery<'_>) -> Result<(), Violation> {
        let node_list = recovery.node_list();
        let is_due = self.watch.judges(recovery, &suspension);
        let waiting: Vec<_> = node_list.ids().flat_map(|id| learnable(id, recovery)).collect();
        if recovery.phase == sim_engine::Phase::Begins {
            self.exercised += u64::from(!waiting.is_empty());
            self.waiting = waiting;
            return Ok(());
        }
        self.waiting.retain(|it| waiting.contains(it));
        if !is_due {
            return Ok(());
        }
        let Some(&(node, txn)) = self.waiting.first() else { return Ok(()) };
        let name = node_list.name(node);
        let why = format!("{name} has not learned the decision on {txn} from a participant");
        Err(Violation::new(why, []))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
