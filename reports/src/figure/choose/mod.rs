//! Selects what of a run is drawn.

mod bursts;
pub(crate) mod decisive;
pub(crate) mod fold;
mod gaps;
pub(crate) mod lens;
mod lesson;
mod pick;
mod rounds;
pub(crate) mod streams;
mod timers;
pub(crate) mod waits;

pub(crate) use fold::{Chosen, Panel, Ranking};
pub(crate) use pick::is_open;
pub(crate) use rounds::{Fold, moments_of};
