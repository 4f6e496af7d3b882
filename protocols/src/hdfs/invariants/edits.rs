//! What a client was told is in the namespace of every later active NameNode.

use std::collections::BTreeMap;

use sim_engine::{EventId, Invariant, Look, NodeId, Operation, Reads, Violation};

use super::ACKNOWLEDGED_EDITS_SURVIVE;
use crate::hdfs::HdfsNode;
use crate::hdfs::config::HdfsConfig;
use crate::hdfs::facts::Fact;
use crate::hdfs::message::Message;
use crate::hdfs::roles::NAME_NODE;
use crate::kit::{Answer, Request, Response, of_kind};

#[derive(Debug, Default)]
pub(super) struct AcknowledgedEditsSurvive {
    /// The updates without an acknowledgement, by client and number.
    requested: BTreeMap<(NodeId, u64), Request>,
    /// The highest epoch in the calls of each NameNode.
    epochs: BTreeMap<NodeId, u64>,
    acknowledged: Vec<Acknowledged>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct Acknowledged {
    request: Request,
    epoch: u64,
    event: EventId,
}

impl AcknowledgedEditsSurvive {
    /// Checks the acknowledgements from the position `from` on. A NameNode can become active after
    /// its successor, so the epochs order them, and not the time.
    fn check(&mut self, look: &Look<'_, HdfsNode>, from: usize) -> Result<(), Violation> {
        for id in of_kind(look.node_list(), NAME_NODE) {
            let running = look.memory(id).and_then(|node| node.server()?.name_node());
            let Some(name_node) = running else { continue };
            let Some(epoch) = name_node.active_epoch() else { continue };
            for edit in self.acknowledged[from..].iter().filter(|edit| edit.epoch < epoch) {
                self.exercised += 1;
                if !name_node.has_applied(&edit.request) {
                    let why = format!(
                        "{} is active in epoch {epoch} without `{}`, acknowledged in epoch {}",
                        look.node_list().name(id),
                        edit.request,
                        edit.epoch
                    );
                    return Err(Violation::new(why, [edit.event, look.event]));
                }
            }
        }
        Ok(())
    }
}

impl Invariant<HdfsNode> for AcknowledgedEditsSurvive {
    fn name(&self) -> &'static str {
        ACKNOWLEDGED_EDITS_SURVIVE.name
    }

    fn reads(&self, _: &HdfsConfig) -> Reads {
        Reads::MESSAGES.and(Reads::FACTS)
    }

    fn look(&mut self, look: &Look<'_, HdfsNode>) -> Result<(), Violation> {
        let known = self.acknowledged.len();
        for (event, to, message) in look.sent() {
            match message {
                Message::Request(request)
                    if !matches!(request.operation, Operation::Read { .. }) =>
                {
                    self.requested.insert((look.node, request.seq), *request);
                }
                Message::Call(invocation) => {
                    // A slow JournalNode gets the first calls of a takeover late.
                    let epoch = self.epochs.entry(look.node).or_default();
                    *epoch = invocation.epoch.max(*epoch);
                }
                Message::Response(Response { seq, answer: Answer::Applied(_) }) => {
                    let Some(request) = self.requested.remove(&(to, *seq)) else { continue };
                    let epoch = self.epochs.get(&look.node).copied().unwrap_or(0);
                    self.acknowledged.push(Acknowledged { request, epoch, event });
                }
                _ => {}
            }
        }
        if look.facts().any(|(_, fact)| matches!(fact, Fact::BecameActive { .. })) {
            self.check(look, 0)
        } else if known < self.acknowledged.len() {
            self.check(look, known)
        } else {
            Ok(())
        }
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
