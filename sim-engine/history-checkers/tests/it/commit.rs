//! Atomic commit: histories that satisfy all rules, and violations of each rule.

use history_checkers::{AtomicCommit, CommitEvent, CommitRule, CommitStep, Verdict};

const YES: CommitStep = CommitStep::Votes { yes: true };
const NO: CommitStep = CommitStep::Votes { yes: false };
const COMMIT: CommitStep = CommitStep::Decides { commit: true };
const ABORT: CommitStep = CommitStep::Decides { commit: false };

/// The rules that the steps of sites 1 and 2 violate.
fn violations(steps: &[(u64, CommitStep)]) -> Vec<CommitRule> {
    let both = [(1, CommitStep::Participates), (2, CommitStep::Participates)];
    let all = both.iter().chain(steps);
    let events: Vec<_> =
        all.map(|(site, step)| CommitEvent { txn: 7, site: *site, step: *step }).collect();
    let check = AtomicCommit::new(&events);
    assert_eq!(check.verdict() == Verdict::Legal, check.violations.is_empty());
    assert!(
        check
            .violations
            .iter()
            .all(|violation| violation.witness.iter().all(|at| *at < events.len()))
    );
    CommitRule::ALL.into_iter().filter(|rule| check.violates(*rule)).collect()
}

#[test]
fn correct_commits_and_aborts_are_legal() {
    assert_eq!(violations(&[(1, YES), (2, YES), (1, COMMIT), (2, COMMIT)]), []);
    assert_eq!(violations(&[(1, YES), (2, NO), (1, ABORT), (2, ABORT)]), []);
    // A failure justifies an abort, and a failed site need not decide.
    assert_eq!(violations(&[(1, YES), (2, YES), (2, CommitStep::Fails), (1, ABORT)]), []);
}

#[test]
fn violations_of_each_rule_are_detected() {
    use CommitRule::{AbortValidity, Agreement, CommitValidity, Integrity, Termination};
    let down = CommitStep::Fails;
    let up = CommitStep::Recovers;
    let decided = [(1, COMMIT), (2, ABORT)];
    assert_eq!(
        violations(&[&[(1, YES), (2, YES), (2, down), (2, up)][..], &decided].concat()),
        [Agreement]
    );
    let twice = [(1, YES), (2, YES), (2, down), (2, COMMIT), (2, COMMIT), (1, COMMIT)];
    assert_eq!(violations(&twice), []);
    let turned = [(1, YES), (2, YES), (1, down), (1, up), (1, ABORT), (1, COMMIT), (2, COMMIT)];
    assert_eq!(violations(&turned), [Agreement, Integrity]);
    assert_eq!(violations(&[(1, YES), (2, NO), (1, COMMIT), (2, COMMIT)]), [CommitValidity]);
    // A vote after the decision does not count.
    assert_eq!(violations(&[(1, YES), (1, COMMIT), (2, YES), (2, COMMIT)]), [CommitValidity]);
    assert_eq!(violations(&[(1, YES), (2, YES), (1, ABORT), (2, ABORT)]), [AbortValidity]);
    assert_eq!(violations(&[(1, YES), (2, YES), (1, COMMIT)]), [Termination]);
    assert_eq!(violations(&[(1, YES), (2, YES), (1, COMMIT), (2, down)]), []);
    assert_eq!(violations(&[(1, YES), (2, YES), (1, COMMIT), (2, down), (2, up)]), [Termination]);
}

#[test]
fn transactions_are_checked_separately() {
    let event = |txn, site, step| CommitEvent { txn, site, step };
    let check = AtomicCommit::new(&[
        event(1, 1, CommitStep::Participates),
        event(2, 1, CommitStep::Participates),
        event(1, 1, YES),
        event(2, 1, NO),
        event(1, 1, COMMIT),
        event(2, 1, COMMIT),
    ]);
    assert_eq!(check.transactions, 2);
    let found: Vec<_> = check.violations.iter().map(|b| (b.txn, b.rule)).collect();
    assert_eq!(found, [(2, CommitRule::CommitValidity)]);
    assert_eq!(check.violations[0].witness, [3, 5]);
}
