//! Glob imports of several modules of the release db173ab. A new name must not make one ambiguous.

use protocols::kit::prelude::*;
use sim_engine::*;

pub fn machine() -> (Machine, Instant) {
    (Machine::default(), Instant::ZERO)
}
