//! The rules that keep an ensemble from serving, with the options of `zoo.cfg` behind them.

use sim_engine::Meaning;

use super::ZabConfig;

/// A looking server hears of fewer voters than a quorum.
pub(super) fn few_voters(heard: usize, voters: usize) -> Meaning {
    let rule = format!("an election needs a majority, and {heard} of {voters} voters take part");
    Meaning::BlockedBy { rule, setting: String::new() }
}

pub(super) fn silent_followers(config: &ZabConfig) -> Meaning {
    let rule = "a leader resigns unless a majority is connected and replies in time".to_owned();
    let tick = config.tick_time.as_millis();
    Meaning::BlockedBy {
        rule,
        setting: format!("syncLimit={}, tickTime={tick}", config.sync_limit),
    }
}

pub(super) fn slow_synchronization(config: &ZabConfig) -> Meaning {
    let rule = "a new leader resigns unless a majority has its history in time".to_owned();
    let tick = config.tick_time.as_millis();
    Meaning::BlockedBy {
        rule,
        setting: format!("initLimit={}, tickTime={tick}", config.init_limit),
    }
}

pub(super) fn capped_session(config: &ZabConfig) -> Meaning {
    let rule = "a session expires earlier than its client has asked for".to_owned();
    let longest = config.longest_session().as_millis();
    Meaning::BlockedBy { rule, setting: format!("maxSessionTimeout={longest}") }
}
