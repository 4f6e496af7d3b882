//! What servers store: copies of registers, and the requests that have been executed.

use std::collections::BTreeMap;
use std::fmt;

use sim_engine::{Detail, Durable, Key, Never, NodeId};

use crate::kit::ToDetail;

/// The version of a copy. A copy of a later epoch replaces all copies of earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// The epoch of the primary that wrote or confirmed the copy.
    pub epoch: u64,
    /// The number of the write of this register.
    pub counter: u64,
}

/// A copy of a register.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Copy {
    /// The version.
    pub version: Version,
    /// The value.
    pub value: i64,
}

/// Copies, each with the requests that led to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Copies {
    /// The copies.
    pub registers: BTreeMap<Key, Copy>,
    /// For each copy, the number of the last write of each session. They are replaced with the
    /// copy: a write that a new primary has dropped must not count as executed.
    pub requests: BTreeMap<Key, BTreeMap<u64, u64>>,
}

impl Copies {
    /// Adds copies with later versions.
    pub fn merge(&mut self, other: &Self) {
        for (key, copy) in &other.registers {
            if self.registers.get(key).is_none_or(|own| own.version < copy.version) {
                self.registers.insert(*key, *copy);
                self.requests.insert(*key, other.requests.get(key).cloned().unwrap_or_default());
            }
        }
    }
}

/// The durable state of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Disk {
    /// The latest epoch that the server has seen. It accepts nothing of earlier ones.
    pub epoch: u64,
    /// The copies.
    pub copies: Copies,
}

/// A change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// The server enters an epoch.
    Epoch(u64),
    /// The server stores copies.
    Copies(Copies),
}

impl Durable for Disk {
    type Delta = Change;
    type Initial = Never;

    fn apply(&mut self, change: &Change) {
        match change {
            Change::Epoch(epoch) => self.epoch = *epoch,
            Change::Copies(copies) => self.copies.merge(copies),
        }
    }

    fn bytes(_: &Change) -> u32 {
        64
    }

    fn initial(never: &Never, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        match *never {}
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Epoch(epoch) => write!(f, "epoch {epoch}"),
            Self::Copies(copies) => copies.fmt(f),
        }
    }
}

impl fmt::Display for Copies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts = self.registers.iter().map(|(key, copy)| format!("{key}={}", copy.value));
        f.write_str(&texts.collect::<Vec<_>>().join(" "))
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.epoch, self.counter)
    }
}

impl ToDetail for Copies {
    fn to_detail(&self) -> Detail {
        Detail::Text(if self.registers.is_empty() {
            "no copies".to_owned()
        } else {
            self.to_string()
        })
    }
}

impl ToDetail for Version {
    fn to_detail(&self) -> Detail {
        Detail::Text(self.to_string())
    }
}
