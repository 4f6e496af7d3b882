//! The nodes whose time of day has jumped back.

use sim_engine::{Delivery, Duration, Instant, Moment, NodeId, Recovery};

use crate::redis::RedisNode;
use crate::redis::cluster::evidence::Step;
use crate::redis::invariants::slot;

/// Reading a clock at each message is slow, and a jump of less than a tick delays nothing.
const READING_INTERVAL: Duration = Duration::millis(100);

/// The time of day of each machine since the start of its process.
#[derive(Debug, Default)]
pub(crate) struct Clocks(Vec<Clock>);

#[derive(Clone, Copy, Debug, Default)]
struct Clock {
    last: Instant,
    /// The true time of the next reading.
    next_reading: Instant,
    /// The latest time from which it has jumped back.
    left: Option<Instant>,
}

impl Clocks {
    pub(crate) fn look(&mut self, look: &Step<'_>) {
        if look.moment == Moment::Boot {
            let last = look.machine(look.node).time_of_day;
            *slot(&mut self.0, look.node) = Clock { last, ..Clock::default() };
        }
    }

    #[inline]
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        if self.0.get(delivery.to.index()).is_some_and(|clock| delivery.at < clock.next_reading) {
            return;
        }
        let now = delivery.machine(delivery.to).time_of_day;
        let clock = slot(&mut self.0, delivery.to);
        clock.next_reading = delivery.at + READING_INTERVAL;
        if now < clock.last {
            clock.left = clock.left.max(Some(clock.last));
        }
        clock.last = now;
    }

    /// Returns `true` if a clock is not yet `need` past the time from which it has jumped back.
    pub(crate) fn is_set_back(
        &self,
        node: NodeId,
        need: Duration,
        recovery: &Recovery<'_, RedisNode>,
    ) -> bool {
        let left = self.0.get(node.index()).and_then(|clock| clock.left);
        left.is_some_and(|left| recovery.machine(node).time_of_day.since(left) < need)
    }
}
