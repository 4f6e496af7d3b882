//! Tables that find a part of a trace without a search through all of it.

use std::collections::BTreeMap;

use sim_engine::{EventId, Instant, NodeId, Trace};

/// Values by event. The engine numbers events consecutively, so a number is an index.
#[derive(Clone, Debug)]
pub(crate) struct EventMap<T> {
    first: u64,
    near: Vec<Option<T>>,
    /// Events outside `near`: forgotten causes, and those of a trace with large gaps.
    far: BTreeMap<EventId, T>,
}

impl<T: Clone> EventMap<T> {
    /// An empty map with room for the events of a trace.
    pub(crate) fn new(trace: &Trace) -> Self {
        const IDS_PER_EVENT_MAX: usize = 4;
        let first = trace.events.first().map_or(0, |event| event.id.0);
        let last = trace.events.last().map_or(0, |event| event.id.0);
        let span = usize::try_from(last.saturating_sub(first)).unwrap_or(usize::MAX);
        let length = span.min(IDS_PER_EVENT_MAX * trace.events.len()) + 1;
        Self { first, near: vec![None; length], far: BTreeMap::new() }
    }

    fn index(&self, id: EventId) -> Option<usize> {
        let index = usize::try_from(id.0.checked_sub(self.first)?).ok()?;
        (index < self.near.len()).then_some(index)
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "as in the standard maps")]
    pub(crate) fn get(&self, id: &EventId) -> Option<&T> {
        match self.index(*id) {
            Some(index) => self.near[index].as_ref(),
            None => self.far.get(id),
        }
    }

    /// Returns the earlier value.
    pub(crate) fn insert(&mut self, id: EventId, value: T) -> Option<T> {
        match self.index(id) {
            Some(index) => self.near[index].replace(value),
            None => self.far.insert(id, value),
        }
    }

    pub(crate) fn get_or_insert(&mut self, id: EventId, value: T) -> &mut T {
        match self.index(id) {
            Some(index) => self.near[index].get_or_insert(value),
            None => self.far.entry(id).or_insert(value),
        }
    }
}

/// The positions of the items of a list, by node and time.
#[derive(Clone, Debug, Default)]
pub(crate) struct ByNode {
    nodes: Vec<Vec<Position>>,
}

#[derive(Clone, Copy, Debug)]
struct Position {
    index: usize,
    /// The earliest time of this item and the later ones of its node. It never decreases, even if
    /// the list is not in the order of time.
    earliest: Instant,
}

impl ByNode {
    pub(super) fn of(items: impl Iterator<Item = (NodeId, Instant)>) -> Self {
        let mut nodes: Vec<Vec<Position>> = Vec::new();
        for (index, (node, earliest)) in items.enumerate() {
            nodes.resize_with(nodes.len().max(node.index() + 1), Vec::new);
            nodes[node.index()].push(Position { index, earliest });
        }
        for positions in &mut nodes {
            let mut earliest = Instant::NEVER;
            for position in positions.iter_mut().rev() {
                earliest = earliest.min(position.earliest);
                position.earliest = earliest;
            }
        }
        Self { nodes }
    }

    /// The items of a node, backward from its last one that is not later than `at`.
    pub(super) fn back_from(&self, node: NodeId, at: Instant) -> impl Iterator<Item = usize> {
        let positions = self.nodes.get(node.index()).map_or(&[][..], Vec::as_slice);
        let end = positions.partition_point(|position| position.earliest <= at);
        positions[..end].iter().rev().map(|position| position.index)
    }

    /// The items of a node after its last one that is earlier than `at`.
    pub(super) fn onward_from(&self, node: NodeId, at: Instant) -> impl Iterator<Item = usize> {
        let positions = self.nodes.get(node.index()).map_or(&[][..], Vec::as_slice);
        let start = positions.partition_point(|position| position.earliest < at);
        positions[start..].iter().map(|position| position.index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::{self, ms};

    #[test]
    fn events_outside_the_trace_are_found_too() {
        let mut trace = sample::split_brain().trace;
        trace.events.drain(..10);
        trace.events.last_mut().unwrap().id = EventId(u64::MAX);
        let mut map = EventMap::new(&trace);
        for id in [EventId(0), trace.events[3].id, EventId(1 << 40), EventId(u64::MAX)] {
            assert_eq!(map.get(&id), None);
            assert_eq!(*map.get_or_insert(id, 1), 1);
            assert_eq!(*map.get_or_insert(id, 2), 1);
            assert_eq!(map.insert(id, 3), Some(1));
            assert_eq!(map.get(&id), Some(&3));
        }
    }

    #[test]
    fn the_last_item_up_to_a_time_is_that_of_a_search() {
        let nodes: Vec<NodeId> = sample::split_brain().trace.node_list.ids().collect();
        let items = [(0, 2), (1, 1), (0, 7), (0, 4), (1, 5), (0, 4), (0, 8)];
        let items = items.map(|(node, at)| (nodes[node], ms(at)));
        let table = ByNode::of(items.into_iter());
        for node in nodes {
            for at in (0..10).map(ms) {
                let searched = items.iter().rposition(|item| item.0 == node && item.1 <= at);
                assert_eq!(table.back_from(node, at).next(), searched);
            }
        }
    }
}
