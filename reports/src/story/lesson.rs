//! What a scenario says about its figure: the decisive events, its tables, and what it omits.

use sim_engine::{EventId, EventKind, Instant, Meaning, NodeId, TraceEvent};

use crate::figure_options::KeptCaption;
use crate::report::Report;

/// What a figure to scale leaves out.
const NOT_TO_SCALE: [&str; 4] = ["messages", "compression", "tables", "lens"];
/// What the view with messages has, even if a lesson omits it.
const WITH_MESSAGES: [&str; 1] = ["compression"];

/// The declarations of a scenario: its options, and the meanings of its events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lesson<'a> {
    /// In the order of time.
    pub(crate) events: Vec<Decisive<'a>>,
    pub(crate) tables: Vec<Table<'a>>,
    /// The columns of tables of named values; all if empty.
    pub(crate) columns: &'a [String],
    /// The named values that lanes show as tags.
    pub(crate) tags: &'a [String],
    /// The nodes with a lane, from top to bottom; all if empty.
    pub(crate) lanes: &'a [NodeId],
    pub(crate) measures: Vec<Measure<'a>>,
    /// Its last sentence, if the scenario has one.
    pub(crate) result: Option<&'a str>,
    omitted: &'a [String],
    /// The captions that the scenario keeps; the usual ones if empty.
    pub(super) captions: &'a [KeptCaption],
    /// The ends of the drawn time, as far as the scenario sets them.
    pub(crate) from: Option<Instant>,
    pub(crate) until: Option<Instant>,
    /// `None` while the view is not chosen.
    pub(crate) is_to_scale: Option<bool>,
}

/// A bracket that ends at an event.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measure<'a> {
    pub(crate) since: Instant,
    pub(crate) event: &'a TraceEvent,
    pub(crate) text: &'a str,
}

/// An event that the figure must show.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Decisive<'a> {
    pub(crate) event: &'a TraceEvent,
    pub(crate) caption: Option<&'a str>,
    /// Of its arrow or its timer, or beside its number.
    pub(crate) label: Option<&'a str>,
}

/// A table of the state at a time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Table<'a> {
    pub(crate) at: Instant,
    pub(crate) title: &'a str,
}

impl<'a> Lesson<'a> {
    pub(crate) fn of(report: &'a Report) -> Self {
        let Report { trace, figure, .. } = report;
        let mut lesson = Self {
            columns: &figure.columns,
            tags: &figure.tags,
            lanes: &figure.lanes,
            result: figure.result.as_deref(),
            omitted: &figure.omits,
            captions: &figure.captions,
            from: figure.from,
            until: figure.until,
            is_to_scale: figure.is_to_scale,
            ..Self::default()
        };

        for event in &trace.events {
            for meaning in trace.meanings(event) {
                match meaning {
                    Meaning::Decisive { caption } => {
                        let caption = caption.as_deref();
                        lesson.events.push(Decisive { event, caption, label: None });
                    }
                    Meaning::Labeled(label) => {
                        let own = lesson.events.last_mut().filter(|last| last.event.id == event.id);
                        if let Some(decisive) = own {
                            decisive.label = Some(label);
                        }
                    }
                    Meaning::Measures { since, text } => {
                        lesson.measures.push(Measure { since: *since, event, text });
                    }
                    Meaning::Table { at, title } => lesson.tables.push(Table { at: *at, title }),
                    _ => {}
                }
            }
        }
        lesson
    }

    /// True if the scenario names decisive events.
    pub(crate) const fn is_declared(&self) -> bool {
        !self.events.is_empty()
    }

    /// True if the scenario lists the captions, or the lanes of a figure that is no lesson.
    pub(crate) const fn is_edited(&self) -> bool {
        let lists_lanes = !self.lanes.is_empty() && !self.is_declared();
        lists_lanes || !self.captions.is_empty()
    }

    pub(crate) fn has(&self, event: EventId) -> bool {
        self.events.iter().any(|decisive| decisive.event.id == event)
    }

    /// True if the sending, the arrival or the loss of this message is decisive.
    pub(crate) fn has_message(&self, message: EventId) -> bool {
        self.events.iter().any(|decisive| decisive.message() == Some(message))
    }

    /// The label that the scenario gives to a message.
    pub(crate) fn label_of_message(&self, message: EventId) -> Option<&'a str> {
        let own = self.events.iter().filter(|decisive| decisive.message() == Some(message));
        own.filter_map(|decisive| decisive.label).next_back()
    }

    /// The same for any other event.
    pub(crate) fn label_of(&self, event: EventId) -> Option<&'a str> {
        let mut others = self.events.iter().filter(|decisive| decisive.message().is_none());
        others.find(|decisive| decisive.event.id == event)?.label
    }

    /// True unless the scenario lists the lanes without this node.
    pub(crate) fn lists(&self, node: NodeId) -> bool {
        self.lanes.is_empty() || self.lanes.contains(&node)
    }

    /// True if the figure omits this part, or the messages of this kind.
    pub(crate) fn omits(&self, word: &str) -> bool {
        match self.is_to_scale {
            Some(true) if NOT_TO_SCALE.contains(&word) => true,
            Some(false) if WITH_MESSAGES.contains(&word) => false,
            Some(_) | None => self.omitted.iter().any(|own| own == word),
        }
    }
}

impl Decisive<'_> {
    /// The message that is sent, delivered or lost.
    pub(crate) const fn message(&self) -> Option<EventId> {
        match self.event.what {
            EventKind::Sent { .. } => Some(self.event.id),
            EventKind::Delivered { message, .. } | EventKind::Dropped { message, .. } => {
                Some(message)
            }
            _ => None,
        }
    }
}
