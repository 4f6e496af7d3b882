//! The invariants about clients, with the requirements of a failover.

use sim_engine::{Invariant, Look, NodeId, Phase, Reads, Recovery, Violation};

use super::agreement;
use super::overlap::View;
use crate::kit::{RecoveryWatch, connection_fault, too_slow, with_clients};
use crate::redis::config::RedisConfig;
use crate::redis::invariants::server;
use crate::redis::roles::{RedisRole, sentinels, servers};
use crate::redis::{MasterLink, RedisNode};

/// An invariant of the kit that checks only recoveries, judged only if Sentinels must agree.
#[derive(Debug, Default)]
pub(super) struct Served<I> {
    inner: I,
    watch: RecoveryWatch,
    exercised: u64,
}

impl<I: Invariant<RedisNode>> Invariant<RedisNode> for Served<I> {
    fn name(&self) -> &'static str {
        self.inner.name()
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, RedisNode>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        let before = self.inner.exercised();
        let result = self.inner.recovery(recovery);
        if !self.watch.is_due_unless(recovery, suspension) {
            return Ok(());
        }
        self.exercised += self.inner.exercised() - before;
        result
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason().or_else(|| self.inner.suspension_reason())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

fn suspension(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let all: Vec<NodeId> = sentinels(recovery.node_list()).collect();
    agreement::suspension(recovery)
        .or_else(|| connection_fault(recovery, &with_clients(recovery, &all)))
        .or_else(|| impatience(recovery))
        .or_else(|| disagreement(recovery))
}

/// At each retry, a client without an address turns to the next Sentinel.
fn impatience(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let question = recovery.usual_link().delay.longest().times(4);
    recovery.node_list().iter().find_map(|(_, node_spec)| {
        let RedisRole::Client(client) = &node_spec.role else { return None };
        let retry = client.retry.unwrap_or(recovery.config().client_retry);
        if client.asks_sentinels { too_slow("a reply", question, retry) } else { None }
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
