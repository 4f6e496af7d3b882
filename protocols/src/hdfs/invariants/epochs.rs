//! An epoch belongs to one NameNode.

use std::collections::BTreeMap;

use sim_engine::{
    EventId, Evidence, Invariant, Look, Meaning, Moment, NodeId, Reads, VecMap, Violation,
};

use super::ONE_WRITER_PER_EPOCH;
use crate::hdfs::HdfsNode;
use crate::hdfs::config::HdfsConfig;
use crate::hdfs::disk::{Change, Delta};
use crate::hdfs::message::{Invocation, Message};
use crate::kit::to_u64;

#[derive(Debug, Default)]
pub(super) struct OneWriterPerEpoch {
    /// The first call of each epoch.
    writers: BTreeMap<u64, (NodeId, EventId)>,
    /// The last promise that each JournalNode has synced.
    promises: VecMap<NodeId, (u64, EventId)>,
    evidence: Vec<Meaning>,
}

impl OneWriterPerEpoch {
    /// Two majorities share a JournalNode, so two writers in an epoch need a repeated promise.
    fn check_promises(&mut self, look: &Look<'_, HdfsNode>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            // A promise that the disk has lost is no fault of the JournalNode.
            let stored = look.durable(look.node).journal.promised_epoch;
            self.promises.retain(|id, (epoch, _)| *id != look.node || *epoch <= stored);
        }
        for delta in look.synced {
            let Delta::Journal(Change::Promise { epoch }) = *delta else { continue };
            if let Some((promised, earlier)) = self.promises.insert(look.node, (epoch, look.event))
                && epoch <= promised
            {
                let journal = look.node_list().name(look.node);
                let why = format!("{journal} promises epoch {epoch} after epoch {promised}");
                return Err(Violation::new(why, [earlier, look.event]));
            }
        }
        Ok(())
    }
}

impl Invariant<HdfsNode> for OneWriterPerEpoch {
    fn name(&self) -> &'static str {
        ONE_WRITER_PER_EPOCH.name
    }

    fn reads(&self, _: &HdfsConfig) -> Reads {
        Reads::MESSAGES.and(Reads::DISKS).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, HdfsNode>) -> Result<(), Violation> {
        self.check_promises(look)?;
        for (event, _, message) in look.sent() {
            let Message::Call(Invocation { epoch: epoch @ 1.., .. }) = message else { continue };
            let (writer, first_call) = *self.writers.entry(*epoch).or_insert((look.node, event));
            if writer != look.node {
                let one = look.node_list().name(writer);
                let other = look.node_list().name(look.node);
                let why = format!("{one} and {other} both write in epoch {epoch}");
                let side = |node, at| Evidence::new(node, at, format!("writes in epoch {epoch}"));
                self.evidence =
                    vec![side(writer, first_call).into(), side(look.node, event).into()];
                return Err(Violation::new(why, [first_call, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        to_u64(self.writers.len())
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
