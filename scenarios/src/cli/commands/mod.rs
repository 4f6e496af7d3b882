//! One file a command.

#[cfg(unix)]
pub(crate) mod assignment;
pub(crate) mod audit;
pub(crate) mod bench;
pub(crate) mod check_history;
pub(crate) mod conform;
pub(crate) mod explain;
pub(crate) mod explore;
pub(crate) mod gallery;
#[cfg(unix)]
pub(crate) mod grade;
pub(crate) mod lab;
pub(crate) mod list;
pub(crate) mod merge;
pub(crate) mod mutants;
pub(crate) mod new;
#[cfg(unix)]
pub(crate) mod node;
mod plan;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod show;
pub(crate) mod shrink;
mod summaries;
pub(crate) mod sweep;
mod sweep_report;
pub(crate) mod test;
pub(crate) mod untranslated;
pub(super) mod upgrade;
mod vary;
mod verdict;
pub(crate) mod verify;
pub(crate) mod why;
