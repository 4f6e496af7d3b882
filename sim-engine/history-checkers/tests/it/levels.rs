//! The consistency levels, held against each other.

use history_checkers::{
    Answer, Call, Check, ClientHistory, Consistency, KeyId, Model, Value, ValueId, Verdict,
    linearizable,
};
use sim_engine::{Rng, RngPurpose};

use crate::{hand, random};

const STEPS: u64 = 1_000_000;

/// Writes the results of reads in other forms that the model takes as equal.
fn respell(model: Model, history: &mut ClientHistory, rng: &mut Rng) {
    for at in 0..history.operations.len() {
        let operation = history.operations[at];
        let (Call::Read, Answer::Ok(result)) = (operation.call, operation.answer) else { continue };
        let other = match (model, history.value_of(result).clone()) {
            (Model::Set | Model::Log, Value::List(list)) if list.is_empty() => Value::Nil,
            (Model::Set, Value::List(list)) => Value::List(list.into_iter().rev().collect()),
            (Model::Kv, Value::Text(text)) if text.is_empty() => Value::Nil,
            (Model::Counter, Value::Int(0)) => Value::Nil,
            (_, same) => same,
        };
        if rng.below(2) == 0 {
            history.operations[at].answer = Answer::Ok(history.value(other));
        }
    }
}

#[test]
fn what_is_linearizable_passes_every_weaker_level() {
    for model in Model::ALL {
        let mut passed = [0; Consistency::ALL.len()];
        let mut converged_nowhere = 0;
        for seed in 0..1_500 {
            let mut history = random::history(model, seed, 4);
            respell(model, &mut history, &mut Rng::new(seed, RngPurpose::Workload, 1));
            let is_linearizable = linearizable(model, &history, STEPS).unwrap() == Verdict::Legal;
            for (level, passed) in Consistency::ALL.into_iter().zip(&mut passed) {
                let Ok(mut check) = Check::new(level, model, &history) else { continue };
                let verdict = check.advance(STEPS);
                let is_illegal = verdict == Verdict::Illegal;
                assert!(
                    !(is_linearizable && is_illegal),
                    "{level:?} {model:?} {seed}: {history:?}"
                );
                // Even without a step for it, an illegal history names an operation.
                assert_eq!(check.finding(0).is_some(), is_illegal, "{level:?} {model:?} {seed}");
                *passed += u32::from(verdict == Verdict::Legal);
                converged_nowhere += u32::from(is_illegal && level == Consistency::Convergence);
            }
        }
        if model.serves(Call::Read) {
            assert!(converged_nowhere > 0 && passed.last() > Some(&0), "{model:?}: {passed:?}");
        }
    }
}

fn verdict(level: Consistency, model: Model, history: &ClientHistory) -> Verdict {
    Check::new(level, model, history).unwrap().advance(STEPS)
}

#[test]
fn convergence_notices_a_write_that_all_have_lost() {
    for (model, writes, kept, lost) in [
        (Model::Set, ["insert x 1", "insert x 2"], "[2,1]", "[2]"),
        (Model::Log, ["append x 1", "append x 2"], "[2,1]", "[1]"),
        (Model::Counter, ["add x 1", "add x 2"], "3", "2"),
        (Model::Register, ["write x 1", "write x 2"], "1", "nil"),
    ] {
        for (result, expected) in [(kept, Verdict::Legal), (lost, Verdict::Illegal)] {
            let [first, second] = writes;
            let text = format!(
                "1 0..1 {first} -> ok\n2 2..3 {second} -> ok\n\
                 1 4..5 read x -> {result}\n2 4..5 read x -> {result}"
            );
            let found = verdict(Consistency::Convergence, model, &hand::history(&text));
            assert_eq!(found, expected, "{text}");
        }
    }
}

#[test]
fn an_unknown_insertion_excuses_only_its_own_element() {
    let start = "1 0..1 insert x 1 -> ok\n3 0.. insert x 2\n1 4..5 read x -> [1,2]\n";
    for (result, expected) in [("[1]", Verdict::Legal), ("[2]", Verdict::Illegal)] {
        let history = hand::history(&format!("{start}2 4..5 read x -> {result}"));
        assert_eq!(verdict(Consistency::Convergence, Model::Set, &history), expected);
    }
}

#[test]
fn reads_of_all_accounts_converge_only_after_the_last_transfer() {
    let mut history = ClientHistory::default();
    let [from, to] = ["a", "b"].map(|name| history.key(name));
    let mut read = |process, at, [a, b]: [i64; 2]| {
        let balances =
            history.value(Value::Map(vec![("a".into(), a.into()), ("b".into(), b.into())]));
        history.push(process, KeyId::ALL, Call::Read, (at, at + 1, Answer::Ok(balances)));
    };
    read(1, 1, [5, 0]);
    read(2, 6, [4, 1]);
    read(3, 6, [4, 1]);
    history.push(2, from, Call::Transfer { to, amount: 1 }, (3, 4, Answer::Ok(ValueId::NIL)));
    for level in [Consistency::Linearizable, Consistency::Convergence] {
        assert_eq!(verdict(level, Model::Bank, &history), Verdict::Legal, "{level:?}");
    }
}

#[test]
fn a_deleted_text_is_empty_for_the_session_guarantees() {
    let mut history = ClientHistory::default();
    let key = history.key("x");
    let [text, empty] = ["a", ""].map(|text| history.value(text));
    history.push(1, key, Call::Write(text), (0, 1, Answer::Ok(ValueId::NIL)));
    history.push(1, key, Call::Write(ValueId::NIL), (2, 3, Answer::Ok(ValueId::NIL)));
    history.push(1, key, Call::Read, (4, 5, Answer::Ok(empty)));
    assert_ne!(verdict(Consistency::Session, Model::Kv, &history), Verdict::Illegal);
}
