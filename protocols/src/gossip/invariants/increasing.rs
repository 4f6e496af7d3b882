//! The invariants of the two tables of a node: their entries only increase.

use std::fmt;

use sim_engine::{
    EventId, Invariant, InvariantInfo, Look, Moment, NodeId, Reads, VecMap, Violation,
};

use crate::gossip::config::GossipConfig;
use crate::gossip::facts::Fact;
use crate::gossip::message::{Health, Message, Status};
use crate::gossip::node::Member;
use crate::kit::safety;

pub(super) const VERSIONS_INCREASE: InvariantInfo = safety(
    "versions-increase",
    "versions only increase",
    "a running node never replaces an update with an older one",
);
pub(super) const INCARNATION_ORDER: InvariantInfo = safety(
    "incarnation-order",
    "alive needs a higher incarnation",
    "a node revokes a suspicion or a death only for a higher incarnation of the member (SWIM 4.2)",
);

/// A table with an entry for each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Table {
    Versions,
    Members,
}

/// An entry of either table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Entry {
    Version(u64),
    Status(Status),
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Version(version) => write!(f, "version {version}"),
            Self::Status(Status { incarnation, health }) => {
                let word = match health {
                    Health::Alive => "alive",
                    Health::Suspect => "suspect",
                    Health::Dead => "dead",
                };
                write!(f, "{word} {incarnation}")
            }
        }
    }
}

/// An entry, and the event that showed it.
#[derive(Clone, Copy, Debug)]
struct Statement {
    entry: Entry,
    event: EventId,
}

impl Table {
    /// Returns the entry that a fact changes, with the node that it is about.
    fn change(self, fact: &Fact) -> Option<(NodeId, Entry)> {
        let status = |incarnation, health| Entry::Status(Status { incarnation, health });
        match (self, fact) {
            (Self::Versions, &Fact::Informed { origin, version, .. }) => {
                Some((origin, Entry::Version(version)))
            }
            (Self::Members, &Fact::MemberAlive { member, incarnation }) => {
                Some((member, status(incarnation, Health::Alive)))
            }
            (Self::Members, &Fact::MemberSuspected { member, incarnation }) => {
                Some((member, status(incarnation, Health::Suspect)))
            }
            (Self::Members, &Fact::MemberDead { member, incarnation }) => {
                Some((member, status(incarnation, Health::Dead)))
            }
            _ => None,
        }
    }

    /// Returns what a message shows of the current entry for `about`. A digest lists all entries; a
    /// push can be a reply with those of the previous round.
    fn shown(self, message: &Message, about: NodeId) -> Option<Entry> {
        match (self, message) {
            (Self::Versions, Message::Pull { digest } | Message::PushPull { versions: digest }) => {
                Some(Entry::Version(digest.get(&about).copied().unwrap_or(0)))
            }
            (
                Self::Members,
                Message::Ping { news, .. }
                | Message::PingReq { news, .. }
                | Message::Ack { news, .. },
            ) => {
                let statement = news.iter().find(|(member, _)| *member == about);
                statement.map(|(_, status)| Entry::Status(*status))
            }
            _ => None,
        }
    }
}

/// Each change of an entry increases it, and no later message of the node shows a lower one.
#[derive(Debug)]
pub(super) struct Increasing {
    table: Table,
    /// The last changes of each running node.
    last: VecMap<NodeId, VecMap<NodeId, Statement>>,
    exercised: u64,
}

impl Increasing {
    pub(super) const fn new(table: Table) -> Self {
        Self { table, last: VecMap::new(), exercised: 0 }
    }
}

fn decrease(look: &Look<'_, Member>, about: NodeId, old: Statement, new: Statement) -> Violation {
    let [node, about] = [look.node, about].map(|id| look.node_list().name(id));
    let witness = [old.event, new.event];
    let [old, new] = [old.entry, new.entry];
    let why = format!("{node} changes its entry for {about} from `{old}` to `{new}`");
    Violation::new(why, witness)
}

impl Invariant<Member> for Increasing {
    fn name(&self) -> &'static str {
        match self.table {
            Table::Versions => VERSIONS_INCREASE.name,
            Table::Members => INCARNATION_ORDER.name,
        }
    }

    fn reads(&self, config: &GossipConfig) -> Reads {
        if self.table == Table::Members && !config.swim {
            return Reads::NOTHING;
        }
        Reads::FACTS.and(Reads::MESSAGES).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, Member>) -> Result<(), Violation> {
        let last = self.last.entry(look.node).or_default();
        if look.moment == Moment::Boot {
            last.clear();
        }
        for (event, fact) in look.facts() {
            let Some((about, entry)) = self.table.change(fact) else { continue };
            let new = Statement { entry, event };
            let Some(old) = last.insert(about, new) else { continue };
            self.exercised += 1;
            if entry <= old.entry {
                return Err(decrease(look, about, old, new));
            }
        }
        for (event, _, message) in look.sent() {
            for (about, old) in last.iter().filter(|(_, old)| old.event < event) {
                let shown = self.table.shown(message, *about);
                if let Some(entry) = shown.filter(|entry| *entry < old.entry) {
                    return Err(decrease(look, *about, *old, Statement { entry, event }));
                }
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
