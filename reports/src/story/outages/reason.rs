//! The reasons for the parts of an outage, in words.

use sim_engine::{Caption, Detail, NodeId, Wait, WaitKind};

use super::faults::Hop;
use crate::story::{Scene, words};

/// Why a client is not served for a while.
#[derive(Clone, Debug, Eq)]
pub(crate) struct Reason {
    pub(crate) kind: Kind,
    /// Without initial capital and full stop.
    pub(crate) clause: String,
    /// The node that `{node}` stands for, and the clause with its values, if it is about a node.
    pub(crate) caption: Option<(NodeId, Caption)>,
    /// The name of a setting and its value; for a rule, possibly several of them.
    pub(crate) setting: Option<String>,
}

/// Reasons that read the same are one, whichever node has declared them.
impl PartialEq for Reason {
    fn eq(&self, other: &Self) -> bool {
        (self.kind, &self.clause, &self.setting) == (other.kind, &other.clause, &other.setting)
    }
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
        Self { kind, clause: clause.into(), caption: None, setting: None }
    }

    pub(super) fn captioned(scene: &Scene<'_>, kind: Kind, node: NodeId, what: Caption) -> Self {
        let clause = words::fill(&what, node, &scene.trace.node_list);
        Self { kind, clause, caption: Some((node, what)), setting: None }
    }

    /// A clause with the placeholder `{node}`.
    pub(super) fn of_node(
        scene: &Scene<'_>,
        kind: Kind,
        node: NodeId,
        template: &'static str,
    ) -> Self {
        Self::captioned(scene, kind, node, Caption { template, values: Vec::new() })
    }

    /// A clause in which `{node}` is the sender of a message, and `{peer}` its receiver.
    pub(super) fn of_hop(scene: &Scene<'_>, kind: Kind, hop: Hop, template: &'static str) -> Self {
        let values = vec![("peer", Detail::Node(hop.to))];
        Self::captioned(scene, kind, hop.from, Caption { template, values })
    }

    pub(super) fn declared(scene: &Scene<'_>, node: NodeId, wait: &Wait) -> Self {
        let kind = if wait.kind == WaitKind::Lack { Kind::Blocked } else { Kind::Wait };
        Self {
            setting: wait.setting.as_ref().map(|(name, value)| format!("{name} {value}")),
            ..Self::captioned(scene, kind, node, wait.what.clone())
        }
    }

    pub(super) fn work() -> Self {
        Self::new(Kind::Work, "messages and syncs take their time")
    }

    /// No reason is known. A later pass looks for one.
    pub(super) fn open() -> Self {
        Self::new(Kind::Unknown, "the reason is unknown")
    }

    pub(crate) fn template(&self) -> Option<&'static str> {
        self.caption.as_ref().map(|(_, caption)| caption.template)
    }
}
