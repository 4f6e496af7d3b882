//! The result of a synchronization.

use sim_engine::{EventId, InvariantInfo, Look, Reads, VecMap, Violation};

use super::info;
use crate::kit::{Checked, FactInvariant};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::known_limits::dirty::{Affected, DirtyServers};
use crate::zab::server::Role;
use crate::zab::topics::{APPLIES, COMMITS, ROLES};

/// The log of a synchronized learner has all committed transactions, and is a prefix of that of its
/// leader.
#[derive(Debug, Default)]
pub struct HistoryPrefix {
    /// The length of the committed history with which each epoch began.
    inherited: VecMap<u64, (u64, EventId)>,
}

impl HistoryPrefix {
    /// Votes compare the current epoch first, so it stands for the history of its leader.
    fn check_disk(&self, event: EventId, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        let disk = look.durable(look.node);
        let epoch = disk.current_epoch;
        let Some(&(length, committed)) = self.inherited.get(&epoch) else { return Ok(()) };
        // After a later epoch is accepted, the log is the concern of that epoch's leader.
        if disk.accepted_epoch > epoch || disk.log.last_index() >= length {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} has current epoch {epoch} on disk, but not its history");
        Err(Violation::new(why, [committed, event]))
    }
}

impl FactInvariant<ZabNode> for HistoryPrefix {
    const INFO: InvariantInfo = info(
        "history-prefix",
        "learners have the leader's history",
        "when a learner begins to serve, its log has all committed transactions and is a prefix of \
         the log of its leader; a disk with a current epoch has the history of that epoch",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(APPLIES.and(COMMITS).and(ROLES))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        match *fact {
            Fact::HistoryCommitted { epoch, index, .. } => {
                self.inherited.insert(epoch, (index, event));
            }
            Fact::Looking { .. } | Fact::NotificationReceived { .. } => {
                self.check_disk(event, look)?;
            }
            _ => {}
        }
        let server = look.memory(look.node).and_then(ZabNode::server);
        let (Fact::Serving { .. }, Some(server)) = (fact, server) else { return Ok(false) };
        let Role::Learner(learner) = &server.role else { return Ok(false) };
        let leader = look.memory(learner.leader).and_then(ZabNode::server);
        let is_own = |epoch| epoch == server.durable.current_epoch;
        let leader = leader.filter(|it| it.leader().is_some_and(|state| is_own(state.epoch)));
        let Some(leader) = leader else { return Ok(false) };
        let log = &server.durable.log;
        let digest = log.digest_at(log.last_index()).unwrap_or_default();
        let is_complete = log.last_index() >= server.committed;
        if !is_complete || !leader.durable.log.covers(log.last_index(), digest) {
            let node_list = look.node_list();
            let name = node_list.name(look.node);
            let leader = node_list.name(leader.id);
            let why = format!("{name} serves clients, but its log differs from that of {leader}");
            return Err(Violation::new(why, [event]));
        }
        Ok(true)
    }
}

impl Affected for HistoryPrefix {
    fn is_dirty(_: &Fact, look: &Look<'_, ZabNode>, servers: &DirtyServers) -> bool {
        servers.affects(look.node, look)
    }
}
