//! The program `partitura`: the catalog of scenarios, the shipped protocols, comparisons with real
//! systems, and the command line.
//!
//! To build a program with protocols of your own, call `cli::main_with` with an
//! [`Entry`](registry::Entry) for each of them. Everything else in this crate is internal, and can
//! change in any release. To test a protocol, the smaller crate [`partitura`] is enough.
#![cfg_attr(
    not(feature = "cli"),
    allow(dead_code, unused_imports, reason = "only the command line uses the rest")
)]

#[doc(hidden)]
pub mod catalog;
#[cfg(feature = "cli")]
pub mod cli;
#[doc(hidden)]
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
#[doc(hidden)]
pub mod what_if;
mod workloads;

// For the tests and the examples of this package.
#[doc(hidden)]
pub use {
    compare::{Sampled, charts, compared, measure, sample},
    lang::Translations,
    partitura::internal::failure::concrete,
    partitura::internal::file::Lang,
    partitura::internal::run::{Prepared, Randomized, Run, prepare, randomized, report, run},
    partitura::{Problem, Scenario},
};
