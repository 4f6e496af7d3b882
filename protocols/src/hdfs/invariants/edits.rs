//! What a client was told is on a majority of the JournalNodes, and in the namespace of every
//! later active NameNode.

use std::collections::BTreeSet;

use sim_engine::{EventId, Invariant, Look, Moment, NodeId, Operation, Reads, VecMap, Violation};

use super::ACKNOWLEDGED_EDITS_SURVIVE;
use crate::hdfs::HdfsNode;
use crate::hdfs::config::HdfsConfig;
use crate::hdfs::disk::{Change, Delta, Edit, Segment};
use crate::hdfs::facts::Fact;
use crate::hdfs::message::Message;
use crate::hdfs::roles::{JOURNAL_NODE, NAME_NODE};
use crate::kit::quorum::majority;
use crate::kit::{Answer, Request, Response, of_kind};

#[derive(Debug, Default)]
pub(super) struct AcknowledgedEditsSurvive {
    /// The last update of each client.
    requested: VecMap<NodeId, Requested>,
    /// The highest epoch in the calls of each NameNode.
    epochs: VecMap<NodeId, u64>,
    acknowledged: Vec<Acknowledged>,
    exercised: u64,
}

#[derive(Debug)]
struct Requested {
    request: Request,
    /// The JournalNodes that have synced it.
    copies: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, Debug)]
struct Acknowledged {
    request: Request,
    epoch: u64,
    event: EventId,
}

impl AcknowledgedEditsSurvive {
    fn count_copies(&mut self, look: &Look<'_, HdfsNode>) {
        for delta in look.synced {
            let Delta::Journal(
                Change::Append { edits, .. }
                | Change::Download { segment: Segment { edits, .. }, .. },
            ) = delta
            else {
                continue;
            };
            for update in self.requested.values_mut() {
                if edits.contains(&Edit::Update(update.request)) {
                    update.copies.insert(look.node);
                }
            }
        }
    }

    /// Only a wipe takes an edit from a disk without a takeover.
    fn check_wipe(&self, look: &Look<'_, HdfsNode>) -> Result<(), Violation> {
        let journals = of_kind(look.node_list(), JOURNAL_NODE).map(|id| &look.durable(id).journal);
        let segments: Vec<&Segment> = journals.flat_map(|files| files.segments.values()).collect();
        let is_stored =
            |request| segments.iter().any(|segment| segment.edits.contains(&Edit::Update(request)));
        let Some(lost) = self.acknowledged.iter().find(|edit| !is_stored(edit.request)) else {
            return Ok(());
        };
        let why = format!("the acknowledged `{}` is on no JournalNode", lost.request);
        Err(Violation::new(why, [lost.event, look.event]))
    }

    /// Checks the acknowledgments from the position `from` on. A NameNode can become active after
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
        Reads::MESSAGES.and(Reads::FACTS).and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, HdfsNode>) -> Result<(), Violation> {
        self.count_copies(look);
        if look.moment == Moment::Crash && look.node_list().wipes(look.node) > 0 {
            self.check_wipe(look)?;
        }
        let known = self.acknowledged.len();
        for (event, to, message) in look.sent() {
            match message {
                Message::Request(request)
                    if !matches!(request.operation, Operation::Read { .. }) =>
                {
                    let last = self.requested.get(&look.node);
                    if last.is_none_or(|last| last.request != *request) {
                        let update = Requested { request: *request, copies: BTreeSet::new() };
                        self.requested.insert(look.node, update);
                    }
                }
                Message::Call(invocation) => {
                    // A slow JournalNode gets the first calls of a takeover late.
                    let epoch = self.epochs.entry(look.node).or_default();
                    *epoch = invocation.epoch.max(*epoch);
                }
                Message::Response(Response { seq, answer: Answer::Applied(_) }) => {
                    let update = self.requested.get(&to).filter(|last| last.request.seq == *seq);
                    let Some(&Requested { request, ref copies }) = update else { continue };
                    self.exercised += 1;
                    if copies.len() < majority(of_kind(look.node_list(), JOURNAL_NODE).count()) {
                        let why = format!("`{request}` is acknowledged before a majority has it");
                        return Err(Violation::new(why, [event]));
                    }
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
