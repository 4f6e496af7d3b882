//! Invariants that check the state at the end of each recovery, and the time that this needs.

use std::fmt::Debug;

use sim_engine::{Duration, Invariant, Look, Node, Phase, Reads, Recovery, Violation};

use super::copyable::copyable;
use super::recovery::RecoveryWatch;

/// A condition on the end of a recovery. [`each_recovery`] turns it into an [`Invariant`].
pub trait RecoveryInvariant<N: Node>: Debug + Default + 'static {
    /// The name of the invariant.
    const NAME: &'static str;

    /// Returns the reason why progress is not guaranteed, if there is one.
    fn suspension(recovery: &Recovery<'_, N>) -> Option<String>;

    /// Records the state at the begin of a recovery.
    fn begin(&mut self, _recovery: &Recovery<'_, N>) {}

    /// Checks the end of a recovery without suspension. Returns how often the condition applied.
    fn check(&self, recovery: &Recovery<'_, N>) -> Result<u64, Violation>;
}

/// Creates the invariant for a run.
pub fn each_recovery<N: Node, I: RecoveryInvariant<N>>() -> Box<dyn Invariant<N>> {
    Box::<EachRecovery<I>>::default()
}

/// Like [`each_recovery`], and [`copyable`].
pub fn copyable_recovery<N: Node, I: RecoveryInvariant<N> + Clone>() -> Box<dyn Invariant<N>> {
    copyable(EachRecovery::<I>::default())
}

#[derive(Clone, Debug, Default)]
struct EachRecovery<I> {
    condition: I,
    watch: RecoveryWatch,
    exercised: u64,
}

impl<N: Node, I: RecoveryInvariant<N>> Invariant<N> for EachRecovery<I> {
    fn name(&self) -> &'static str {
        I::NAME
    }

    fn reads(&self, _: &N::Config) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.condition.begin(recovery);
        }
        if self.watch.judges(recovery, &I::suspension) {
            let result = self.condition.check(recovery);
            self.exercised += result.as_ref().unwrap_or(&1);
            result?;
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// The longest time without faults until a server acknowledges a write. Its sync can wait for an
/// earlier one.
pub fn round_trip<N: Node>(recovery: &Recovery<'_, N>) -> Duration {
    (recovery.usual_link().delay.longest() + recovery.usual_disk().sync.longest()).times(2)
}

/// Returns a reason for suspension if `what` can take longer than `limit`.
pub fn too_slow(what: &str, need: Duration, limit: Duration) -> Option<String> {
    (need > limit).then(|| format!("{what} can take {need}, but the time limit is {limit}"))
}
