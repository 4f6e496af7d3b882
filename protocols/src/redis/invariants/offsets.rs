//! Offsets only increase.

use sim_engine::{Invariant, Look, Moment, Reads, Violation};

use super::{slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::roles::RedisRole;

/// The offset of a process decreases only when it loads a snapshot.
#[derive(Clone, Debug, Default)]
pub struct OffsetMonotonicity {
    /// The offset of each server, and whether it was loading a snapshot.
    last: Vec<(u64, bool)>,
    exercised: u64,
}

impl Invariant<RedisNode> for OffsetMonotonicity {
    fn name(&self) -> &'static str {
        "offset-monotonicity"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(server) = stepped(look) else { return Ok(()) };
        let offset = server.position().offset;
        let (last, was_loading) =
            std::mem::replace(slot(&mut self.last, look.node), (offset, server.is_loading()));
        self.exercised += u64::from(offset > last);
        if offset >= last || look.moment == Moment::Boot || was_loading {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("the offset of {name} decreased from {last} to {offset}");
        Err(Violation::new(why, [look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
