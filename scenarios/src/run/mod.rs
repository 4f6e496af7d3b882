//! A scenario and a protocol become a judged run.

mod custom;
mod judge;
mod names;
mod prepared;
#[cfg(all(feature = "cli", unix))]
mod programs;
mod protocol;
mod randomize;
pub mod registry;
mod report;
mod schema;
mod standalone;
mod steps;
mod targets;
#[cfg(test)]
mod tests;
mod typed;
mod workload;

pub use judge::{Expectation, judge};
pub use prepared::{Prepared, Run, prepare, run};
pub(crate) use protocol::{Drawn, Entry, Fork, Timetable};
pub use randomize::{Randomized, randomized};
pub(crate) use report::recorded;
pub use report::report;
pub use schema::schema;
pub(crate) use standalone::without;
pub(crate) use workload::READ_BACK;
