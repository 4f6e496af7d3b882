//! The reasons for the parts of an outage, in words.

use sim_engine::{NodeId, Wait, WaitKind};

use crate::story::{Scene, words};

/// Why a client is not served for a while.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reason {
    pub(crate) kind: Kind,
    /// Without initial capital and full stop.
    pub(crate) clause: String,
    /// That of the clause, if a node has declared it as a wait.
    pub(crate) template: &'static str,
    /// The name of a setting and its value; for a rule, possibly several of them.
    pub(crate) setting: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A node waits for a time to pass.
    Wait,
    /// A fault is in the way.
    Fault,
    /// A rule refuses to go on, or something is missing.
    Blocked,
    /// Messages and syncs take their usual time.
    Work,
    /// The protocol does not say.
    Unknown,
}

impl Kind {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Wait => "wait",
            Self::Fault => "fault",
            Self::Blocked => "blocked",
            Self::Work => "work",
            Self::Unknown => "unknown",
        }
    }
}

impl Reason {
    pub(super) fn new(kind: Kind, clause: impl Into<String>) -> Self {
        Self { kind, clause: clause.into(), template: "", setting: None }
    }

    pub(super) fn declared(scene: &Scene<'_>, node: NodeId, wait: &Wait) -> Self {
        Self {
            kind: if wait.kind == WaitKind::Lack { Kind::Blocked } else { Kind::Wait },
            clause: words::fill(&wait.what, node, &scene.trace.node_list),
            template: wait.what.template,
            setting: wait.setting.as_ref().map(|(name, value)| format!("{name} {value}")),
        }
    }

    pub(super) fn work() -> Self {
        Self::new(Kind::Work, "messages and syncs take their time")
    }

    /// Attempts fail for a reason that a later pass looks for.
    pub(super) fn failing() -> Self {
        Self::new(Kind::Unknown, "attempts fail again and again")
    }
}
