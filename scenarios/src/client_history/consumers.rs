//! Reads the sends and polls of the workload `kafka`. A history does not state from which offsets
//! a poll began, so they are derived from the earlier operations of its process.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::KafkaCall;

use super::events::plain;
use super::node::{Edn, Fault, Node};
use super::pairs::Pair;
use super::requests::Requests;
use crate::workloads::Call;

/// What is known of the position of a process.
#[derive(Default)]
struct Consumer {
    /// The next offset of each assigned log, where it is known.
    offsets: BTreeMap<String, i64>,
    /// False if a broker can move the consumer at any time.
    is_assigned: bool,
    /// True if it reads its logs again from their beginning, as the final polls do.
    is_final: bool,
}

pub(super) fn read(pairs: &[Pair<'_>]) -> Result<Requests, Fault> {
    let mut requests = Requests::default();
    let mut consumers = BTreeMap::<u64, Consumer>::new();
    for (index, pair) in pairs.iter().enumerate() {
        let event = pair.invocation;
        let consumer = consumers.entry(pair.session).or_default();
        let is_ok = pair.success().is_some();
        match event.f.as_str() {
            "assign" if is_ok => consumer.assign(&event.value(), event.is_rewinding),
            "assign" | "subscribe" | "crash" => *consumer = Consumer::default(),
            "debug-topic-partitions" => {}
            "send" | "poll" | "txn" => {
                let parts = pair.success().unwrap_or(event).value();
                if parts.items().is_empty() {
                    return Err(malformed(&parts));
                }
                for part in parts.items() {
                    let call = consumer.call(part, is_ok)?;
                    // A transaction keeps its sends if its poll has no result.
                    let is_poll = matches!(call, KafkaCall::Poll { .. });
                    let has_result = part.items().get(1).is_some_and(|logs| logs.edn != Edn::Nil);
                    if is_ok && is_poll && !has_result {
                        consumer.offsets.clear();
                        continue;
                    }
                    requests.add(index, pair, Call::Log(call), consumer.is_final);
                }
            }
            other => {
                let what = format!("the model `kafka` has no operation `{other}`");
                return Err(Fault::new(event.at, what).hint("`--ignore F` leaves out an operation"));
            }
        }
    }
    excuse_polls_of_seen_messages(&mut requests);
    Ok(requests)
}

impl Consumer {
    fn assign(&mut self, keys: &Node, is_rewinding: bool) {
        let keys = keys.items().iter().map(|key| plain(&key.value()));
        // Another log begins at its committed offset, which the history does not have.
        let known = |key: String| {
            let offset = if is_rewinding { 0 } else { *self.offsets.get(&key)? };
            Some((key, offset))
        };
        let offsets = keys.filter_map(known).collect();
        *self = Self { offsets, is_assigned: true, is_final: is_rewinding };
    }

    fn call(&mut self, part: &Node, is_ok: bool) -> Result<KafkaCall, Fault> {
        let whole = |node: &Node| node.value().as_int().ok_or_else(|| malformed(node));
        let Some((f, arguments)) = part.items().split_first() else { return Err(malformed(part)) };
        match (f.word(), arguments) {
            (Some("send"), [key, sent]) => {
                let (offset, message) = sent.pair().map_or((None, sent), |(at, it)| (Some(at), it));
                let offset =
                    offset.filter(|offset| offset.edn != Edn::Nil).map(whole).transpose()?;
                Ok(KafkaCall::Send { key: plain(&key.value()), message: whole(message)?, offset })
            }
            (Some("poll"), [] | [_]) => {
                let mut messages = BTreeMap::new();
                if let [Node { edn: Edn::Map(logs), .. }] = arguments {
                    for (key, log) in logs {
                        let record = |record: &Node| {
                            let (offset, message) =
                                record.pair().ok_or_else(|| malformed(record))?;
                            Ok([whole(offset)?, whole(message)?].into())
                        };
                        let records = log.items().iter().map(record).collect::<Result<_, _>>()?;
                        messages.insert(plain(&key.value()), records);
                    }
                }
                // Only a final poll is judged by the logs for which it returns nothing.
                let mut offsets = self.offsets.clone();
                offsets.retain(|key, _| self.is_final || messages.contains_key(key));
                self.advance(&messages, is_ok);
                Ok(KafkaCall::Poll { offsets, messages })
            }
            (_, _) => Err(malformed(part)),
        }
    }

    fn advance(&mut self, messages: &BTreeMap<String, Vec<(i64, i64)>>, is_ok: bool) {
        // A poll that ends with an error can have moved the consumer.
        if !is_ok || !self.is_assigned {
            self.offsets.clear();
            return;
        }
        for (key, records) in messages {
            let next = records.iter().map(|(offset, _)| offset.saturating_add(1)).max();
            self.offsets.extend(next.map(|next| (key.clone(), next)));
        }
    }
}

/// Final polls repeat until each message has been seen, so an empty one shows a loss only in a log
/// whose last acknowledged message no poll has returned.
fn excuse_polls_of_seen_messages(requests: &mut Requests) {
    let mut sent = BTreeMap::new();
    let mut polled = BTreeMap::new();
    for request in &requests.history {
        match &request.call {
            Call::Log(KafkaCall::Send { key, offset, .. }) => {
                let last = sent.entry(key).or_insert(None);
                *last = (*last).max(*offset);
            }
            Call::Log(KafkaCall::Poll { messages, .. }) => {
                for (key, records) in messages {
                    let last = polled.entry(key).or_insert(None);
                    *last = (*last).max(records.iter().map(|(offset, _)| *offset).max());
                }
            }
            _ => {}
        }
    }
    sent.retain(|key, last| *last > polled.get(key).copied().flatten());
    let unseen: BTreeSet<String> = sent.into_keys().cloned().collect();
    for request in &mut requests.history {
        if let Call::Log(KafkaCall::Poll { offsets, messages }) = &mut request.call {
            let has_messages = |key: &String| messages.get(key).is_some_and(|it| !it.is_empty());
            offsets.retain(|key, _| has_messages(key) || unseen.contains(key));
        }
    }
}

fn malformed(node: &Node) -> Fault {
    Fault::new(node.at, "expected a send or a poll with whole numbers").hint(
        "their values are `[[:send key [offset message]]]` and \
         `[[:poll {key [[offset message]]}]]`",
    )
}
