//! The masters from which a node hears nothing, whatever flags it gives them.

use sim_engine::{Delivery, EventId, Instant, Moment, NodeId, VecMap, Violation};

use super::violation;
use crate::redis::RedisNode;
use crate::redis::cluster::evidence::{DETECTION, Output, Step};
use crate::redis::cluster::node::count;
use crate::redis::invariants::{own_config, slot};
use crate::redis::message::Message;
use crate::redis::state::Reply;

#[derive(Debug, Default)]
pub(super) struct Silence {
    /// For each node, the peers that have sent nothing since it pinged them.
    pings: Vec<VecMap<NodeId, Ping>>,
    /// The last delivery of a write.
    write: Option<EventId>,
}

#[derive(Clone, Copy, Debug)]
struct Ping {
    at: Instant,
    monotonic: Instant,
}

impl Silence {
    pub(super) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        slot(&mut self.pings, delivery.to).remove(&delivery.from);
        if matches!(delivery.message, Message::Command { command, .. } if command.is_write()) {
            self.write = Some(delivery.event);
        }
    }

    /// A master accepts no write while half of the masters are silent for the node timeout.
    pub(super) fn check(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let pings = slot(&mut self.pings, look.node);
        if look.moment == Moment::Boot {
            pings.clear();
        }
        // An effect that has waited for the disk does not show the time of its step.
        for released in look.released.iter().filter(|released| released.cause == look.event) {
            match Output::of(released) {
                Output::Sent(peer, Message::BusPing(_)) => {
                    let monotonic = look.machine(look.node).monotonic;
                    pings.entry(peer).or_insert(Ping { at: look.at, monotonic });
                }
                Output::Sent(_, Message::Reply { reply: Reply::Ok | Reply::Number(_), .. })
                    if self.write == Some(look.event) && is_minority(pings, look) =>
                {
                    return Err(violation(look, released.id, "serves commands in a minority"));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

fn is_minority(pings: &VecMap<NodeId, Ping>, look: &Step<'_>) -> bool {
    if pings.is_empty() {
        return false;
    }
    let file = &look.durable(look.node).nodes;
    let machine = look.machine(look.node);
    let limit = own_config(look).cluster.node_timeout + DETECTION;
    // A stalled process can handle a command before its overdue timers.
    let is_overdue = |ping: &Ping| {
        machine.monotonic.since(ping.monotonic) > limit && !machine.was_stalled(ping.at)
    };
    let is_master = |peer: NodeId| file.exists() && file.has_slots(peer);
    let silent = count(pings.iter().filter(|(peer, ping)| is_overdue(ping) && is_master(**peer)));
    silent > 0 && silent * 2 >= file.size
}
