//! What the figure of a script tells.

use sim_engine::{StoryEvent as Event, UsualStory};

const WRITE: UsualStory =
    UsualStory::operation(&[Event::fact("write-completed").after(&["Write", "WriteReply"])]);
const READ: UsualStory =
    UsualStory::operation(&[Event::fact("read-completed").after(&["Read", "ReadReply"])]);

pub(super) const ALL: &[UsualStory] = &[WRITE, READ];
