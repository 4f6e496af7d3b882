//! Invariants declare every step that they depend on. Mutants are included: a violation must not be
//! missed either.

use crate::awake::no_invariant_misses_a_step;
use crate::{commit_setup, setup};
use protocols::atomic_commit::{ThreePhaseCommit, TwoPhaseCommit};
use protocols::compiled::Compiled;
use protocols::raft::Raft;
use sim_engine::{Mutant, Spec};

/// Runs some seeds with each mutant and without.
fn check<P: Compiled>(seeds: u64, spec: impl Fn(u64, Option<Mutant>) -> Spec<P::Node>) {
    let mutants = P::MUTANTS.iter().map(|info| Some(info.mutant));
    for mutant in mutants.chain([None]) {
        for seed in 0..seeds {
            no_invariant_misses_a_step::<P>(|| spec(seed, mutant), (seed, mutant));
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "many seeds: cargo test --release")]
fn sampled_invariants_of_raft_are_checked_at_every_step_they_read() {
    check::<Raft>(9, |seed, mutant| setup::chaos_spec(seed, &setup::ChaosSetup::of(seed), mutant));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "many seeds: cargo test --release")]
fn sampled_invariants_of_atomic_commit_are_checked_at_every_step_they_read() {
    use commit_setup::{ChaosSetup, chaos_spec};
    check::<TwoPhaseCommit>(6, |seed, mutant| chaos_spec(seed, &ChaosSetup::two(seed), mutant));
    check::<ThreePhaseCommit>(6, |seed, mutant| chaos_spec(seed, &ChaosSetup::three(seed), mutant));
}
