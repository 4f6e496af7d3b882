//! Whether hello messages take effect. They arrive in many ways, so one that is ignored rarely
//! keeps Sentinels from agreeing.

use sim_engine::{Delivery, EventId, Look, Moment, Violation};

use crate::redis::RedisNode;
use crate::redis::invariants::slot;
use crate::redis::sentinel::Sentinel;
use crate::redis::sentinel::evidence::replies::hello_in;
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::state::Hello;

/// Compares a hello message with the state of its receiver when the next message arrives.
#[derive(Debug, Default)]
pub(super) struct Adoption {
    /// By receiver.
    expected: Vec<Option<Expected>>,
    /// The first message with a wrong effect.
    defect: Option<(String, EventId)>,
}

#[derive(Clone, Copy, Debug)]
struct Expected {
    hello: Hello,
    event: EventId,
    has_new_epoch: bool,
    /// Only a sender with both a new ID and a new address leaves its old entry behind.
    vanished_max: usize,
}

impl Expected {
    fn is_met(&self, own: &Sentinel) -> bool {
        let saved_epoch = own.disk.monitor.as_ref().map_or(0, |file| file.current_epoch);
        own.config_epoch >= self.hello.config_epoch
            && (!self.has_new_epoch || saved_epoch >= self.hello.epoch)
            && own.vanished <= self.vanished_max
    }
}

impl Adoption {
    pub(super) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let expected = slot(&mut self.expected, delivery.to);
        let hello = hello_in(delivery.message).filter(|hello| hello.sentinel != delivery.to);
        if expected.is_none() && hello.is_none() {
            return;
        }
        let Some(own) = sentinel(delivery.memory(delivery.to)) else { return };
        if let Some(last) = expected.take()
            && !last.is_met(own)
            && self.defect.is_none()
        {
            let name = delivery.node_list().name(delivery.to);
            let other = delivery.node_list().name(last.hello.sentinel);
            let why = format!("{name} has not applied a hello message of {other} correctly");
            self.defect = Some((why, last.event));
        }
        let Some(hello) = hello else { return };
        let peer = own.peers().iter().find(|peer| peer.instance.node == hello.sentinel);
        let has_moved = peer.is_some_and(|peer| peer.instance.link.address < hello.address);
        let has_new_id = peer.is_some_and(|peer| peer.id < hello.id);
        let has_new_epoch = hello.epoch > own.current_epoch;
        if has_moved || has_new_id || has_new_epoch || hello.config_epoch > own.config_epoch {
            let vanished_max = own.vanished + usize::from(has_moved && has_new_id);
            *expected = Some(Expected {
                hello: *hello,
                event: delivery.event,
                has_new_epoch,
                vanished_max,
            });
        }
    }

    /// A crash can undo the effect.
    pub(super) fn look(&mut self, look: &Look<'_, RedisNode>) {
        if look.moment != Moment::Step {
            *slot(&mut self.expected, look.node) = None;
        }
    }

    pub(super) fn check(&mut self) -> Result<(), Violation> {
        self.defect.take().map_or(Ok(()), |(why, event)| Err(Violation::new(why, [event])))
    }
}
