//! The state of a node on its disk.

use std::fmt::{Debug, Display};

use serde::de::DeserializeOwned;

use super::{Data, InitialWrite};
use crate::id::NodeId;
use crate::rng::Rng;

/// A fault of a disk that makes a call fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DiskError {
    /// `full-disk`.
    Full,
    /// `fail-sync`.
    FailedSync,
}

/// The state that survives a crash, and the changes to it.
///
/// A node keeps a copy in memory. [`Effects::persist`] applies a change to that copy and writes the
/// same change to disk, so that appending an entry does not copy the log.
///
/// [`Effects::persist`]: super::Effects::persist
pub trait Durable: Data + Default {
    /// One change. `Display` is its label in a trace.
    type Delta: Data + Display;
    /// The initial state in the form of a scenario file.
    type Initial: DeserializeOwned + Clone + Debug;

    /// Applies a change.
    fn apply(&mut self, delta: &Self::Delta);

    /// Returns the size of the write, in bytes.
    fn bytes(delta: &Self::Delta) -> u32;

    /// Returns `true` if the node does not rely on this write: effects that wait for it are also
    /// released if it fails.
    fn may_fail(_delta: &Self::Delta) -> bool {
        false
    }

    /// Returns `true` for a write of a node that models a file system, and fails its own calls by
    /// `is_disk_full` and `is_sync_failing` of the [list of nodes](crate::NodeList). The disk
    /// neither refuses such a write nor fails a sync for it.
    fn is_checked(_delta: &Self::Delta) -> bool {
        false
    }

    /// Returns the fault, if this checked write only records that it has made a call fail.
    fn noticed_fault(_delta: &Self::Delta) -> Option<DiskError> {
        None
    }

    /// Returns `true` if the node withholds a reply until this write is synced in the background.
    /// Such a write is measured as a forced one.
    fn is_awaited(_delta: &Self::Delta) -> bool {
        false
    }

    /// Returns `true` if the node ignores when this write is synced in the background, as with the
    /// write-back of a kernel. A slow disk then has no effect on it, unless the power fails.
    fn is_unwatched(_delta: &Self::Delta) -> bool {
        false
    }

    /// Returns the part of a write that remains after a power failure during the write. `None` if
    /// nothing remains, or if the protocol does not model torn writes.
    fn tear(_delta: &Self::Delta, _rng: &mut Rng) -> Option<Self::Delta> {
        None
    }

    /// Corrupts the state as bit rot or a misdirected read does, in a way that the node must
    /// tolerate. Returns whether the state changed; `false` if the protocol does not model such
    /// corruption.
    fn rot(&mut self, _rng: &mut Rng) -> bool {
        false
    }

    /// Returns the writes of clients that lead to this initial state, oldest first.
    fn initial_writes(&self) -> Vec<InitialWrite> {
        Vec::new()
    }

    /// Converts the initial state of a scenario file; `find` returns the node with a given name.
    fn initial(
        initial: &Self::Initial,
        find: &dyn Fn(&str) -> Option<NodeId>,
    ) -> Result<Self, String>;
}
