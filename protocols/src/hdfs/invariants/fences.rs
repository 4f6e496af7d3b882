//! The deposed NameNodes that the configured fencing leaves running.
//!
//! A NameNode is deposed once any call has had a later epoch. After it has confirmed a fence, it is
//! never exempt in the epoch that it had then, because the fence had to stop it. With `sshfence`,
//! only the epochs up to the last one whose fence came too early are exempt.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{Look, NodeId};

use crate::hdfs::HdfsNode;
use crate::hdfs::config::FencingMethod;
use crate::hdfs::facts::Fact;
use crate::hdfs::message::{Call, Invocation, Message};

#[derive(Debug, Default)]
pub(super) struct Fences {
    /// For each machine, the highest epoch in any call when it last confirmed a fence.
    confirmed: BTreeMap<NodeId, u64>,
    /// The machines that have confirmed a fence since their controller last acquired the lock.
    overtaken: BTreeSet<NodeId>,
    /// The highest epoch that such a machine has requested. Its controller has lost the lock
    /// between its own fencing and the transition, so the fence came too early to stop it.
    late_epoch: u64,
}

impl Fences {
    pub(super) fn note_lock(&mut self, look: &Look<'_, HdfsNode>) {
        // A late transition is under way unless the NameNode runs as standby.
        if look.facts().any(|(_, fact)| matches!(fact, Fact::LockAcquired))
            && let Some(node) = look.memory(look.node).and_then(|node| node.server()?.name_node())
            && node.is_standby()
        {
            self.overtaken.remove(&look.node);
        }
    }

    pub(super) fn note_sent(&mut self, from: NodeId, message: &Message, highest_epoch: u64) {
        match message {
            Message::Fenced { .. } => {
                self.confirmed.insert(from, highest_epoch);
                self.overtaken.insert(from);
            }
            Message::Call(Invocation { call: Call::NewEpoch { epoch }, .. })
                if self.overtaken.contains(&from) =>
            {
                self.late_epoch = self.late_epoch.max(*epoch);
            }
            _ => {}
        }
    }

    /// Returns `true` if no fence had to stop `look.node`, which is deposed but active in `epoch`.
    pub(super) fn spares(&self, look: &Look<'_, HdfsNode>, epoch: u64) -> bool {
        if self.confirmed.get(&look.node).is_some_and(|fenced| epoch <= *fenced) {
            return false;
        }
        match look.config().fencing_method {
            FencingMethod::ShellTrue => true,
            FencingMethod::Sshfence => epoch <= self.late_epoch,
        }
    }
}
