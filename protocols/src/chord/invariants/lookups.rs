//! The liveness property of lookups.

use std::collections::BTreeSet;

use sim_engine::{
    Duration, EventId, InvariantInfo, Look, Moment, NodeId, NodeList, Reads, Recovery, VecMap,
    Violation,
};

use super::ring;
use crate::chord::config::{ChordConfig, Role};
use crate::chord::message::{Fact, Message, Purpose};
use crate::chord::server::Server;
use crate::kit::time_bounds::{Delays, excuse_any_loss};
use crate::kit::{RecoveryInvariant, liveness, to_u64};

pub(super) const INFO: InvariantInfo = liveness(
    "lookups-complete",
    "lookups complete after recovery",
    "after faults end, each lookup that had no reply at that time gets one",
);

/// Returns the time for the next attempt of a lookup, which can visit every node.
fn attempt(config: &ChordConfig, nodes: &NodeList<Role>, delays: Delays) -> Duration {
    config.timeout + delays.message.times(to_u64(nodes.len()) + 1)
}

/// Returns the time until the ring is stable and the open lookups are complete.
pub(in crate::chord) fn recovery_time(
    config: &ChordConfig,
    nodes: &NodeList<Role>,
    delays: Delays,
) -> Result<Duration, &'static str> {
    ring::reply_timeout(config, delays).check()?;
    Ok(ring::stabilization(config, nodes, delays, 0) + attempt(config, nodes, delays))
}

/// The lookup of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Command {
    origin: NodeId,
    key: u64,
}

/// A lookup is open from its first message until its origin reports the result or crashes.
#[derive(Debug, Default)]
pub(super) struct LookupsComplete {
    /// The open lookups with their last attempts.
    open: VecMap<Command, EventId>,
    /// Those that have been open since the recovery began.
    due: BTreeSet<Command>,
    /// Their number at that time.
    due_count: u64,
}

impl RecoveryInvariant<Server> for LookupsComplete {
    const NAME: &'static str = INFO.name;
    const READS: Reads = Reads::MESSAGES.and(Reads::FACTS).and(Reads::INCARNATIONS);

    fn look(&mut self, look: &Look<'_, Server>, _: bool) {
        let origin = look.node;
        if look.moment == Moment::Crash {
            self.open.retain(|command, _| command.origin != origin);
            self.due.retain(|command| command.origin != origin);
            return;
        }
        for (event, _, message) in look.sent() {
            if let Message::FindSuccessor { lookup, .. } = message
                && lookup.purpose == Purpose::Command
                && lookup.path == [origin]
            {
                self.open.insert(Command { origin, key: lookup.key }, event);
            }
        }
        for (event, fact) in look.facts() {
            let Fact::LookupCompleted { key, .. } = *fact else { continue };
            let command = Command { origin, key };
            self.due.remove(&command);
            if self.open.get(&command).is_some_and(|attempt| *attempt < event) {
                self.open.remove(&command);
            }
        }
    }

    fn suspension(recovery: &Recovery<'_, Server>) -> Option<String> {
        let attempt = attempt(recovery.config(), recovery.node_list(), Delays::usual(recovery));
        ring::unstable(recovery, attempt)
    }

    fn begin(&mut self, recovery: &Recovery<'_, Server>) {
        self.due = self.open.keys().copied().collect();
        for &origin in &recovery.window.core {
            // A node without a successor has accepted commands that it could not send yet.
            let accepted = recovery.memory(origin).into_iter().flat_map(|node| node.open.keys());
            self.due.extend(accepted.map(|&key| Command { origin, key }));
        }
        self.due_count = to_u64(self.due.len());
    }

    fn check(&self, recovery: &Recovery<'_, Server>) -> Result<u64, Violation> {
        excuse_any_loss(recovery);

        let Some(&Command { origin, key }) = self.due.first() else { return Ok(self.due_count) };
        let origin = recovery.node_list().name(origin);
        let why = format!("{origin} has no reply to its lookup of key {key}");
        Err(Violation::new(why, [recovery.event]))
    }
}
