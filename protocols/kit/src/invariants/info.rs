//! The entries in the tables of invariants and mutants.

use sim_engine::{Invariant, InvariantInfo, InvariantKind, Mutant, MutantClass, MutantInfo, Node};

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

/// Describes a mutant that violates one of these invariants.
pub const fn bug(
    mutant: Mutant,
    about: &'static str,
    violates: &'static [&'static str],
) -> MutantInfo {
    MutantInfo { mutant, about, class: MutantClass::Bug, violates }
}
