//! The invariants about clients, with the requirements of a failover.
//!
//! `requests-answered` and `operations-succeed` have the same conditions as in plain replication,
//! and are also suspended whenever `sentinels-agree` is.

use sim_engine::{NodeId, Phase, Recovery};

use super::agreement;
use crate::kit::{Precondition, connection_fault, too_slow, with_clients};
use crate::redis::invariants::server;
use crate::redis::roles::{RedisRole, sentinels, servers};
use crate::redis::sentinel::evidence::hellos::View;
use crate::redis::{MasterLink, RedisNode};

/// Clients are served once the Sentinels agree.
#[derive(Clone, Debug, Default)]
pub(super) struct Agreement;

impl Precondition<RedisNode> for Agreement {
    fn unmet(&self, recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let all: Vec<NodeId> = sentinels(recovery.node_list()).collect();
        agreement::suspension(recovery)
            .or_else(|| connection_fault(recovery, &with_clients(recovery, &all)))
            .or_else(|| impatience(recovery))
            .or_else(|| disagreement(recovery))
    }
}

/// After its connect timeout, a client without an address turns to the next Sentinel.
fn impatience(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let question = recovery.usual_link().delay.longest().times(4);
    recovery.node_list().iter().find_map(|(_, node_spec)| {
        let RedisRole::Client(client) = &node_spec.role else { return None };
        let retry = client.retry.unwrap_or(recovery.config().client_retry);
        let patience = recovery.config().connect_timeout(retry, question);
        if client.asks_sentinels { too_slow("a reply", question, patience) } else { None }
    })
}

/// `sentinels-agree` is violated then, and looks for the cause.
fn disagreement(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    if recovery.phase != Phase::Ends {
        return None;
    }
    let views = View::all(recovery.node_list(), |node| recovery.memory(node));
    let master = views.first()?.master;
    let is_astray = |node: NodeId| {
        let expected = (node != master).then_some(master);
        server(recovery.memory(node))
            .is_some_and(|own| own.master().map(MasterLink::node) != expected)
    };
    let differs = views.iter().any(|view| view.master != master)
        || servers(recovery.node_list()).any(is_astray);
    differs.then(|| "Sentinels and servers do not agree on the master".to_owned())
}
