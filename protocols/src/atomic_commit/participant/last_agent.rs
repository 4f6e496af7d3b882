//! The last agent: the participant that decides instead of voting.

use std::sync::Arc;

use super::Participant;
use crate::atomic_commit::facts::{Fact, Reason, Source};
use crate::atomic_commit::message::Message;
use crate::atomic_commit::state::{AtMostTwo, Change, Decision, Plan, Prepared, Record};
use crate::atomic_commit::{Cx, Out};

impl Participant {
    /// Decides as the last agent: all others have voted yes.
    pub(in crate::atomic_commit) fn on_decide(
        &mut self,
        cx: &mut Cx<'_>,
        plan: &Arc<Plan>,
        out: &mut Out,
    ) {
        if let Some(decision) = self.log.outcomes.of(plan.txn) {
            self.reply_to_coordinator(plan, decision, out);
        } else if !self.pending.contains(plan.txn) {
            self.start(cx, plan, (false, false), out);
        }
    }

    /// Commits in one record if its part can be executed, else aborts. The record is on disk before
    /// the reply: the coordinator may repeat its request and must get the same decision.
    pub(in crate::atomic_commit) fn decide_as_last_agent(
        &mut self,
        plan: &Arc<Plan>,
        part: Result<AtMostTwo<Change>, &'static str>,
        out: &mut Out,
    ) {
        assert_eq!(plan.last_agent, Some(self.id), "only the last agent decides without a vote");
        let txn = plan.txn;
        self.pending.remove(txn);
        let (decision, why, delta, record) = match part {
            Ok(changes) => {
                let prepared = Prepared { plan: Arc::clone(plan), changes };
                let delta = prepared.delta();
                let record = Record::CommittedAtOnce(Arc::new(prepared));
                (Decision::Commit, Reason::LastAgent, Some(delta), record)
            }
            Err(why) => (Decision::Abort, Reason::Cannot(why), None, Record::Aborted(txn)),
        };
        out.persist(&mut self.log, record);
        out.emit(Fact::Decided { txn, decision, why });
        out.emit(Fact::Done { txn, decision, by: Source::LastAgent, doubt: None, delta });
        self.last = Some(decision);
        self.reply_to_coordinator(plan, decision, out);
    }

    /// Sends the decision to the coordinator, with the value for the client. Only the value of the
    /// client's last transaction is kept; the client no longer waits for earlier ones.
    fn reply_to_coordinator(&self, plan: &Plan, decision: Decision, out: &mut Out) {
        let logged = self.log.answered.of(plan.client).filter(|(last, _)| *last == plan.txn);
        let value = logged.and_then(|(_, value)| value);
        out.send(plan.coordinator, Message::Decided { txn: plan.txn, decision, value });
    }
}
