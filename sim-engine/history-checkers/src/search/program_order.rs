//! The search for an order of all operations that preserves the program order of each process but
//! not real time. Unlike linearizability, this property is not local to keys, so a configuration
//! has one state per partition and one position per process.

use std::collections::BTreeMap;

use super::memo::Memo;
use super::partition::partitions;
use super::spending::{BYTES_MAX, Spending};
use super::{Progress, is_open};
use crate::history::{ClientHistory, ClientOperation, Model, index, to_u32};
use crate::machines::{Machine, State, machine};

/// The partition of each operation; `None` for operations without information.
pub(crate) fn partition_of(history: &ClientHistory) -> Vec<Option<u32>> {
    let mut partition_of = vec![None; history.operations.len()];
    for (partition, operations) in (0..).zip(partitions(history)) {
        for at in operations {
            partition_of[index(at)] = Some(partition);
        }
    }
    partition_of
}

/// An operation of the search.
#[derive(Clone, Copy, Debug)]
struct Item {
    source: u32,
    operation: ClientOperation,
    partition: usize,
    /// Its index in its partition.
    index: usize,
}

/// An operation with unknown outcome. It can follow the operations before it in its process at any
/// time.
#[derive(Clone, Copy, Debug)]
struct Open {
    id: usize,
    sequence: usize,
    after: usize,
}

/// The longest order found.
#[derive(Clone, Debug, Default)]
pub(crate) struct LongestOrder {
    /// Indices into the history.
    pub(crate) order: Vec<u32>,
    /// The number of explained responses.
    pub(crate) answers: usize,
    done: Vec<usize>,
    states: Vec<State>,
}

#[derive(Clone, Debug)]
struct Frame {
    choices: Vec<usize>,
    at: usize,
    order_length: usize,
}

/// A resumable search.
#[derive(Debug)]
pub(crate) struct ProgramOrderSearch {
    machines: Vec<Box<dyn Machine>>,
    items: Vec<Item>,
    /// The operations with a response of each process.
    sequences: Vec<Vec<usize>>,
    open: Vec<Open>,
    answered: usize,
    /// The number of ordered operations per process, then in total.
    done: Vec<usize>,
    explained: usize,
    states: Vec<State>,
    used: Vec<u64>,
    /// The number of remaining operations that lead to a state.
    writers: BTreeMap<(usize, State), u32>,
    /// The ordered operations, each with the state before it.
    order: Vec<(usize, State)>,
    frames: Vec<Frame>,
    /// The memory use of the frames and machines in bytes.
    bytes: usize,
    memo: Memo,
    longest: LongestOrder,
    /// The process of each operation, or its index in `open`.
    positions: Vec<usize>,
    /// The work, except that of the memo.
    work: u64,
    spending: Spending,
}

impl ProgramOrderSearch {
    /// `operations` are indices into the history.
    pub(crate) fn new(
        model: Model,
        history: &ClientHistory,
        partition_of: &[Option<u32>],
        operations: &[u32],
    ) -> Self {
        let mut members: BTreeMap<u32, Vec<ClientOperation>> = BTreeMap::new();
        let mut sequences: BTreeMap<u64, Vec<u32>> = BTreeMap::new();
        let mut sorted: Vec<u32> = operations.to_vec();
        sorted.retain(|at| partition_of[index(*at)].is_some());
        sorted.sort_by_key(|at| (history.operations[index(*at)].invoked, *at));
        let mut items = Vec::new();
        for source in sorted {
            let operation = history.operations[index(source)];
            let Some(partition) = partition_of[index(source)] else { continue };
            let list = members.entry(partition).or_default();
            sequences.entry(operation.process).or_default().push(to_u32(items.len()));
            items.push(Item { source, operation, partition: index(partition), index: list.len() });
            list.push(operation);
        }
        let indices: BTreeMap<usize, usize> = members.keys().map(|p| index(*p)).zip(0..).collect();
        for item in &mut items {
            item.partition = indices[&item.partition];
        }
        let machines = members.values().map(|list| machine(model, history, list)).collect();
        Self::start(machines, items, sequences.into_values())
    }

    fn start(
        mut machines: Vec<Box<dyn Machine>>,
        items: Vec<Item>,
        processes: impl Iterator<Item = Vec<u32>>,
    ) -> Self {
        let mut sequences = Vec::new();
        let mut open = Vec::new();
        let mut positions = vec![0; items.len()];
        for (sequence, process) in processes.enumerate() {
            let mut answered = Vec::new();
            for id in process.into_iter().map(index) {
                if is_open(&items[id].operation) {
                    positions[id] = open.len();
                    open.push(Open { id, sequence, after: answered.len() });
                } else {
                    positions[id] = sequence;
                    answered.push(id);
                }
            }
            sequences.push(answered);
        }
        let states: Vec<State> = machines.iter_mut().map(|machine| machine.initial()).collect();
        let mut writers = BTreeMap::new();
        for item in &items {
            if let Some(result) = machines[item.partition].resulting_state(item.index) {
                *writers.entry((item.partition, result)).or_default() += 1;
            }
        }
        let words = open.len().div_ceil(64);
        let mut search = Self {
            memo: Memo::new(sequences.len() + states.len(), words),
            answered: sequences.iter().map(Vec::len).sum(),
            done: vec![0; sequences.len()],
            used: vec![0; words],
            explained: 0,
            order: Vec::new(),
            frames: Vec::new(),
            bytes: 0,
            longest: LongestOrder::default(),
            positions,
            work: 0,
            spending: Spending::default(),
            machines,
            items,
            sequences,
            open,
            states,
            writers,
        };
        search.enter(0);
        search
    }

    /// Runs for up to `steps` steps and subtracts the steps that it used.
    pub(crate) fn advance(&mut self, steps: &mut u64) -> Progress {
        while self.explained < self.answered {
            if self.memo.bytes() > BYTES_MAX {
                self.memo.clear();
            }
            if self.is_out_of_memory() || !self.spending.pay(self.work + self.memo.work(), steps) {
                return Progress::Undecided;
            }
            let Some(frame) = self.frames.last_mut() else { return Progress::Illegal };
            let choice = frame.choices.get(frame.at).copied();
            frame.at += 1;
            let order_length = self.order.len();
            match choice {
                Some(id) if self.append(id) => self.enter(order_length),
                Some(_) => {}
                None => self.backtrack(),
            }
        }
        Progress::Legal
    }

    /// The longest order found.
    pub(crate) fn longest(&self) -> LongestOrder {
        if self.explained > self.longest.answers { self.current() } else { self.longest.clone() }
    }

    fn current(&self) -> LongestOrder {
        let order = self.order.iter().map(|(id, _)| self.items[*id].source).collect();
        let done = self.done.clone();
        let states = self.states.clone();
        LongestOrder { order, answers: self.explained, done, states }
    }

    /// The memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.memo.bytes() + self.bytes
    }

    /// True if the search exceeds the memory limit even with an empty memo.
    pub(crate) fn is_out_of_memory(&self) -> bool {
        self.bytes > BYTES_MAX / 2
    }

    /// Of the operations that could not follow the longest order, the one that ended first, with
    /// the state before it as text.
    pub(crate) fn refused(&self, history: &ClientHistory) -> Option<(u32, String)> {
        let longest = self.longest();
        let next = self.sequences.iter().zip(&longest.done);
        let next = next.filter_map(|(sequence, done)| sequence.get(*done));
        let id = *next.min_by_key(|id| self.items[**id].operation.ended)?;
        let Item { source, partition, .. } = self.items[id];
        Some((source, self.machines[partition].describe(history, longest.states[partition])))
    }

    fn enter(&mut self, order_length: usize) {
        // A read is ordered as soon as the state allows its response.
        for sequence in 0..self.sequences.len() {
            while let Some(id) = self.sequences[sequence].get(self.done[sequence]).copied()
                && self.items[id].operation.call.only_looks()
                && self.append(id)
            {}
        }
        let is_promising =
            self.explained == self.answered || (self.can_continue() && self.is_new());
        let choices = if is_promising { self.choices() } else { Vec::new() };
        let examined = self.sequences.len() + self.states.len() + self.open.len() + choices.len();
        self.work += u64::from(to_u32(examined));
        self.bytes += size_of::<Frame>() + size_of_val(&*choices);
        self.frames.push(Frame { choices, at: 0, order_length });
    }

    /// False if a process requires a state that no remaining operation leads to.
    fn can_continue(&self) -> bool {
        let next = self
            .sequences
            .iter()
            .zip(&self.done)
            .filter_map(|(sequence, done)| sequence.get(*done));
        next.into_iter().all(|id| {
            let Item { partition, index, .. } = self.items[*id];
            let required = self.machines[partition].required_state(index);
            required.is_none_or(|required| {
                self.states[partition] == required
                    || self.writers.get(&(partition, required)).is_some_and(|n| *n > 0)
            })
        })
    }

    fn is_new(&mut self) -> bool {
        let word = |n: &usize| u64::from(to_u32(*n));
        let mut configuration: Vec<u64> = self.done.iter().map(word).collect();
        configuration.extend(self.states.iter().map(|state| u64::from(*state)));
        configuration.extend_from_slice(&self.used);
        self.memo.insert(&configuration)
    }

    /// The next operation of each process, sorted by response, then the open operations.
    fn choices(&self) -> Vec<usize> {
        let next = self
            .sequences
            .iter()
            .zip(&self.done)
            .filter_map(|(sequence, done)| sequence.get(*done));
        let mut choices: Vec<usize> = next.copied().collect();
        choices.sort_by_key(|id| self.items[*id].operation.ended);
        let open = self.open.iter().enumerate().filter(|(bit, open)| {
            let is_used = self.used[bit / 64] >> (bit % 64) & 1 == 1;
            !is_used && self.done[open.sequence] >= open.after
        });
        choices.extend(open.map(|(_, open)| open.id));
        choices
    }

    /// Appends an operation if the state allows its response.
    fn append(&mut self, id: usize) -> bool {
        let Item { partition, index, operation, .. } = self.items[id];
        let before = self.states[partition];
        let machine = &mut self.machines[partition];
        let work = machine.work();
        let bytes = machine.bytes();
        let after = machine.step(before, index);
        self.work += machine.work() - work;
        self.bytes += machine.bytes() - bytes;
        let Some(after) = after else { return false };
        if is_open(&operation) && after == before {
            return false;
        }
        self.states[partition] = after;
        self.order.push((id, before));
        self.count(id, true);
        true
    }

    /// Updates the counters after an operation was added or removed.
    fn count(&mut self, id: usize, is_added: bool) {
        let Item { partition, index, operation, .. } = self.items[id];
        if let Some(result) = self.machines[partition].resulting_state(index)
            && let Some(n) = self.writers.get_mut(&(partition, result))
        {
            *n = if is_added { *n - 1 } else { *n + 1 };
        }
        if is_open(&operation) {
            let bit = self.positions[id];
            self.used[bit / 64] ^= 1 << (bit % 64);
            return;
        }
        let sequence = self.positions[id];
        if is_added {
            (self.done[sequence], self.explained) = (self.done[sequence] + 1, self.explained + 1);
        } else {
            (self.done[sequence], self.explained) = (self.done[sequence] - 1, self.explained - 1);
        }
    }

    fn backtrack(&mut self) {
        if self.explained > self.longest.answers || self.longest.done.is_empty() {
            self.longest = self.current();
            self.work += u64::from(to_u32(self.order.len() + self.done.len()));
        }
        let Some(frame) = self.frames.pop() else { return };
        self.bytes -= size_of::<Frame>() + size_of_val(&*frame.choices);
        while self.order.len() > frame.order_length {
            let Some((id, before)) = self.order.pop() else { return };
            self.states[self.items[id].partition] = before;
            self.count(id, false);
        }
    }
}
