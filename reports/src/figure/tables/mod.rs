//! Snapshots: what nodes hold at chosen moments.

mod counts;
mod logs;
mod owners;
mod place;
mod replaced;
mod rows;
pub(crate) mod snapshots;
mod statement;

pub(crate) use logs::{CELL_GAP, SIGN};
pub(crate) use place::{lines, tables, width};
pub(crate) use rows::{COLUMN_GAP, is_by_rows};
pub(crate) use snapshots::Shot;
