//! Detects slow messages.

use std::collections::BTreeMap;

use sim_engine::{NodeId, VecMap};

use crate::sort::Sort;
use crate::story::{Fate, Message, Scene};

/// A message is slow if it takes more than this multiple of the median of its link.
const SLOW: u64 = 3;
/// The minimum number of messages for a median.
const SAMPLES_MIN: usize = 5;

/// The median delay of each link, in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pace {
    links: VecMap<(NodeId, NodeId), u64>,
}

impl Pace {
    pub(in crate::figure) fn of(scene: &Scene<'_>) -> Self {
        let mut delays: BTreeMap<(NodeId, NodeId), Vec<u64>> = BTreeMap::new();
        for message in &scene.messages {
            let delay = delay(message);
            delays.entry((message.from, message.to)).or_default().extend(delay);
        }
        let links = delays.into_iter().filter(|(_, delays)| delays.len() >= SAMPLES_MIN);
        let median = |mut delays: Vec<u64>| {
            delays.order();
            delays[delays.len() / 2]
        };
        Self { links: links.map(|(link, delays)| (link, median(delays))).collect() }
    }

    /// The median delay of all links, in nanoseconds.
    pub(in crate::figure) fn usual(&self) -> Option<u64> {
        let mut delays: Vec<u64> = self.links.values().copied().collect();
        delays.order();
        delays.get(delays.len() / 2).copied()
    }

    /// The delay of a message in nanoseconds, if it is slow for its link.
    pub(in crate::figure) fn slow_delay(&self, message: &Message<'_>) -> Option<u64> {
        let usual = *self.links.get(&(message.from, message.to))?;
        let took = delay(message)?;
        (usual > 0 && took > SLOW * usual).then_some(took)
    }
}

fn delay(message: &Message<'_>) -> Option<u64> {
    let Fate::Arrived { at, .. } = message.fate else { return None };
    Some((at - message.sent_at).as_nanos())
}
