//! A participant releases locks and resumes the transactions and reads that waited for them.

use sim_engine::{Key, NodeId, OpId, Wait, WaitKind};

use super::{Doubt, Participant, PendingTxn};
use crate::atomic_commit::facts::Fact;
use crate::atomic_commit::message::Message;
use crate::atomic_commit::roles::Alarm;
use crate::atomic_commit::state::{Plan, Txn, Waiter};
use crate::atomic_commit::{Cx, Out};
use crate::kit::caption;

impl Participant {
    /// Cancels the timers of a transaction.
    pub(super) fn stop_timers(
        txn: Txn,
        doubt: Option<&Doubt>,
        pending: Option<&PendingTxn>,
        out: &mut Out,
    ) {
        if let Some(doubt) = doubt {
            out.cancel_timer(Alarm::Doubt(txn));
            out.cancel_timer(Alarm::DoubtMax(txn));
            if doubt.inquiry.is_some() {
                out.cancel_timer(Alarm::Collect(txn));
            }
        } else if let Some(pending) = pending {
            if pending.waits {
                out.cancel_timer(Alarm::Lock(txn));
            }
            if pending.said_yes {
                out.cancel_timer(Alarm::Doubt(txn));
            }
        }
    }

    /// Releases the locks of a transaction and resumes the next waiters.
    pub(super) fn unlock(&mut self, cx: &mut Cx<'_>, txn: Txn, plan: &Plan, out: &mut Out) {
        let Some(branch) = plan.branch(self.id) else { return };
        let mut granted = Vec::new();
        for (key, _) in branch.actions.iter() {
            self.locks.release(*key, txn, &mut granted);
        }
        for (key, waiter) in &granted {
            out.emit(Fact::LockGranted { waiter: *waiter, key: *key });
        }
        for (key, waiter) in granted {
            match waiter {
                Waiter::Reader(client, op) => {
                    out.send(client, Message::Value { op, value: self.value(key) });
                }
                Waiter::Writer(next) => {
                    self.report_new_holder(key, next, out);
                    self.resume(cx, next, out);
                }
            }
        }
    }

    /// Reports to the coordinators that the remaining waiters now wait for `holder`.
    fn report_new_holder(&self, key: Key, holder: Txn, out: &mut Out) {
        let Some(lock) = self.locks.of(key) else { return };
        for waiter in &lock.waiters {
            if let Waiter::Writer(waiter) = waiter
                && let Some(pending) = self.pending.get(*waiter)
            {
                let message = Message::Waits { waiter: *waiter, holder };
                out.send(pending.plan.coordinator, message);
            }
        }
    }

    pub(super) fn on_read(&mut self, reader: (NodeId, OpId), key: Key, out: &mut Out) {
        match self.locks.may_read(key, reader) {
            Ok(()) => out.send(reader.0, Message::Value { op: reader.1, value: self.value(key) }),
            Err(holder) => {
                let waiter = Waiter::Reader(reader.0, reader.1);
                let what = caption!("a read waits for a lock at {node}");
                out.explain_wait(|| Some(Wait::new(WaitKind::Deadline, what)));
                out.emit(Fact::LockWait { waiter, key, holder });
            }
        }
    }
}
