//! The search for violations, and the files that keep them.

mod concrete;
mod exemptions;
mod explore;
mod fixed_settings;
mod levels;
mod mutant_seeds;
mod mutants;
mod never_drawn;
mod random_settings;
mod regressions;
mod report;
mod samples;
mod sweep;
mod unjudged;
mod vary;
