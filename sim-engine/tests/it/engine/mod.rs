//! Tests of the engine with scripted nodes, called puppets.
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
