//! Selects what of a run is drawn.

mod bursts;
pub(crate) mod decisive;
pub(crate) mod fold;
pub(crate) mod lens;
mod lesson;
mod pick;
pub(crate) mod streams;
mod timers;
pub(crate) mod waits;

pub(crate) use fold::{Chosen, Fold, Panel, Ranking, moments_of};
pub(crate) use pick::is_open;
