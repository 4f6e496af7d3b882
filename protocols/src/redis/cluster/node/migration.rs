//! The migration of a slot: `CLUSTER SETSLOT` and `MIGRATE`.

use sim_engine::{Duration, Event, Key, LinkId, NodeId};

use super::commands::{Gate, Prefix, Request};
use super::{Member, count};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::message::Message;
use crate::redis::roles::{Port, Timer};
use crate::redis::state::cluster::{ClusterCommand, Edit, Migration, SlotState, Slots};
use crate::redis::state::{Command, Entry, Item, Refusal, Reply};
use crate::redis::{Cx, EventOf, Out};

/// A `MIGRATE` that waits for the target. The node executes no other command meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transfer {
    request: Request,
    link: LinkId<Port>,
    items: Vec<(Key, Item)>,
    replaces: bool,
}

impl Member {
    pub(super) fn set_slot(
        &mut self,
        cx: &mut Cx<'_>,
        (slot, state): (u16, SlotState),
        name: &str,
        out: &mut Out,
    ) -> Result<(), String> {
        if !self.is_master() {
            return Err("Please use SETSLOT only with masters.".to_owned());
        }
        let (node, is_own) = (self.find(cx, name)?, self.claim.slots.contains(slot));
        let migration = match state {
            SlotState::Migrating if !is_own => {
                return Err(format!("I'm not the owner of hash slot {slot}"));
            }
            SlotState::Importing if is_own => {
                return Err(format!("I'm already the owner of hash slot {slot}"));
            }
            _ if self.conf().master(node).is_some() => {
                return Err("Target node is not a master".to_owned());
            }
            SlotState::Migrating => Migration::Migrating(node),
            SlotState::Importing => Migration::Importing,
            SlotState::Node => return self.set_owner(cx, slot, node, out),
        };
        self.edit(&Edit::Open(slot, Some(migration)));
        Ok(())
    }

    /// Changes the own table. Only the importing node also takes a new epoch and announces it.
    fn set_owner(
        &mut self,
        cx: &mut Cx<'_>,
        slot: u16,
        owner: NodeId,
        out: &mut Out,
    ) -> Result<(), String> {
        let slots = Slots::one(slot);
        let gives_away = self.claim.slots.contains(slot) && owner != self.id;
        let (has_keys, is_importing) =
            (!self.keys_in(&slots).is_empty(), self.conf().is_importing(slot));
        if gives_away && has_keys {
            return Err(format!(
                "Can't assign hashslot {slot} to a different node while I still hold keys for \
                 this hash slot."
            ));
        }
        self.edit(&Edit::Assign(slots, Some(owner)));
        if is_importing && owner == self.id {
            self.edit(&Edit::Open(slot, None));
            self.bump_epoch(out);
            ClusterFact::ImportClosed { slot: slot.into(), epoch: self.claim.epoch }.emit(out);
            self.announce(cx, self.peers(), out);
        } else if !is_importing && !has_keys {
            self.edit(&Edit::Open(slot, None));
        }
        if gives_away
            && !self.conf().has_slots(self.id)
            && cx.config().cluster.allow_replica_migration
        {
            self.follow_owner(cx, owner, out);
        }
        Ok(())
    }

    pub(in crate::redis::cluster) const fn is_migrating_keys(&self) -> bool {
        self.transfer.is_some()
    }

    pub(super) fn migrate(
        &mut self,
        request: &Request,
        (to, timeout): (NodeId, Duration),
        (keys, replaces): (&[Key], bool),
        out: &mut Out,
    ) -> Option<Reply> {
        if !self.is_master() {
            return Some(Reply::Error(Refusal::ReadOnly));
        }
        let item = |key: &Key| Some((*key, *self.server.keyspace().get(*key)?));
        let items: Vec<_> = keys.iter().filter_map(item).collect();
        if items.is_empty() {
            return Some(Reply::Text("NOKEY".to_owned()));
        }
        let link = out.dial(to, Port::Migration);
        out.set_timer(Timer::GiveUp, timeout);
        self.transfer = Some(Transfer { request: request.clone(), link, items, replaces });
        None
    }

    pub(super) fn on_transfer(&mut self, cx: &Cx<'_>, event: EventOf, out: &mut Out) {
        let Some(transfer) = self.transfer.take() else { return };
        let reply = match event {
            Event::LinkUp(link) => {
                let command = ClusterCommand::Restore(transfer.items.clone(), transfer.replaces);
                out.transmit(link, Message::Command { number: 0, command: command.into() });
                self.transfer = Some(transfer);
                return;
            }
            _ if !self.is_master() => Reply::Error(Refusal::ReadOnly),
            Event::Received { message: Message::Reply { reply, .. }, .. } => {
                let error =
                    |why| Reply::error(&format!("Target instance replied with error: {why}"));
                reply.error_text().map_or(Reply::Ok, error)
            }
            _ => {
                Reply::Error(Refusal::Cluster("IOERR error or timeout reading to target instance"))
            }
        };
        if reply == Reply::Ok {
            for (key, _) in &transfer.items {
                self.server.write(cx, Entry::Del(*key), out);
            }
            ClusterFact::KeysMigrated { to: transfer.link.peer, keys: count(&transfer.items) }
                .emit(out);
        }
        out.cancel_timer(Timer::GiveUp);
        out.close(transfer.link);
        transfer.request.finish(reply, out);
    }

    pub(super) fn restore(
        &mut self,
        cx: &Cx<'_>,
        items: &[(Key, Item)],
        replaces: bool,
        out: &mut Out,
    ) -> Reply {
        let gate = Gate::new(cx, self.conf(), self.is_ok);
        for (key, _) in items {
            if let Some(reply) = gate.refusal(&self.server, &Command::Del(*key), Prefix::Asking) {
                return reply;
            }
            if !replaces && self.server.keyspace().get(*key).is_some() {
                return Reply::Error(Refusal::Cluster("BUSYKEY Target key name already exists."));
            }
        }
        for &(key, item) in items {
            self.server.write(cx, Entry::Set { key, item }, out);
        }
        Reply::Ok
    }
}
