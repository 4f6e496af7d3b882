//! Each mutant violates an invariant, and each invariant is violated by a mutant.
//!
//! An optimized build searches for such runs. `mutant-seeds.txt` lists them, so that every build
//! can replay them; `REWRITE=1 cargo test --release mutant_seeds::search` writes it.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::fmt::Write;

use scenarios::registry::Entry;
use scenarios::{Prepared, Scenario, prepare, run};
use sim_engine::{MutantClass, MutantInfo, Recording, Status};

use crate::acceptance::{Stage, is_inherited, stages};
use crate::selection::{only, protocols};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/mutant-seeds.txt");
const HINT: &str = "run `REWRITE=1 cargo test --release mutant_seeds::search`";

/// Seeds until a mutant must have violated an invariant.
const SEEDS_OF_MUTANTS: u64 = 300;
/// Seeds of a scenario without random faults: nearly all of its runs are alike.
const SEEDS_OF_STORIES: u64 = 2;

/// A run that violates an invariant because of a mutant: one line of the file.
#[derive(Debug)]
struct Catch {
    protocol: String,
    mutant: String,
    invariant: String,
    scenario: String,
    system: String,
    seed: u64,
}

impl Catch {
    fn parse(line: &str) -> Self {
        let mut words = line.split(' ').map(str::to_owned);
        let mut word = || words.next().unwrap();
        Self {
            protocol: word(),
            mutant: word(),
            invariant: word(),
            scenario: word(),
            system: word(),
            seed: word().parse().unwrap(),
        }
    }
}

/// The invariants that a run violates.
fn violated(prepared: &Prepared, seed: u64) -> Vec<&'static str> {
    let invariants = run(prepared, seed, Recording::Nothing).outcome.invariants.into_iter();
    invariants.filter(|it| it.status() == Status::Violated).map(|it| it.name).collect()
}

fn bugs(protocol: &Entry) -> impl Iterator<Item = &'static MutantInfo> {
    protocol.mutants.iter().filter(|info| info.class == MutantClass::Bug)
}

/// The first run in which one of the `wanted` invariants is violated because of a mutant.
fn search(stages: &[Stage], mutant: &MutantInfo, wanted: &[&str]) -> Option<Catch> {
    let with_mutant = |stage: &Stage| {
        prepare(&stage.scenario, &stage.prepared.system, Some(mutant.mutant.0)).unwrap()
    };
    let prepared: Vec<Prepared> = stages.iter().map(with_mutant).collect();
    (0..SEEDS_OF_MUTANTS).find_map(|seed| {
        let is_open = |stage: &Stage| stage.is_random || seed < SEEDS_OF_STORIES;
        let mut open = stages.iter().zip(&prepared).filter(|(stage, _)| is_open(stage));
        open.find_map(|(stage, prepared)| {
            let mut found = violated(prepared, seed);
            found.retain(|name| wanted.contains(name));
            if found.is_empty() {
                return None;
            }
            // Some scenarios violate an invariant without a mutant, too.
            let usual = violated(&stage.prepared, seed);
            let invariant = found.into_iter().find(|name| !usual.contains(name))?;
            Some(Catch {
                protocol: prepared.protocol.to_owned(),
                mutant: mutant.mutant.0.to_owned(),
                invariant: invariant.to_owned(),
                scenario: prepared.scenario.clone(),
                system: prepared.system.clone(),
                seed,
            })
        })
    })
}

/// The mutants and the invariants of a protocol that occur in none of its catches.
fn missing(protocol: &Entry, catches: &[Catch]) -> Vec<&'static str> {
    let mutants = bugs(protocol).map(|info| info.mutant.0);
    let mutants = mutants.filter(|name| catches.iter().all(|catch| catch.mutant != *name));
    let own = protocol.invariants.iter().filter(|info| !is_inherited(protocol, info));
    let invariants = own.map(|info| info.name);
    let invariants = invariants.filter(|name| catches.iter().all(|catch| catch.invariant != *name));
    mutants.chain(invariants).collect()
}

#[test]
#[cfg_attr(unoptimized, ignore = "many seeds: cargo test --release")]
fn search_catches_each_mutant_and_violates_each_invariant() {
    let mut lines = String::new();
    for protocol in protocols() {
        let stages = stages(protocol);
        let mut catches: Vec<Catch> =
            bugs(protocol).filter_map(|info| search(&stages, info, info.violates)).collect();
        for invariant in missing(protocol, &catches) {
            let mut able = bugs(protocol).filter(|info| info.violates.contains(&invariant));
            catches.extend(able.find_map(|info| search(&stages, info, &[invariant])));
        }
        assert_eq!(missing(protocol, &catches), [""; 0], "{}", protocol.name);
        for Catch { protocol, mutant, invariant, scenario, system, seed } in catches {
            writeln!(lines, "{protocol} {mutant} {invariant} {scenario} {system} {seed}").unwrap();
        }
    }
    if std::env::var_os("REWRITE").is_some() && only().is_none() {
        std::fs::write(FILE, lines).unwrap();
    }
}

#[test]
fn known_seeds_catch_each_mutant_and_violate_each_invariant() {
    let text = std::fs::read_to_string(FILE).unwrap();
    for protocol in protocols() {
        let catches = text.lines().map(Catch::parse);
        let catches: Vec<Catch> = catches.filter(|catch| catch.protocol == protocol.name).collect();
        assert_eq!(missing(protocol, &catches), [""; 0], "{}: {HINT}", protocol.name);
        for catch in &catches {
            let invariant = catch.invariant.as_str();
            let info = bugs(protocol).find(|info| info.mutant.0 == catch.mutant);
            assert!(
                info.is_some_and(|info| info.violates.contains(&invariant)),
                "{catch:?}: {HINT}"
            );
            let scenario = Scenario::load(&catch.scenario).unwrap();
            let is_violated = |mutant| {
                let prepared = prepare(&scenario, &catch.system, mutant).unwrap();
                violated(&prepared, catch.seed).contains(&invariant)
            };
            assert!(is_violated(Some(&catch.mutant)), "not caught: {catch:?}; {HINT}");
            assert!(!is_violated(None), "violated without the mutant: {catch:?}");
        }
    }
}
