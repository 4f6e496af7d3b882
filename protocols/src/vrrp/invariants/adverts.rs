//! Who advertises, and when a backup begins to.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, Look, Moment, NodeId, VecMap, Violation,
};

use super::{ONLY_MASTERS_ADVERTISE, TAKEOVER_ON_TIME, has_address};
use crate::vrrp::VrrpNode;
use crate::vrrp::config::{RESIGNS, VrrpConfig};
use crate::vrrp::message::{Fact, Message};

/// The first advert that a step sends, with its priority.
pub(super) fn advert(look: &Look<'_, VrrpNode>) -> Option<(EventId, u8)> {
    look.sent().find_map(|(event, _, message)| match message {
        Message::Advert { priority } => Some((event, *priority)),
        _ => None,
    })
}

#[derive(Debug, Default)]
pub(super) struct OnlyMastersAdvertise {
    /// The machines that had the address after their last step.
    holders: BTreeSet<NodeId>,
    exercised: u64,
}

impl Invariant<VrrpNode> for OnlyMastersAdvertise {
    fn name(&self) -> &'static str {
        ONLY_MASTERS_ADVERTISE.name
    }

    fn look(&mut self, look: &Look<'_, VrrpNode>) -> Result<(), Violation> {
        // The last advert of a master leaves in the step in which it gives up the address.
        let had_address = self.holders.remove(&look.node);
        if has_address(look, look.node) {
            self.holders.insert(look.node);
        }
        let Some((event, priority)) = advert(look) else { return Ok(()) };
        self.exercised += 1;
        // The memory of a machine that crashes within a step is gone.
        if had_address || has_address(look, look.node) || look.memory(look.node).is_none() {
            return Ok(());
        }
        let router = look.node_list().name(look.node);
        let why = format!("{router} advertises priority {priority} without the address");
        Err(Violation::new(why, [event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// How long a backup waits.
#[derive(Clone, Copy, Debug)]
enum Wait {
    DownTime,
    Skew,
}

/// An event from which a backup waits.
#[derive(Clone, Copy, Debug)]
struct Start {
    at: Instant,
    event: EventId,
    wait: Wait,
}

impl Start {
    fn length(self, config: &VrrpConfig, priority: u8) -> Duration {
        match self.wait {
            Wait::DownTime => config.down_time(priority),
            Wait::Skew => config.skew(priority),
        }
    }
}

/// The bounds of a takeover. They differ after an advert that the backup may ignore.
#[derive(Clone, Copy, Debug)]
struct Bounds {
    earliest: Start,
    latest: Start,
    /// The clock of the backup at the first advert with a lower priority, of a series of them.
    lower_since: Option<Instant>,
}

#[derive(Debug, Default)]
pub(super) struct TakeoverOnTime {
    backups: VecMap<NodeId, Bounds>,
    /// The priorities that scripts have changed.
    priorities: VecMap<NodeId, u8>,
    exercised: u64,
}

impl TakeoverOnTime {
    fn note(&mut self, look: &Look<'_, VrrpNode>, event: EventId, fact: &Fact) {
        let start = |wait| Start { at: look.at, event, wait };
        match fact {
            Fact::BecameBackup => {
                let first = start(Wait::DownTime);
                self.backups.insert(
                    look.node,
                    Bounds { earliest: first, latest: first, lower_since: None },
                );
            }
            Fact::PriorityChanged { to, .. } => {
                self.priorities.insert(look.node, *to);
                if let Some(bounds) = self.backups.get_mut(&look.node) {
                    bounds.latest = start(Wait::DownTime);
                }
            }
            _ => {}
        }
    }
}

impl Invariant<VrrpNode> for TakeoverOnTime {
    fn name(&self) -> &'static str {
        TAKEOVER_ON_TIME.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, VrrpNode>) {
        let Message::Advert { priority } = *delivery.message else { return };
        let Some(bounds) = self.backups.get_mut(&delivery.to) else { return };
        let base = delivery.node_list().node_spec(delivery.to).role.priority();
        let Some(own) = self.priorities.get(&delivery.to).copied().or(base) else { return };
        let wait = if priority == RESIGNS { Wait::Skew } else { Wait::DownTime };
        bounds.latest = Start { at: delivery.at, event: delivery.event, wait };
        let config = delivery.config();
        let clock = delivery.machine(delivery.to).monotonic;
        let is_binding = if priority == RESIGNS {
            true
        } else if priority >= own {
            bounds.lower_since = None;
            true
        } else {
            let since = *bounds.lower_since.get_or_insert(clock);
            !config.preempts(own) || clock < since + config.preempt_delay
        };
        if is_binding {
            bounds.earliest = bounds.latest;
        }
    }

    fn look(&mut self, look: &Look<'_, VrrpNode>) -> Result<(), Violation> {
        let host = look.memory(look.node).and_then(VrrpNode::server);
        if look.moment == Moment::Crash || host.is_some_and(|host| !host.runs_keepalived()) {
            self.priorities.remove(&look.node);
            self.backups.remove(&look.node);
        }
        look.facts().for_each(|(event, fact)| self.note(look, event, fact));
        let Some((event, priority)) = advert(look) else { return Ok(()) };
        if !has_address(look, look.node) {
            return Ok(());
        }
        let Some(Bounds { earliest, latest, .. }) = self.backups.remove(&look.node) else {
            return Ok(());
        };
        let machine = look.machine(look.node);
        if machine.had_clock_fault(earliest.at) {
            return Ok(());
        }
        self.exercised += 1;
        let due = |start: Start| start.at + start.length(look.config(), priority);
        let missed = if look.at < due(earliest) {
            earliest
        } else if look.at > due(latest) && !machine.was_stalled(latest.at) {
            latest
        } else {
            return Ok(());
        };
        let router = look.node_list().name(look.node);
        let waited = look.at.since(missed.at);
        let length = missed.length(look.config(), priority);
        let why = format!("{router} takes over after {waited} instead of {length}");
        Err(Violation::new(why, [missed.event, event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
