//! Output of sweeps: JSON, terminal report, chart, JUnit and GitHub annotations.

mod annotations;
mod brief;
mod chart;
mod examples;
mod gaps;
mod json;
mod judged;
mod junit;
mod let_through;
mod merge;
mod notes;
mod rates;
#[cfg(test)]
mod sample;
mod summary;
mod terminal;
mod text;
mod unmet;

pub use annotations::{annotations, markdown, notice};
pub use brief::{at_most, brief, verdict_line};
pub use chart::chart;
pub use examples::{LongestOutage, Overdue, OwnRun, SeedCause, late_sentence};
pub use gaps::{Gap, MAY_BE_IDLE, MAY_MISS};
pub use judged::Judged;
pub use junit::{FailureRows, junit};
pub use let_through::LetThrough;
pub use merge::append;
pub(crate) use rates::FaultEffect;
pub use summary::{
    Aborted, Cause, Cell, Exempt, Expected, FORMAT, FaultTally, InvariantTally, Judgment,
    Operations, Replayed, Seeds, StepTally, SweepSummary, Timing, Violated, Whole, replayed,
};
pub use terminal::terminal;
pub use text::{Seconds, count};
pub use unmet::{Unmet, WHY_UNDECIDED};
