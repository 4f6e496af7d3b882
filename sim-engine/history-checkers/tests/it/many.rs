//! Large histories are decided within few steps, even with many clients and few keys.

use std::collections::BTreeSet;

use history_checkers::{Answer, Call, ClientHistory, Linearizability, Model, ValueId, Verdict};

use crate::large::{Flaw, Size, history};

const SEEDS: u64 = 3_000;

fn check(seed: u64, keys: u64, lost: u64, flaw: Flaw) -> Verdict {
    let size = Size { clients: 50, operations: 2_000, keys, lost };
    let history = history(Model::Kv, seed, size, flaw);
    let mut check = Linearizability::new(Model::Kv, &history).unwrap();
    let verdict = check.advance(40_000);
    if verdict == Verdict::Legal {
        assert!(check.order().len() >= 1_500, "the order is incomplete");
    }
    verdict
}

#[test]
fn fifty_clients_on_few_keys_are_decided_within_few_steps() {
    for seed in 0..4 {
        for (keys, lost) in [(50, 0), (10, 0), (3, 0), (3, 10)] {
            assert_eq!(check(seed, keys, lost, Flaw::None), Verdict::Legal, "{seed} {keys} {lost}");
            for flaw in [Flaw::Stale, Flaw::Invented, Flaw::Hole, Flaw::Swapped] {
                let verdict = check(seed, keys, lost, flaw);
                assert_eq!(verdict, Verdict::Illegal, "{seed} {keys} {lost} {flaw:?}");
            }
        }
    }
}

#[test]
fn the_contradiction_in_a_large_history_is_small() {
    let size = Size { clients: 20, operations: 400, keys: 2, lost: 0 };
    let history = history(Model::Kv, 1, size, Flaw::Stale);
    let mut check = Linearizability::new(Model::Kv, &history).unwrap();
    assert_eq!(check.advance(40_000), Verdict::Illegal);
    let finding = check.finding(1_000_000).unwrap();
    assert!(finding.longest_prefix > 20 && finding.is_minimal, "{finding:?}");
    assert!(finding.minimal.contains(&finding.refused) && finding.minimal.len() < 40);
}

/// True if a history of a register with at most 64 operations is linearizable. Visits all reachable
/// configurations without any reduction.
fn is_explained(history: &ClientHistory) -> bool {
    let all = &history.operations;
    let is_open = |at: usize| all[at].answer == Answer::Unknown;
    let mut seen = BTreeSet::new();
    let mut waiting = vec![(0_u64, ValueId::NIL)];
    while let Some((done, state)) = waiting.pop() {
        let left: Vec<usize> = (0..all.len()).filter(|at| done >> at & 1 == 0).collect();
        let ends = left.iter().filter(|at| !is_open(**at)).map(|at| all[*at].ended);
        let Some(now) = ends.min() else { return true };
        for at in left.into_iter().filter(|at| all[*at].invoked <= now) {
            let after = match (all[at].call, all[at].answer) {
                (Call::Write(value), _) => value,
                (Call::Cas { from, .. }, Answer::Refused) if from != state => state,
                (Call::Cas { .. }, Answer::Refused) => continue,
                (Call::Cas { from, to }, _) if from == state => to,
                (Call::Read, Answer::Ok(response)) if response == state => state,
                (_, _) => continue,
            };
            if seen.insert((done | 1 << at, after)) {
                waiting.push((done | 1 << at, after));
            }
        }
    }
    false
}

#[test]
fn verdicts_equal_those_of_an_exhaustive_search() {
    let mut legal = 0;
    let mut illegal = 0;
    for seed in 0..SEEDS {
        let operations = 4 + usize::try_from(seed % 22).unwrap();
        let clients = 2 + seed % 6;
        let size = Size { clients, operations, keys: 1, lost: seed % 4 * 12 };
        let flaw = if seed % 5 == 0 { Flaw::None } else { Flaw::Noise };
        let history = history(Model::CasRegister, seed, size, flaw);
        let mut check = Linearizability::new(Model::CasRegister, &history).unwrap();
        let verdict = check.advance(100_000);
        let is_legal = is_explained(&history);
        let expected = if is_legal { Verdict::Legal } else { Verdict::Illegal };
        assert_eq!(verdict, expected, "{seed}, {size:?}, {flaw:?}");
        assert!(is_legal || flaw == Flaw::Noise, "{seed}");
        *(if is_legal { &mut legal } else { &mut illegal }) += 1;
    }
    assert!(legal > SEEDS / 5 && illegal > SEEDS / 5, "{legal} legal, {illegal} illegal");
}

#[test]
fn histories_of_a_correct_register_are_legal() {
    for seed in 0..1_000 {
        let operations = 4 + usize::try_from(seed % 60).unwrap();
        let clients = 2 + seed % 7;
        let size = Size { clients, operations, keys: 1, lost: seed % 3 * 15 };
        let history = history(Model::CasRegister, seed, size, Flaw::None);
        let mut check = Linearizability::new(Model::CasRegister, &history).unwrap();
        assert_eq!(check.advance(100_000), Verdict::Legal, "{seed}, {size:?}");
    }
}
