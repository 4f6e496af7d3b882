//! Anti-entropy and rumor mongering (Demers et al., sections 1.3 to 1.5).

use std::collections::BTreeSet;

use sim_engine::{Event, NodeId};

use super::{Cx, Member, Out};
use crate::gossip::config::{Admin, AntiEntropy};
use crate::gossip::facts::Fact;
use crate::gossip::message::{Alarm, Message, Versions};
use crate::gossip::mutants::{ACCEPT_OLDER, DIGEST_WITHOUT_VERSIONS, PUSH_REPLACES};
use crate::kit::to_u64;

/// The updates of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Epidemic {
    pub(crate) versions: Versions,
    /// The versions at the start of the round. Replies use them, so that an update travels one hop
    /// per round, as the closed forms assume.
    offered: Versions,
    /// The updates that the node still spreads.
    pub(super) rumors: Versions,
    round: u64,
}

/// Sends a message to `fanout` different random peers.
fn spread(cx: &mut Cx<'_>, message: &Message, out: &mut Out) {
    let n = cx.node_list().len();
    let mut chosen = BTreeSet::from([cx.id()]);
    while chosen.len() < n.min(usize::from(cx.config().fanout) + 1) {
        let peer = NodeId::new(u16::try_from(cx.choose(to_u64(n))).unwrap_or(0));
        if chosen.insert(peer) {
            out.send(peer, message.clone());
        }
    }
}

impl Epidemic {
    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: &Event<Member>, out: &mut Out) {
        match event {
            Event::Timer(Alarm::Round) => self.begin_round(cx, out),
            Event::Admin(Admin::Update {}) => {
                // The count in a nonce survives a crash, like the generation in Scuttlebutt.
                let version = cx.nonce() & u64::from(u32::MAX);
                out.emit(Fact::Updated { version });
                self.learn(cx, cx.id(), version, out);
            }
            Event::Message { from, message } => self.receive(cx, *from, message, out),
            _ => {}
        }
    }

    fn begin_round(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.round += 1;
        self.offered.clone_from(&self.versions);
        for (&origin, &version) in &self.rumors {
            spread(cx, &Message::Rumor { origin, version }, out);
        }
        if !self.round.is_multiple_of(cx.config().anti_entropy_every.into()) {
            return;
        }
        let versions = self.versions.clone();
        let message = match cx.config().anti_entropy {
            AntiEntropy::Push if !versions.is_empty() => Message::Push { versions },
            AntiEntropy::Pull => Message::Pull { digest: versions },
            AntiEntropy::PushPull => Message::PushPull { versions },
            AntiEntropy::Off | AntiEntropy::Push => return,
        };
        spread(cx, &message, out);
    }

    fn receive(&mut self, cx: &mut Cx<'_>, from: NodeId, message: &Message, out: &mut Out) {
        if let Message::Push { versions } | Message::PushPull { versions } = message {
            for (origin, version) in versions {
                self.learn(cx, *origin, *version, out);
            }
        }
        match *message {
            Message::Pull { ref digest } | Message::PushPull { versions: ref digest } => {
                let mut versions = self.offered.clone();
                let compares = !cx.mutant(DIGEST_WITHOUT_VERSIONS);
                versions.retain(|id, own| digest.get(id).is_none_or(|it| compares && *it < *own));
                if !versions.is_empty() {
                    out.send(from, Message::Push { versions });
                }
            }
            Message::Push { ref versions } if cx.mutant(PUSH_REPLACES) => {
                self.versions.retain(|origin, _| versions.contains_key(origin));
            }
            Message::Rumor { origin, version } if self.versions.get(&origin) >= Some(&version) => {
                out.send(from, Message::Known { origin, version });
            }
            Message::Rumor { origin, version } => self.learn(cx, origin, version, out),
            Message::Known { origin, version } if self.rumors.get(&origin) == Some(&version) => {
                let k = cx.config().rumor_stop.unwrap_or(1);
                if cx.choose(k.into()) == 0 {
                    self.rumors.remove(&origin);
                    out.emit(Fact::RumorStopped { peer: from });
                }
            }
            _ => {}
        }
    }

    fn learn(&mut self, cx: &Cx<'_>, origin: NodeId, version: u64, out: &mut Out) {
        let known = self.versions.entry(origin).or_default();
        if version > *known || version < *known && cx.mutant(ACCEPT_OLDER) {
            *known = version;
            self.rumors.extend(cx.config().rumor_stop.map(|_| (origin, version)));
            let is_own = origin == cx.id();
            out.emit(Fact::Informed { origin, version, round: self.round, is_own });
        }
    }
}
