//! Finds the key of an operation.

use std::collections::BTreeSet;

use history_checkers::{ClientHistory, KeyId, Model, Value};

use super::edn::{Fault, Node};
use super::events::plain;
use super::pairs::Pair;

/// The keys of a history.
pub(super) struct Keys {
    /// True if values are pairs of a key and a value.
    pub(super) are_in_values: bool,
    /// The names of the keys that are not texts. A text with such a name keeps its quotes.
    other_names: BTreeSet<String>,
}

impl Keys {
    pub(super) fn of(pairs: &[Pair<'_>], are_in_values: bool, model: Option<Model>) -> Self {
        let mut keys = Self { are_in_values, other_names: BTreeSet::new() };
        // In JSON, the balances of a read have texts as keys, and a transfer has numbers.
        if model != Some(Model::Bank) {
            let values = pairs.iter().filter_map(|pair| keys.node(pair)).map(Node::value);
            let others = values.filter(|value| !matches!(value, Value::Text(_)));
            keys.other_names = others.map(|value| value.to_string()).collect();
        }
        keys
    }

    fn node<'e>(&self, pair: &Pair<'e>) -> Option<&'e Node> {
        let event = pair.invocation;
        let tuple = event.value.pair().or_else(|| pair.result()?.pair());
        event.key.as_ref().or(tuple.filter(|_| self.are_in_values).map(|(key, _)| key))
    }

    pub(super) fn key(&self, history: &mut ClientHistory, pair: &Pair<'_>) -> Result<KeyId, Fault> {
        let Some(key) = self.node(pair).map(Node::value) else {
            if self.are_in_values && (!pair.is_read() || pair.result().is_some()) {
                let what = "the value of this operation must be `[key value]`";
                return Err(Fault::new(pair.invocation.at, what));
            }
            return Ok(history.key("value"));
        };
        let has_tuples = self.are_in_values && pair.invocation.key.is_none();
        if let Some((completed, _)) = pair.result().and_then(Node::pair).filter(|_| has_tuples)
            && completed.value() != key
        {
            let what = format!("the {} of key {key} ends with another key", pair.invocation.f);
            return Err(Fault::new(completed.at, what));
        }
        let name = plain(&key);
        Ok(history.key(&if self.other_names.contains(&name) { key.to_string() } else { name }))
    }
}
