//! The reply that a node owes to a command, by the rules of `getNodeByQuery` and `clusterCommand`.

use std::collections::BTreeSet;

use sim_engine::{Key, NodeId};

use super::earlier::Before;
use crate::redis::cluster::evidence::{Step, member};
use crate::redis::cluster::node::{Member, Prefix, count};
use crate::redis::invariants::own_config;
use crate::redis::state::cluster::{
    ClusterCommand, FailoverMode, Migration, NodesConf, SlotState, Slots, slot_of,
};
use crate::redis::state::{Command, Item};

/// The first words of the errors that depend on the table. Others, such as `LOADING`, do not.
const CODES: [&str; 7] = ["ERR", "MOVED", "ASK", "TRYAGAIN", "CROSSSLOT", "CLUSTERDOWN", "BUSYKEY"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Duty {
    /// To execute a command with keys. Their values can still cause `ERR`.
    Serve,
    /// To accept a change.
    Accept { has_effect: bool },
    /// To reply with an error that begins with this word.
    Refuse(&'static str),
}

impl Duty {
    /// Returns what is wrong with a reply.
    pub(super) fn breach(self, error: Option<&str>) -> Option<&'static str> {
        match (self, error.and_then(|text| text.split(' ').next())) {
            (Self::Accept { has_effect: false }, None) => {
                Some("accepts a command, but it does not take effect")
            }
            (Self::Refuse(_), None) => Some("executes a command that it must refuse or redirect"),
            (_, None) | (Self::Serve, Some("ERR")) => None,
            (Self::Refuse(due), Some(code)) if code == due => None,
            (_, Some(code)) => {
                CODES.contains(&code).then_some("refuses or redirects a command without a cause")
            }
        }
    }
}

/// A node that has just handled a command. Its keys are known only as they are afterwards.
pub(super) struct Case<'a, 'b> {
    look: &'a Step<'b>,
    id: NodeId,
    node: &'a Member,
    was_ok: bool,
    before: &'a NodesConf,
    after: &'a NodesConf,
}

impl<'a, 'b> Case<'a, 'b> {
    pub(super) fn new(look: &'a Step<'b>, before: &'a Before) -> Option<Self> {
        let id = look.node;
        let node = member(look.memory(id))?;
        Some(Self {
            look,
            id,
            node,
            was_ok: before.is_ok,
            before: &before.table,
            after: node.conf(),
        })
    }

    /// Returns `None` if the state permits several replies.
    pub(super) fn duty(&self, command: &Command, copies: &[Item]) -> Option<Duty> {
        let Command::Cluster(inner) = command else { return self.route(command, Prefix::None) };
        match &**inner {
            ClusterCommand::Asking(command) => self.route(command, Prefix::Asking),
            ClusterCommand::ReadOnly(command) => self.route(command, Prefix::ReadOnly),
            ClusterCommand::Restore(items, replaces) => {
                self.restore(items, if *replaces { &[] } else { copies })
            }
            other => self.administration(other),
        }
    }

    fn item(&self, key: Key) -> Option<&Item> {
        self.node.server.keyspace().get(key)
    }

    fn route(&self, command: &Command, prefix: Prefix) -> Option<Duty> {
        let parts = match command {
            Command::Transaction(parts) => parts,
            _ => std::slice::from_ref(command),
        };
        let keys = || parts.iter().filter_map(Command::key);
        if self.was_ok != self.node.is_ok {
            return None;
        }
        let first = keys().next()?;
        let slot = slot_of(first);
        let is_read = !command.is_write();
        let Some(owner) = self.before.map.owner(slot) else {
            return Some(Duty::Refuse("CLUSTERDOWN"));
        };
        if keys().skip(1).any(|key| slot_of(key) != slot) {
            return Some(Duty::Refuse("CROSSSLOT"));
        }
        let may_serve =
            self.was_ok || is_read && own_config(self.look).cluster.allow_reads_when_down;
        if !may_serve {
            return Some(Duty::Refuse("CLUSTERDOWN"));
        }
        let is_source = owner == self.id
            && matches!(self.before.open.get(&slot), Some(Migration::Migrating(_)));
        let is_target = prefix == Prefix::Asking && self.before.is_importing(slot);
        if !is_source && (!is_target || keys().all(|key| key == first)) {
            let may_read = prefix == Prefix::ReadOnly && is_read;
            let is_served = owner == self.id
                || is_target
                || may_read && self.before.master(self.id) == Some(owner);
            return Some(if is_served { Duty::Serve } else { Duty::Refuse("MOVED") });
        }
        // The rest depends on keys that a write can have deleted, or that can have expired.
        let items = || keys().filter_map(|key| self.item(key));
        let keeps_keys = is_read || matches!(command, Command::Set { .. });
        if !keeps_keys || items().any(|item| item.expires_at.is_some()) {
            return None;
        }
        Some(match items().count() {
            present if present == keys().count() => Duty::Serve,
            0 if is_source => Duty::Refuse("ASK"),
            _ => Duty::Refuse("TRYAGAIN"),
        })
    }

    /// `obstacles` are the earlier items that the command must not replace.
    fn restore(&self, items: &[(Key, Item)], obstacles: &[Item]) -> Option<Duty> {
        let route = self.route(&Command::Del(items.first()?.0), Prefix::Asking)?;
        if route != Duty::Serve {
            Some(route)
        } else if obstacles.is_empty() {
            let has_effect = items.iter().all(|(key, _)| self.item(*key).is_some());
            Some(Duty::Accept { has_effect })
        } else {
            obstacles.iter().any(|it| it.expires_at.is_none()).then_some(Duty::Refuse("BUSYKEY"))
        }
    }

    fn administration(&self, command: &ClusterCommand) -> Option<Duty> {
        let Self { id, before, after, .. } = *self;
        let master = before.master(id);
        let has_keys = !self.node.server.keyspace().is_empty();
        let known = |name: &str| self.look.node_list().find(name).filter(|it| before.knows(*it));
        let known_master = |name: &str| known(name).filter(|it| before.master(*it).is_none());
        // Whether the command has taken effect; `None` if it is invalid.
        let effect = match command {
            ClusterCommand::Forget(name) => {
                let peer = known(name).filter(|it| *it != id && Some(*it) != master);
                peer.map(|peer| !after.knows(peer))
            }
            ClusterCommand::Reset(is_hard) => {
                (master.is_some() || !has_keys).then(|| !has_keys && self.is_reset(*is_hard))
            }
            ClusterCommand::Replicate(name) => {
                let is_free = master.is_some() || !has_keys && !before.has_slots(id);
                let peer = known_master(name).filter(|it| *it != id && is_free);
                peer.map(|peer| after.master(id) == Some(peer))
            }
            ClusterCommand::AddSlots(slots) => self.assignment(slots, Some(id)),
            ClusterCommand::DelSlots(slots) => self.assignment(slots, None),
            ClusterCommand::SetConfigEpoch(epoch) => {
                let is_new = count(before.nodes()) == 1 && before.config_epoch(id) == 0;
                is_new.then(|| after.config_epoch(id) == u32::from(*epoch))
            }
            ClusterCommand::BumpEpoch => Some(self.has_greatest_epoch()),
            ClusterCommand::Failover(_) if master.is_none() => None,
            ClusterCommand::Failover(FailoverMode::Takeover) => {
                let slots = before.claim(id).slots;
                let has_slots = after.map.all_owners(&slots, |owner| owner == Some(id));
                Some(after.master(id).is_none() && has_slots && self.has_greatest_epoch())
            }
            ClusterCommand::Failover(FailoverMode::Force) => Some(true),
            ClusterCommand::SetSlot(slot, state, name) => {
                let peer = if master.is_none() { known_master(name) } else { None };
                peer.and_then(|peer| self.slot_change(*slot, *state, peer))
            }
            ClusterCommand::Stable(slot) => {
                master.is_none().then(|| !after.open.contains_key(slot))
            }
            _ => return None,
        };
        Some(effect.map_or(Duty::Refuse("ERR"), |has_effect| Duty::Accept { has_effect }))
    }

    fn is_reset(&self, is_hard: bool) -> bool {
        let Self { id, before, after, .. } = *self;
        let is_alone = count(after.nodes()) == 1 && after.master(id).is_none();
        let has_new_id = after.identity(id).id != before.identity(id).id;
        let epochs = |it: &NodesConf| [it.current_epoch, it.last_vote_epoch, it.config_epoch(id)];
        let kept = if is_hard { [0; 3] } else { epochs(before) };
        let is_empty = after.size == 0 && after.open.is_empty();
        is_alone && is_empty && has_new_id == is_hard && epochs(after) == kept
    }

    fn has_greatest_epoch(&self) -> bool {
        let epoch = self.after.config_epoch(self.id);
        let is_own =
            epoch > self.before.current_epoch || epoch == self.before.config_epoch(self.id);
        epoch > 0 && epoch == self.after.current_epoch && is_own
    }

    /// Returns whether `ADDSLOTS` or `DELSLOTS` has taken effect; `None` if it is invalid.
    fn assignment(&self, slots: &Slots, owner: Option<NodeId>) -> Option<bool> {
        let distinct: BTreeSet<u16> = slots.ranges().flatten().collect();
        let changes_all = self.before.map.all_owners(slots, |old| old.is_some() != owner.is_some());
        let is_done =
            |slot: &u16| self.after.map.owner(*slot) == owner && !self.after.is_importing(*slot);
        let keeps_others = self.before.open.iter().all(|(slot, migration)| {
            distinct.contains(slot) || self.after.open.get(slot) == Some(migration)
        });
        let has_effect = distinct.iter().all(is_done) && keeps_others;
        (changes_all && distinct.len() == slots.len()).then_some(has_effect)
    }

    /// Returns whether `SETSLOT` has taken effect; `None` if it is invalid.
    fn slot_change(&self, slot: u16, state: SlotState, peer: NodeId) -> Option<bool> {
        let Self { id, before, after, .. } = *self;
        let is_own = before.map.owner(slot) == Some(id);
        let open = after.open.get(&slot);
        match state {
            SlotState::Migrating => is_own.then_some(open == Some(&Migration::Migrating(peer))),
            SlotState::Importing => (!is_own).then_some(open == Some(&Migration::Importing)),
            SlotState::Node => {
                let has_keys = self.node.server.keyspace().iter().any(|it| slot_of(it.0) == slot);
                let ends_import = before.is_importing(slot) && peer == id;
                let ends_migration = !before.is_importing(slot) && !has_keys;
                let is_over = ends_import || ends_migration || after.master(id).is_some();
                let stays_open = if is_over { None } else { before.open.get(&slot) };
                let has_effect = after.map.owner(slot) == Some(peer)
                    && open == stays_open
                    && (!ends_import || self.has_greatest_epoch());
                let loses_keys = is_own && has_keys && peer != id;
                (!loses_keys).then_some(has_effect)
            }
        }
    }
}
