//! A waiting client gets a lock that no client holds.

use std::collections::BTreeSet;

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Phase, Reads, VecMap,
    Violation, Window,
};

use super::orphans::Orphans;
use super::replies::can_stay;
use super::timing::{Leaders, NO_LEADER, Timing, expiry_time, suspension};
use super::turns::Turns;
use super::{Delivery, Look, Recovery, server};
use crate::kit::time_bounds::excuse_any_loss;
use crate::kit::{RecoveryWatch, liveness, too_slow};
use crate::locks::LockNode;
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;

pub(super) const INFO: InvariantInfo = liveness(
    "lock-liveness",
    "a waiting client gets a free lock",
    "after faults end and abandoned locks expire, clients wait for at most a few attempts while \
     none holds the lock",
);

#[derive(Debug, Default)]
pub(super) struct LockLiveness {
    watch: RecoveryWatch,
    waiting: VecMap<NodeId, EventId>,
    holders: BTreeSet<NodeId>,
    /// Whether a client has ever requested the lock.
    is_used: bool,
    /// Whether the servers were without a common leader at the last fact.
    is_changing: bool,
    /// The time from which no earlier fault explains a wait.
    due: Instant,
    /// The longest tolerated wait after that time.
    tolerated: Duration,
    stall: Option<Stall>,
    /// The longest wait after `due` without a known limit, and the longest one with such a limit.
    longest: Option<Wait>,
    longest_exempt: Option<Wait>,
    orphans: Orphans,
    leaders: Leaders,
    turns: Turns,
    exercised: u64,
}

/// A time in which clients wait without a holder.
#[derive(Clone, Copy, Debug)]
struct Stall {
    since: Instant,
    limit: Option<&'static str>,
}

/// The wait of one client during a stall.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Wait {
    /// The part after `due`.
    overdue: Duration,
    length: Duration,
    client: NodeId,
    request: EventId,
    limit: Option<&'static str>,
}

impl LockLiveness {
    fn measure<'a>(
        &mut self,
        now: Instant,
        config: &LockConfig,
        mut memories: impl Iterator<Item = Option<&'a LockNode>>,
    ) {
        let Some(stall) = &mut self.stall else { return };
        let Some((&client, &request)) = self.waiting.iter().next() else { return };
        let overdue = now.since(stall.since.max(self.due));
        // While a reply travels, any new key or znode looks like an orphan.
        if overdue <= self.tolerated || stall.limit.is_none() {
            stall.limit = memories.find_map(|memory| self.orphans.limit(server(memory)?, config));
        }
        let length = now.since(stall.since);
        let wait = Wait { overdue, length, client, request, limit: stall.limit };
        let longest =
            if wait.limit.is_some() { &mut self.longest_exempt } else { &mut self.longest };
        *longest = Some(wait).max(*longest);
    }

    /// A wait that shows that the system has not recovered yet, although it may still do so.
    fn lasting_wait(&self, recovery: &Recovery<'_>) -> Option<Wait> {
        let Stall { since, limit } = self.stall?;
        let (&client, &request) = self.waiting.iter().next()?;
        let length = recovery.at.since(since);
        let is_lasting =
            since <= recovery.window.since || length > Timing::of(recovery).usual_wait();
        is_lasting.then_some(Wait { overdue: Duration::ZERO, length, client, request, limit })
    }

    fn begin(&mut self, recovery: &Recovery<'_>) {
        let wait = if self.is_used { expiry_time(recovery.config()) } else { Duration::ZERO };
        // A key from the time of a clock that was ahead expires later.
        let ids = recovery.node_list().ids();
        let expiries = ids.filter_map(|id| server(recovery.memory(id))?.lock()?.1);
        self.due = expiries.fold(recovery.at + wait, Instant::max);
        self.tolerated = Timing::of(recovery).wait_limit();
        self.longest = None;
        self.longest_exempt = None;
        self.stall = self.stall.map(|stall| Stall { limit: None, ..stall });
    }
}

impl Invariant<LockNode> for LockLiveness {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, config: &LockConfig) -> Reads {
        let requests = if can_stay(config) { Reads::MESSAGES } else { Reads::NOTHING };
        Reads::FACTS.and(Reads::INCARNATIONS).and(requests)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_>) {
        self.orphans.note_delivery(delivery);
        self.leaders.note_delivery(delivery);
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        let memories = || look.node_list().ids().map(|id| (id, look.memory(id)));
        let is_changing = self.leaders.is_changing(look.config().design, memories());
        if std::mem::replace(&mut self.is_changing, is_changing) {
            self.due = self.due.max(look.at + expiry_time(look.config()));
        }
        if self.watch.is_on() {
            self.measure(look.at, look.config(), memories().map(|(_, memory)| memory));
        }
        self.orphans.note_step(look);
        self.turns.note_step(look);
        if look.moment == Moment::Crash {
            // A client that stays down does not suspend the property, but its lock must expire.
            self.due = self.due.max(look.at + expiry_time(look.config()));
            self.waiting.remove(&look.node);
            self.holders.remove(&look.node);
        }
        for (event, fact) in look.facts() {
            match fact {
                Fact::LockRequested => {
                    self.is_used = true;
                    self.waiting.insert(look.node, event);
                }
                Fact::LockAcquired { .. } => {
                    self.waiting.remove(&look.node);
                    self.holders.insert(look.node);
                }
                Fact::LockReleased | Fact::LockLost { .. } => drop(self.holders.remove(&look.node)),
                _ => {}
            }
        }
        let is_stalled = self.holders.is_empty() && !self.waiting.is_empty();
        self.stall =
            is_stalled.then(|| self.stall.unwrap_or(Stall { since: look.at, limit: None }));
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.begin(recovery);
        }
        let window = recovery.window;
        let need = (self.due + self.tolerated).since(window.since);
        let is_leaderless = self.is_changing && recovery.phase == Phase::Ends;
        let late = |window: &Window| too_slow("an acquisition", need, window.length());
        let unmet = |it: &Recovery<'_>| {
            suspension(it).or(late(it.window)).or(is_leaderless.then(|| NO_LEADER.to_owned()))
        };
        if !self.watch.judges(recovery, &unmet) {
            return Ok(());
        }

        // While a lost release blocks one master, the many failed attempts leave keys on others.
        if recovery.config().design == Design::Redlock {
            excuse_any_loss(recovery);
        }

        let memories = recovery.node_list().ids().map(|id| recovery.memory(id));
        self.measure(recovery.at, recovery.config(), memories);
        let mut waits = self.longest.iter().chain(&self.longest_exempt).peekable();
        self.exercised += u64::from(waits.peek().is_some());
        let overdue = waits.find(|wait| wait.overdue > self.tolerated).copied();
        let Some(wait) = overdue.or_else(|| late(window).and(self.lasting_wait(recovery))) else {
            return self.turns.check(recovery, self.due);
        };
        let client = recovery.node_list().name(wait.client);
        let ms = wait.length.as_millis();
        let why = format!("{client} waits for {ms} ms although no client holds the lock");
        Err(Violation { exemption: wait.limit, ..Violation::new(why, [wait.request]) })
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
