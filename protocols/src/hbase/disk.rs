//! The files in HDFS, and the disk of a node.

use std::collections::BTreeMap;
use std::fmt;

use sim_engine::{Durable, Never, NodeId, Payload, VecMap};

use super::message::{Call, Invocation};
use super::state::{Contents, Edit, Region, ServerName};
use crate::zab;

/// The WAL directory of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Wal {
    /// Those of all files, as far as they are in no HFile.
    pub(super) edits: Vec<Edit>,
    /// Only the last file can be open.
    pub(super) lease: Lease,
    pub(super) is_renamed: bool,
    pub(super) is_split: bool,
    /// The last call of its server that has changed any file.
    pub(super) serial: u64,
}

/// The right of a server to extend its last WAL file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Lease {
    Held,
    /// The DataNodes still accept appends.
    Recovering,
    #[default]
    Ended,
}

/// The directory of a region.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct RegionFiles {
    pub(super) flushed: Contents,
    /// By sequence id.
    pub(super) recovered: BTreeMap<u64, Edit>,
}

/// The disk of a node. Masters and RegionServers keep nothing on theirs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    pub(super) wals: VecMap<ServerName, Wal>,
    pub(super) regions: VecMap<Region, RegionFiles>,
    pub(super) zookeeper: zab::Durable,
}

/// A change of a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Delta {
    Executed(Invocation),
    LeaseRecovered(ServerName),
    Zookeeper(zab::Delta),
}

impl Disk {
    fn wal(&mut self, server: ServerName) -> &mut Wal {
        self.wals.entry(server).or_default()
    }

    fn execute(&mut self, caller: ServerName, call: &Call) {
        match call {
            Call::CreateWal => self.wal(caller).lease = Lease::Held,
            Call::Append(edits) => self.wal(caller).edits.extend(edits),
            Call::Rename(server) => self.wal(*server).is_renamed = true,
            Call::RecoverLease(server) => self.wal(*server).lease = Lease::Recovering,
            Call::WriteRecovered { server, edits } => {
                self.wal(*server).is_split = true;
                for edit in edits {
                    let files = self.regions.entry(edit.region).or_default();
                    if edit.sequence > files.flushed.sequence {
                        files.recovered.insert(edit.sequence, *edit);
                    }
                }
            }
            Call::Flush { region, edits } => {
                let files = self.regions.entry(*region).or_default();
                for edit in edits {
                    files.flushed.apply(edit);
                }
                let flushed = files.flushed.sequence;
                files.recovered.retain(|sequence, _| *sequence > flushed);
                let is_needed = |edit: &Edit| edit.region != *region || edit.sequence > flushed;
                self.wal(caller).edits.retain(is_needed);
            }
            Call::ListMasters | Call::IsFileClosed(_) | Call::ReadWal(_) | Call::Load(_) => {}
        }
    }
}

impl Durable for Disk {
    type Delta = Delta;
    type Initial = Never;

    fn apply(&mut self, delta: &Delta) {
        match delta {
            Delta::Executed(Invocation { caller, serial, call }) => {
                self.wal(*caller).serial = *serial;
                self.execute(*caller, call);
            }
            Delta::LeaseRecovered(server) => self.wal(*server).lease = Lease::Ended,
            Delta::Zookeeper(delta) => self.zookeeper.apply(delta),
        }
    }

    fn bytes(delta: &Delta) -> u32 {
        match delta {
            Delta::Executed(invocation) => invocation.call.bytes(),
            Delta::LeaseRecovered(_) => 16,
            Delta::Zookeeper(delta) => zab::Durable::bytes(delta),
        }
    }

    fn initial(initial: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *initial {}
    }
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Executed(invocation) => invocation.call.fmt(f),
            Self::LeaseRecovered(_) => f.write_str("close"),
            Self::Zookeeper(delta) => delta.fmt(f),
        }
    }
}
