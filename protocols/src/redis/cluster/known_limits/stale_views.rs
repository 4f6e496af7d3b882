//! Recognizes the wrong owners of slots that gossip is known not to correct.
//!
//! Apart from commands, a node learns the owner of a slot from that owner's *claim*, which is the
//! list of slots in each of its packets, or from an `UPDATE` in reply to a wrong claim. So a view
//! can stay wrong if the owner is down, if no node claims the slot, or if the claim is ignored.

use std::ops::Range;

use sim_engine::{Delivery, Moment, NodeId, Recovery};

use super::borrowed_epochs::BorrowedEpochs;
use super::handovers::Handovers;
use super::{ABANDONED, BORROWED_EPOCH, IMPORTING, LATE_WIN, UNANNOUNCED, UNRESOLVED};
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{NodeSet, Step, files, packet, subcommand};
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::state::cluster::{NodesConf, Slots};

/// Two running nodes, one of which has a view of the other.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Observation<'a> {
    pub(crate) observer: NodeId,
    /// The table of the observer.
    pub(crate) view: &'a NodesConf,
    pub(crate) subject: NodeId,
    /// The table of the subject.
    pub(crate) own_view: &'a NodesConf,
}

/// The evidence for these limits. Each list is indexed by node.
#[derive(Debug, Default)]
pub(crate) struct StaleViews {
    /// The different claims that each master has sent.
    claims: Vec<Vec<Claim>>,
    /// The epochs in which each node has asked for votes.
    elections: Vec<Vec<u32>>,
    /// The epochs on the disk of each node when it took its present configuration epoch.
    epochs_at_change: Vec<Epochs>,
    handovers: Handovers,
}

#[derive(Clone, Debug)]
struct Claim {
    slots: Slots,
    /// The nodes that haven't received another claim of this master, or crashed, since this one.
    receivers: NodeSet,
}

#[derive(Clone, Copy, Debug, Default)]
struct Epochs {
    config: u32,
    current: u32,
}

// Judging the views at the end of a recovery.
impl StaleViews {
    /// Returns the known limit by which an observer keeps slots with a subject that has given them
    /// up. Each of the slots must have an explanation.
    pub(crate) fn limit_of_kept_slots(
        &self,
        kept: &[u16],
        pair: Observation<'_>,
        recovery: &Recovery<'_, RedisNode>,
    ) -> Option<&'static str> {
        let is_explained = kept.iter().all(|&slot| {
            pair.view.is_importing(slot)
                || self.has_missed_new_owner(slot, pair, recovery)
                || self.handovers.is_abandoned(slot, recovery)
        });

        if !is_explained {
            None
        } else if kept.iter().all(|&slot| pair.view.is_importing(slot)) {
            Some(IMPORTING.reason)
        } else if kept.iter().any(|&slot| self.handovers.is_abandoned(slot, recovery)) {
            Some(ABANDONED.reason)
        } else {
            Some(UNANNOUNCED.reason)
        }
    }

    /// Returns the known limit by which an observer ignores a subject's claim to `slots`, and
    /// leaves them with a `rival` or without an owner.
    pub(crate) fn limit_of_ignored_claim(
        &self,
        slots: Range<u16>,
        rival: Option<NodeId>,
        pair: Observation<'_>,
        borrowed: &BorrowedEpochs,
        recovery: &Recovery<'_, RedisNode>,
    ) -> Option<&'static str> {
        let is_importing = slots.clone().all(|slot| pair.view.is_importing(slot));
        let Some(rival) = rival else { return is_importing.then_some(IMPORTING.reason) };
        let epoch = pair.own_view.config_epoch(pair.subject);

        if self.has_won_late(pair.subject, rival, slots.clone(), recovery) {
            Some(LATE_WIN.reason)
        } else if is_importing {
            Some(IMPORTING.reason)
        } else if borrowed.misleads(pair.view, rival, recovery)
            && pair.view.config_epoch(rival) >= epoch
        {
            Some(BORROWED_EPOCH.reason)
        } else if is_down_with_claim(rival, slots, epoch, recovery) {
            Some(UNRESOLVED.reason)
        } else {
            None
        }
    }

    /// Returns `true` if the subject has given a slot to a node that is now down, and the claim of
    /// that node never reached the observer. No other node passes it on.
    fn has_missed_new_owner(
        &self,
        slot: u16,
        pair: Observation<'_>,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let Some(owner) = pair.own_view.map.owner(slot) else { return false };
        let is_on_disk = recovery.durable(owner).nodes.map.owner(slot) == Some(owner);

        let mut claims = self.claims.get(owner.index()).into_iter().flatten();
        let has_arrived = claims
            .any(|claim| claim.slots.contains(slot) && claim.receivers.contains(pair.observer));

        !recovery.is_up(owner) && is_on_disk && !has_arrived
    }

    /// Returns `true` if a master has won an old election, when it already knew the later epoch of
    /// a rival that is now down. Only a packet of that rival would make it give up the slots.
    fn has_won_late(
        &self,
        master: NodeId,
        rival: NodeId,
        slots: Range<u16>,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let file = &recovery.durable(master).nodes;
        let own_epoch = file.config_epoch(master);
        let rival_epoch = file.config_epoch(rival);

        let elections = self.elections.get(master.index());
        let is_elected = elections.is_some_and(|epochs| epochs.contains(&own_epoch));
        let at_win = self.epochs_at_change.get(master.index());
        let knew_rival_epoch = at_win.is_some_and(|epochs| rival_epoch <= epochs.current);

        own_epoch < rival_epoch
            && is_elected
            && knew_rival_epoch
            && is_down_with_claim(rival, slots, rival_epoch, recovery)
    }
}

// Collecting the evidence.
impl StaleViews {
    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.handovers.delivered(delivery);
        if let Message::AuthRequest(request) = delivery.message {
            slot(&mut self.elections, delivery.from).push(request.current_epoch);
        }

        // A replica only repeats the claim of its master, and no node adopts that.
        let Some(packet) = packet(delivery.message) else { return };
        if !packet.header.is_master {
            return;
        }

        let claimed = &packet.header.claim.slots;
        let claims = slot(&mut self.claims, delivery.from);
        if claims.iter().all(|claim| claim.slots != *claimed) {
            claims.push(Claim { slots: claimed.clone(), receivers: NodeSet::default() });
        }
        for claim in claims {
            if claim.slots == *claimed {
                claim.receivers.insert(delivery.to);
            } else {
                claim.receivers.remove(delivery.to);
            }
        }
    }

    pub(crate) fn commanded(&mut self, node: NodeId, command: &Admin) {
        if let Some(command) = subcommand(command) {
            self.handovers.commanded(node, command);
        }
    }

    #[inline]
    pub(crate) fn look(&mut self, look: &Step<'_>) {
        self.handovers.look(look);

        for file in files(look) {
            let at_change = slot(&mut self.epochs_at_change, look.node);
            let config = file.config_epoch(look.node);
            if at_change.config != config {
                *at_change = Epochs { config, current: file.current_epoch };
            }
        }

        // A node can crash before it has saved a claim.
        if look.moment == Moment::Crash {
            for claim in self.claims.iter_mut().flatten() {
                claim.receivers.remove(look.node);
            }
        }
    }
}

/// Returns `true` if a node is down, and its disk claims all of these slots in this epoch.
fn is_down_with_claim(
    node: NodeId,
    mut slots: Range<u16>,
    epoch: u32,
    recovery: &Recovery<'_, RedisNode>,
) -> bool {
    let file = &recovery.durable(node).nodes;
    !recovery.is_up(node)
        && file.config_epoch(node) == epoch
        && slots.all(|slot| file.map.owner(slot) == Some(node))
}
