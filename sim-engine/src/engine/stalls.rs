//! Datagrams that travel in a TCP stream, as [`Node::stream_timeout`] declares. A lost one is sent
//! again, and the later ones to the same receiver wait behind it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Simulation;
use super::connections::RETRY_AFTER;
use super::in_flight::Envelope;
use super::queue::Kind;
use super::unacknowledged::Unacknowledged;
use crate::id::NodeId;
use crate::network::{CorruptionMode, Fate};
use crate::protocol::invariants::Retransmission;
use crate::protocol::node::Node;
use crate::time::{Duration, Instant};
use crate::trace::DropCause;

/// The streams that do not flow.
#[derive(Clone, Debug, Default)]
pub(super) struct Stalls {
    waiting: BTreeMap<Route, Stall>,
    /// Those that have timed out. Messages are lost until one passes, which opens a new stream.
    closed: BTreeSet<Route>,
    unacknowledged: BTreeMap<Route, Unacknowledged>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    from: NodeId,
    to: NodeId,
}

#[derive(Clone, Debug)]
struct Stall {
    /// Indexes of the mail, oldest first. The first one was lost.
    waiting: VecDeque<u32>,
    /// The current retransmission timeout.
    pause: Duration,
    due: Instant,
    closes_at: Instant,
}

impl Stalls {
    pub(super) fn retransmissions(&self) -> impl Iterator<Item = Retransmission> {
        self.waiting.iter().map(|(&Route { from, to }, stall)| Retransmission {
            from,
            to,
            at: stall.due,
        })
    }

    fn routes(&self, fits: &dyn Fn(Route, &Stall) -> bool) -> Vec<Route> {
        self.waiting
            .iter()
            .filter(|(route, stall)| fits(**route, stall))
            .map(|(route, _)| *route)
            .collect()
    }
}

impl Fate {
    /// Returns `true` if the kernel of a sender would repair this by a retransmission.
    const fn is_repaired(self) -> bool {
        match self {
            Self::Lost(why) => !matches!(why, DropCause::Directed),
            Self::Corrupted { mode, .. } => matches!(mode, CorruptionMode::Checksum),
            Self::Arrives(_) | Self::Duplicated(..) | Self::Held => false,
        }
    }
}

impl<N: Node> Simulation<N> {
    /// Sends a datagram of a stream while faults or directives are active.
    #[cold]
    pub(super) fn send_in_stream(&mut self, envelope: Envelope<N::Message>) {
        let route = Route { from: envelope.from, to: envelope.to };
        if self.stalls.waiting.contains_key(&route) {
            return self.stall(route, envelope);
        }
        let fate = self.network.send(self.now, route.from, route.to, &envelope.message);
        let fate = self.without_acknowledgments(route, fate);
        if !fate.is_repaired() {
            self.stalls.closed.remove(&route);
            self.update_stall_flag();
        } else if !self.stalls.closed.contains(&route) {
            self.count_repair(fate);
            return self.stall(route, envelope);
        }
        self.apply_fate(envelope, fate);
    }

    /// While the way back is cut, only a few messages pass, and no new stream opens.
    fn without_acknowledgments(&mut self, route: Route, fate: Fate) -> Fate {
        let Some(since) = self.acknowledgments_cut_since(route.from, route.to) else { return fate };
        if matches!(fate, Fate::Lost(_) | Fate::Held) {
            return fate;
        }
        let sent = self.stalls.unacknowledged.entry(route).or_insert(Unacknowledged::NONE);
        if sent.admit(self.now, since) && !self.stalls.closed.contains(&route) {
            return fate;
        }
        self.network.affected.cut += 1;
        Fate::Lost(DropCause::Cut)
    }

    fn update_stall_flag(&mut self) {
        self.network.set_stalled(!self.stalls.waiting.is_empty() || !self.stalls.closed.is_empty());
    }

    /// Keeps a message whose first attempt has failed, or that is sent behind such a one.
    fn stall(&mut self, route: Route, envelope: Envelope<N::Message>) {
        let Some(index) = self.mail.put(envelope) else { return self.stop_at_mail_limit() };
        if let Some(stall) = self.stalls.waiting.get_mut(&route) {
            return stall.waiting.push_back(index);
        }
        let stall = self.new_stall(VecDeque::from([index]));
        self.await_retransmission(route, stall);
    }

    /// The corruption of a segment counts when it is sent, because it never reaches a node.
    fn count_repair(&mut self, fate: Fate) {
        self.network.affected.corruption += u64::from(matches!(fate, Fate::Corrupted { .. }));
    }

    fn new_stall(&self, waiting: VecDeque<u32>) -> Stall {
        let timeout = N::stream_timeout(&self.config).expect("only streams stall");
        Stall { waiting, pause: RETRY_AFTER, due: self.now, closes_at: self.now + timeout }
    }

    fn await_retransmission(&mut self, route: Route, mut stall: Stall) {
        stall.due = (self.now + stall.pause).min(stall.closes_at);
        self.queue.push(stall.due, Kind::Stall, u32::from(route.from.number()));
        self.stalls.waiting.insert(route, stall);
        self.update_stall_flag();
    }

    /// Goes on with the streams of a sender that are due.
    #[cold]
    pub(super) fn on_stall(&mut self, sender: NodeId) {
        let now = self.now;
        for route in self.stalls.routes(&|route, stall| route.from == sender && stall.due == now) {
            let stall = self.take_stall(route);
            if now < stall.closes_at {
                self.retransmit(route, stall);
            } else {
                self.stalls.closed.insert(route);
                self.update_stall_flag();
                self.drop_waiting(stall, DropCause::LinkClosed);
            }
        }
    }

    /// Sends the waiting messages until the network loses one.
    fn retransmit(&mut self, route: Route, mut stall: Stall) {
        // The delay of the last one that has left; no later one overtakes it.
        let mut latest = None;
        while let Some(&index) = stall.waiting.front() {
            let message = self.mail.get(index).expect("a stall owns its mail").message;
            let fate = self.network.send(self.now, route.from, route.to, message);
            let mut fate = self.without_acknowledgments(route, fate);
            if fate.is_repaired() {
                self.count_repair(fate);
                let next = match latest {
                    Some(_) => self.new_stall(stall.waiting),
                    None => Stall { pause: stall.pause.times(2), ..stall },
                };
                return self.await_retransmission(route, next);
            }
            if let Fate::Arrives(after) = &mut fate {
                *after = latest.unwrap_or(Duration::ZERO).max(*after);
                latest = Some(*after);
            }
            stall.waiting.pop_front();
            let envelope = self.mail.take(index).expect("a stall owns its mail");
            self.apply_fate(envelope, fate);
        }
    }

    /// A crash ends the streams of a node, and its peers open new ones.
    pub(super) fn reset_stalls_of(&mut self, node: NodeId) {
        for route in self.stalls.routes(&|route, _| route.from == node || route.to == node) {
            let stall = self.take_stall(route);
            self.drop_waiting(stall, DropCause::Reset);
        }
    }

    fn take_stall(&mut self, route: Route) -> Stall {
        let stall = self.stalls.waiting.remove(&route).expect("the route is stalled");
        self.update_stall_flag();
        stall
    }

    fn drop_waiting(&mut self, stall: Stall, why: DropCause) {
        for index in stall.waiting {
            let Envelope { from, to, id, .. } =
                self.mail.take(index).expect("a stall owns its mail");
            self.drop_message(from, to, id, why);
        }
    }
}
