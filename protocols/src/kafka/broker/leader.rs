//! A leader serves producers, consumers and followers (`Partition`). `isr.rs` has its rules for the
//! ISR and the high watermark.

use std::collections::BTreeMap;

use sim_engine::{Key, Meaning, NodeId, Operation, Reply, VecMap};

use super::Turn;
use super::isr::{Pending, Progress};
use super::replica::ReplicaState;
use crate::kafka::channel::{Caller, Channel};
use crate::kafka::config::Acks;
use crate::kafka::disk::{Delta, Entry};
use crate::kafka::epochs::EpochEnd;
use crate::kafka::facts::{Fact, Produced};
use crate::kafka::message::{Api, Batch, Error, Fetch, Receipt};
use crate::kafka::metadata::PartitionState;
use crate::kafka::mutants::{
    DROP_UNCONFIRMED, FORGET_SEQUENCES, LEADER_TRUNCATES, NO_HW_AFTER_SHRINK, READ_EARLY,
    READ_FIRST, READ_UNCOMMITTED, REPEAT_LAST,
};
use crate::kafka::roles::Line;
use crate::kafka::timers::{Alarm, HeldFetch, Timer};
use crate::kafka::waits;
use crate::kit::{Request, to_u64};

/// Stands for `replica.fetch.max.bytes`.
const RECORDS_PER_FETCH: u32 = 1_000;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leader {
    pub(super) local: ReplicaState,
    /// The end of the log when its leader epoch began.
    pub(super) epoch_start: u64,
    pub(super) followers: VecMap<NodeId, Progress>,
    pub(super) pending: Option<Pending>,
    pub(super) controller: Channel,
    /// The fetches that wait for a record (`DelayedFetch`).
    held: VecMap<NodeId, Held>,
    /// The records that wait for the high watermark (`DelayedProduce`).
    waiting: Vec<Waiting>,
    /// The end of the last record of each producer, which has one record in flight.
    producers: BTreeMap<u64, u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Held {
    caller: Caller,
    offset: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Waiting {
    caller: Caller,
    record: Request,
    end: u64,
}

impl Leader {
    /// A new leader keeps its whole log. Its high watermark can be below that of its predecessor.
    pub(super) fn start(turn: &mut Turn<'_, '_>, local: ReplicaState) -> Self {
        if turn.cx.mutant(LEADER_TRUNCATES) {
            let delta = Delta::Truncate(local.partition, local.high_watermark);
            turn.out.persist_lazily(&mut turn.host.disk, delta);
        }
        let records = (1..).zip(turn.host.log(local.partition).entries());
        let mut producers = BTreeMap::new();
        for (end, entry) in records {
            producers.insert(entry.payload().session, end);
        }
        if turn.cx.mutant(FORGET_SEQUENCES) {
            producers.clear();
        }
        let mut leader = Self {
            controller: Channel::new(Line::Proposal(local.partition)),
            local,
            epoch_start: 0,
            followers: VecMap::new(),
            pending: None,
            held: VecMap::new(),
            waiting: Vec::new(),
            producers,
        };
        leader.begin_epoch(turn);
        if turn.cx.mutant(REPEAT_LAST)
            && let Some(last) = turn.host.log(leader.local.partition).entries().last()
        {
            leader.append(turn, *last.payload());
        }
        leader.raise_high_watermark(turn);
        leader
    }

    fn begin_epoch(&mut self, turn: &mut Turn<'_, '_>) {
        let partition = self.local.partition;
        self.epoch_start = turn.host.log(partition).last_index();
        self.reset_followers(turn);
        self.refuse_fetches(turn, Error::FencedLeaderEpoch);
        let leader_epoch = self.local.state.leader_epoch;
        turn.out.emit_now(Fact::BecameLeader { partition, leader_epoch, offset: self.epoch_start });
    }

    /// Applies a later state in which it still leads. That settles its proposal.
    pub(super) fn adopt(&mut self, turn: &mut Turn<'_, '_>, state: PartitionState) {
        let old = std::mem::replace(&mut self.local.state, state);
        self.pending = None;
        let ReplicaState { partition, ref state, .. } = self.local;
        if state.leader_epoch != old.leader_epoch {
            self.begin_epoch(turn);
        } else if state.isr != old.isr {
            turn.out.emit_now(Fact::IsrUpdated { partition, isr: state.isr.clone() });
            if turn.cx.mutant(NO_HW_AFTER_SHRINK) {
                return;
            }
        }
        self.raise_high_watermark(turn);
    }

    pub(super) fn stop(&mut self, turn: &mut Turn<'_, '_>) {
        self.controller.close(turn.out);
        self.refuse_fetches(turn, Error::NotLeader);
        for waiting in self.waiting.drain(..) {
            turn.respond(self.local.partition, waiting.caller, Api::Error(Error::NotLeader));
        }
    }

    fn refuse_fetches(&mut self, turn: &mut Turn<'_, '_>, error: Error) {
        for held in self.held.values() {
            turn.respond(self.local.partition, held.caller, Api::Error(error));
        }
        self.held.clear();
    }

    /// `appendRecordsToLeader`
    pub(super) fn produce(&mut self, turn: &mut Turn<'_, '_>, caller: Caller, record: Request) {
        let acks = turn.cx.config().acks;
        if acks == Acks::All && self.is_under_min_isr(turn) {
            return self.refuse_record(turn, caller, record);
        }
        if turn.cx.mutant(DROP_UNCONFIRMED) && acks == Acks::Zero && self.is_under_min_isr(turn) {
            return;
        }
        let end = match self.earlier_copy(turn, record) {
            Ok(Some(end)) => end,
            Ok(None) => self.append(turn, record),
            Err(error) => return turn.respond(self.local.partition, caller, Api::Error(error)),
        };
        match acks {
            Acks::Zero => {}
            Acks::One => {
                let receipt = self.receipt(turn, record, end);
                turn.respond(receipt.partition, caller, Api::ProduceResponse(receipt));
            }
            Acks::All => {
                self.waiting.retain(|earlier| !caller.supersedes(earlier.caller));
                self.waiting.push(Waiting { caller, record, end });
                self.answer_producers(turn);
            }
        }
    }

    fn refuse_record(&self, turn: &mut Turn<'_, '_>, caller: Caller, record: Request) {
        let partition = self.local.partition;
        let size = to_u64(self.local.state.isr.len());
        let min = to_u64(turn.host.topic.min_isr());
        turn.out.emit_now(Fact::NotEnoughReplicas {
            partition,
            record: Produced(record),
            size,
            min,
        });
        turn.out.explain_wait(|| {
            let replicas = turn.host.topic.replicas(partition).to_vec();
            Some(waits::small_isr(turn.cx.config(), replicas, self.local.state.isr.clone()))
        });
        let configured = turn.cx.config().min_insync_replicas;
        turn.out.explain(|| Meaning::BlockedBy {
            rule: "a leader with too small an ISR refuses records".to_owned(),
            setting: format!("min.insync.replicas {configured}"),
        });
        turn.respond(partition, caller, Api::Error(Error::NotEnoughReplicas));
    }

    /// Returns the end of a record that an idempotent producer has sent before.
    fn earlier_copy(&self, turn: &mut Turn<'_, '_>, record: Request) -> Result<Option<u64>, Error> {
        let partition = self.local.partition;
        if !turn.cx.config().is_idempotent() {
            return Ok(None);
        }
        let Some(&end) = self.producers.get(&record.session) else { return Ok(None) };
        let entry = turn.host.log(partition).entry(end).expect("a leader does not truncate");
        match record.seq.cmp(&entry.payload().seq) {
            std::cmp::Ordering::Greater => Ok(None),
            std::cmp::Ordering::Less => Err(Error::OutOfOrderSequence),
            std::cmp::Ordering::Equal => {
                turn.out.emit_now(Fact::DuplicateRecognized {
                    partition,
                    record: Produced(record),
                    offset: end - 1,
                });
                Ok(Some(end))
            }
        }
    }

    fn append(&mut self, turn: &mut Turn<'_, '_>, record: Request) -> u64 {
        let partition = self.local.partition;
        turn.append(partition, vec![Entry::new(self.local.state.leader_epoch, record)]);
        let end = turn.host.log(partition).last_index();
        self.producers.insert(record.session, end);
        turn.out.emit_now(Fact::Appended { partition, record: Produced(record), end });
        self.raise_high_watermark(turn);
        for held in self.held.values() {
            self.send_records(turn, *held);
        }
        self.held.clear();
        end
    }

    /// `checkEnoughReplicasReachOffset`. The high watermark rises only with enough replicas.
    pub(super) fn answer_producers(&mut self, turn: &mut Turn<'_, '_>) {
        let mut waiting = std::mem::take(&mut self.waiting);
        for done in waiting.extract_if(.., |record| record.end <= self.local.high_watermark) {
            let receipt = self.receipt(turn, done.record, done.end);
            turn.respond(receipt.partition, done.caller, Api::ProduceResponse(receipt));
        }
        self.waiting = waiting;
    }

    fn receipt(&self, turn: &Turn<'_, '_>, request: Request, end: u64) -> Receipt {
        let partition = self.local.partition;
        let end = EpochEnd::at(turn.host.log(partition), end);
        Receipt { partition, leader_epoch: self.local.state.leader_epoch, request, end }
    }

    /// A read consumes up to the high watermark. It waits while that is about to catch up after an
    /// election, as a request for the end offset does (KIP-207).
    pub(super) fn consume(&self, turn: &mut Turn<'_, '_>, caller: Caller, request: Request) {
        if self.is_catching_up(turn) {
            let refusal = Api::Error(Error::OffsetNotAvailable);
            return turn.respond(self.local.partition, caller, refusal);
        }
        let log = turn.host.log(self.local.partition);
        let mut end = self.local.high_watermark;
        if turn.cx.mutant(READ_UNCOMMITTED) {
            end = log.last_index();
        }
        let visible = log.entries_after(0, u32::try_from(end).unwrap_or(u32::MAX));
        let mut reply = value_of(request.key(), visible);
        if turn.cx.mutant(READ_FIRST) {
            let first = visible.iter().position(|entry| entry.payload().key() == request.key());
            reply = value_of(request.key(), &visible[..first.map_or(0, |index| index + 1)]);
        }
        let receipt = self.receipt(turn, request, end);
        turn.respond(receipt.partition, caller, Api::ConsumeResponse { receipt, reply });
    }

    fn is_catching_up(&self, turn: &Turn<'_, '_>) -> bool {
        if turn.cx.mutant(READ_EARLY) {
            return false;
        }
        self.local.high_watermark < self.epoch_start && !self.is_under_min_isr(turn)
    }

    /// `fetchRecords`
    pub(super) fn on_fetch(&mut self, turn: &mut Turn<'_, '_>, caller: Caller, fetch: Fetch) {
        let follower = caller.node();
        self.held.remove(&follower);
        if let Some(refusal) = self.refusal_of(turn, follower, fetch) {
            return turn.respond(fetch.partition, caller, refusal);
        }
        self.note_fetch(turn, follower, fetch);
        let held = Held { caller, offset: fetch.offset };
        if fetch.offset < turn.host.log(fetch.partition).last_index() {
            return self.send_records(turn, held);
        }
        // A rising high watermark does not end the wait, so followers learn of it late.
        self.held.insert(follower, held);
        let key = HeldFetch { partition: fetch.partition, follower: follower.number() };
        let wait = turn.cx.config().replica_fetch_wait_max;
        turn.out.set_timer(Timer::Kafka(Alarm::FetchWait(key)), wait);
    }

    fn refusal_of(&self, turn: &Turn<'_, '_>, follower: NodeId, fetch: Fetch) -> Option<Api> {
        match fetch.leader_epoch.cmp(&self.local.state.leader_epoch) {
            std::cmp::Ordering::Less => return Some(Api::Error(Error::FencedLeaderEpoch)),
            std::cmp::Ordering::Greater => return Some(Api::Error(Error::UnknownLeaderEpoch)),
            std::cmp::Ordering::Equal => {}
        }
        let known_epoch = turn.host.image.live_epoch(follower);
        if fetch.broker_epoch.zip(known_epoch).is_some_and(|(named, known)| named < known) {
            return Some(Api::Error(Error::NotLeader));
        }
        let log = turn.host.log(fetch.partition);
        let last_epoch = fetch.last_epoch;
        let end = match last_epoch {
            Some(epoch) => EpochEnd::of(log, epoch),
            None => EpochEnd::at(log, log.last_index()),
        };
        let diverges = last_epoch.is_some_and(|last| end.epoch < last) || end.offset < fetch.offset;
        diverges.then_some(Api::DivergingEpoch(end))
    }

    /// Answers a fetch whose wait has ended.
    pub(super) fn release_fetch(&mut self, turn: &mut Turn<'_, '_>, follower: NodeId) {
        if let Some(held) = self.held.remove(&follower) {
            self.send_records(turn, held);
        }
    }

    fn send_records(&self, turn: &mut Turn<'_, '_>, Held { caller, offset }: Held) {
        let ReplicaState { partition, ref state, high_watermark } = self.local;
        let records = turn.host.log(partition).entries_after(offset, RECORDS_PER_FETCH).to_vec();
        let batch =
            Batch { partition, leader_epoch: state.leader_epoch, offset, records, high_watermark };
        turn.respond(partition, caller, Api::FetchResponse(batch));
    }
}

/// The last value that was written to a key, or the values that were appended since.
fn value_of(wanted: Key, records: &[Entry]) -> Reply {
    let mut appended = Vec::new();
    for record in records.iter().rev() {
        match record.payload().operation {
            Operation::Append { key, value } if key == wanted => appended.push(value),
            Operation::Write { key, value } if key == wanted && appended.is_empty() => {
                return Reply::Value(Some(value));
            }
            Operation::Write { key, .. } if key == wanted => break,
            _ => {}
        }
    }
    appended.reverse();
    if appended.is_empty() { Reply::Value(None) } else { Reply::List(appended) }
}
