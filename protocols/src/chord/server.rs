//! A node of the ring: lookups (Figure 5 of the paper) and stabilization (Figure 6).

use sim_engine::{
    Effects, Event, Instant, Meaning, Never, Node, NodeView, RoleClass, Row, Standing, StepContext,
    VecMap,
};

use super::config::{Admin, ChordConfig, Role};
use super::message::{Alarm, Fact, Lookup, Message, Purpose};
use super::mutants::{FORGET_LOOKUP, JUMP_BEYOND, NO_REJOIN, NO_RETRY};
use super::state::{CONTACT, Peer, Ring};
use crate::kit::to_u64;

type Cx<'a> = StepContext<'a, Server>;
type Out = Effects<Server>;

/// Figures leave out a larger finger table.
const FINGERS_SHOWN: usize = 8;

/// A node. It has no disk: after a restart it joins again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    own: Peer,
    /// The number of identifiers.
    ring_size: u64,
    predecessor: Option<Peer>,
    successors: Vec<Peer>,
    /// Finger `i` is the owner of `id + 2^i`; the node itself if that is unknown.
    fingers: Vec<Peer>,
    next_finger: u16,
    awaits_successor: bool,
    /// The keys of commands without a reply, each with the time of its command.
    pub(super) open: VecMap<u64, Instant>,
}

impl Node for Server {
    type Config = ChordConfig;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Never;
    type Admin = Admin;
    type Fact = Fact;

    fn boot(cx: &Cx<'_>, (): &()) -> Self {
        let config = cx.config();
        let nodes = cx.node_list();
        let is_initial = |id| matches!(nodes.node_spec(id).role, Role::Server { joins: false, .. });
        let has_tables = is_initial(cx.id()) && cx.incarnation() == 0;
        let ring = Ring::of(config, nodes, |id| has_tables && is_initial(*id));
        let own = Peer::of(cx.id(), config, nodes);
        let finger = |i| ring.clockwise(finger_start(cx, own, i)).next().unwrap_or(own);
        Self {
            own,
            ring_size: config.size(),
            predecessor: ring.clockwise(own.id).next_back(),
            successors: ring.clockwise(own.id).skip(1).take(config.successors.into()).collect(),
            fingers: if config.fingers {
                (0..config.bits).map(finger).collect()
            } else {
                Vec::new()
            },
            next_finger: 0,
            awaits_successor: false,
            open: VecMap::new(),
        }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event<Self>, out: &mut Out) {
        let config = cx.config();
        match event {
            Event::Started if !self.successors.is_empty() => {
                out.set_timer(Alarm::Stabilize, config.stabilize_interval);
                out.set_timer(Alarm::Predecessor, config.stabilize_interval + config.timeout);
            }
            Event::Started | Event::Timer(Alarm::Stabilize) => self.stabilize(cx, out),
            Event::Timer(Alarm::Predecessor) => self.predecessor = None,
            Event::Timer(Alarm::Successor) => self.drop_successor(cx, out),
            Event::Timer(Alarm::Lookup(key)) if cx.mutant(FORGET_LOOKUP) => {
                self.open.remove(&key);
            }
            Event::Timer(Alarm::Lookup(key)) => self.look_up(cx, key, out),
            Event::Admin(Admin::Lookup { key }) => {
                let key = key.unwrap_or_else(|| cx.choose(config.size()));
                self.look_up(cx, key % config.size(), out);
            }
            Event::Message { from, message } => {
                self.receive(cx, Peer::of(from, config, cx.node_list()), message, out);
            }
            _ => {}
        }
    }

    fn standing(&self) -> Standing {
        let (role, class) = match self.successors.first() {
            Some(_) => ("server", RoleClass::Follower),
            None => ("joining", RoleClass::Candidate),
        };
        Standing { role, class, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        let mut rows = vec![Row::of_node("successor", self.successor().node, "")];
        if (1..=FINGERS_SHOWN).contains(&self.fingers.len()) {
            let id = |it: &Peer| if *it == self.own { "–".to_owned() } else { it.id.to_string() };
            let ids: Vec<_> = self.fingers.iter().map(id).collect();
            rows.push(Row::plain("fingers", ids.join(", ")));
        }
        NodeView { cells: Vec::new(), rows }
    }

    fn meanings(&self) -> Vec<Meaning> {
        let label = format!("{} identifiers", self.ring_size);
        let mut meanings = vec![Meaning::KeySpace { last: self.ring_size - 1, label }];
        meanings.extend(self.successors.first().map(|_| Meaning::OnRing(self.own.id)));
        let finger =
            |(peer, i): (&Peer, u16)| Meaning::Finger { distance: 1 << i, peer: peer.node };
        if self.fingers.len() <= FINGERS_SHOWN {
            meanings.extend(self.fingers.iter().zip(0..).map(finger));
        }
        meanings
    }
}

fn finger_start(cx: &Cx<'_>, peer: Peer, finger: u16) -> u64 {
    (peer.id + (1 << finger)) % cx.config().size()
}

impl Server {
    pub(super) fn successor(&self) -> Peer {
        self.successors.first().copied().unwrap_or(self.own)
    }

    fn receive(&mut self, cx: &Cx<'_>, from: Peer, message: Message, out: &mut Out) {
        let own = self.own;
        let config = cx.config();
        match message {
            Message::FindSuccessor { lookup, is_last: false } => self.route(cx, lookup, out),
            Message::FindSuccessor { mut lookup, is_last: true } => {
                lookup.path.push(own.node);
                if lookup.path[0] == own.node {
                    self.complete(cx, own, lookup, out);
                } else {
                    out.send(lookup.path[0], Message::Found { lookup });
                }
            }
            Message::Found { lookup } => self.complete(cx, from, lookup, out),
            Message::Notify => {
                if self.predecessor.is_none_or(|it| own.order(from.id) >= own.order(it.id)) {
                    self.predecessor = Some(from);
                    out.set_timer(Alarm::Predecessor, config.stabilize_interval + config.timeout);
                }
                let predecessor = self.predecessor;
                let successors = self.successors.clone();
                out.send(from.node, Message::Neighbors { predecessor, successors });
                self.consider(cx, from, out);
            }
            Message::Neighbors { predecessor, successors } if from == self.successor() => {
                self.awaits_successor = false;
                out.cancel_timer(Alarm::Successor);
                let all = [from].into_iter().chain(successors).take_while(|peer| *peer != own);
                self.successors = all.take(config.successors.into()).collect();
                self.consider(cx, predecessor.unwrap_or(from), out);
            }
            Message::Neighbors { .. } => {}
        }
    }

    fn look_up(&mut self, cx: &Cx<'_>, key: u64, out: &mut Out) {
        self.open.entry(key).or_insert_with(|| cx.monotonic());
        if !cx.mutant(NO_RETRY) {
            out.set_timer(Alarm::Lookup(key), cx.config().timeout);
        }
        self.route(cx, Lookup { key, purpose: Purpose::Command, path: Vec::new() }, out);
    }

    /// Forwards a lookup to the closest preceding finger. Without one, the successor is the owner.
    fn route(&mut self, cx: &Cx<'_>, mut lookup: Lookup, out: &mut Out) {
        let own = self.own;
        let key = lookup.key;
        let successor = self.successor();
        if successor == own && own.node != CONTACT {
            return;
        }
        lookup.path.push(own.node);
        let known = || self.fingers.iter().copied().chain([successor]).filter(|peer| *peer != own);
        let precedes = |peer: &Peer| own.order(peer.id) < own.order(key);
        let before = known().filter(precedes).max_by_key(|peer| own.order(peer.id));
        let beyond = cx.mutant(JUMP_BEYOND).then(|| known().find(|peer| !precedes(peer))).flatten();
        let (to, is_last) = match before {
            Some(finger) if precedes(&successor) && beyond.is_none() => (finger.node, false),
            _ => (beyond.unwrap_or(successor).node, true),
        };
        match lookup.purpose {
            Purpose::Command if is_last => out.emit(Fact::LookupResolved { key, owner: to }),
            Purpose::Command => out.emit(Fact::LookupForwarded { key, to }),
            Purpose::Join | Purpose::Finger(_) => {}
        }
        if to == own.node {
            lookup.path.pop();
            self.receive(cx, own, Message::FindSuccessor { lookup, is_last }, out);
        } else {
            out.send(to, Message::FindSuccessor { lookup, is_last });
        }
    }

    fn complete(&mut self, cx: &Cx<'_>, owner: Peer, lookup: Lookup, out: &mut Out) {
        let Lookup { key, purpose, path } = lookup;
        match purpose {
            Purpose::Command if self.open.remove(&key).is_some() => {
                out.cancel_timer(Alarm::Lookup(key));
                out.emit(Fact::LookupCompleted { key, hops: to_u64(path.len() - 1), path });
            }
            Purpose::Command => {}
            Purpose::Join => self.consider(cx, owner, out),
            Purpose::Finger(finger) => {
                // Another ring can name an owner beyond this node. That finger would precede its
                // own key, so each refresh would pass through it and confirm it.
                let is_beyond = self.own.order(owner.id) < self.own.order(key);
                self.fingers[usize::from(finger)] = if is_beyond { self.own } else { owner };
            }
        }
    }

    fn stabilize(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let own = self.own;
        out.set_timer(Alarm::Stabilize, cx.config().stabilize_interval);
        self.notify(cx, out);
        self.fix_fingers(cx, out);
        if own.node != CONTACT && (self.successors.is_empty() || !cx.mutant(NO_REJOIN)) {
            let lookup = Lookup { key: own.id, purpose: Purpose::Join, path: vec![own.node] };
            out.send(CONTACT, Message::FindSuccessor { lookup, is_last: false });
        }
    }

    /// Refreshes the next fingers, up to the first one that needs a lookup.
    fn fix_fingers(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let own = self.own;
        let successor = self.successor();
        for _ in 0..self.fingers.len() {
            let finger = self.next_finger;
            let key = finger_start(cx, own, self.next_finger);
            self.next_finger = (finger + 1) % cx.config().bits;
            if own.order(key) > own.order(successor.id) {
                let lookup = Lookup { key, purpose: Purpose::Finger(finger), path: Vec::new() };
                return self.route(cx, lookup, out);
            }
            self.fingers[usize::from(finger)] = successor;
        }
    }

    fn notify(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(successor) = self.successors.first() else { return };
        out.send(successor.node, Message::Notify);
        if !std::mem::replace(&mut self.awaits_successor, true) {
            out.set_timer(Alarm::Successor, cx.config().timeout);
        }
    }

    /// Adopts a node that is closer than the successor.
    fn consider(&mut self, cx: &Cx<'_>, peer: Peer, out: &mut Out) {
        if self.own.order(peer.id) < self.own.order(self.successor().id) {
            self.successors.insert(0, peer);
            self.awaits_successor = false;
            out.emit(Fact::SuccessorAdopted { successor: peer.node });
            self.notify(cx, out);
        }
    }

    fn drop_successor(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let own = self.own;
        let failed = self.successor();
        self.successors.retain(|peer| *peer != failed);
        self.fingers.iter_mut().filter(|peer| **peer == failed).for_each(|peer| *peer = own);
        self.awaits_successor = false;
        out.emit(Fact::SuccessorFailed { failed: failed.node, successor: self.successor().node });
        self.notify(cx, out);
    }
}
