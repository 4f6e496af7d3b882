//! What a protocol usually does, for figures whose scenario does not say what to draw.

/// A procedure with the same decisive events in every run, such as an election or a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UsualStory {
    /// Its events in order. The last one completes it.
    pub events: &'static [StoryEvent],
    /// True if it serves the operation of a client. That of a workload is not told.
    pub is_of_operation: bool,
}

/// A fact of a [`UsualStory`], with the messages from and to its node that a figure draws. A
/// message is named by its kind, or by the beginning of its label.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StoryEvent {
    /// The name of the fact.
    pub fact: &'static str,
    /// The messages that lead to it, in order.
    pub after: &'static [&'static str],
    /// The messages that follow from it.
    pub sends: &'static [&'static str],
}

impl UsualStory {
    /// A reaction of the servers, such as a failover.
    pub const fn reaction(events: &'static [StoryEvent]) -> Self {
        Self { events, is_of_operation: false }
    }

    /// The way of a client's operation.
    pub const fn operation(events: &'static [StoryEvent]) -> Self {
        Self { events, is_of_operation: true }
    }
}

impl StoryEvent {
    /// A fact without messages.
    pub const fn fact(fact: &'static str) -> Self {
        Self { fact, after: &[], sends: &[] }
    }

    /// Sets the messages that lead to it.
    #[must_use]
    pub const fn after(self, after: &'static [&'static str]) -> Self {
        Self { after, ..self }
    }

    /// Sets the messages that follow from it.
    #[must_use]
    pub const fn sends(self, sends: &'static [&'static str]) -> Self {
        Self { sends, ..self }
    }
}
