//! What the figure of a script tells.

use sim_engine::{StoryEvent as Event, UsualStory};

const COMMIT_2: UsualStory = UsualStory::operation(&[
    Event::fact("began").after(&["Begin"]).sends(&["Prepare"]),
    Event::fact("prepared").after(&["Prepare"]).sends(&["Vote"]),
    Event::fact("commit-decided").after(&["Prepare", "Vote"]).sends(&["Commit", "Outcome"]),
]);
const COMMIT_3: UsualStory = UsualStory::operation(&[
    Event::fact("began").after(&["Begin"]).sends(&["CanCommit"]),
    Event::fact("pre-commit-began").after(&["CanCommit", "Vote"]).sends(&["PreCommit"]),
    Event::fact("commit-decided").after(&["PreCommit", "PreAck"]).sends(&["Commit", "Outcome"]),
]);
const ABORT: UsualStory =
    UsualStory::reaction(&[Event::fact("abort-decided").after(&["Vote"]).sends(&["Abort"])]);
const INQUIRY: UsualStory = UsualStory::reaction(&[Event::fact("in-doubt").sends(&["Inquire"])]);
const TAKEOVER: UsualStory = UsualStory::reaction(&[Event::fact("took-over").sends(&["Inquire"])]);

pub(super) const TWO_PHASES: &[UsualStory] = &[COMMIT_2, ABORT, INQUIRY];
pub(super) const THREE_PHASES: &[UsualStory] = &[COMMIT_3, ABORT, TAKEOVER];
