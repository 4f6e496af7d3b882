//! Each mutant violates an invariant, and each invariant is violated by a mutant.
//!
//! `mutant-seeds.txt` lists such runs, and the test repeats them. `.ci/generate` searches for those
//! that the file lacks.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::{Entry, shipped};
use scenarios::{Prepared, prepare, run};
use sim_engine::{MutantClass, MutantInfo, Recording};

use crate::support::selection::{is_rewriting, only, protocols};
use crate::systems::acceptance::{Stage, is_inherited, stages};

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/mutant-seeds.txt");
const HINT: &str = "run `.ci/generate`";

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

    fn line(&self) -> String {
        let Self { protocol, mutant, invariant, scenario, system, seed } = self;
        format!("{protocol} {mutant} {invariant} {scenario} {system} {seed}\n")
    }

    /// True if the mutant declares the invariant, and the run violates it only with the mutant.
    fn holds(&self, protocol: &Entry) -> bool {
        let invariant = self.invariant.as_str();
        let info = bugs(protocol).find(|info| info.mutant.0 == self.mutant);
        let is_declared = info.is_some_and(|info| info.violates.contains(&invariant));
        let Ok(scenario) = shipped().load(&self.scenario) else { return false };
        let is_violated = |mutant| {
            let prepared = prepare(&scenario, &self.system, mutant).ok()?;
            Some(violated(&prepared, self.seed).contains(&invariant))
        };
        is_declared
            && is_violated(Some(&self.mutant)) == Some(true)
            && is_violated(None) == Some(false)
    }
}

/// The invariants that a run violates. A known limit does not count, since a sweep accepts it.
fn violated(prepared: &Prepared, seed: u64) -> Vec<&'static str> {
    let mut invariants = run(prepared, seed, Recording::Nothing).outcome.invariants;
    invariants.retain(|it| it.violation.as_ref().is_some_and(|found| found.exemption.is_none()));
    invariants.into_iter().map(|it| it.name).collect()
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

/// Drops the catches that no longer hold, and searches for those that are missing then.
fn renew(protocol: &Entry, catches: &mut Vec<Catch>) {
    catches.retain(|catch| catch.holds(protocol));
    if missing(protocol, catches).is_empty() {
        return;
    }
    let stages = stages(protocol);
    for info in bugs(protocol) {
        if catches.iter().all(|catch| catch.mutant != info.mutant.0) {
            catches.extend(search(&stages, info, info.violates));
        }
    }
    for invariant in missing(protocol, catches) {
        let mut able = bugs(protocol).filter(|info| info.violates.contains(&invariant));
        catches.extend(able.find_map(|info| search(&stages, info, &[invariant])));
    }
}

#[test]
fn generated_seeds_catch_each_mutant_and_violate_each_invariant() {
    let text = std::fs::read_to_string(FILE).unwrap();
    let is_renewing = is_rewriting() && only().is_none();
    let mut lines = String::new();
    let mut uncaught = Vec::new();
    for protocol in protocols() {
        let catches = text.lines().map(Catch::parse);
        let mut catches: Vec<_> = catches.filter(|catch| catch.protocol == protocol.name).collect();
        if is_renewing {
            renew(protocol, &mut catches);
            lines.extend(catches.iter().map(Catch::line));
        } else {
            for catch in &catches {
                assert!(catch.holds(protocol), "{catch:?}: {HINT}");
            }
        }
        uncaught.extend(missing(protocol, &catches).into_iter().map(|name| (protocol.name, name)));
    }
    if is_renewing {
        std::fs::write(FILE, lines).unwrap();
    }
    assert!(uncaught.is_empty(), "{uncaught:?}: {HINT}");
}
