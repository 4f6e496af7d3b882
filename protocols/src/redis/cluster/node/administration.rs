//! The subcommands of `CLUSTER`, with the errors of Redis.

use std::collections::BTreeSet;

use sim_engine::NodeId;

use super::commands::Request;
use super::migration::{ONLY_MASTERS, Options};
use super::{Member, count};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::layout::settings;
use crate::redis::state::Reply;
use crate::redis::state::cluster::{ClusterCommand, Edit, Slots, key_slot};
use crate::redis::{Cx, Out};

/// Returns the server with this name.
fn address(cx: &Cx<'_>, name: &str) -> Result<NodeId, String> {
    let is_server = |node: &NodeId| settings(cx.node_list(), *node).is_some();
    cx.node_list()
        .find(name)
        .filter(is_server)
        .ok_or_else(|| format!("Invalid node address specified: {name}"))
}

impl Member {
    /// Returns `None` if the reply follows later.
    pub(super) fn administrate(
        &mut self,
        cx: &mut Cx<'_>,
        request: &Request,
        command: &ClusterCommand,
        out: &mut Out,
    ) -> Result<Option<Reply>, String> {
        let mut reply = Reply::Ok;
        match command {
            ClusterCommand::Meet(name) if *name == cx.node_spec().name => {}
            ClusterCommand::Meet(name) => self.meet(cx, address(cx, name)?, out),
            ClusterCommand::Forget(name) => self.forget(cx, name, out)?,
            ClusterCommand::Reset(is_hard) => self.reset(cx, *is_hard, out)?,
            ClusterCommand::Replicate(name) => self.replicate(cx, name, out)?,
            ClusterCommand::AddSlots(slots) => self.assign(slots, Some(self.id))?,
            ClusterCommand::DelSlots(slots) => self.assign(slots, None)?,
            ClusterCommand::SetConfigEpoch(epoch) => self.set_first_epoch((*epoch).into(), out)?,
            ClusterCommand::BumpEpoch => {
                let word = if self.bump_epoch(None, out) { "BUMPED" } else { "STILL" };
                reply = Reply::Text(format!("{word} {}", self.conf().config_epoch(self.id)));
            }
            ClusterCommand::Failover(mode) => self.fail_over(cx, *mode, out)?,
            ClusterCommand::SetSlot(slot, state, name) => {
                self.set_slot(cx, (*slot, *state), name, out)?;
            }
            ClusterCommand::Stable(_) if !self.is_master() => return Err(ONLY_MASTERS.to_owned()),
            ClusterCommand::Stable(slot) => self.edit(&Edit::Open(*slot, None)),
            ClusterCommand::KeySlot(key) => reply = Reply::Number(key_slot(key).into()),
            ClusterCommand::CountKeys(slot) => {
                reply = Reply::Number(count(self.keys_in(&Slots::one(*slot))).into());
            }
            ClusterCommand::GetKeys(slot, max) => {
                let keys = self.keys_in(&Slots::one(*slot)).into_iter().take((*max).into());
                reply = Reply::List(keys.map(|key| Reply::Text(key.to_string())).collect());
            }
            ClusterCommand::Migrate { to, keys, timeout, replaces, copies } => {
                let options = Options { timeout: *timeout, replaces: *replaces, copies: *copies };
                return Ok(self.migrate(cx, request, address(cx, to)?, keys, options, out));
            }
            ClusterCommand::Restore(items, replaces) => {
                reply = self.restore(cx, items, *replaces, out);
            }
            ClusterCommand::Asking(_) | ClusterCommand::ReadOnly(_) => {}
        }
        self.save(out);
        Ok(Some(reply))
    }

    pub(super) fn find(&self, cx: &Cx<'_>, name: &str) -> Result<NodeId, String> {
        let node = cx.node_list().find(name).filter(|node| self.conf().knows(*node));
        node.ok_or_else(|| format!("Unknown node {name}"))
    }

    fn replicate(&mut self, cx: &mut Cx<'_>, name: &str, out: &mut Out) -> Result<(), String> {
        let master = self.find(cx, name)?;
        let is_empty = !self.conf().has_slots(self.id) && self.server.keyspace().is_empty();
        let why = if master == self.id {
            "Can't replicate myself"
        } else if self.conf().master(master).is_some() {
            "I can only replicate a master, not a replica."
        } else if self.is_master() && !is_empty {
            "To set a master the node must be empty and without assigned slots."
        } else {
            self.follow(cx, master, out);
            return Ok(());
        };
        Err(why.to_owned())
    }

    /// Changes all slots or none.
    fn assign(&mut self, slots: &Slots, owner: Option<NodeId>) -> Result<(), String> {
        let mut seen = BTreeSet::new();
        for slot in slots.ranges().flatten() {
            let why = match (self.conf().map.owner(slot), owner) {
                (Some(_), Some(_)) => "is already busy",
                (None, None) => "is already unassigned",
                _ if !seen.insert(slot) => "specified multiple times",
                _ => continue,
            };
            return Err(format!("Slot {slot} {why}"));
        }
        for slot in self.conf().open.clone().into_keys() {
            if slots.contains(slot) && self.conf().is_importing(slot) {
                self.edit(&Edit::Open(slot, None));
            }
        }
        self.edit(&Edit::Assign(slots.clone(), owner));
        Ok(())
    }

    fn set_first_epoch(&mut self, epoch: u32, out: &mut Out) -> Result<(), &'static str> {
        if self.nodes.len() > 1 {
            return Err("The user can assign a config epoch only when the node does not know any \
                        other node.");
        }
        if self.claim.epoch != 0 {
            return Err("Node config epoch is already non-zero");
        }
        self.set_config_epoch(epoch);
        self.save(out);
        ClusterFact::ConfigEpoch { epoch, cause: "command" }.emit(out);
        Ok(())
    }
}
