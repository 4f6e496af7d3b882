//! How a protocol names and counts the places in its logs.

use sim_engine::{Meaning, Trace};

/// Raft has indexes from 1, Kafka offsets from 0.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Positions {
    pub(crate) name: &'static str,
    pub(crate) first: u64,
}

impl Positions {
    pub(crate) fn of(trace: &Trace) -> Self {
        let mut meanings = trace.events.iter().flat_map(|event| trace.meanings(event));
        let declared = meanings.find_map(|meaning| match *meaning {
            Meaning::Positions { name, first } => Some(Self { name, first }),
            _ => None,
        });
        declared.unwrap_or(Self { name: "index", first: 1 })
    }

    /// The protocol's number for the index of a cell.
    pub(crate) const fn number(self, index: u64) -> u64 {
        index.saturating_add(self.first).saturating_sub(1)
    }

    /// `offset 2`.
    pub(crate) fn words(self, index: u64) -> String {
        format!("{} {}", self.name, self.number(index))
    }
}
