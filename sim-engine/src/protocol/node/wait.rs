//! The waits into which reports split an outage.

use super::view::Caption;
use crate::time::Duration;

/// Something that a node has waited for, with the setting that decides how long.
///
/// A node declares it with [`Effects::explain_wait`](super::Effects::explain_wait), in the step in
/// which the wait ends. Reports follow the causes backward from the operation that ends an outage,
/// and name the waits on that way.
///
/// ```
/// use sim_engine::{Caption, Duration, Wait, WaitKind};
///
/// let what = Caption { template: "{node} waits for a heartbeat", values: Vec::new() };
/// let wait = Wait::new(WaitKind::Deadline, what).by_millis("session.ms", Duration::secs(9));
/// assert_eq!(wait.setting, Some(("session.ms", "9000".to_owned())));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Wait {
    /// How it ends.
    pub kind: WaitKind,
    /// A clause without initial capital and full stop: `{node} waits for a heartbeat of {peer}`.
    pub what: Caption,
    /// The name of the setting, as `--set` accepts it, and its value.
    pub setting: Option<(&'static str, String)>,
    /// The setting of an embedded node, which its host can name in its own terms.
    pub embedded_setting: Option<(&'static str, String)>,
    /// How long it has lasted; `None` for the time of the timer that has just fired.
    pub length: Option<Duration>,
    /// True if the node lacks a majority of the first list of nodes in its clause.
    pub lacks_majority: bool,
}

/// How a [`Wait`] ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum WaitKind {
    /// The node may act only when this time is over, as after the last heartbeat of a leader.
    Deadline,
    /// The node gives up an attempt. Only the time in which another attempt could have succeeded
    /// counts for this wait.
    Attempt,
    /// The node pauses between two attempts, or until its periodic work. A few pauses in a row
    /// count for this wait; more of them have another cause.
    Pause,
    /// The node lacks voters, replicas or a quorum. The clause names those that it needs and those
    /// that it has found. Only with a [length](Wait::lasting) has the lack ended.
    Lack,
}

impl Wait {
    /// Returns a wait that no setting decides.
    pub const fn new(kind: WaitKind, what: Caption) -> Self {
        Self {
            kind,
            what,
            setting: None,
            embedded_setting: None,
            length: None,
            lacks_majority: false,
        }
    }

    /// Names its setting.
    #[must_use]
    pub fn by(self, name: &'static str, value: &(impl ToString + ?Sized)) -> Self {
        Self { setting: Some((name, value.to_string())), ..self }
    }

    /// Names an option of a real system that counts in milliseconds.
    #[must_use]
    pub fn by_millis(self, name: &'static str, value: Duration) -> Self {
        self.by(name, &value.as_millis())
    }

    /// Names a setting whose value has its unit.
    #[must_use]
    pub fn by_time(self, name: &'static str, value: Duration) -> Self {
        self.by(name, &value.exact())
    }

    /// For a rule that periodic work checks, or one timer for many waits.
    #[must_use]
    pub fn lasting(self, length: Duration) -> Self {
        Self { length: Some(length), ..self }
    }
}
