//! Failure reports: which master has suspected which node, and when.

use std::collections::BTreeMap;
use std::ops::Range;

use sim_engine::{Duration, Instant, NodeId};

use super::gossip::drawn_keys;

/// The reports that a node has received. A report is one bit, because each of 500 masters can
/// report 500 nodes to each node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Reports {
    /// The suspects by group of 64 nodes, reporter and time.
    bits: BTreeMap<(u16, NodeId, Instant), u64>,
    /// The number of reports for each suspect.
    counts: BTreeMap<NodeId, u32>,
}

const END: Instant = Instant::from_nanos(u64::MAX);

const fn group(node: NodeId) -> u16 {
    node.number() / 64
}

const fn bit(node: NodeId) -> u64 {
    1 << (node.number() % 64)
}

impl Reports {
    pub(super) fn count(&self, suspect: NodeId) -> u32 {
        self.counts.get(&suspect).copied().unwrap_or(0)
    }

    pub(super) fn assert_consistent(&self, is_peer: impl Fn(&NodeId) -> bool) {
        let reports: u32 = self.bits.values().copied().map(u64::count_ones).sum();
        assert_eq!(reports, self.counts.values().sum::<u32>(), "each report counts once");
        assert!(self.counts.values().all(|count| *count > 0), "a suspect has a report");
        let reporters = self.bits.keys().map(|(_, reporter, _)| reporter);
        assert!(reporters.chain(self.counts.keys()).all(is_peer), "reports are among peers");
    }

    pub(super) fn suspects(&self, drawn: &[Range<u16>]) -> Vec<NodeId> {
        drawn_keys(&self.counts, drawn)
    }

    /// Returns the reporters of a node, with the times of their reports.
    pub(super) fn about(&self, suspect: NodeId) -> impl Iterator<Item = (NodeId, Instant)> {
        let first = |group| (group, NodeId::new(0), Instant::default());
        let all = self.bits.range(first(group(suspect))..first(group(suspect) + 1));
        all.filter(move |(_, bits)| *bits & bit(suspect) != 0).map(|(key, _)| (key.1, key.2))
    }

    /// Adds or refreshes reports; without a time, removes them. Returns the nodes whose number of
    /// reports has changed.
    pub(super) fn set(
        &mut self,
        from: NodeId,
        nodes: &[NodeId],
        at: Option<Instant>,
    ) -> Vec<NodeId> {
        let mut changed = Vec::new();
        for nodes in nodes.chunk_by(|one, two| group(*one) == group(*two)) {
            let key = |at| (group(nodes[0]), from, at);
            let new = nodes.iter().fold(0, |bits, node| bits | bit(*node));
            let mut old = 0;
            let mut empty = Vec::new();
            for (key, bits) in self.bits.range_mut(key(Instant::default())..key(END)) {
                old |= *bits;
                *bits &= !new;
                empty.extend((*bits == 0).then_some(*key));
            }
            for key in empty {
                self.bits.remove(&key);
            }
            if let Some(at) = at {
                *self.bits.entry(key(at)).or_default() |= new;
            }
            changed.extend(nodes.iter().filter(|node| (old & bit(**node) == 0) == at.is_some()));
        }
        for node in &changed {
            adjust(&mut self.counts, *node, at.is_some());
        }
        changed
    }

    /// Removes the reports of a node, and those about it.
    pub(super) fn remove(&mut self, node: NodeId) {
        let suspects: Vec<NodeId> = self.counts.keys().copied().collect();
        self.set(node, &suspects, None);
        for (reporter, _) in self.about(node).collect::<Vec<_>>() {
            self.set(reporter, &[node], None);
        }
    }

    pub(super) fn expire(&mut self, now: Instant, validity: Duration) {
        self.bits.retain(|&(group, _, at), &mut bits| {
            if now.since(at) <= validity {
                return true;
            }
            for n in (0..64).filter(|n| bits >> n & 1 == 1) {
                adjust(&mut self.counts, NodeId::new(group * 64 + n), false);
            }
            false
        });
    }
}

fn adjust(counts: &mut BTreeMap<NodeId, u32>, node: NodeId, is_added: bool) {
    let count = counts.entry(node).or_default();
    *count = if is_added { *count + 1 } else { *count - 1 };
    if *count == 0 {
        counts.remove(&node);
    }
}
