//! What the workloads of Maelstrom guarantee. `node` and `check-history` both judge their requests
//! here, and put a [`Breach`] into their own words.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::{Anomaly, Completion, KafkaCall, KafkaOperation, check_kafka};

/// Beyond this number of possible sums, only the least and the greatest one are checked.
const SUMS_MAX: usize = 1_000;

/// A request with its result. Results are ignored unless it was acknowledged.
#[derive(Clone, Debug)]
pub(crate) enum Call {
    Echo {
        sent: String,
        returned: String,
    },
    Generate(String),
    Insert(i64),
    /// With the sorted elements.
    ReadSet(Vec<i64>),
    Add(i64),
    ReadSum(i64),
    Log(KafkaCall),
    /// A request that another checker judges.
    Other,
}

/// A request as its client saw it.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) client: u64,
    pub(crate) call: Call,
    pub(crate) invoked: u64,
    pub(crate) completion: Completion,
    /// If the system had time to converge before this read: the updates that were acknowledged up
    /// to this time must be visible to it.
    pub(crate) due: Option<u64>,
}

/// A violated guarantee. Requests are indices into the history.
#[derive(Clone, Debug)]
pub(crate) enum Breach {
    WrongEcho {
        echo: usize,
        sent: String,
        returned: String,
    },
    SameId {
        id: String,
        first: usize,
        second: usize,
    },
    /// A read returned an element that was not added.
    Created {
        value: i64,
        read: usize,
    },
    /// A read lacks an update that is due.
    Missing {
        update: usize,
        read: usize,
    },
    /// A read lacks an element that an earlier one has returned.
    Vanished {
        value: i64,
        add: usize,
        first: usize,
        read: usize,
    },
    /// No subset of the `additions` that are not due explains the difference to `due`.
    WrongSum {
        value: i64,
        due: i64,
        has_others: bool,
        additions: Vec<usize>,
        read: usize,
    },
}

impl Request {
    const fn is_acknowledged(&self) -> bool {
        matches!(self.completion, Completion::Ok(_))
    }

    /// The time of its success.
    const fn ended(&self) -> u64 {
        if let Completion::Ok(time) = self.completion { time } else { u64::MAX }
    }

    /// True if `read` may reflect this update.
    fn may_precede(&self, read: &Self) -> bool {
        self.completion != Completion::Failed && self.invoked <= read.ended()
    }

    /// True if `read` must reflect this update.
    fn is_due_for(&self, read: &Self) -> bool {
        self.is_acknowledged() && Some(self.ended()) <= read.due
    }
}

fn acknowledged(history: &[Request]) -> impl Iterator<Item = (usize, &Request)> {
    history.iter().enumerate().filter(|(_, request)| request.is_acknowledged())
}

/// An echo equals its request. Returns the number of judged requests, as the other checks do.
pub(crate) fn echoes(history: &[Request]) -> Result<usize, Breach> {
    for (echo, request) in acknowledged(history) {
        if let Call::Echo { sent, returned } = &request.call
            && sent != returned
        {
            return Err(Breach::WrongEcho { echo, sent: sent.clone(), returned: returned.clone() });
        }
    }
    Ok(acknowledged(history).count())
}

pub(crate) fn unique_ids(history: &[Request]) -> Result<usize, Breach> {
    let mut ids = BTreeMap::new();
    for (second, request) in acknowledged(history) {
        if let Call::Generate(id) = &request.call
            && let Some(first) = ids.insert(id, second)
        {
            return Err(Breach::SameId { id: id.clone(), first, second });
        }
    }
    Ok(ids.len())
}

/// A read of a set returns only elements that a client has added.
pub(crate) fn no_creation(history: &[Request]) -> Result<usize, Breach> {
    let mut added = BTreeMap::new();
    for add in history.iter().filter(|add| add.completion != Completion::Failed) {
        if let Call::Insert(value) = add.call {
            added.entry(value).or_insert(add);
        }
    }
    let mut reads = 0;
    for (read, request) in acknowledged(history) {
        let Call::ReadSet(values) = &request.call else { continue };
        let is_added = |value| added.get(value).is_some_and(|add| add.may_precede(request));
        if let Some(value) = values.iter().find(|value| !is_added(*value)) {
            return Err(Breach::Created { value: *value, read });
        }
        reads += 1;
    }
    Ok(reads)
}

/// The witnesses of an anomaly are indices into `history`, which has only requests to logs.
pub(crate) fn log_offsets(history: &[Request]) -> Result<(), Anomaly> {
    let operations = history.iter().filter_map(|request| {
        let Call::Log(call) = request.call.clone() else { return None };
        Some(KafkaOperation { client: request.client, completion: request.completion, call })
    });
    check_kafka(&operations.collect::<Vec<_>>())
}

/// Reads reflect the updates that are due. `None` if no update was acknowledged.
pub(crate) fn visibility(history: &[Request]) -> Result<Option<usize>, Breach> {
    let mut sends = BTreeMap::<_, Vec<_>>::new();
    for (at, send) in acknowledged(history) {
        if let Call::Log(KafkaCall::Send { key, offset, .. }) = &send.call {
            sends.entry(key).or_default().push((*offset, at));
        }
    }
    let mut reads = 0;
    let sightings = first_sightings(history);
    for (read, request) in acknowledged(history).filter(|(_, request)| request.due.is_some()) {
        let missing = match &request.call {
            Call::ReadSet(values) => {
                check_sightings(history, &sightings, read, values)?;
                let is_missing = |add: &Request| match add.call {
                    Call::Insert(value) => values.binary_search(&value).is_err(),
                    _ => false,
                };
                history.iter().position(|add| add.is_due_for(request) && is_missing(add))
            }
            // A poll may return few messages, but not none. A gap violates `log_offsets`.
            Call::Log(KafkaCall::Poll { offsets, messages }) => {
                let is_empty = |key: &String| messages.get(key).is_none_or(Vec::is_empty);
                offsets.iter().filter(|(key, _)| is_empty(key)).find_map(|(key, from)| {
                    let later = sends.get(key)?.iter().filter(|(at, _)| Some(*from) <= *at);
                    later.map(|(_, send)| *send).find(|send| history[*send].is_due_for(request))
                })
            }
            Call::ReadSum(value) => {
                check_sum(history, read, *value)?;
                None
            }
            _ => continue,
        };
        if let Some(update) = missing {
            return Err(Breach::Missing { update, read });
        }
        reads += 1;
    }
    let is_update = |(_, request): (usize, &Request)| {
        matches!(request.call, Call::Insert(_) | Call::Add(_) | Call::Log(KafkaCall::Send { .. }))
    };
    Ok(acknowledged(history).any(is_update).then_some(reads))
}

/// An addition to a set that was not acknowledged, and the first read that returned its value.
struct Sighting {
    value: i64,
    add: usize,
    read: usize,
}

fn first_sightings(history: &[Request]) -> Vec<Sighting> {
    let mut reads: Vec<(usize, &[i64])> = Vec::new();
    for (at, read) in acknowledged(history) {
        if let Call::ReadSet(values) = &read.call {
            reads.push((at, values));
        }
    }
    reads.sort_by_key(|(at, _)| history[*at].ended());
    let sighting = |(add, request): (usize, &Request)| {
        let Call::Insert(value) = request.call else { return None };
        let (read, _) = reads.iter().find(|(_, values)| values.binary_search(&value).is_ok())?;
        Some(Sighting { value, add, read: *read })
    };
    let unacknowledged = history.iter().enumerate().filter(|(_, add)| !add.is_acknowledged());
    unacknowledged.filter_map(sighting).collect()
}

/// A value that any read has returned exists, as in Jepsen's `set-full`.
fn check_sightings(
    history: &[Request],
    sightings: &[Sighting],
    read: usize,
    values: &[i64],
) -> Result<(), Breach> {
    let is_missing = |sighting: &&Sighting| {
        Some(history[sighting.add].invoked) <= history[read].due
            && history[sighting.read].ended() < history[read].invoked
            && values.binary_search(&sighting.value).is_err()
    };
    match sightings.iter().find(is_missing) {
        Some(&Sighting { value, add, read: first }) => {
            Err(Breach::Vanished { value, add, first, read })
        }
        None => Ok(()),
    }
}

/// A counter has all additions that are due, and any subset of the recent and the unknown ones.
fn check_sum(history: &[Request], read: usize, value: i64) -> Result<(), Breach> {
    let mut due = 0;
    let mut others = 0..=0;
    let mut sums = BTreeSet::from([0]);
    let mut additions = Vec::new();
    for (at, add) in history.iter().enumerate().filter(|(_, add)| add.may_precede(&history[read])) {
        let Call::Add(delta) = add.call else { continue };
        additions.push(at);
        if add.is_due_for(&history[read]) {
            due += delta;
            continue;
        }
        others = others.start() + delta.min(0)..=others.end() + delta.max(0);
        if sums.len() <= SUMS_MAX {
            sums.append(&mut sums.iter().map(|sum| sum + delta).collect());
        }
    }
    let rest = value.saturating_sub(due);
    if sums.contains(&rest) || sums.len() > SUMS_MAX && others.contains(&rest) {
        return Ok(());
    }
    // Of many additions, it is unknown which one is missing.
    if additions.len() > 4 {
        additions.clear();
    }
    Err(Breach::WrongSum { value, due, has_others: others != (0..=0), additions, read })
}
