//! The replies to `PING` and `INFO` that have reached each Sentinel.

use sim_engine::{Delivery, Duration, EventId, Instant, NodeId};

use super::sentinel;
use crate::redis::RedisNode;
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::sentinel::link::number;
use crate::redis::state::{Command, Hello, Refusal, Reply};

/// The priority and the offset that a Sentinel assumes for a replica.
const UNKNOWN: (u32, u64) = (100, 0);

/// The last replies, by Sentinel and sender.
#[derive(Debug, Default)]
pub(crate) struct Replies(Vec<Vec<Heard>>);

/// The last replies of one instance to one Sentinel.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Heard {
    /// The last valid reply to a ping.
    pub(crate) pong: Option<Stamp>,
    pub(crate) report: Option<Report>,
    /// Whether `INFO` has shown a new run ID since the last `PONG`.
    pub(crate) awaits_pong: bool,
}

/// When a reply arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamp {
    pub(crate) event: EventId,
    pub(crate) at: Instant,
    /// The time by the clock of the Sentinel.
    pub(crate) local: Instant,
}

/// A reply to `INFO`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Report {
    pub(crate) stamp: Stamp,
    pub(crate) is_master: bool,
    pub(crate) priority: u32,
    pub(crate) offset: u64,
    pub(crate) run_id: u64,
    /// For how long a replica has been without its master, in whole seconds.
    pub(crate) link_down_for: Duration,
}

/// Returns `true` for a valid reply to a ping.
pub(crate) const fn is_pong(message: &Message) -> bool {
    matches!(
        message,
        Message::Reply {
            number: number::PING,
            reply: Reply::Pong | Reply::Error(Refusal::Loading | Refusal::MasterDown),
        }
    )
}

/// Returns a hello message, whether its Sentinel publishes it or a server relays it.
pub(crate) fn hello_in(message: &Message) -> Option<&Hello> {
    match message {
        Message::Hello(hello) | Message::Command { command: Command::Publish(hello), .. } => {
            Some(hello)
        }
        _ => None,
    }
}

impl Replies {
    pub(crate) fn note(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Reply { reply, .. } = delivery.message else { return };
        let stamp = || Stamp {
            event: delivery.event,
            at: delivery.at,
            local: delivery.machine(delivery.to).time_of_day,
        };
        match reply {
            _ if is_pong(delivery.message) => {
                let heard = self.of(delivery.to, delivery.from);
                heard.pong = Some(stamp());
                heard.awaits_pong &= !matches!(reply, Reply::Pong);
            }
            Reply::Info(info) => {
                let heard = self.of(delivery.to, delivery.from);
                heard.awaits_pong |= heard.report.is_none_or(|last| last.run_id != info.run_id);
                // A master reports no priority and no offset.
                let known = sentinel(delivery.memory(delivery.to))
                    .and_then(|sentinel| sentinel.instances().find(|it| it.node == delivery.from));
                let is_continued = known.is_some_and(|known| known.info.run_id.is_some());
                let earlier = if is_continued { heard.report } else { None };
                let earlier = earlier.map(|report| (report.priority, report.offset));
                let told = info.master.map(|master| (info.priority, master.offset));
                let (priority, offset) = told.or(earlier).unwrap_or(UNKNOWN);
                let down_for = info.master.and_then(|master| master.reported_down_time());
                heard.report = Some(Report {
                    stamp: stamp(),
                    is_master: info.master.is_none(),
                    priority,
                    offset,
                    run_id: info.run_id,
                    link_down_for: down_for.unwrap_or_default(),
                });
            }
            _ => {}
        }
    }

    pub(crate) fn of(&mut self, sentinel: NodeId, instance: NodeId) -> &mut Heard {
        slot(slot(&mut self.0, sentinel), instance)
    }

    /// A Sentinel that restarts has heard nothing.
    pub(crate) fn forget(&mut self, sentinel: NodeId) {
        slot(&mut self.0, sentinel).clear();
    }
}
