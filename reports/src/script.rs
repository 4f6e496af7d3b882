//! The run of a script, which is drawn as one incident.

use sim_engine::{EventId, Meaning, Trace, UsualStory};

/// What a trace declares about the run of a script.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Script<'a> {
    pub(crate) stories: &'static [UsualStory],
    /// True for a lesson, which may have been changed.
    pub(crate) has_figure: bool,
    /// The decisive events of that lesson that have occurred.
    pub(crate) chosen: &'a [EventId],
}

impl<'a> Script<'a> {
    /// True if the protocol or a lesson says which messages matter.
    pub(crate) const fn chooses_messages(self) -> bool {
        !self.stories.is_empty() || !self.chosen.is_empty()
    }

    pub(crate) fn of(trace: &'a Trace) -> Option<Self> {
        let first = trace.events.first()?;
        trace.meanings(first).iter().find_map(|meaning| {
            let Meaning::Script { stories, chosen } = meaning else { return None };
            let has_figure = chosen.is_some();
            Some(Self { stories, has_figure, chosen: chosen.as_deref().unwrap_or_default() })
        })
    }
}
