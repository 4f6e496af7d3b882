//! Registers with versions: what replicas store.

use std::collections::BTreeMap;
use std::fmt;

use sim_engine::{Durable, InitialWrite, Key, NodeId, Row, Tone};

use crate::kit::{InitialStore, text_details};

/// The version of a write. Two writes never have the same one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version {
    /// Higher than that of all completed writes; 0 if the register was never written.
    pub counter: u64,
    /// The session of the client, which decides between concurrent writes with the same counter.
    pub writer: u64,
}

/// The content of a register.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Record {
    /// The version.
    pub version: Version,
    /// The value; `None` if the register was never written.
    pub value: Option<i64>,
}

/// A register and its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Register {
    /// The name.
    pub key: Key,
    /// The content.
    pub record: Record,
}

/// The registers of a replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Registers(BTreeMap<Key, Record>);

impl Registers {
    /// Returns the content of a register.
    pub fn get(&self, key: Key) -> Record {
        self.0.get(&key).copied().unwrap_or_default()
    }

    /// The written registers, in the order of their names.
    pub fn iter(&self) -> impl Iterator<Item = Register> {
        self.0.iter().map(|(key, record)| Register { key: *key, record: *record })
    }

    /// The registers for tables, in the color of the highest version.
    pub(super) fn row(&self) -> Row {
        let texts: Vec<String> = self.iter().map(|register| register.to_string()).collect();
        let latest = self.0.values().map(|record| record.version.counter).max();
        let tone = latest.map_or(Tone::Plain, Tone::Settled);
        Row::boxed("registers", texts.join(" "), tone)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "V{}", self.counter)
    }
}

impl fmt::Display for Register {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.record.value {
            Some(value) => write!(f, "{}={value}", self.key),
            None => write!(f, "{}=none", self.key),
        }
    }
}

text_details!(Register, Version);

/// Registers that exist from the beginning, with their values: `{"x": 1}`. They have version V1.
impl Durable for Registers {
    type Delta = Register;
    type Initial = InitialStore;

    fn apply(&mut self, register: &Register) {
        self.0.insert(register.key, register.record);
    }

    fn bytes(_: &Register) -> u32 {
        32
    }

    fn initial_writes(&self) -> Vec<InitialWrite> {
        let write = |it: Register| {
            Some(InitialWrite { key: it.key, value: it.record.value?, is_committed: false })
        };
        self.iter().filter_map(write).collect()
    }

    fn initial(initial: &InitialStore, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let version = Version { counter: 1, writer: 0 };
        let record = |value: &i64| Record { version, value: Some(*value) };
        Ok(Self(initial.store.iter().map(|(key, value)| (*key, record(value))).collect()))
    }
}
