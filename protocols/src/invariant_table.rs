//! A table with one row for each invariant of a protocol.
//!
//! A protocol must both describe its invariants and create them for each run. With one table for
//! both, the two lists can't drift apart.

use sim_engine::{Invariant, InvariantInfo, Node};

use crate::kit::{FactInvariant, boxed, each_fact, safety};

/// The description of an invariant, and the function that creates it for a run.
pub(crate) struct Row<N: Node> {
    info: InvariantInfo,
    create: fn() -> Box<dyn Invariant<N>>,
}

impl<N: Node> Row<N> {
    /// A row for an invariant that `create` builds, for example by wrapping another one.
    pub(crate) const fn new(info: InvariantInfo, create: fn() -> Box<dyn Invariant<N>>) -> Self {
        Self { info, create }
    }

    /// A row for the invariant `I`, which starts with its default value.
    pub(crate) const fn of<I: Invariant<N> + Default + 'static>(info: InvariantInfo) -> Self {
        Self::new(info, boxed::<N, I>)
    }

    /// A row for an invariant that checks one fact at a time, and describes itself.
    pub(crate) const fn of_facts<I: FactInvariant<N>>() -> Self {
        Self::new(I::INFO, each_fact::<N, I>)
    }
}

/// Creates the invariants in these tables for a run, in the order of their rows.
pub(crate) fn create_all<N: Node>(tables: &[&[Row<N>]]) -> Vec<Box<dyn Invariant<N>>> {
    tables.iter().copied().flatten().map(|row| (row.create)()).collect()
}

/// Lists the descriptions in the given tables, as a constant for `Protocol::INVARIANTS`.
macro_rules! descriptions {
    ($($table:expr),+) => {
        &$crate::invariant_table::describe::<_, { 0 $(+ $table.len())+ }>(&[$($table),+])
    };
}
pub(crate) use descriptions;

/// Copies the descriptions into an array. Use [`descriptions`], which counts the `ROWS` for you.
pub(crate) const fn describe<N: Node, const ROWS: usize>(
    mut tables: &[&[Row<N>]],
) -> [InvariantInfo; ROWS] {
    let mut infos = [safety("", "", ""); ROWS];
    let mut filled = 0;

    // A `const fn` can't use iterators, so these loops take the slices apart.
    while let [table, later_tables @ ..] = tables {
        let mut rows = *table;
        while let [row, later_rows @ ..] = rows {
            infos[filled] = row.info;
            filled += 1;
            rows = later_rows;
        }
        tables = later_tables;
    }
    infos
}
