//! The derive of timers with the engine, but without the kit.

use protocols_derive::Timer;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Timer)]
pub enum Timer {
    Tick,
}
