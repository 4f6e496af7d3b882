//! The signs of steps that are faults, or ends of faults.

use sim_engine::{EventKind, FaultView, NodePart, TraceEvent};

/// What a step does to the system from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sign {
    Split,
    Heal,
    Crash,
    Restart,
    Pause,
    Resume,
    /// A side fault: one that stops no node and separates none.
    Fault,
    /// The end of a side fault.
    Clear,
}

impl Sign {
    pub(super) fn of(event: &TraceEvent) -> Option<Self> {
        if let EventKind::FaultBegan(view) = &event.what {
            return Some(match view {
                FaultView::Partition { .. } | FaultView::Cut { .. } => Self::Split,
                FaultView::Node { part: NodePart::Pause, .. } => Self::Pause,
                FaultView::Network { .. } | FaultView::Node { .. } => Self::Fault,
            });
        }
        if let EventKind::FaultEnded { fault, .. } = &event.what {
            return Some(match fault {
                FaultView::Partition { .. } | FaultView::Cut { .. } => Self::Heal,
                FaultView::Node { part: NodePart::Pause, .. } => Self::Resume,
                FaultView::Network { .. } | FaultView::Node { .. } => Self::Clear,
            });
        }
        if matches!(event.what, EventKind::Crashed { .. }) {
            return Some(Self::Crash);
        }
        matches!(event.what, EventKind::Started { incarnation: 1.. }).then_some(Self::Restart)
    }

    /// True if a fault begins.
    pub(super) const fn is_begin(self) -> bool {
        matches!(self, Self::Split | Self::Crash | Self::Pause | Self::Fault)
    }

    /// True if the fault has a label of its own in the figure.
    pub(crate) const fn is_labeled(self) -> bool {
        matches!(self, Self::Pause | Self::Resume | Self::Fault | Self::Clear)
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Split => "split",
            Self::Heal => "heal",
            Self::Crash => "crash",
            Self::Restart => "restart",
            Self::Pause | Self::Fault => "fault",
            Self::Resume | Self::Clear => "clear",
        }
    }
}
