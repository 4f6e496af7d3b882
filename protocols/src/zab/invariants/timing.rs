//! The delays with which an ensemble makes progress, and the time that a recovery takes.

use sim_engine::{DiskSpec, Duration, Link, NodeList};

use crate::zab::config::ZabConfig;
use crate::zab::roles::{Ensemble, ZabRole};

/// The length of an outage that a random recovery allows for. Votes and lost segments are repeated
/// at doubling intervals, so a server can stay silent for as long again.
const OUTAGE: Duration = Duration::secs(5);

/// Returns the time until a leader is established, or why the timeouts are too short for one.
pub(super) fn establishment(
    config: &ZabConfig,
    node_list: &NodeList<ZabRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    let round = link.delay.longest().times(2) + disk.sync.longest();
    if !has_time_for(config, server_count(node_list), round) || link.loss > 0 {
        return Err("messages are too slow or get lost");
    }
    Ok(establishment_time(config))
}

/// The old leader is given up, an attempt to follow another one fails, and the next succeeds.
pub(super) fn establishment_time(config: &ZabConfig) -> Duration {
    config.sync_time().times(2) + config.init_time().times(2)
}

/// Returns the time until all servers have rejoined, or why they need not.
pub(in crate::zab) fn recovery_time(
    config: &ZabConfig,
    node_list: &NodeList<ZabRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    Ok(establishment(config, node_list, link, disk)? + OUTAGE + client_pauses(config, node_list))
}

/// The pauses of a client that tries every server once.
pub(super) fn client_pauses(config: &ZabConfig, node_list: &NodeList<ZabRole>) -> Duration {
    config.client_backoff.times(server_count(node_list) + 1)
}

fn server_count(node_list: &NodeList<ZabRole>) -> u64 {
    u64::try_from(Ensemble::of(node_list).servers().count()).unwrap_or(u64::MAX)
}

/// Returns `true` if the timeouts suffice for round trips, with a disk sync, of this length.
fn has_time_for(config: &ZabConfig, servers: u64, round: Duration) -> bool {
    round <= config.finalize_wait
        // The connection, the epoch, its acknowledgement, and the history.
        && round.times(5) <= config.init_time()
        && round.times(2) <= config.sync_time()
        // A client has a share of its timeout to have its session committed, and a third for a
        // write that holds back its ping.
        && round.times(4 * servers.max(3)) <= config.granted(config.session_timeout)
        && round.times(3) <= config.client_give_up
}
