//! Generates large histories with many concurrent clients, linearizable or with wrong reads, for
//! benchmarks and for tests of the step budget.

use history_checkers::{
    Answer, Call, ClientHistory, ClientOperation, KeyId, Model, Value, ValueId,
};
use sim_engine::{Rng, RngPurpose};

/// The size of a history.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    pub(crate) clients: u64,
    pub(crate) operations: usize,
    pub(crate) keys: u64,
    /// The percentage of operations with unknown outcome.
    pub(crate) lost: u64,
}

/// The error in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// No error.
    None,
    /// A read returns a value that was overwritten before the read began.
    Stale,
    /// A read returns a value that was never written.
    Invented,
    /// A read misses a piece of a text.
    Hole,
    /// A read returns two pieces of a text in the wrong order.
    Swapped,
    /// Many reads return random values.
    Noise,
}

struct Planned {
    moment: u64,
    operation: ClientOperation,
    is_unknown: bool,
}

/// Generates reads, writes and appends of texts, or reads, writes and compare-and-sets of
/// registers.
pub(crate) fn history(model: Model, seed: u64, size: Size, flaw: Flaw) -> ClientHistory {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 9);
    let mut history = ClientHistory::default();
    let keys: Vec<KeyId> = (0..size.keys).map(|n| history.key(&n.to_string())).collect();
    let planned = plan(model, &mut history, size, &keys, &mut rng);
    let mut states = vec![Value::Nil; keys.len()];
    // For each key, the overwritten values with the time of the overwrite.
    let mut replaced: Vec<Vec<(u64, Value)>> = vec![Vec::new(); keys.len()];
    for Planned { moment, mut operation, is_unknown } in planned {
        let at = keys.iter().position(|key| *key == operation.key).unwrap();
        if is_unknown && rng.below(2) == 0 {
            operation.answer = Answer::Unknown;
            history.operations.push(operation);
            continue;
        }
        let before = states[at].clone();
        operation.answer = answer(&mut history, &mut states[at], operation.call);
        if is_unknown {
            operation.answer = Answer::Unknown;
        }
        if states[at] != before {
            replaced[at].push((moment, before));
        }
        history.operations.push(operation);
    }
    if flaw == Flaw::Noise {
        randomize_reads(&mut history, &mut rng);
    } else if flaw != Flaw::None {
        apply(&mut history, &replaced, flaw, &mut rng);
    }
    history
}

fn plan(
    model: Model,
    history: &mut ClientHistory,
    size: Size,
    keys: &[KeyId],
    rng: &mut Rng,
) -> Vec<Planned> {
    let mut free: Vec<u64> = (0..size.clients).map(|_| rng.below(200)).collect();
    let mut process: Vec<u64> = (0..size.clients).collect();
    let mut pieces = vec![0; free.len()];
    let mut planned = Vec::new();
    for _ in 0..size.operations {
        let client = (0..free.len()).min_by_key(|client| free[*client]).unwrap();
        let key = keys[usize::try_from(rng.below(size.keys)).unwrap()];
        let call = if model == Model::Kv {
            pieces[client] += 1;
            let piece = format!("x {client} {} y", pieces[client]);
            match rng.below(20) {
                0 => Call::Write(history.value(piece.as_str())),
                1..=9 => Call::Append(history.value(piece.as_str())),
                _ => Call::Read,
            }
        } else {
            let mut value = || history.value(i64::try_from(rng.below(5)).unwrap());
            let one = value();
            let other = value();
            match rng.below(3) {
                0 => Call::Write(one),
                1 => Call::Cas { from: one, to: other },
                _ => Call::Read,
            }
        };
        let before = 1 + rng.below(1_000);
        let after = 1 + rng.below(1_000);
        let is_unknown = rng.below(100) < size.lost;
        let invoked = free[client];
        let late = if is_unknown { rng.below(20_000) } else { 0 };
        let operation = ClientOperation {
            process: process[client],
            key,
            call,
            invoked,
            ended: invoked + before + after,
            answer: Answer::Unknown,
        };
        planned.push(Planned { moment: invoked + before + late, operation, is_unknown });
        free[client] = operation.ended + 1 + rng.below(100);
        if is_unknown {
            process[client] += size.clients;
        }
    }
    planned.sort_by_key(|planned| planned.moment);
    planned
}

fn answer(history: &mut ClientHistory, state: &mut Value, call: Call) -> Answer {
    let text = |value: &Value| match value {
        Value::Text(text) => text.clone(),
        _ => String::new(),
    };
    match call {
        Call::Write(new) => *state = history.value_of(new).clone(),
        Call::Append(more) => {
            *state = Value::Text(text(state) + &text(history.value_of(more)));
        }
        Call::Cas { from, to } => {
            if *state != *history.value_of(from) {
                return Answer::Refused;
            }
            *state = history.value_of(to).clone();
        }
        _ => return Answer::Ok(history.value(state.clone())),
    }
    Answer::Ok(ValueId::NIL)
}

/// Changes about forty reads, or every second one of a short history.
fn randomize_reads(history: &mut ClientHistory, rng: &mut Rng) {
    let interval = 2 + u64::try_from(history.operations.len()).unwrap() / 40;
    for at in 0..history.operations.len() {
        let is_read = history.operations[at].call == Call::Read;
        if is_read && history.operations[at].answer != Answer::Unknown && rng.below(interval) == 0 {
            let any = i64::try_from(rng.below(5)).unwrap();
            history.operations[at].answer = Answer::Ok(history.value(any));
        }
    }
}

/// Changes one read near the end.
fn apply(history: &mut ClientHistory, replaced: &[Vec<(u64, Value)>], flaw: Flaw, rng: &mut Rng) {
    let mut reads: Vec<usize> = (0..history.operations.len()).collect();
    reads.retain(|at| {
        let operation = history.operations[*at];
        operation.call == Call::Read && matches!(operation.answer, Answer::Ok(_))
    });
    let skipped = usize::try_from(rng.below(40)).unwrap();
    for at in reads.into_iter().rev().skip(skipped) {
        let operation = history.operations[at];
        let Answer::Ok(response) = operation.answer else { continue };
        let response = history.value_of(response).clone();
        let key: usize = history.key_name(operation.key).parse().unwrap();
        let wrong = match flaw {
            Flaw::None | Flaw::Noise => None,
            Flaw::Invented => Some(match &response {
                Value::Text(text) => Value::Text(format!("{text}z")),
                _ => Value::Int(99),
            }),
            Flaw::Stale => replaced[key]
                .iter()
                .rev()
                .find(|(moment, old)| *moment + 2_000 < operation.invoked && *old != response)
                .map(|(_, old)| old.clone()),
            Flaw::Hole | Flaw::Swapped => rearrange(&response, flaw),
        };
        if let Some(wrong) = wrong {
            history.operations[at].answer = Answer::Ok(history.value(wrong));
            return;
        }
    }
    unreachable!("a read can be changed");
}

/// Swaps the first and last piece of a text, or removes the second one.
fn rearrange(response: &Value, flaw: Flaw) -> Option<Value> {
    let Value::Text(text) = response else { return None };
    let mut pieces: Vec<&str> = text.split_inclusive('y').collect();
    if pieces.len() < 4 {
        return None;
    }
    if flaw == Flaw::Hole {
        pieces.remove(1);
    } else {
        let last = pieces.len() - 1;
        pieces.swap(0, last);
    }
    Some(Value::Text(pieces.concat()))
}
