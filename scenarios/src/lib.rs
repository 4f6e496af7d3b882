//! The program `partitura`: the catalog of scenarios, the shipped protocols, comparisons with real
//! systems, and the command line.
//!
//! ```text
//! Scenario::load ──> prepare ──> run(seed) ──> judged Run ──> reports
//! ```
//!
//! A [`Scenario`] is a typed file. [`prepare`] types and checks one of its systems with the types
//! of the protocol, once; [`run()`] then executes any number of seeds. To test a protocol of your
//! own, the smaller crate [`partitura`] is enough.
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, unused_imports, reason = "only the command line uses the rest")
)]

pub mod catalog;
#[cfg(feature = "cli")]
pub mod cli;
pub mod client_history;
mod compare;
mod conform;
#[cfg(all(feature = "cli", unix))]
mod external;
#[doc(hidden)]
pub mod family;
mod lang;
#[cfg(feature = "cli")]
mod program_line;
pub mod registry;
mod scenario;
pub mod what_if;
mod workloads;

pub use compare::{Sampled, charts, compared, measure, sample};
pub use lang::Translations;
#[doc(inline)]
pub use partitura::document::{Part, Path, Position, Problem};
#[doc(inline)]
pub use partitura::file::Lang;
#[doc(inline)]
pub use partitura::run::{Expectation, Prepared, Run, judge, report, run};
pub use scenario::{Randomized, Scenario, concrete, prepare, randomized, schema};
