//! How long the holder and the issuer of a lease consider it valid. Both measure durations on their
//! own monotonic clocks, so only the rates of the clocks matter, not their offsets.

use sim_engine::{Duration, Instant, Mutant, Node, PerMillion, StepContext};

/// The largest drift of random faults.
const RANDOM_DRIFT: PerMillion = PerMillion(100_000);
const MILLION: u64 = 1_000_000;

/// The term of leases, and the assumption about clocks that makes them safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaseTerm {
    /// The term on the clock of the holder.
    pub length: Duration,
    /// The largest assumed deviation of a clock from the true rate.
    pub drift_bound: PerMillion,
}

impl LeaseTerm {
    /// The holder counts the term from the arrival of the grant.
    pub const FROM_RECEIPT: Mutant = Mutant("lease-holder-from-receipt");
    /// The issuer waits only for the term.
    pub const NO_MARGIN: Mutant = Mutant("lease-issuer-no-margin");
    /// A restarted issuer does not wait for earlier leases.
    pub const RESTART_FORGET: Mutant = Mutant("lease-restart-forget");

    /// The term × (1 + ρ) / (1 − ρ) in whole milliseconds: on the fastest clock it lasts as
    /// long as the term on the slowest one.
    pub fn with_margin(self) -> Duration {
        let drift = u64::from(self.drift_bound.0);
        let micros = self.length.as_nanos().div_ceil(1_000);
        Duration::millis((micros * (MILLION + drift)).div_ceil((MILLION - drift) * 1_000))
    }

    /// The time from a grant until the issuer may act as if the lease had ended.
    pub fn issuer_wait<N: Node>(self, cx: &StepContext<'_, N>) -> Duration {
        if cx.mutant(Self::NO_MARGIN) { self.length } else { self.with_margin() }
    }

    /// The end of a lease on the clock of its holder. The term counts from the request, because the
    /// delay of the grant is unknown.
    pub fn expiry<N: Node>(self, cx: &StepContext<'_, N>, requested: Instant) -> Instant {
        (if cx.mutant(Self::FROM_RECEIPT) { cx.monotonic() } else { requested }) + self.length
    }

    /// Returns the reason why leases are unsafe under random faults of these kinds, if they are.
    pub fn exemption(self, faults: &[&str]) -> Option<&'static str> {
        (faults.contains(&"clock-drift") && self.drift_bound < RANDOM_DRIFT)
            .then_some("clocks drift more than `drift_bound` (Gray and Cheriton 1989, section 5)")
    }

    /// Checks the settings `lease_term` and `drift_bound`.
    pub fn check(self) -> Result<(), String> {
        let Self { length, drift_bound } = self;
        if !(Duration::millis(1)..=Duration::secs(3_600)).contains(&length) {
            return Err(format!("`lease_term` must be between 1 ms and 3600 s; found {length}"));
        }
        if drift_bound > PerMillion(500_000) {
            return Err(format!("`drift_bound` must be at most 50 %; found {drift_bound}"));
        }
        Ok(())
    }
}

impl Default for LeaseTerm {
    fn default() -> Self {
        Self { length: Duration::millis(300), drift_bound: RANDOM_DRIFT }
    }
}
