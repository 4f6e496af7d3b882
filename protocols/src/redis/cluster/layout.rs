//! The cluster at the beginning of a run.

use sim_engine::{NodeId, NodeList, SetupError, SetupPart};

use crate::redis::Cx;
use crate::redis::roles::{RedisRole, ServerSettings};
use crate::redis::state::cluster::{Edit, NodesConf, SLOTS, Slots};

pub(super) fn settings(node_list: &NodeList<RedisRole>, node: NodeId) -> Option<&ServerSettings> {
    match &node_list.node_spec(node).role {
        RedisRole::Server(settings) => Some(settings),
        RedisRole::Client(_) | RedisRole::Sentinel(_) => None,
    }
}

/// The node ID, which decides ties: `run_id`, or the position in the list of nodes.
pub(super) fn node_id(cx: &Cx<'_>, node: NodeId) -> impl Ord + use<> {
    (settings(cx.node_list(), node).and_then(|it| it.run_id), node)
}

/// Returns `nodes.conf` of the servers that do not join later.
pub(super) fn initial(cx: &Cx<'_>) -> NodesConf {
    let node_list = cx.node_list();
    let servers = node_list.ids().filter_map(|id| Some((id, settings(node_list, id)?)));
    let servers: Vec<_> = servers.filter(|(_, it)| !it.cluster.joins).collect();
    let has_slots = servers.iter().any(|(_, it)| it.cluster.slots.is_some());
    let has_roles = has_slots || servers.iter().any(|(_, it)| it.replica_of.is_some());
    let shards = (servers.len() / (usize::from(cx.config().cluster.replicas) + 1)).max(1);
    let mut conf = NodesConf::new(node_list.len());
    let mut masters = Vec::new();
    let mut replicas = Vec::new();
    for (n, (node, settings)) in servers.iter().enumerate() {
        let master = if has_roles {
            settings.replica_of.as_deref().and_then(|name| node_list.find(name))
        } else {
            (n >= shards).then(|| servers[n % shards].0)
        };
        replicas.extend(master.map(|master| Edit::Role(*node, Some(master))));
        masters.extend(master.is_none().then_some((node, settings)));
        conf.current_epoch += 1;
        conf.apply(&Edit::Role(*node, None));
        conf.apply(&Edit::ConfigEpoch(*node, conf.current_epoch));
    }
    let first = |n: usize| {
        u16::try_from((n * usize::from(SLOTS) + masters.len() / 2) / masters.len()).unwrap_or(SLOTS)
    };
    for (n, (node, settings)) in masters.iter().enumerate() {
        let slots = if has_slots {
            settings.cluster.slots.clone().unwrap_or_default()
        } else {
            std::iter::once(first(n)..first(n + 1)).collect()
        };
        conf.apply(&Edit::Assign(slots, Some(**node)));
    }
    // As with `redis-cli --cluster create`, so that a master without a replica gets none later.
    for role in &replicas {
        conf.apply(role);
    }
    conf
}

/// Checks that the roles describe a cluster.
pub(super) fn check(node_list: &NodeList<RedisRole>) -> Result<(), SetupError> {
    let mut is_owned = vec![false; usize::from(SLOTS)];
    for (id, node_spec) in node_list.iter() {
        let fail = |what: &str| Err(SetupError::new(SetupPart::Role(id), what));
        let ServerSettings { replica_of, cluster, .. } = match &node_spec.role {
            RedisRole::Server(settings) => settings,
            RedisRole::Sentinel(_) => return fail("expected the role `server` or `client`"),
            RedisRole::Client(it) if it.asks_sentinels || it.wait.is_some() => {
                return fail("a client of a cluster has no options `asks_sentinels` and `wait`");
            }
            RedisRole::Client(_) => continue,
        };
        let options = [replica_of.is_some(), cluster.slots.is_some(), cluster.joins];
        if options.iter().filter(|is_set| **is_set).count() > 1 {
            return fail("use only one of `replica_of`, `cluster.slots` and `cluster.joins`");
        }
        let master = replica_of.as_ref().and_then(|it| settings(node_list, node_list.find(it)?));
        if master.is_some_and(|it| it.replica_of.is_some() || it.cluster.joins) {
            return fail("`replica_of` must name a master without `cluster.joins`");
        }
        for slot in cluster.slots.iter().flat_map(Slots::ranges).flatten() {
            if std::mem::replace(&mut is_owned[usize::from(slot)], true) {
                return fail(&format!("`cluster.slots`: slot {slot} is assigned twice"));
            }
        }
    }
    Ok(())
}
