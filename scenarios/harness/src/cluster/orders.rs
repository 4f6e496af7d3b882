//! Searches for an order of operations in which a model gives the replies of a run.
//!
//! The search continues the most promising prefix, and visits equal ones once. An operation with an
//! unknown outcome can be part of any later prefix, or of none.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use sim_engine::{EventId, NodeId, Reply};

use super::calls::Call;

/// The prefixes that a search may visit, in addition to one for each operation.
const DETOURS_MAX: usize = 100_000;
/// The progress that an operation with an unknown outcome costs. Without a cost, the search would
/// try all sets of them before it swaps two concurrent operations.
const PENDING_COST: usize = 4;

/// An operation with a result.
pub(super) struct Completed {
    pub(super) client: NodeId,
    pub(super) call: Call,
    pub(super) invoked: EventId,
    pub(super) ended: EventId,
    /// `None` for a refusal.
    pub(super) reply: Option<Reply>,
}

/// An operation with an unknown outcome.
pub(super) struct Pending {
    pub(super) call: Call,
    pub(super) invoked: EventId,
}

#[derive(Default)]
pub(super) struct Operations {
    /// In the order of their ends.
    pub(super) completed: Vec<Completed>,
    pub(super) pending: Vec<Pending>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OrderResult {
    Legal,
    /// The index of the first completed operation that no order reaches.
    Unexplained(usize),
    Undecided,
}

/// The completed operations in a prefix of an order, and the state after that prefix.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Position<M> {
    /// The first one that it lacks.
    next: usize,
    /// The later ones that it has.
    ahead: BTreeSet<usize>,
    state: M,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Prefix<M> {
    /// The first field, so that it orders the heap.
    progress: usize,
    position: Position<M>,
    /// The indexes of the pending operations that it has.
    pending: BTreeSet<usize>,
}

impl<M> Prefix<M> {
    fn add_completed(&mut self, index: usize) {
        self.progress += 1;
        let Position { next, ahead, .. } = &mut self.position;
        ahead.insert(index);
        while ahead.remove(&*next) {
            *next += 1;
        }
    }

    fn add_pending(&mut self, index: usize) {
        self.progress -= PENDING_COST;
        self.pending.insert(index);
    }
}

pub(super) fn search<M: Clone + Ord>(
    operations: &Operations,
    initial: M,
    apply: &impl Fn(&mut M, Call) -> Option<Reply>,
) -> OrderResult {
    let Operations { completed, pending } = operations;
    let position = Position { next: 0, ahead: BTreeSet::new(), state: initial };
    let progress = PENDING_COST * pending.len();
    let mut open = BinaryHeap::from([Prefix { progress, position, pending: BTreeSet::new() }]);
    let mut visited: BTreeMap<Position<M>, Vec<BTreeSet<usize>>> = BTreeMap::new();
    let mut budget = DETOURS_MAX + completed.len();
    let mut furthest = 0;
    while let Some(prefix) = open.pop() {
        let Some(next) = completed.get(prefix.position.next) else { return OrderResult::Legal };
        let earlier = visited.entry(prefix.position.clone()).or_default();
        // A prefix with fewer pending operations has all the continuations of this one.
        if earlier.iter().any(|used| used.is_subset(&prefix.pending)) {
            continue;
        }
        earlier.push(prefix.pending.clone());
        if budget == 0 {
            return OrderResult::Undecided;
        }
        budget -= 1;
        furthest = furthest.max(prefix.position.next);
        for (index, operation) in completed.iter().enumerate().skip(prefix.position.next) {
            if operation.invoked < next.ended && !prefix.position.ahead.contains(&index) {
                let mut longer = prefix.clone();
                if apply(&mut longer.position.state, operation.call) == operation.reply {
                    longer.add_completed(index);
                    open.push(longer);
                }
            }
        }
        for (index, operation) in pending.iter().enumerate() {
            if operation.invoked < next.ended && !prefix.pending.contains(&index) {
                let mut longer = prefix.clone();
                apply(&mut longer.position.state, operation.call);
                if longer.position.state != prefix.position.state {
                    longer.add_pending(index);
                    open.push(longer);
                }
            }
        }
    }
    OrderResult::Unexplained(furthest)
}

#[cfg(test)]
mod tests {
    use sim_engine::Operation;

    use super::*;

    fn call(text: &str) -> Call {
        Call::of(&Operation::Custom(text.to_owned().try_into().unwrap())).unwrap()
    }

    /// The verdict on a stack. Each completed operation has its times, and the value that it pops.
    fn verdict(
        completed: &[(&str, u64, u64, Option<i64>)],
        pending: &[(&str, u64)],
    ) -> OrderResult {
        let completed = completed.iter().map(|(text, invoked, ended, popped)| Completed {
            client: NodeId::new(0),
            call: call(text),
            invoked: EventId(*invoked),
            ended: EventId(*ended),
            reply: Some(Reply::Value(*popped)),
        });
        let pending = pending
            .iter()
            .map(|(text, invoked)| Pending { call: call(text), invoked: EventId(*invoked) });
        let operations = Operations { completed: completed.collect(), pending: pending.collect() };
        search(&operations, Vec::new(), &|stack: &mut Vec<i64>, call: Call| {
            if call.name() == "pop" {
                return Some(Reply::Value(stack.pop()));
            }
            stack.push(call.argument(0));
            Some(Reply::Value(None))
        })
    }

    #[test]
    fn only_concurrent_operations_can_swap() {
        let pop = ("pop", 5, 6, Some(1));
        let concurrent = [("push 1", 1, 3, None), ("push 2", 2, 4, None), pop];
        assert_eq!(verdict(&concurrent, &[]), OrderResult::Legal);
        let in_order = [("push 1", 1, 2, None), ("push 2", 3, 4, None), pop];
        assert_eq!(verdict(&in_order, &[]), OrderResult::Unexplained(2));
    }

    #[test]
    fn a_pending_operation_takes_effect_at_most_once_and_after_its_invocation() {
        let pops = [("pop", 2, 3, None), ("pop", 4, 5, Some(1)), ("pop", 7, 8, Some(1))];
        assert_eq!(verdict(&pops[..1], &[("push 1", 1)]), OrderResult::Legal);
        assert_eq!(verdict(&pops[..2], &[("push 1", 1)]), OrderResult::Legal);
        assert_eq!(verdict(&pops[..2], &[("push 1", 6)]), OrderResult::Unexplained(1));
        assert_eq!(verdict(&pops, &[("push 1", 1)]), OrderResult::Unexplained(2));
    }
}
