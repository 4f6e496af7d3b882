//! Crashes and restarts.

use std::fmt::Display;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Fault;
use super::form::{list, node_fault};
use crate::rng::Rng;

node_fault! {
    /// Crashes nodes: memory, timers and all effects that wait for the disk are lost. Synced data
    /// remains; what happens to unsynced writes depends on `of`.
    ///
    /// Messages to a node that is down when they arrive are lost. Messages that it sent before the
    /// crash arrive.
    Crash {
        /// What crashes.
        #[serde(default)]
        of: CrashOf,
    }
}

/// What crashes: the machine or only the process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CrashScope")]
pub enum CrashOf {
    /// The machine loses power: unsynced writes are lost.
    #[default]
    Machine,
    /// The process is killed and the machine stays up: writes that reached the kernel survive. The
    /// next incarnation syncs them when it opens its files, and its visible effects wait for that.
    /// Until then a machine crash still loses them.
    Process,
}

node_fault! {
    /// Crashes nodes in the middle of a step: after some of its effects and before the others.
    ///
    /// The crash waits for a step with enough effects, also in a later incarnation, at most as long
    /// as the fault lasts. Effects before the crash take place: messages are sent, writes reach the
    /// disk. Writes, messages and results of operations count, in the order in which the node emits
    /// them; timers and facts do not.
    CrashInStep {
        /// What crashes.
        #[serde(default)]
        of: CrashOf,
        /// The step: a kind of message, the name of a timer, `started`, `command`, `admin`,
        /// `synced`, `disk-failed`, `link-up` or `link-down`. If absent, the next step with enough
        /// effects. With `synced`, the effects that waited for the disk count.
        #[serde(default)]
        on: Option<String>,
        /// The number of effects before the crash.
        after: u32,
    }
}

/// Values of `on` other than messages and timers.
pub const CRASH_STEPS: [&str; 7] =
    ["started", "command", "admin", "synced", "disk-failed", "link-up", "link-down"];

node_fault! {
    /// Restarts crashed nodes from their disks.
    Restart {}
}

impl<S> Crash<S> {
    pub(super) fn of(nodes: Vec<S>, of: CrashOf) -> Fault<S> {
        Fault::Crash(Self { nodes, of })
    }
}

impl<S: Display> Crash<S> {
    pub(super) fn sentence(&self) -> String {
        format!("crash {}", self.of.words(&self.nodes))
    }
}

impl<S> CrashInStep<S> {
    pub(super) fn draw(nodes: Vec<S>, rng: &mut Rng) -> Fault<S> {
        let of = if rng.chance(500_000) { CrashOf::Machine } else { CrashOf::Process };
        let after = u32::try_from(rng.below(4)).unwrap_or(0);
        Fault::CrashInStep(Self { nodes, of, on: None, after })
    }
}

impl<S: Display> CrashInStep<S> {
    pub(super) fn sentence(&self) -> String {
        let on = self.on.as_ref().map(|on| format!(" on {on}")).unwrap_or_default();
        let what = self.of.words(&self.nodes);
        format!("crash {what} in its next step{on}, after {} of its effects", self.after)
    }
}

impl<S: Display> Restart<S> {
    pub(super) fn sentence(&self) -> String {
        format!("restart {}", list(&self.nodes))
    }
}

impl CrashOf {
    /// `n1`, or `the process of n1`.
    fn words<S: Display>(self, nodes: &[S]) -> String {
        match self {
            Self::Machine => list(nodes),
            Self::Process => format!("the process of {}", list(nodes)),
        }
    }
}
