//! Reads client histories in JSON.
//!
//! ```json
//! {"operations": [
//!   {"process": 1, "call": "write", "key": "x", "value": 2,
//!    "invoked": 0, "ended": 5, "outcome": "ok"},
//!   {"process": 2, "call": "read", "key": "x",
//!    "invoked": 6, "ended": 9, "outcome": "ok", "answer": 2},
//!   {"process": 2, "call": "cas", "key": "x", "from": 2, "value": 3,
//!    "invoked": 10, "outcome": "unknown"}
//! ]}
//! ```
//!
//! `outcome` is `ok`, `refused` (rejected because of the state), `failed` (no effect) or `unknown`.
//! A transfer has `key`, `to` and `amount`; `add` has an `amount`. An operation that ends when
//! another one begins is concurrent with it.

use history_checkers::{Answer, Call, ClientHistory, KeyId, Model, Value, ValueId};
use partitura::internal::document::{Position, Problem, suggest};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::infer::Evidence;
use super::node::{Fault, Node};
use super::origins::Places;
use super::{Options, Reading, Workload, edn, located};

#[derive(Debug, Deserialize)]
struct File {
    operations: Vec<Line>,
}

/// Values are taken from the parsed nodes, which keep all digits.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    process: u64,
    call: String,
    key: Option<String>,
    #[serde(default, rename = "value")]
    _value: IgnoredAny,
    #[serde(default, rename = "from")]
    _from: IgnoredAny,
    to: Option<String>,
    amount: Option<i64>,
    invoked: u64,
    ended: Option<u64>,
    outcome: Outcome,
    #[serde(default, rename = "answer")]
    _answer: IgnoredAny,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Outcome {
    Ok,
    Refused,
    Failed,
    Unknown,
}

/// Reads a text whose list of operations is at the offset `start`.
pub(super) fn read(
    text: &str,
    start: usize,
    options: &Options,
    places: &mut Places,
) -> Result<Reading, Problem> {
    let mut evidence = Evidence::default();
    let mut starts = Vec::new();
    let surveyed = edn::each_element(text, start, &mut |node| {
        starts.push(node.at);
        let call = options.meaning_of(node.get("call").and_then(Node::word).unwrap_or_default());
        evidence.note_operation(call, node.get("value"));
        if call == "read"
            && let Some(answer) = node.get("answer")
        {
            evidence.note_result(answer.edn.shape());
        }
        Ok(())
    });
    surveyed.map_err(|fault| located(text, fault))?;
    let file: File = serde_json::from_str(text).map_err(|error| Problem {
        position: Some(Position { line: error.line(), column: error.column() }),
        ..Problem::new(error.to_string())
    })?;
    let workload = options.workload.unwrap_or_else(|| Workload::Objects(evidence.model()));
    let Workload::Objects(model) = workload else {
        return Err(Problem::new(format!(
            "the model `{}` needs a history of events",
            workload.name()
        )));
    };
    let mut reading = Reading::of(workload);
    places.has_no_events = true;
    for (index, (mut line, at)) in file.operations.into_iter().zip(starts).enumerate() {
        if options.ignored.contains(&line.call) {
            reading.remarks.ignore("excluded operation");
            continue;
        }
        line.call = options.meaning_of(&line.call).to_owned();
        let node = edn::read_one_json(text, at).map_err(|fault| located(text, fault))?;
        if options.has_invalid_bytes
            && let Some(offset) = text[at..node.end].find(char::REPLACEMENT_CHARACTER)
        {
            return Err(located(text, Fault::not_text(at + offset)));
        }
        let history = &mut reading.recorded.history;
        places.add(at, Some(history.operations.len()));
        operation(history, &line, &node, model).map_err(|problem| Problem {
            path: partitura::internal::document::Path::root().key("operations").index(index),
            ..problem
        })?;
    }
    Ok(reading)
}

fn operation(
    history: &mut ClientHistory,
    line: &Line,
    node: &Node,
    model: Model,
) -> Result<(), Problem> {
    let call = call(history, line, node, model)?;
    let has_result = line.outcome == Outcome::Ok && matches!(call, Call::Read | Call::Dequeue);
    if has_result && node.get("answer").is_none() && value(node, "value") != Value::Nil {
        return Err(Problem::new(format!("this `{}` has a `value`, but no `answer`", line.call))
            .hint("write its result as `answer`".to_owned()));
    }
    let result = value(node, "answer");
    let key = match &line.key {
        Some(key) => history.key(key),
        None if model == Model::Bank && call == Call::Read => KeyId::ALL,
        None => history.key(""),
    };
    if let Value::Map(map) = &result {
        for (name, _) in map {
            history.key(&super::events::plain(name));
        }
    }
    let answer = match line.outcome {
        Outcome::Ok => Answer::Ok(history.value(result)),
        Outcome::Refused => Answer::Refused,
        Outcome::Failed => Answer::Failed,
        Outcome::Unknown => Answer::Unknown,
    };
    if line.ended.is_none() && line.outcome != Outcome::Unknown {
        return Err(Problem::new(
            "`ended` is missing; only operations with an unknown outcome have none",
        ));
    }
    if line.ended.is_some_and(|ended| ended < line.invoked) {
        return Err(Problem::new("`ended` must not be less than `invoked`"));
    }
    history.push(line.process, key, call, (line.invoked, line.ended.unwrap_or(0), answer));
    Ok(())
}

fn call(
    history: &mut ClientHistory,
    line: &Line,
    node: &Node,
    model: Model,
) -> Result<Call, Problem> {
    let id = history.value(value(node, "value"));
    let from = history.value(value(node, "from"));
    let missing = |name| Problem::new(format!("`{}` needs `{name}`", line.call));
    let call = match line.call.as_str() {
        "read" => Call::Read,
        "write" => Call::Write(id),
        "cas" => Call::Cas { from, to: id },
        "append" => Call::Append(id),
        "add" => Call::Add(line.amount.ok_or_else(|| missing("amount"))?),
        "insert" => Call::Insert(id),
        "delete" if model != Model::Set => Call::Write(ValueId::NIL),
        "remove" | "delete" => Call::Remove(id),
        "contains" => Call::Contains(id),
        "enqueue" => Call::Enqueue(id),
        "dequeue" => Call::Dequeue,
        "acquire" => Call::Acquire,
        "release" => Call::Release,
        "transfer" => {
            let to = line.to.as_ref().ok_or_else(|| missing("to"))?;
            let amount = line.amount.ok_or_else(|| missing("amount"))?;
            Call::Transfer { to: history.key(to), amount }
        }
        other => {
            return Err(Problem::new(format!("unknown operation `{other}`"))
                .hint(suggest(other, model.calls().iter().copied())));
        }
    };
    if model.serves(call) {
        return Ok(call);
    }
    let what = format!("the model `{}` has no operation `{}`", model.name(), line.call);
    Err(Problem::new(what).hint("choose another `--model`".to_owned()))
}

fn value(operation: &Node, name: &str) -> Value {
    operation.get(name).map_or(Value::Nil, Node::value)
}
