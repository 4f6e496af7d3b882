//! What the figure of a script tells.

use sim_engine::{StoryEvent as Event, UsualStory};

const LINK_TIMEOUT: UsualStory = UsualStory::reaction(&[Event::fact("link-timeout")]);
const FULL_SYNC: UsualStory = UsualStory::reaction(&[
    Event::fact("full-resync").after(&["Psync"]),
    Event::fact("rdb-loaded").after(&["Rdb"]),
]);
const PARTIAL_SYNC: UsualStory =
    UsualStory::reaction(&[Event::fact("continue").after(&["Psync"]).sends(&["Continue"])]);

/// Detection, election, promotion and announcement.
const SENTINEL_FAILOVER: UsualStory = UsualStory::reaction(&[
    Event::fact("+odown").after(&["master down?", "down"]),
    Event::fact("+elected-leader").after(&["vote?", "down, vote"]),
    Event::fact("promoted").after(&["REPLICAOF NO ONE"]),
    Event::fact("+switch-master").sends(&["SwitchMaster"]),
]);
const CLUSTER_FAILOVER: UsualStory = UsualStory::reaction(&[
    Event::fact("pfail"),
    Event::fact("fail").sends(&["Fail"]),
    Event::fact("election-started").sends(&["AuthRequest"]),
    Event::fact("election-won").after(&["AuthAck"]),
]);

pub(super) const REPLICATION: &[UsualStory] = &[FULL_SYNC, LINK_TIMEOUT, PARTIAL_SYNC];
pub(super) const SENTINEL: &[UsualStory] = &[SENTINEL_FAILOVER, FULL_SYNC, PARTIAL_SYNC];
pub(super) const CLUSTER: &[UsualStory] = &[CLUSTER_FAILOVER, FULL_SYNC, PARTIAL_SYNC];
