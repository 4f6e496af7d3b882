//! Checks that the nodes agree about each other at the end of a recovery.
//!
//! The *view* of a node is its table of all nodes and slots. `known_limits/stale_views.rs`
//! recognizes the wrong views that gossip is known not to correct.

use std::collections::BTreeMap;

use sim_engine::{
    Delivery, Duration, Instant, Invariant, InvariantInfo, NodeId, Reads, Recovery, Violation,
};

use super::Findings;
use super::deletions::Deletions;
use super::recovery::{Times, instability, suspension};
use super::settling::Condition;
use super::strangers::{Strangers, reaches};
use crate::kit::{RecoveryInvariant, RecoveryWatch, liveness};
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, views};
use crate::redis::cluster::known_limits;
use crate::redis::cluster::known_limits::borrowed_epochs::BorrowedEpochs;
use crate::redis::cluster::known_limits::clocks::Clocks;
use crate::redis::cluster::known_limits::stale_views::{Observation, StaleViews};
use crate::redis::cluster::node::count;
use crate::redis::state::cluster::{SLOTS, Slots};
use crate::redis::{RedisConfig, RedisNode};

pub(super) const VIEWS_CONVERGE: InvariantInfo = liveness(
    "views-converge",
    "all views converge",
    "after a recovery, all nodes know each other, and agree on roles and on the masters that own \
     the slots",
);

pub(super) const EPOCHS_DIFFER: InvariantInfo = liveness(
    "config-epochs-differ",
    "masters end with different epochs",
    "after a recovery, no two masters have the same configuration epoch",
);

pub(super) const FAILURE_DETECTED: InvariantInfo = liveness(
    "failure-detected",
    "a crashed master is marked FAIL",
    "while a majority of the masters is connected, a crashed master is marked FAIL",
);

/// Compares what each node says about itself with what the other nodes say about it.
#[derive(Debug, Default)]
pub(super) struct ViewsConverge {
    deletions: Deletions,
    stale_views: StaleViews,
}

impl ViewsConverge {
    /// Returns a violation for each way in which an observer is wrong about a subject's slots.
    fn wrong_slots(
        &self,
        pair: Observation<'_>,
        own_slots: &Slots,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> Vec<Violation> {
        let mut limits = Vec::new();

        // The observer must not give the subject more slots than it claims, except for those that
        // an administrator has deleted.
        let surplus = pair.view.map.slots(pair.subject).without(own_slots);
        let slots = surplus.ranges().flatten();
        let kept: Vec<u16> =
            slots.filter(|slot| !self.deletions.contains(*slot, recovery)).collect();
        if !kept.is_empty() {
            limits.push(self.stale_views.limit_of_kept_slots(&kept, pair, recovery));
        }

        // Nor may it give any of the subject's slots to another node, or to none.
        for (range, owner) in own_slots.ranges().flat_map(|range| pair.view.map.parts(range)) {
            if owner != Some(pair.subject) {
                let stale = &self.stale_views;
                limits.push(stale.limit_of_ignored_claim(range, owner, pair, epochs, recovery));
            }
        }

        let limits = limits.into_iter();
        limits
            .map(|exemption| Violation { exemption, ..wrong_view("slots", pair, recovery) })
            .collect()
    }
}

/// Returns `true` if an observer gives a subject exactly its own slots. This runs for every pair of
/// nodes, so it avoids building a second set of slots.
fn has_same_slots(pair: Observation<'_>, own_slots: &Slots) -> bool {
    let mut parts = own_slots.ranges().flat_map(|range| pair.view.map.parts(range));
    parts.all(|(_, owner)| owner == Some(pair.subject))
        && pair.view.slot_count(pair.subject) == pair.own_view.slot_count(pair.subject)
}

/// Returns the violation for an observer that is wrong about the role or the slots of a subject.
fn wrong_view(what: &str, pair: Observation<'_>, recovery: &Recovery<'_, RedisNode>) -> Violation {
    let [observer, subject] = [pair.observer, pair.subject].map(|id| recovery.node_list().name(id));
    Violation::new(format!("{observer} has a wrong view of the {what} of {subject}"), [])
}

impl Condition for ViewsConverge {
    const NAME: &'static str = VIEWS_CONVERGE.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        instability(recovery)
    }

    fn settling_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
        Times::of(recovery).gossip()
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.stale_views.delivered(delivery);
    }

    fn commanded(&mut self, node: NodeId, command: &Admin) {
        self.deletions.commanded(node, command);
        self.stale_views.commanded(node, command);
    }

    fn look(&mut self, look: &Step<'_>) {
        self.deletions.look(look);
        self.stale_views.look(look);
    }

    fn check_tables(
        recovery: &Recovery<'_, RedisNode>,
        strangers: &Strangers,
    ) -> Result<(), Violation> {
        strangers.check(recovery)
    }

    fn check(
        &self,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> Result<u64, Violation> {
        let views = views(recovery);
        let mut findings = Findings::default();

        for (&subject, node) in views.iter() {
            let own_view = node.conf();
            let slots = own_view.map.slots(subject);
            if !node.is_master() && slots.len() > 0 {
                let name = recovery.node_list().name(subject);
                let why = format!("{name} is a replica, but owns slots {slots}");
                return Err(Violation::new(why, []));
            }

            for (&observer, peer) in views.iter().filter(|(id, _)| own_view.knows(**id)) {
                let pair = Observation { observer, view: peer.conf(), subject, own_view };
                if !pair.view.knows(subject) || pair.view.master(subject) != node.master() {
                    return Err(wrong_view("role", pair, recovery));
                }
                if !has_same_slots(pair, &slots) {
                    findings.extend(self.wrong_slots(pair, &slots, recovery, epochs));
                }
            }
        }

        findings.result().map(|()| u64::from(views.len() > 1))
    }
}

/// Checks that masters have resolved all collisions of their configuration epochs.
#[derive(Debug, Default)]
pub(super) struct EpochsDiffer;

impl RecoveryInvariant<RedisNode> for EpochsDiffer {
    const NAME: &'static str = EPOCHS_DIFFER.name;

    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        instability(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let views = views(recovery);
        let mut masters = BTreeMap::new();
        for (id, node) in views.iter().filter(|(_, node)| node.is_master()) {
            let epoch = node.conf().config_epoch(*id);
            // `views-converge` demands a cause for two nodes that do not reach each other.
            let is_peer = |other: &NodeId| {
                reaches(node, *other, recovery)
                    && views.get(other).is_some_and(|view| reaches(view, *id, recovery))
            };
            if let Some(other) = masters.insert(epoch, *id).filter(is_peer) {
                let [one, two] = [other, *id].map(|id| recovery.node_list().name(id));
                return Err(Violation::new(
                    format!("{one} and {two} both have configuration epoch {epoch}"),
                    [],
                ));
            }
        }
        Ok(u64::from(masters.len() > 1))
    }
}

/// Checks that the nodes agree that a crashed master has failed.
#[derive(Debug, Default)]
pub(super) struct FailureDetected {
    watch: RecoveryWatch,
    clocks: Clocks,
    strangers: Strangers,
    exercised: u64,
}

impl Invariant<RedisNode> for FailureDetected {
    fn name(&self) -> &'static str {
        FAILURE_DETECTED.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::INCARNATIONS
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.clocks.delivered(delivery);
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &Admin) {
        self.strangers.commanded(at, node, command);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.strangers.look(look);
        self.clocks.look(look);
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let is_due = self
            .watch
            .judges(recovery, &|it| suspension(it).or_else(|| self.strangers.suspension(it)));
        if !is_due {
            return Ok(());
        }
        let result = self.check(recovery);
        self.exercised += result.as_ref().unwrap_or(&1);
        result.map(drop)
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

impl FailureDetected {
    /// Checks that every node has marked each crashed owner of slots FAIL. Returns 1 if any node
    /// had to mark one, and 0 otherwise.
    fn check(&self, recovery: &Recovery<'_, RedisNode>) -> Result<u64, Violation> {
        let views = views(recovery);
        let masters = count(views.values().filter(|node| node.is_master()));
        let mut has_marked_any = false;

        for (&id, node) in views.iter() {
            // A single master never gets the report from another master that FAIL needs.
            let needed = node.conf().majority().max(2);
            if masters < needed {
                continue;
            }
            has_marked_any |= !node.fail.is_empty();

            let mut owners = node.conf().map.parts(0..SLOTS).filter_map(|(_, owner)| owner);
            let unmarked = owners.find(|id| !recovery.is_up(*id) && !node.fail.contains_key(id));
            if let Some(owner) = unmarked {
                let [node, owner] = [id, owner].map(|id| recovery.node_list().name(id));
                let violation = Violation::new(format!("{node} has not marked {owner} FAIL"), []);

                let are_too_few = masters - self.masters_with_late_pings(recovery) < needed;
                return Err(violation.exempt_if(are_too_few, known_limits::LATE_PINGS.reason));
            }
        }
        Ok(u64::from(has_marked_any))
    }

    /// Returns how many masters can miss a failure because their clocks have jumped back.
    fn masters_with_late_pings(&self, recovery: &Recovery<'_, RedisNode>) -> u32 {
        let gossip_time = Times::of(recovery).gossip();
        count(views(recovery).iter().filter(|(id, node)| {
            node.is_master() && self.clocks.is_set_back(**id, gossip_time, recovery)
        }))
    }
}
