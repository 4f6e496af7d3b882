//! Properties of faults.

use super::{Clear, ClockChange, ClockFault, Cut, DiskCondition, DiskFault, Fault};
use super::{HealLinks, HostCondition, HostFault};
use crate::conditions::Delay;
use crate::trace::FaultView;

/// An option with an invalid value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidOption {
    /// The field in files; `None` for the whole fault.
    pub field: Option<&'static str>,
    /// The problem in one sentence.
    pub what: String,
    /// A correction.
    pub hint: Option<&'static str>,
}

impl<S> Fault<S> {
    /// Resolves the targets. `find` is dynamic, so that this is not compiled for each protocol.
    pub fn resolve<T, E>(
        &self,
        find: &mut dyn FnMut(&S) -> Result<Vec<T>, E>,
    ) -> Result<Fault<T>, E> {
        self.resolve_fields(|_, targets| {
            let mut found = Vec::new();
            for target in targets {
                found.extend(find(target)?);
            }
            Ok(found)
        })
    }

    /// Checks the options. Delays are not checked.
    pub fn check(&self) -> Result<(), InvalidOption> {
        let (field, what, hint) = match self {
            Self::Cut(Cut { from: None, to: None, .. }) => {
                (None, "`cut` requires `from`, `to`, `place` or `between`", None)
            }
            Self::HealLinks(HealLinks { from: None, to: None, .. }) => {
                (Some("both"), "`both` requires `from` or `to`", None)
            }
            Self::Bandwidth(fault) if fault.bytes_per_second == 0 => {
                let hint = "`cut` stops all messages";
                (Some("bytes_per_second"), "`bytes_per_second` must be greater than 0", Some(hint))
            }
            Self::Disk(DiskFault { condition: DiskCondition::FailSync { count: 0 }, .. }) => {
                (Some("count"), "`count` must be at least 1", None)
            }
            Self::Clock(ClockFault { change: ClockChange::Drift { ppm }, .. }) => {
                return ClockChange::check_drift(*ppm);
            }
            _ => return Ok(()),
        };
        Err(InvalidOption { field, what: what.to_owned(), hint })
    }

    /// The delay that the fault sets, with its field in files.
    pub fn delay(&self) -> Option<(&'static str, Delay)> {
        match self {
            Self::Delay(fault) => Some(("takes", fault.delay)),
            Self::Reorder(fault) => Some(("by", fault.by)),
            Self::Disk(DiskFault { condition: DiskCondition::Slow { takes }, .. })
            | Self::Host(HostFault { condition: HostCondition::SlowCpu { takes }, .. }) => {
                Some(("takes", *takes))
            }
            _ => None,
        }
    }

    /// True for a node fault that takes effect after its injection.
    pub(crate) const fn takes_effect_later(&self) -> bool {
        match self {
            Self::Disk(fault) => fault.condition.takes_effect_later(),
            Self::Clock(fault) => !matches!(fault.change, ClockChange::Clear),
            Self::CrashInStep(_) => true,
            _ => false,
        }
    }

    /// True if it delays inputs: it takes effect with the next input.
    pub(crate) const fn delays_inputs(&self) -> bool {
        matches!(self, Self::Host(fault) if fault.condition.delays_inputs())
    }

    /// True if it can end again: a step may limit its duration.
    pub fn can_last(&self) -> bool {
        matches!(self, Self::Partition(_) | Self::Cut(_) | Self::CutRooms(_) | Self::Crash(_))
            || self.link_fault().is_some()
            || self.takes_effect_later()
            || self.delays_inputs()
    }

    /// True if `clear` ends it.
    pub(crate) fn is_ended_by(&self, clear: Clear) -> bool {
        self.link_fault().is_some_and(|(kind, _)| clear == Clear::Everything || clear == kind)
    }
}

impl Fault {
    /// The fault as figures show it. `None` for recovery actions and crashes, and for disk, clock
    /// and processor faults, which are recorded for each node.
    pub fn view(&self) -> Option<FaultView> {
        match self {
            Self::Partition(fault) => Some(FaultView::Partition { groups: fault.groups.clone() }),
            Self::Cut(Cut { from, to, both }) => {
                Some(FaultView::Cut { from: from.clone(), to: to.clone(), both: *both })
            }
            Self::CutRooms(links) => Some(FaultView::Network { words: links.words() }),
            fault => fault.link_fault().map(|(_, words)| FaultView::Network { words }),
        }
    }
}
