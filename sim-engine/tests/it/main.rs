//! The integration tests of the engine, in one binary. `memory` has its own, since it replaces the
//! allocator.

mod common;
mod engine;
mod layers;
mod tidy;
