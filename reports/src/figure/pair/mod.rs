//! Two runs that begin alike and end differently, in one picture.
//!
//! The traces select the form: quorum reads stand side by side, and two elections that decide about
//! a log entry fork from their common beginning. The axis shows order, not time.

mod fan;
mod fork;
mod histories;
mod page;
mod panel;
mod phases;
mod read_sets;
mod reads;
mod runs;

use crate::figure::layout::Layout;
use crate::report::{Change, Report};

/// The layout of two runs; `None` if no form applies to them, or if its labels do not fit.
pub(super) fn lay_out(reports: [&Report; 2], change: &Change) -> Option<Layout> {
    let pair = runs::Pair::of(reports, change)?;
    let layout = reads::lay_out(&pair).or_else(|| fork::lay_out(&pair))?;
    layout.plot.omitted.is_empty().then_some(layout)
}
