//! What the servers and the manager store.

use std::fmt;

use sim_engine::{Cell, Durable, Meaning, Never, NodeId, Operation, Rng};

use crate::kit::{self, Log, Request, message_bytes};

/// The number of entries at the end of a log that figures can show.
const CELLS: u32 = 12;

/// A write, or the empty entry with which a promoted primary begins its epoch.
pub(super) type Entry = kit::Entry<Option<Request>>;

/// An entry of a log. Of two logs, the one with the greater last position is more advanced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    pub(super) epoch: u64,
    pub(super) index: u64,
}

/// The configuration, which the manager decides.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct View {
    pub(super) epoch: u64,
    /// `None` during a failover.
    pub(super) primary: Option<NodeId>,
    pub(super) in_sync: InSync,
}

/// The servers that can be promoted. With `full-sync`, each has all acknowledged writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct InSync {
    pub(super) version: u64,
    pub(super) servers: Vec<NodeId>,
}

/// The disk of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// Only the manager stores the view.
    pub(super) view: View,
    /// The server rejects entries from the primaries of earlier epochs.
    pub(super) epoch: u64,
    /// The last epoch in which the server was primary.
    pub(super) led: u64,
    pub(super) log: Log<Option<Request>>,
}

/// A write to a disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// The manager changes the view.
    View(View),
    /// A server enters an epoch.
    Epoch(u64),
    /// A server becomes primary of its epoch.
    Lead,
    /// These entries replace all after this index.
    Entries(u64, Vec<Entry>),
}

impl Disk {
    pub(super) fn end(&self) -> Position {
        self.position(self.log.last_index())
    }

    pub(super) fn position(&self, index: u64) -> Position {
        Position { epoch: self.log.term_at(index).unwrap_or(0), index }
    }

    pub(super) fn cells(&self, commit: u64) -> Vec<Cell> {
        let cell = |(index, entry): (u64, &Entry)| Cell {
            index,
            value: label(std::slice::from_ref(entry)),
            epoch: entry.term(),
            committed: index <= commit,
        };
        self.shown().map(cell).collect()
    }

    /// The entries of a view that have no request.
    pub(super) fn no_ops(&self) -> Vec<Meaning> {
        let no_ops = self.shown().filter(|(_, entry)| entry.payload().is_none());
        no_ops.map(|(index, entry)| Meaning::NoOp { index, epoch: entry.term() }).collect()
    }

    /// The entries of a view, with their indices.
    fn shown(&self) -> impl Iterator<Item = (u64, &Entry)> {
        let hidden = self.log.last_index().saturating_sub(CELLS.into());
        (hidden + 1..).zip(self.log.entries_after(hidden, CELLS))
    }
}

/// Describes entries: `x=2`, `3 entries`.
pub(super) fn label(entries: &[Entry]) -> String {
    match entries {
        [entry] => match entry.payload().map(|request| request.operation) {
            Some(Operation::Write { key, value }) => format!("{key}={value}"),
            _ => "no-op".to_owned(),
        },
        _ => format!("{} entries", entries.len()),
    }
}

impl Durable for Disk {
    type Delta = Change;
    type Initial = Never;

    fn apply(&mut self, change: &Change) {
        match change {
            Change::View(view) => self.view.clone_from(view),
            Change::Epoch(epoch) => self.epoch = *epoch,
            Change::Lead => self.led = self.epoch,
            Change::Entries(after, entries) => {
                self.log.truncate_after(*after);
                self.log.append(entries);
            }
        }
    }

    fn bytes(change: &Change) -> u32 {
        let n = if let Change::Entries(_, entries) = change { entries.len() } else { 0 };
        message_bytes(16, n, 48)
    }

    fn tear(change: &Change, rng: &mut Rng) -> Option<Change> {
        let Change::Entries(after, entries) = change else { return None };
        let whole = usize::try_from(rng.below(number(entries))).ok().filter(|n| *n > 0)?;
        Some(Change::Entries(*after, entries[..whole].to_vec()))
    }

    fn initial(initial: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *initial {}
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::View(view) => write!(f, "view of epoch {}", view.epoch),
            Self::Epoch(epoch) => write!(f, "epoch {epoch}"),
            Self::Lead => f.write_str("primary"),
            Self::Entries(_, entries) => f.write_str(&label(entries)),
        }
    }
}

/// Counts items.
pub(super) fn number(items: impl IntoIterator) -> u64 {
    items.into_iter().map(|_| 1).sum()
}
