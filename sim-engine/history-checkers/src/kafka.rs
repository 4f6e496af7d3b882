//! Append-only logs with offsets, as Maelstrom's `kafka` workload defines them. Offsets may be
//! sparse, and polls and committed offsets may be stale.

use std::collections::BTreeMap;

use crate::anomaly::{Anomaly, Completion};

/// A request with its result. Results are ignored unless the request is `Ok`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KafkaCall {
    /// Appends a message.
    Send {
        /// The log.
        key: String,
        /// The message, which must be sent to this log only once.
        message: i64,
        /// The result.
        offset: Option<i64>,
    },
    /// Reads logs.
    Poll {
        /// The first requested offset of each log.
        offsets: BTreeMap<String, i64>,
        /// The result: pairs of offset and message.
        messages: BTreeMap<String, Vec<(i64, i64)>>,
    },
    /// Marks the messages up to and including these offsets as processed.
    CommitOffsets(BTreeMap<String, i64>),
    /// Has returned these committed offsets.
    ListCommittedOffsets(BTreeMap<String, i64>),
}

/// An operation as its client saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KafkaOperation {
    /// The client. Its operations are in the history in order.
    pub client: u64,
    /// The outcome.
    pub completion: Completion,
    /// The request and its result.
    pub call: KafkaCall,
}

/// Checks safety: an offset has one message and a message one offset, the offsets of a client's
/// sends and of a poll increase, and neither a poll nor a committed offset skips a message.
pub fn check_kafka(history: &[KafkaOperation]) -> Result<(), Anomaly> {
    logs(history).values().try_for_each(|log| {
        let records = log.records()?;
        log.check_sends(history)?;
        log.polls.iter().try_for_each(|poll| log.check_poll(poll, &records))?;
        log.check_committed(&records)
    })
}

/// A message at an offset, according to one operation.
#[derive(Clone, Copy)]
struct Record {
    operation: usize,
    offset: i64,
    message: i64,
}

impl std::fmt::Display for Record {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "message {} at offset {}", self.message, self.offset)
    }
}

struct Poll {
    /// `None` for a log that was not requested.
    from: Option<i64>,
    records: Vec<Record>,
}

/// What a history contains about one key.
#[derive(Default)]
struct Log<'a> {
    key: &'a str,
    /// The operation that sent each message.
    sends: BTreeMap<i64, usize>,
    acknowledged: Vec<Record>,
    polls: Vec<Poll>,
    /// The highest offset that a client tried to commit.
    committed: Option<i64>,
    /// The highest offset listed as committed, and the operation.
    listed: Option<(i64, usize)>,
}

type Logs<'a> = BTreeMap<&'a str, Log<'a>>;

fn log<'a, 'b>(logs: &'b mut Logs<'a>, key: &'a str) -> &'b mut Log<'a> {
    logs.entry(key).or_insert_with(|| Log { key, ..Log::default() })
}

fn logs(history: &[KafkaOperation]) -> Logs<'_> {
    let mut logs = Logs::new();
    for (operation, KafkaOperation { completion, call, .. }) in history.iter().enumerate() {
        let ok = completion.acknowledged().is_some();
        let record = |(offset, message)| Record { operation, offset, message };
        match call {
            KafkaCall::Send { key, message, offset } => {
                let log = log(&mut logs, key);
                log.sends.insert(*message, operation);
                if ok {
                    log.acknowledged.extend(offset.map(|at| record((at, *message))));
                }
            }
            KafkaCall::CommitOffsets(offsets) => {
                for (key, offset) in offsets {
                    let log = log(&mut logs, key);
                    log.committed = log.committed.max(Some(*offset));
                }
            }
            _ if !ok => {}
            KafkaCall::Poll { offsets, messages } => {
                for (key, pairs) in messages {
                    let records = pairs.iter().copied().map(record).collect();
                    let from = offsets.get(key).copied();
                    log(&mut logs, key).polls.push(Poll { from, records });
                }
            }
            KafkaCall::ListCommittedOffsets(offsets) => {
                for (key, offset) in offsets {
                    let log = log(&mut logs, key);
                    log.listed = log.listed.max(Some((*offset, operation)));
                }
            }
        }
    }
    logs
}

impl Log<'_> {
    fn polled(&self) -> impl Iterator<Item = &Record> {
        self.polls.iter().flat_map(|poll| &poll.records)
    }

    /// Returns the known messages by offset, unless two operations disagree.
    fn records(&self) -> Result<BTreeMap<i64, Record>, Anomaly> {
        let mut by_offset = BTreeMap::new();
        let mut by_message = BTreeMap::new();
        for record in self.acknowledged.iter().chain(self.polled()) {
            for (name, known) in [
                ("inconsistent-offsets", by_offset.entry(record.offset).or_insert(*record)),
                ("duplicate", by_message.entry(record.message).or_insert(*record)),
            ] {
                if (known.offset, known.message) != (record.offset, record.message) {
                    let text = format!("key {} has both {known} and {record}", self.key);
                    return Err(Anomaly::new(name, &[known.operation, record.operation], text));
                }
            }
        }
        Ok(by_offset)
    }

    fn check_sends(&self, history: &[KafkaOperation]) -> Result<(), Anomaly> {
        let key = self.key;
        for record in self.polled() {
            let text = |reason| format!("a poll of key {key} returned {record}, {reason}");
            let poll = record.operation;
            let Some(&send) = self.sends.get(&record.message) else {
                return Err(Anomaly::new("garbage-read", &[poll], text("which was never sent")));
            };
            if history[send].completion == Completion::Failed {
                return Err(Anomaly::new("G1a", &[poll, send], text("whose send failed")));
            }
        }
        let mut latest = BTreeMap::new();
        for second in &self.acknowledged {
            let first = latest.insert(history[second.operation].client, second);
            if let Some(first) = first.filter(|first| first.offset >= second.offset) {
                let text = format!("key {key} stored a client's {first}, then its {second}");
                let witnesses = [first.operation, second.operation];
                return Err(Anomaly::new("nonmonotonic-send", &witnesses, text));
            }
        }
        Ok(())
    }

    fn check_poll(&self, poll: &Poll, known: &BTreeMap<i64, Record>) -> Result<(), Anomaly> {
        let Some(first) = poll.records.first() else { return Ok(()) };
        let from = poll.from.unwrap_or(first.offset);
        let text = |rest| format!("a poll of key {} from offset {from} returned {rest}", self.key);
        let backwards = |rest| Anomaly::new("nonmonotonic-poll", &[first.operation], text(rest));
        if first.offset < from {
            return Err(backwards(first.to_string()));
        }
        if let Some([one, two]) = poll.records.windows(2).find(|it| it[0].offset >= it[1].offset) {
            return Err(backwards(format!("{one}, then {two}")));
        }
        for (record, (offset, expected)) in poll.records.iter().zip(known.range(from..)) {
            if record.offset != *offset {
                let polled = self.polled().any(|other| other.offset == *offset);
                let name = if polled { "poll-skip" } else { "lost-write" };
                let text = text(format!("{record}, but not {expected}"));
                return Err(Anomaly::new(name, &[record.operation, expected.operation], text));
            }
        }
        Ok(())
    }

    /// A consumer that starts at a listed offset must not miss an unprocessed message.
    fn check_committed(&self, known: &BTreeMap<i64, Record>) -> Result<(), Anomaly> {
        let Some((listed, operation)) = self.listed else { return Ok(()) };
        let skipped = known.range(..listed).find(|(offset, _)| Some(**offset) > self.committed);
        let Some((_, record)) = skipped else { return Ok(()) };
        let key = self.key;
        let text = format!("key {key} lists offset {listed}, but no client committed {record}");
        Err(Anomaly::new("committed-offset-skip", &[operation, record.operation], text))
    }
}
