//! Whether a node serves commands: `clusterUpdateState`.

use sim_engine::Wait;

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

    fn assess(&self, cx: &Cx<'_>) -> Health {
        let conf = self.conf();
        let reachable = self.reachable_masters();
        // PFAIL counts here, because a minority cannot reach FAIL. The other side may replace its
        // masters, and their writes would be lost.
        if reachable < conf.majority() && !cx.mutant(MINORITY_SERVES) {
            return Health::Minority(reachable);
        }
        // PFAIL does not count here: one bad link must not stop this node.
        let has_failed = |node| {
            self.fail.contains_key(&node) || cx.mutant(PFAIL_UNCOVERS) && self.pfail.contains(&node)
        };
        if !cx.config().cluster.require_full_coverage {
            return Health::Good;
        }
        let gap = conf.map.parts(0..SLOTS).find(|(_, owner)| owner.is_none_or(has_failed));
        gap.map_or(Health::Good, |(slots, _)| Health::Uncovered(slots.start))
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

    pub(super) fn update_state(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.is_ok && self.health.is_some() {
            return;
        }
        let health = self.health.unwrap_or_else(|| self.assess(cx));
        self.health = Some(health);
        let now = cx.monotonic();
        let masters = self.conf().size;
        let is_master = self.is_master();
        // The delay lets a master learn that it was replaced before it accepts writes.
        if matches!(health, Health::Minority(_)) && masters > 0 && !cx.mutant(NO_REJOIN_DELAY) {
            self.rejoins_at = self.rejoins_at.max(now + cx.config().cluster.rejoin_delay());
        }
        let writable_at = self.start_ends_at.max(self.rejoins_at);
        let is_ok = health == Health::Good && (self.is_ok || !is_master || now >= writable_at);
        if std::mem::replace(&mut self.is_ok, is_ok) != is_ok {
            let fact = match health {
                Health::Good => {
                    let has_waited = is_master && now <= writable_at + waits::SLACK;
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
                        let voters =
                            self.conf().nodes().filter(|node| self.conf().has_slots(*node));
                        Some(lack_of_voters(voters.collect(), |id| !self.is_failing(id)))
                    });
                    ClusterFact::Minority { reachable, masters, is_master }
                }
            };
            fact.emit(out);
        }
    }
}
