//! The integration tests of scenarios and of the command line, in one binary.
//!
//! They take ten times as long without optimization, so only `cargo test --profile quick` and
//! `cargo test --release` contain them. `../smoke.rs` has the tests for any build.

#![cfg(any(not(unoptimized), clippy))]

mod folder;
mod mutation;
mod rewording;
mod selection;
mod told;

mod acceptance;
mod accounts;
mod audit;
mod bad_input;
mod catalog;
mod check_history;
mod cli;
mod closed_forms;
mod command_nodes;
mod comparison;
mod concepts;
mod concrete;
mod conform;
mod conform_staging;
mod consul;
mod course_figures;
mod defaults;
mod engine_file;
mod every_run;
mod every_step;
mod exemptions;
mod explore;
mod figures;
mod first_steps;
mod followed;
#[cfg(fuzzing)]
mod fuzz;
mod gallery;
mod glossary;
mod hbase;
mod hermitage;
mod history_verdicts;
mod incident_stories;
mod incidents;
mod interleavings;
mod interrupt;
mod intervals;
mod jepsen_verdicts;
mod keepalived;
mod lang;
mod lang_commands;
mod late_messages;
mod lesson_results;
mod lessons;
mod manual;
mod meanings;
mod measurements;
mod mutant_seeds;
mod mutants;
mod mutate;
mod never_drawn;
mod node;
mod obstacles;
mod other_people;
mod outage_stories;
mod outages;
mod own_figures;
mod pages;
mod pictures;
mod plain_files;
mod printed_commands;
mod proofs;
mod questions;
mod random_settings;
mod readme;
mod registries;
mod regressions;
mod releases;
mod report;
mod round_trip;
mod rules;
mod samples;
#[cfg(feature = "schema-tests")]
mod schema;
mod site;
mod slides;
mod sweep;
mod topology;
mod true_words;
mod unjudged;
mod unwritable;
mod verdicts;
mod verify;
mod what_if;
mod workflow;
