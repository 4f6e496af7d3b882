//! Roles, owners of slots and configuration epochs: `clusterUpdateSlotsConfigWith`.

use std::collections::BTreeSet;

use sim_engine::{Key, NodeId};

use super::{Member, count};
use crate::redis::cluster::facts::{BUMP, ClusterFact};
use crate::redis::cluster::layout::node_id;
use crate::redis::cluster::mutants::{
    COLLIDE_WITH_REPLICA, DATA_AGE_RESET, DEMOTE_EMPTY_MASTER, DEMOTE_WITH_SLOTS, FOLLOW_ITSELF,
    KEEP_COLLISION, KEEP_LOST_KEYS, KEEP_OLD_LINK, KEEP_UNCLAIMED, LOST_KEYS_NOT_PROPAGATED,
    UPDATE_WITHOUT_SLOTS,
};
use crate::redis::message::Message;
use crate::redis::state::Entry;
use crate::redis::state::cluster::{Claim, Edit, Header, Migration, Slots, slot_of};
use crate::redis::{Cx, Out};

impl Member {
    pub(super) fn update_role(&mut self, cx: &Cx<'_>, from: NodeId, header: &Header) {
        let master = (!header.is_master).then_some(header.claim.owner);
        if self.conf().master(from) == master {
            return;
        }
        // A replica owns no slots, so an owner with a new role has become one. Its slots stay
        // unassigned until a master claims them.
        if self.conf().has_slots(from) {
            self.edit(&Edit::Assign(self.conf().map.slots(from), None));
        }
        self.edit(&Edit::Role(from, master));
        if master == Some(self.id) && cx.mutant(FOLLOW_ITSELF) {
            self.edit(&Edit::Role(self.id, master));
        }
    }

    /// Adopts the claim of a master, and corrects a sender whose claim is outdated.
    pub(super) fn compare_slots(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        header: &Header,
        out: &mut Out,
    ) {
        let claim = &header.claim;
        let conf = self.conf();
        if conf.slot_count(claim.owner) == claim.slots.len()
            && conf.map.all_owners(&claim.slots, |owner| owner == Some(claim.owner))
        {
            return;
        }
        // A replica only repeats the claim of its master, possibly an old one.
        if header.is_master {
            self.adopt(cx, claim, out);
        }
        // A replaced master may be unable to reach its successor, so any node corrects it
        // (`clusterSendUpdate`).
        let newer = self.conf().newer_owner(&self.contested(claim));
        if let Some(about) = newer.filter(|owner| *owner != from) {
            let mut newer = self.conf().claim(about);
            newer.slots = newer
                .slots
                .filter(self.unclaimed.edges(), |slot| self.unclaimed.owner(slot).is_none());
            ClusterFact::UpdateSent { to: from, about }.emit(out);
            self.send(from, Message::Update(newer), out);
        }
    }

    /// The claim without the slots that their owners have given up.
    pub(in crate::redis::cluster) fn contested(&self, claim: &Claim) -> Claim {
        let parts = claim.slots.ranges().flat_map(|range| self.unclaimed.parts(range));
        let slots = parts.filter(|(_, former)| former.is_none()).map(|(part, _)| part).collect();
        Claim { slots, ..claim.clone() }
    }

    pub(super) fn on_update(&mut self, cx: &mut Cx<'_>, claim: &Claim, out: &mut Out) {
        let Claim { owner, epoch, .. } = *claim;
        self.raise_current_epoch(epoch);
        if owner != self.id && self.conf().knows(owner) && self.conf().config_epoch(owner) < epoch {
            self.edit(&Edit::Role(owner, None));
            self.edit(&Edit::ConfigEpoch(owner, epoch));
            if cx.mutant(UPDATE_WITHOUT_SLOTS) {
                return;
            }
            self.adopt(cx, claim, out);
        }
    }

    fn adopt(&mut self, cx: &mut Cx<'_>, claim: &Claim, out: &mut Out) {
        let conf = &self.disk.nodes;
        let owner = claim.owner;
        let own = self.claim.owner;
        if !cx.mutant(KEEP_UNCLAIMED) {
            // A slot that its owner no longer claims stays assigned: a gap would stop the cluster.
            let before = conf.map.slots(owner);
            self.unclaimed.assign(&before, None);
            self.unclaimed.assign(&before.without(&claim.slots), Some(owner));
        }
        let open = conf.open.keys().flat_map(|slot| [*slot, slot + 1]);
        let edges = conf.map.edges().chain(self.unclaimed.edges()).chain(open);
        let won = claim.slots.filter(edges, |slot| {
            // The greater epoch wins. A slot that its owner no longer claims goes to any claim.
            let is_weaker =
                |old| conf.config_epoch(old) < claim.epoch || self.unclaimed.owner(slot).is_some();
            // An import is left to the administrator, who ends it with `SETSLOT`.
            !conf.is_importing(slot) && conf.map.owner(slot).is_none_or(is_weaker)
        });
        let lost = won.within(&self.claim.slots);
        if won.len() > 0 {
            ClusterFact::SlotOwner { slots: won.clone(), owner, epoch: claim.epoch }.emit(out);
            self.edit(&Edit::Assign(won, Some(owner)));
        }
        let is_empty = !self.conf().has_slots(own) || cx.mutant(DEMOTE_WITH_SLOTS);
        let is_other = |next: &NodeId| *next != self.id && self.conf().knows(*next);
        let may_follow =
            cx.config().cluster.allow_replica_migration || lost.len() == claim.slots.len();
        if (lost.len() > 0 || cx.mutant(DEMOTE_EMPTY_MASTER)) && is_empty && may_follow {
            // This is how a replaced master and its other replicas find the winner of an election.
            self.follow_owner(cx, owner, out);
        } else if let Some(next) = self.conf().master(own).filter(is_other) {
            // A cluster has no replicas of replicas.
            self.follow_owner(cx, next, out);
        } else if self.is_master() && !cx.mutant(KEEP_LOST_KEYS) {
            self.delete_slots(cx, &lost, owner, out);
        }
    }

    fn delete_slots(&mut self, cx: &Cx<'_>, slots: &Slots, owner: NodeId, out: &mut Out) {
        assert!(self.is_master(), "a replica deletes keys only by the stream of its master");
        // The table is written first: a restart must not find the slots owned and their keys gone.
        self.save(out);
        let keys = self.keys_in(slots);
        if !keys.is_empty() {
            ClusterFact::KeysDeleted { slots: slots.clone(), keys: count(&keys), owner }.emit(out);
        }
        for key in keys {
            if cx.mutant(LOST_KEYS_NOT_PROPAGATED) {
                self.server.change_keys(&Entry::Del(key));
            } else {
                self.server.write(cx, Entry::Del(key), out);
            }
        }
    }

    /// `verifyClusterConfigWithData`: a master takes or imports the slot of each key that it has
    /// loaded. A replica depends on the stream of its master.
    pub(super) fn verify_slots(&mut self, out: &mut Out) {
        if !self.is_master() {
            return;
        }
        let keys = self.server.keyspace().iter();
        let slots: BTreeSet<u16> = keys.map(|(key, _)| slot_of(key)).collect();
        let mut facts = Vec::new();
        for slot in slots {
            match self.conf().map.owner(slot) {
                _ if self.conf().is_importing(slot) => {}
                Some(owner) if owner == self.id => {}
                Some(owner) => {
                    self.edit(&Edit::Open(slot, Some(Migration::Importing)));
                    facts.push(ClusterFact::ForeignSlotImported { slot: slot.into(), owner });
                }
                None => {
                    self.edit(&Edit::Assign(Slots::one(slot), Some(self.id)));
                    facts.push(ClusterFact::UnassignedSlotTaken { slot: slot.into() });
                }
            }
        }
        self.save(out);
        for fact in facts {
            fact.emit(out);
        }
    }

    pub(super) fn keys_in(&self, slots: &Slots) -> Vec<Key> {
        let keys = self.server.keyspace().iter().map(|(key, _)| key);
        keys.filter(|key| slots.contains(slot_of(*key))).collect()
    }

    pub(super) fn follow_owner(&mut self, cx: &mut Cx<'_>, peer: NodeId, out: &mut Out) {
        let epoch = self.conf().config_epoch(peer);
        let was_master = self.is_master();
        ClusterFact::BecameReplicaOf { peer, epoch, was_master }.emit(out);
        self.follow(cx, peer, out);
    }

    pub(super) fn follow(&mut self, cx: &mut Cx<'_>, master: NodeId, out: &mut Out) {
        for slot in self.conf().open.clone().into_keys() {
            self.edit(&Edit::Open(slot, None));
        }
        self.edit(&Edit::Role(self.id, Some(master)));
        self.save(out);
        if cx.mutant(DATA_AGE_RESET) && self.stream_lost_at.is_some() {
            self.stream_lost_at = Some(cx.local_now());
        }
        let keeps_link = cx.mutant(KEEP_OLD_LINK) && self.server.master().is_some();
        if !keeps_link {
            let address = self.conf().identity(master).address.unwrap_or(u32::MAX);
            self.server.follow_at(cx, master, address, out);
        }
        self.manual = None;
        self.election.is_open = false;
    }

    /// Of two masters with the same epoch, the one with the smaller ID takes a new one.
    pub(super) fn resolve_collision(
        &mut self,
        cx: &Cx<'_>,
        peer: NodeId,
        header: &Header,
        out: &mut Out,
    ) {
        let is_equal = self.conf().config_epoch(peer) == self.claim.epoch;
        let collides = is_equal
            && header.claim.epoch == self.claim.epoch
            && (header.is_master || cx.mutant(COLLIDE_WITH_REPLICA))
            && self.is_master();
        // Equal epochs cannot order two claims of one slot. They arise without an election, as
        // after a migration (`clusterHandleConfigEpochCollision`).
        if collides && node_id(cx, self.id) < node_id(cx, peer) && !cx.mutant(KEEP_COLLISION) {
            let old = self.claim.epoch;
            let epoch = self.conf().current_epoch + 1;
            self.set_config_epoch(epoch);
            self.save(out);
            ClusterFact::EpochCollision { peer, old, epoch }.emit(out);
        }
    }

    /// The epoch that a node takes without votes: a new one, unless its own one is the greatest.
    pub(super) fn bumped_epoch(&self) -> u32 {
        let own = self.conf().config_epoch(self.id);
        let current = self.conf().current_epoch;
        // Another node can take the same epoch meanwhile; `resolve_collision` repairs that
        // (`clusterBumpConfigEpochWithoutConsensus`).
        if own == current && own > 0 { own } else { current + 1 }
    }

    /// Saves the new epoch together with earlier edits, and reports it after its `cause`. Returns
    /// whether the epoch has changed.
    pub(super) fn bump_epoch(&mut self, cause: Option<ClusterFact>, out: &mut Out) -> bool {
        let epoch = self.bumped_epoch();
        let is_needed = epoch != self.conf().config_epoch(self.id);
        if is_needed {
            self.set_config_epoch(epoch);
        }
        self.save(out);
        if let Some(cause) = cause {
            cause.emit(out);
        }
        if is_needed {
            ClusterFact::ConfigEpoch { epoch, cause: BUMP }.emit(out);
        }
        is_needed
    }

    pub(super) fn set_config_epoch(&mut self, epoch: u32) {
        self.raise_current_epoch(epoch);
        self.edit(&Edit::ConfigEpoch(self.id, epoch));
    }
}
