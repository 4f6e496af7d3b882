//! The engine, compiled for each protocol.
//!
//! Generic code is compiled in the crate that calls it. Here the optimizer sees the event loop
//! together with the nodes, and the crates above need neither a copy nor much optimization.

use sim_engine::{Branch, Instant, Outcome, Protocol, Spec, Trace};

/// A protocol whose engine is compiled in this crate.
pub trait Compiled: Protocol {
    /// Calls [`sim_engine::Simulation::execute`].
    fn execute(spec: Spec<Self::Node>, reseed: Option<(Instant, u64)>) -> (Outcome, Trace);

    /// Calls [`sim_engine::Simulation::branch`].
    fn branch(spec: Spec<Self::Node>) -> Box<dyn Branch> {
        sim_engine::Simulation::branch(spec)
    }
}

/// Compiles the engine for the protocols of a folder. With `copyable`, `explore` can copy their
/// runs, provided that each invariant implements `duplicate`.
macro_rules! compile {
    (copyable $($protocol:ty),+) => {
        $crate::compiled::compile!(@branch $($protocol),+);
    };
    ($($protocol:ident),+) => {
        $crate::compiled::compile!(@single_branch $($protocol),+);
    };
    (@$branch:ident $($protocol:ty),+) => {
        $(impl $crate::compiled::Compiled for $protocol {
            #[inline(never)]
            fn execute(
                spec: sim_engine::Spec<Self::Node>,
                reseed: Option<(sim_engine::Instant, u64)>,
            ) -> (sim_engine::Outcome, sim_engine::Trace) {
                sim_engine::Simulation::execute(spec, reseed)
            }

            #[inline(never)]
            fn branch(spec: sim_engine::Spec<Self::Node>) -> Box<dyn sim_engine::Branch> {
                sim_engine::Simulation::$branch(spec)
            }
        })+
    };
}

pub(crate) use compile;
