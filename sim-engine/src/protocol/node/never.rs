//! Types for the parts that a protocol does not use.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::links::Port;
use super::operation::{ClientCommand, Operation};
use super::view::{Caption, Detail};
use super::{Admin, Durable, Fact, Role, Timer, TimerSlot};
use crate::id::NodeId;

/// The type without values: the timer, port, command, fact or administrator's command of a protocol
/// that has none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Deserialize)]
pub enum Never {}

impl fmt::Display for Never {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {}
    }
}

impl Admin for Never {}

impl ClientCommand for Never {
    fn from_operation(_: &Operation) -> Option<Self> {
        None
    }
}

impl Timer for Never {
    const PLAIN: u16 = 0;

    fn slot(self) -> TimerSlot {
        match self {}
    }

    fn name(self) -> &'static str {
        match self {}
    }

    fn named(_: &str) -> Option<Self> {
        None
    }
}

impl Port for Never {
    fn name(self) -> &'static str {
        match self {}
    }
}

/// The port of a protocol with at most one link between two nodes.
impl Port for () {
    fn name(self) -> &'static str {
        "link"
    }
}

impl Fact for Never {
    fn name(&self) -> &'static str {
        match *self {}
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        match *self {}
    }

    fn weight(&self) -> u8 {
        match *self {}
    }

    fn caption(&self) -> Option<Caption> {
        match *self {}
    }
}

/// The durable state of a protocol that writes nothing to disk.
impl Durable for () {
    type Delta = Never;
    type Initial = ();

    fn apply(&mut self, delta: &Never) {
        match *delta {}
    }

    fn bytes(delta: &Never) -> u32 {
        match *delta {}
    }

    fn initial((): &(), _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        Ok(())
    }
}

/// The role of a protocol in which all nodes are equal.
impl Role for () {
    fn kind(&self) -> &'static str {
        "node"
    }

    fn is_client(&self) -> bool {
        false
    }
}

impl JsonSchema for Never {
    fn schema_name() -> Cow<'static, str> {
        "Unsupported".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!(false)
    }
}
