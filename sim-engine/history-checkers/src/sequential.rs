//! Sequential consistency: one order of all operations that preserves the program order of each
//! process (Lamport, "How to Make a Multiprocessor Computer That Correctly Executes Multiprocess
//! Programs", 1979). Real time does not matter: a process may read stale values.

use crate::finding::Finding;
use crate::history::{ClientHistory, Model, index, to_u32};
use crate::linearizability::{Linearizability, Unsupported, Verdict};
use crate::search::{Budget, Minimizer, ProgramOrderSearch, Progress, Rule, partition_of};

/// A check in progress.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, Model, Sequential};
/// use history_checkers::{ValueId, Verdict};
/// let mut history = ClientHistory::default();
/// let (x, two) = (history.key("x"), history.value(2));
/// history.push(1, x, Call::Write(two), (0, 1, Answer::Ok(ValueId::NIL)));
/// // A stale read is allowed in another process.
/// history.push(2, x, Call::Read, (2, 3, Answer::Ok(ValueId::NIL)));
/// let mut check = Sequential::new(Model::Register, &history)?;
/// assert_eq!(check.advance(1_000), Verdict::Legal);
/// assert_eq!(check.order(), [1, 0]);
/// # Ok::<(), history_checkers::Unsupported>(())
/// ```
#[derive(Debug)]
pub struct Sequential<'h> {
    model: Model,
    history: &'h ClientHistory,
    partition_of: Vec<Option<u32>>,
    /// Each linearizable history is sequentially consistent, and this check is faster.
    strict: Linearizability<'h>,
    strict_steps: u64,
    search: ProgramOrderSearch,
    is_illegal: bool,
    order: Option<Vec<usize>>,
}

/// The step limit of the linearizability check: a constant plus some for each operation.
const STRICT_STEPS: u64 = 50_000;
const STRICT_STEPS_EACH: u64 = 4;

impl<'h> Sequential<'h> {
    /// Creates a check. Fails if the model does not support an operation.
    pub fn new(model: Model, history: &'h ClientHistory) -> Result<Self, Unsupported> {
        let strict = Linearizability::new(model, history)?;
        let partition_of = partition_of(history);
        let all: Vec<u32> = (0..to_u32(history.operations.len())).collect();
        let search = ProgramOrderSearch::new(model, history, &partition_of, &all);
        let strict_steps = STRICT_STEPS + STRICT_STEPS_EACH * u64::from(to_u32(all.len()));
        let is_illegal = false;
        let order = None;
        Ok(Self { model, history, partition_of, strict, strict_steps, search, is_illegal, order })
    }

    /// Continues the search for at most `steps` steps.
    pub fn advance(&mut self, steps: u64) -> Verdict {
        if self.order.is_some() {
            return Verdict::Legal;
        }
        let mut left = steps;
        if self.strict_steps > 0 {
            let turn = self.strict_steps.min(left / 2);
            self.strict_steps -= turn;
            left -= turn;
            let verdict = self.strict.advance(turn);
            if verdict == Verdict::Legal {
                let order = self.strict.order();
                if keeps_processes(self.history, &order) {
                    self.order = Some(order);
                    return Verdict::Legal;
                }
            }
            if verdict != Verdict::Undecided {
                self.strict_steps = 0;
            }
        }
        match self.search.advance(&mut left) {
            Progress::Legal => {
                self.order = Some(self.longest());
                Verdict::Legal
            }
            Progress::Illegal => {
                self.is_illegal = true;
                Verdict::Illegal
            }
            Progress::Undecided => Verdict::Undecided,
        }
    }

    /// True if more steps can change the verdict.
    pub(crate) fn can_continue(&self) -> bool {
        self.order.is_none() && !self.is_illegal && !self.search.is_out_of_memory()
    }

    fn longest(&self) -> Vec<usize> {
        self.search.longest().order.iter().map(|at| index(*at)).collect()
    }

    /// The approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.strict.bytes() + self.search.bytes()
    }

    /// An order that explains all responses, or the longest one found.
    pub fn order(&self) -> Vec<usize> {
        self.order.clone().unwrap_or_else(|| self.longest())
    }

    /// Explains why a history is illegal, within about `steps` more steps.
    pub fn finding(&self, steps: u64) -> Option<Finding> {
        self.explain(&mut Budget::new(steps, &mut || true))
    }

    pub(crate) fn explain(&self, budget: &mut Budget<'_>) -> Option<Finding> {
        if !self.is_illegal {
            return None;
        }
        let (refused, state) = self.search.refused(self.history)?;
        let all: Vec<u32> = (0..to_u32(self.history.operations.len())).collect();
        let candidates =
            all.into_iter().filter(|at| self.partition_of[index(*at)].is_some()).collect();
        let subject = (self.model, self.history);
        let rule = Rule::Program(&self.partition_of);
        let mut minimizer = Minimizer::new(subject, rule, (candidates, refused), budget);
        let is_minimal = minimizer.minimize();
        let why = format!(
            "no order that preserves program order explains `{}` in state {state}",
            self.history.describe(index(refused))
        );
        Some(Finding {
            prefix: self.longest(),
            longest_prefix: self.search.longest().answers,
            refused: index(refused),
            state,
            why,
            minimal: minimizer.kept().iter().map(|at| index(*at)).collect(),
            is_minimal,
        })
    }
}

/// True if an order preserves the program order of each process, even for concurrent operations.
fn keeps_processes(history: &ClientHistory, order: &[usize]) -> bool {
    let mut last = std::collections::BTreeMap::new();
    order.iter().all(|at| {
        let operation = &history.operations[*at];
        let now = (operation.invoked, *at);
        let before = last.insert(operation.process, now);
        // An operation with unknown outcome can take effect late.
        before.is_none_or(|before| before < now || crate::search::is_open(operation))
    })
}
