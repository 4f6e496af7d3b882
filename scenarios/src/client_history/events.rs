//! Converts invocations and completions to the operations of a model.

use std::collections::BTreeSet;

use history_checkers::{
    Answer, Call, ClientHistory, ClientOperation, KeyId, Model, Value, ValueId,
};
use reports::program::PROGRAM;

use super::infer::{self, Evidence};
use super::keys::Keys;
use super::node::{Edn, Fault, Node, Shape};
use super::origins::Places;
use super::pairs::Pair;
use super::table::Event;
use super::{Options, Recorded, Remarks, Workload, drains, transactions};

/// The names of the operations on objects, each with its other names.
pub(super) const OPERATIONS: &str = "read get r write put w cas append add insert broadcast \
    increment inc decrement dec delete remove contains enqueue dequeue drain acquire lock release \
    unlock transfer";

/// The states of a mutex.
const FREE: &str = "free";
const HELD: &str = "held";

/// Adds the operations to `recorded`, in the same order. Returns the workload.
pub(super) fn operations(
    pairs: &[Pair<'_>],
    options: &Options,
    recorded: &mut Recorded,
    places: &mut Places,
    remarks: &mut Remarks,
) -> Result<Workload, Fault> {
    let is_keyed = options.is_keyed.unwrap_or_else(|| infer::is_keyed(pairs, remarks));
    let workload =
        options.workload.unwrap_or_else(|| Workload::Objects(evidence(pairs, is_keyed).model()));
    let history = &mut recorded.history;
    if workload == Workload::Mutex {
        history.set_initial(FREE.into());
    }
    let keys = Keys::of(pairs, is_keyed, workload.model());
    history.operations.reserve_exact(pairs.len());
    for pair in pairs {
        let (key, call) = call(history, pair, workload, &keys)?;
        let answer = answer(history, pair, key, call, is_keyed)?;
        history.push(pair.session, key, call, (pair.invoked, pair.ended, answer));
    }
    drains::expand(history, pairs, is_keyed, places, remarks)?;
    check_sums(history, pairs)?;
    let is_changed = |pair: &&Pair<'_>| {
        if !matches!(pair.invocation.f.as_str(), "write" | "put" | "w" | "enqueue") {
            return false;
        }
        let [asked, done] = [Some(pair.invocation.value()), pair.result()]
            .map(|value| value.map_or(Value::Nil, |value| bare(&value, is_keyed).value()));
        ![&asked, &done].contains(&&Value::Nil) && asked != done
    };
    let changed = pairs.iter().filter(is_changed).count();
    remarks.warnings.extend((changed > 0).then(|| {
        format!("{changed} of the writes end with another value; that of the invocation counts")
    }));
    let repeats_element = |operation: &ClientOperation| {
        let Answer::Ok(result) = operation.answer else { return false };
        let Value::List(elements) = history.value_of(result) else { return false };
        elements.iter().collect::<BTreeSet<_>>().len() < elements.len()
    };
    if workload == Workload::Objects(Model::Set) && history.operations.iter().any(repeats_element) {
        remarks.warnings.push("a read has an element twice, which counts as once".to_owned());
    }
    Ok(workload)
}

/// Sums have 64 bits.
fn check_sums(history: &ClientHistory, pairs: &[Pair<'_>]) -> Result<(), Fault> {
    let mut sum: i64 = 0;
    for (operation, pair) in history.operations.iter().zip(pairs) {
        if let Call::Add(amount) | Call::Transfer { amount, .. } = operation.call {
            sum = amount.checked_abs().and_then(|amount| sum.checked_add(amount)).ok_or_else(
                || {
                    Fault::new(
                        pair.invocation.at,
                        "the amounts up to here add up to more than 64 bits",
                    )
                },
            )?;
        }
    }
    Ok(())
}

pub(super) fn evidence(pairs: &[Pair<'_>], is_keyed: bool) -> Evidence {
    let mut evidence = Evidence::default();
    let shape = |result: &Event<'_>| match result.shape {
        Shape::Pair if is_keyed => bare(&result.value(), is_keyed).edn.shape(),
        shape => shape,
    };
    for pair in pairs {
        let event = pair.invocation;
        if pair.is_read() {
            evidence.note_operation(&event.f, None);
            pair.success().into_iter().for_each(|result| evidence.note_result(shape(result)));
        } else {
            evidence.note_operation(&event.f, Some(bare(&event.value(), is_keyed)));
        }
    }
    evidence
}

/// Counts the operations that say nothing about the state.
pub(super) fn discount(
    history: &mut ClientHistory,
    ignores_nil_reads: bool,
    remarks: &mut Remarks,
) {
    for operation in &mut history.operations {
        match operation.answer {
            Answer::Ok(ValueId::NIL) if ignores_nil_reads && operation.call == Call::Read => {
                operation.answer = Answer::Unknown;
                remarks.ignore("nil read");
            }
            Answer::Unknown if operation.call.only_looks() => remarks.ignore("unanswered read"),
            Answer::Failed => remarks.ignore("failed operation"),
            Answer::Ok(_) | Answer::Refused | Answer::Unknown => {}
        }
    }
}

/// The value without its key.
pub(super) fn bare(value: &Node, is_keyed: bool) -> &Node {
    if is_keyed { value.pair().map_or(value, |(_, value)| value) } else { value }
}

/// A name without quotes.
pub(super) fn plain(value: &Value) -> String {
    if let Value::Text(text) = value { text.clone() } else { value.to_string() }
}

fn call(
    history: &mut ClientHistory,
    pair: &Pair<'_>,
    workload: Workload,
    keys: &Keys,
) -> Result<(KeyId, Call), Fault> {
    let event = pair.invocation;
    let is_keyed = keys.are_in_values;
    let model = if workload == Workload::Mutex {
        Model::Lock
    } else {
        workload.model().unwrap_or(Model::Lock)
    };
    if event.f == "transfer" {
        return transfer(history, event);
    }
    if model == Model::Bank && !event.has_key() && !is_keyed && event.f == "read" {
        return Ok((KeyId::ALL, Call::Read));
    }
    let key = keys.key(history, pair)?;
    let call = named_call(history, pair, model, is_keyed)?;
    if !model.serves(call) {
        let what = format!("the model `{}` has no operation `{}`", workload.name(), event.f);
        return Err(Fault::new(event.at, what).hint("choose another `--model`"));
    }
    if workload == Workload::Mutex {
        let states = if call == Call::Acquire { [FREE, HELD] } else { [HELD, FREE] };
        let [from, to] = states.map(|state| history.value(state));
        history.name_call(Call::Cas { from, to }, call.name());
        return Ok((key, Call::Cas { from, to }));
    }
    Ok((key, call))
}

fn named_call(
    history: &mut ClientHistory,
    pair: &Pair<'_>,
    model: Model,
    is_keyed: bool,
) -> Result<Call, Fault> {
    let event = pair.invocation;
    let asked = event.value();
    let argument = bare(&asked, is_keyed);
    let amount = |sign: i64| match argument.edn {
        Edn::Nil => Ok(Call::Add(sign)),
        Edn::Int(n) => Ok(Call::Add(n.wrapping_mul(sign))),
        _ => Err(Fault::new(argument.at, "the amount must be a whole number")),
    };
    // A client can choose the value, and report it in the completion.
    let chosen = if argument.edn == Edn::Nil && !pair.is_read() { pair.result() } else { None };
    let node = chosen.as_ref().map_or(argument, |result| bare(result, is_keyed));
    let id = |history: &mut ClientHistory| history.value(node.value());
    Ok(match event.f.as_str() {
        "read" | "get" | "r" => Call::Read,
        "write" | "put" | "w" => Call::Write(id(history)),
        "cas" => {
            let Some((from, to)) = node.pair() else {
                return Err(Fault::new(node.at, "the value of `cas` must be `[from to]`")
                    .hint("in a history with keys, it is `[key [from to]]`"));
            };
            Call::Cas { from: history.value(from.value()), to: history.value(to.value()) }
        }
        "append" => Call::Append(id(history)),
        "add" if model == Model::Set => Call::Insert(id(history)),
        "insert" | "broadcast" => Call::Insert(id(history)),
        "add" | "increment" | "inc" => amount(1)?,
        "decrement" | "dec" => amount(-1)?,
        "delete" if model != Model::Set => Call::Write(ValueId::NIL),
        "remove" | "delete" => Call::Remove(id(history)),
        "contains" => Call::Contains(id(history)),
        "enqueue" => Call::Enqueue(id(history)),
        "dequeue" | "drain" => Call::Dequeue,
        "acquire" | "lock" => Call::Acquire,
        "release" | "unlock" => Call::Release,
        _ if transactions::workload(std::slice::from_ref(pair)).is_some() => {
            return Err(Fault::new(
                event.at,
                format!("the model `{}` has no transactions", model.name()),
            )
            .hint("use `--model list-append` or `--model rw-register`, or leave out `--model`"));
        }
        other => {
            let hint = format!(
                "`{PROGRAM} check-history --help` lists the operations of each model; \
                 `--operation NAME=F` maps another name to one, and `--ignore NAME` leaves it out"
            );
            return Err(Fault::new(event.at, format!("unknown operation `{other}`")).hint(hint));
        }
    })
}

fn transfer(history: &mut ClientHistory, event: &Event<'_>) -> Result<(KeyId, Call), Fault> {
    let value = event.value();
    let part = |name| value.get(name).map(Node::value);
    let (Some(from), Some(to), Some(Value::Int(amount))) =
        (part("from"), part("to"), part("amount"))
    else {
        let what = "the value of `transfer` must be `{:from a, :to b, :amount 1}`";
        return Err(Fault::new(value.at, what));
    };
    let to = history.key(&plain(&to));
    Ok((history.key(&plain(&from)), Call::Transfer { to, amount }))
}

fn answer(
    history: &mut ClientHistory,
    pair: &Pair<'_>,
    key: KeyId,
    call: Call,
    is_keyed: bool,
) -> Result<Answer, Fault> {
    let Some(event) = pair.completion else { return Ok(Answer::Unknown) };
    let value = event.value();
    let node = bare(&value, is_keyed);
    if key == KeyId::ALL && event.kind == "ok" && !matches!(node.edn, Edn::Map(_)) {
        return numbered_balances(history, node).map(Answer::Ok);
    }
    if let (Edn::Map(pairs), Call::Read) = (&node.edn, call) {
        // The ids of keys must not depend on the order of a map.
        let names: BTreeSet<String> = pairs.iter().map(|(name, _)| plain(&name.value())).collect();
        for name in &names {
            history.key(name);
        }
    }
    let has_result = match call {
        Call::Dequeue => event.f != "drain",
        Call::Add(_) => node.value() != bare(&pair.invocation.value(), is_keyed).value(),
        _ => call.only_looks(),
    };
    let can_refuse = matches!(call, Call::Cas { .. } | Call::Acquire | Call::Release);
    Ok(match event.kind.as_str() {
        "ok" if can_refuse && node.edn == Edn::Bool(false) => Answer::Refused,
        "ok" if has_result => Answer::Ok(history.value(node.value())),
        "ok" => Answer::Ok(ValueId::NIL),
        "fail" if event.is_refusal => Answer::Refused,
        "fail" if !call.only_looks() => Answer::Failed,
        _ => Answer::Unknown,
    })
}

/// Older tests of banks read a list, whose first balance is that of account 0.
fn numbered_balances(history: &mut ClientHistory, list: &Node) -> Result<ValueId, Fault> {
    let Edn::List(balances) = &list.edn else {
        return Err(Fault::new(
            list.at,
            "a read of a bank must return a map or a list of balances",
        ));
    };
    let mut accounts = Vec::new();
    for (number, balance) in (0..).zip(balances) {
        history.key(&number.to_string());
        accounts.push((Value::Int(number), balance.value()));
    }
    Ok(history.value(Value::Map(accounts)))
}
