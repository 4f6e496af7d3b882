//! Which homes have compared their keys in a recovery. Each home picks its partners at random, so
//! two of them can miss each other for longer than anti-entropy usually takes.

use std::collections::BTreeMap;

use sim_engine::{Delivery, Instant, NodeId};

use crate::dynamo::DynamoNode;
use crate::dynamo::message::Message;

/// The first comparison of each pair of homes since a certain time.
#[derive(Debug, Default)]
pub(super) struct Partners {
    since: Instant,
    /// The smaller ID comes first.
    first_comparisons: BTreeMap<(NodeId, NodeId), Instant>,
}

impl Partners {
    /// Ignores the comparisons before `since`.
    pub(super) fn since(since: Instant) -> Self {
        Self { since, first_comparisons: BTreeMap::new() }
    }

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_, DynamoNode>) {
        let Delivery { at, from, to, message, .. } = *delivery;
        if at >= self.since && matches!(message, Message::Compare { level: 0, .. }) {
            self.first_comparisons.entry((from.min(to), from.max(to))).or_insert(at);
        }
    }

    /// Returns the time at which two homes began their first comparison.
    pub(super) fn first_comparison(&self, one: NodeId, other: NodeId) -> Option<Instant> {
        self.first_comparisons.get(&(one.min(other), one.max(other))).copied()
    }
}
