//! The requests of the workloads, and the form of their replies.

use std::collections::BTreeMap;

use history_checkers::{KafkaCall, MicroOp};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sim_engine::{Ending, Key, Operation, Reply};

use super::config::Workload;
use super::message::Message;

/// The errors of `cas` that depend on the state.
pub(super) const REFUSALS: &[&str] = &["no such key", "value differs"];

/// The errors that are about the request itself, which no fault explains.
pub(super) const REJECTIONS: &[&str] = &["not-supported", "malformed-request"];

/// The definite errors. After all others the outcome is unknown.
const DEFINITE: [(i64, &str); 9] = [
    (1, "node-not-found"),
    (10, "not-supported"),
    (11, "temporarily-unavailable"),
    (12, "malformed-request"),
    (14, "abort"),
    (20, "key-does-not-exist"),
    (21, "key-already-exists"),
    (22, "precondition-failed"),
    (30, "txn-conflict"),
];

/// For each log, the offset from which a client polls.
pub(super) type Positions = BTreeMap<String, i64>;

/// A request. Results that a [`Reply`] cannot hold are filled in when they arrive.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    Echo {
        sent: Value,
        returned: Value,
    },
    Generate(String),
    Broadcast(i64),
    AddElement(i64),
    AddDelta(i64),
    /// Reads a set from this field of the reply.
    ReadSet(&'static str),
    ReadCounter,
    Read(Key),
    Write(Key, i64),
    Cas(Key, i64, i64),
    Txn(Vec<MicroOp>),
    Kafka(KafkaCall),
}

impl Call {
    /// Returns the request for an operation; `None` if the workload does not have it.
    pub(crate) fn new(workload: Workload, operation: Operation) -> Option<Self> {
        Some(match (workload, operation) {
            (Workload::LinKv, Operation::Read { key }) => Self::Read(key),
            (Workload::LinKv, Operation::Write { key, value }) => Self::Write(key, value),
            (Workload::LinKv, Operation::Cas { key, old, new }) => Self::Cas(key, old, new),
            (Workload::Broadcast, Operation::Read { .. }) => Self::ReadSet("messages"),
            (Workload::GSet, Operation::Read { .. }) => Self::ReadSet("value"),
            (_, Operation::Read { .. }) if workload.is_counter() => Self::ReadCounter,
            (Workload::Kafka, Operation::Custom(words)) => Self::Kafka(kafka(words.split())?),
            (_, Operation::Custom(words)) => Self::custom(workload, words.split())?,
            _ => return None,
        })
    }

    fn custom(workload: Workload, (name, rest): (&str, &str)) -> Option<Self> {
        let number = rest.parse::<i32>().ok().map(i64::from);
        Some(match (workload, name) {
            (Workload::Echo, "echo") => {
                Self::Echo { sent: json!(format!("Please echo {rest}")), returned: Value::Null }
            }
            (Workload::UniqueIds, "generate") => Self::Generate(String::new()),
            (Workload::Broadcast, "broadcast") => Self::Broadcast(number?),
            (Workload::GSet, "add") => Self::AddElement(number?),
            (Workload::GCounter, "add") => Self::AddDelta(number.filter(|delta| *delta >= 0)?),
            (Workload::PnCounter, "add") => Self::AddDelta(number?),
            (_, "txn") => {
                let parts = rest.split(' ').map(|word| micro_operation(workload, word));
                Self::Txn(parts.collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }

    /// Returns the operation with the keys and values of the request, if these can differ from the
    /// planned ones.
    pub(super) fn as_sent(&self) -> Option<Operation> {
        self.words()?.try_into().ok().map(Operation::Custom)
    }

    /// Returns the text of [`as_sent`](Self::as_sent), which can be too long for an operation.
    pub(super) fn words(&self) -> Option<String> {
        let with_keys = |name: &str, offsets: &Positions| {
            offsets.keys().fold(name.to_owned(), |words, key| format!("{words} {key}"))
        };
        Some(match self {
            Self::Txn(parts) => transaction_words(parts),
            Self::Kafka(KafkaCall::Send { key, message, .. }) => format!("send {key} {message}"),
            Self::Kafka(KafkaCall::Poll { offsets, .. }) => with_keys("poll", offsets),
            Self::Kafka(KafkaCall::CommitOffsets(offsets)) => with_keys("commit-offsets", offsets),
            Self::Kafka(KafkaCall::ListCommittedOffsets(offsets)) => {
                with_keys("list-offsets", offsets)
            }
            _ => return None,
        })
    }

    /// Returns the `type` of the request.
    pub(super) const fn type_name(&self) -> &'static str {
        match self {
            Self::Echo { .. } => "echo",
            Self::Generate(_) => "generate",
            Self::Broadcast(_) => "broadcast",
            Self::AddElement(_) | Self::AddDelta(_) => "add",
            Self::ReadSet(_) | Self::ReadCounter | Self::Read(_) => "read",
            Self::Write(..) => "write",
            Self::Cas(..) => "cas",
            Self::Txn(_) => "txn",
            Self::Kafka(KafkaCall::Send { .. }) => "send",
            Self::Kafka(KafkaCall::Poll { .. }) => "poll",
            Self::Kafka(KafkaCall::CommitOffsets(_)) => "commit_offsets",
            Self::Kafka(KafkaCall::ListCommittedOffsets(_)) => "list_committed_offsets",
        }
    }

    /// Returns the field of the reply that has the result.
    pub(super) const fn result_field(&self) -> Option<&'static str> {
        match self {
            Self::Echo { .. } => Some("echo"),
            Self::Generate(_) => Some("id"),
            Self::ReadSet(name) => Some(*name),
            Self::ReadCounter | Self::Read(_) => Some("value"),
            Self::Txn(_) => Some("txn"),
            Self::Kafka(KafkaCall::Send { .. }) => Some("offset"),
            Self::Kafka(KafkaCall::Poll { .. }) => Some("msgs"),
            Self::Kafka(KafkaCall::ListCommittedOffsets(_)) => Some("offsets"),
            _ => None,
        }
    }

    pub(super) fn body(&self) -> Value {
        // The keys of Maelstrom are integers, and typed parsers rely on that.
        let plain = |key: &Key| key.as_str().parse::<i64>().map_or(json!(key), Value::from);
        match self {
            Self::Echo { sent, .. } => json!({ "type": "echo", "echo": sent }),
            Self::Generate(_) => json!({ "type": "generate" }),
            Self::Broadcast(value) => json!({ "type": "broadcast", "message": value }),
            Self::AddElement(value) => json!({ "type": "add", "element": value }),
            Self::AddDelta(delta) => json!({ "type": "add", "delta": delta }),
            Self::ReadSet(_) | Self::ReadCounter => json!({ "type": "read" }),
            Self::Read(key) => json!({ "type": "read", "key": plain(key) }),
            Self::Write(key, value) => {
                json!({ "type": "write", "key": plain(key), "value": value })
            }
            Self::Cas(key, from, to) => {
                json!({ "type": "cas", "key": plain(key), "from": from, "to": to })
            }
            Self::Txn(parts) => {
                json!({ "type": "txn", "txn": parts.iter().map(triple).collect::<Value>() })
            }
            Self::Kafka(KafkaCall::Send { key, message, .. }) => {
                json!({ "type": "send", "key": key, "msg": message })
            }
            Self::Kafka(KafkaCall::Poll { offsets, .. }) => {
                json!({ "type": "poll", "offsets": offsets })
            }
            Self::Kafka(KafkaCall::CommitOffsets(offsets)) => {
                json!({ "type": "commit_offsets", "offsets": offsets })
            }
            Self::Kafka(KafkaCall::ListCommittedOffsets(offsets)) => {
                let keys: Vec<_> = offsets.keys().collect();
                json!({ "type": "list_committed_offsets", "keys": keys })
            }
        }
    }

    /// Reads the reply to a request of the type `request`. An error names what it lacks.
    pub(super) fn complete(&mut self, request: &str, reply: &Message) -> Result<Ending, String> {
        if reply.type_name() == "error" {
            // The Go library omits the code 0.
            return Ok(self.failure(optional(reply, "code", "an integer")?));
        }
        if reply.type_name().strip_suffix("_ok") != Some(request) {
            return Err(format!("`type` must be `{request}_ok` or `error`"));
        }
        self.result(reply).map(Ending::Ok)
    }

    fn failure(&self, code: i64) -> Ending {
        let definite = DEFINITE.iter().find(|(known, _)| *known == code);
        match (self, code, definite) {
            (Self::Read(_), 20, _) => Ending::Ok(Reply::Value(None)),
            (Self::Cas(..), 20, _) => Ending::Failed(REFUSALS[0]),
            (Self::Cas(..), 22, _) => Ending::Failed(REFUSALS[1]),
            (.., Some((_, name))) => Ending::Failed(name),
            (.., None) => Ending::Unknown("indefinite error"),
        }
    }

    fn result(&mut self, reply: &Message) -> Result<Reply, String> {
        match self {
            Self::Echo { returned, .. } => returned.clone_from(&reply.body["echo"]),
            Self::Generate(id) => *id = reply.exact("id").ok_or("`id` is missing")?,
            Self::ReadSet(name) => {
                let mut values: Vec<i64> = optional(reply, name, "an array of integers")?;
                values.sort_unstable();
                return Ok(Reply::List(values));
            }
            Self::ReadCounter => {
                return Ok(Reply::Value(Some(field(reply, "value", "an integer")?)));
            }
            Self::Read(_) => return field(reply, "value", "an integer").map(Reply::Value),
            Self::Txn(parts) => complete_reads(parts, &reply.body["txn"])
                .ok_or("`txn` must be the requested transaction with the values of its reads")?,
            Self::Kafka(KafkaCall::Send { offset, .. }) => {
                *offset = Some(field(reply, "offset", "an integer")?);
                return Ok(Reply::Value(*offset));
            }
            Self::Kafka(KafkaCall::Poll { messages, .. }) => {
                let logs: BTreeMap<_, Option<_>> =
                    optional(reply, "msgs", "an object with arrays of [offset, message]")?;
                *messages = logs.into_iter().filter_map(|(key, log)| Some((key, log?))).collect();
                return Ok(Reply::List(messages.values().flatten().map(|pair| pair.1).collect()));
            }
            Self::Kafka(KafkaCall::ListCommittedOffsets(offsets)) => {
                *offsets = optional(reply, "offsets", "an object with integers")?;
            }
            _ => {}
        }
        Ok(Reply::Done)
    }
}

fn field<T: DeserializeOwned>(reply: &Message, name: &str, form: &str) -> Result<T, String> {
    T::deserialize(&reply.body[name]).map_err(|_| format!("`{name}` must be {form}"))
}

/// Go writes an empty slice or map as `null`.
fn optional<T>(reply: &Message, name: &str, form: &str) -> Result<T, String>
where
    T: DeserializeOwned + Default,
{
    field(reply, name, form).map(Option::unwrap_or_default)
}

/// Parses `send 1 17`, or the name of another request with its keys. The client adds the offsets.
fn kafka((name, rest): (&str, &str)) -> Option<KafkaCall> {
    let offsets = rest.split_whitespace().map(|key| (key.to_owned(), 0));
    Some(match name {
        "send" => {
            let (key, message) = rest.split_once(' ')?;
            KafkaCall::Send { key: key.to_owned(), message: message.parse().ok()?, offset: None }
        }
        "poll" => KafkaCall::Poll { offsets: offsets.collect(), messages: BTreeMap::new() },
        "commit-offsets" => KafkaCall::CommitOffsets(offsets.collect()),
        "list-offsets" => KafkaCall::ListCommittedOffsets(offsets.collect()),
        _ => return None,
    })
}

/// Parses a read `r1`, a write `w1=17` or an append `a1=17`.
fn micro_operation(workload: Workload, word: &str) -> Option<MicroOp> {
    let (function, rest) = word.split_at_checked(1)?;
    let numbers: Vec<i64> = rest.split('=').map(|it| it.parse().ok()).collect::<Option<_>>()?;
    Some(match (workload, function, numbers.as_slice()) {
        (Workload::TxnRwRegister, "r", &[key]) => MicroOp::Read(key, None),
        (Workload::TxnRwRegister, "w", &[key, value]) => MicroOp::Write(key, value),
        (Workload::TxnListAppend, "r", &[key]) => MicroOp::ReadList(key, Vec::new()),
        (Workload::TxnListAppend, "a", &[key, value]) => MicroOp::Append(key, value),
        _ => return None,
    })
}

/// Writes a transaction as a scenario does.
fn transaction_words(parts: &[MicroOp]) -> String {
    let words = parts.iter().map(|part| match part {
        MicroOp::Read(key, _) | MicroOp::ReadList(key, _) => format!(" r{key}"),
        MicroOp::Write(key, value) => format!(" w{key}={value}"),
        MicroOp::Append(key, value) => format!(" a{key}={value}"),
    });
    std::iter::once("txn".to_owned()).chain(words).collect()
}

fn triple(part: &MicroOp) -> Value {
    match part {
        MicroOp::Read(key, _) | MicroOp::ReadList(key, _) => json!(["r", key, null]),
        MicroOp::Write(key, value) => json!(["w", key, value]),
        MicroOp::Append(key, value) => json!(["append", key, value]),
    }
}

fn complete_reads(parts: &mut [MicroOp], reply: &Value) -> Option<()> {
    let results = reply.as_array().filter(|results| results.len() == parts.len())?;
    for (part, result) in parts.iter_mut().zip(results) {
        let requested = triple(part);
        let value = result[2].clone();
        match part {
            _ if requested[0] != result[0] || requested[1] != result[1] => return None,
            MicroOp::Read(_, seen) => *seen = serde_json::from_value(value).ok()?,
            MicroOp::ReadList(_, seen) if !value.is_null() => {
                *seen = serde_json::from_value(value).ok()?;
            }
            _ => {}
        }
    }
    Some(())
}
