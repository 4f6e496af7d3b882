//! The last agent: the participant that decides instead of voting. Once all others have voted yes,
//! the coordinator logs PREPARED and leaves the decision to it. This saves a forced write and two
//! messages, but the coordinator is in doubt until the last agent replies.

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Coordinator, Phase};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::message::{Message, Vote};
use crate::atomic_commit::mutants::{HAND_OVER_UNPREPARED, IMPATIENT_COORDINATOR};
use crate::atomic_commit::roles::Alarm;
use crate::atomic_commit::state::{Decision, Record, Txn};
use crate::atomic_commit::{Cx, Out};

impl Coordinator {
    /// Leaves the decision to the last agent: all others have voted yes, or there are none.
    pub(super) fn hand_over(&mut self, cx: &Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get_mut(txn) else { return };
        let Some(agent) = active.plan.last_agent else { return };
        assert_eq!(active.phase, Phase::Collecting, "only an open decision is handed over");
        active.phase = Phase::HandedOver;
        let plan = Arc::clone(&active.plan);
        let alone = plan.is_left_to_one();
        // Without other participants no node is in doubt, and the request can be repeated.
        if !alone {
            out.cancel_timer(Alarm::Votes(txn));
            let record = Record::HandedOver(Arc::clone(&plan));
            if cx.mutant(HAND_OVER_UNPREPARED) {
                out.persist_lazily(&mut self.log, record);
            } else {
                // Without this record a restarted coordinator would abort what the last agent may
                // have committed.
                out.persist(&mut self.log, record);
            }
        }
        out.emit(Fact::HandedOver { txn, agent, alone });
        self.send_decide(cx, txn, out);
    }

    /// Sends DECIDE to the last agent. Repeating it is safe: a decided agent repeats its reply.
    pub(super) fn send_decide(&mut self, cx: &Cx<'_>, txn: Txn, out: &mut Out) {
        let Some(active) = self.active.get(txn) else { return };
        let Some(agent) = active.plan.last_agent else { return };
        assert_eq!(active.phase, Phase::HandedOver, "DECIDE is sent only after the handover");
        out.send(agent, Message::Decide(Arc::clone(&active.plan)));
        out.set_timer(Alarm::Resend(txn), cx.config().resend);
    }

    /// The last agent has not replied. The coordinator cannot decide, so it repeats the request.
    pub(super) fn on_last_agent_timeout(&mut self, cx: &mut Cx<'_>, txn: Txn, out: &mut Out) {
        if cx.mutant(IMPATIENT_COORDINATOR) {
            let agent = self.active.get(txn).and_then(|active| active.plan.last_agent);
            let why = Reason::Silence(agent.into_iter().collect());
            return self.decide(cx, txn, (Decision::Abort, why), out);
        }
        self.send_decide(cx, txn, out);
    }

    /// Adopts the decision of the last agent.
    pub(super) fn on_decided(
        &mut self,
        cx: &mut Cx<'_>,
        agent: NodeId,
        (txn, decision, value): (Txn, Decision, Option<i64>),
        out: &mut Out,
    ) {
        let Some(active) = self.active.get_mut(txn) else { return };
        if active.phase != Phase::HandedOver {
            return;
        }
        let index = active.plan.participants().position(|id| id == agent);
        if let Some(vote) = index.and_then(|index| active.votes.get_mut(index)) {
            *vote = Some(Vote::Yes(value));
        }
        self.decide(cx, txn, (decision, Reason::Learned(agent)), out);
    }
}
