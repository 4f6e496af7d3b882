//! The selection of a replica, judged by the replies that have reached the Sentinel.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sim_engine::{
    Delivery, Duration, Effect, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look,
    Moment, NodeId, Reads, VecMap, Violation,
};

use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::invariants::{has_waited, own_config, slot};
use crate::redis::message::{INFOS, PING_REPLIES};
use crate::redis::roles::{Port, RedisRole, servers};
use crate::redis::sentinel::evidence::promotable::{LINK_DOWN_FACTOR, PONG_AGE};
use crate::redis::sentinel::evidence::replies::{Heard, Replies, Report};
use crate::redis::state::Subject;

pub(super) const REPLICA_SELECTION: InvariantInfo = InvariantInfo {
    name: "replica-selection",
    kind: InvariantKind::Safety,
    statement: "of the replicas that are up and recent, the one with the smallest replica-priority \
                is promoted, then the highest offset, then the smallest run ID",
    short: "the right replica is promoted",
};

/// How old the last `INFO` of a replica may be while the master is up, and while it is down
/// (`sentinelSelectSlave`).
const INFO_AGE: Duration = Duration::secs(30);
const INFO_AGE_DOWN: Duration = Duration::secs(5);

/// The promoted replica is the one that the documented rules name.
#[derive(Debug, Default)]
pub(super) struct SelectedReplicas {
    replies: Replies,
    views: Vec<View>,
    /// The connections that are certainly open: dialed to a running server, and closed by neither
    /// side since.
    open: BTreeSet<Connection>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Connection {
    dialer: NodeId,
    server: NodeId,
    port: Port,
}

/// What a Sentinel has published since it began to monitor its master.
#[derive(Clone, Debug, Default)]
struct View {
    /// The event at which it began, and the time by its clock.
    since: Option<(EventId, Instant)>,
    /// The instances in SDOWN, with the time of that opinion; `None` if the event has waited.
    down: VecMap<NodeId, Option<Instant>>,
}

/// The limits for the data of a replica at one selection.
#[derive(Clone, Copy, Debug)]
struct Limits {
    now: Instant,
    info_age: Duration,
    link_down: Duration,
}

impl Limits {
    fn accept(&self, report: &Report) -> bool {
        report.priority > 0
            && self.now.since(report.stamp.local) <= self.info_age
            && report.link_down_for <= self.link_down
    }
}

impl SelectedReplicas {
    fn note_connections(&mut self, look: &Look<'_, RedisNode>) {
        let node = look.node;
        if look.moment == Moment::Crash {
            self.open.retain(|open| open.dialer != node && open.server != node);
        }
        for released in look.released {
            match released.effect {
                Effect::Dial { to, port } if look.memory(to).is_some() => {
                    self.open.insert(Connection { dialer: node, server: to, port });
                }
                Effect::Close(link) => {
                    let (dialer, server) =
                        if link.is_dialed() { (node, link.peer) } else { (link.peer, node) };
                    self.open.remove(&Connection { dialer, server, port: link.port });
                }
                _ => {}
            }
        }
    }

    /// Returns `true` if both connections to the server are open.
    fn is_connected(&self, sentinel: NodeId, server: NodeId) -> bool {
        let is_open = |port| self.open.contains(&Connection { dialer: sentinel, server, port });
        is_open(Port::Commands) && is_open(Port::Subscription)
    }

    /// Returns the report of a replica that the Sentinel must take into account.
    fn candidate(&mut self, sentinel: NodeId, replica: NodeId, limits: Limits) -> Option<Report> {
        let Heard { pong, report, .. } = *self.replies.of(sentinel, replica);
        let (pong, report) = pong.zip(report)?;
        let view = slot(&mut self.views, sentinel);
        let (since, _) = view.since?;
        let is_current = pong.event > since && report.stamp.event > since;
        let is_up = !view.down.contains_key(&replica) && limits.now.since(pong.local) <= PONG_AGE;
        let is_eligible = is_current && is_up && limits.accept(&report);
        (is_eligible && self.is_connected(sentinel, replica)).then_some(report)
    }

    /// Returns the report of the selected replica if the Sentinel may promote it.
    fn permitted(&mut self, sentinel: NodeId, replica: NodeId, limits: Limits) -> Option<Report> {
        let Heard { pong, report, .. } = *self.replies.of(sentinel, replica);
        let view = slot(&mut self.views, sentinel);
        // An instance counts as available when the Sentinel begins to monitor it.
        let available = pong.map(|pong| pong.local).max(view.since.map(|(_, at)| at))?;
        let is_up = !view.down.contains_key(&replica) && limits.now.since(available) <= PONG_AGE;
        report.filter(|report| is_up && limits.accept(report))
    }

    fn limits(&mut self, look: &Look<'_, RedisNode>, master: NodeId) -> Limits {
        let now = look.machine(look.node).time_of_day;
        let master_down = slot(&mut self.views, look.node).down.get(&master).copied();
        let down_for = master_down.flatten().map(|since| now.since(since)).unwrap_or_default();
        Limits {
            now,
            info_age: if master_down.is_some() { INFO_AGE_DOWN } else { INFO_AGE },
            link_down: own_config(look).sentinel.down_after.times(LINK_DOWN_FACTOR) + down_for,
        }
    }

    /// Checks a report that no replica may be promoted. Known limits of `failed-master-replaced`
    /// rely on it.
    fn check_none(
        &mut self,
        look: &Look<'_, RedisNode>,
        event: EventId,
        master: NodeId,
    ) -> Result<(), Violation> {
        self.exercised += 1;
        let limits = self.limits(look, master);
        for replica in servers(look.node_list()).filter(|node| *node != master) {
            if let Some(report) = self.candidate(look.node, replica, limits) {
                let name = look.node_list().name(replica);
                let why = format!("no replica is promoted, although {name} may be");
                return Err(Violation::new(why, [report.stamp.event, event]));
            }
        }
        Ok(())
    }

    fn check(
        &mut self,
        look: &Look<'_, RedisNode>,
        event: EventId,
        of: Subject,
    ) -> Result<(), Violation> {
        self.exercised += 1;
        let sentinel = look.node;
        let limits = self.limits(look, of.master);
        let master_down = slot(&mut self.views, sentinel).down.get(&of.master).copied();
        // If the begin of SDOWN is unknown, it can be as early as the last reply of the master.
        let widest = if master_down == Some(None) {
            let pong = self.replies.of(sentinel, of.master).pong;
            let silent = limits.now.since(pong.map(|pong| pong.local).unwrap_or_default());
            Limits { link_down: limits.link_down + silent, ..limits }
        } else {
            limits
        };
        let name = |node| look.node_list().name(node);
        let Some(selected) = self.permitted(sentinel, of.node, widest) else {
            let why = format!("{} is promoted, but may not be", name(of.node));
            return Err(Violation::new(why, [event]));
        };
        for rival in servers(look.node_list()).filter(|node| *node != of.master) {
            let report = self.candidate(sentinel, rival, limits);
            if let Some(report) = report.filter(|report| rank(report) < rank(&selected)) {
                let why = format!("{} is promoted instead of {}", name(of.node), name(rival));
                return Err(Violation::new(why, [report.stamp.event, event]));
            }
        }
        Ok(())
    }
}

/// The replica with the smallest rank is promoted.
const fn rank(report: &Report) -> (u32, Reverse<u64>, u64) {
    (report.priority, Reverse(report.offset), report.run_id)
}

impl Invariant<RedisNode> for SelectedReplicas {
    fn name(&self) -> &'static str {
        REPLICA_SELECTION.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS).and(Reads::LINKS)
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        !matches!(role, RedisRole::Client(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(PING_REPLIES.and(INFOS))
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.replies.note(delivery);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            self.replies.forget(look.node);
        }
        for (event, fact) in look.facts() {
            let Fact::Sentinel(fact) = fact else { continue };
            let now = look.machine(look.node).time_of_day;
            let view = slot(&mut self.views, look.node);
            match fact {
                SentinelEvent::Monitor { .. }
                | SentinelEvent::SwitchMaster { .. }
                | SentinelEvent::About { name: "+reset-master", .. } => {
                    *view = View { since: Some((event, now)), down: VecMap::new() };
                }
                SentinelEvent::SubjectivelyDown { of, .. } => {
                    view.down.insert(of.node, (!has_waited(look, event)).then_some(now));
                }
                SentinelEvent::About { name: "-sdown" | "+slave", of } => {
                    view.down.remove(&of.node);
                }
                // After a wait for the disk, later replies have arrived.
                SentinelEvent::SelectedSlave { of, .. } if !has_waited(look, event) => {
                    self.check(look, event, *of)?;
                }
                SentinelEvent::NoGoodSlave { of, .. } if !has_waited(look, event) => {
                    self.check_none(look, event, of.node)?;
                }
                _ => {}
            }
        }
        // A tick selects before it connects again.
        self.note_connections(look);
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
