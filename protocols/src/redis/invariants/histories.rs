//! Which writes the data of a server contains.

use crate::redis::state::{Position, ReplicationId};
use sim_engine::VecMap;

/// A state of the data in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Version {
    pub(super) position: Position,
    /// The number of changes that are in no stream. The offset of a master without a backlog does
    /// not count its writes.
    pub(super) unstreamed: usize,
}

/// The histories of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Histories {
    /// The data with which each history began; `None` if it began empty.
    parents: VecMap<ReplicationId, Option<Version>>,
    /// The histories that count anew, after a start from a file without an offset.
    restarted: Vec<ReplicationId>,
    /// The digest of the data after each change that is in no stream.
    unstreamed: VecMap<ReplicationId, Vec<u64>>,
}

/// The last version of each history that some data contains.
#[derive(Clone, Debug)]
pub(super) struct Lineage(Vec<Version>);

impl Histories {
    /// Notes the origin of a history, unless the history is known.
    pub(super) fn begin(&mut self, start: Position, parent: Option<Version>) {
        if self.parents.contains_key(&start.id) {
            return;
        }
        self.parents.insert(start.id, parent);
        if parent.is_some_and(|parent| start.offset < parent.position.offset) {
            self.restarted.push(start.id);
        }
    }

    /// Notes a change of a master without a backlog.
    pub(super) fn change(&mut self, id: ReplicationId, digest: u64) {
        self.unstreamed.entry(id).or_default().push(digest);
    }

    /// Returns the last version at a position.
    pub(super) fn latest(&self, position: Position) -> Version {
        Version { position, unstreamed: self.unstreamed.get(&position.id).map_or(0, Vec::len) }
    }

    /// Returns the version of a snapshot with this digest.
    pub(super) fn saved(&self, position: Position, digest: u64) -> Version {
        let digests = self.unstreamed.get(&position.id).map_or(&[][..], Vec::as_slice);
        let last = digests.iter().rposition(|known| *known == digest);
        Version { position, unstreamed: last.map_or(0, |index| index + 1) }
    }

    /// Returns what the data of a version contains; nothing for `None`.
    pub(super) fn lineage(&self, mut next: Option<Version>) -> Lineage {
        let mut versions: Vec<Version> = Vec::new();
        while let Some(version) = next {
            let Position { id, offset } = version.position;
            if versions.iter().any(|later| later.position.id == id) {
                break;
            }
            versions.push(version);
            next = self.parents.get(&id).copied().flatten();
            // A replica takes the ID of its master before it has reached the begin of that history.
            if let Some(parent) = next.as_mut().filter(|parent| parent.unstreamed == 0)
                && !self.restarted.contains(&id)
            {
                parent.position.offset = parent.position.offset.min(offset);
            }
        }
        Lineage(versions)
    }
}

impl Lineage {
    /// Returns `true` if the data contains the write that resulted in `wanted`.
    pub(super) fn contains(&self, wanted: Version) -> bool {
        self.0.iter().any(|version| {
            version.position.id == wanted.position.id
                && wanted.position.offset <= version.position.offset
                && wanted.unstreamed <= version.unstreamed
        })
    }
}
