//! The search for a linearization of one partition: the depth-first search of Wing and Gong over a
//! linked list of pending operations, with Lowe's memo of configurations ("Testing for
//! linearizability", 2016), and these reductions:
//!
//! - A read is linearized as soon as the state allows its response.
//! - The operation with the next response is tried first.
//! - Of equivalent operations, the one with the earliest response is linearized first. Open
//!   operations come last, and only if they change the state.
//! - An operation that overwrites the state can be *hidden*: linearized immediately before another
//!   overwrite, so that only reads linearized between the two observe it.
//! - A configuration is redundant if the memo has one with the same state and a subset of its
//!   pending reads and used operations.
//!
//! Hidden operations make each step slower, so they are considered only if the search takes long
//! and the responses do not determine the verdict ([`decide`]). The hidden choice is tried first:
//! an unread configuration skips choices that it covers.

mod choices;
mod clusters;
mod contradiction;
mod frames;
mod lookahead;
mod memo;
mod memory;
mod minimal;
mod partition;
mod pending;
mod program_order;
mod shortcut;
mod spending;

pub(crate) use frames::LongestPrefix;
pub(crate) use minimal::{Minimizer, Rule};
pub(crate) use partition::partitions;
pub(crate) use program_order::{ProgramOrderSearch, partition_of};
pub(crate) use spending::Budget;

use crate::history::{Answer, ClientHistory, ClientOperation, Model, index, to_u32};
use crate::machines::{Effect, Machine, State, machine};
use choices::{Choice, Context};
use frames::{Before, Frame, Linearized, Phase, Unread};
use memo::Memo;
use pending::Pending;
use shortcut::decide;
use spending::Spending;

/// The state of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// A linearization exists.
    Legal,
    /// No linearization exists.
    Illegal,
    /// The steps were exhausted.
    Undecided,
}

/// A resumable search for a linearization of one partition.
#[derive(Debug)]
pub(crate) struct Search {
    machine: Box<dyn Machine>,
    pending: Pending,
    memo: Memo,
    frames: Vec<Frame>,
    /// The choices of all frames.
    choices: Vec<Choice>,
    /// The linearized operations in order.
    linearized: Vec<Linearized>,
    /// The position of the last visible overwrite in `linearized`.
    overwritten_at: u32,
    longest: LongestPrefix,
    /// Slots of pending reads, then of operations that cannot be hidden.
    waiting: Vec<u64>,
    configuration: Vec<u64>,
    /// The number of visited configurations, including those after backtracking.
    spent: u64,
    /// The work, except that of the memo and the machine.
    work: u64,
    spending: Spending,
    /// True if hidden operations are considered.
    tracks_hidden: bool,
    /// The verdict of the shortcut.
    decided: Option<Progress>,
}

/// The shortcut is tried after this many steps plus one per operation. Most searches end earlier.
const SHORTCUT_DELAY: u64 = 256;
/// The work of the shortcut per operation.
const SHORTCUT_WORK: u64 = 64;

impl Search {
    /// `operations` is sorted by invocation; `sources` has their indices in the history.
    pub(crate) fn new(
        model: Model,
        history: &ClientHistory,
        operations: &[ClientOperation],
        sources: &[u32],
    ) -> Self {
        let mut pending = Pending::new(operations, sources);
        let machine = machine(model, history, &pending.operations);
        pending.classify(&*machine, false);
        let mut search = Self {
            machine,
            pending,
            memo: Memo::new(0, 0),
            frames: Vec::new(),
            choices: Vec::new(),
            linearized: Vec::new(),
            overwritten_at: 0,
            longest: LongestPrefix::default(),
            waiting: Vec::new(),
            configuration: Vec::new(),
            spent: 0,
            work: 0,
            spending: Spending::default(),
            tracks_hidden: false,
            decided: None,
        };
        search.begin();
        search
    }

    /// Enters the initial configuration with an empty memo.
    fn begin(&mut self) {
        let slots = self.pending.changed.len();
        let used = self.pending.used.len();
        self.waiting = vec![0; if self.tracks_hidden { 2 * slots } else { slots }];
        let counts = usize::from(self.counts_open());
        self.work += self.memo.work();
        self.memo = Memo::new(1 + slots + counts, self.waiting.len() + used + counts);
        let first = self.machine.initial();
        let before = self.before();
        self.enter(first, before, Unread::Never);
    }

    /// Restarts the search and considers hidden operations.
    fn restart_with_hidden(&mut self) {
        while self.backtrack() {}
        self.pending.classify(&*self.machine, true);
        self.tracks_hidden = true;
        self.begin();
    }

    /// True if open operations can be hidden.
    fn counts_open(&self) -> bool {
        self.tracks_hidden && !self.pending.used.is_empty()
    }

    /// Runs for up to `steps` steps and subtracts the steps that it used.
    pub(crate) fn advance(&mut self, steps: &mut u64) -> Progress {
        while self.pay(steps) {
            self.spent += 1;
            let operations = u64::from(to_u32(self.pending.operations.len()));
            if self.spent == SHORTCUT_DELAY + operations {
                self.work += SHORTCUT_WORK * operations;
                self.decided = self.decide_without_search();
                if self.decided.is_none() {
                    self.restart_with_hidden();
                }
            }
            if let Some(progress) = self.decided {
                return progress;
            }
            if self.pending.is_done() {
                return Progress::Legal;
            }
            match self.next_choice() {
                Some(choice) => {
                    let before = self.before();
                    let unread = self.unread(choice);
                    self.linearize(choice);
                    self.enter(choice.state, before, unread);
                }
                None if self.backtrack() => {}
                None => return Progress::Illegal,
            }
        }
        if self.pending.is_done() { Progress::Legal } else { Progress::Undecided }
    }

    /// Returns the verdict without a search, if the responses determine it.
    pub(crate) fn decide_without_search(&mut self) -> Option<Progress> {
        let (progress, longest) = decide(&mut *self.machine, &self.pending)?;
        if progress == Progress::Legal {
            self.longest = longest;
        }
        Some(progress)
    }

    fn before(&self) -> Before {
        Before {
            linearized: to_u32(self.linearized.len()),
            choices: to_u32(self.choices.len()),
            frontier: self.pending.frontier,
            overwritten_at: self.overwritten_at,
            hide_limit: self.pending.hide_limit,
        }
    }

    /// Enters a configuration; leaves it at once if it is redundant or a dead end.
    fn enter(&mut self, state: State, before: Before, unread: Unread) {
        let latest = self.linearize_reads(state);
        let is_unread = match unread {
            Unread::Never => false,
            Unread::UntilRead => latest.is_none(),
            Unread::UntilVisibleRead { .. } if self.pending.frontier == before.frontier => true,
            Unread::UntilVisibleRead { can_hide } => {
                can_hide && latest.is_none_or(|invoked| invoked < before.hide_limit)
            }
        };
        self.frames.push(Frame { state, before, phase: Phase::Next, is_unread, at: 0 });
        if self.pending.is_done() {
            return;
        }
        let is_dead_end = is_unread && !self.pending.can_hide_next() && {
            self.list();
            before.choices == to_u32(self.choices.len())
        };
        if is_dead_end || !self.can_reach_next_read(state) || !self.is_new(state) {
            self.backtrack();
        }
    }

    /// How long the state after this choice counts as unread.
    fn unread(&self, choice: Choice) -> Unread {
        let Choice { operation, is_hidden, .. } = choice;
        let was_unread = self.frames.last().is_some_and(|frame| frame.is_unread);
        let can_hide = self.pending.can_hide(operation);
        match self.pending.effect(operation) {
            _ if is_hidden => {
                if was_unread {
                    Unread::UntilRead
                } else {
                    Unread::Never
                }
            }
            Effect::Overwrites if operation == self.pending.frontier && !can_hide => Unread::Never,
            Effect::Overwrites => Unread::UntilVisibleRead { can_hide },
            Effect::ReadOnly | Effect::Modifies if operation < self.pending.answered => {
                Unread::Never
            }
            Effect::ReadOnly | Effect::Modifies => Unread::UntilRead,
        }
    }

    /// Linearizes all reads that the state allows. Returns the invocation of the last one.
    fn linearize_reads(&mut self, state: State) -> Option<u64> {
        let mut latest = None;
        self.waiting.fill(0);
        let (reads, visible) = self.waiting.split_at_mut(self.pending.changed.len());
        let mut at = self.pending.first();
        while self.pending.can_linearize(at) {
            self.work += 1;
            let after = self.pending.after(at);
            let (word, bit) = self.pending.bit(at);
            match self.pending.effect(at) {
                Effect::ReadOnly if self.machine.step(state, index(at)) == Some(state) => {
                    latest = Some(self.pending.operations[index(at)].invoked);
                    self.pending.linearize(at, true);
                    self.linearized.push(Linearized { operation: at, hidden_before: None });
                }
                Effect::ReadOnly => reads[word] |= bit,
                Effect::Overwrites | Effect::Modifies => {}
            }
            if self.tracks_hidden && !self.pending.is_within_hide_limit(at) {
                visible[word] |= bit;
            }
            at = after;
        }
        latest
    }

    fn can_reach_next_read(&self, state: State) -> bool {
        let next_read = self.pending.next_read();
        next_read.is_none_or(|next_read| self.machine.can_reach(state, index(next_read)))
    }

    fn is_new(&mut self, state: State) -> bool {
        // One bit for each open operation that cannot be hidden, or their number if it exceeds 63.
        let open = self.counts_open().then(|| self.pending.visible_open());
        let ones = open.map(|open| if open < 64 { ((1 << open) - 1, 0) } else { (0, open) });
        let Self { configuration, pending, waiting, .. } = self;
        configuration.clear();
        configuration.push((u64::from(pending.frontier) << 32) | u64::from(state));
        configuration.extend(ones.map(|(_, many)| many));
        configuration.extend_from_slice(&pending.changed);
        for (reads, overwritten) in waiting.iter_mut().zip(&pending.overwritten) {
            *reads |= overwritten;
        }
        configuration.extend_from_slice(waiting);
        configuration.extend_from_slice(&pending.used);
        configuration.extend(ones.map(|(few, _)| few));
        self.memo.insert(configuration)
    }

    /// The next choice of the last frame.
    fn next_choice(&mut self) -> Option<Choice> {
        loop {
            let frame = self.frames.last_mut()?;
            match frame.phase {
                Phase::Next => {
                    frame.phase = Phase::Others;
                    let operation = self.pending.frontier;
                    // Hidden first; see the module documentation.
                    if self.pending.can_hide_next() {
                        return Some(Choice { operation, state: frame.state, is_hidden: true });
                    }
                    if let Some(state) = self.machine.step(frame.state, index(operation)) {
                        return Some(Choice { operation, state, is_hidden: false });
                    }
                }
                Phase::Others => self.list(),
                Phase::Listed => {
                    let choice = self.choices.get(index(frame.at)).copied()?;
                    frame.at += 1;
                    if self.tracks_hidden {
                        return Some(choice);
                    }
                    match self.machine.step(frame.state, index(choice.operation)) {
                        // An open operation without effect is not needed here.
                        Some(state)
                            if choice.operation < self.pending.answered || state != frame.state =>
                        {
                            return Some(Choice { state, ..choice });
                        }
                        Some(_) | None => {}
                    }
                }
            }
        }
    }

    /// Lists the choices of the last frame.
    fn list(&mut self) {
        let Some(frame) = self.frames.last_mut() else { return };
        let was_tried = frame.phase == Phase::Others && !self.pending.can_hide_next();
        (frame.phase, frame.at) = (Phase::Listed, to_u32(self.choices.len()));
        let Frame { state, is_unread, .. } = *frame;
        let context = Context { state, is_unread, was_tried, with_steps: self.tracks_hidden };
        self.work += choices::list(&self.pending, &mut *self.machine, context, &mut self.choices);
    }

    fn linearize(&mut self, choice: Choice) {
        let Choice { operation, is_hidden, .. } = choice;
        if !is_hidden && self.pending.effect(operation) == Effect::Overwrites {
            self.overwritten_at = to_u32(self.linearized.len());
        }
        self.pending.linearize(operation, !is_hidden);
        let hidden_before = is_hidden.then_some(self.overwritten_at);
        self.linearized.push(Linearized { operation, hidden_before });
        if !is_hidden {
            return;
        }
        // Reads that the hidden state allows can be hidden with it.
        let Some(hidden_state) = self.machine.step(choice.state, index(operation)) else { return };
        let mut at = self.pending.first();
        while self.pending.can_linearize(at) && self.pending.is_within_hide_limit(at) {
            self.work += 1;
            let after = self.pending.after(at);
            let is_read = self.pending.effect(at) == Effect::ReadOnly;
            if is_read && self.machine.step(hidden_state, index(at)) == Some(hidden_state) {
                self.pending.linearize(at, false);
                self.linearized.push(Linearized { operation: at, hidden_before });
            }
            at = after;
        }
    }

    /// Returns to the previous configuration; false if there is none.
    fn backtrack(&mut self) -> bool {
        let Some(Frame { state, before, .. }) = self.frames.pop() else { return false };
        if self.pending.frontier > self.longest.answers || self.longest.order.is_empty() {
            self.longest = self.current(state);
            self.work += u64::from(to_u32(self.linearized.len()));
        }
        while to_u32(self.linearized.len()) > before.linearized {
            if let Some(linearized) = self.linearized.pop() {
                self.pending.undo(linearized.operation, before.frontier);
            }
        }
        self.choices.truncate(index(before.choices));
        (self.overwritten_at, self.pending.hide_limit) = (before.overwritten_at, before.hide_limit);
        !self.frames.is_empty()
    }

    fn current(&self, state: State) -> LongestPrefix {
        let source = |operation| self.pending.sources[index(operation)];
        LongestPrefix::new((self.pending.frontier, state), &self.linearized, source)
    }

    /// The longest prefix with a linearization.
    pub(crate) fn longest(&self) -> LongestPrefix {
        match self.frames.last() {
            Some(_) if self.decided == Some(Progress::Legal) => self.longest.clone(),
            Some(frame) if self.pending.frontier > self.longest.answers => {
                self.current(frame.state)
            }
            Some(_) | None => self.longest.clone(),
        }
    }

    /// A state as text.
    pub(crate) fn describe(&self, history: &ClientHistory, state: State) -> String {
        self.machine.describe(history, state)
    }
}

/// True if the outcome of an operation is unknown.
pub(crate) fn is_open(operation: &ClientOperation) -> bool {
    operation.answer == Answer::Unknown
}
