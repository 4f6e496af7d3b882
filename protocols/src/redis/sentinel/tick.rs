//! The periodic work, 10 to 19 times a second. All decisions are made here.

use sim_engine::{Duration, Instant};

use super::Sentinel;
use super::failover::Phase;
use super::instance::{Tick, tenths};
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::Timer;
use crate::redis::sentinel::mutants::{
    ENDLESS_TILT, FORGET_DOWN_SENTINELS, IGNORE_TILT, OVERLOOK_SILENCE, SAME_RANDOM_NUMBERS,
};
use crate::redis::{Cx, Out, waits};

/// The time between two ticks from which on a Sentinel does not trust its clock.
const TILT_TRIGGER: Duration = Duration::secs(2);
/// For how long it decides nothing then.
const TILT_PERIOD: Duration = Duration::secs(30);

impl Sentinel {
    pub(super) fn on_tick(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let now = cx.local_now();
        // Once a second is enough, and cheap.
        if now.nanos() / 1_000_000_000 != self.last_tick.nanos() / 1_000_000_000 {
            self.assert_consistent(cx);
        }
        let ended_tilt = self.check_clock(cx, now, out);
        out.explain_wait(|| ended_tilt.map(waits::for_end_of_tilt));
        let mut tick = Tick {
            now,
            config: &cx.config().sentinel,
            node_list: cx.node_list(),
            master: self.master.node,
            hello: self.hello(cx),
            is_urgent: false,
            is_tilt: self.tilt_since.is_some(),
            ended_tilt,
            overlooks_silence: cx.mutant(OVERLOOK_SILENCE),
        };
        // Pings and `INFO` continue during TILT, so their results are recent when it ends.
        self.master.on_tick(&tick, out);
        if !tick.is_tilt {
            self.decide(cx, now, out);
        }
        // The selection needs recent offsets, and only `INFO` shows the progress of a failover
        // (`sentinelSendPeriodicCommands`).
        tick.is_urgent = self.is_odown || self.failover.phase != Phase::None;
        for replica in &mut self.replicas {
            replica.instance.on_tick(&tick, out);
        }
        for peer in &mut self.sentinels {
            peer.instance.on_tick(&tick, out);
        }
        if cx.mutant(FORGET_DOWN_SENTINELS) {
            self.sentinels.retain(|peer| !peer.instance.is_down());
        }
        // The switch replaces all instances of servers, so it follows their periodic work
        // (`sentinelHandleDictOfRedisInstances`).
        if self.failover.phase == Phase::UpdateConfig {
            assert!(self.failover.is_announced, "a failover ends only after its promotion");
            let promoted = self.failover.promoted.unwrap_or(self.master.node);
            self.switch_master(cx, promoted, self.address_of(promoted), out);
        }
        out.set_timer(Timer::Tick, period(cx));
    }

    /// Updates ODOWN, starts or continues a failover, and queries the other Sentinels
    /// (`sentinelHandleRedisInstance`).
    fn decide(&mut self, cx: &mut Cx<'_>, now: Instant, out: &mut Out) {
        assert!(self.tilt_since.is_none(), "nothing is decided during TILT");
        self.check_odown(cx, out);

        let is_due = self.is_failover_due(cx, now);
        if is_due {
            self.start_failover(cx, false, out);
        }

        // Requests leave the process after the tick, when the own vote is on disk.
        self.continue_failover(cx, now, out);
        self.ask_sentinels(cx, is_due, out);
    }

    /// Enters or leaves the mode TILT. Returns its length if it ends.
    fn check_clock(&mut self, cx: &Cx<'_>, now: Instant, out: &mut Out) -> Option<Duration> {
        let gap = now.since(self.last_tick);
        // After a pause of the process or a clock jump, instances can seem silent although they
        // have replied (`sentinelCheckTiltCondition`).
        let is_wrong = now < self.last_tick || gap > TILT_TRIGGER;
        self.last_tick = now;
        if is_wrong && !cx.mutant(IGNORE_TILT) {
            self.tilt_since = Some(now);
            self.tilt_began.get_or_insert_with(|| cx.monotonic());
            let jump = if gap > TILT_TRIGGER {
                tenths(gap).to_string()
            } else {
                "a negative time".to_owned()
            };
            out.emit(Fact::Sentinel(SentinelEvent::TiltEntered { jump }));
        } else if self.tilt_since.is_some_and(|since| now.since(since) >= TILT_PERIOD)
            && !cx.mutant(ENDLESS_TILT)
        {
            self.tilt_since = None;
            out.emit(Fact::Sentinel(SentinelEvent::TiltExited));
            return self.tilt_began.take().map(|began| cx.monotonic().since(began));
        }
        None
    }
}

/// The time until the next tick. It changes, so that Sentinels do not act at the same time.
fn period(cx: &mut Cx<'_>) -> Duration {
    if cx.mutant(SAME_RANDOM_NUMBERS) {
        let common = Duration::millis(100).as_nanos();
        return Duration::nanos(common - cx.local_now().nanos() % common);
    }
    Duration::millis(1000 / (10 + cx.choose(10)))
}
