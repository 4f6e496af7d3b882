//! What the steps of a story are about, as their facts and the scenario declare it.

use sim_engine::{EventId, Meaning};

use super::StoryStep;
use super::scene::{Message, Scene};

impl StoryStep {
    /// True if the caption is about messages like this one.
    pub(crate) fn is_about(&self, scene: &Scene<'_>, message: &Message<'_>) -> bool {
        let is_like =
            |cause: &Message<'_>| cause.kind == message.kind && cause.meanings == message.meanings;
        let is_suspicion = |meaning: &Meaning| matches!(meaning, Meaning::Suspects { .. });
        let fits = |source: EventId, meaning: &Meaning| match meaning {
            Meaning::AboutMessages(kind) => kind == message.kind,
            Meaning::AboutVotes => message.is_vote(),
            Meaning::AboutSuspicions => message.meanings.iter().any(is_suspicion),
            Meaning::AboutCause => scene.received(source).is_some_and(is_like),
            _ => false,
        };
        self.sources.iter().any(|id| scene.meanings(*id).iter().any(|meaning| fits(*id, meaning)))
    }

    /// True if the caption is about a write to disk.
    pub(crate) fn is_about_disk(&self, scene: &Scene<'_>) -> bool {
        self.sources.iter().any(|id| scene.meanings(*id).contains(&Meaning::AboutDisk))
    }
}
