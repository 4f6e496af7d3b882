//! Progress after faults. It requires that every node recovers, unless a script has left it down
//! for good. Then a majority of the quorum and enough in-sync replicas must remain.

use sim_engine::{
    DiskSpec, Duration, InvariantInfo, Link, NodeId, NodeList, Phase, Protocol, Violation,
};

use super::{Recovery, broker};
use crate::embedded::converted;
use crate::kafka::config::{Mode, share};
use crate::kafka::topic::{Partition, Topic};
use crate::kafka::{KafkaConfig, KafkaNode, KafkaRole, Server};
use crate::kit::quorum::majority;
use crate::kit::time_bounds::{Delays, Replies, Timeout};
use crate::kit::{
    RecoveringService, Recovers, RecoveryInvariant, impairment, liveness, lost_contact, of_kind,
    remaining, servers, to_u64, too_many_lost,
};
use crate::raft::{Raft, RaftConfig};
use crate::slow_election::HostsZookeeper;
use crate::zab::{Zab, ZabNode};

pub(super) const CATCH_UP: InvariantInfo = liveness(
    "replicas-catch-up",
    "the ISR is full after recovery",
    "after faults end, each partition gets a leader, and all replicas join its ISR with its log",
);

/// Returns what progress needs, or why the quorum need not make any.
pub(in crate::kafka) fn replies(
    config: &KafkaConfig,
    node_list: &NodeList<KafkaRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Replies, &'static str> {
    if link.loss > 0 {
        return Err("a lost segment can block a connection for any time");
    }
    let round = Delays::of(link, disk).round_trip();
    // A connection, a request, and a decision that waits for the quorum.
    let exchange = round.times(3);
    let reason = "the delays do not fit the timeouts";
    let timeout = |what, need, limit| Timeout::new(what, need, limit, reason);
    let clients = || node_list.iter().filter_map(|(_, node_spec)| node_spec.role.client());
    let request_timeouts = || clients().map(|own| own.retry.unwrap_or(config.request_timeout));
    let patience = request_timeouts().chain(clients().filter_map(|own| own.give_up)).min();
    let fetch = config.replica_fetch_wait_max + exchange;
    let mut timeouts = vec![
        timeout("a write", exchange, patience.unwrap_or(config.request_timeout)),
        timeout("a fetch", fetch, config.broker_request_timeout.min(config.replica_lag_time_max)),
        timeout(
            "a connection",
            round,
            config
                .setup_limit(config.replica_socket_timeout)
                .min(config.connection_setup_timeout_max),
        ),
        timeout("a proposal", exchange, config.controller_socket_timeout),
    ];
    let membership = match config.mode {
        Mode::Kraft => {
            let session = config.broker_session_timeout;
            let renewal = config.broker_heartbeat_interval + exchange;
            timeouts.push(timeout("a heartbeat", exchange, share(session, 2)));
            timeouts.push(timeout("the next heartbeat", renewal, session));
            let metadata = config.metadata_wait() + exchange;
            timeouts.push(timeout("a fetch of metadata", metadata, config.quorum_fetch_timeout));
            // The controller is the only client of Raft, and never gives up.
            let raft =
                RaftConfig { client_give_up: session.max(round).times(1_000), ..config.raft() };
            let quorum = converted(node_list, KafkaRole::in_raft);
            let voters = to_u64(of_kind(node_list, "quorum").count());
            let search = (config.controller_backoff() + exchange).times(voters);
            let election = Raft::recovery_time(&raft, &quorum, link, disk).or(Err(reason))?;
            // A heartbeat can time out, and the pause after it can be as long as a session.
            let backoff = share(session, 2) + session;
            election + search + session + backoff + renewal.times(2)
        }
        Mode::Zookeeper => {
            let ensemble = converted(node_list, KafkaRole::in_zookeeper);
            let brokers = to_u64(of_kind(node_list, "broker").count());
            let calls = round.times(4 * (brokers + u64::from(config.partitions)));
            // The brokers derive waits of their own from the timeout that they ask for.
            let session = config.sessions().granted().max(config.zookeeper_session_timeout);
            let sessions = session.times(2);
            Zab::recovery_time(&config.zookeeper(), &ensemble, link, disk)? + sessions + calls
        }
    };
    let stale_request = config.broker_request_timeout.max(config.controller_socket_timeout);
    let rejoin = stale_request + config.replica_fetch_backoff + fetch.times(2);
    let setup = config.connection_setup_timeout_max;
    let request = request_timeouts().max().unwrap_or_default().max(setup)
        + config.retry_backoff_max.max(config.reconnect_backoff_max)
        + exchange;
    Ok(Replies::new(timeouts, membership + rejoin + request.times(2)))
}

impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        let node_list = recovery.node_list();
        let all = remaining(recovery, servers(node_list));
        impairment(recovery, &all).or_else(|| intolerable_loss(recovery)).or_else(|| match replies(
            recovery.config(),
            node_list,
            recovery.usual_link(),
            recovery.usual_disk(),
        ) {
            Ok(replies) => replies.suspension(recovery),
            Err(reason) => Some(reason.to_owned()),
        })
    }
}

/// Returns why the cluster can't serve its clients without the nodes that are lost for good.
fn intolerable_loss(recovery: &Recovery<'_>) -> Option<String> {
    let node_list = recovery.node_list();
    node_list.ids().find(|id| recovery.is_lost(*id))?;

    let voters: Vec<NodeId> = of_kind(node_list, "quorum").collect();
    let topic = Topic::new(recovery.config(), node_list);
    let lacks_replicas = |partition| {
        too_many_lost(recovery, topic.replicas(partition), "replicas", topic.min_isr())
            .map(|lost| format!("{lost}, and `min.insync.replicas` is {}", topic.min_isr()))
            .or_else(|| lost_isr(recovery, &topic, partition))
    };
    too_many_lost(recovery, &voters, "servers of the quorum", majority(voters.len()))
        .or_else(|| topic.partitions().find_map(lacks_replicas))
        .or_else(|| lost_contact(recovery, KafkaRole::client))
}

/// Only an in-sync replica may become the leader, so a partition waits if all of those are lost.
fn lost_isr(recovery: &Recovery<'_>, topic: &Topic, partition: Partition) -> Option<String> {
    let replicas = topic.replicas(partition);
    let lost = replicas.iter().find(|id| recovery.is_lost(**id))?;

    // The remaining brokers may only learn the last ISR during the recovery.
    let others = remaining(recovery, replicas.iter().copied());
    let states = others.iter().filter_map(|id| broker(recovery.memory(*id))?.replica(partition));
    let latest = states.max_by_key(|replica| replica.state().leader_epoch)?.state();
    let is_lost = recovery.phase == Phase::Ends && !latest.isr.iter().any(|id| others.contains(id));

    let name = recovery.node_list().name(*lost);
    is_lost.then(|| format!("{partition} has no in-sync replica besides {name}"))
}

#[derive(Debug, Default)]
pub(super) struct CatchUp;

impl RecoveryInvariant<KafkaNode> for CatchUp {
    const NAME: &'static str = CATCH_UP.name;

    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        <KafkaNode as Recovers>::suspension(recovery)
    }

    fn check(&self, recovery: &Recovery<'_>) -> Result<u64, Violation> {
        let topic = Topic::new(recovery.config(), recovery.node_list());
        match topic.partitions().find_map(|partition| defect(recovery, &topic, partition)) {
            Some(why) => Err(Violation::new(why, [recovery.event])),
            None => Ok(recovery.config().partitions.into()),
        }
    }
}

fn defect(recovery: &Recovery<'_>, topic: &Topic, partition: Partition) -> Option<String> {
    let replica = |id: &NodeId| broker(recovery.memory(*id))?.replica(partition);
    let replicas = remaining(recovery, topic.replicas(partition).iter().copied());
    let leaders = replicas.iter().filter_map(replica).filter(|own| own.leads());
    let Some(leader) = leaders.max_by_key(|own| own.state().leader_epoch) else {
        return Some(format!("{partition} has no leader"));
    };
    let state = leader.state();
    let last_committed =
        |id: NodeId| broker(recovery.memory(id))?.log(partition).term_at(leader.high_watermark());
    let follows = |id: &NodeId| {
        replica(id).is_some_and(|own| own.state().leader_epoch == state.leader_epoch)
            && last_committed(*id) == state.leader.and_then(last_committed)
    };
    let late = replicas.iter().find(|id| !state.isr.contains(id) || !follows(id))?;
    let name = recovery.node_list().name(*late);
    Some(format!("{name} is not in sync with the leader of {partition}"))
}

impl HostsZookeeper for Server {
    fn zookeeper(&self) -> Option<&ZabNode> {
        self.zookeeper_server()
    }

    fn usual_wait(recovery: &Recovery<'_>) -> Option<Duration> {
        let (link, disk) = (recovery.usual_link(), recovery.usual_disk());
        Some(replies(recovery.config(), recovery.node_list(), link, disk).ok()?.wait)
    }
}
