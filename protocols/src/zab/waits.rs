//! What nodes wait for, with the options of `zoo.cfg` behind it, for the explanation of outages.

use sim_engine::{Duration, NodeId, Wait, WaitKind};

use super::ZabConfig;
use crate::kit::caption;

/// `has_history` tells that the learner is synchronized.
pub(super) fn for_leader(config: &ZabConfig, peer: NodeId, has_history: bool) -> Wait {
    let what = caption!("{node} waits for a packet of its leader {peer}", peer);
    let wait = Wait::new(WaitKind::Deadline, what);
    if has_history {
        wait.by("syncLimit", &config.sync_limit)
    } else {
        wait.by("initLimit", &config.init_limit)
    }
}

pub(super) fn for_followers(config: &ZabConfig, peer: NodeId, silent: Duration) -> Wait {
    let what = caption!("{node} waits for a packet of its follower {peer}", peer);
    let wait = Wait::new(WaitKind::Deadline, what).lasting(silent);
    if silent > config.init_time() {
        wait.by("initLimit", &config.init_limit)
    } else {
        wait.by("syncLimit", &config.sync_limit)
    }
}

pub(super) fn for_synchronization(config: &ZabConfig) -> Wait {
    Wait::new(WaitKind::Deadline, caption!("{node} waits until a majority has its history"))
        .by("initLimit", &config.init_limit)
}

pub(super) fn for_better_vote(config: &ZabConfig) -> Wait {
    Wait::new(WaitKind::Deadline, caption!("{node} waits for a better vote"))
        .by_millis("finalizeWait", config.finalize_wait)
}

pub(super) fn for_votes() -> Wait {
    Wait::new(WaitKind::Attempt, caption!("{node} waits for votes"))
}

pub(super) fn for_queue() -> Wait {
    Wait::new(WaitKind::Deadline, caption!("a vote of {node} waits in a queue"))
}

pub(super) fn for_tick(config: &ZabConfig) -> Wait {
    Wait::new(WaitKind::Pause, caption!("{node} waits until its next tick"))
        .by_millis("tickTime", config.tick_time)
}

pub(super) fn for_session(timeout: Duration) -> Wait {
    Wait::new(WaitKind::Deadline, caption!("{node} waits until a session expires"))
        .by_millis("sessionTimeout", timeout)
        .lasting(timeout)
}
