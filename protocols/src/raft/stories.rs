//! What the figure of a script tells.

use sim_engine::{StoryEvent as Event, UsualStory};

const ELECTION: UsualStory = UsualStory::reaction(&[
    Event::fact("election-timeout").sends(&["PreVote", "RequestVote"]),
    Event::fact("became-leader").after(&["RequestVote", "RequestVoteReply"]),
]);
const WRITE: UsualStory = UsualStory::operation(&[
    Event::fact("entry-appended").after(&["ClientRequest"]).sends(&["AppendEntries"]),
    Event::fact("committed")
        .after(&["AppendEntries", "AppendEntriesReply"])
        .sends(&["ClientReply"]),
]);

pub(super) const ALL: &[UsualStory] = &[ELECTION, WRITE];
