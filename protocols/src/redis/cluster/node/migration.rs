//! The migration of a slot: `CLUSTER SETSLOT` and `MIGRATE`.

use sim_engine::{Duration, Event, Instant, Key, LinkId, NodeId};

use super::commands::{Gate, Prefix, Request};
use super::{Member, TICK, count};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::message::Message;
use crate::redis::roles::{Port, Timer};
use crate::redis::server::Access;
use crate::redis::state::cluster::{ClusterCommand, Edit, Migration, SlotState, Slots};
use crate::redis::state::{Command, Entry, Item, Refusal, Reply};
use crate::redis::{Cx, EventOf, Out};

/// A `MIGRATE` that waits for the target. The node executes no other command meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transfer {
    request: Request,
    link: LinkId<Port>,
    items: Vec<(Key, Item)>,
    options: Options,
    began_at: Instant,
}

/// The options of `MIGRATE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Options {
    /// The time limit of the connection attempt, and that of the reply.
    pub(super) timeout: Duration,
    pub(super) replaces: bool,
    pub(super) copies: bool,
}

pub(in crate::redis::cluster) const ONLY_MASTERS: &str = "Please use SETSLOT only with masters.";

impl Member {
    pub(super) fn set_slot(
        &mut self,
        cx: &mut Cx<'_>,
        (slot, state): (u16, SlotState),
        name: &str,
        out: &mut Out,
    ) -> Result<(), String> {
        if !self.is_master() {
            return Err(ONLY_MASTERS.to_owned());
        }
        let is_own = self.claim.slots.contains(slot);
        let node = match (state, self.find(cx, name)) {
            (SlotState::Migrating, _) if !is_own => {
                return Err(format!("I'm not the owner of hash slot {slot}"));
            }
            (SlotState::Importing, _) if is_own => {
                return Err(format!("I'm already the owner of hash slot {slot}"));
            }
            (SlotState::Node, found) => found?,
            (_, found) => found.map_err(|_| format!("I don't know about node {name}"))?,
        };
        let migration = match state {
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
        assert!(self.is_master(), "only a master executes `SETSLOT`");
        let slots = Slots::one(slot);
        let gives_away = self.claim.slots.contains(slot) && owner != self.id;
        let has_keys = !self.keys_in(&slots).is_empty();
        let is_importing = self.conf().is_importing(slot);
        if gives_away && has_keys {
            return Err(format!(
                "Can't assign hashslot {slot} to a different node while I still hold keys for \
                 this hash slot."
            ));
        }
        self.edit(&Edit::Assign(slots, Some(owner)));
        if is_importing && owner == self.id {
            self.edit(&Edit::Open(slot, None));
            // The other nodes accept the claim only with a greater epoch than that of the source.
            self.bump_epoch(None, out);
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

    /// `MIGRATE` blocks the whole process. For the length of one tick that changes nothing but the
    /// order of events, so only commands wait until then.
    pub(super) fn is_stuck_in_migration(&self, cx: &Cx<'_>) -> bool {
        self.transfer.as_ref().is_some_and(|it| cx.monotonic().since(it.began_at) > TICK)
    }

    pub(super) fn migrate(
        &mut self,
        cx: &Cx<'_>,
        request: &Request,
        to: NodeId,
        keys: &[Key],
        options: Options,
        out: &mut Out,
    ) -> Option<Reply> {
        assert!(self.transfer.is_none(), "commands wait while a `MIGRATE` runs");
        if let Some(reply) = self.refusal_of_keys(cx, keys, Prefix::Migration) {
            return Some(reply);
        }
        let item = |key: &Key| Some((*key, self.server.living(cx.local_now(), *key)?));
        let items: Vec<_> = keys.iter().filter_map(item).collect();
        if items.is_empty() {
            // An expired key must not stay behind in the slot.
            self.server.delete_expired(cx, out);
            return Some(Reply::Text("NOKEY".to_owned()));
        }
        // A node that is its own target is blocked, and cannot reply.
        let link = if to == self.id {
            LinkId::dialed(to, Port::Migration)
        } else {
            out.dial(to, Port::Migration)
        };
        out.set_timer(Timer::GiveUp, options.timeout);
        let began_at = cx.monotonic();
        self.transfer = Some(Transfer { request: request.clone(), link, items, options, began_at });
        None
    }

    pub(super) fn on_transfer(&mut self, cx: &Cx<'_>, event: EventOf, out: &mut Out) {
        let Some(transfer) = self.transfer.take() else { return };
        let reply = match event {
            Event::LinkUp(link) => {
                let command =
                    ClusterCommand::Restore(transfer.items.clone(), transfer.options.replaces);
                out.set_timer(Timer::GiveUp, transfer.options.timeout);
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
        if reply == Reply::Ok && !transfer.options.copies {
            assert!(self.is_master(), "a node that has become a replica deletes no keys");
            // Only after the reply: a timeout can leave a key on both nodes, but does not lose it
            // (`migrateCommand`).
            for (key, _) in &transfer.items {
                self.server.write(cx, Entry::Del(*key), out);
            }
            ClusterFact::KeysMigrated { to: transfer.link.peer, keys: count(&transfer.items) }
                .emit(out);
        }
        out.cancel_timer(Timer::GiveUp);
        out.close(transfer.link);
        transfer.request.finish(reply, out);
        self.server.read_inbox_soon(out);
    }

    /// Returns the reply if this node does not change these keys.
    fn refusal_of_keys(&self, cx: &Cx<'_>, keys: &[Key], prefix: Prefix) -> Option<Reply> {
        let command = Command::Transaction(keys.iter().copied().map(Command::Del).collect());
        let gate = Gate::new(cx, self.conf(), self.is_ok);
        let refusal = gate.refusal(&self.server, &command, prefix);
        refusal.or_else(|| self.server.refusal(cx, Access::Write).map(Reply::Error))
    }

    pub(super) fn restore(
        &mut self,
        cx: &Cx<'_>,
        items: &[(Key, Item)],
        replaces: bool,
        out: &mut Out,
    ) -> Reply {
        for (key, _) in items {
            if let Some(reply) = self.refusal_of_keys(cx, &[*key], Prefix::Asking) {
                return reply;
            }
            if !replaces && self.server.living(cx.local_now(), *key).is_some() {
                return Reply::Error(Refusal::Cluster("BUSYKEY Target key name already exists."));
            }
        }
        for &(key, item) in items {
            self.server.write(cx, Entry::Set { key, item }, out);
        }
        Reply::Ok
    }
}
