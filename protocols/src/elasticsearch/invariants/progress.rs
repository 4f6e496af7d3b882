//! When progress is due, and how long it can take.

use sim_engine::{Duration, NodeId, Phase, Recovery};

use crate::elasticsearch::Node;
use crate::elasticsearch::cluster::REROUTE_DELAY;
use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::roles::{Nodes, data_nodes};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::server::Server;
use crate::elasticsearch::state::Shard;
use crate::kit::{RecoveringService, impairment, reply_limit, servers, to_u64, too_slow};
use crate::time_bounds::{Delays, Replies, Timeout};

/// The time that random runs allow for TCP, which doubles its wait with each lost segment.
const BACKOFF: Duration = Duration::secs(4);

/// The time until a started copy has what the primary has, and both know it.
pub(super) fn settling_time(config: &ElasticsearchConfig, delays: Delays) -> Duration {
    config.translog_sync_interval.times(3) + delays.round_trip().times(4)
}

fn replies(config: &ElasticsearchConfig, nodes: &Nodes, delays: Delays) -> Replies {
    let round = delays.round_trip();
    let reason = "the delays do not fit the timeouts of the cluster";
    let timeout = |what, rounds, limit| Timeout { what, need: round.times(rounds), limit, reason };
    let checks = [true, false].map(|is_master| config.check_times(is_master));
    let mut timeouts = vec![
        timeout("a check", 3, checks[0].timeout.min(checks[1].timeout)),
        timeout("a connection", 2, config.connect_timeout),
        timeout("a publication", 4, config.publish_timeout),
        Timeout::of_operation(round.times(4), config.client_times()),
    ];
    let detection =
        checks.map(|times| (times.interval + times.timeout).times(times.retries.into()));
    let election = if config.is_zen() {
        timeouts.push(timeout("a round of pings", 3, config.zen_ping_timeout));
        // A join can time out before the next rounds of pings.
        config.zen_ping_timeout.times(24)
    } else {
        timeouts.push(timeout("an election", 3, config.election_duration));
        let wait = config.election_max_timeout.min(config.election_back_off_time.times(10));
        let attempt = config.election_duration + config.election_initial_timeout + wait;
        config.find_peers_interval.times(2) + attempt.times(3)
    };
    let publications = round.times(3 * (6 + to_u64(servers(nodes).count())));
    let cluster = detection[0].max(detection[1]) + config.connect_timeout + election;
    let shards = config.publish_timeout + publications + REROUTE_DELAY;
    let wait = cluster + shards + settling_time(config, delays) + config.client_retry.times(2);
    Replies { timeouts, wait }
}

fn lacks_nodes(config: &ElasticsearchConfig, nodes: &Nodes) -> Option<&'static str> {
    let lacks_nodes = config.active_copies() > data_nodes(nodes).count();
    lacks_nodes.then_some("`wait_for_active_shards` exceeds the number of data nodes")
}

pub(in crate::elasticsearch) fn recovery_time(
    config: &ElasticsearchConfig,
    nodes: &Nodes,
    delays: Delays,
) -> Result<Duration, &'static str> {
    lacks_nodes(config, nodes).map_or(Ok(()), Err)?;
    let replies = replies(config, nodes, delays);
    Replies { wait: replies.wait + BACKOFF, ..replies }.recovery_time()
}

/// The running masters, with their nodes.
pub(super) fn masters<'r>(recovery: &Recovery<'r, Node>) -> Vec<(NodeId, &'r Server)> {
    let server = |node| Some((node, recovery.memory(node)?.server()?));
    let servers = recovery.node_list().ids().filter_map(server);
    servers.filter(|(_, server)| server.parts.cluster.is_master()).collect()
}

/// With Zen, masters that have removed each other never meet again, and the copies that one of
/// them counts on can have received other allocation ids from the other.
fn lasting_split(recovery: &Recovery<'_, Node>) -> Option<String> {
    let masters = masters(recovery);
    let is_alone = |(node, _): &(NodeId, &Server)| {
        masters.iter().all(|(other, server)| {
            other == node || !server.parts.applied.state.nodes.contains_key(node)
        })
    };
    let is_split = recovery.config().is_zen() && masters.len() > 1 && masters.iter().all(is_alone);
    if is_split {
        return Some("Zen does not merge the clusters of a split brain".to_owned());
    }
    let (_, master) = masters.first().filter(|_| recovery.config().is_zen())?;
    let is_overwritten = |(shard, routing): &(ShardId, &Shard)| {
        routing.in_sync.iter().all(|id| recovery.durable(id.node).copy(*shard, *id).is_none())
    };
    let (shard, _) = master.parts.applied.state.numbered_shards().find(is_overwritten)?;
    Some(format!("another master has replaced all in-sync copies of shard {shard}"))
}

/// Progress requires all nodes, with the disks that they had.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, Node>) -> Option<String> {
        let nodes = recovery.node_list();
        let all: Vec<NodeId> = servers(nodes).collect();
        let replies = replies(recovery.config(), nodes, Delays::usual(recovery));
        let links = all.iter().flat_map(|from| all.iter().map(move |to| [*from, *to]));
        let blocked_until = links.filter_map(|[from, to]| recovery.blocked_until(from, to)).max();
        let backoff = blocked_until.map(|until| until.since(recovery.window.since) + replies.wait);
        let wiped = all.iter().find(|node| nodes.wipes(**node) > 0);
        impairment(recovery, &all)
            .or_else(|| wiped.map(|node| format!("{} has lost its disk", nodes.name(*node))))
            .or_else(|| lacks_nodes(recovery.config(), nodes).map(str::to_owned))
            .or_else(|| replies.suspension(recovery))
            .or_else(|| too_slow("a reply on a blocked link", backoff?, reply_limit(recovery)))
            .or_else(|| lasting_split(recovery).filter(|_| recovery.phase == Phase::Ends))
    }
}
