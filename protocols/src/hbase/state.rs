//! Regions, their edits, and the names of servers.

use std::collections::BTreeMap;
use std::fmt;

use sim_engine::{Detail, Key, NodeId, VecMap};

use super::config::HbaseConfig;
use crate::kit::ToDetail;
use crate::zab::Path;

/// A range of rows with its own files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Region(pub(super) u8);

impl Region {
    /// `hbase:meta`, which has the locations of the regions of the table.
    pub(super) const META: Self = Self(0);
    /// `master:store`, in which the active master keeps the progress of its procedures.
    pub(super) const STORE: Self = Self(u8::MAX);

    /// The regions that the master assigns, `hbase:meta` first.
    pub(super) fn all(config: &HbaseConfig) -> impl Iterator<Item = Self> + use<> {
        (0..u8::MAX).take(config.split_keys.len() + 2).map(Self)
    }

    /// The region with the greatest start that is not after the row.
    pub(super) fn of_row(config: &HbaseConfig, row: Key) -> Self {
        let earlier = config.split_keys.partition_point(|start| *start <= row);
        Self(u8::try_from(earlier + 1).expect("the number of regions is checked"))
    }
}

impl fmt::Display for Region {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::META => f.write_str("meta"),
            Self::STORE => f.write_str("master:store"),
            Self(number) => write!(f, "R{number}"),
        }
    }
}

impl ToDetail for Region {
    fn to_detail(&self) -> Detail {
        Detail::Text(self.to_string())
    }
}

/// One process of a master or a RegionServer: after a restart, a node is another server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ServerName(u64);

impl ServerName {
    /// A nonce has the node in its highest 16 bits, and grows like a start code.
    pub(super) const fn of_nonce(nonce: u64) -> Self {
        Self(nonce)
    }

    pub(super) fn node(self) -> NodeId {
        NodeId::new(u16::try_from(self.0 >> 48).expect("16 bits are left"))
    }

    /// The ephemeral znode of a RegionServer. The rotation keeps its number short.
    pub(super) fn znode(self) -> Path {
        Path { child: Some(self.0.rotate_left(16)), ..znode(SERVERS) }
    }

    pub(super) fn of_znode(path: Path) -> Option<Self> {
        path.child.map(|number| Self(number.rotate_right(16)))
    }
}

impl From<ServerName> for u64 {
    fn from(name: ServerName) -> Self {
        name.0
    }
}

/// The parent of the znodes of RegionServers.
pub(super) const SERVERS: &str = "/rs";
/// The ephemeral znode of the active master.
pub(super) const ACTIVE_MASTER: &str = "/master";
/// The znode with the server of `hbase:meta`.
pub(super) const META_SERVER: &str = "/meta-server";

pub(super) fn znode(path: &str) -> Path {
    path.parse().expect("it is a short path")
}

/// Where a region is, or is going.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Assignment {
    pub(super) region: Region,
    /// Grows with each change. It stands for the procedure id of calls and the timestamp in meta.
    pub(super) version: u64,
    pub(super) server: ServerName,
    pub(super) state: RegionState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RegionState {
    Opening,
    Open,
    Closing { destination: NodeId },
}

impl fmt::Display for Assignment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.state {
            RegionState::Opening => "OPENING",
            RegionState::Open => "OPEN",
            RegionState::Closing { .. } => "CLOSING",
        };
        write!(f, "{} {state}", self.region)
    }
}

/// An entry of a write-ahead log (WAL).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Edit {
    pub(super) region: Region,
    /// The position among the edits of the region, across all its servers.
    pub(super) sequence: u64,
    pub(super) change: Change,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Change {
    Put(Put),
    /// A row of `hbase:meta` or `master:store`.
    Assign {
        master: NodeId,
        assignment: Assignment,
    },
    /// The first edit of the server that has this version of the assignment.
    OpenMarker {
        version: u64,
    },
    CloseMarker,
}

/// A put, with the request that waits for it. A repeated request is another put.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Put {
    pub(super) row: Key,
    pub(super) value: i64,
    pub(super) client: NodeId,
    pub(super) request: u64,
}

impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.change {
            Change::Put(Put { row, value, .. }) => write!(f, "{row}={value}"),
            Change::Assign { assignment, .. } => assignment.fmt(f),
            Change::OpenMarker { .. } => write!(f, "{} REGION_OPEN", self.region),
            Change::CloseMarker => write!(f, "{} REGION_CLOSE", self.region),
        }
    }
}

/// The value of a row, with the edit that wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Cell {
    pub(super) sequence: u64,
    pub(super) value: i64,
}

/// The rows of a region after some edit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Contents {
    pub(super) sequence: u64,
    pub(super) rows: BTreeMap<Key, Cell>,
    pub(super) assignments: VecMap<Region, Assignment>,
}

impl Contents {
    /// Skips an edit that is already contained, so that splits and flushes can be repeated.
    pub(super) fn apply(&mut self, edit: &Edit) {
        if edit.sequence <= self.sequence {
            return;
        }
        self.sequence = edit.sequence;
        match edit.change {
            Change::Put(Put { row, value, .. }) => {
                self.rows.insert(row, Cell { sequence: edit.sequence, value });
            }
            Change::Assign { assignment, .. } => {
                // The update of a former master can arrive late.
                let known = self.assignments.entry(assignment.region).or_insert(assignment);
                if known.version < assignment.version {
                    *known = assignment;
                }
            }
            Change::OpenMarker { .. } | Change::CloseMarker => {}
        }
    }
}
