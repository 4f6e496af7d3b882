//! After a recovery, all connections of a Sentinel work again.
//!
//! `monitoring-resumes` is suspended whenever `sentinels-agree` is. Otherwise it judges the last
//! `down-after` plus 20 s of a recovery. It skips these nodes, whose silence proves no defect:
//!
//! - A Sentinel is skipped if it is in TILT, or if its clock has ever been wrong. It is also
//!   skipped if it has started, answered a command, or added or replaced an instance in that time.
//! - An instance is skipped if 80 or more commands to it have no reply, because the pings stop
//!   at 100. If that instance is the master, the whole Sentinel is skipped.
//! - A server is skipped while a command pauses or blocks it.

use sim_engine::{
    Delivery, Duration, Instant, Invariant, InvariantInfo, InvariantKind, Look, NodeId, Reads,
    Recovery, Violation,
};

use super::adoption::Adoption;
use super::agreement;
use super::silence::BACKLOG_MIN;
use crate::kit::RecoveryWatch;
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::invariants::{config_of, server, slot};
use crate::redis::message::Message;
use crate::redis::roles::{RedisRole, sentinels};
use crate::redis::sentinel::evidence::pongs::Pongs;
use crate::redis::sentinel::evidence::sentinel;
use crate::redis::sentinel::{Monitored, Sentinel};
use crate::redis::state::{Reply, SubjectKind};

pub(super) const MONITORING_RESUMES: InvariantInfo = InvariantInfo {
    name: "monitoring-resumes",
    kind: InvariantKind::Liveness,
    statement: "after a recovery, a Sentinel whose clock has never been wrong receives replies and \
                its own hello messages from its servers, and replies from all other Sentinels of \
                its master; it applies a newer epoch, address or ID from a hello message",
    short: "Sentinels monitor all instances",
};

/// Twice the period of `INFO`, which is the longest one.
const SILENCE_MAX: Duration = Duration::secs(20);

/// Sentinels have many ways to each other, so they agree although some connections stay broken. The
/// next failure needs these connections.
#[derive(Debug, Default)]
pub(super) struct MonitoringResumes {
    watch: RecoveryWatch,
    pongs: Pongs,
    adoption: Adoption,
    /// By Sentinel and server.
    heard: Vec<Vec<Heard>>,
    exercised: u64,
}

/// When the last messages of a server have reached a Sentinel.
#[derive(Clone, Copy, Debug, Default)]
struct Heard {
    info: Instant,
    /// One of this Sentinel, which needs both connections.
    hello: Instant,
}

impl MonitoringResumes {
    fn heard(&mut self, sentinel: NodeId, server: NodeId) -> &mut Heard {
        slot(slot(&mut self.heard, sentinel), server)
    }

    /// Returns the Sentinel at a node if nothing excuses a silence since `since`.
    fn judged<'a>(
        &self,
        recovery: &Recovery<'a, RedisNode>,
        node: NodeId,
        since: Instant,
    ) -> Option<&'a Sentinel> {
        let own = sentinel(recovery.memory(node))?;
        // A clock that has gone back leaves times in the future, long after its fault.
        let has_true_times = !recovery.machine(node).had_clock_fault(Instant::default());
        let is_settled = self.pongs.renewed(node) < since && own.tilt_since.is_none();
        (has_true_times && is_settled && !has_backlog(own.master())).then_some(own)
    }

    /// Returns what is wrong with the connections of a Sentinel.
    fn defect(&mut self, recovery: &Recovery<'_, RedisNode>, node: NodeId) -> Option<String> {
        let limit = SILENCE_MAX + config_of(node, recovery).sentinel.down_after;
        let since = Instant::from_nanos(recovery.at.nanos().saturating_sub(limit.as_nanos()));
        let own = self.judged(recovery, node, since)?;
        let name = recovery.node_list().name(node);
        let clock = recovery.machine(node).time_of_day;
        self.exercised += 1;

        for instance in own.instances().filter(|it| !has_backlog(it)) {
            let other = recovery.node_list().name(instance.node);
            let pong = self.pongs.last(node, instance.node);
            let last = if instance.kind == SubjectKind::Sentinel {
                self.are_peers(recovery, own, instance.node, since).then_some(pong)
            } else {
                let Heard { info, hello } = *self.heard(node, instance.node);
                let is_free =
                    server(recovery.memory(instance.node)).is_some_and(|it| it.hold().is_none());
                is_free.then_some(pong.min(info).min(hello))
            };
            let Some(last) = last else { continue };
            if last < since {
                return Some(format!("{name} does not monitor {other} after the recovery"));
            }
            // A master is also down if it reports another role.
            let stays_down = instance.down_since.is_some_and(|at| clock.since(at) > limit);
            if stays_down && instance.kind != SubjectKind::Master {
                return Some(format!("{name} still considers {other} down, although it replies"));
            }
        }

        let is_unknown = |peer: &NodeId| own.peers().iter().all(|it| it.instance.node != *peer);
        let unknown = sentinels(recovery.node_list())
            .filter(is_unknown)
            .find(|peer| *peer != node && self.are_peers(recovery, own, *peer, since))?;
        let other = recovery.node_list().name(unknown);
        Some(format!("{name} does not monitor {other} after the recovery"))
    }

    /// Returns `true` if the hello messages of another Sentinel must have reached this one.
    fn are_peers(
        &self,
        recovery: &Recovery<'_, RedisNode>,
        own: &Sentinel,
        peer: NodeId,
        since: Instant,
    ) -> bool {
        let master = own.master().node;
        let relays = server(recovery.memory(master)).is_some_and(|it| it.hold().is_none());
        relays && self.judged(recovery, peer, since).is_some_and(|it| it.master().node == master)
    }
}

/// Such an instance gets no periodic commands (`sentinelSendPeriodicCommands`).
fn has_backlog(instance: &Monitored) -> bool {
    instance.link.pending() >= BACKLOG_MIN
}

impl Invariant<RedisNode> for MonitoringResumes {
    fn name(&self) -> &'static str {
        MONITORING_RESUMES.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Sentinel(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.pongs.note(delivery);
        self.adoption.note(delivery);
        match delivery.message {
            Message::Reply { reply: Reply::Info(_), .. } => {
                self.heard(delivery.to, delivery.from).info = delivery.at;
            }
            Message::Hello(hello) if hello.sentinel == delivery.to => {
                self.heard(delivery.to, delivery.from).hello = delivery.at;
            }
            _ => {}
        }
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        self.adoption.look(look);
        for (_, fact) in look.facts() {
            self.pongs.record(look, fact);
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        if !self.watch.judges(recovery, &agreement::suspension) {
            return Ok(());
        }
        self.adoption.check().inspect_err(|_| self.exercised += 1)?;
        let defect = sentinels(recovery.node_list()).find_map(|node| self.defect(recovery, node));
        defect.map_or(Ok(()), |why| Err(Violation::new(why, [recovery.event])))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
