//! The entries in the tables of invariants.

use sim_engine::{Invariant, InvariantInfo, InvariantKind, Node};

/// Describes a safety property.
pub const fn safety(
    name: &'static str,
    short: &'static str,
    statement: &'static str,
) -> InvariantInfo {
    InvariantInfo { name, kind: InvariantKind::Safety, statement, short }
}

/// Describes a liveness property.
pub const fn liveness(
    name: &'static str,
    short: &'static str,
    statement: &'static str,
) -> InvariantInfo {
    InvariantInfo { name, kind: InvariantKind::Liveness, statement, short }
}

/// Creates an invariant for a run.
pub fn boxed<N: Node, I: Invariant<N> + Default + 'static>() -> Box<dyn Invariant<N>> {
    Box::<I>::default()
}
