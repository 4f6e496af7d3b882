//! Combines invocations and completions to operations.

use std::collections::BTreeMap;

use history_checkers::{Answer, Call, ClientHistory, KeyId, Model, Value, ValueId};

use super::edn::{Edn, Fault, Node};
use super::{Annotation, Recorded, Written};

/// An event of a history.
#[derive(Clone, Debug)]
pub(super) struct Event {
    /// The position in the text.
    pub(super) at: usize,
    pub(super) process: Edn,
    /// The name of the process, if it has one.
    pub(super) client: Option<String>,
    pub(super) kind: String,
    pub(super) f: String,
    pub(super) key: Option<Node>,
    pub(super) value: Node,
    /// True if the system rejected the operation because of its state.
    pub(super) is_refusal: bool,
    /// The original event.
    pub(super) written: Written,
}

/// Joins the processes of a named client: after `:info` it continues as a new process, but its
/// session guarantees still apply.
#[derive(Default)]
struct Sessions<'e> {
    /// The first process of the session of each process.
    first: BTreeMap<u64, u64>,
    /// The sessions whose latest event is `:info`, by client.
    interrupted: BTreeMap<&'e str, u64>,
}

impl<'e> Sessions<'e> {
    fn of(&mut self, process: u64, event: &'e Event) -> u64 {
        let Some(client) = event.client.as_deref() else { return process };
        let earlier = self.interrupted.remove(client);
        let session = *self.first.entry(process).or_insert(earlier.unwrap_or(process));
        if event.kind == "info" {
            self.interrupted.insert(client, session);
        }
        session
    }
}

/// Converts events to operations, in the same order.
pub(super) fn operations(events: &[Event], model: Model) -> Result<Recorded, Fault> {
    let is_keyed = is_keyed(events);
    let mut recorded = Recorded::default();
    let mut open: BTreeMap<u64, (usize, &Event)> = BTreeMap::new();
    let mut sessions = Sessions::default();
    for (now, event) in (0..).zip(events) {
        let Some(process) = process(event)? else {
            let text = format!("{} {}", event.f, event.value.value()).replace(" nil", "");
            recorded.events.push(event.written.clone());
            recorded.annotations.push(Annotation { at: now, text });
            continue;
        };
        let (history, session) = (&mut recorded.history, sessions.of(process, event));
        if let Some(name) = &event.client {
            history.name_process(session, name.as_str());
        }
        if event.kind == "invoke" {
            recorded.events.push(Written {
                operation: Some(history.operations.len()),
                ..event.written.clone()
            });
            let (key, call) = call(history, event, model, is_keyed)?;
            if open.insert(process, (history.operations.len(), event)).is_some() {
                let what = format!(
                    "process {process} invokes an operation before the previous one has ended"
                );
                return Err(Fault::new(event.at, what).hint(
                    "operations of one process are sequential; after `:info`, use a new process",
                ));
            }
            history.push(session, key, call, (now, 0, Answer::Unknown));
            continue;
        }
        let Some((index, invoked)) = open.remove(&process) else {
            let what = format!("process {process} completes an operation that it has not invoked");
            return Err(Fault::new(event.at, what));
        };
        if invoked.f != event.f {
            let what = format!("process {process} invoked `{}`, not `{}`", invoked.f, event.f);
            return Err(Fault::new(event.at, what));
        }
        recorded.events.push(Written { operation: Some(index), ..event.written.clone() });
        complete(history, index, (invoked, event), (now, is_keyed))?;
    }
    Ok(recorded)
}

fn process(event: &Event) -> Result<Option<u64>, Fault> {
    match &event.process {
        Edn::Int(n) => u64::try_from(*n)
            .map(Some)
            .map_err(|_| Fault::new(event.at, "`:process` must not be negative")),
        Edn::Word(_) | Edn::Text(_) => Ok(None),
        Edn::Nil | Edn::Bool(_) | Edn::List(_) | Edn::Map(_) => {
            Err(Fault::new(event.at, "`:process` must be a number or `:nemesis`"))
        }
    }
}

/// True if all values are pairs of a key and a value, as in Jepsen's `independent`.
fn is_keyed(events: &[Event]) -> bool {
    let mut invoked = events.iter().filter(|event| {
        event.kind == "invoke" && matches!(event.process, Edn::Int(_)) && event.f != "transfer"
    });
    let is_pair = |event: &Event| match event.value.pair() {
        Some((_, value)) => event.f != "cas" || value.pair().is_some(),
        None => false,
    };
    invoked.clone().next().is_some() && invoked.all(|event| event.key.is_none() && is_pair(event))
}

/// The value without its key.
fn bare(event: &Event, is_keyed: bool) -> &Node {
    match event.value.pair() {
        Some((_, value)) if is_keyed => value,
        Some(_) | None => &event.value,
    }
}

fn key(history: &mut ClientHistory, event: &Event, is_keyed: bool) -> KeyId {
    let name = match (&event.key, event.value.pair()) {
        (Some(key), _) => key,
        (None, Some((key, _))) if is_keyed => key,
        (None, _) => return history.key("value"),
    };
    history.key(&plain(&name.value()))
}

/// A name without quotes.
pub(super) fn plain(value: &Value) -> String {
    if let Value::Text(text) = value { text.clone() } else { value.to_string() }
}

fn call(
    history: &mut ClientHistory,
    event: &Event,
    model: Model,
    is_keyed: bool,
) -> Result<(KeyId, Call), Fault> {
    if event.f == "transfer" {
        return transfer(history, event);
    }
    let node = bare(event, is_keyed);
    if model == Model::Bank && event.key.is_none() && !is_keyed && event.f == "read" {
        return Ok((KeyId::ALL, Call::Read));
    }
    let key = key(history, event, is_keyed);
    let amount = |sign: i64| match node.edn {
        Edn::Nil => Ok(Call::Add(sign)),
        Edn::Int(n) => Ok(Call::Add(n.wrapping_mul(sign))),
        Edn::Bool(_) | Edn::Text(_) | Edn::Word(_) | Edn::List(_) | Edn::Map(_) => {
            Err(Fault::new(node.at, "the amount must be a whole number"))
        }
    };
    let id = |history: &mut ClientHistory| history.value(node.value());
    let call = match event.f.as_str() {
        "read" | "get" | "r" => Call::Read,
        "write" | "put" | "w" => Call::Write(id(history)),
        "cas" => {
            let Some((from, to)) = node.pair() else {
                return Err(Fault::new(node.at, "the value of `cas` must be `[from to]`"));
            };
            Call::Cas { from: history.value(from.value()), to: history.value(to.value()) }
        }
        "append" => Call::Append(id(history)),
        "add" if model == Model::Set => Call::Insert(id(history)),
        "insert" => Call::Insert(id(history)),
        "add" | "increment" | "inc" => amount(1)?,
        "decrement" | "dec" => amount(-1)?,
        "remove" | "delete" => Call::Remove(id(history)),
        "contains" => Call::Contains(id(history)),
        "enqueue" => Call::Enqueue(id(history)),
        "dequeue" => Call::Dequeue,
        "acquire" | "lock" => Call::Acquire,
        "release" | "unlock" => Call::Release,
        other => {
            return Err(Fault::new(event.at, format!("unknown operation `{other}`"))
                .hint("`partitura check-history --help` lists the operations of each model"));
        }
    };
    if !model.serves(call) {
        let what = format!("the model `{}` has no operation `{}`", model.name(), event.f);
        return Err(Fault::new(event.at, what).hint("choose another `--model`"));
    }
    Ok((key, call))
}

fn transfer(history: &mut ClientHistory, event: &Event) -> Result<(KeyId, Call), Fault> {
    let part = |name| event.value.get(name).map(Node::value);
    let (Some(from), Some(to), Some(Value::Int(amount))) =
        (part("from"), part("to"), part("amount"))
    else {
        let what = "the value of `transfer` must be `{:from a, :to b, :amount 1}`";
        return Err(Fault::new(event.value.at, what));
    };
    let to = history.key(&plain(&to));
    Ok((history.key(&plain(&from)), Call::Transfer { to, amount }))
}

fn complete(
    history: &mut ClientHistory,
    index: usize,
    (invoked, event): (&Event, &Event),
    (now, is_keyed): (u64, bool),
) -> Result<(), Fault> {
    let call = history.operations[index].call;
    let node = bare(event, is_keyed);
    if let (Edn::Map(pairs), Call::Read) = (&node.edn, call) {
        for (name, _) in pairs {
            history.key(&plain(&name.value()));
        }
    }
    let is_echo = node.value() == bare(invoked, is_keyed).value();
    let answer = match event.kind.as_str() {
        "ok" if call.only_looks()
            || call == Call::Dequeue
            || (matches!(call, Call::Add(_)) && !is_echo) =>
        {
            Answer::Ok(history.value(node.value()))
        }
        "ok" => Answer::Ok(ValueId::NIL),
        "fail" if event.is_refusal => Answer::Refused,
        "fail" if call.only_looks() => Answer::Unknown,
        "fail" => Answer::Failed,
        "info" => Answer::Unknown,
        other => {
            return Err(Fault::new(event.at, format!("unknown type `{other}`"))
                .hint("expected `:invoke`, `:ok`, `:fail` or `:info`"));
        }
    };
    let operation = &mut history.operations[index];
    (operation.ended, operation.answer) = (now, answer);
    Ok(())
}
