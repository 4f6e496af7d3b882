//! The consistency of the client history: ordered sequential consistency (Lev-Ari, Bortnikov,
//! Keidar and Shraer, 2017).
//!
//! The zxids of the replies name the order, so none has to be searched. With zxids in place of
//! times the history must be linearizable, and a write must follow all that any client saw before
//! it began. `session-order` checks that this order is that of each session.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::{
    Answer, Call, ClientHistory, KeyId, Linearizability, Model, ValueId, Verdict,
};
use sim_engine::{
    Delivery, End, EventId, Invariant, InvariantInfo, Look, Meaning, Operation, OperationRecord,
    Reads, Violation,
};

use super::info;
use crate::kit::client_history;
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::known_limits;
use crate::zab::known_limits::dirty::DirtyServers;
use crate::zab::state::{Change, REFUSALS, Txn, Zxid};
use crate::zab::topics::{REPLIES, ROLES};

/// The step limit of the check.
const STEPS: u64 = 2_000_000;
/// Most histories need fewer steps than this.
const STEPS_BEFORE_GUESS: u64 = 20_000;

/// Writes are linearizable, and reads return the state after some of them.
#[derive(Debug, Default)]
pub struct SequentialConsistency {
    /// By the event of each reply: its zxid, and the highest one so far.
    replies: BTreeMap<u64, (Zxid, Zxid)>,
    /// An initial disk contains writes of `x`, which no client has requested.
    has_initial_writes: bool,
    dirty_servers: DirtyServers,
    /// The events of the replies that stem from a dirty server.
    dirty_replies: BTreeSet<u64>,
    answered: u64,
    is_undecided: bool,
}

/// The time of a transaction. The reads of its result lie between it and the next one.
const fn time(zxid: Zxid) -> u64 {
    ((zxid.epoch << 32) + zxid.counter) * 4
}

impl SequentialConsistency {
    pub(super) const INFO: InvariantInfo = info(
        "sequential-consistency",
        "clients see one order of writes",
        "writes are linearizable in the order of their zxids, and a read returns the state at the \
         zxid of its reply",
    );

    fn reply_before(&self, event: u64) -> (Zxid, Zxid) {
        self.replies.range(..event).next_back().map(|(_, zxids)| *zxids).unwrap_or_default()
    }

    /// Returns `true` if the history is consistent without the reads that a dirty server answered.
    fn is_due_to_dirty_reads(&mut self, history: &ClientHistory, end: &End<'_, ZabNode>) -> bool {
        if self.dirty_replies.is_empty() {
            return false;
        }

        let mut rest = history.clone();
        for (operation, record) in rest.operations.iter_mut().zip(&end.history.operations) {
            let Some(ended) = &record.ended else { continue };
            let reply = self.replies.range(..ended.event.0).next_back();
            let is_dirty = reply.is_some_and(|(event, _)| self.dirty_replies.contains(event));
            if is_dirty && matches!(operation.call, Call::Read) {
                operation.answer = Answer::Failed;
            }
        }

        // An undecided check proves nothing, and leaves the violation as it is.
        let contradiction = self.contradiction(&rest, end);
        let is_undecided = std::mem::take(&mut self.is_undecided);
        contradiction.is_none() && !is_undecided
    }

    /// The keys that also change without an operation: locks expire, and commands write paths.
    fn foreign_keys(&self, history: &mut ClientHistory) -> BTreeSet<KeyId> {
        let initial = self.has_initial_writes.then(|| history.key("x"));
        let foreign = history.operations.iter().filter(|it| {
            matches!(it.call, Call::Acquire | Call::Release)
                || history.key_name(it.key).starts_with('/')
        });
        foreign.map(|it| it.key).chain(initial).collect()
    }

    /// Replaces times by zxids. Fails with the index of a write that took effect before it began.
    fn order_by_zxid(&mut self, history: &mut ClientHistory) -> Result<(), usize> {
        let foreign = self.foreign_keys(history);
        for (index, it) in history.operations.iter_mut().enumerate() {
            let seen = self.reply_before(it.invoked).1;
            let own = self.reply_before(it.ended).0;
            let is_answered = matches!(it.answer, Answer::Ok(_) | Answer::Refused);
            it.invoked = match it.call {
                _ if !is_answered => time(seen) + 4,
                Call::Read => time(own) + 2,
                _ if own <= seen => return Err(index),
                _ => time(own),
            };
            it.ended = it.invoked + 1;
            if foreign.contains(&it.key) {
                it.answer = Answer::Failed;
            } else {
                self.answered += u64::from(is_answered);
            }
        }
        Ok(())
    }

    /// Returns the index of an operation that the order does not explain.
    fn contradiction(&mut self, history: &ClientHistory, end: &End<'_, ZabNode>) -> Option<usize> {
        let mut check = check_of(history);
        let mut verdict = check.advance(STEPS_BEFORE_GUESS);
        if verdict == Verdict::Undecided {
            let guess = with_logged_outcomes(history, end);
            if check_of(&guess).advance(STEPS) == Verdict::Legal {
                return None;
            }
            verdict = check.advance(STEPS);
        }
        self.is_undecided = verdict == Verdict::Undecided;
        (verdict == Verdict::Illegal).then(|| check.finding(STEPS).map_or(0, |it| it.refused))
    }
}

fn check_of(history: &ClientHistory) -> Linearizability<'_> {
    let Ok(check) = Linearizability::new(Model::Store, history) else {
        unreachable!("the store has all operations")
    };
    check
}

/// Many unknown outcomes make the search too long, so this takes them from the logs of the last
/// epoch. If the result is linearizable, so is the history: a wrong log cannot hide a violation.
fn with_logged_outcomes(history: &ClientHistory, end: &End<'_, ZabNode>) -> ClientHistory {
    let disks = || end.node_list().ids().map(|id| end.durable(id));
    let last_epoch = disks().map(|disk| disk.current_epoch).max();
    let current = disks().filter(|disk| Some(disk.current_epoch) == last_epoch);
    let entries = current.flat_map(|disk| disk.log.entries());
    let logged: BTreeMap<u64, &Txn> =
        entries.map(|entry| (time(entry.payload().zxid), entry.payload())).collect();

    let mut guess = history.clone();
    for (operation, record) in guess.operations.iter_mut().zip(&end.history.operations) {
        if operation.answer != Answer::Unknown {
            continue;
        }
        let mut later = logged.range(operation.invoked..);
        if let Some((at, _)) = later.find(|(_, txn)| is_effect_of(txn, record)) {
            operation.invoked = *at;
            operation.ended = *at + 1;
            operation.answer = Answer::Ok(ValueId::NIL);
        } else if logged.keys().next().is_some_and(|first| *first <= operation.invoked) {
            // No snapshot has replaced that part of the logs.
            operation.answer = Answer::Failed;
        }
    }
    guess
}

fn is_effect_of(txn: &Txn, record: &OperationRecord) -> bool {
    let (Change::Create { path, value: logged, .. } | Change::Set { path, value: logged, .. }) =
        txn.change
    else {
        return false;
    };
    let (Operation::Write { key, value }
    | Operation::Append { key, value }
    | Operation::Cas { key, new: value, .. }) = record.operation
    else {
        return false;
    };
    path.key == key && logged == value && txn.session.is_some_and(|it| it.client == record.client)
}

impl Invariant<ZabNode> for SequentialConsistency {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &ZabConfig) -> Reads {
        Reads::facts(REPLIES.and(ROLES))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &ZabConfig) -> Reads {
        DirtyServers::DELIVERIES
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.dirty_servers.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.dirty_servers.note_step(look);
        for (EventId(event), fact) in look.facts() {
            if let Fact::ReplyReceived { from, zxid } = *fact {
                self.replies.insert(event, (zxid, zxid.max(self.reply_before(event).1)));
                if self.dirty_servers.affects(from, look) {
                    self.dirty_replies.insert(event);
                }
            } else if let Fact::Looking { .. } = fact {
                let server = look.memory(look.node).and_then(ZabNode::server);
                let first = server.and_then(|server| server.durable.log.entries().first());
                self.has_initial_writes |= first.is_some_and(|it| it.payload().session.is_none());
            }
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, ZabNode>) -> Result<(), Violation> {
        let mut history = client_history(end.history, REFUSALS);
        let early = self.order_by_zxid(&mut history).err();
        let Some(index) = early.or_else(|| self.contradiction(&history, end)) else {
            return Ok(());
        };
        let record = &end.history.operations[index];
        let what = history.describe(index);
        let client = end.node_list().name(record.client);
        let why = format!("the order of the zxids does not explain `{what}` of {client}");
        let ended = record.ended.as_ref().map(|ended| ended.event);
        let violation = Violation::new(why, std::iter::once(record.invoked).chain(ended));

        let is_dirty = early.is_none() && self.is_due_to_dirty_reads(&history, end);
        Err(violation.exempt_if(is_dirty, known_limits::DIRTY_SNAPSHOT.reason))
    }

    fn meanings(&self) -> Vec<Meaning> {
        vec![Meaning::InconsistentHistory]
    }

    fn exercised(&self) -> u64 {
        self.answered
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }
}
