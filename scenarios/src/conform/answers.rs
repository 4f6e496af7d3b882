//! The answer to a single request: whether there is one, and how stale it is.
//!
//! Staleness is the number of missing writes that were acknowledged before the request. In a
//! recording it follows from the revision of the store, which increases by one with each write, or
//! from the applied index of the member compared with the others.

use serde_json::Value;
use sim_engine::{Ending, Instant, Operation, OperationRecord, Reply};

use super::driver::{Driver, Request, Requester};
use super::micros::Micros;
use super::recording::{EventFile, Recording};

/// The observation of all members before the links are healed.
const SAMPLE: &str = "before_heal";

/// The names of single requests in recordings.
const NAMES: [(Request, &str); 3] = [
    (Request::Write, "put"),
    (Request::StaleRead, "serializable read"),
    (Request::Read, "linearizable read"),
];

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestResult {
    Unanswered,
    /// An answer of unknown staleness.
    Answered,
    /// A value without this many acknowledged writes.
    Behind(i64),
}

impl RequestResult {
    /// A description, as precise as that of `other`.
    pub(super) fn words(self, other: Self) -> String {
        match self {
            Self::Unanswered => "no answer".to_owned(),
            Self::Behind(_) if other == Self::Answered => "answered".to_owned(),
            Self::Answered => "answered".to_owned(),
            Self::Behind(0) => "the newest value".to_owned(),
            Self::Behind(1) => "a value older by 1 write".to_owned(),
            Self::Behind(n) => format!("a value older by {n} writes"),
        }
    }
}

/// The name of a single request.
pub(super) fn name_of(request: Request) -> Option<&'static str> {
    NAMES.iter().find(|(other, _)| *other == request).map(|(_, words)| *words)
}

/// The results of the requests in a recording.
pub(super) fn recorded(
    recording: &Recording,
    driver: &Driver,
) -> Vec<(&'static str, RequestResult)> {
    let replies = recording.file.events.iter().filter(|event| event.event == "client-reply");
    let result = replies.filter_map(|event| {
        let (question, reply) = event.details.split_once(" => ")?;
        let (request, words) = NAMES.iter().find(|(_, words)| question.contains(words))?;
        if !is_answer(reply) {
            return Some((*words, RequestResult::Unanswered));
        }
        let own = driver.requesters.iter().find(|requester| {
            requester.request == *request
                && requester.from >= Micros::ZERO
                && requester.from <= event.at
        });
        let lacks = own.and_then(|requester| lacks(recording, driver, requester, reply));
        Some((*words, lacks.map_or(RequestResult::Answered, RequestResult::Behind)))
    });
    result.collect()
}

/// The observation from which one of these results was derived, if there is one.
pub(super) fn compared_observation(
    recording: &Recording,
    results: &[(&'static str, RequestResult)],
) -> Option<&'static str> {
    let is_counted = results.iter().any(|(_, result)| matches!(result, RequestResult::Behind(_)));
    (is_counted && !is_first_incarnation(recording)).then_some(SAMPLE)
}

fn is_answer(reply: &str) -> bool {
    !reply.contains("Timeout") && !reply.contains("rror")
}

/// The number of acknowledged writes that are missing in an answer: `{"count": null, "rev": "4"}`.
fn lacks(
    recording: &Recording,
    driver: &Driver,
    requester: &Requester,
    result: &str,
) -> Option<i64> {
    let result: Value = serde_json::from_str(result).ok()?;
    let whole = |name: &str| result.get(name).and_then(number);
    let revision = whole("rev")?;
    let acknowledged = acknowledged(recording, driver, requester.from)?;
    let lacks = if is_first_incarnation(recording) {
        // An empty store has revision 1.
        acknowledged.all - (revision - 1)
    } else {
        behind(recording, &requester.contact)?
    };
    // Without the key, all writes since the fault are missing.
    let unseen = if whole("count").is_none() { acknowledged.since_fault } else { 0 };
    Some(lacks.max(unseen).max(0))
}

fn number(value: &Value) -> Option<i64> {
    value.as_i64().or_else(|| value.as_str()?.parse().ok())
}

/// The writes that were acknowledged before a time.
struct Acknowledged {
    all: i64,
    since_fault: i64,
}

/// `None` if a client wrote continuously: its writes are not counted.
fn acknowledged(recording: &Recording, driver: &Driver, until: Micros) -> Option<Acknowledged> {
    if driver
        .requesters
        .iter()
        .any(|requester| requester.writes_continuously() && requester.from < until)
    {
        return None;
    }
    let earlier = driver.requesters.iter().filter(|requester| {
        requester.request == Request::Write
            && requester.from < Micros::ZERO
            && requester.from < until
    });
    let is_acknowledged = |event: &&EventFile| {
        event.at <= until
            && (event.event == "first-write" || is_acknowledged_put(event))
            && event.at >= Micros::ZERO
    };
    let since = recording.file.events.iter().filter(is_acknowledged).count();
    let since_fault = i64::try_from(since).ok()?;
    let before: i64 = earlier.map(|requester| requester.count).sum();
    Some(Acknowledged { all: before + since_fault, since_fault })
}

fn is_acknowledged_put(event: &EventFile) -> bool {
    if event.event != "client-reply" {
        return false;
    }
    let reply = event.details.split_once(" => ");
    reply.is_some_and(|(question, reply)| question.contains("put") && is_answer(reply))
}

/// True if all members were started for this recording, so that their stores were empty.
fn is_first_incarnation(recording: &Recording) -> bool {
    let is_start = |name: &str| {
        let mut actions = recording.file.faults.iter();
        actions.any(|action| {
            action.action == "start" && action.target == name && action.at < Micros::ZERO
        })
    };
    recording.names().into_iter().all(is_start)
}

/// How many writes the member was behind the most advanced member before the links were healed.
/// Each new leader begins with an entry that is not a write.
fn behind(recording: &Recording, member: &str) -> Option<i64> {
    let sample = recording.file.observations.get(SAMPLE)?.as_object()?;
    let index = |value: &Value| value.get("index").and_then(Value::as_i64);
    let own = index(sample.get(member)?)?;
    let most = sample.values().filter_map(index).max()?;
    let healed = recording.file.faults.iter().filter(|action| action.action == "heal");
    let healed = healed.map(|action| action.at).min()?;
    let led = recording.file.events.iter().filter(|event| {
        event.event == recording.table.leads && event.at >= Micros::ZERO && event.at < healed
    });
    Some(most - own - i64::try_from(led.count()).ok()?)
}

/// The result of a request in a run. `all` contains the operations of all clients.
pub(super) fn simulated(own: &[&OperationRecord], all: &[OperationRecord]) -> RequestResult {
    own.iter().find_map(|record| answer(record, all)).unwrap_or(RequestResult::Unanswered)
}

fn answer(record: &OperationRecord, all: &[OperationRecord]) -> Option<RequestResult> {
    let Ending::Ok(reply) = &record.ended.as_ref()?.ending else { return None };
    let Reply::Value(value) = reply else { return Some(RequestResult::Answered) };
    let wrote_it = |other: &&OperationRecord| {
        if let Operation::Write { value: own, .. } = other.operation {
            return Some(own) == *value;
        }
        false
    };
    let source = all.iter().find(wrote_it);
    // Writes that began after the end of its own write are newer; or after its beginning, if its
    // end is unknown.
    let begin = |source: &OperationRecord| succeeded_at(source).unwrap_or(source.invoked_at);
    let since = source.map_or(Instant::ZERO, begin);
    let newer = all.iter().filter(|other| {
        matches!(other.operation, Operation::Write { .. })
            && other.invoked_at >= since
            && succeeded_at(other).is_some_and(|taken| taken <= record.invoked_at)
            && source.is_none_or(|source| source.op != other.op)
    });
    Some(i64::try_from(newer.count()).map_or(RequestResult::Answered, RequestResult::Behind))
}

/// The time at which an operation succeeded.
pub(super) fn succeeded_at(record: &OperationRecord) -> Option<Instant> {
    let end = record.ended.as_ref()?;
    matches!(end.ending, Ending::Ok(_)).then_some(end.at)
}
