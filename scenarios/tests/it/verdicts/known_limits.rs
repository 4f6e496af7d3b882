//! The declarations of known limits are complete, and each example shows its limit.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeMap;

use partitura::internal::failure::Failure;
use partitura::internal::run::Prepared;
use scenarios::registry::shipped;
use scenarios::{registry, run};
use sim_engine::{Limit, Recording};

use crate::support::selection::{protocols, systems};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// The limits of the selected protocols, by name.
fn limits() -> BTreeMap<&'static str, &'static Limit> {
    let mut by_name = BTreeMap::new();
    for limit in protocols().flat_map(|entry| entry.limits) {
        let earlier = by_name.insert(limit.name, limit);
        assert!(earlier.is_none_or(|it| it == limit), "two limits are called `{}`", limit.name);
    }
    by_name
}

/// The systems that an example runs, each with its seed.
fn runs_of(example: &str) -> Vec<(Prepared, u64)> {
    let (command, name) = example.split_once(' ').unwrap();
    let name = if name.contains('/') { format!("{ROOT}/{name}") } else { name.to_owned() };

    if command == "replay" {
        let ready = Failure::load(shipped(), &name).unwrap().ready().unwrap();
        return vec![(ready.prepared, ready.seed)];
    }
    let scenario = shipped().load(&name).unwrap();
    systems(&scenario).into_iter().map(|prepared| (prepared, scenario.seed())).collect()
}

/// The invariants whose violations a limit excuses in a run of correct code.
fn excused_by(limit: &Limit, prepared: &Prepared, seed: u64) -> Vec<&'static str> {
    let mut excused = Vec::new();
    for result in run(prepared, seed, Recording::Nothing).outcome.invariants {
        let Some(violation) = result.violation else { continue };

        // Some settings give an invariant up for the whole run.
        let given_up = prepared.exemptions.iter().find(|it| it.invariant == result.name);
        let reason = violation.exemption.or(given_up.map(|it| it.reason));
        if reason == Some(limit.reason) {
            excused.push(result.name);
        }
    }
    excused
}

#[test]
fn each_limit_has_a_name_a_reason_and_invariants_that_exist() {
    for (name, limit) in limits() {
        assert!(!name.is_empty() && !limit.reason.is_empty(), "{limit:?}");
        assert!(!limit.invariants.is_empty(), "{name}");
        assert!(limit.witness.is_none() || limit.seen_on.is_some(), "{name}");

        let having = registry::ALL.iter().filter(|entry| entry.limits.contains(limit));
        let existing: Vec<&str> = having.flat_map(|it| it.invariants).map(|it| it.name).collect();
        for invariant in limit.invariants {
            assert!(existing.contains(invariant), "{name}: there is no invariant `{invariant}`");
        }
    }
}

#[test]
fn each_example_shows_its_limit() {
    for (name, limit) in limits() {
        let Some(example) = limit.example else { continue };
        let runs = runs_of(example);
        let excused: Vec<&str> =
            runs.iter().flat_map(|(prepared, seed)| excused_by(limit, prepared, *seed)).collect();

        assert!(!excused.is_empty(), "`{example}` doesn't show `{name}`");
        for invariant in excused {
            assert!(limit.invariants.contains(&invariant), "`{name}` excuses `{invariant}`");
        }
    }
}

#[test]
fn a_moved_slot_that_is_lost_with_old_votes_is_a_known_limit() {
    let limits = registry::find("redis-cluster").unwrap().limits;
    let limit = limits.iter().find(|limit| limit.name == "old-votes-count-again").unwrap();

    let example = "replay scenarios/tests/testdata/known-limits/old-votes-lose-a-moved-slot.json";
    let (prepared, seed) = runs_of(example).remove(0);
    assert!(excused_by(limit, &prepared, seed).contains(&"resharding-keeps-keys"));
}
