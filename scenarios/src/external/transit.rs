//! Maelstrom's latency, which delays all messages but those of clients. The sender keeps a message
//! for that time, and then passes it to the network.

use std::collections::BTreeMap;

use sim_engine::{Rng, RngPurpose};

use super::message::Message;
use super::node::{Step, Timer};

/// The messages whose latency is not over.
#[derive(Debug, Default)]
pub(super) struct Transit(BTreeMap<u64, Message>);

impl Transit {
    /// Counts a message among servers and services. Returns it if it has no latency.
    pub(super) fn enter(&mut self, step: &mut Step<'_, '_>, message: Message) -> Option<Message> {
        let config = step.cx.config();
        step.tally.server_messages += u64::from(config.is_measured(step.cx.monotonic()));
        let Some(latency) = config.latency else { return Some(message) };
        let mut rng = Rng::new(step.cx.choose(u64::MAX), RngPurpose::Workload, 0);
        let key = step.cx.nonce();
        self.0.insert(key, message);
        step.out.set_timer(Timer::Transit(key), latency.draw(&mut rng));
        None
    }

    /// Returns the message of a timer.
    pub(super) fn leave(&mut self, key: u64) -> Option<Message> {
        self.0.remove(&key)
    }
}
