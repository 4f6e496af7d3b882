//! Whether a node serves commands: `clusterUpdateState`.

use sim_engine::{Instant, NodeId, Wait};

use super::start::WRITABLE_DELAY;
use super::{Member, count};
use crate::kit::lack_of_voters;
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::mutants::{MINORITY_SERVES, NO_REJOIN_DELAY, PFAIL_UNCOVERS};
use crate::redis::obstacles::Obstacle;
use crate::redis::state::cluster::SLOTS;
use crate::redis::{Cx, Out, waits};

/// The condition of the cluster in the view of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::redis::cluster) enum Health {
    Good,
    /// This slot has no owner, or a failed one.
    Uncovered(u16),
    /// Only this number of masters is reachable.
    Minority(u32),
}

impl Member {
    /// The number of masters with slots that have neither PFAIL nor FAIL.
    pub(super) fn reachable_masters(&self) -> u32 {
        let failing = self.pfail.iter().chain(self.fail.keys());
        self.conf().size - count(failing.filter(|node| self.conf().has_slots(**node)))
    }

    /// Checks the two conditions for serving commands: this node reaches a majority of the masters,
    /// and each slot has a master that has not failed (`clusterUpdateState`).
    fn assess(&self, cx: &Cx<'_>) -> Health {
        let conf = self.conf();

        // The other side of a partition may replace the masters of a minority, whose writes would
        // be lost. PFAIL counts as unreachable, because a minority cannot reach FAIL.
        let reachable = self.reachable_masters();
        if cx.mutant(MINORITY_SERVES) {
            // Bug: an isolated master keeps accepting writes.
        } else if reachable < conf.majority() {
            return Health::Minority(reachable);
        }

        if !cx.config().cluster.require_full_coverage {
            return Health::Good;
        }

        for (slots, owner) in conf.map.parts(0..SLOTS) {
            if owner.is_none_or(|owner| self.has_failed_as_owner(cx, owner)) {
                return Health::Uncovered(slots.start);
            }
        }
        Health::Good
    }

    /// Returns `true` if the slots of `owner` count as uncovered. PFAIL is not enough for that: one
    /// bad link must not stop this node.
    fn has_failed_as_owner(&self, cx: &Cx<'_>, owner: NodeId) -> bool {
        if cx.mutant(PFAIL_UNCOVERS) {
            return self.is_failing(owner);
        }
        self.fail.contains_key(&owner)
    }

    pub(super) fn assert_health_is_current(&self, cx: &Cx<'_>) {
        // A change of the settings does not renew it.
        if self.server.own_config.is_some() {
            return;
        }
        let is_current = self.health.is_none_or(|health| health == self.assess(cx));
        assert!(is_current, "each change of slots or flags renews the health");
    }

    fn wait_until_writable(&self, cx: &Cx<'_>) -> Wait {
        if self.rejoins_at > self.start_ends_at {
            waits::for_rejoin(cx.config())
        } else {
            waits::for_start(WRITABLE_DELAY)
        }
    }

    /// Sets `cluster_state` at the end of a step. A node stops serving at once, but a master
    /// resumes only after a delay, in which it can learn that it was replaced.
    pub(super) fn update_state(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.is_ok && self.health.is_some() {
            return;
        }
        let health = self.health.unwrap_or_else(|| self.assess(cx));
        self.health = Some(health);

        let now = cx.monotonic();
        if cx.mutant(NO_REJOIN_DELAY) {
            // Bug: a master accepts writes as soon as it reaches a majority again.
        } else if matches!(health, Health::Minority(_)) && self.conf().size > 0 {
            self.rejoins_at = self.rejoins_at.max(now + cx.config().cluster.rejoin_delay());
        }

        let must_wait = !self.is_ok && self.is_master() && now < self.writable_at();
        let is_ok = health == Health::Good && !must_wait;
        if is_ok != self.is_ok {
            self.is_ok = is_ok;
            self.report_state(cx, health, out);
        }
    }

    /// The end of the delays of a master: after its start, and after a time in a minority.
    fn writable_at(&self) -> Instant {
        self.start_ends_at.max(self.rejoins_at)
    }

    /// Reports a change of `cluster_state`, with its cause.
    fn report_state(&self, cx: &Cx<'_>, health: Health, out: &mut Out) {
        let is_master = self.is_master();
        let fact = match health {
            Health::Good => {
                let has_waited = is_master && cx.monotonic() <= self.writable_at() + waits::SLACK;
                out.explain_wait(|| has_waited.then(|| self.wait_until_writable(cx)));
                ClusterFact::ClusterStateOk
            }
            Health::Uncovered(slot) => {
                out.explain(|| Obstacle::Uncovered.meaning(cx.config()));
                out.explain_wait(|| {
                    let owner = self.conf().map.owner(slot)?;
                    let shard = [owner].into_iter().chain(self.replicas_of(owner));
                    Some(waits::lack_of_master(slot.into(), shard.collect()))
                });
                ClusterFact::Uncovered { slot: slot.into(), is_master }
            }
            Health::Minority(reachable) => {
                out.explain(|| Obstacle::Minority.meaning(cx.config()));
                out.explain_wait(|| {
                    let voters = self.conf().nodes().filter(|node| self.conf().has_slots(*node));
                    Some(lack_of_voters(voters.collect(), |id| !self.is_failing(id)))
                });
                ClusterFact::Minority { reachable, masters: self.conf().size, is_master }
            }
        };
        fact.emit(out);
    }
}
