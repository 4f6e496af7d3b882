//! What the settings of a protocol with leases need for progress: the source of both the suspension
//! and the time of a recovery.

use sim_engine::{DiskSpec, Duration, Link, Node, Recovery};

use crate::kit::{reply_limit, too_slow};

#[derive(Clone, Debug)]
pub(crate) struct Progress {
    /// The reason why no length of the recovery is enough.
    pub(crate) obstacle: Option<String>,
    /// The longest wait of a client.
    pub(crate) reply: Duration,
}

impl Progress {
    pub(crate) fn suspension<N: Node>(self, recovery: &Recovery<'_, N>) -> Option<String> {
        self.obstacle.or_else(|| too_slow("a reply", self.reply, reply_limit(recovery)))
    }

    /// A client may wait for three quarters of the recovery.
    pub(crate) fn recovery_time(self) -> Result<Duration, &'static str> {
        match self.obstacle {
            Some(_) => Err("the delays and the term of leases do not fit the timeouts"),
            None => Ok(Duration::millis(self.reply.as_millis() / 3 + 1).times(4)),
        }
    }
}

/// The longest time until a server acknowledges a write. Its sync can wait for an earlier one.
pub(crate) fn longest_round(link: &Link, disk: DiskSpec) -> Duration {
    (link.delay.longest() + disk.sync.longest()).times(2)
}
