//! Snapshots: what nodes hold at chosen moments.

mod counts;
mod divergence;
pub(crate) mod entries;
mod logs;
mod owners;
mod place;
mod replaced;
mod rows;
pub(crate) mod snapshots;
mod statement;
mod titles;

pub(crate) use logs::{CELL_GAP, SIGN};
pub(crate) use place::{lines, tables, width};
pub(crate) use rows::{COLUMN_GAP, shows_named_values};
pub(crate) use snapshots::Shot;
