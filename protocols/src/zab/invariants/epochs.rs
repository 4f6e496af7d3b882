//! Epochs: on disk, and between leaders.

use std::collections::BTreeMap;

use sim_engine::{
    EventId, Evidence, InvariantInfo, Look, Meaning, NodeId, Reads, VecMap, Violation,
};

use super::info;
use crate::kit::{Checked, FactInvariant};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::server::Server;
use crate::zab::topics::{COMMITS, ROLES};

/// The epochs on disk never decrease, and the accepted one is the highest.
#[derive(Debug, Default)]
pub struct EpochOrder {
    /// Accepted and current epoch of each server, and the event.
    seen: VecMap<NodeId, (u64, u64, EventId)>,
}

impl FactInvariant<ZabNode> for EpochOrder {
    const INFO: InvariantInfo = info(
        "epoch-order",
        "epochs on disk only increase",
        "the epochs on disk never decrease, the accepted epoch is the highest, and a server that \
         serves has no transaction after its current epoch; a new epoch exceeds all that learners \
         have reported, and needs a quorum without a later history; a server joins an existing \
         leader only on that leader's notification",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(ROLES)
    }

    fn check(&mut self, _: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        let disk = look.durable(look.node);
        let accepted = disk.accepted_epoch;
        let current = disk.current_epoch;
        let logged = disk.log.last_term();
        let seen = self.seen.insert(look.node, (accepted, current, event));
        let name = look.node_list().name(look.node);
        if accepted < current {
            let why = format!(
                "{name} has current epoch {current} on disk, but accepted epoch {accepted}"
            );
            return Err(Violation::new(why, [event]));
        }
        // A learner stores the history before the current epoch, and can crash in between.
        let serves =
            look.memory(look.node).and_then(ZabNode::server).is_some_and(Server::is_serving);
        if accepted < logged || serves && current < logged {
            let why = format!(
                "{name} has accepted epoch {accepted}, current epoch {current} and a transaction \
                 of epoch {logged} on disk"
            );
            return Err(Violation::new(why, [event]));
        }
        let Some((old_accepted, old_current, earlier)) = seen else { return Ok(false) };
        if accepted < old_accepted || current < old_current {
            let why = format!("the epochs of {name} went back to {accepted} and {current}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }
}

/// A transaction of an earlier epoch is committed before a later leader is established, or is part
/// of the history of that leader.
#[derive(Debug, Default)]
pub struct PrimaryIntegrity {
    /// The length of the history that each leader inherited.
    inherited: BTreeMap<u64, (u64, NodeId, EventId)>,
    evidence: Vec<Meaning>,
}

impl FactInvariant<ZabNode> for PrimaryIntegrity {
    const INFO: InvariantInfo = info(
        "primary-integrity",
        "no late commits of earlier epochs",
        "a transaction that is committed in an epoch is in the history of the leaders of all later \
         epochs, even if they were established before",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(COMMITS)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        let (epoch, index) = match fact {
            Fact::HistoryCommitted { epoch, index, .. } => {
                self.inherited.insert(*epoch, (*index, look.node, event));
                (*epoch, *index)
            }
            Fact::Committed { zxid, index, .. } => (zxid.epoch, *index),
            _ => return Ok(false),
        };
        let later = self.inherited.range(epoch + 1..);
        let lacking = later.into_iter().find(|(_, (length, ..))| *length < index);
        if let Some((later, (_, leader, earlier))) = lacking {
            let name = look.node_list().name(look.node);
            let why = format!(
                "{name} committed a transaction in epoch {epoch}, after the leader of epoch \
                 {later} began without it"
            );
            let lacks = format!("begins epoch {later} without index {index}");
            let begins = Evidence::new(*leader, *earlier, lacks);
            let commits =
                Evidence::new(look.node, event, format!("commits index {index} in epoch {epoch}"));
            self.evidence = vec![begins.into(), commits.into()];
            return Err(Violation::new(why, [*earlier, event]));
        }
        Ok(true)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
