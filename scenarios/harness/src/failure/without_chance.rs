//! One seed of a scenario as a scenario without random faults and workloads: all steps and
//! operations are listed, so that it stays the same when the use of the random streams changes.

use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::check::{NodeFile, Scenario, nodes_of};
use crate::document::Problem;
use crate::file::{OwnStep, StepFile};
use crate::run::{Drawn, Prepared, without};

/// The run of `seed` as a scenario of its own, with the same events and the same digest. It expects
/// that all invariants hold.
pub fn concrete(scenario: &Scenario, system: &Prepared, seed: u64) -> Result<Value, Problem> {
    if let Some(searched) = system.searched(seed) {
        return concrete(&searched.scenario, &searched.prepared, seed);
    }
    let Drawn { steps, operations } = system.drawn(seed);
    let mut concrete = without(&system.standalone(seed), &["chaos", "workload"]);
    concrete["systems"][0] = without(&concrete["systems"][0], &["nodes"]);
    concrete["nodes"] = node_list(scenario, scenario.system(&system.system)?)?;
    let all = own_steps(scenario, &system.system).chain(steps);
    concrete["steps"] = all.map(|step| value(&step)).collect();
    concrete["operations"] = operations.iter().map(value).collect();
    Ok(concrete)
}

/// The steps of the file that this system executes.
fn own_steps<'s>(scenario: &'s Scenario, system: &'s str) -> impl Iterator<Item = StepFile> + 's {
    scenario.file.steps_of(system).into_iter().map(
        |OwnStep { step, may_be_forestalled, .. }| {
            // The random faults become steps, and still come first.
            let may_miss = step.may_miss || may_be_forestalled;
            StepFile { only: None, may_miss, ..step.clone() }
        },
    )
}

/// The nodes of a system, one by one.
fn node_list(scenario: &Scenario, system: usize) -> Result<Value, Problem> {
    let nodes = nodes_of(&scenario.file, system);
    let nodes = nodes.map_err(|complaint| scenario.document.problem(complaint))?;
    let fields = |node: &NodeFile<'_>| {
        let mut fields = Map::new();
        fields.insert("name".to_owned(), json!(node.name));
        fields.insert("role".to_owned(), node.role.clone());
        fields.extend(node.place.map(|place| ("place".to_owned(), json!(place))));
        fields.extend(node.is_late.then(|| ("late".to_owned(), json!(true))));
        fields.extend(node.durable.map(|durable| ("durable".to_owned(), durable.clone())));
        Value::Object(fields)
    };
    Ok(nodes.iter().map(fields).collect())
}

/// A typed part of a file as JSON. All maps have string keys, so this cannot fail.
pub(crate) fn value(part: &impl Serialize) -> Value {
    serde_json::to_value(part).unwrap_or_default()
}
