//! Notices messages that multiply without end. Such a run would take hours to reach its limit of
//! events.
//!
//! A request or a timer begins a cascade. What a server sends in answer to a message of generation
//! n has generation n + 1. If servers pass on each item only once, a generation has at most one
//! message and one reply for each item and link. In a storm, the generations keep growing.

use std::collections::BTreeMap;

use super::message::{Message, excerpt};

/// No smaller generation is a storm, however few servers there are.
const STORM_MIN: u64 = 1_000;

/// The position of a message in its cascade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Lineage {
    cascade: u64,
    generation: u32,
}

/// The cascades of a run.
#[derive(Debug, Default)]
pub(super) struct Cascades {
    begun: u64,
    /// The number of messages in each generation.
    sizes: BTreeMap<Lineage, u64>,
    /// The most messages that a server has sent at once, which bounds the items of a cascade.
    burst: u64,
}

impl Cascades {
    /// Gives the messages that a server sends to others their lineage. `cause` is that of the input.
    /// An error continues a sentence about the server.
    pub(super) fn add(
        &mut self,
        cause: Option<Lineage>,
        messages: &mut [&mut Message],
        servers: usize,
    ) -> Result<(), String> {
        let Some(first) = messages.first() else { return Ok(()) };
        let kind = excerpt(first.type_name(), 40);
        let lineage = if let Some(cause) = cause {
            Lineage { generation: cause.generation + 1, ..cause }
        } else {
            self.begun += 1;
            Lineage { cascade: self.begun, generation: 1 }
        };
        for message in messages.iter_mut() {
            message.lineage = Some(lineage);
        }
        let count = u64::try_from(messages.len()).unwrap_or(u64::MAX);
        self.burst = self.burst.max(count);
        let size = self.sizes.entry(lineage).or_default();
        *size += count;
        let links = u64::try_from(servers * servers).unwrap_or(u64::MAX);
        if *size <= STORM_MIN.max(2 * links * self.burst) {
            return Ok(());
        }
        Err(format!(
            "takes part in a storm of `{kind}` messages: one request or timer has caused {size} \
             messages that were passed on {} times",
            lineage.generation - 1
        ))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Lets each message of a generation cause `answers(generation)` others, until none is left.
    fn cascade(servers: usize, answers: impl Fn(usize) -> usize) -> Result<(), String> {
        let mut cascades = Cascades::default();
        let mut causes = vec![None];
        for generation in 0..1_000 {
            for cause in std::mem::take(&mut causes) {
                let message = Message::new("n0", "n1", json!({"type": "gossip"}));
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
        assert_eq!(cascade(3, |generation| if generation == 0 { 2 } else { 1 }), Ok(()));
    }
}
