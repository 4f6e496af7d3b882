//! Selects which of a run's thousands of events are drawn.
//!
//! Start at `ranking`, which orders all candidates once and then fills a [`Chosen`] for each
//! attempt at a layout. The `decisive` events come first. The other messages are grouped into
//! `rounds`, which `scores` rates and `lesson` thins out.
//!
//! Several kinds of groups keep a figure small:
//!
//! - A *round* is the messages of one kind that a node sends at once, such as a broadcast.
//! - An *exchange* is a round together with the replies to it.
//! - A *fold* is a routine round that is drawn once, and stands for all its repetitions.
//! - A *burst* is a number of equal messages between two nodes, drawn as one arrow (`bursts`).
//! - A *stream* is a client's consecutive operations, drawn as one box (`streams`).

mod bursts;
mod chosen;
pub(crate) mod decisive;
mod gaps;
pub(crate) mod lens;
mod lesson;
mod operations;
mod ranking;
mod rounds;
mod scores;
pub(crate) mod streams;
mod time_range;
mod timers;
pub(crate) mod waits;

pub(crate) use chosen::{Chosen, PanelKind};
pub(crate) use operations::is_open;
pub(crate) use ranking::Ranking;
pub(crate) use rounds::{Fold, moments_of};
