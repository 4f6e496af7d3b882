//! The instances that a Sentinel monitors: their links, what `INFO` returned, and SDOWN.

use sim_engine::{Duration, Instant, NodeId, NodeList};

use super::link::{Link, number};
use crate::redis::Out;
use crate::redis::config::SentinelConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::roles::RedisRole;
use crate::redis::state::{Command, Hello, Refusal, Reply, Subject, SubjectKind};
use crate::redis::waits;

pub(super) const INFO_PERIOD: Duration = Duration::secs(10);
/// The period of `INFO` to replicas while something changes.
const INFO_PERIOD_URGENT: Duration = Duration::secs(1);

/// A master, a replica or another Sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitored {
    /// The instance.
    pub node: NodeId,
    /// Its kind, as this Sentinel expects it.
    pub kind: SubjectKind,
    /// The connections.
    pub link: Link,
    /// Since when the instance is down in the opinion of this Sentinel (SDOWN).
    pub down_since: Option<Instant>,
    /// When it was considered down the last time.
    pub(super) last_down: Option<Instant>,
    /// When a new run ID was noticed, until the next `PONG`.
    pub(super) rebooted_at: Option<Instant>,
    /// Since when it has replied `LOADING`.
    pub(super) loading_since: Option<Instant>,
    /// Whether it was sent `SCRIPT KILL` since it has been down.
    pub(super) is_kill_sent: bool,
    /// What `INFO` returned.
    pub info: Report,
}

/// The last reply to `INFO`, with the times at which it changed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Report {
    /// The time of the reply.
    pub at: Option<Instant>,
    /// The run ID.
    pub run_id: Option<u64>,
    /// Whether the instance is a master.
    pub is_master: bool,
    /// Since when it has had this role.
    pub role_since: Instant,
    /// The master of a replica.
    pub master: Option<NodeId>,
    /// Since when it has had this master.
    pub master_since: Instant,
    /// For how long the link to that master has been down; `None` if it is up, and 0 if it never
    /// was.
    pub link_down_for: Option<Duration>,
    /// Whether the replica has had no stream since it started or was a master.
    pub is_unsynchronized: bool,
    /// `replica_priority`.
    pub priority: u32,
    /// The replication offset.
    pub offset: u64,
}

/// What is the same for all instances in a tick.
#[derive(Debug)]
pub(super) struct Tick<'a> {
    pub(super) now: Instant,
    pub(super) config: &'a SentinelConfig,
    pub(super) node_list: &'a NodeList<RedisRole>,
    pub(super) master: NodeId,
    pub(super) hello: Hello,
    /// Whether replicas are to send `INFO` more often.
    pub(super) is_urgent: bool,
    /// Whether the Sentinel is in TILT, in which it trusts no elapsed time.
    pub(super) is_tilt: bool,
    /// The length of the TILT that ends with this tick.
    pub(super) ended_tilt: Option<Duration>,
    /// Whether the mutant `overlook-silence` is active.
    pub(super) overlooks_silence: bool,
}

impl Monitored {
    pub(super) fn new(node: NodeId, address: u32, kind: SubjectKind, now: Instant) -> Self {
        let info = Report {
            at: None,
            run_id: None,
            is_master: kind == SubjectKind::Master,
            role_since: now,
            master: None,
            master_since: now,
            link_down_for: None,
            is_unsynchronized: false,
            priority: 100,
            offset: 0,
        };
        let link = Link::new(node, address, kind != SubjectKind::Sentinel, now);
        Self {
            node,
            kind,
            link,
            down_since: None,
            last_down: None,
            rebooted_at: None,
            loading_since: None,
            is_kill_sent: false,
            info,
        }
    }

    /// Returns `true` if the Sentinel considers the instance down.
    pub const fn is_down(&self) -> bool {
        self.down_since.is_some()
    }

    /// Returns `true` if the instance was not considered down during this time.
    pub(super) fn was_up_for(&self, now: Instant, time: Duration) -> bool {
        self.last_down.is_none_or(|since| now.since(since) > time)
    }

    pub(super) const fn subject(&self, master: NodeId) -> Subject {
        Subject { kind: self.kind, node: self.node, master }
    }

    /// Does the periodic work for the instance.
    #[inline]
    pub(super) fn on_tick(&mut self, tick: &Tick<'_>, out: &mut Out) {
        let is_doubtful_master = self.kind == SubjectKind::Master
            && (!self.info.is_master || self.rebooted_at.is_some());
        if !self.link.is_idle(tick)
            || self.is_down()
            || is_doubtful_master
            || self.is_info_due(tick)
        {
            self.monitor(tick, out);
        }
    }

    /// Most ticks need none of this, so it stays out of line.
    #[inline(never)]
    fn monitor(&mut self, tick: &Tick<'_>, out: &mut Out) {
        let now = tick.now;
        let down_after = tick.config.down_after;
        self.link.reconnect(tick, out);
        self.link.send_periodic(tick, self.is_info_due(tick), out);
        if !tick.is_tilt {
            self.link.close_silent(now, down_after, out);
            self.check_down(tick, out);
        }
    }

    /// Processes the reply to a ping, and reports why a master that serves badly counts as up.
    pub(super) fn on_ping_reply(
        &mut self,
        now: Instant,
        down_after: Duration,
        reply: &Reply,
        out: &mut Out,
    ) {
        let is_master_up = self.kind == SubjectKind::Master && !self.is_down();
        let of = self.subject(self.node);
        let silent = tenths(self.link.silent_for(now));
        match reply {
            Reply::Pong => {
                (self.rebooted_at, self.loading_since) = (None, None);
                if is_master_up && silent.times(2) > down_after && silent < down_after {
                    out.emit(Fact::Sentinel(SentinelEvent::MasterSlow { of, silent, down_after }));
                }
            }
            Reply::Error(Refusal::Loading) if self.loading_since.is_none() => {
                self.loading_since = Some(now);
                if is_master_up {
                    out.emit(about("master-loading", of));
                }
            }
            Reply::Error(Refusal::Busy) if self.is_down() && !self.is_kill_sent => {
                self.is_kill_sent = true;
                self.link.send(number::SCRIPT_KILL, Command::ScriptKill, out);
            }
            _ => {}
        }
    }

    #[inline]
    fn is_info_due(&self, tick: &Tick<'_>) -> bool {
        let lacks_master =
            self.info.is_unsynchronized || self.info.link_down_for > Some(Duration::ZERO);
        let is_urgent = self.kind == SubjectKind::Slave && (tick.is_urgent || lacks_master);
        let period = if is_urgent { INFO_PERIOD_URGENT } else { INFO_PERIOD };
        let is_old = self.info.at.is_none_or(|at| tick.now.since(at) > period);
        self.kind != SubjectKind::Sentinel && is_old
    }

    /// Forms the opinion of this Sentinel: SDOWN.
    fn check_down(&mut self, tick: &Tick<'_>, out: &mut Out) {
        let now = tick.now;
        let down_after = tick.config.down_after;
        let silent =
            if tick.overlooks_silence { Duration::ZERO } else { self.link.silent_for(now) };
        // A master that has become a replica replies to pings, but accepts no writes
        // (`sentinelCheckSubjectivelyDown`).
        let has_wrong_role = self.kind == SubjectKind::Master
            && !self.info.is_master
            && now.since(self.info.role_since) > down_after + INFO_PERIOD.times(2);
        let limit = tick.config.master_reboot_down_after;
        let is_rebooting = self.kind == SubjectKind::Master
            && limit > Duration::ZERO
            && self.rebooted_at.is_some_and(|at| now.since(at) > limit);
        let of = self.subject(tick.master);
        if silent > down_after || has_wrong_role || is_rebooting {
            if self.down_since.is_none() {
                let (why, time) = match self.rebooted_at {
                    _ if silent > down_after => ("no valid reply", silent),
                    Some(at) if is_rebooting => ("no PONG", now.since(at)),
                    _ => ("role:slave", now.since(self.info.role_since)),
                };
                // At the end of TILT, that has held up the decision, and not the timeout.
                if self.kind == SubjectKind::Master && tick.ended_tilt.is_none() {
                    let length = time.max(self.link.unanswered_for(now));
                    let is_silent = silent > down_after || is_rebooting;
                    let wait = if is_silent { waits::for_master } else { waits::for_role };
                    out.explain_wait(|| Some(wait(tick.master, length, down_after)));
                }
                let silent = tenths(time);
                out.emit(Fact::Sentinel(SentinelEvent::SubjectivelyDown { of, why, silent }));
                if self.kind == SubjectKind::Master && self.link.awaits_first_attempt() {
                    out.emit(Fact::Sentinel(SentinelEvent::DownBeforePing { of, down_after }));
                }
                (self.down_since, self.last_down) = (Some(now), Some(now));
            }
        } else if self.down_since.take().is_some() {
            self.is_kill_sent = false;
            out.emit(about("-sdown", of));
        }
    }
}

/// The event `name` about an instance.
pub(super) const fn about(name: &'static str, of: Subject) -> Fact {
    Fact::Sentinel(SentinelEvent::About { name, of })
}

/// Rounds a time down to tenths of a second, for captions.
pub(super) fn tenths(time: Duration) -> Duration {
    Duration::millis(time.as_millis() / 100 * 100)
}
