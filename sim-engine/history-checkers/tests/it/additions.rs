//! Registers with addition, compared with the same history on a store with a lock. The lock does
//! not change the verdict, but it selects the general state machine.

use history_checkers::{Answer, Call, ClientHistory, Model, ValueId, Verdict, linearizable};
use sim_engine::{Rng, RngPurpose};

/// A random history of a register with small numbers; some responses are wrong.
fn history(seed: u64) -> ClientHistory {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 3);
    let mut planned = Vec::new();
    for process in 0..=rng.below(4) {
        let mut now = rng.below(4);
        for _ in 0..=rng.below(4) {
            let ended = now + rng.below(8);
            planned.push((now + rng.below(ended + 1 - now), (process, now, ended)));
            now = ended + 1 + rng.below(3);
        }
    }
    planned.sort_unstable();
    let mut history = ClientHistory::default();
    let mut held = None;
    let key = history.key("x");
    for (_, (process, invoked, ended)) in planned {
        let mut small = || i64::try_from(rng.below(3)).unwrap();
        let one = small();
        let other = small();
        let done = Answer::Ok(ValueId::NIL);
        let (call, after, answer) = match rng.below(5) {
            0 => (Call::Write(history.value(one)), Some(one), done),
            1 => {
                let call = Call::Cas { from: history.value(one), to: history.value(other) };
                let fits = held == Some(one);
                (
                    call,
                    if fits { Some(other) } else { held },
                    if fits { done } else { Answer::Refused },
                )
            }
            2 => {
                let sum = held.unwrap_or(0) + 1;
                let response = if one == 0 { done } else { Answer::Ok(history.value(sum)) };
                (Call::Add(1), Some(sum), response)
            }
            _ => {
                let observed = if rng.below(8) == 0 { Some(one) } else { held };
                let value = observed.map_or(ValueId::NIL, |value| history.value(value));
                (Call::Read, held, Answer::Ok(value))
            }
        };
        let is_unknown = rng.below(5) == 0;
        if !is_unknown || rng.below(2) == 0 {
            held = after;
        }
        let answer = if is_unknown { Answer::Unknown } else { answer };
        history.push(process, key, call, (invoked, ended, answer));
    }
    history
}

#[test]
fn registers_and_stores_have_the_same_verdicts() {
    let mut legal = 0;
    let mut illegal = 0;
    for seed in 0..5_000 {
        let mut history = history(seed);
        let verdict = linearizable(Model::Store, &history, 1_000_000).unwrap();
        let key = history.key("x");
        history.push(99, key, Call::Acquire, (0, 0, Answer::Unknown));
        let expected = linearizable(Model::Store, &history, 1_000_000).unwrap();
        assert_eq!(verdict, expected, "seed {seed}: {history:?}");
        *(if verdict == Verdict::Legal { &mut legal } else { &mut illegal }) += 1;
    }
    assert!(legal > 1_000 && illegal > 500, "{legal} legal, {illegal} illegal");
}
