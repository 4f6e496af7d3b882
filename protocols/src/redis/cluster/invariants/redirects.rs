//! The slot maps of clients.

use sim_engine::{Invariant, InvariantInfo, Reads, Violation};

use super::{Step, violation};
use crate::kit::safety;
use crate::redis::cluster::facts::{ClusterFact, REDIRECTS};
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
