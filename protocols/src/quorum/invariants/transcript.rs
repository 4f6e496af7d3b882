//! What the operations of clients have sent and received.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, Ending, EventId, History, Instant, Key, Look, NodeId, Operation, OperationRecord,
    Reply, VecMap,
};

use crate::kit::{Round, to_u64};
use crate::quorum::QuorumNode;
use crate::quorum::message::Message;
use crate::quorum::state::Record;

/// A message from or to a client.
#[derive(Clone, Copy, Debug)]
enum Exchange {
    Read { round: u64 },
    ReadReply { round: u64, from: NodeId, record: Record },
    Write { round: u64, record: Record, clock: Instant },
    WriteReply { round: u64, from: NodeId },
}

#[derive(Clone, Copy, Debug)]
struct Line {
    event: EventId,
    exchange: Exchange,
}

/// The messages of each client, in the order of their events.
#[derive(Clone, Debug, Default)]
pub(super) struct Transcript(VecMap<NodeId, Vec<Line>>);

/// A write that was sent, or a read that has returned.
#[derive(Clone, Debug)]
pub(super) struct Access {
    pub(super) key: Key,
    pub(super) is_write: bool,
    pub(super) invoked: EventId,
    /// The end of a successful operation.
    pub(super) completed: Option<EventId>,
    /// What was written or written back; otherwise the latest of the replies.
    pub(super) record: Record,
    /// The result of a read.
    pub(super) returned: Option<i64>,
    /// The replies in the last phase that read.
    pub(super) replies: Round<Record>,
    /// The replicas that have acknowledged the record, or replied with it.
    pub(super) holders: BTreeSet<NodeId>,
    /// The time of day of the client when it began to write.
    pub(super) clock: Instant,
}

impl Access {
    /// The highest version in the replies.
    pub(super) fn latest_reply(&self) -> Record {
        self.replies.replies().iter().map(|(_, record)| *record).max().unwrap_or_default()
    }

    pub(super) fn reply_count(&self) -> u64 {
        to_u64(self.replies.replies().len())
    }
}

impl Transcript {
    pub(super) fn note_sent(&mut self, look: &Look<'_, QuorumNode>) {
        for (event, _, message) in look.sent() {
            let exchange = match *message {
                Message::Read { round, .. } => Exchange::Read { round },
                Message::Write { round, register } => {
                    let clock = look.machine(look.node).time_of_day;
                    Exchange::Write { round, record: register.record, clock }
                }
                Message::ReadReply { .. } | Message::WriteReply { .. } | Message::Repair { .. } => {
                    continue;
                }
            };
            self.0.entry(look.node).or_default().push(Line { event, exchange });
        }
    }

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, QuorumNode>) {
        let from = delivery.from;
        let exchange = match *delivery.message {
            Message::ReadReply { round, register } => {
                Exchange::ReadReply { round, from, record: register.record }
            }
            Message::WriteReply { round } => Exchange::WriteReply { round, from },
            Message::Read { .. } | Message::Write { .. } | Message::Repair { .. } => return,
        };
        self.0.entry(delivery.to).or_default().push(Line { event: delivery.event, exchange });
    }

    /// Returns the accesses in the order of their invocations.
    pub(super) fn accesses(&self, history: &History) -> Vec<Access> {
        history.operations.iter().filter_map(|operation| self.access(operation)).collect()
    }

    /// Returns the messages between the invocation of an operation and its end.
    fn exchanges(&self, operation: &OperationRecord) -> impl Iterator<Item = Exchange> {
        let lines = self.0.get(&operation.client).map_or(&[][..], Vec::as_slice);
        let first = lines.partition_point(|line| line.event < operation.invoked);
        let end = operation.ended.as_ref().map_or(EventId(u64::MAX), |ended| ended.event);
        lines[first..].iter().take_while(move |line| line.event < end).map(|line| line.exchange)
    }

    fn access(&self, operation: &OperationRecord) -> Option<Access> {
        let mut access = without_messages(operation)?;
        let mut write_round = None;
        for exchange in self.exchanges(operation) {
            match exchange {
                Exchange::Read { round } if round != access.replies.number() => {
                    access.replies = Round::new(round);
                }
                Exchange::ReadReply { round, from, record } if write_round.is_none() => {
                    access.replies.record(round, from, record);
                }
                Exchange::Write { round, record, clock } if write_round.is_none() => {
                    write_round = Some(round);
                    access.record = record;
                    access.clock = clock;
                }
                Exchange::WriteReply { round, from } if write_round == Some(round) => {
                    access.holders.insert(from);
                }
                _ => {}
            }
        }
        if write_round.is_none() {
            if access.is_write {
                return None;
            }
            access.record = access.latest_reply();
        }
        let equal = access.replies.replies().iter().filter(|(_, reply)| *reply == access.record);
        access.holders.extend(equal.map(|(replica, _)| *replica));
        Some(access)
    }
}

/// Returns what the client history contains about an access.
fn without_messages(operation: &OperationRecord) -> Option<Access> {
    let success = operation.ended.as_ref().filter(|ended| matches!(ended.ending, Ending::Ok(_)));
    let (key, returned) = match (operation.operation, success.map(|ended| &ended.ending)) {
        (Operation::Write { key, .. }, _) => (key, None),
        (Operation::Read { key }, Some(Ending::Ok(Reply::Value(value)))) => (key, *value),
        _ => return None,
    };
    Some(Access {
        key,
        is_write: matches!(operation.operation, Operation::Write { .. }),
        invoked: operation.invoked,
        completed: success.map(|ended| ended.event),
        record: Record::default(),
        returned,
        replies: Round::new(0),
        holders: BTreeSet::new(),
        clock: Instant::ZERO,
    })
}
