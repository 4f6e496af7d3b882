//! The fields of the messages of a trace, its timers, and the variables of its nodes.

use super::events::Trace;
use crate::id::EventId;
use crate::protocol::node::{TimerSetting, Variables};

impl Trace {
    /// Returns a message as `Debug` writes it, for people. A long text is cut. `None` unless
    /// everything was recorded, and for the later messages of a long run.
    pub fn fields(&self, message: EventId) -> Option<&str> {
        self.run.as_ref()?.internals.fields(message)
    }

    /// Returns each setting of a timer, in order; none unless everything was recorded.
    pub fn timers(&self) -> &[TimerSetting] {
        self.run.as_ref().map_or(&[], |notes| notes.internals.timers())
    }

    /// Returns each change of a node's variables, in order; none unless everything was recorded.
    pub fn variables(&self) -> &[Variables] {
        self.run.as_ref().map_or(&[], |notes| notes.internals.variables())
    }
}
