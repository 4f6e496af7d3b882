//! Long histories of growing objects, and hard partitions beside an illegal one.

use history_checkers::{
    Answer, Call, ClientHistory, Linearizability, Model, Value, ValueId, Verdict,
};

const DONE: Answer = Answer::Ok(ValueId::NIL);

/// Adds the numbers below `count` to one key, five at a time.
fn grown(count: i64, call: fn(ValueId) -> Call) -> ClientHistory {
    let mut history = ClientHistory::default();
    let key = history.key("x");
    for n in 0..count {
        let call = call(history.value(n));
        let at = n.cast_unsigned();
        history.push(at % 5, key, call, (at / 5 * 2, at / 5 * 2 + 1, DONE));
    }
    history
}

#[test]
fn memory_grows_with_the_number_of_additions() {
    let insert: fn(ValueId) -> Call = Call::Insert;
    for (model, call) in [
        (Model::Set, insert),
        (Model::Queue, Call::Enqueue),
        (Model::Log, Call::Append),
        (Model::Kv, Call::Append),
    ] {
        let history = grown(10_000, call);
        let mut check = Linearizability::new(model, &history).unwrap();
        let mut bytes = 0;
        let verdict = (0..100).map(|_| {
            bytes = bytes.max(check.bytes());
            check.advance(1_000)
        });
        assert_eq!(verdict.last(), Some(Verdict::Legal), "{model:?}");
        assert!(bytes < 8 << 20, "{model:?}: {bytes}");
    }
}

#[test]
fn a_lost_element_is_named_among_many_unknown_insertions() {
    let mut history = grown(2_000, Call::Insert);
    history.operations.iter_mut().step_by(10).for_each(|op| op.answer = Answer::Unknown);
    let seen = (0..2_000).filter(|n| n % 20 != 0 && *n != 777).map(Value::Int).collect();
    let key = history.key("x");
    let seen = history.value(Value::List(seen));
    history.push(9, key, Call::Read, (5_000, 5_001, Answer::Ok(seen)));
    let mut check = Linearizability::new(Model::Set, &history).unwrap();
    assert_eq!(check.advance(2_000_000), Verdict::Illegal);
    let finding = check.finding(2_000_000).unwrap();
    assert_eq!(finding.minimal, [777, 2_000]);
    assert_eq!(finding.why, "the read lacks 777, which was inserted before it began");
}

#[test]
fn partitions_take_turns_even_if_each_call_has_few_steps() {
    let mut history = grown(200, Call::Enqueue);
    let hard = history.key("x");
    let easy = history.key("y");
    let stranger = history.value(-1);
    for key in [hard, easy] {
        history.push(9, key, Call::Dequeue, (5_000, 5_001, Answer::Ok(stranger)));
    }
    let mut check = Linearizability::new(Model::Queue, &history).unwrap();
    assert_eq!((0..10).map(|_| check.advance(100)).last(), Some(Verdict::Illegal));
}
