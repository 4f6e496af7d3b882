//! Waits that many protocols share.

#![expect(clippy::needless_pass_by_value, reason = "callers collect nodes only for a caption")]

use sim_engine::{Duration, NodeId, Spellings, Unit, Wait, WaitKind};

use crate::caption;

/// Names the field of the settings that decides a wait, as the real system of a protocol spells it:
/// `by_setting!(wait, Hdfs, config.write_timeout)`.
#[macro_export]
macro_rules! by_setting {
    ($wait:expr, $protocol:ty, $config:ident.$field:ident $(,)?) => {
        $crate::name_setting(
            $wait,
            &<$protocol as $crate::__engine::Protocol>::SPELLINGS,
            stringify!($field),
            $config.$field,
        )
    };
}

/// Names the setting that decides a wait: by its first option, or by its path if no option has the
/// same value.
pub fn name_setting(
    wait: Wait,
    spellings: &Spellings,
    setting: &'static str,
    value: Duration,
) -> Wait {
    let spelling = spellings.options.iter().find(|spelling| spelling.setting == setting);
    match spelling.map(|spelling| (spelling.option, spelling.unit)) {
        Some((option, Unit::Millis)) => wait.by_millis(option, value),
        Some((option, Unit::Seconds | Unit::Micros | Unit::Word)) => wait.by_time(option, value),
        _ => wait.by_time(setting, value),
    }
}

/// A node waits for the reply to a request, and then gives up that attempt.
pub fn wait_for_reply(peer: NodeId) -> Wait {
    Wait::new(WaitKind::Attempt, caption!("{node} waits for the reply of {peer}", peer))
}

/// A node waits for a connection, and then gives up that attempt.
pub fn wait_for_connection(peer: NodeId) -> Wait {
    Wait::new(WaitKind::Attempt, caption!("{node} tries to connect to {peer}", peer))
}

/// A node pauses before it repeats an attempt.
pub fn wait_to_retry() -> Wait {
    Wait::new(WaitKind::Pause, caption!("{node} pauses before it tries again"))
}

/// Fewer than a majority of the voters take part in an election.
pub fn lack_of_voters(voters: Vec<NodeId>, takes_part: impl Fn(NodeId) -> bool) -> Wait {
    let found: Vec<NodeId> = voters.iter().copied().filter(|voter| takes_part(*voter)).collect();
    let what = if found.is_empty() {
        caption!("{node} needs a majority of the voters {voters}, and finds none", voters)
    } else {
        caption!("{node} needs a majority of the voters {voters}, and finds {found}", voters, found)
    };
    let mut lack = Wait::new(WaitKind::Lack, what);
    lack.lacks_majority = true;
    lack
}
