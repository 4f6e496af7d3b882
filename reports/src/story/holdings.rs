//! What a node has declared about its data with a view: keys, slots, log entries.

use sim_engine::{Duration, Instant, Meaning, NodeId, Row, Tone};

use super::scene::{Scene, StateSpan};

/// The meanings of one view.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Holding<'a> {
    pub(crate) node: NodeId,
    pub(crate) at: Instant,
    pub(super) meanings: &'a [Meaning],
}

/// The slots of a node's shard.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slots<'a> {
    pub(crate) row: &'a Row,
    /// The lowest slot, if the shard has any.
    pub(crate) first: Option<u64>,
}

impl Slots<'_> {
    /// False for a replica.
    pub(crate) fn is_owner(self) -> bool {
        self.row.tone != Tone::Plain
    }
}

impl<'a> Holding<'a> {
    pub(crate) fn slots(self) -> Option<Slots<'a>> {
        self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::Slots { row, first } => Some(Slots { row, first: *first }),
            _ => None,
        })
    }

    /// The position of the node on a ring.
    pub(crate) fn ring_position(self) -> Option<u64> {
        self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::OnRing(position) => Some(*position),
            _ => None,
        })
    }

    /// The number of keys.
    pub(crate) fn keys(self) -> Option<i64> {
        self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::Keys(count) => i64::try_from(*count).ok(),
            _ => None,
        })
    }

    /// The index up to which the entries are in a snapshot; 0 without one.
    pub(crate) fn snapshot_index(self) -> u64 {
        let index = self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::SnapshotUpTo(index) => Some(*index),
            _ => None,
        });
        index.unwrap_or(0)
    }

    /// The index up to which the log is committed.
    pub(crate) fn commit_index(self) -> Option<u64> {
        self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::CommittedUpTo(index) => Some(*index),
            _ => None,
        })
    }
}

impl<'a> Scene<'a> {
    /// What a node has declared with its last view up to a time.
    pub(crate) fn holding(&self, node: NodeId, at: Instant) -> Option<Holding<'a>> {
        self.views_by_node.back_from(node, at).next().map(|i| self.holdings[i])
    }

    /// True if any view has this meaning.
    pub(crate) fn is_declared(&self, meaning: &Meaning) -> bool {
        self.holdings.iter().any(|holding| holding.meanings.contains(meaning))
    }

    /// The name and the sign of the epochs of log entries, if they are of another kind.
    pub(crate) fn second_epoch(&self) -> Option<(&'static str, &'static str)> {
        self.first_meanings().find_map(|meaning| match meaning {
            Meaning::SecondEpoch { name, sign, .. } => Some((*name, *sign)),
            _ => None,
        })
    }

    /// The name of the line after the entries that a node knows as committed, if tables have one.
    pub(crate) fn commit_line(&self) -> Option<&'static str> {
        self.first_meanings().find_map(|meaning| match meaning {
            Meaning::CommitLine(name) => Some(*name),
            _ => None,
        })
    }

    /// Those of the first states, among which each node that starts with the run has one.
    fn first_meanings(&self) -> impl Iterator<Item = &Meaning> {
        let first = self.states.iter().take_while(|state| state.from == Instant::ZERO);
        first.flat_map(|state| &state.meanings)
    }

    /// The slots that a node last reported.
    pub(crate) fn slots(&self, node: NodeId, at: Instant) -> Option<Slots<'a>> {
        self.holding(node, at)?.slots()
    }

    /// The slots of a node in a state, if it has any and they do not change.
    pub(crate) fn slots_during(&self, state: &StateSpan) -> Option<&'a str> {
        let early = self.slots(state.node, state.from)?;
        let late = self.slots(state.node, super::before(state.to, Duration::nanos(1)))?;
        (early.row.value == late.row.value && early.first.is_some()).then_some(&early.row.value)
    }

    /// The nodes that own slots, as they last reported.
    pub(crate) fn owners(&self, at: Instant) -> Vec<NodeId> {
        let owns = |slots: Slots<'_>| slots.is_owner() && slots.first.is_some();
        self.trace.node_list.ids().filter(|id| self.slots(*id, at).is_some_and(owns)).collect()
    }
}
