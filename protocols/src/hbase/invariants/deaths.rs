//! The RegionServers that are declared dead, and have not been told.
//!
//! `reads-are-current` is exempt for the gets of such a process. The exemption ends when the
//! process receives the news that its session has expired, a `YouAreDeadException` or the refusal
//! of a new WAL file, because each of these must make it abort.

use std::collections::BTreeSet;

use sim_engine::{Delivery, Look, NodeId, VecMap};

use crate::hbase::HbaseNode;
use crate::hbase::disk::Delta;
use crate::hbase::message::{Call, Invocation, Message, Return};
use crate::hbase::state::ServerName;
use crate::zab::{self, Change, Txn};

#[derive(Debug, Default)]
pub(super) struct Deaths {
    /// The number of the session in which each server has created its znode.
    sessions: VecMap<ServerName, u64>,
    /// The sessions whose end a ZooKeeper server has logged, by client and number.
    closed: BTreeSet<(NodeId, u64)>,
    /// The servers whose WAL is split.
    split: BTreeSet<ServerName>,
    /// The serial number of the unanswered request for a WAL file, by node.
    rolls: VecMap<NodeId, u64>,
    /// The servers that have received a reason to abort.
    told: BTreeSet<ServerName>,
}

impl Deaths {
    pub(super) fn note_step(&mut self, look: &Look<'_, HbaseNode>) {
        for delta in look.synced {
            match delta {
                Delta::Executed(Invocation {
                    call: Call::WriteRecovered { server, .. }, ..
                }) => {
                    self.split.insert(*server);
                }
                Delta::Zookeeper(zab::Delta::Append(entry)) => self.note_txn(entry.payload()),
                _ => {}
            }
        }
        for (_, _, message) in look.sent() {
            if let Message::Call(Invocation { serial, call: Call::CreateWal, .. }) = message {
                self.rolls.insert(look.node, *serial);
            }
        }
    }

    fn note_txn(&mut self, txn: &Txn) {
        let Some(session) = txn.session else { return };
        match txn.change {
            Change::Create { path, is_ephemeral: true, .. } => {
                if let Some(server) = ServerName::of_znode(path) {
                    self.sessions.insert(server, session.number);
                }
            }
            Change::CloseSession => {
                self.closed.insert((session.client, session.number));
            }
            _ => {}
        }
    }

    /// `processes` has the last process of each node that has written to its WAL.
    pub(super) fn note_delivery(
        &mut self,
        delivery: &Delivery<'_, HbaseNode>,
        processes: &VecMap<NodeId, ServerName>,
    ) {
        let to = delivery.to;
        match delivery.message {
            Message::YouAreDead(server) => {
                self.told.insert(*server);
            }
            Message::Zookeeper(zab::Message::Connected { session: None }) => {
                self.told.extend(processes.get(&to).copied());
            }
            Message::Return { serial, result } if self.rolls.get(&to) == Some(serial) => {
                self.rolls.remove(&to);
                if *result == Return::Refused {
                    self.told.extend(processes.get(&to).copied());
                }
            }
            _ => {}
        }
    }

    /// Returns `true` if the session of a server has ended and its WAL is split, without a word.
    pub(super) fn is_unaware(&self, server: ServerName) -> bool {
        let is_closed = |number: &u64| self.closed.contains(&(server.node(), *number));
        self.sessions.get(&server).is_none_or(is_closed)
            && self.split.contains(&server)
            && !self.told.contains(&server)
    }
}
