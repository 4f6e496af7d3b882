//! Convergence: after the last write of a key, all processes eventually read the same value, and
//! that value has not lost what was acknowledged.

use std::collections::{BTreeMap, BTreeSet};

use crate::finding::Finding;
use crate::history::{Answer, Call, ClientHistory, ClientOperation, KeyId, Model, Value, ValueId};
use crate::linearizability::Verdict;

/// A check of convergence. For each process it uses the last read that was invoked after the last
/// write of the key had ended. Keys with a write of unknown outcome are never quiescent; of a set,
/// only that element is left out.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, Convergence, ValueId, Verdict};
/// let mut history = ClientHistory::default();
/// let (x, two) = (history.key("x"), history.value(2));
/// history.push(1, x, Call::Write(two), (0, 1, Answer::Ok(ValueId::NIL)));
/// history.push(1, x, Call::Read, (2, 3, Answer::Ok(two)));
/// history.push(2, x, Call::Read, (2, 3, Answer::Ok(ValueId::NIL)));
/// assert_eq!(Convergence::new(&history).verdict(), Verdict::Illegal);
/// // Its last read returns the same value.
/// history.push(2, x, Call::Read, (8, 9, Answer::Ok(two)));
/// assert_eq!(Convergence::new(&history).verdict(), Verdict::Legal);
/// ```
#[derive(Clone, Debug)]
pub struct Convergence {
    finding: Option<Finding>,
    quiescent_keys: usize,
    unjudged_keys: usize,
}

/// The writes of one key, and its reads after the last of them.
#[derive(Clone, Debug, Default)]
struct KeyHistory {
    /// The end of the last write; `u64::MAX` if its outcome is unknown.
    since: u64,
    /// The writes that were acknowledged.
    writes: Vec<usize>,
    /// The elements of a set that a write of unknown outcome can change at any time.
    uncertain: BTreeSet<Value>,
    /// Whether it has a write that is acknowledged, or may have taken effect.
    is_written: bool,
    /// The last read of each process, with its value.
    reads: BTreeMap<u64, (usize, ValueId)>,
}

impl Convergence {
    /// Checks a history whose values are equal only if they are the same.
    pub fn new(history: &ClientHistory) -> Self {
        Self::check(None, history)
    }

    /// Checks a history with the values of a model. For the models of [`Self::judges_loss`], the
    /// value on which all agree must also have what was acknowledged.
    pub fn of(model: Model, history: &ClientHistory) -> Self {
        Self::check(Some(model), history)
    }

    /// True if the check notices an acknowledged write that all processes have lost.
    pub const fn judges_loss(model: Model) -> bool {
        !matches!(model, Model::Bank | Model::Store | Model::Queue | Model::Lock)
    }

    fn check(model: Option<Model>, history: &ClientHistory) -> Self {
        let mut quiescent = key_histories(model, history);
        let is_unjudged = |key: &&KeyHistory| key.is_written && key.reads.len() < 2;
        let unjudged_keys = quiescent.iter().filter(is_unjudged).count();
        quiescent.retain(|key| key.reads.len() > 1);
        let finding = quiescent.iter().find_map(|key| {
            let difference = key.find_difference(model.unwrap_or(Model::Register), history);
            let loss = difference.or_else(|| key.find_loss(model?, history));
            loss.or_else(|| key.find_invention(model?, history))
        });
        Self { finding, quiescent_keys: quiescent.len(), unjudged_keys }
    }

    /// Undecided if no key was read by two processes after its last write.
    pub const fn verdict(&self) -> Verdict {
        match (&self.finding, self.quiescent_keys) {
            (Some(_), _) => Verdict::Illegal,
            (None, 0) => Verdict::Undecided,
            (None, _) => Verdict::Legal,
        }
    }

    /// The number of keys that at least two processes read after the last write.
    pub const fn quiescent_keys(&self) -> usize {
        self.quiescent_keys
    }

    /// The number of written keys that fewer than two processes read after the last write.
    pub const fn unjudged_keys(&self) -> usize {
        self.unjudged_keys
    }

    /// Why the history is illegal: two reads that differ, or one that lacks a write.
    pub const fn finding(&self) -> Option<&Finding> {
        self.finding.as_ref()
    }
}

fn key_histories(model: Option<Model>, history: &ClientHistory) -> Vec<KeyHistory> {
    let mut keys: BTreeMap<KeyId, KeyHistory> = BTreeMap::new();
    for (at, operation) in history.operations.iter().enumerate() {
        let is_unknown = operation.answer == Answer::Unknown;
        if operation.call.only_looks() || !(is_unknown || is_acknowledged(operation)) {
            continue;
        }
        let own = keys.entry(operation.key).or_default();
        own.is_written = true;
        if !is_unknown {
            own.writes.push(at);
        } else if model == Some(Model::Set) {
            own.uncertain.insert(argument(history, operation).clone());
            continue;
        }
        let ended = if is_unknown { u64::MAX } else { operation.ended };
        for key in [operation.key, KeyId::ALL].into_iter().chain(operation.call.target()) {
            let key = keys.entry(key).or_default();
            key.since = key.since.max(ended);
        }
    }
    let mut order: Vec<usize> = (0..history.operations.len()).collect();
    order.sort_by_key(|at| history.operations[*at].invoked);
    for at in order {
        let operation = &history.operations[at];
        let key = keys.entry(operation.key).or_default();
        if let (Call::Read, Answer::Ok(value)) = (operation.call, operation.answer)
            && operation.invoked > key.since
        {
            key.reads.insert(operation.process, (at, value));
        }
    }
    keys.into_values().collect()
}

const fn is_acknowledged(operation: &ClientOperation) -> bool {
    matches!(operation.answer, Answer::Ok(_))
}

/// The value that an operation writes, appends, inserts or removes.
fn argument<'h>(history: &'h ClientHistory, operation: &ClientOperation) -> &'h Value {
    match operation.call {
        Call::Cas { to, .. } => history.value_of(to),
        call => history.value_of(call.values()[0]),
    }
}

fn text(value: &Value) -> &str {
    if let Value::Text(text) = value { text } else { "" }
}

fn elements(value: &Value) -> &[Value] {
    if let Value::List(elements) = value { elements } else { &[] }
}

impl KeyHistory {
    fn find_difference(&self, model: Model, history: &ClientHistory) -> Option<Finding> {
        let state = |result: ValueId| {
            let mut result = history.value_of(result).clone();
            if let Value::List(elements) = &mut result {
                elements.retain(|element| !self.uncertain.contains(element));
            }
            model.normalized(&result)
        };
        let mut reads = self.reads.values();
        let (first, value) = *reads.next()?;
        let agreed = state(value);
        let (other, _) = *reads.find(|(_, other)| *other != value && state(*other) != agreed)?;
        let why =
            format!("`{}` differs from `{}`", history.describe(other), history.describe(first));
        Some(finding(vec![first, other], &why))
    }

    /// Finds what the agreed value lacks of the acknowledged writes.
    fn find_loss(&self, model: Model, history: &ClientHistory) -> Option<Finding> {
        let (read, result) = *self.reads.values().next()?;
        let result = history.value_of(result);
        let initial = history.value_of(history.initial());
        let writes = || self.writes.iter().map(|at| (*at, &history.operations[*at]));
        let argument = |write| argument(history, write);
        let is_replaced =
            writes().any(|(_, it)| matches!(it.call, Call::Write(_) | Call::Cas { .. }));
        let (lost, _) = match model {
            Model::Log => {
                let mut left: BTreeMap<&Value, usize> = BTreeMap::new();
                for element in elements(result) {
                    *left.entry(element).or_default() += 1;
                }
                let mut takes = |element| {
                    left.get_mut(element).and_then(|count| {
                        *count = count.checked_sub(1)?;
                        Some(())
                    })
                };
                writes().find(|(_, write)| takes(argument(write)).is_none())?
            }
            Model::Set => {
                // Which of an insertion and a removal wins is up to the system.
                let removals = writes().filter(|(_, it)| matches!(it.call, Call::Remove(_)));
                let mut excused: BTreeSet<&Value> = removals.map(|(_, it)| argument(it)).collect();
                excused.extend(elements(result).iter().chain(&self.uncertain));
                writes().find(|(_, write)| !excused.contains(argument(write)))?
            }
            Model::Counter => {
                let amount = |call| if let Call::Add(amount) = call { amount } else { 0 };
                let amounts = writes().map(|(_, write)| amount(write.call));
                let sum = amounts.fold(initial.as_int().unwrap_or(0), i64::wrapping_add);
                let why = format!("all read {result}, but the acknowledged additions give {sum}");
                return (result.as_int().unwrap_or(0) != sum).then(|| finding(vec![read], &why));
            }
            Model::Kv if !is_replaced => {
                let absent = writes().find(|(_, it)| !text(result).contains(text(argument(it))));
                // One text can be a part of another, so the length counts, too.
                let appended: usize = writes().map(|(_, it)| text(argument(it)).len()).sum();
                if absent.is_none() && text(result).len() < appended {
                    let why = format!("all read {result}, which is too short for the appends");
                    return Some(finding(vec![read], &why));
                }
                absent?
            }
            Model::Register | Model::CasRegister | Model::Kv => {
                // Any write can win, but one has to. Appends can follow it.
                let state = model.normalized(result);
                let explains = |write: &Value| match (model, write, result) {
                    (Model::Kv, Value::Text(start), Value::Text(text)) => text.starts_with(start),
                    (Model::Kv, Value::Nil, _) => true,
                    (_, _, _) => model.normalized(write) == state,
                };
                let mut replacing = writes().filter(|(_, it)| !matches!(it.call, Call::Append(_)));
                if replacing.clone().any(|(_, write)| explains(argument(write))) {
                    return None;
                }
                replacing.next_back()?
            }
            Model::Bank | Model::Store | Model::Queue | Model::Lock => return None,
        };
        let why = format!("all processes have lost `{}`", history.describe(lost));
        Some(finding(vec![lost, read], &why))
    }

    /// Finds an element of the agreed value that no operation has added.
    fn find_invention(&self, model: Model, history: &ClientHistory) -> Option<Finding> {
        if !matches!(model, Model::Set | Model::Log) {
            return None;
        }
        let (read, result) = *self.reads.values().next()?;
        let added = self.writes.iter().map(|at| argument(history, &history.operations[*at]));
        let initial = elements(history.value_of(history.initial()));
        let known: BTreeSet<&Value> = added.chain(&self.uncertain).chain(initial).collect();
        let invented = elements(history.value_of(result)).iter().find(|it| !known.contains(it))?;
        Some(finding(vec![read], &format!("all read {invented}, which no operation has added")))
    }
}

/// The last of the operations is the refused one.
fn finding(minimal: Vec<usize>, why: &str) -> Finding {
    Finding {
        prefix: Vec::new(),
        longest_prefix: 0,
        refused: minimal[minimal.len() - 1],
        state: String::new(),
        why: format!("after the last write, {why}"),
        minimal,
        is_minimal: true,
    }
}
