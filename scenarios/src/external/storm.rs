//! Notices messages that are passed on without end. Such a run would take hours to reach its limit
//! of events.
//!
//! A request or a timer begins a cascade. What a server sends in answer to a message of generation
//! n has generation n + 1. If servers pass on each item only once, a generation has at most one
//! message and one reply for each item and link. In a storm, the generations keep growing, or
//! copies of one message keep circling.

use std::collections::BTreeMap;

use super::message::{Message, excerpt};

/// No smaller generation is a storm, however few servers there are.
const STORM_MIN: u64 = 1_000;
/// The same for messages that change on their way. They may count their hops, and then end.
const CHANGING_STORM_MIN: u64 = 20_000;
/// No shorter way of an unchanged message is a circle without end.
const HOPS_MIN: u64 = 100;

/// The position of a message in its cascade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lineage {
    cascade: u64,
    generation: u32,
    /// A hash of the body.
    content: u64,
    /// How often it has been passed on with that body.
    unchanged_hops: u64,
}

/// The cascades of a run.
#[derive(Debug, Default)]
pub(super) struct Cascades {
    begun: u64,
    /// The number of messages for each cascade and generation.
    sizes: BTreeMap<(u64, u32), u64>,
    /// The most messages that a server has sent at once, which bounds the items of a cascade.
    burst: u64,
}

impl Cascades {
    /// Gives the messages that a server sends to others their lineage. `cause` is that of the
    /// input. An error continues a sentence about the server.
    pub(super) fn add(
        &mut self,
        cause: Option<Lineage>,
        messages: &mut [&mut Message],
        servers: usize,
    ) -> Result<(), String> {
        if messages.is_empty() {
            return Ok(());
        }
        let (cascade, generation) = if let Some(cause) = cause {
            (cause.cascade, cause.generation + 1)
        } else {
            self.begun += 1;
            (self.begun, 1)
        };
        let count = u64::try_from(messages.len()).unwrap_or(u64::MAX);
        self.burst = self.burst.max(count);
        let size = self.sizes.entry((cascade, generation)).or_default();
        *size += count;
        let links = u64::try_from(servers * servers).unwrap_or(u64::MAX);
        for message in messages {
            let content = message.fingerprint();
            let same = cause.filter(|cause| cause.content == content);
            let unchanged_hops = same.map_or(0, |cause| cause.unchanged_hops + 1);
            message.lineage = Some(Lineage { cascade, generation, content, unchanged_hops });

            let size_min = if unchanged_hops > 0 { STORM_MIN } else { CHANGING_STORM_MIN };
            let is_growing = *size > size_min.max(2 * links * self.burst);
            // A single message may be a token, which is meant to circle.
            let is_circling = *size > 1 && unchanged_hops > HOPS_MIN.max(links);
            if is_growing || is_circling {
                return Err(format!(
                    "takes part in a storm of `{}` messages: one request or timer has caused \
                     {size} messages that were passed on {} times",
                    excerpt(message.type_name(), 40),
                    generation - 1
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn cascade(servers: usize, answers: impl Fn(usize) -> usize) -> Result<(), String> {
        cascade_of(servers, answers, |_| json!({"type": "gossip"}))
    }

    /// Lets each message of a generation cause `answers(generation)` others, until none is left.
    fn cascade_of(
        servers: usize,
        answers: impl Fn(usize) -> usize,
        body: impl Fn(usize) -> Value,
    ) -> Result<(), String> {
        let mut cascades = Cascades::default();
        let mut causes = vec![None];
        for generation in 0..1_000 {
            for cause in std::mem::take(&mut causes) {
                let message = Message::new("n0", "n1", body(generation));
                let mut messages = vec![message; answers(generation)];
                cascades.add(cause, &mut messages.iter_mut().collect::<Vec<_>>(), servers)?;
                causes.extend(messages.iter().map(|message| message.lineage));
            }
        }
        Ok(())
    }

    #[test]
    fn messages_that_double_are_a_storm() {
        let why = cascade(3, |_| 2).unwrap_err();
        assert!(why.contains("`gossip`") && why.contains("passed on 9 times"), "{why}");
    }

    #[test]
    fn a_flood_a_large_transfer_and_an_endless_exchange_are_no_storm() {
        let flood = |generation: usize| [99, 98, 1].get(generation).copied().unwrap_or(0);
        assert_eq!(cascade(100, flood), Ok(()));
        let transfer = |generation: usize| [5_000, 2, 1].get(generation).copied().unwrap_or(0);
        assert_eq!(cascade(3, transfer), Ok(()));
        let numbered = |generation: usize| json!({"type": "ping", "round": generation});
        assert_eq!(cascade_of(3, two_at_first, numbered), Ok(()));
        assert_eq!(cascade(3, |_| 1), Ok(()));
    }

    fn two_at_first(generation: usize) -> usize {
        if generation == 0 { 2 } else { 1 }
    }

    #[test]
    fn copies_that_circle_unchanged_are_a_storm() {
        assert!(cascade(4, two_at_first).unwrap_err().contains("passed on 101 times"));
    }

    #[test]
    fn messages_that_count_their_hops_are_a_storm_only_if_they_go_on() {
        let counted = |generation: usize| json!({"type": "gossip", "hops": generation});
        let limited = |generation: usize| [7, 6, 6, 6].get(generation).copied().unwrap_or(0);
        assert_eq!(cascade_of(8, limited, counted), Ok(()));
        assert!(cascade_of(8, |_| 6, counted).is_err());
    }
}
