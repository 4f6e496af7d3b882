//! Replies to `INFO`: replicas are discovered, promotions noticed, and wrong roles corrected.

use sim_engine::{Duration, Instant, NodeId};

use super::failover::Phase;
use super::instance::{INFO_PERIOD, Monitored, about, tenths};
use super::mutants::{CONVERT_EARLY, IGNORE_OFFSET, IGNORE_REPLICAS};
use super::{Reconfiguration, Sentinel};
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::state::{Info, SubjectKind};
use crate::redis::{Cx, Out};

/// For how long a replica must report a wrong role before it is corrected. Within this time hello
/// messages arrive that would explain the role.
pub(super) const CONVERT_DELAY: Duration = Duration::secs(8);

impl Sentinel {
    /// Handles a reply to `INFO`: discovers the replicas of the master, and checks the role and
    /// the master of a replica (`sentinelRefreshInstanceInfo`).
    pub(super) fn on_info(&mut self, cx: &mut Cx<'_>, from: NodeId, info: &Info, out: &mut Out) {
        let now = cx.local_now();
        if from == self.master.node {
            // The list only grows: a replica that the master omits may be down and return.
            for replica in &info.replicas {
                let is_known = |known: &Monitored| {
                    known.node == replica.node && known.link.address >= replica.address
                };
                if cx.mutant(IGNORE_REPLICAS) {
                    // Bug: no replica is discovered.
                } else if !self.instances().any(is_known) {
                    self.add_replica(cx, replica, out);
                    self.save(out);
                }
            }
        }
        self.note(cx, from, info, out);

        // Corrections depend on elapsed times, which are unreliable during TILT.
        if self.tilt_since.is_some() || from == self.master.node {
            return;
        }

        match &info.master {
            None => self.on_second_master(cx, from, now, out),
            Some(master) => {
                self.check_master(cx, from, master.node, out);
                self.follow_reconfiguration(from, master.node, master.down_for.is_none(), out);
            }
        }
    }

    /// Notes the reply, and reports what changed.
    fn note(&mut self, cx: &Cx<'_>, from: NodeId, info: &Info, out: &mut Out) {
        let now = cx.local_now();
        let master = self.master.node;
        let down_after = cx.config().sentinel.down_after;
        let Some(instance) = self.instance_mut(from) else { return };
        let of = instance.subject(master);
        let report = &mut instance.info;
        let last_info = report.at.replace(now);
        if report.run_id.replace(info.run_id).is_some_and(|known| known != info.run_id) {
            instance.rebooted_at = Some(now);
            let was_down = instance.last_down.is_some_and(|down| Some(down) >= last_info);
            out.emit(Fact::Sentinel(SentinelEvent::Reboot { of, was_down, down_after }));
        }
        let is_master = info.master.is_none();
        if is_master != report.is_master {
            (report.is_master, report.role_since) = (is_master, now);
            let is_expected = is_master == (instance.kind == SubjectKind::Master);
            let role = if is_master { "master" } else { "slave" };
            out.emit(Fact::Sentinel(SentinelEvent::RoleChange { now, of, is_expected, role }));
        }
        let follows = info.master.map(|master| master.node);
        if follows != report.master {
            (report.master, report.master_since) = (follows, now);
        }
        report.is_unsynchronized = info.master.is_some_and(|master| !master.had_stream);
        report.link_down_for = info.master.and_then(|master| master.reported_down_time());
        // A master reports neither, so the earlier values remain.
        if let Some(master) = info.master {
            report.priority = info.priority;
            report.offset = master.offset;
        }
        if cx.mutant(IGNORE_OFFSET) {
            report.offset = 0;
        }
    }

    /// Returns `true` if the master reports its role and is up, so that others can be corrected.
    fn is_master_sane(&self, now: Instant) -> bool {
        let info = &self.master.info;
        let is_recent = info.at.is_some_and(|at| now.since(at) < INFO_PERIOD.times(2));
        // If the master seems to have failed, the own configuration may be the outdated one
        // (`sentinelMasterLooksSane`).
        info.is_master && is_recent && !self.master.is_down() && !self.is_odown
    }

    /// Handles a server that is listed as a replica, but reports the role of a master. Unless this
    /// Sentinel has promoted it, it is demoted after a delay (`sentinelRefreshInstanceInfo`).
    ///
    /// Usually it is an old master that has returned. The writes that it accepts will be lost.
    fn on_second_master(&mut self, cx: &mut Cx<'_>, node: NodeId, now: Instant, out: &mut Out) {
        let master = self.master.node;
        assert_ne!(node, master, "the monitored master is never converted");

        if self.failover.promoted == Some(node) {
            if self.failover.phase == Phase::WaitPromotion {
                self.on_promoted(cx, node, now, out);
            }
            return;
        }

        let Some(delay) = self.delay_of_demotion(cx, now) else { return };
        let Some(instance) = self.instance_mut(node) else { return };
        let time_as_master = now.since(instance.info.role_since);
        if !instance.was_up_for(now, delay) || time_as_master <= delay {
            return;
        }

        let of = instance.subject(master);
        let is_sent = self.send_replica_of(node, Some(master), out);
        if is_sent {
            let wrong = tenths(time_as_master);
            out.emit(Fact::Sentinel(SentinelEvent::ConvertToSlave { now, of, master, wrong }));
        }
    }

    /// Returns how long a second master is left alone; `None` while the own master is unhealthy.
    ///
    /// Another leader may have promoted it, and a demotion would undo that failover. The hello
    /// message of that leader must have had time to arrive.
    fn delay_of_demotion(&self, cx: &Cx<'_>, now: Instant) -> Option<Duration> {
        if cx.mutant(CONVERT_EARLY) {
            return Some(Duration::ZERO);
        }
        if self.is_master_sane(now) { Some(CONVERT_DELAY) } else { None }
    }

    /// Corrects a replica that has followed another master for a long time.
    fn check_master(&mut self, cx: &Cx<'_>, node: NodeId, follows: NodeId, out: &mut Out) {
        let now = cx.local_now();
        let master = self.master.node;
        // The delay is that of a whole failover: its leader may be moving the replicas one by one.
        let delay = cx.config().sentinel.failover_timeout;
        if follows == master || !self.is_master_sane(now) {
            return;
        }
        let Some(instance) = self.instance_mut(node) else { return };
        let is_due =
            instance.was_up_for(now, delay) && now.since(instance.info.master_since) > delay;
        let of = instance.subject(master);
        if is_due && self.send_replica_of(node, Some(master), out) {
            out.emit(about("+fix-slave-config", of));
        }
    }

    /// Notes that a replica follows the new master of a failover.
    fn follow_reconfiguration(
        &mut self,
        node: NodeId,
        follows: NodeId,
        is_link_up: bool,
        out: &mut Out,
    ) {
        let master = self.master.node;
        let promoted = self.failover.promoted;
        let Some(replica) = self.replicas.iter_mut().find(|it| it.instance.node == node) else {
            return;
        };
        let of = replica.instance.subject(master);
        let progress = &mut replica.reconfiguration;
        if matches!(progress, Reconfiguration::Sent(_)) && promoted == Some(follows) {
            *progress = Reconfiguration::InProgress;
            out.emit(about("+slave-reconf-inprog", of));
        }
        if *progress == Reconfiguration::InProgress && is_link_up {
            *progress = Reconfiguration::Done;
            out.emit(about("+slave-reconf-done", of));
        }
    }
}
