//! The invariant of acknowledged writes.

use sim_engine::{
    EventId, Invariant, InvariantInfo, Look, NodeId, Operation, Reads, Reply, VecMap, Violation,
};

use crate::kit::{Answer, Request, Response, quorum, safety, servers};
use crate::quorum_primary::PrimaryNode;
use crate::quorum_primary::config::PrimaryConfig;
use crate::quorum_primary::message::Message;

pub(super) const INFO: InvariantInfo = safety(
    "durability",
    "writes are on a majority of disks",
    "when a primary acknowledges a write, a majority has it or a copy that replaced it on disk",
);

/// Compares the responses to clients with the disks.
#[derive(Debug, Default)]
pub(super) struct Durability {
    /// The last request that each client has sent. It ignores responses to earlier ones.
    requests: VecMap<NodeId, Request>,
    exercised: u64,
}

impl Durability {
    fn check(
        &mut self,
        look: &Look<'_, PrimaryNode>,
        client: NodeId,
        seq: u64,
        event: EventId,
    ) -> Result<(), Violation> {
        let Some(request) = self.requests.get(&client).filter(|last| last.seq == seq) else {
            return Ok(());
        };
        let Operation::Write { key, value } = request.operation else { return Ok(()) };
        self.exercised += 1;
        let has_write = |server: &NodeId| {
            let sessions = look.durable(*server).copies.requests.get(&key);
            sessions.and_then(|sessions| sessions.get(&request.session)) >= Some(&seq)
        };
        let copies = servers(look.node_list()).filter(has_write).count();
        let n = servers(look.node_list()).count();
        if copies >= quorum::majority(n) {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} acknowledged {key}={value}, which is on {copies} of {n} disks");
        Err(Violation::new(why, [event]))
    }
}

impl Invariant<PrimaryNode> for Durability {
    fn name(&self) -> &'static str {
        INFO.name
    }

    fn reads(&self, _: &PrimaryConfig) -> Reads {
        Reads::MESSAGES
    }

    fn look(&mut self, look: &Look<'_, PrimaryNode>) -> Result<(), Violation> {
        for (event, to, message) in look.sent() {
            match message {
                Message::Request(request) => {
                    self.requests.insert(look.node, *request);
                }
                Message::Response(Response { seq, answer: Answer::Applied(Reply::Done) }) => {
                    self.check(look, to, *seq, event)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
