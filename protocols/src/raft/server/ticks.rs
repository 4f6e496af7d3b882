//! Election timeouts: a timer, or whole ticks as in etcd (`tickElection` and `tickHeartbeat`).
//!
//! A paused process misses its ticks: its counters continue where they stopped.

use sim_engine::Duration;

use super::{Cx, Out, Role, Server};
use crate::raft::config::Profile;
use crate::raft::mutants::{CANDIDATE_GIVES_UP, SAME_TIMEOUTS};
use crate::raft::roles::Alarm;

/// Minimum number of ticks until the first election timeout. etcd advances its election clock when
/// it has contacted its peers, one or two ticks after the start.
const TICKS_LEFT_AT_START: u64 = 3;

/// Returns true if timeouts are whole ticks.
pub(super) fn are_counted(cx: &Cx<'_>) -> bool {
    cx.config().tick > Duration::ZERO
}

/// The number of ticks in a duration, at least one.
fn ticks(cx: &Cx<'_>, length: Duration) -> u64 {
    (length.as_nanos() / cx.config().tick.as_nanos().max(1)).max(1)
}

impl Server {
    /// Draws a new election timeout if timeouts are whole ticks.
    pub(super) fn draw_timeout(&mut self, cx: &mut Cx<'_>) {
        let span = cx.config().election_timeout;
        let tick = cx.config().tick;
        if tick > Duration::ZERO {
            // Different timeouts let one server win before the others become candidates (§5.2).
            let ticks = (span.max.as_nanos() - span.min.as_nanos()) / tick.as_nanos() + 1;
            let drawn = if cx.mutant(SAME_TIMEOUTS) { 0 } else { cx.choose(ticks) };
            self.timeout = span.min + tick.times(drawn);
        }
    }

    /// Notes contact with a leader, or a granted vote, and restarts the election timeout.
    pub(super) fn reset_election_timer(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.last_contact = cx.monotonic();
        self.restart_election_timer(cx, out);
    }

    /// Restarts the election timeout, with a random length. One server then usually times out
    /// first, and wins before the others become candidates (§5.2).
    pub(super) fn restart_election_timer(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // etcd counts ticks up to the timeout that `draw_timeout` has chosen.
        if are_counted(cx) {
            self.election_elapsed = 0;
            return;
        }

        let range = cx.config().election_timeout;
        if cx.mutant(SAME_TIMEOUTS) {
            return out.set_timer(Alarm::Election, range.min);
        }

        // The engine draws the length from the range.
        out.set_timer(Alarm::Election, range);
    }

    /// Starts the ticks. The first one comes after a random part of a tick, as servers do not start
    /// at the same time.
    pub(super) fn start_ticks(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        assert!(self.timeout >= cx.config().election_timeout.min, "the first timeout is drawn");
        out.set_timer_between(Alarm::Tick, Duration::nanos(1), cx.config().tick);
        if cx.config().profile == Profile::Etcd {
            self.election_elapsed =
                ticks(cx, cx.config().election_timeout.min).saturating_sub(TICKS_LEFT_AT_START);
        }
    }

    pub(super) fn on_tick(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        // A scenario can fire this timer without the setting, and it would then repeat at once.
        if !are_counted(cx) {
            return;
        }
        out.set_timer(Alarm::Tick, cx.config().tick);
        if self.misses_tick(cx) {
            return;
        }
        self.election_elapsed += 1;
        let is_stuck = matches!(self.role, Role::Candidate(_)) && cx.mutant(CANDIDATE_GIVES_UP);
        if matches!(self.role, Role::Leader(_)) {
            self.on_leader_tick(cx, out);
        } else if self.election_elapsed >= ticks(cx, self.timeout) && !is_stuck {
            out.explain_wait(|| Some(self.election_wait(cx).lasting(self.timeout)));
            self.election_elapsed = 0;
            self.on_election_timeout(cx, out);
        }
    }

    fn on_leader_tick(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.heartbeat_elapsed += 1;
        if self.election_elapsed >= ticks(cx, cx.config().election_timeout.min) {
            self.election_elapsed = 0;
            if cx.config().check_quorum {
                self.on_check_quorum(cx, out);
            }
            self.on_transfer_timeout(out);
        }
        if self.heartbeat_elapsed >= ticks(cx, cx.config().heartbeat_interval) {
            self.heartbeat_elapsed = 0;
            self.on_heartbeat_timeout(cx, out);
        }
    }

    pub(super) fn assert_ticks(&self, cx: &Cx<'_>) {
        if are_counted(cx) && matches!(self.role, Role::Leader(_)) {
            let heartbeat = ticks(cx, cx.config().heartbeat_interval);
            assert!(self.heartbeat_elapsed < heartbeat, "no heartbeat is overdue");
            let check = ticks(cx, cx.config().election_timeout.min);
            assert!(self.election_elapsed < check, "no check of the quorum is overdue");
        }
    }

    /// The remaining ticks of the leader's lease, in which the server ignores candidates.
    pub(super) fn lease_ticks(&self, cx: &Cx<'_>) -> u64 {
        ticks(cx, cx.config().election_timeout.min).saturating_sub(self.election_elapsed)
    }
}
