//! The integration tests of scenarios and of the command line, in one binary.

mod folder;
mod mutation;
mod rewording;
mod selection;

mod acceptance;
mod bad_input;
mod catalog;
mod check_history;
mod cli;
mod closed_forms;
mod comparison;
mod concrete;
mod conform;
mod conform_staging;
mod engine_file;
mod exemptions;
mod figures;
#[cfg(fuzzing)]
mod fuzz;
mod gallery;
mod incidents;
mod jepsen_verdicts;
mod lang;
mod meanings;
mod measurements;
mod mutant_seeds;
mod mutants;
mod mutate;
mod node;
mod other_people;
mod pages;
mod readme;
mod regressions;
mod releases;
mod report;
mod samples;
mod schema;
mod sweep;
mod topology;
mod true_words;
mod unwritable;
mod verdicts;
mod verify;
