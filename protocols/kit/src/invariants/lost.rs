//! The acknowledged writes that a system lacks at the end of a run.

use std::collections::BTreeMap;

use sim_engine::{
    Ended, Ending, EventId, History, Instant, Key, Meaning, Operation, OperationRecord, Violation,
};

use crate::numbers::to_u64;

/// Counts the lost writes, for an invariant that knows which writes remain and what excuses a loss.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct LostWrites {
    acknowledged: u64,
    /// The replies to the lost writes.
    revoked: Vec<EventId>,
    dating: Dating,
}

/// When the loss was complete.
#[derive(Clone, Copy, Debug, Default)]
enum Dating {
    /// The end of the run stands for it.
    #[default]
    Unknown,
    /// With the last lost write, or with this event if that is later.
    Since(Option<(EventId, Instant)>),
}

/// An acknowledged write that does not remain.
#[derive(Clone, Copy, Debug)]
struct Lost {
    key: Key,
    value: i64,
    reply: EventId,
    at: Instant,
    limit: Option<&'static str>,
}

const fn written(operation: Operation) -> Option<(Key, i64)> {
    match operation {
        Operation::Write { key, value } | Operation::Append { key, value } => Some((key, value)),
        _ => None,
    }
}

/// The reply that has acknowledged a write.
fn acknowledgment(record: &OperationRecord) -> Option<&Ended> {
    written(record.operation)?;
    record.ended.as_ref().filter(|ended| matches!(ended.ending, Ending::Ok(_)))
}

impl LostWrites {
    /// Dates the loss that [`judge`](Self::judge) finds next. `settled` is the last event that can
    /// have dropped writes, with its time. The violation counts only the writes up to the loss.
    pub const fn date(&mut self, settled: Option<(EventId, Instant)>) {
        self.dating = Dating::Since(settled);
    }

    /// Compares the writes and appends that clients saw succeed with those that `holder` has.
    /// `limit` returns the known limit that explains the loss of a write, if there is one.
    pub fn judge(
        &mut self,
        history: &History,
        holder: &str,
        remaining: impl IntoIterator<Item = Operation>,
        limit: impl Fn(&OperationRecord) -> Option<&'static str>,
    ) -> Result<(), Violation> {
        let mut stored = BTreeMap::<_, u64>::new();
        for write in remaining.into_iter().filter_map(written) {
            *stored.entry(write).or_default() += 1;
        }
        let mut lost = Vec::new();
        for record in &history.operations {
            let reply = acknowledgment(record);
            let (Some((key, value)), Some(reply)) = (written(record.operation), reply) else {
                continue;
            };
            self.acknowledged += 1;
            if let Some(copies @ 1..) = stored.get_mut(&(key, value)) {
                *copies -= 1;
            } else {
                lost.push(Lost {
                    key,
                    value,
                    reply: reply.event,
                    at: reply.at,
                    limit: limit(record),
                });
            }
        }
        self.revoked = lost.iter().map(|write| write.reply).collect();
        // A known limit must not hide another cause.
        let first = lost.iter().min_by_key(|write| write.limit.is_some());
        let Some(&Lost { key, value, reply, limit, .. }) = first else { return Ok(()) };
        let n = lost.len();
        let mut all = self.acknowledged;
        if let Dating::Since(complete) = &mut self.dating {
            *complete = lost.iter().map(|write| (write.reply, write.at)).chain(*complete).max();
            let replies = history.operations.iter().filter_map(acknowledgment);
            let earlier = replies.filter(|reply| Some((reply.event, reply.at)) <= *complete);
            all = to_u64(earlier.count());
        }
        let more = if n > 1 { format!(" and {} more", n - 1) } else { String::new() };
        let why = format!("{holder} lacks {n} of {all} acknowledged writes: {key}={value}{more}");
        Err(Violation { exemption: limit, ..Violation::new(why, [reply]) })
    }

    /// Returns the meanings of the violation. `settled` is the last event that has dropped writes,
    /// unless the loss was [dated](Self::date).
    pub fn meanings(&self, settled: Option<EventId>) -> Vec<Meaning> {
        let mut meanings = vec![Meaning::LostWrites(to_u64(self.revoked.len()))];
        meanings.extend(self.revoked.iter().copied().map(Meaning::RevokesReply));
        if let Dating::Since(Some((event, at))) = self.dating {
            meanings.extend([Meaning::ShowsAt(event), Meaning::ViolatedAt(at)]);
        } else {
            let complete = self.revoked.iter().copied().chain(settled).max();
            meanings.extend(complete.map(Meaning::ShowsAt));
        }
        meanings
    }

    /// Returns the number of lost writes, with its name among the measurements.
    pub fn measured(&self) -> (&'static str, u64) {
        ("acknowledged_writes_lost", to_u64(self.revoked.len()))
    }

    /// Returns the number of writes that were judged.
    pub const fn acknowledged(&self) -> u64 {
        self.acknowledged
    }
}
