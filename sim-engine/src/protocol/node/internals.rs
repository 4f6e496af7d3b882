//! What a recording of everything keeps besides its events: fields of messages, timers, and the
//! variables of nodes.

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write};

use super::{Row, Span, TimerSlot};
use crate::id::{EventId, NodeId};
use crate::time::Instant;

/// The fields of one message are cut after this many bytes.
const MESSAGE_BYTES_MAX: usize = 1_500;
/// The bytes of all fields from which on those of routine messages are not recorded.
const ROUTINE_BYTES_MAX: usize = 2_000_000;
/// The same for all other messages.
const BYTES_MAX: usize = 4_000_000;

/// A timer from its setting until it fires, is set again or is canceled.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TimerSetting {
    /// The node.
    pub node: NodeId,
    /// The name of the timer.
    pub timer: &'static str,
    /// Whether [`Action::Fire`](crate::Action::Fire) reaches it: most keyed timers have no name of
    /// their own.
    pub can_fire: bool,
    /// The range from which its duration was drawn.
    pub span: Span,
    /// Its [`TimerSet`](crate::EventKind::TimerSet).
    pub set: EventId,
    /// The time of that event.
    pub set_at: Instant,
    /// The time at which it expires.
    pub due: Instant,
    /// The event in which it ended; `None` if it outlasts the run.
    pub ended: Option<EventId>,
}

/// The [variables](super::Node::variables) of a node after a step that has changed them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Variables {
    /// The node.
    pub node: NodeId,
    /// The event that began the step.
    pub step: EventId,
    /// All its variables.
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Internals {
    fields: BTreeMap<EventId, String>,
    bytes: usize,
    timers: Vec<TimerSetting>,
    /// For each node, the timers that have not ended.
    running: Vec<Vec<Running>>,
    variables: Vec<Variables>,
    /// For each node, the position of its latest variables.
    latest: BTreeMap<NodeId, usize>,
}

#[derive(Clone, Debug)]
struct Running {
    slot: TimerSlot,
    /// In the list of all settings.
    index: usize,
}

impl Internals {
    pub(crate) fn fields(&self, message: EventId) -> Option<&str> {
        self.fields.get(&message).map(String::as_str)
    }

    pub(crate) fn timers(&self) -> &[TimerSetting] {
        &self.timers
    }

    pub(crate) fn variables(&self) -> &[Variables] {
        &self.variables
    }

    /// Keeps the variables of a node if they differ from its previous ones.
    pub(crate) fn set_variables(&mut self, node: NodeId, step: EventId, rows: Vec<Row>) {
        let previous = self.latest.get(&node).map(|index| self.variables[*index].rows.as_slice());
        if previous.unwrap_or_default() != rows {
            self.latest.insert(node, self.variables.len());
            self.variables.push(Variables { node, step, rows });
        }
    }

    pub(crate) fn add_message(&mut self, id: EventId, message: &dyn Debug, is_routine: bool) {
        if self.bytes >= if is_routine { ROUTINE_BYTES_MAX } else { BYTES_MAX } {
            return;
        }
        let mut text = Bounded(String::with_capacity(128));
        if write!(text, "{message:?}").is_err() {
            text.0.push('…');
        }
        self.bytes += text.0.len();
        self.fields.insert(id, text.0);
    }

    pub(crate) fn set_timer(&mut self, slot: TimerSlot, setting: TimerSetting) {
        let node = setting.node;
        self.end_timers(node, setting.set, |other| other == slot);
        self.running.resize_with(self.running.len().max(node.index() + 1), Vec::new);
        self.running[node.index()].push(Running { slot, index: self.timers.len() });
        self.timers.push(setting);
    }

    pub(crate) fn end_timers(
        &mut self,
        node: NodeId,
        event: EventId,
        has_ended: impl Fn(TimerSlot) -> bool,
    ) {
        let Some(running) = self.running.get_mut(node.index()) else { return };
        running.retain(|timer| {
            let has_ended = has_ended(timer.slot);
            if has_ended {
                self.timers[timer.index].ended = Some(event);
            }
            !has_ended
        });
    }
}

/// A text that ends the formatting when it is full, so that a large snapshot costs little.
struct Bounded(String);

impl Write for Bounded {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if self.0.len() + text.len() > MESSAGE_BYTES_MAX {
            return Err(fmt::Error);
        }
        self.0.push_str(text);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_bounded_and_routine_messages_stop_first() {
        let mut internals = Internals::default();
        let large = vec![7; MESSAGE_BYTES_MAX];
        for id in 0..2_000 {
            internals.add_message(EventId(id), &large, true);
        }
        internals.add_message(EventId(2_000), &Some(3), false);
        assert!(internals.fields(EventId(0)).is_some_and(|text| text.ends_with('…')));
        assert_eq!(internals.fields(EventId(1_999)), None);
        assert_eq!(internals.fields(EventId(2_000)), Some("Some(3)"));
    }
}
