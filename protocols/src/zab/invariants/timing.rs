//! The delays with which an ensemble makes progress, and the time that a recovery takes.

use sim_engine::{DiskSpec, Duration, Link};

use crate::zab::config::ZabConfig;

/// The length of an outage that a random recovery allows for. Votes and lost segments are repeated
/// at doubling intervals, so a server can stay silent for as long again.
const OUTAGE: Duration = Duration::secs(5);

/// Returns the time until a leader is established, or why the timeouts are too short for one.
pub(super) fn establishment(
    config: &ZabConfig,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    let round = link.delay.longest().times(2) + disk.sync.longest();
    if !has_time_for(config, round) || link.loss > 0 {
        return Err("messages are too slow or get lost");
    }
    // The old leader is given up, an attempt to follow another one fails, and the next succeeds.
    Ok(config.sync_time().times(2) + config.init_time().times(2))
}

/// Returns the time until all servers have rejoined, or why they need not.
pub(in crate::zab) fn recovery_time(
    config: &ZabConfig,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    Ok(establishment(config, link, disk)? + OUTAGE)
}

/// Returns `true` if the timeouts suffice for round trips, with a disk sync, of this length.
fn has_time_for(config: &ZabConfig, round: Duration) -> bool {
    round <= config.finalize_wait
        // The connection, the epoch, its acknowledgement, and the history.
        && round.times(5) <= config.init_time()
        && round.times(2) <= config.sync_time()
        // A client has a third of its timeout to connect and to have its session committed.
        && round.times(12) <= config.granted(config.session_timeout)
        && round.times(3) <= config.client_give_up
}
