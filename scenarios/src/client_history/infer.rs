//! Infers what a history does not state: its model, and whether its values begin with a key.

use std::collections::BTreeSet;

use history_checkers::{Model, Value};

use super::Remarks;
use super::node::{Edn, Node, Shape};
use super::pairs::Pair;
use super::table::Event;

/// What the model of a history is inferred from.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    /// The names of the operations, as written.
    names: BTreeSet<String>,
    /// The kinds of the arguments and of the results.
    values: BTreeSet<Shape>,
    /// The kinds of the results of reads.
    results: BTreeSet<Shape>,
    /// That of the first result that is not nil.
    first_result: Option<Shape>,
    /// The arguments of `add`, until there is such a result.
    added: BTreeSet<Value>,
    has_repeated_addition: bool,
}

impl Evidence {
    pub(super) fn note_operation(&mut self, name: &str, argument: Option<&Node>) {
        if !self.names.contains(name) {
            self.names.insert(name.to_owned());
        }
        let Some(argument) = argument else { return };
        self.values.insert(argument.edn.shape());
        if name == "add" && self.first_result.is_none() {
            self.has_repeated_addition |= !self.added.insert(argument.value());
        }
    }

    pub(super) fn note_result(&mut self, shape: Shape) {
        self.values.insert(shape);
        self.results.insert(shape);
        self.first_result = self.first_result.or((shape != Shape::Nil).then_some(shape));
    }

    pub(super) fn model(&self) -> Model {
        let has = |names: &[&str]| names.iter().any(|name| self.names.contains(*name));
        let reads_lists = self.results.iter().any(|shape| shape.is_list());
        let has_texts = self.values.contains(&Shape::Text);
        let has_only_texts =
            has_texts && self.values.iter().all(|shape| matches!(shape, Shape::Text | Shape::Nil));
        let writes = has(&["write", "put", "w", "cas"]);
        let appends = has(&["append"]);
        let counts = has(&["add", "increment", "inc", "decrement", "dec"]);
        let locks = has(&["acquire", "release", "lock", "unlock"]);
        let kinds = [writes, appends, counts, locks].into_iter().filter(|is| *is).count();
        if has(&["enqueue", "dequeue", "drain"]) {
            Model::Queue
        } else if has(&["insert", "remove", "contains", "broadcast"])
            || (has(&["add"]) && self.adds_elements())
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
        } else if !writes && self.results.contains(&Shape::Map) {
            Model::Bank
        } else {
            Model::Register
        }
    }

    /// True if `add` inserts into a set: reads return lists, or each argument is another one.
    fn adds_elements(&self) -> bool {
        let is_each_new = !self.added.is_empty() && !self.has_repeated_addition;
        self.first_result.map_or(is_each_new, Shape::is_list)
    }
}

/// True if the values are pairs of a key and a value, as in Jepsen's `independent`. A read can be
/// invoked without its key.
pub(super) fn is_keyed(pairs: &[Pair<'_>], remarks: &mut Remarks) -> bool {
    let mut keyed = 0;
    let mut keyed_reads = 0;
    let mut late = 0;
    let mut bare = 0;
    let mut has_compound_keys = false;
    for pair in pairs.iter().filter(|pair| pair.invocation.f != "transfer") {
        let event = pair.invocation;
        let is_key = |key: &Node| !matches!(key.edn, Edn::List(_) | Edn::Set(_) | Edn::Map(_));
        let has_key = |result: &Event<'_>| {
            result.shape == Shape::Pair && result.value().pair().is_some_and(|(key, _)| is_key(key))
        };
        let asked = (event.shape == Shape::Pair).then(|| event.value());
        match asked.as_ref().and_then(Node::pair) {
            _ if event.has_key() => return false,
            Some((key, value)) if event.f != "cas" || value.pair().is_some() => {
                keyed += 1;
                has_compound_keys |= !is_key(key);
                keyed_reads += usize::from(pair.is_read() && value.edn == Edn::Nil);
            }
            None if pair.is_read() && event.shape == Shape::Nil => match pair.success() {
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
