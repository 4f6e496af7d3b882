//! A restarted coordinator continues each transaction from its last record.

use std::sync::Arc;

use super::{ActiveTxn, Coordinator, Phase};
use crate::atomic_commit::facts::{Fact, Reason};
use crate::atomic_commit::state::{Decision, Stage};
use crate::atomic_commit::{Cx, Out};

impl Coordinator {
    /// Recovers after a restart: sends decisions again, and aborts undecided transactions or sends
    /// inquiries about them.
    pub(super) fn recover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let open = self.log.open.clone();
        for (txn, open) in open.iter() {
            let mut active = ActiveTxn::new(Arc::clone(&open.plan), Phase::Collecting);
            let decision = match open.stage {
                Stage::Decided(decision) => Some(decision),
                Stage::Begun | Stage::PreCommitting | Stage::HandedOver => None,
            };
            out.emit(Fact::FoundInLog { txn, decision });
            match open.stage {
                Stage::Begun => {
                    self.active.insert(txn, active);
                    // A commit is on disk before it is sent, so none was sent
                    // (Bernstein et al. §7.4).
                    self.decide(cx, txn, (Decision::Abort, Reason::Restart), out);
                }
                Stage::PreCommitting => {
                    // The participants may have decided either way meanwhile
                    // (Bernstein et al. §7.5).
                    active.phase = Phase::Inquiring;
                    self.active.insert(txn, active);
                    self.inquire(cx, txn, out);
                }
                Stage::HandedOver => {
                    active.phase = Phase::HandedOver;
                    self.active.insert(txn, active);
                    self.send_decide(cx, txn, out);
                }
                Stage::Decided(decision) => {
                    active.phase = Phase::Decided(decision);
                    // Acknowledgments are not logged, so all voters get the decision again.
                    active.missing = active.plan.voters().collect();
                    self.active.insert(txn, active);
                    self.last = Some(decision);
                    self.reply_to_client(cx, txn, decision, out);
                    self.send_decision(cx, txn, out);
                }
            }
        }
        for (txn, _) in open.iter() {
            self.assert_consistent(cx, txn);
        }
    }
}
