//! When progress is due, and how long it can take.

use sim_engine::{Duration, NodeId, Phase, Recovery};

use crate::elasticsearch::Node;
use crate::elasticsearch::config::{CheckTimes, ElasticsearchConfig, JOIN_TIMEOUTS};
use crate::elasticsearch::roles::{Nodes, data_nodes, eligible_nodes};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::server::Server;
use crate::elasticsearch::state::{AllocationId, Shard, Voter};
use crate::kit::quorum::majority;
use crate::kit::time_bounds::{Delays, Replies, Timeout};
use crate::kit::{
    RecoveringService, impairment, remaining, reply_limit, servers, to_u64, too_many_lost, too_slow,
};

/// The time that random runs allow for TCP, which doubles its wait with each lost segment.
const BACKOFF: Duration = Duration::secs(4);

/// The time until a started copy has what the primary has, and both know it.
pub(super) fn settling_time(config: &ElasticsearchConfig, delays: Delays) -> Duration {
    let refresh = config.refresh_period().unwrap_or(Duration::ZERO);
    config.translog_sync_interval.times(3) + refresh + delays.round_trip().times(4)
}

fn replies(config: &ElasticsearchConfig, nodes: &Nodes, delays: Delays) -> Replies {
    let round = delays.round_trip();
    let reason = "the delays do not fit the timeouts of the cluster";
    let timeout = |what, rounds, limit| Timeout::new(what, round.times(rounds), limit, reason);
    let of_followers = config.check_times(true);
    let of_master = config.check_times(false);
    let of_members = config.dial_timeout(false);
    let mut timeouts = vec![
        timeout("a check", 3, of_followers.timeout.min(of_master.timeout)),
        timeout("a connection", 2, config.connect_timeout.min(of_members)),
        timeout("a publication", 4, config.publish_timeout),
        Timeout::of_operation(round.times(4), config.client_times()),
    ];
    let detection =
        |times: CheckTimes| (times.interval + times.timeout).times(times.retries.into());
    let election = if config.is_zen() {
        timeouts.push(timeout("a round of pings", 3, config.zen_ping_timeout));
        // A join can time out before the next rounds of pings.
        config.zen_ping_timeout.times(JOIN_TIMEOUTS + 4)
    } else {
        timeouts.push(timeout("an election", 3, config.election_duration));
        let wait = config.election_max_timeout.min(config.election_back_off_time.times(10));
        let attempt = config.election_duration + config.election_initial_timeout + wait;
        config.find_peers_interval.times(2) + attempt.times(3)
    };
    // A state takes three round trips. Each node can need one to join, and a shard six to be green.
    let publications = round.times(3 * (6 + to_u64(servers(nodes).count())));
    let connection = config.connect_timeout.max(of_members);
    let cluster = detection(of_followers).max(detection(of_master)) + connection + election;
    let shards = config.publish_timeout + publications;
    let wait = cluster + shards + settling_time(config, delays) + config.client_retry.times(2);
    Replies::new(timeouts, wait)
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
    Replies::new(replies.timeouts, replies.wait + BACKOFF).recovery_time()
}

/// The running masters, with their nodes.
pub(super) fn masters<'r>(recovery: &Recovery<'r, Node>) -> Vec<(NodeId, &'r Server)> {
    let server = |node| Some((node, recovery.memory(node)?.server()?));
    let servers = remaining(recovery, recovery.node_list().ids()).into_iter().filter_map(server);
    servers.filter(|(_, server)| server.parts.cluster.is_master()).collect()
}

/// With Zen, masters that have removed each other never meet again.
fn lasting_split(recovery: &Recovery<'_, Node>) -> Option<String> {
    let masters = masters(recovery);
    let is_alone = |(node, _): &(NodeId, &Server)| {
        masters.iter().all(|(other, server)| {
            other == node || !server.parts.applied.state.nodes.contains_key(node)
        })
    };
    let is_split = recovery.config().is_zen() && masters.len() > 1 && masters.iter().all(is_alone);
    is_split.then(|| "Zen does not merge the clusters of a split brain".to_owned())
}

/// A node with a new disk is another voter. Zen does not notice that, and can elect it.
fn lost_voters(recovery: &Recovery<'_, Node>) -> Option<String> {
    let nodes = recovery.node_list();
    let wiped = eligible_nodes(nodes).find(|node| nodes.wipes(*node) > 0)?;
    let has_majority = |voters: &[Voter]| {
        let left = voters.iter().filter(|voter| **voter == Voter::of(nodes, voter.node));
        2 * left.count() > voters.len()
    };
    let states = eligible_nodes(nodes).map(|node| &recovery.durable(node).accepted);
    let last = states.max_by_key(|state| (state.term, state.version))?;
    let can_elect = has_majority(&last.voters) && has_majority(&last.committed_voters);
    (!can_elect).then(|| format!("{} has lost its disk", nodes.name(wiped)))
}

/// Returns why the cluster can't serve its clients without the nodes that are lost for good.
fn intolerable_loss(recovery: &Recovery<'_, Node>) -> Option<String> {
    let config = recovery.config();
    let nodes = recovery.node_list();
    nodes.ids().find(|id| recovery.is_lost(*id))?;

    // An election needs a majority of the last voters. Zen has none, but counts eligible nodes.
    let eligible: Vec<NodeId> = eligible_nodes(nodes).collect();
    let states = eligible.iter().map(|node| &recovery.durable(*node).accepted);
    let last = states.max_by_key(|state| (state.term, state.version))?;
    let lacks_majority = |voters: &[Voter]| {
        let voters: Vec<NodeId> = voters.iter().map(|voter| voter.node).collect();
        too_many_lost(recovery, &voters, "voters", majority(voters.len()))
    };
    let needed = if config.is_zen() { config.zen_minimum() } else { 1 };
    let no_election = too_many_lost(recovery, &eligible, "servers", needed)
        .or_else(|| lacks_majority(&last.voters))
        .or_else(|| lacks_majority(&last.committed_voters));

    // A lost copy is only replaced after a long delay, so the others must be enough.
    let lacks_copies = |(_, routing): (ShardId, &Shard)| {
        let holders: Vec<NodeId> = routing.in_sync.iter().map(|copy| copy.node).collect();
        too_many_lost(recovery, &holders, "servers with a shard", config.active_copies())
            .map(|lost| format!("{lost}, so a shard has too few copies"))
    };
    let data: Vec<NodeId> = data_nodes(nodes).collect();
    no_election
        .or_else(|| too_many_lost(recovery, &data, "servers", config.active_copies()))
        .or_else(|| last.numbered_shards().find_map(lacks_copies))
}

/// Returns why a shard needs an administrator.
fn stuck_shard(
    recovery: &Recovery<'_, Node>,
    has_tried: impl Fn(ShardId) -> bool,
) -> Option<String> {
    let config = recovery.config();
    let nodes = recovery.node_list();
    let (_, master) = *masters(recovery).first()?;
    // The other master of a split can have given the copies other allocation ids.
    let can_lose_copies = config.is_zen() || data_nodes(nodes).any(|node| nodes.wipes(node) > 0);
    master.parts.applied.state.numbered_shards().find_map(|(shard, routing)| {
        let is_gone = |id: &AllocationId| recovery.durable(id.node).copy(shard, *id).is_none();
        if can_lose_copies && routing.in_sync.iter().all(is_gone) {
            return Some(format!("no in-sync copy of shard {shard} is left"));
        }
        let is_refused = routing.has_failed_too_often(config) && has_tried(shard);
        is_refused.then(|| format!("shard {shard} has reached `allocation_max_retries`"))
    })
}

/// The damage of a disk is repaired only after a timeout that other faults do not need.
fn slow_repair(recovery: &Recovery<'_, Node>, wait: Duration) -> Option<String> {
    let config = recovery.config();
    let nodes = recovery.node_list();
    let after = |what, timeout| too_slow(what, timeout + wait, reply_limit(recovery));
    let is_wiped = data_nodes(nodes).any(|node| nodes.wipes(node) > 0);
    let can_lag = !config.is_zen() && eligible_nodes(nodes).any(|node| nodes.had_disk_error(node));
    let replacement = after("the replacement of an erased copy", config.delayed_timeout);
    let removal = after("the removal of a lagging node", config.follower_lag_timeout);
    if is_wiped && replacement.is_some() {
        return replacement;
    }
    if can_lag { removal } else { None }
}

/// Progress requires all nodes that are not lost for good.
/// `has_tried` confirms that a shard has used up its retries.
pub(super) fn suspension(
    recovery: &Recovery<'_, Node>,
    has_tried: impl Fn(ShardId) -> bool,
) -> Option<String> {
    let nodes = recovery.node_list();
    let all = remaining(recovery, servers(nodes));
    let replies = replies(recovery.config(), nodes, Delays::usual(recovery));
    let links = all.iter().flat_map(|from| all.iter().map(move |to| [*from, *to]));
    let blocked_until = links.filter_map(|[from, to]| recovery.blocked_until(from, to)).max();
    let backoff = blocked_until.map(|until| until.since(recovery.window.since) + replies.wait);
    impairment(recovery, &all)
        .or_else(|| intolerable_loss(recovery))
        .or_else(|| lacks_nodes(recovery.config(), nodes).map(str::to_owned))
        .or_else(|| replies.suspension(recovery))
        .or_else(|| too_slow("a reply on a blocked link", backoff?, reply_limit(recovery)))
        .or_else(|| lost_voters(recovery))
        .or_else(|| slow_repair(recovery, replies.wait))
        .or_else(|| {
            if recovery.phase != Phase::Ends {
                return None;
            }
            lasting_split(recovery).or_else(|| stuck_shard(recovery, has_tried))
        })
}

/// `copies-converge` reports a master that gives up too early.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, Node>) -> Option<String> {
        suspension(recovery, |_| true)
    }
}
