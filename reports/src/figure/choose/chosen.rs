//! The events that one panel draws.

use std::collections::BTreeMap;

use sim_engine::{EventId, Instant, NodeId};

use super::rounds::Fold;
use super::streams::Stream;
use crate::preset::Detail;
use crate::story::{Scene, Window};

/// The selected parts of a scene.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chosen {
    /// Indices of messages, in the order of sending.
    pub(crate) messages: Vec<usize>,
    /// Indices of operations.
    pub(crate) ops: Vec<usize>,
    /// Indices of fired timers.
    pub(crate) timers: Vec<usize>,
    /// Routine rounds of which only the first is drawn.
    pub(crate) folds: Vec<Fold>,
    /// The number of messages that an arrow stands for, if there are several.
    pub(crate) bursts: BTreeMap<EventId, usize>,
    /// The messages by round, the most relevant round first.
    pub(crate) rounds: Vec<Vec<usize>>,
    /// Operations that are too many for a box each.
    pub(crate) streams: Vec<Stream>,
    /// The lanes of a run beside this one, whose order is kept.
    pub(crate) lane_order: Vec<NodeId>,
    pub(crate) detail: Detail,
    pub(crate) panel: PanelKind,
    /// The time range of the figure.
    pub(crate) from: Instant,
    pub(crate) to: Instant,
    /// The time that the last table shows, after everything that is drawn.
    pub(crate) last_table_at: Instant,
}

/// The part of a figure that a selection is for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum PanelKind {
    /// The only panel.
    #[default]
    Single,
    /// The whole time, above a lens that enlarges this part, if there is one.
    Overview(Option<Window>),
    Lens,
    /// A lens that shows a failure detection in steps.
    Detection,
}

impl Chosen {
    pub(crate) const fn window(&self) -> Window {
        Window { from: self.from, to: self.to }
    }

    pub(crate) const fn is_lens(&self) -> bool {
        matches!(self.panel, PanelKind::Lens | PanelKind::Detection)
    }

    /// True if the events of this time are drawn in this panel, and not in its lens.
    pub(crate) fn explains(&self, at: Instant) -> bool {
        self.shows(at) && !matches!(self.panel, PanelKind::Overview(Some(lens)) if lens.holds(at))
    }

    /// Removes the messages, operations and timers with these events.
    pub(crate) fn remove(&mut self, scene: &Scene<'_>, events: &[EventId]) {
        self.messages.retain(|i| !events.contains(&scene.messages[*i].id));
        self.ops.retain(|i| !events.contains(&scene.ops[*i].invoked));
        self.timers.retain(|i| !events.contains(&scene.fired[*i].event));
    }

    /// True if a part of an interval is within the figure.
    pub(crate) fn shows_span(&self, from: Instant, to: Option<Instant>) -> bool {
        from < self.to && to.is_none_or(|to| to > self.from)
    }

    /// True if a time is within the figure.
    pub(crate) fn shows(&self, at: Instant) -> bool {
        self.from <= at && at <= self.to
    }
}
