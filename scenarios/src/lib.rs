//! Scenario files with their expected results, the registry of protocols, and the command line.
//!
//! ```text
//! Scenario::load ──> prepare ──> run(seed) ──> judged Run ──> reports
//! ```
//!
//! A [`Scenario`] is a typed file. [`prepare`] types and checks one of its systems with the types
//! of the protocol, once; [`run`] then executes any number of seeds. The crate is independent of
//! the internals of protocols and reports.
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, unused_imports, reason = "only the command line uses the rest")
)]

pub mod catalog;
mod check;
#[cfg(feature = "cli")]
pub mod cli;
pub mod client_history;
mod compare;
mod conform;
mod document;
#[cfg(all(feature = "cli", unix))]
mod external;
mod failure;
#[cfg(test)]
mod fake;
mod file;
mod lang;
mod run;
#[cfg(test)]
mod step_tests;
mod sweep;
#[cfg(test)]
mod tests;
pub mod what_if;

pub use check::Scenario;
pub use compare::{Sampled, charts, compared, measure, sample};
pub use document::{Part, Path, Position, Problem};
pub use failure::concrete;
pub use file::Lang;
pub use lang::Translations;
pub use run::{
    Expectation, Prepared, Randomized, Run, judge, prepare, randomized, registry, report, run,
    schema,
};
