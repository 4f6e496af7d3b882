//! The invariant of CheckQuorum: an isolated leader steps down (dissertation 6.2).

use sim_engine::{Instant, Invariant, Look, Moment, Reads, Violation};

use super::{entry_mut, server};
use crate::raft::RaftNode;
use crate::raft::config::RaftConfig;
use crate::raft::facts::{Fact, StepDown};
use crate::raft::server::{Role, Server};

/// Time limit for an isolated leader in minimum election timeouts. Two suffice for a running
/// process; a slow one checks its quorum late.
const TIMEOUTS: u64 = 6;

/// With CheckQuorum, a leader without contact to a majority steps down.
#[derive(Clone, Debug, Default)]
pub(super) struct IsolatedLeaderStepsDown {
    /// The isolated leaders.
    isolation: Vec<Option<Isolation>>,
    exercised: u64,
}

/// A leader without contact to a majority.
#[derive(Clone, Copy, Debug)]
struct Isolation {
    since: Instant,
    /// When the time limit was first exceeded. A paused process can react only after that.
    overdue: Option<Instant>,
}

/// Returns true if the server is a leader and no majority replied since the last CheckQuorum.
fn is_isolated(server: &Server) -> bool {
    let Role::Leader(leadership) = &server.role else { return false };
    let answers = |id| leadership.progress.iter().any(|peer| peer.peer == id && peer.is_active);
    !server.members.is_quorum(|id| id == server.id || answers(id))
}

impl Invariant<RaftNode> for IsolatedLeaderStepsDown {
    fn name(&self) -> &'static str {
        "isolated-leader-steps-down"
    }

    fn reads(&self, config: &RaftConfig) -> Reads {
        if config.check_quorum { Reads::STEPS } else { Reads::NOTHING }
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let by_itself = |fact: &Fact| {
            matches!(fact, Fact::SteppedDown { why: StepDown::QuorumNotActive { .. } })
        };
        if look.facts().any(|(_, fact)| by_itself(fact)) {
            self.exercised += 1;
        }
        let isolation = entry_mut(&mut self.isolation, look.node);
        if look.moment == Moment::Crash || !server(look, look.node).is_some_and(is_isolated) {
            *isolation = None;
            return Ok(());
        }
        let timeout = look.config().election_timeout.min;
        let isolation = isolation.get_or_insert(Isolation { since: look.at, overdue: None });
        let length = look.at.since(isolation.since);
        if length < timeout.times(TIMEOUTS) {
            return Ok(());
        }
        if look.at.since(*isolation.overdue.get_or_insert(look.at)) < timeout {
            return Ok(());
        }
        self.exercised += 1;
        let name = look.node_list().name(look.node);
        let why = format!("{name} is still leader after {length} without contact to a majority");
        Err(Violation::new(why, [look.event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
