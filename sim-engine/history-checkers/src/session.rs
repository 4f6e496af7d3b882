//! Session guarantees of weakly consistent stores (Terry et al., "Session Guarantees for Weakly
//! Consistent Replicated Data", 1994).
//!
//! A history contains values but no versions. Each guarantee is therefore a constraint on the
//! version order of a key, and the guarantees are violated if the constraints have a cycle. A read
//! is only used if exactly one operation wrote its value; other reads count as ambiguous.

use std::collections::BTreeMap;

use crate::finding::Finding;
use crate::history::{
    Answer, Call, ClientHistory, ClientOperation, KeyId, Model, Value, ValueId, index, to_u32,
};
use crate::linearizability::{Unsupported, Verdict};
use crate::versions::{Constraint, Guarantee, cycle};

/// A check of session guarantees. Each key is checked separately.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, Guarantee, Model, Sessions};
/// use history_checkers::{ValueId, Verdict};
/// let mut history = ClientHistory::default();
/// let (x, two) = (history.key("x"), history.value(2));
/// history.push(1, x, Call::Write(two), (0, 1, Answer::Ok(ValueId::NIL)));
/// history.push(1, x, Call::Read, (2, 3, Answer::Ok(ValueId::NIL)));
/// let check = Sessions::new(&[Guarantee::ReadYourWrites], Model::Register, &history)?;
/// assert_eq!(check.verdict(), Verdict::Illegal);
/// assert_eq!(check.finding().expect("it is illegal").minimal, [0, 1]);
/// let check = Sessions::new(&[Guarantee::MonotonicReads], Model::Register, &history)?;
/// assert_eq!(check.verdict(), Verdict::Legal);
/// # Ok::<(), history_checkers::Unsupported>(())
/// ```
#[derive(Clone, Debug)]
pub struct Sessions {
    finding: Option<Finding>,
    ambiguous: usize,
}

impl Sessions {
    /// Checks a history. Fails if it has operations other than read, write and compare-and-set.
    pub fn new(
        guarantees: &[Guarantee],
        model: Model,
        history: &ClientHistory,
    ) -> Result<Self, Unsupported> {
        let is_served = |call: Call| {
            matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. }) && model.serves(call)
        };
        let mut all = history.operations.iter().enumerate();
        if let Some((operation, unsupported)) = all.find(|(_, op)| !is_served(op.call)) {
            let call = unsupported.call.name();
            return Err(Unsupported { operation, model, call, level: "session guarantees" });
        }
        let mut by_key: BTreeMap<KeyId, Vec<u32>> = BTreeMap::new();
        for (at, operation) in history.operations.iter().enumerate() {
            by_key.entry(operation.key).or_default().push(to_u32(at));
        }
        let mut sessions = Self { finding: None, ambiguous: 0 };
        for mut operations in by_key.into_values() {
            operations.sort_by_key(|at| history.operations[index(*at)].invoked);
            let key = KeyHistory::new(model, history, operations);
            sessions.ambiguous += key.ambiguous;
            if sessions.finding.is_none() {
                sessions.finding = key.finding(guarantees);
            }
        }
        Ok(sessions)
    }

    /// Undecided if there is no violation but some reads are ambiguous.
    pub const fn verdict(&self) -> Verdict {
        match (&self.finding, self.ambiguous) {
            (Some(_), _) => Verdict::Illegal,
            (None, 0) => Verdict::Legal,
            (None, _) => Verdict::Undecided,
        }
    }

    /// The number of reads whose value has several writers.
    pub const fn ambiguous(&self) -> usize {
        self.ambiguous
    }

    /// Why the history is illegal.
    pub const fn finding(&self) -> Option<&Finding> {
        self.finding.as_ref()
    }
}

/// The version that an operation observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Observed {
    /// The initial version.
    Start,
    /// The version of this write.
    Write(u32),
    /// A value with several writers.
    Ambiguous,
    /// A value that was never written.
    Unwritten,
}

struct KeyHistory<'h> {
    model: Model,
    history: &'h ClientHistory,
    operations: Vec<u32>,
    /// The operations that write each value, in the form of [`Model::normalized`].
    writers: BTreeMap<Value, Vec<u32>>,
    ambiguous: usize,
}

/// The previous operations of a client.
#[derive(Clone, Copy, Debug, Default)]
struct Session {
    /// The last read with its version; `None` for the initial one.
    read: Option<(u32, Option<u32>)>,
    wrote: Option<u32>,
}

impl<'h> KeyHistory<'h> {
    fn new(model: Model, history: &'h ClientHistory, operations: Vec<u32>) -> Self {
        let mut key = Self { model, history, operations, writers: BTreeMap::new(), ambiguous: 0 };
        for at in &key.operations {
            let operation = key.operation(*at);
            let has_effect = matches!(operation.answer, Answer::Ok(_) | Answer::Unknown);
            if has_effect && let Some(value) = written(operation.call) {
                key.writers.entry(model.normalized(history.value_of(value))).or_default().push(*at);
            }
        }
        let seen = key.operations.iter().filter_map(|at| key.observed(*at));
        key.ambiguous = seen.filter(|observed| *observed == Observed::Ambiguous).count();
        key
    }

    fn operation(&self, at: u32) -> ClientOperation {
        self.history.operations[index(at)]
    }

    /// The version observed by a read or a successful compare-and-set.
    fn observed(&self, at: u32) -> Option<Observed> {
        let operation = self.operation(at);
        let value = match (operation.call, operation.answer) {
            (Call::Read, Answer::Ok(value)) => value,
            (Call::Cas { from, .. }, Answer::Ok(_)) => from,
            (_, _) => return None,
        };
        let value = self.model.normalized(self.history.value_of(value));
        let is_start = match self.model {
            // Any balance can be the initial one.
            Model::Bank => true,
            Model::Store => value == Value::Nil,
            model => value == model.normalized(self.history.value_of(self.history.initial())),
        };
        let writers = self.writers.get(&value).map(Vec::as_slice).unwrap_or_default();
        Some(match (is_start, writers) {
            (true, []) => Observed::Start,
            (false, [one]) => Observed::Write(*one),
            (false, []) => Observed::Unwritten,
            (_, _) => Observed::Ambiguous,
        })
    }

    /// All constraints, including those without a guarantee: the initial version comes first, and a
    /// compare-and-set follows the version that it observed.
    fn constraints(&self) -> Vec<Constraint> {
        let mut constraints = Vec::new();
        let mut sessions: BTreeMap<u64, Session> = BTreeMap::new();
        for at in &self.operations {
            let operation = self.operation(*at);
            let session = sessions.entry(operation.process).or_default();
            let observed = match self.observed(*at) {
                Some(Observed::Start) => Some(None),
                Some(Observed::Write(write)) => Some(Some(write)),
                Some(Observed::Ambiguous | Observed::Unwritten) | None => None,
            };
            let mut constraint = |(from, to), by, operations: [u32; 2]| {
                if from != to {
                    constraints.push(Constraint { from, to, by, operations });
                }
            };
            if let Some(version) = observed {
                if let Some((read, before)) = session.read {
                    constraint((before, version), Some(Guarantee::MonotonicReads), [read, *at]);
                }
                if let Some(wrote) = session.wrote {
                    constraint(
                        (Some(wrote), version),
                        Some(Guarantee::ReadYourWrites),
                        [wrote, *at],
                    );
                }
            }
            let writes = written(operation.call).is_some();
            let has_effect = matches!(operation.answer, Answer::Ok(_) | Answer::Unknown);
            if writes && has_effect {
                constraint((None, Some(*at)), None, [*at, *at]);
                if let Some(version) = observed {
                    constraint((version, Some(*at)), None, [*at, *at]);
                }
                if let Some((read, version)) = session.read {
                    let by = Some(Guarantee::WritesFollowReads);
                    constraint((version, Some(*at)), by, [read, *at]);
                }
                if let Some(wrote) = session.wrote {
                    let by = Some(Guarantee::MonotonicWrites);
                    constraint((Some(wrote), Some(*at)), by, [wrote, *at]);
                }
            }
            if let Some(version) = observed {
                session.read = Some((*at, version));
            }
            // A write with unknown outcome can take effect at any time.
            if writes && matches!(operation.answer, Answer::Ok(_)) {
                session.wrote = Some(*at);
            }
        }
        constraints
    }

    fn finding(&self, guarantees: &[Guarantee]) -> Option<Finding> {
        let unwritten = |at: &&u32| self.observed(**at) == Some(Observed::Unwritten);
        if let Some(at) = self.operations.iter().find(unwritten) {
            let why = format!(
                "`{}` returns a value that was never written",
                self.history.describe(index(*at))
            );
            return Some(finding(vec![index(*at)], index(*at), why));
        }
        let constraints = self.constraints();
        let is_selected = |constraint: &&Constraint, by: &[Guarantee]| {
            constraint.by.is_none_or(|guarantee| by.contains(&guarantee))
        };
        // A violation of a single guarantee is more specific than one of several.
        let alone = guarantees.iter().map(std::slice::from_ref);
        alone.chain([guarantees]).find_map(|by| {
            let selected: Vec<Constraint> =
                constraints.iter().filter(|d| is_selected(d, by)).copied().collect();
            cycle(&selected).map(|cycle| self.explain_cycle(&cycle))
        })
    }

    /// Describes a cycle of constraints.
    fn explain_cycle(&self, cycle: &[Constraint]) -> Finding {
        let mut involved: Vec<u32> = Vec::new();
        for constraint in cycle {
            involved.extend(constraint.operations);
            involved.extend(constraint.from);
            involved.extend(constraint.to);
        }
        involved.sort_by_key(|at| (self.operation(*at).invoked, *at));
        involved.dedup();
        let ended = |at: &&u32| self.operation(**at).ended;
        let refused = involved.iter().max_by_key(ended).copied().unwrap_or(0);
        let words = |at: u32| format!("`{}`", self.history.describe(index(at)));
        let clauses: Vec<String> = cycle
            .iter()
            .filter_map(|constraint| {
                let name = constraint.by?.name();
                let [first, second] = constraint.operations;
                let process = self.history.process_name(self.operation(first).process);
                Some(format!("{} before {} by {process} ({name})", words(first), words(second)))
            })
            .collect();
        let why = format!("no version order allows {}", clauses.join(", and "));
        finding(involved.into_iter().map(index).collect(), index(refused), why)
    }
}

fn finding(minimal: Vec<usize>, refused: usize, why: String) -> Finding {
    let prefix = Vec::new();
    let state = String::new();
    let longest_prefix = 0;
    Finding { prefix, longest_prefix, refused, state, why, minimal, is_minimal: true }
}

/// The value that an operation writes.
const fn written(call: Call) -> Option<ValueId> {
    match call {
        Call::Write(value) | Call::Cas { to: value, .. } => Some(value),
        Call::Read
        | Call::Append(_)
        | Call::Add(_)
        | Call::Insert(_)
        | Call::Remove(_)
        | Call::Contains(_)
        | Call::Enqueue(_)
        | Call::Dequeue
        | Call::Acquire
        | Call::Release
        | Call::Transfer { .. } => None,
    }
}
