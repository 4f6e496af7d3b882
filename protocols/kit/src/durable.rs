//! Durable states that many protocols can use as they are.

use std::collections::BTreeMap;
use std::fmt::Display;

use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sim_engine::{Data, Durable, InitialWrite, Key, NodeId, Operation};

use super::request::Request;
use super::store::Machine;

/// One value on disk, such as a counter. Each write replaces it. The initial value is the same in a
/// scenario file: `{"durable": 7}`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Saved<T>(pub T);

impl<T: Data + Default + Display + DeserializeOwned> Durable for Saved<T> {
    type Delta = T;
    type Initial = T;

    fn apply(&mut self, delta: &T) {
        self.0.clone_from(delta);
    }

    fn bytes(_: &T) -> u32 {
        u32::try_from(size_of::<T>()).unwrap_or(u32::MAX)
    }

    fn initial(initial: &T, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        Ok(Self(initial.clone()))
    }
}

/// The initial content of a disk in a scenario file: `{"store": {"x": 1}}`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InitialStore {
    /// The values of keys.
    pub store: BTreeMap<Key, i64>,
}

/// A store on disk: each write is a command.
impl Durable for Machine {
    type Delta = Request;
    type Initial = InitialStore;

    fn apply(&mut self, delta: &Request) {
        self.execute(delta);
    }

    fn bytes(_: &Request) -> u32 {
        64
    }

    fn initial_writes(&self) -> Vec<InitialWrite> {
        let write = |(&key, &value)| InitialWrite { key, value, is_committed: true };
        self.store.registers().map(write).collect()
    }

    fn initial(initial: &InitialStore, _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let mut machine = Self::default();
        for (key, value) in &initial.store {
            machine.store.execute(0, &Operation::Write { key: *key, value: *value });
        }
        Ok(machine)
    }
}
