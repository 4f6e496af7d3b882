//! Infers what a history does not state: its model, and whether its values begin with a key.

use std::collections::BTreeSet;

use history_checkers::{Model, Value};

use super::Remarks;
use super::edn::{Edn, Node};
use super::pairs::Pair;

/// What the model of a history is inferred from.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    /// The names of the operations, as written.
    pub(super) names: BTreeSet<String>,
    pub(super) arguments: Vec<Value>,
    /// The results of reads.
    pub(super) results: Vec<Value>,
}

impl Evidence {
    pub(super) fn model(&self) -> Model {
        let has = |names: &[&str]| names.iter().any(|name| self.names.contains(*name));
        let reads_lists = self.results.iter().any(|value| matches!(value, Value::List(_)));
        let values = || self.arguments.iter().chain(&self.results).filter(|v| **v != Value::Nil);
        let has_texts = values().any(|value| matches!(value, Value::Text(_)));
        let has_only_texts = has_texts && values().all(|value| matches!(value, Value::Text(_)));
        let writes = has(&["write", "put", "w", "cas"]);
        let appends = has(&["append"]);
        let counts = has(&["add", "increment", "inc", "decrement", "dec"]);
        let locks = has(&["acquire", "release", "lock", "unlock"]);
        let kinds = [writes, appends, counts, locks].into_iter().filter(|is| *is).count();
        if has(&["enqueue", "dequeue", "drain"]) {
            Model::Queue
        } else if has(&["insert", "remove", "contains"]) || (has(&["add"]) && self.adds_elements())
        {
            Model::Set
        } else if has(&["transfer"]) {
            if appends || locks { Model::Store } else { Model::Bank }
        } else if has_only_texts && !has(&["cas"]) && (appends || has(&["put", "get"])) {
            if appends && !writes && self.results.is_empty() { Model::Log } else { Model::Kv }
        } else if kinds > 1 || (locks && !self.results.is_empty()) {
            Model::Store
        } else if locks {
            Model::Lock
        } else if counts {
            Model::Counter
        } else if appends {
            if reads_lists || !has_texts { Model::Log } else { Model::Kv }
        } else if has(&["cas"]) {
            Model::CasRegister
        } else if !writes && self.results.iter().any(|value| matches!(value, Value::Map(_))) {
            Model::Bank
        } else {
            Model::Register
        }
    }

    /// True if `add` inserts into a set: reads return lists, or each argument is another one.
    fn adds_elements(&self) -> bool {
        match self.results.iter().find(|value| **value != Value::Nil) {
            Some(result) => matches!(result, Value::List(_)),
            None if self.arguments.is_empty() => false,
            None => self.arguments.iter().collect::<BTreeSet<_>>().len() == self.arguments.len(),
        }
    }
}

/// True if the values are pairs of a key and a value, as in Jepsen's `independent`. A read can be
/// invoked without its key.
pub(super) fn is_keyed(pairs: &[Pair<'_>], remarks: &mut Remarks) -> bool {
    let (mut keyed, mut keyed_reads, mut late, mut bare) = (0, 0, 0, 0);
    let mut has_compound_keys = false;
    for pair in pairs.iter().filter(|pair| pair.invocation.f != "transfer") {
        let event = pair.invocation;
        let is_key = |key: &Node| !matches!(key.edn, Edn::List(_) | Edn::Set(_) | Edn::Map(_));
        let has_key = |result: &Node| result.pair().is_some_and(|(key, _)| is_key(key));
        match event.value.pair() {
            _ if event.key.is_some() => return false,
            Some((key, value)) if event.f != "cas" || value.pair().is_some() => {
                keyed += 1;
                has_compound_keys |= !is_key(key);
                keyed_reads += usize::from(pair.is_read() && value.edn == Edn::Nil);
            }
            None if pair.is_read() && event.value.edn == Edn::Nil => match pair.result() {
                Some(result) if has_key(result) => late += 1,
                Some(_) => bare += 1,
                None => {}
            },
            Some(_) | None => bare += 1,
        }
    }
    // Only a read that is invoked with a list shows that it is a key.
    if has_compound_keys && keyed_reads == 0 {
        return false;
    }
    let warning = if keyed > 0 && bare == 0 && late > 0 && keyed_reads == 0 {
        "values are taken as `[key value]`, although no read is invoked with a key; \
         `--independent no` takes them as values"
    } else if keyed_reads > 0 && bare > 0 {
        "only some operations have a value `[key value]`, so none is taken as a key; \
         `--independent yes` demands one"
    } else {
        ""
    };
    remarks.warnings.extend((!warning.is_empty()).then(|| warning.to_owned()));
    keyed > 0 && bare == 0
}
