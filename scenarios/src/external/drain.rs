//! The final polls of a client, which read all logs from their start to their end.

use std::collections::{BTreeMap, VecDeque};

use history_checkers::KafkaCall;
use sim_engine::{Duration, Instant};

use super::call::Call;

/// Maelstrom's limit for its final polls.
const TIME_MAX: Duration = Duration::secs(10);
/// The number of logs in one poll. More could exceed the longest line that a program reads.
const LOGS_MAX: usize = 4;

/// The logs that a client has not read to their end.
#[derive(Debug)]
pub(super) struct Drain {
    /// Each with the offset of its next poll.
    logs: VecDeque<(String, i64)>,
    deadline: Instant,
}

impl Drain {
    /// Clients begin with different logs, so that together they read more if time runs out.
    pub(super) fn new(logs: impl Iterator<Item = String>, client: usize, now: Instant) -> Self {
        let mut logs: VecDeque<_> = logs.map(|log| (log, 0)).collect();
        logs.rotate_left(client * LOGS_MAX % logs.len().max(1));
        Self { logs, deadline: now + TIME_MAX }
    }

    /// Returns the next poll; `None` if the logs or the time have ended.
    pub(super) fn next(&self, now: Instant) -> Option<Call> {
        let offsets: BTreeMap<_, _> = self.logs.iter().take(LOGS_MAX).cloned().collect();
        let goes_on = !offsets.is_empty() && now < self.deadline;
        goes_on.then(|| Call::Kafka(KafkaCall::Poll { offsets, messages: BTreeMap::new() }))
    }

    /// Continues after the messages of a poll. A log without new ones has ended.
    pub(super) fn advance(&mut self, poll: &Call) {
        let Call::Kafka(KafkaCall::Poll { offsets, messages }) = poll else { return };
        self.logs.retain_mut(|(log, from)| {
            if offsets.get(log) != Some(from) {
                return true;
            }
            let last = messages.get(log).and_then(|pairs| pairs.last());
            let next = last.and_then(|(offset, _)| offset.checked_add(1));
            let next = next.filter(|next| *next > *from);
            *from = next.unwrap_or(*from);
            next.is_some()
        });
    }
}
