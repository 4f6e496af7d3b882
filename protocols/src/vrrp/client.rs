//! A client: sends to the machine in its ARP entry, which ages as in Linux (`neigh_timer_handler`).

use sim_engine::{Duration, Ending, Event, NodeId, Row, Wait};

use super::config::{VrrpConfig, router_number, routers};
use super::message::{Alarm, Fact, Message};
use super::server::Host;
use super::waits;
use crate::kit::{self, Answer, ClientOptions, EventOf, Next, Pending, Response, Router};

type Cx<'a> = kit::Cx<'a, Host>;
type Out = kit::Out<Host>;

/// `delay_first_probe_time`: how long a stale entry is used before it is checked.
const FIRST_PROBE: Duration = Duration::secs(5);
/// `retrans_time`: the wait for an ARP reply.
pub(super) const PROBE_TIMEOUT: Duration = Duration::secs(1);
/// `ucast_solicit`: the number of unanswered probes after which an entry is removed.
const PROBES: u8 = 3;

/// The longest time for which a busy client uses a wrong entry.
pub(super) fn entry_lifetime(config: &VrrpConfig) -> Duration {
    reachable_time(config, 3) + FIRST_PROBE + PROBE_TIMEOUT.times(PROBES.into())
}

fn reachable_time(config: &VrrpConfig, halves: u64) -> Duration {
    Duration::nanos(config.base_reachable_time.as_nanos() / 2 * halves)
}

/// The ARP entry of a client for the virtual address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ArpCache {
    /// The client has never used the address, and ignores gratuitous ARPs.
    Absent,
    /// No machine has answered.
    Failed,
    /// The client has asked all machines.
    Resolving,
    /// The machine has recently confirmed the entry.
    Reachable(NodeId),
    /// The entry is checked when it is next used.
    Stale(NodeId),
    /// The entry is used while it is checked.
    Probing {
        /// The machine in the entry.
        router: NodeId,
        /// The probes that it has yet to miss.
        probes_left: u8,
    },
}

impl ArpCache {
    const fn router(self) -> Option<NodeId> {
        match self {
            Self::Absent | Self::Failed | Self::Resolving => None,
            Self::Reachable(router) | Self::Stale(router) | Self::Probing { router, .. } => {
                Some(router)
            }
        }
    }

    /// Stores an entry for another machine. A request that waited for it is sent.
    fn replace(&mut self, cx: &Cx<'_>, entry: Self, out: &mut Out) -> Next {
        let router = entry.router().expect("the new entry names a machine");
        out.emit(Fact::EntryChanged { router, number: router_number(cx.node_list(), router) });
        let old = std::mem::replace(self, entry);
        if old == Self::Resolving { Next::Send } else { Next::Wait }
    }

    /// Of several machines that answer a broadcast, the first one counts.
    fn on_reply(&mut self, cx: &Cx<'_>, from: NodeId, out: &mut Out) -> Next {
        if *self != Self::Resolving && self.router() != Some(from) {
            return Next::Wait;
        }
        let config = cx.config();
        out.set_timer_between(Alarm::Arp, reachable_time(config, 1), reachable_time(config, 3));
        if *self == Self::Resolving {
            return self.replace(cx, Self::Reachable(from), out);
        }
        *self = Self::Reachable(from);
        Next::Wait
    }

    fn on_timer(&mut self, out: &mut Out) {
        *self = match *self {
            Self::Absent | Self::Failed | Self::Resolving => Self::Failed,
            Self::Reachable(router) | Self::Stale(router) => Self::Stale(router),
            Self::Probing { router, probes_left: 0 } => {
                out.emit(Fact::EntryExpired { router });
                Self::Failed
            }
            Self::Probing { router, probes_left } => {
                out.send(router, Message::ArpRequest);
                out.set_timer(Alarm::Arp, PROBE_TIMEOUT);
                Self::Probing { router, probes_left: probes_left - 1 }
            }
        };
    }
}

impl Router<Host> for ArpCache {
    fn boot(_: &Cx<'_>, _: &ClientOptions) -> Self {
        Self::Absent
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        match *self {
            Self::Absent | Self::Failed => {
                for (router, _) in routers(cx.node_list()) {
                    out.send(router, Message::ArpRequest);
                }
                out.set_timer(Alarm::Arp, PROBE_TIMEOUT);
                *self = Self::Resolving;
            }
            Self::Stale(router) => {
                out.set_timer(Alarm::Arp, FIRST_PROBE);
                *self = Self::Probing { router, probes_left: PROBES };
            }
            Self::Resolving | Self::Reachable(_) | Self::Probing { .. } => {}
        }
        if let Some(router) = self.router() {
            out.send(router, Message::Request(pending.request));
        }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf<Host>,
        out: &mut Out,
    ) -> Next {
        match event {
            Event::Message { from, message: Message::GratuitousArp }
                if *self != Self::Absent && self.router() != Some(from) =>
            {
                out.cancel_timer(Alarm::Arp);
                self.replace(cx, Self::Stale(from), out)
            }
            Event::Message { from, message: Message::ArpReply } => self.on_reply(cx, from, out),
            Event::Message { message: Message::Response(response), .. } => end(pending, response),
            Event::Timer(Alarm::Arp) => {
                self.on_timer(out);
                Next::Wait
            }
            _ => Next::Wait,
        }
    }

    /// A request ends the state `Stale`. Such an entry may have replaced the one that it has used.
    fn addressee(&self) -> Option<NodeId> {
        if matches!(self, Self::Stale(_)) { None } else { self.router() }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<Wait> {
        (alarm == Alarm::Arp).then(|| match self {
            Self::Reachable(_) => waits::for_stale_entry(cx.config()),
            Self::Probing { probes_left: PROBES, .. } => waits::for_first_probe(),
            _ => waits::for_arp_reply(),
        })
    }

    fn rows(&self) -> Vec<Row> {
        let entry = self.router().map(|router| Row::of_node("ARP entry", router, ""));
        vec![entry.unwrap_or_else(|| Row::plain("ARP entry", "–"))]
    }
}

fn end(pending: Option<&Pending>, response: Response) -> Next {
    let is_awaited = pending.is_some_and(|pending| pending.request.seq == response.seq);
    match response.answer {
        Answer::Applied(reply) if is_awaited => Next::Finish(Ending::Ok(reply)),
        Answer::Refused(why) if is_awaited => Next::Finish(Ending::Failed(why)),
        _ => Next::Wait,
    }
}
