//! What the servers have granted to each client, and until when, by the messages between them.

use sim_engine::{Duration, Instant, MachineTimes, NodeId, VecMap};

use super::{Delivery, Look};
use crate::locks::config::Design;
use crate::locks::state::{Owner, Request};

/// Redis rounds both the time and the time to live down to milliseconds.
pub(super) const PRECISION: Duration = Duration::millis(2);

/// The true time that a timer takes if it is set on a clock with this drift.
pub(super) fn true_length(length: Duration, drift_ppm: i32) -> Duration {
    const MILLION: i128 = 1_000_000;
    let rate = (MILLION + i128::from(drift_ppm)).max(1);
    let nanos = i128::from(length.as_nanos()) * MILLION / rate;
    Duration::nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}

/// A request that creates or extends the lock at one server.
#[derive(Clone, Copy, Debug)]
pub(super) struct Grant {
    number: u64,
    /// The true time at which it was sent.
    pub(super) sent: Instant,
    /// The monotonic clock of the client at that time.
    clock: Instant,
    /// The earliest end of the lock on that clock.
    until: Instant,
}

/// The latest attempt of a client, and its renewals.
#[derive(Debug)]
pub(super) struct Claim {
    /// The number of its first request.
    attempt: u64,
    pub(super) owner: Owner,
    /// The latest request to each server.
    requested: VecMap<NodeId, Grant>,
    /// The latest request that each server has granted.
    pub(super) granted: VecMap<NodeId, Grant>,
    /// The latest true time at which a timer for the end of each server's grant expires.
    timers: VecMap<NodeId, Instant>,
}

impl Claim {
    /// The number of servers whose grants have not ended on the clock of the client.
    fn valid_grants(&self, client: MachineTimes) -> usize {
        self.granted.keys().filter(|server| self.valid_grant(**server, client).is_some()).count()
    }

    pub(super) fn valid_grant(&self, server: NodeId, client: MachineTimes) -> Option<Grant> {
        self.granted.get(&server).copied().filter(|grant| client.monotonic < grant.until)
    }

    /// Returns `true` if the monotonic clock of the client has drifted since a granted request.
    pub(super) fn has_drifted(&self, client: MachineTimes, now: Instant) -> bool {
        let differs = |grant: &Grant| client.monotonic.since(grant.clock) != now.since(grant.sent);
        self.granted.values().any(differs)
    }

    /// A timer keeps the rate that the clock has when it is set.
    fn note_timer(&mut self, client: MachineTimes, now: Instant) {
        for (server, grant) in self.granted.iter().filter(|(_, it)| it.until != Instant::NEVER) {
            let left = grant.until.since(client.monotonic.min(grant.until));
            let expiry = self.timers.entry(*server).or_default();
            *expiry = (*expiry).max(now + true_length(left, client.drift_ppm));
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Claims(VecMap<NodeId, Claim>);

impl Claims {
    pub(super) fn of(&self, client: NodeId) -> Option<&Claim> {
        self.0.get(&client)
    }

    /// Returns `true` if too few grants of a client are valid on its own clock.
    pub(super) fn is_overdue(&self, client: NodeId, look: &Look<'_>) -> bool {
        let valid = self.of(client).map_or(0, |it| it.valid_grants(look.machine(client)));
        are_too_few(valid, look)
    }

    /// Returns `true` if the timer for the end of the lock must have expired before this true time.
    pub(super) fn was_due_before(&self, client: NodeId, at: Instant, look: &Look<'_>) -> bool {
        let running = |claim: &Claim| claim.timers.values().filter(|expiry| at <= **expiry).count();
        are_too_few(self.of(client).map_or(0, running), look)
    }

    /// Returns `true` if a stall can hold back the timer of a client: it has not yet processed all
    /// inputs up to the end of its lock.
    pub(super) fn is_timer_waiting(&self, client: NodeId, look: &Look<'_>) -> bool {
        let machine = look.machine(client);
        let reached = machine.waiting_since().unwrap_or(look.at);
        machine.was_stalled(look.at) && !self.was_due_before(client, reached, look)
    }

    /// Returns `true` if the timer of a client can still run at an earlier rate of its clock.
    pub(super) fn is_timer_late(&self, client: NodeId, look: &Look<'_>) -> bool {
        self.of(client).is_some_and(|claim| claim.has_drifted(look.machine(client), look.at))
            && !self.was_due_before(client, look.at, look)
    }

    /// A client sets its timer when it acquires the lock, which can be later than the grants.
    pub(super) fn note_acquisition(&mut self, look: &Look<'_>) {
        if let Some(claim) = self.0.get_mut(&look.node) {
            claim.note_timer(look.machine(look.node), look.at);
        }
    }

    /// A restarted client numbers its requests from the beginning.
    pub(super) fn forget(&mut self, client: NodeId) {
        self.0.remove(&client);
    }

    pub(super) fn note_requests(&mut self, look: &Look<'_>) {
        for (_, server, message) in look.sent() {
            let Some(asked) = message.asked() else { continue };
            let ttl = match asked.request {
                Request::Create(_) => look.config().ttl,
                Request::Expire(ttl) | Request::ExpireOwn(ttl) => ttl,
                Request::Token | Request::Get | Request::Delete | Request::DeleteOwn => continue,
            };
            let number = asked.number;
            if let (Request::Create(_), Some(owner)) = (asked.request, asked.owner)
                && self.of(look.node).is_none_or(|claim| claim.attempt < number)
            {
                let (requested, granted, timers) = Default::default();
                let claim = Claim { attempt: number, owner, requested, granted, timers };
                self.0.insert(look.node, claim);
            }
            // A request of an earlier attempt can have waited for its link.
            let claim = self.0.get_mut(&look.node).filter(|claim| claim.attempt <= number);
            let Some(claim) = claim else { continue };
            let clock = look.machine(look.node).monotonic;
            let lasts = Duration::nanos(ttl.as_nanos().saturating_sub(PRECISION.as_nanos()));
            let until = if look.config().expires() { clock + lasts } else { Instant::NEVER };
            claim.requested.insert(server, Grant { number, sent: look.at, clock, until });
        }
    }

    pub(super) fn note_reply(&mut self, delivery: &Delivery<'_>) {
        if let Some(claim) = self.0.get_mut(&delivery.to)
            && let Some(request) = claim.requested.get(&delivery.from)
            && delivery.message.grants(request.number, claim.owner)
        {
            claim.granted.insert(delivery.from, *request);
            claim.note_timer(delivery.machine(delivery.to), delivery.at);
        }
    }
}

fn are_too_few(grants: usize, look: &Look<'_>) -> bool {
    let masters = || look.node_list().iter().filter(|(_, node)| node.role.is_master()).count();
    grants == 0 || look.config().design == Design::Redlock && 2 * grants <= masters()
}
