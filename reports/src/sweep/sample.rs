//! A sweep for tests: three parts of ten seeds each.

use std::collections::BTreeMap;

use super::summary::{
    Aborted, Cell, Expected, FORMAT, FaultTally, InvariantTally, Judgment, Operations, Seeds,
    SweepSummary, Violated,
};
use super::unmet::Unmet;

/// Ten seeds starting at `from`; each violated invariant with its first seed.
fn part(from: u64, violations: &[(&str, u64)]) -> SweepSummary {
    let violated = |(invariant, seed): &(&str, u64)| Violated {
        invariant: (*invariant).to_owned(),
        seeds: 1 + (from % 20) / 10,
        first_seed: *seed,
        expected: false,
        at: format!("{seed}.5 ms"),
        cause: None,
        message: format!("`{invariant}` is violated in seed {seed} & <said> so"),
        failure: Some(format!("failures/storm-one-{seed}-{invariant}.json")),
        command: format!("cargo run -- --scenario storm --seed {seed}"),
    };
    let invariant = |name: &str| {
        let n = u64::from(violations.iter().any(|(violated, _)| *violated == name));
        let is_tested = name != "liveness";
        InvariantTally {
            name: name.to_owned(),
            kind: "safety".to_owned(),
            held: if is_tested { 10 - n } else { 0 },
            violated: n,
            not_exercised: if is_tested { 0 } else { 10 },
            undecided: 0,
            suspended: 0,
        }
    };
    let cells = |name: &str| {
        let n = u64::from(violations.iter().any(|(violated, _)| *violated == name));
        let cell = |held, violated| Cell { held, violated };
        let row = [
            ("none".to_owned(), cell(2, 0)),
            ("crash".to_owned(), cell(6 - n, n)),
            ("partition".to_owned(), cell(3, 0)),
        ];
        (name.to_owned(), BTreeMap::from(row))
    };
    SweepSummary {
        format: FORMAT.to_owned(),
        scenario: "storm".to_owned(),
        system: "one".to_owned(),
        changes: vec!["--mutant forgetful".to_owned()],
        fingerprint: "00000000000000aa".to_owned(),
        seeds: Seeds { from, to: from + 10, run: 10 },
        expectation: Judgment::NotMet,
        unmet: vec![Unmet::Text("`one-leader` was violated in 1 of 10 seeds".to_owned())],
        violated: violations.iter().map(violated).collect(),
        invariants: ["one-leader", "durability", "liveness"].map(invariant).to_vec(),
        milestones: BTreeMap::from([("elected".to_owned(), from + 1), ("merged".to_owned(), 0)]),
        never_reached: vec!["merged".to_owned()],
        faults: vec![FaultTally { kind: "crash".to_owned(), injected: 12, effective: 9, seeds: 6 }],
        invariant_by_fault: ["one-leader", "durability"].map(cells).into(),
        operations: Operations { ok: 90, failed: 1, unknown: 9 },
        expect: Expected { reaches: vec!["merged".to_owned()], ..Expected::default() },
        digest: "0000000000000001".to_owned(),
        ..SweepSummary::default()
    }
}

/// Seeds 0 to 9, 10 to 19 and 20 to 29.
pub(crate) fn parts() -> [SweepSummary; 3] {
    let mut last = part(20, &[]);
    last.panicked = Some(Aborted {
        seeds: 1,
        first_seed: 25,
        message: "index out of bounds".to_owned(),
        command: "cargo run -- --scenario storm --seed 25".to_owned(),
    });
    last.faults.push(FaultTally {
        kind: "partition".to_owned(),
        injected: 3,
        effective: 30,
        seeds: 3,
    });
    [part(0, &[("one-leader", 4)]), part(10, &[("one-leader", 15), ("durability", 12)]), last]
}

/// All three merged.
pub(crate) fn whole() -> SweepSummary {
    let [mut whole, second, third] = parts();
    super::merge::append(&mut whole, &second);
    super::merge::append(&mut whole, &third);
    whole
}
