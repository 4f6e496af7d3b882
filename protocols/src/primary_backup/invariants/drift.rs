//! Recognizes a lease that lasts longer for its holder than for its issuer because a clock has
//! drifted beyond `drift_bound`. The leases of caches use it, too.

use sim_engine::{Duration, Instant, Machine, NodeId};

use crate::kit::LeaseTerm;
use crate::vec_map::VecMap;

pub(crate) const DRIFT: &str =
    "clocks drift more than `drift_bound` (Gray and Cheriton 1989, section 5)";

const MILLION: u128 = 1_000_000;
/// The rounding error of two readings of a clock, in nanoseconds.
const ROUNDING: u128 = 2;

/// What a monotonic clock shows at a true time.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reading {
    at: Instant,
    pub(crate) clock: Instant,
    drift_ppm: i32,
}

impl Reading {
    pub(crate) const fn new(at: Instant, machine: Machine) -> Self {
        Self { at, clock: machine.monotonic, drift_ppm: machine.drift_ppm }
    }
}

/// When one clock was last beyond the bound, on that clock.
#[derive(Clone, Copy, Debug, Default)]
struct Rate {
    last: Reading,
    too_fast_until: Instant,
    too_slow_until: Instant,
}

impl Rate {
    fn after(mut self, now: Reading, term: LeaseTerm) -> Self {
        let shown = u128::from(now.clock.since(self.last.clock).as_nanos());
        let passed = u128::from(now.at.since(self.last.at).as_nanos());
        if shown != passed {
            let allowed = passed * u128::from(term.drift_bound.0) / MILLION + ROUNDING;
            if shown > passed + allowed {
                self.too_fast_until = now.clock;
            } else if shown + allowed < passed {
                self.too_slow_until = now.clock;
            }
        }
        // A timer that is set now keeps this rate, however soon the drift ends.
        if now.drift_ppm.unsigned_abs() > term.drift_bound.0 {
            let until =
                if now.drift_ppm > 0 { &mut self.too_fast_until } else { &mut self.too_slow_until };
            *until = now.clock + Duration::nanos(1);
        }
        Self { last: now, ..self }
    }
}

/// The request for a lease.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaseRequest {
    pub(crate) holder: NodeId,
    pub(crate) issuer: NodeId,
    /// The clock of the holder when it sent the request.
    pub(crate) sent: Instant,
    /// The clock of the issuer when the request arrived.
    pub(crate) arrived: Reading,
}

/// The clocks of a holder and of its issuer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Readings {
    pub(crate) holder: Reading,
    pub(crate) issuer: Reading,
}

#[derive(Debug, Default)]
pub(crate) struct LeaseClocks {
    rates: VecMap<NodeId, Rate>,
    /// The requests of each holder whose leases can still be valid.
    requests: VecMap<NodeId, Vec<LeaseRequest>>,
}

impl LeaseClocks {
    pub(crate) fn note_reading(&mut self, node: NodeId, now: Reading, term: LeaseTerm) {
        let rate = self.rates.entry(node).or_default();
        *rate = rate.after(now, term);
    }

    pub(crate) fn note_request(&mut self, request: LeaseRequest, term: LeaseTerm) {
        let requests = self.requests.entry(request.holder).or_default();
        requests.retain(|earlier| request.sent < earlier.sent + term.length);
        requests.push(request);
    }

    /// The first arrival of the request that a holder sent at this time of its clock.
    pub(crate) fn request(&self, holder: NodeId, sent: Instant) -> Option<LeaseRequest> {
        self.requests.get(&holder)?.iter().find(|request| request.sent == sent).copied()
    }

    /// Returns `true` if the issuer has waited for term and margin, and one of the two clocks has
    /// been beyond the bound since the request. The caller checks that the holder keeps the term.
    pub(crate) fn has_drifted(&self, lease: LeaseRequest, now: Readings, term: LeaseTerm) -> bool {
        let rate = |id, now| self.rates.get(&id).copied().unwrap_or_default().after(now, term);
        let is_slow = rate(lease.holder, now.holder).too_slow_until > lease.sent;
        let is_fast = rate(lease.issuer, now.issuer).too_fast_until > lease.arrived.clock;
        let shown = now.issuer.clock.since(lease.arrived.clock);
        let passed = now.issuer.at.since(lease.arrived.at);
        // A timer keeps the rate that the clock had when it was set: at most twice the true one.
        let waited = if shown == passed { shown } else { shown.max(passed.times(2)) };
        (is_slow || is_fast) && waited >= term.with_margin()
    }
}
