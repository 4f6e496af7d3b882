//! The spreading of a new configuration, and the correction of servers that differ from it.

use std::collections::BTreeSet;

use sim_engine::{
    Duration, EventId, Instant, InvariantInfo, InvariantKind, Look, NodeId, Reads, VecMap,
    Violation,
};

use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::RedisRole;
use crate::redis::sentinel::known_limits;
use crate::redis::sentinel::known_limits::unsaved::Unsaved;
use crate::redis::state::SubjectKind;

/// Clients get the address of a new master only when it accepts writes.
#[derive(Debug, Default)]
pub struct PromotedBeforeAnnounced {
    promoted: BTreeSet<NodeId>,
}

impl FactInvariant<RedisNode> for PromotedBeforeAnnounced {
    const INFO: InvariantInfo = InvariantInfo {
        name: "promoted-before-announced",
        kind: InvariantKind::Safety,
        statement: "a Sentinel switches to a server only after that server became a master",
        short: "announced masters are masters",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        match fact {
            Fact::Promoted { .. } => {
                self.promoted.insert(look.node);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::SwitchMaster { to, .. }) => {
                let role = &look.node_list().node_spec(*to).role;
                let was_master =
                    matches!(role, RedisRole::Server(settings) if settings.replica_of.is_none());
                if was_master || self.promoted.contains(to) {
                    return Ok(true);
                }
                let name = |node| look.node_list().name(node);
                let why = format!("{} names {}, which is a replica", name(look.node), name(*to));
                Err(Violation::new(why, [event]))
            }
            // A crash can discard the fact of a promotion, and leave the rewritten configuration.
            _ => {
                if look.durable(look.node).replica_of == Some(None) {
                    self.promoted.insert(look.node);
                }
                Ok(false)
            }
        }
    }
}

/// Of two configurations, the one with the greater epoch wins at every Sentinel.
#[derive(Debug, Default)]
pub struct ConfigEpochOrder {
    /// By the Sentinel and its ID, which a wipe changes.
    last: VecMap<(NodeId, u32), (u64, EventId)>,
    unsaved: Unsaved,
}

impl FactInvariant<RedisNode> for ConfigEpochOrder {
    const INFO: InvariantInfo = InvariantInfo {
        name: "config-epoch-order",
        kind: InvariantKind::Safety,
        statement: "a Sentinel changes its master only for a greater configuration epoch",
        short: "configuration epochs only increase",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        self.unsaved.note(fact, look);
        let Fact::Sentinel(SentinelEvent::SwitchMaster { epoch, .. }) = fact else {
            return Ok(false);
        };
        let sentinel = (look.node, look.node_list().wipes(look.node));
        let last = self.last.insert(sentinel, (*epoch, event));
        match last.filter(|(last, _)| last >= epoch) {
            None => Ok(true),
            Some((last, earlier)) => {
                let name = look.node_list().name(look.node);
                let why = format!("{name} replaces configuration {last} by {epoch}");
                let has_forgotten = self.unsaved.has_old_file(look.node);
                Err(Violation::new(why, [earlier, event])
                    .exempt_if(has_forgotten, known_limits::UNSAVED.reason))
            }
        }
    }
}

/// A second master may be a new one of which this Sentinel has not heard yet.
#[derive(Debug, Default)]
pub struct PatientConversion {
    /// Since when a Sentinel has seen the wrong role of a server.
    wrong: VecMap<(NodeId, NodeId), Instant>,
}

/// The documented delay, by the clock of the Sentinel.
const DELAY: Duration = Duration::secs(8);

impl FactInvariant<RedisNode> for PatientConversion {
    const INFO: InvariantInfo = InvariantInfo {
        name: "patient-conversion",
        kind: InvariantKind::Safety,
        statement: "a second master is made a replica only after it has reported its role for 8 s",
        short: "8 s before a master is demoted",
    };

    fn reads(_: &RedisConfig) -> Reads {
        Reads::FACTS
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        match fact {
            Fact::Sentinel(SentinelEvent::RoleChange { of, is_expected: false, now, .. })
                if of.kind == SubjectKind::Slave =>
            {
                self.wrong.insert((look.node, of.node), *now);
                Ok(false)
            }
            Fact::Sentinel(SentinelEvent::ConvertToSlave { of, now, .. }) => {
                let since = self.wrong.get(&(look.node, of.node)).copied();
                let wrong = now.since(since.unwrap_or(*now));
                if wrong >= DELAY {
                    return Ok(true);
                }
                let name = |node| look.node_list().name(node);
                let why = format!(
                    "{} demotes {} after {wrong}; it may be a new master",
                    name(look.node),
                    name(of.node)
                );
                Err(Violation::new(why, [event]))
            }
            _ => Ok(false),
        }
    }
}
