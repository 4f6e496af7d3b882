//! Liveness properties that hold once the roles have settled.

use std::fmt::Debug;

use sim_engine::{
    Delivery, Duration, Excuse, Instant, Invariant, NodeId, Reads, Recovery, Violation,
};

use super::strangers::Strangers;
use crate::kit::time_bounds::excuse_any_loss;
use crate::kit::{RecoveryWatch, too_slow};
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Step, files, views};
use crate::redis::cluster::facts::ClusterFact::{ElectionWon, ReplicaMigration};
use crate::redis::cluster::known_limits;
use crate::redis::cluster::known_limits::borrowed_epochs::BorrowedEpochs;
use crate::redis::cluster::known_limits::reused_votes::ReusedVotes;
use crate::redis::cluster::node::Member;
use crate::redis::facts::Fact;
use crate::redis::roles::servers;
use crate::redis::{RedisConfig, RedisNode};

/// A condition on the end of a recovery. [`Settled`] turns it into an invariant.
pub(super) trait Condition: Debug + Default {
    const NAME: &'static str;

    /// Returns the reason why progress is not guaranteed, if there is one.
    fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String>;

    /// The time from a failover until the condition holds again.
    fn settling_time(recovery: &Recovery<'_, RedisNode>) -> Duration;

    fn delivered(&mut self, _delivery: &Delivery<'_, RedisNode>) {}

    fn commanded(&mut self, _node: NodeId, _command: &Admin) {}

    fn look(&mut self, _look: &Step<'_>) {}

    /// Returns why the condition can be false for a moment at the end of this recovery.
    fn disturbance(&self, _recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        None
    }

    /// Checks what does not depend on the roles, so that no failover excuses it.
    fn check_tables(_: &Recovery<'_, RedisNode>, _: &Strangers) -> Result<(), Violation> {
        Ok(())
    }

    /// Returns how often the condition applied.
    fn check(
        &self,
        recovery: &Recovery<'_, RedisNode>,
        epochs: &BorrowedEpochs,
    ) -> Result<u64, Violation>;
}

/// Checks a [`Condition`] at the end of each recovery. A failover that began too late to settle
/// excuses a failure, and a node that has won with old votes makes it a known limit.
#[derive(Debug, Default)]
pub(super) struct Settled<C> {
    condition: C,
    watch: RecoveryWatch,
    epochs: BorrowedEpochs,
    strangers: Strangers,
    /// The last failover or migration of a replica.
    changed_at: Option<Instant>,
    reused_votes: ReusedVotes,
    exercised: u64,
}

impl<C: Condition> Settled<C> {
    /// Votes can split any number of times, so no time limit covers the replacement of a node that
    /// stays down. Without such a node, a late change of roles is no excuse.
    fn late_change(&self, recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        servers(recovery.node_list()).find(|id| !recovery.is_up(*id))?;
        // The fact of a change waits until `nodes.conf` is on disk.
        let is_unsaved = |(id, node): (&NodeId, &&Member)| {
            node.master() != recovery.durable(*id).nodes.master(*id)
        };
        let is_changing = views(recovery).iter().any(is_unsaved);
        let changed_at = if is_changing { Some(recovery.at) } else { self.changed_at };
        let changed_at = changed_at.filter(|at| *at > recovery.window.since)?;
        let left = recovery.at.since(changed_at);
        too_slow("the last change of roles", C::settling_time(recovery), left)
    }
}

impl<C: Condition> Invariant<RedisNode> for Settled<C> {
    fn name(&self) -> &'static str {
        C::NAME
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.reused_votes.delivered(delivery);
        self.epochs.delivered(delivery);
        self.condition.delivered(delivery);
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &Admin) {
        self.strangers.commanded(at, node, command);
        self.condition.commanded(node, command);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        self.strangers.look(look);
        self.condition.look(look);

        for file in files(look) {
            self.reused_votes.note_file(look.node, file);
        }
        for (_, fact) in look.facts() {
            self.reused_votes.note_fact(look.node, fact);
            if matches!(fact, Fact::Cluster(ElectionWon { .. } | ReplicaMigration { .. })) {
                self.changed_at = Some(look.at);
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let is_due = self
            .watch
            .judges(recovery, &|it| C::suspension(it).or_else(|| self.strangers.suspension(it)));
        if !is_due {
            return Ok(());
        }
        C::check_tables(recovery, &self.strangers).inspect_err(|_| self.exercised += 1)?;
        excuse_any_loss(recovery);
        let result = self.condition.check(recovery, &self.epochs);
        if result.is_err()
            && let Some(why) =
                self.late_change(recovery).or_else(|| self.condition.disturbance(recovery))
        {
            recovery.excuse(Excuse::NoBound(why));
        }
        self.exercised += result.as_ref().unwrap_or(&1);
        match result {
            Err(violation) if self.reused_votes.has_old_winner(recovery) => {
                Err(Violation { exemption: Some(known_limits::VOTES_KEPT.reason), ..violation })
            }
            other => other.map(drop),
        }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
