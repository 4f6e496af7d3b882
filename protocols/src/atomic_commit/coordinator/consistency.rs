//! The rules that the state of a coordinator obeys between two steps.

use super::{ActiveTxn, Coordinator, Phase};
use crate::atomic_commit::Cx;
use crate::atomic_commit::config::Presumption;
use crate::atomic_commit::mutants::NO_COLLECTING;
use crate::atomic_commit::state::{Decision, Stage, Txn};

impl Coordinator {
    /// Checks one transaction, and the oldest entries, among which any leftover ends up.
    pub(super) fn assert_consistent(&self, cx: &Cx<'_>, txn: Txn) {
        if let Some((oldest, _)) = self.log.open.iter().next() {
            assert!(self.active.contains(oldest), "a transaction is active until its END record");
        }
        if let Some((waiter, _)) = self.waits.iter().next() {
            let phase = self.active.get(*waiter).map(|active| active.phase);
            assert!(!matches!(phase, None | Some(Phase::Decided(_))), "a waiter is undecided");
        }
        let Some(active) = self.active.get(txn) else { return };
        let inquiry = &active.inquiry;
        assert!(inquiry.target.is_none() || !inquiry.states.is_empty(), "a target needs replies");
        if active.plan.coordinator != self.id {
            assert_eq!(active.phase, Phase::Inquiring, "a backup keeps only open inquiries");
            return;
        }
        if let Some(stage) = required_stage(cx, active) {
            let logged = self.log.open.get(txn).map(|open| open.stage);
            assert_eq!(logged, Some(stage), "a restart continues from the present phase");
        }
        let served = self.served.of(active.plan.client);
        match active.phase {
            Phase::Collecting | Phase::PreCommitting => {
                assert!(served.is_some_and(|(last, _)| last >= txn), "a begun request is known");
            }
            Phase::Decided(_) => {
                assert!(!active.missing.is_empty(), "an acknowledged decision is forgotten");
                let has_reply = served
                    .is_some_and(|(last, verdict)| last > txn || last == txn && verdict.is_some());
                assert!(has_reply, "a copy of a decided request gets the outcome");
            }
            Phase::HandedOver | Phase::Inquiring => {}
        }
    }
}

/// The stage that the log must show, if the transaction needs a record.
fn required_stage(cx: &Cx<'_>, active: &ActiveTxn) -> Option<Stage> {
    if active.plan.only_reads() || active.plan.is_left_to_one() {
        return None;
    }
    let presumes_abort = cx.config().presumption == Presumption::Abort;
    match active.phase {
        Phase::Collecting => (!presumes_abort && !cx.mutant(NO_COLLECTING)).then_some(Stage::Begun),
        Phase::PreCommitting | Phase::Inquiring => Some(Stage::PreCommitting),
        Phase::HandedOver => Some(Stage::HandedOver),
        Phase::Decided(Decision::Abort) if presumes_abort => None,
        Phase::Decided(decision) => Some(Stage::Decided(decision)),
    }
}
