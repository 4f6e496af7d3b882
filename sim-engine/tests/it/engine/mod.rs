//! Tests of the engine with scripted nodes, called puppets.
//!
//! A puppet has no protocol: it executes the `Act`s that a test sends to it, such as a write or a
//! message. A typical test lists steps with `tell` and `inject`, runs them with `play`, and
//! compares the `lines` of the trace. Messages take 5 ms by default, so the expected times are
//! exact.
//!
//! Read these helpers in `common` first, then `order`, `timers` and `disks`.
#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod accounting;
mod chaos;
mod clients;
mod clocks;
mod connections;
mod crash_in_step;
mod cuts;
mod disk_faults;
mod disks;
mod embed;
mod evidence;
mod faults;
mod filters;
mod idle;
mod invariants;
mod lasting;
mod links;
mod order;
mod processors;
mod recovery;
mod rooms;
mod stalls;
mod steps;
mod timers;
