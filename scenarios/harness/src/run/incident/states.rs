//! `expect.nodes`: what nodes show at the end of a run.

use std::collections::BTreeSet;

use serde_json::Value;
use sim_engine::{NodeId, NodeList};

use super::node_named;
use super::observer::Observed;
use super::replies::text;
use crate::document::{Complaint, Path, quoted};
use crate::run::protocol::Draft;

/// The name of the value that every node has.
const STATE: &str = "state";
/// The state of a node that has crashed or has not started.
const DOWN: &str = "down";
/// Any other state.
const UP: &str = "up";

/// One value of one node.
#[derive(Clone, Debug)]
pub(super) struct ExpectedValue {
    node: NodeId,
    name: String,
    accepted: Vec<String>,
}

impl ExpectedValue {
    /// The values of a node: an object, or just its state.
    pub(super) fn of_node(
        node: &str,
        values: &Value,
        path: &Path,
        draft: &Draft<'_>,
    ) -> Result<Vec<Self>, Complaint> {
        let node = node_named(node, path, draft)?;
        let Value::Object(values) = values else {
            return Ok(vec![Self::new(node, STATE, values, path, draft)?]);
        };
        if values.is_empty() {
            let hint = r#"for example `{"state": "down"}`"#.to_owned();
            return Err(Complaint::new(path, "this must state at least one value").hint(hint));
        }
        let one =
            |(name, value): (&String, _)| Self::new(node, name, value, &path.key(name), draft);
        values.iter().map(one).collect()
    }

    fn new(
        node: NodeId,
        name: &str,
        value: &Value,
        path: &Path,
        draft: &Draft<'_>,
    ) -> Result<Self, Complaint> {
        let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let is_plain = |value: &Value| value.is_string() || value.is_number() || value.is_boolean();
        if values.is_empty() || !values.iter().all(is_plain) {
            return Err(Complaint::new(path, "expected a text, a number, or a list of them"));
        }
        let accepted: Vec<String> = values.iter().map(text).collect();
        let states = draft.entry.roles.iter().copied().chain([UP, DOWN]);
        let is_unknown = |state: &&String| states.clone().all(|known| known != *state);
        if name == STATE
            && let Some(unknown) = accepted.iter().find(is_unknown)
        {
            return Err(Complaint::unknown(path, "state of a node", unknown, states));
        }
        Ok(Self { node, name: name.to_owned(), accepted })
    }

    /// How the node differs at the end.
    pub(super) fn unmet(&self, observed: &Observed, nodes: &NodeList<()>) -> Option<String> {
        let Self { name, accepted, .. } = self;
        let node = nodes.name(self.node);
        let accepts = |value: &str| accepted.iter().any(|accepted| accepted == value);
        let found = match (&observed.nodes[self.node.index()], name == STATE) {
            (None, true) => DOWN,
            (None, false) => return Some(format!("{node} is down at the end and has no `{name}`")),
            (Some(_), true) if accepts(UP) => return None,
            (Some(state), true) => state.role,
            (Some(state), false) => {
                // A detail and a row can have one name and two notations.
                let mut values = state.values.iter().filter(|(own, _)| own == name);
                if values.clone().any(|(_, value)| accepts(value)) {
                    return None;
                }
                let Some((_, value)) = values.next() else {
                    let names = state.values.iter().map(|(own, _)| *own);
                    let others: BTreeSet<&str> = names.filter(|own| *own != STATE).collect();
                    let known = quoted(&[STATE].into_iter().chain(others).collect::<Vec<_>>());
                    return Some(format!("{node} has no `{name}` at the end; it has {known}"));
                };
                value
            }
        };
        let expected = quoted(&accepted.iter().map(String::as_str).collect::<Vec<_>>());
        let differs = format!("`{name}` of {node} is `{found}` at the end; expected {expected}");
        (!accepts(found)).then_some(differs)
    }
}
