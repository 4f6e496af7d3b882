//! What a scenario says about its figure as a whole. Whatever concerns a single event is a
//! `Meaning` of that event instead.

use sim_engine::{EventId, Instant, NodeId, UsualStory};

/// The options of the figure of one run.
#[derive(Clone, Debug, Default)]
pub struct FigureOptions {
    /// The nodes that have a lane, from top to bottom; all if empty.
    pub lanes: Vec<NodeId>,
    /// The named values that tables show beside the logs; all if empty.
    pub columns: Vec<String>,
    /// The named values that lanes show as tags, wherever they change.
    pub tags: Vec<String>,
    /// Omitted parts, such as `lens`, and kinds of messages. Decisive events are always shown.
    pub omits: Vec<String>,
    /// The start of the time that is drawn. The figure chooses it if it's missing.
    pub from: Option<Instant>,
    /// The end of that time.
    pub until: Option<Instant>,
    /// Whether the figure is drawn to scale, without messages. `None` leaves that to the figure.
    pub is_to_scale: Option<bool>,
    /// The only captions of the figure; the usual ones if empty.
    pub captions: Vec<KeptCaption>,
    /// The result of a lesson in one sentence, with the values of this run.
    pub result: Option<String>,
    /// Present if the run is drawn as the incident of its script, unless it's a lesson.
    pub script: Option<Script>,
    /// Present if the figure shows the waits of an outage.
    pub outage: Option<ShownOutage>,
}

/// An entry of `figure.captions`.
#[derive(Clone, Debug)]
pub struct KeptCaption {
    /// The name of a fact, or another kind of caption such as `fault`.
    pub event: String,
    /// Of several such events, the one nearest to this time is meant.
    pub at: Instant,
    /// The node of the event, if that is known.
    pub node: Option<NodeId>,
    /// Replaces the sentence.
    pub say: Option<String>,
    /// A word beside the number.
    pub label: Option<String>,
}

/// The run of a script, which is drawn as one incident.
#[derive(Clone, Debug)]
pub struct Script {
    /// The usual stories of the protocol.
    pub stories: &'static [UsualStory],
    /// True for a lesson, which may have been changed.
    pub has_figure: bool,
    /// The decisive events of that lesson that have occurred.
    pub chosen: Vec<EventId>,
    /// The facts in `expect.reaches`.
    pub expected_facts: Vec<String>,
}

impl Script {
    /// True if the protocol or a lesson says which messages matter.
    pub(crate) const fn chooses_messages(&self) -> bool {
        !self.stories.is_empty() || !self.chosen.is_empty()
    }
}

/// The outage that a figure explains.
#[derive(Clone, Debug)]
pub struct ShownOutage {
    /// The client that has the outage.
    pub client: NodeId,
    /// The name of each host, with its nodes.
    pub hosts: Vec<(String, Vec<NodeId>)>,
}
