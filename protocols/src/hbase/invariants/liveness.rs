//! When progress is due, and that all regions are open then.

use sim_engine::{DiskSpec, Duration, Link, NodeId, NodeList, Protocol, Recovery, Violation};

use super::REGIONS_OPEN;
use crate::embedded::converted;
use crate::hbase::HbaseNode;
use crate::hbase::config::HbaseConfig;
use crate::hbase::roles::{HDFS, HbaseRole, MASTER, REGION_SERVER, ZOOKEEPER};
use crate::hbase::server::Server;
use crate::hbase::state::{Region, RegionState};
use crate::hosted::lost_majority;
use crate::kit::time_bounds::{Delays, Replies, Timeout};
use crate::kit::{
    RecoveringService, RecoveryInvariant, left_behind, node_fault, of_kind, to_u64, unsettled,
};
use crate::slow_election::HostsZookeeper;
use crate::zab::{Zab, ZabNode};

/// Those of a takeover by a master, of a split, and of an assignment with both updates of meta.
const ROUND_TRIPS_OF_PROCEDURE: u64 = 10;

/// At worst ZooKeeper recovers, the sessions of all servers expire, they restart, and a master
/// splits the WALs of former masters and then those of RegionServers.
pub(in crate::hbase) fn replies(
    config: &HbaseConfig,
    node_list: &NodeList<HbaseRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Replies, &'static str> {
    if link.loss > 0 {
        return Err("a lost segment can block a connection for any time");
    }
    let ensemble = converted(node_list, HbaseRole::in_zookeeper);
    let zookeeper = Zab::recovery_time(&config.zookeeper(), &ensemble, link, disk)?;
    let round_trip = Delays::of(link, disk).round_trip();
    let regions = to_u64(Region::all(config).count());
    let servers = to_u64(of_kind(node_list, REGION_SERVER).count());
    let restart = config.sessions().granted().times(2) + config.restart_delay;
    let lease = config.lease_first_pause + config.lease_recovery_time + config.lease_pause;
    let procedures = round_trip.times(ROUND_TRIPS_OF_PROCEDURE * (2 + servers + regions));
    let takeover = lease.times(2) + config.startup_wait + config.resend_interval.times(2);
    // A put can wait for an earlier append, a roll, and the flush of each region.
    let put = round_trip.times(regions + 4);
    // Both cached locations can be stale.
    let pause = config.backoff(u8::MAX).min(config.client_give_up);
    let clients = (config.client_retry + pause).times(2);
    let timeouts = vec![
        Timeout::new(
            "a write",
            put,
            config.client_retry,
            "a timeout is shorter than the call that it limits",
        ),
        Timeout::of_operation(put + round_trip.times(4), config.client_times()),
    ];
    Ok(Replies::new(timeouts, zookeeper + restart + takeover + procedures + clients))
}

impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, HbaseNode>) -> Option<String> {
        let node_list = recovery.node_list();
        for (kind, noun) in
            [(HDFS, "servers"), (MASTER, "masters"), (REGION_SERVER, "RegionServers")]
        {
            let nodes: Vec<NodeId> = of_kind(node_list, kind).collect();
            if !nodes.iter().any(|id| recovery.is_up(*id)) {
                let all = left_behind(recovery, nodes.iter().copied(), noun);
                return all.or_else(|| node_fault(recovery, &nodes));
            }
        }
        match replies(recovery.config(), node_list, recovery.usual_link(), recovery.usual_disk()) {
            Ok(replies) => lost_majority(recovery, ZOOKEEPER)
                .or_else(|| replies.suspension(recovery))
                .or_else(|| unsettled(recovery, "a reply", Duration::ZERO)),
            Err(reason) => Some(reason.to_owned()),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct RegionsOpen;

impl RecoveryInvariant<HbaseNode> for RegionsOpen {
    const NAME: &'static str = REGIONS_OPEN.name;

    fn suspension(recovery: &Recovery<'_, HbaseNode>) -> Option<String> {
        Server::suspension(recovery)
    }

    fn check(&self, recovery: &Recovery<'_, HbaseNode>) -> Result<u64, Violation> {
        let violation = |why: String| Violation::new(why, [recovery.event]);
        let only_copy = |region: Region| {
            let copy = |id: NodeId| {
                Some((id, recovery.memory(id)?.server()?.region_server()?.contents(region)?))
            };
            match recovery.node_list().ids().filter_map(copy).collect::<Vec<_>>()[..] {
                [only] => Ok(only),
                ref all => Err(violation(format!("{region} is open on {} servers", all.len()))),
            }
        };
        let (_, meta) = only_copy(Region::META)?;
        for region in Region::all(recovery.config()).skip(1) {
            let (host, _) = only_copy(region)?;
            let row = meta.assignments.get(&region).filter(|row| row.state == RegionState::Open);
            if row.is_none_or(|row| row.server.node() != host) {
                let host = recovery.node_list().name(host);
                return Err(violation(format!("hbase:meta does not name {host} for {region}")));
            }
        }
        Ok(1)
    }
}

impl HostsZookeeper for Server {
    fn zookeeper(&self) -> Option<&ZabNode> {
        self.zookeeper_server()
    }

    fn usual_wait(recovery: &Recovery<'_, HbaseNode>) -> Option<Duration> {
        let (link, disk) = (recovery.usual_link(), recovery.usual_disk());
        Some(replies(recovery.config(), recovery.node_list(), link, disk).ok()?.wait)
    }
}
