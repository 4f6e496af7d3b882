//! Linearizability: each operation takes effect atomically at its linearization point, between its
//! invocation and its response.

use std::fmt;

use crate::finding::{Finding, explain};
use crate::history::{ClientHistory, Model, index};
use crate::search::{Budget, LongestPrefix, Progress, Search, partitions};

/// The result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verdict {
    /// An order explains all responses.
    Legal,
    /// No order explains all responses.
    Illegal,
    /// The budget was exhausted first.
    Undecided,
}

impl Verdict {
    /// The word used in reports: `legal`.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Legal => "legal",
            Self::Illegal => "illegal",
            Self::Undecided => "undecided",
        }
    }
}

const LINEARIZABLE: &str = "linearizable";

/// An operation that the model or consistency level does not support.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsupported {
    /// Its index in the history.
    pub operation: usize,
    /// The model.
    pub model: Model,
    /// The name of the operation.
    pub call: &'static str,
    /// The consistency level.
    pub level: &'static str,
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.level == LINEARIZABLE {
            return write!(f, "the model `{}` has no operation `{}`", self.model.name(), self.call);
        }
        write!(f, "`{}` is not supported for {}", self.call, self.level)
    }
}

impl std::error::Error for Unsupported {}

/// A check in progress. It uses no clock: the caller limits the number of steps of each call.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, Linearizability, Model};
/// use history_checkers::{ValueId, Verdict};
/// let mut history = ClientHistory::default();
/// let (x, two) = (history.key("x"), history.value(2));
/// history.push(1, x, Call::Write(two), (0, 1, Answer::Ok(ValueId::NIL)));
/// // It begins after the write has ended but returns the old value.
/// history.push(2, x, Call::Read, (2, 3, Answer::Ok(ValueId::NIL)));
/// let mut check = Linearizability::new(Model::Register, &history)?;
/// assert_eq!(check.advance(1_000), Verdict::Illegal);
/// let finding = check.finding(100_000).expect("it is illegal");
/// assert_eq!((finding.refused, finding.minimal.as_slice()), (1, &[0, 1][..]));
/// # Ok::<(), history_checkers::Unsupported>(())
/// ```
#[derive(Debug)]
pub struct Linearizability<'h> {
    model: Model,
    history: &'h ClientHistory,
    partitions: Vec<Partition>,
    /// The undecided partitions of this round; the next one is the last.
    this_round: Vec<usize>,
    /// The undecided partitions that had their turn in this round.
    next_round: Vec<usize>,
    /// The steps per turn in this round.
    turn: u64,
    /// The steps that the next partition has used of its turn.
    turn_used: u64,
    illegal: Option<usize>,
    /// True if a partition exceeded the memory limit.
    is_out_of_memory: bool,
    /// The memory use of all searches in bytes.
    bytes: usize,
}

#[derive(Debug)]
struct Partition {
    operations: Vec<u32>,
    state: PartitionState,
    /// The memory use of its search in bytes.
    bytes: usize,
}

#[derive(Debug)]
enum PartitionState {
    New,
    Searching(Box<Search>),
    Legal(LongestPrefix),
    Illegal(LongestPrefix),
    /// The search exceeded the memory limit.
    OutOfMemory,
}

/// The memory limit of all partitions together, in bytes.
const BYTES_MAX: usize = 1 << 30;

/// The steps per turn in the first round. They double in each round, so that an illegal partition
/// is found before the search of large legal ones ends.
const FIRST_TURN: u64 = 512;

impl<'h> Linearizability<'h> {
    /// Creates a check. Fails if the model does not support an operation.
    pub fn new(model: Model, history: &'h ClientHistory) -> Result<Self, Unsupported> {
        let mut all = history.operations.iter().enumerate();
        if let Some((operation, unsupported)) = all.find(|(_, op)| !model.serves(op.call)) {
            return Err(Unsupported {
                operation,
                model,
                call: unsupported.call.name(),
                level: LINEARIZABLE,
            });
        }
        let partition = |operations| Partition { operations, state: PartitionState::New, bytes: 0 };
        let partitions: Vec<Partition> = partitions(history).into_iter().map(partition).collect();
        let this_round = (0..partitions.len()).rev().collect();
        let next_round = Vec::new();
        let turn = FIRST_TURN;
        let illegal = None;
        let is_out_of_memory = false;
        let bytes = 0;
        Ok(Self {
            model,
            history,
            partitions,
            this_round,
            next_round,
            turn,
            turn_used: 0,
            illegal,
            is_out_of_memory,
            bytes,
        })
    }

    /// Continues the search for at most `steps` steps. The partitions take turns, because one
    /// illegal partition decides the verdict.
    pub fn advance(&mut self, steps: u64) -> Verdict {
        let mut left = steps;
        while self.illegal.is_none() {
            let Some(partition) = self.this_round.pop() else {
                if self.next_round.is_empty() {
                    let is_open = self.is_out_of_memory;
                    return if is_open { Verdict::Undecided } else { Verdict::Legal };
                }
                std::mem::swap(&mut self.this_round, &mut self.next_round);
                self.this_round.reverse();
                self.turn = self.turn.saturating_mul(2);
                continue;
            };
            let used = std::mem::take(&mut self.turn_used);
            let granted = (self.turn - used).min(left);
            let mut turn = granted;
            left -= turn;
            match self.take_turn(partition, &mut turn) {
                Progress::Legal => {}
                Progress::Illegal => self.illegal = Some(partition),
                Progress::Undecided
                    if matches!(self.partitions[partition].state, PartitionState::OutOfMemory) =>
                {
                    self.is_out_of_memory = true;
                }
                Progress::Undecided if left == 0 => {
                    // A turn can span many calls, but it must end.
                    if used + granted < self.turn {
                        self.turn_used = used + granted;
                        self.this_round.push(partition);
                    } else {
                        self.next_round.push(partition);
                    }
                    return Verdict::Undecided;
                }
                Progress::Undecided => self.next_round.push(partition),
            }
            left += turn;
        }
        Verdict::Illegal
    }

    fn take_turn(&mut self, partition: usize, steps: &mut u64) -> Progress {
        let Partition { operations, state, bytes } = &mut self.partitions[partition];
        if let PartitionState::New = state {
            let all: Vec<_> =
                operations.iter().map(|at| self.history.operations[index(*at)]).collect();
            let search = Search::new(self.model, self.history, &all, operations);
            *state = PartitionState::Searching(Box::new(search));
        }
        let PartitionState::Searching(search) = state else { return Progress::Undecided };
        let progress = search.advance(steps);
        let next = match progress {
            Progress::Legal => Some(PartitionState::Legal(search.longest())),
            Progress::Illegal => Some(PartitionState::Illegal(search.longest())),
            Progress::Undecided => search.is_out_of_memory().then_some(PartitionState::OutOfMemory),
        };
        let used = if next.is_none() { search.bytes() } else { 0 };
        *state = next.unwrap_or_else(|| std::mem::replace(state, PartitionState::OutOfMemory));
        self.bytes = self.bytes + used - std::mem::replace(bytes, used);
        if self.bytes > BYTES_MAX {
            self.free_memory();
        }
        progress
    }

    /// Clears the memo of the largest search; ends that search if this is not enough.
    fn free_memory(&mut self) {
        let Some(largest) = self.partitions.iter_mut().max_by_key(|partition| partition.bytes)
        else {
            return;
        };
        self.bytes -= std::mem::take(&mut largest.bytes);
        if let PartitionState::Searching(search) = &mut largest.state {
            search.clear();
            largest.bytes = search.bytes();
        }
        if self.bytes + largest.bytes > BYTES_MAX {
            (largest.state, largest.bytes) = (PartitionState::OutOfMemory, 0);
        }
        self.bytes += largest.bytes;
    }

    /// True if more steps can change the verdict.
    pub(crate) const fn can_continue(&self) -> bool {
        self.illegal.is_none() && !(self.this_round.is_empty() && self.next_round.is_empty())
    }

    /// The number of independent partitions.
    pub fn partitions(&self) -> usize {
        self.partitions.len()
    }

    /// The approximate memory use in bytes.
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The operations in the order of their linearization points, as indices into the history.
    /// Contains only the decided partitions.
    pub fn order(&self) -> Vec<usize> {
        let mut points = Vec::new();
        for (at, partition) in self.partitions.iter().enumerate() {
            let (PartitionState::Legal(found) | PartitionState::Illegal(found)) = &partition.state
            else {
                continue;
            };
            // The earliest possible linearization point: after the invocation and the previous
            // operation.
            let mut point = 0;
            for (n, operation) in found.order.iter().enumerate() {
                point = self.history.operations[index(*operation)].invoked.max(point);
                points.push((point, at, n, index(*operation)));
            }
        }
        points.sort_unstable();
        points.into_iter().map(|(.., operation)| operation).collect()
    }

    /// Explains why a history is illegal, within about `steps` more steps.
    pub fn finding(&self, steps: u64) -> Option<Finding> {
        self.explain(&mut Budget::new(steps, &mut || true))
    }

    pub(crate) fn explain(&self, budget: &mut Budget<'_>) -> Option<Finding> {
        let partition = &self.partitions[self.illegal?];
        let PartitionState::Illegal(longest) = &partition.state else { return None };
        explain(self.model, self.history, (&partition.operations, longest), budget)
    }
}

/// Checks whether a history is linearizable, within a budget of steps.
pub fn linearizable(
    model: Model,
    history: &ClientHistory,
    steps: u64,
) -> Result<Verdict, Unsupported> {
    Ok(Linearizability::new(model, history)?.advance(steps))
}
