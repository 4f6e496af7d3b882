//! The slot maps of clients, and the errors that they get during a migration.

use sim_engine::{End, Ending, Invariant, InvariantInfo, Reads, Violation};

use super::violation;
use crate::kit::safety;
use crate::redis::cluster::evidence::Step;
use crate::redis::cluster::facts::{ClusterFact, REDIRECTS};
use crate::redis::cluster::node::{CROSS_SLOT, TRY_AGAIN};
use crate::redis::facts::Fact;
use crate::redis::{Connections, RedisConfig, RedisNode};

/// Also counts the redirects of all clients.
#[derive(Debug, Default)]
pub(super) struct AskKeepsMap {
    moved: u64,
    asked: u64,
}

impl AskKeepsMap {
    pub(super) const INFO: InvariantInfo = safety(
        "ask-keeps-slot-map",
        "ASK does not change the slot map",
        "a client does not change its slot map because of ASK",
    );
}

impl Invariant<RedisNode> for AskKeepsMap {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(REDIRECTS)
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let Some(RedisNode::Client(client)) = look.memory(look.node) else { return Ok(()) };
        let Connections::Cluster(client) = client.router() else { return Ok(()) };
        for (event, fact) in look.facts() {
            self.moved += u64::from(matches!(fact, Fact::Cluster(ClusterFact::Moved { .. })));
            let Fact::Cluster(ClusterFact::Ask { slot, to, is_new, .. }) = fact else { continue };
            self.asked += 1;
            if *is_new && u16::try_from(*slot).is_ok_and(|it| client.map.owner(it) == Some(*to)) {
                let what = format!("changes the owner of slot {slot} after ASK");
                return Err(violation(look, event, &what));
            }
        }
        Ok(())
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        Some(("redirects", self.moved + self.asked))
    }

    fn exercised(&self) -> u64 {
        self.asked
    }
}

/// Each operation of a client is a command with one key.
#[derive(Debug, Default)]
pub(super) struct OneKeyNeedsNoRetry {
    exercised: u64,
}

impl OneKeyNeedsNoRetry {
    pub(super) const INFO: InvariantInfo = safety(
        "tryagain-needs-several-keys",
        "TRYAGAIN needs several keys",
        "a command with one key is never refused with TRYAGAIN or CROSSSLOT",
    );
}

impl Invariant<RedisNode> for OneKeyNeedsNoRetry {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Step<'_>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        for record in &end.history.operations {
            let Some(ended) = &record.ended else { continue };
            self.exercised += 1;
            if let Ending::Failed(reason @ (TRY_AGAIN | CROSS_SLOT)) = ended.ending {
                let client = end.node_list().name(record.client);
                let why = format!("a command of {client} with one key is refused: {reason}");
                return Err(Violation::new(why, [record.invoked, ended.event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
