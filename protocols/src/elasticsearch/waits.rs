//! What nodes wait for, with the options behind it, for the explanation of outages.

#![expect(clippy::needless_pass_by_value, reason = "callers collect nodes only for a caption")]

use sim_engine::{NodeId, Wait, WaitKind};

use super::config::ElasticsearchConfig;
use super::io::Transport;
use super::message::Alarm;
use super::routing::ShardId;
use crate::kit::{caption, wait_for_connection};

/// The checks have [`for_check`].
pub(super) fn of_alarm(
    config: &ElasticsearchConfig,
    transport: &Transport,
    alarm: Alarm,
) -> Option<Wait> {
    let deadline = |what| Wait::new(WaitKind::Deadline, what);
    Some(match alarm {
        Alarm::Connect(peer) if config.is_zen() && !transport.dials_for_ping(NodeId::new(peer)) => {
            wait_for_connection(NodeId::new(peer))
                .by_time("transport.connect_timeout", config.transport_connect_timeout)
        }
        Alarm::Connect(peer) => wait_for_connection(NodeId::new(peer))
            .by_time("discovery.probe.connect_timeout", config.connect_timeout),
        Alarm::FindPeers | Alarm::Election if config.is_zen() => {
            Wait::new(WaitKind::Attempt, caption!("{node} looks for a master"))
                .by_time("discovery.zen.ping_timeout", config.zen_ping_timeout)
        }
        Alarm::FindPeers => Wait::new(WaitKind::Pause, caption!("{node} looks for a master"))
            .by_time("discovery.find_peers_interval", config.find_peers_interval),
        Alarm::Election => {
            Wait::new(WaitKind::Attempt, caption!("{node} waits before an election"))
                .by_time("cluster.election.initial_timeout", config.election_initial_timeout)
        }
        Alarm::Publish => deadline(caption!("{node} waits until all nodes apply a cluster state"))
            .by_time("cluster.publish.timeout", config.publish_timeout),
        Alarm::Lag(peer) => {
            let peer = NodeId::new(peer);
            deadline(caption!("{node} waits until {peer} applies a cluster state", peer))
                .by_time("cluster.follower_lag.timeout", config.follower_lag_timeout)
        }
        Alarm::DelayedAllocation(peer) => {
            let peer = NodeId::new(peer);
            deadline(caption!("{node} waits for {peer} before it replaces its replicas", peer))
                .by_time("index.unassigned.node_left.delayed_timeout", config.delayed_timeout)
        }
        Alarm::WriteTimeout => {
            Wait::new(WaitKind::Attempt, caption!("{node} holds a write until it has a primary"))
                .by_time("write_timeout", config.write_timeout)
        }
        Alarm::TranslogSync => {
            Wait::new(WaitKind::Pause, caption!("{node} waits until it syncs its translog"))
                .by_time("index.translog.sync_interval", config.translog_sync_interval)
        }
        _ => return None,
    })
}

/// `is_open` tells that a check has timed out, instead of the pause before the next one.
pub(super) fn for_check(
    config: &ElasticsearchConfig,
    is_master: bool,
    is_open: bool,
    kind: WaitKind,
    peer: NodeId,
) -> Wait {
    let times = config.check_times(is_master);
    let [timeout, interval] = match (config.is_zen(), is_master) {
        (true, _) => ["discovery.zen.fd.ping_timeout", "discovery.zen.fd.ping_interval"],
        (false, true) => [
            "cluster.fault_detection.follower_check.timeout",
            "cluster.fault_detection.follower_check.interval",
        ],
        (false, false) => [
            "cluster.fault_detection.leader_check.timeout",
            "cluster.fault_detection.leader_check.interval",
        ],
    };
    if is_open {
        Wait::new(kind, caption!("{node} waits for {peer} to answer a check", peer))
            .by_time(timeout, times.timeout)
    } else {
        Wait::new(kind, caption!("{node} waits until its next check of {peer}", peer))
            .by_time(interval, times.interval)
    }
}

/// Follows [`for_check`] at the last check. The time of an outage goes to that one.
pub(super) fn for_retries(config: &ElasticsearchConfig, is_master: bool, peer: NodeId) -> Wait {
    let name = match (config.is_zen(), is_master) {
        (true, _) => "discovery.zen.fd.ping_retries",
        (false, true) => "cluster.fault_detection.follower_check.retry_count",
        (false, false) => "cluster.fault_detection.leader_check.retry_count",
    };
    Wait::new(WaitKind::Deadline, caption!("{node} waits for {peer} to answer a check", peer))
        .by(name, &config.check_times(is_master).retries)
}

/// A node with a new disk is another voter, so `erased` can never vote again.
pub(super) fn lack_of_disks(voters: Vec<NodeId>, erased: Vec<NodeId>) -> Wait {
    let what = caption!(
        "an election needs a majority of the voters {voters}, and the disk of {erased} was erased",
        voters,
        erased
    );
    let mut lack = Wait::new(WaitKind::Lack, what);
    lack.lacks_majority = true;
    lack
}

pub(super) fn lack_of_copies(shard: ShardId, in_sync: Vec<NodeId>, stale: Vec<NodeId>) -> Wait {
    let what = if stale.is_empty() {
        caption!("shard {shard} is red: it needs a copy of {in_sync}", shard, in_sync)
    } else {
        caption!(
            "shard {shard} is red: it needs a copy of {in_sync}, and that of {stale} is stale",
            shard,
            in_sync,
            stale
        )
    };
    Wait::new(WaitKind::Lack, what)
}
