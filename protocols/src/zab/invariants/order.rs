//! The order in which transactions are proposed and applied.

use sim_engine::{EventId, InvariantInfo, Look, NodeId, Reads, VecMap, Violation};

use super::info;
use crate::kit::{Checked, FactInvariant};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::state::Zxid;
use crate::zab::topics::{APPLIES, PROPOSALS, ROLES};

/// Every proposal comes from the leader of its epoch.
#[derive(Debug, Default)]
pub struct Integrity {
    leaders: VecMap<u64, (NodeId, EventId)>,
}

impl FactInvariant<ZabNode> for Integrity {
    const INFO: InvariantInfo = info(
        "integrity",
        "proposals come from the epoch's leader",
        "a transaction of an epoch is proposed by the leader of that epoch only",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(ROLES.and(PROPOSALS))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        match fact {
            Fact::NewEpoch { epoch, .. } => {
                self.leaders.entry(*epoch).or_insert((look.node, event));
                Ok(false)
            }
            Fact::Proposed { zxid, .. } => match self.leaders.get(&zxid.epoch) {
                Some((leader, _)) if *leader == look.node => Ok(true),
                other => {
                    let name = look.node_list().name(look.node);
                    let why =
                        format!("{name} proposed {zxid}, but does not lead epoch {}", zxid.epoch);
                    Err(Violation::new(
                        why,
                        other.map(|(_, earlier)| *earlier).into_iter().chain([event]),
                    ))
                }
            },
            _ => Ok(false),
        }
    }
}

/// A server applies the transactions of each epoch in the order of their proposals, without gaps,
/// and epochs one after the other.
#[derive(Debug, Default)]
pub struct PrimaryOrder {
    /// The last transaction of each serving server.
    last: VecMap<NodeId, (Zxid, EventId)>,
}

impl FactInvariant<ZabNode> for PrimaryOrder {
    const INFO: InvariantInfo = info(
        "primary-order",
        "applied in the order of proposals",
        "a server applies the transactions of an epoch in the order of their proposals and without \
         gaps, after all of earlier epochs",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(ROLES.and(APPLIES))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        let zxid = match fact {
            Fact::Applied { zxid, .. } => *zxid,
            Fact::Looking { .. } => {
                self.last.remove(&look.node);
                return Ok(false);
            }
            _ => return Ok(false),
        };
        let Some((last, earlier)) = self.last.insert(look.node, (zxid, event)) else {
            return Ok(false);
        };
        let is_next = if zxid.epoch == last.epoch {
            zxid.counter == last.counter + 1
        } else {
            zxid.epoch > last.epoch && zxid.counter == look.config().initial_counter + 1
        };
        if !is_next {
            let name = look.node_list().name(look.node);
            let why = format!("{name} applied {zxid} directly after {last}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }
}
