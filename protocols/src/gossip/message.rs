//! The messages and the timers.

use std::collections::BTreeMap;

use sim_engine::{Meaning, NodeId};

use crate::kit;

/// The latest known version of the entry of each origin.
pub(super) type Versions = BTreeMap<NodeId, u64>;

/// The state of a member in SWIM.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Health {
    #[default]
    Alive,
    Suspect,
    Dead,
}

/// A statement about a member. The greater one overrides the other (SWIM 4.2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Status {
    pub(super) incarnation: u64,
    pub(super) health: Health,
}

/// The statements that a message of SWIM carries.
pub(super) type Piggyback = Vec<(NodeId, Status)>;

/// One attempt to reach a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Probe {
    pub(super) origin: NodeId,
    pub(super) target: NodeId,
    pub(super) round: u64,
    pub(super) is_indirect: bool,
}

fn worst(news: &Piggyback) -> Health {
    news.iter().map(|(_, status)| status.health).max().unwrap_or_default()
}

fn is_routine(probe: &Probe, news: &Piggyback) -> bool {
    !probe.is_indirect && worst(news) == Health::Alive
}

fn label(kind: &str, news: &Piggyback) -> String {
    match worst(news) {
        Health::Alive => kind.to_owned(),
        Health::Suspect => format!("{kind}+suspect"),
        Health::Dead => format!("{kind}+dead"),
    }
}

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A node sends updates, on its own or as a reply.
    #[message(label = "update", epoch = 1_u64)]
    Push { versions: Versions },
    /// A node requests updates that are newer than its digest.
    #[message(label = "pull", routine)]
    Pull { digest: Versions },
    /// A node sends its updates and requests newer ones.
    #[message(label = "push-pull", routine = versions.is_empty())]
    PushPull { versions: Versions },
    /// A node spreads one update.
    #[message(label = "rumor", epoch = 1_u64)]
    Rumor { origin: NodeId, version: u64 },
    /// The receiver of a rumor had it already.
    #[message(label = "known")]
    Known { origin: NodeId, version: u64 },
    /// A member tests another one.
    #[message(label = label("ping", news), routine = is_routine(probe, news))]
    Ping { probe: Probe, news: Piggyback },
    /// A member requests a ping on its behalf.
    #[message(label = "ping-req")]
    PingReq { probe: Probe, news: Piggyback },
    /// The target has replied.
    #[message(label = label("ack", news), routine = is_routine(probe, news))]
    #[message(means = Meaning::Acknowledgment)]
    Ack { probe: Probe, news: Piggyback },
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A round begins.
    Round,
    /// A ping has no reply.
    Ping,
    /// The member with this number has not refuted a suspicion.
    Suspicion(u16),
}
