//! What the figure of a script tells.

use sim_engine::{StoryEvent as Event, UsualStory};

const ELECTION: UsualStory = UsualStory::reaction(&[
    Event::fact("leader-lost"),
    Event::fact("vote-changed").after(&["Notification"]),
    Event::fact("new-epoch").after(&["NewLeader", "Ack"]),
]);
const WRITE: UsualStory = UsualStory::operation(&[
    Event::fact("proposed").after(&["Forward"]).sends(&["Proposal"]),
    Event::fact("committed").after(&["Proposal", "Ack"]).sends(&["Commit"]),
]);

pub(super) const ALL: &[UsualStory] = &[ELECTION, WRITE];
