//! A scenario and a protocol become a judged run.

mod judge;
mod names;
mod prepared;
mod protocol;
mod randomize;
pub mod registry;
mod schema;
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
pub use schema::schema;
pub(crate) use workload::READ_BACK;
