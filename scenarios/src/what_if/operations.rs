//! The requests that a reader can send, with keys and values that fit the run.

use partitura::internal::document::Problem;
use partitura::internal::run::{prepare, run};
use serde_json::{Value, json};
use sim_engine::{Operation, Recording};

use super::{parse, prepare_first};

/// One operation of each kind that the protocol accepts: those of the run, then the usual others.
pub(super) fn examples(scenario: &str) -> Result<Value, Problem> {
    let scenario = parse(scenario)?;
    let prepared = prepare(&scenario, scenario.systems()[0], None)?;
    let finished = run(&prepared, scenario.seed(), Recording::Nothing);
    let Some((_, client)) = finished.trace.node_list.iter().find(|(_, node)| node.is_client) else {
        return Ok(json!({ "operations": [] }));
    };
    let invoked = finished.outcome.history.operations.iter().map(|record| record.operation);
    let invoked: Vec<Operation> = invoked.collect();
    let mut file = prepared.standalone(scenario.seed());
    let mut examples = candidates(&invoked);
    examples.retain(|operation| {
        let request = json!({ "client": client.name, "operation": operation });
        file["steps"] = json!([{ "do": { "client": request } }]);
        prepare_first(&file).is_ok()
    });
    Ok(json!({ "operations": examples }))
}

/// The first operation of each kind. They write a new value, so that a read shows whose it returns.
fn candidates(invoked: &[Operation]) -> Vec<Operation> {
    let written = invoked.iter().filter_map(|operation| match operation {
        Operation::Write { value, .. } | Operation::Append { value, .. } => Some(*value),
        Operation::Cas { new, .. } => Some(*new),
        _ => None,
    });
    let fresh = written.max().unwrap_or(0).saturating_add(1);
    let register = invoked.iter().find_map(|operation| match operation {
        Operation::Read { key } | Operation::Write { key, .. } => Some(*key),
        _ => None,
    });
    let register = register.or_else(|| if invoked.is_empty() { "x".parse().ok() } else { None });
    let mut all = invoked.to_vec();
    if let Some(key) = register {
        all.extend([Operation::Write { key, value: fresh }, Operation::Read { key }]);
    }
    all.extend(invoked.iter().find_map(|operation| match operation {
        Operation::Acquire { lock } => Some(Operation::Release { lock: *lock }),
        _ => None,
    }));
    let mut examples: Vec<Operation> = Vec::new();
    for mut operation in all {
        if let Operation::Write { value, .. }
        | Operation::Append { value, .. }
        | Operation::Cas { new: value, .. } = &mut operation
        {
            *value = fresh;
        }
        if examples.iter().all(|example| kind(example) != kind(&operation)) {
            examples.push(operation);
        }
    }
    examples
}

fn kind(operation: &Operation) -> &str {
    match operation {
        Operation::Custom(words) => words.split().0,
        _ => operation.name(),
    }
}
