//! What a scenario describes: nodes, steps, faults and random schedules, before anything runs.
//!
//! # Terms
//!
//! - A `Spec` is everything that one run depends on, including its seed.
//! - A `Step` is a **trigger** and an **action**. The trigger is a time, the previous step, or an
//!   event such as a fact. The action is a fault, a client operation or another intervention.
//! - A `Selector` stands for nodes, by name or by their state: `leader`.
//! - A `Fault` is something that goes wrong on purpose, or the **recovery action** that ends it.
//! - `Chaos` describes random faults. Its **schedule** is the list of steps for one seed.
//!
//! # Stages
//!
//! 1. The library `partitura` converts the steps of a file to these types.
//! 2. `Chaos::draw` generates further steps from the seed, and all go into the `Spec`.
//! 3. `engine/schedule` waits for each trigger, resolves the selectors and executes the action.
//!
//! # What always holds
//!
//! - A random fault is an ordinary step, so a failing schedule can be saved and minimized.
//! - A selector is resolved during the run: `leader` can be another node in each step.
//!
//! # Order of reading
//!
//! Read `spec`, `steps` and `selector`. Then read `faults/loss` as one kind of fault, `faults` for
//! the table of all kinds, and `chaos`.

mod chaos;
pub mod faults;
mod run_options;
mod selector;
mod spec;
mod steps;

pub use crate::protocol::node::PlannedOperation;
pub use chaos::{Chaos, KindOptions, Rate};
pub use run_options::RunOptions;
pub use selector::{Selector, nodes_named};
pub use spec::Spec;
pub use steps::{
    Action, Condition, Direct, Occurrence, Release, Repeat, Step, TimerLimit, Trigger,
};
