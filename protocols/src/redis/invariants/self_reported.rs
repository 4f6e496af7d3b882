//! A released check that reads the tables of the master. The protocols use `wait.rs` instead.
#![expect(deprecated, reason = "the implementations of these checks")]

use sim_engine::{EventId, InvariantInfo, Look, Reads, Violation};

use super::emitter;
use super::wait::WAIT_MEANS_EXECUTED;
use crate::kit::{Checked, FactInvariant};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::{Fact, WAIT};

/// `WAIT` returns the number of replicas that have acknowledged the writes of the client. These
/// replicas may still lose them, or not be promoted.
#[derive(Debug, Default)]
#[deprecated = "it trusts the master; `RedisReplication::invariants` has a check that observes"]
pub struct WaitMeansExecuted;

impl FactInvariant<RedisNode> for WaitMeansExecuted {
    const INFO: InvariantInfo = WAIT_MEANS_EXECUTED;

    fn reads(_: &RedisConfig) -> Reads {
        Reads::facts(WAIT)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, RedisNode>) -> Checked {
        let (Fact::WaitReply { replicas, offset, .. }, Some(server)) = (fact, emitter(look, event))
        else {
            return Ok(false);
        };
        let having = server.replicas().iter().filter(|replica| replica.acked() >= *offset).count();
        if usize::try_from(*replicas).is_ok_and(|replicas| replicas <= having) {
            return Ok(*replicas > 0);
        }
        let why = format!("WAIT returned {replicas}, but {having} replicas have the write");
        Err(Violation::new(why, [event]))
    }
}
