//! The periodic work of replication, once a second.

use sim_engine::Duration;

use super::full_sync::new_id;
use super::replicas::seconds;
use super::{LinkState, Replica, Server};
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::mutants::{IGNORE_LAG, KEEP_ID, LAG_FROM_PING, REPLICA_PINGS};
use crate::redis::roles::Timer;
use crate::redis::state::{Entry, ReplicaState};
use crate::redis::{Cx, Out, waits};

const PERIOD: Duration = Duration::secs(1);

impl Server {
    /// Returns `true` while a script or the loading of data keeps the server from its timers.
    pub(in crate::redis) fn skips_periodic_work(&self) -> bool {
        self.is_busy || self.is_loading()
    }

    /// Does the work of each second: heartbeats, timeouts, snapshots and syncs (`replicationCron`,
    /// and parts of `serverCron`).
    pub(super) fn on_cron(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        out.set_timer(Timer::Cron, PERIOD);
        self.assert_consistent(cx);
        if self.skips_periodic_work() {
            // While it loads a snapshot, a replica shows that it is alive.
            if let Some(master) = self.master.as_ref()
                && self.is_loading()
            {
                out.transmit(master.link(), Message::Newline);
            }
            return;
        }

        self.check_master(cx, out);
        self.send_ack(out);
        self.ping_replicas(cx, out);

        self.check_replicas(cx, out);
        self.check_buffers(cx, out);
        self.free_backlog(cx, out);
        self.assert_limits_enforced(cx);

        self.abort_useless_save(out);
        if self.is_snapshot_due(cx) {
            self.begin_save(cx, out);
        }
        self.count_good_replicas(cx);

        self.delete_expired(cx, out);
        assert!(!self.keeps_expired(cx), "keys also expire without being read");
        self.continue_failover(cx, out);
        self.cron_loops += 1;

        self.save_if_due(cx, out);
        self.sync_append_only(cx, out);
        self.assert_log_is_timely(cx);
    }

    /// Appends a `PING` to the stream when it is due. A replica only relays those of its master,
    /// and during a handover the offset must stand still.
    fn ping_replicas(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if cx.mutant(REPLICA_PINGS) {
            // Bug: the offset of a replica runs ahead of its master's.
        } else if self.master.is_some() {
            return;
        }

        let period = seconds_of(cx.config().repl_ping_replica_period);
        let is_handing_over = self.failover.is_some() || self.is_paused_by_cluster;
        if !is_handing_over && self.cron_loops.is_multiple_of(period) && !self.replicas.is_empty() {
            self.append(cx, Entry::Ping, out);
            if cx.mutant(LAG_FROM_PING) {
                self.replicas.iter_mut().for_each(|replica| replica.acked_at = cx.local_now());
            }
        }
    }

    /// No replica and no backlog outlasts the limits of the settings.
    fn assert_limits_enforced(&self, cx: &Cx<'_>) {
        assert!(!self.is_busy && !self.is_loading(), "only a responsive server judges others");
        let now = cx.local_now();
        let timeout = seconds_of(cx.config().repl_timeout);
        for replica in &self.replicas {
            assert!(!replica.is_online() || replica.lag(now) <= timeout, "`repl-timeout` applies");
            self.assert_buffer_fits(cx, replica);
        }
        let ttl = cx.config().repl_backlog_ttl;
        assert!(
            self.master.is_some()
                || self.backlog.is_none()
                || ttl == Duration::ZERO
                || now.since(self.last_replica) <= ttl,
            "`repl-backlog-ttl` applies"
        );
    }

    /// Connects to the master again, or drops a link without data.
    fn check_master(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(master) = &self.master else { return };
        let silent_for = seconds(cx.local_now()).saturating_sub(seconds(master.heard_at));
        let has_timed_out = silent_for > seconds_of(cx.config().repl_timeout);
        if master.state == LinkState::Connect {
            self.connect(cx, out);
        } else if has_timed_out && master.received.is_none() {
            if master.is_up() {
                out.emit(Fact::MasterTimeout { master: master.node });
            } else {
                out.explain_wait(|| waits::lack_of_link(cx.config(), master.node));
            }
            self.drop_master(cx, out);
        }
    }

    /// Drops replicas without acknowledgements. Those that wait for a snapshot get a sign of life.
    fn check_replicas(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let now = cx.local_now();
        let timeout = seconds_of(cx.config().repl_timeout);
        let is_silent = |it: &Replica| it.is_online() && it.lag(now) > timeout;
        for replica in &self.replicas {
            if matches!(replica.state, ReplicaState::WaitBgsave | ReplicaState::SendBulk(_)) {
                out.transmit(replica.link(), Message::Newline);
            } else if is_silent(replica) {
                out.emit(Fact::ReplicaTimeout { replica: replica.node });
            }
        }
        self.drop_replicas(cx, out, is_silent);
    }

    /// A master without replicas frees its backlog after some time. Its later writes are in no
    /// stream, so it needs a new ID: replicas of the old one could not notice that they lack them.
    fn free_backlog(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let now = cx.local_now();
        let ttl = cx.config().repl_backlog_ttl;
        if !self.replicas.is_empty() {
            self.last_replica = now;
        }
        let is_due = ttl > Duration::ZERO && now.since(self.last_replica) > ttl;
        if is_due && self.master.is_none() && self.backlog.take().is_some() {
            let replid = if cx.mutant(KEEP_ID) { self.position.id } else { new_id(cx) };
            let before = self.position;
            self.position.id = replid;
            self.earlier = None;
            let replid2 = None;
            let second_offset = None;
            let cause = "no-replicas";
            out.emit(Fact::IdChange { replid, replid2, second_offset, cause, before });
        }
    }

    /// Counts the replicas whose last acknowledgement is at most `min-replicas-max-lag` old
    /// (`refreshGoodSlavesCount`).
    ///
    /// With fewer than `min-replicas-to-write`, `admission` refuses writes, which limits what an
    /// isolated master loses. It uses the stored number, which is up to a second old.
    pub(super) fn count_good_replicas(&mut self, cx: &Cx<'_>) {
        let now = cx.local_now();
        let lag_max = seconds_of(cx.config().min_replicas_max_lag);

        let online = self.replicas.iter().filter(|replica| replica.is_online());
        let good = if cx.mutant(IGNORE_LAG) {
            online.count()
        } else {
            online.filter(|replica| replica.lag(now) <= lag_max).count()
        };
        self.good_replicas = u32::try_from(good).unwrap_or(u32::MAX);
    }
}

const fn seconds_of(length: Duration) -> u64 {
    length.as_nanos() / 1_000_000_000
}
