//! The operations of one partition during a search. Those with a response are in a doubly linked
//! list in the order of invocation, from which they are removed and restored in constant time.
//!
//! Operations with a response have the lowest ids, in the order of the responses. Open operations
//! follow, grouped by call and sorted by invocation.

use std::collections::BTreeMap;

use super::is_open;
use super::lookahead::Lookahead;
use crate::history::{Answer, Call, ClientOperation, KeyId, index, to_u32};
use crate::machines::{Effect, Machine};

/// No operation.
pub(crate) const NONE: u32 = u32::MAX;

/// The call of an operation, with its process if that matters.
type CallKey = (KeyId, Call, u64);

#[derive(Clone, Debug)]
pub(crate) struct Pending {
    /// The operations by id.
    pub(crate) operations: Vec<ClientOperation>,
    /// Their indices in the history.
    pub(crate) sources: Vec<u32>,
    /// The number of operations with a response.
    pub(crate) answered: u32,
    /// The first operation with a response that is not linearized.
    pub(crate) frontier: u32,
    /// The slots of linearized operations behind the frontier that modify the state.
    pub(crate) changed: Vec<u64>,
    /// The slots of linearized operations behind the frontier that overwrite the state.
    pub(crate) overwritten: Vec<u64>,
    /// The linearized open operations.
    pub(crate) used: Vec<u64>,
    /// Operations invoked before this time can be hidden before the last overwrite.
    pub(crate) hide_limit: u64,
    /// Equivalent open operations.
    pub(crate) groups: Vec<Group>,
    is_linearized: Vec<bool>,
    effects: Vec<Effect>,
    /// The list. Its head and end is `answered`.
    next: Vec<u32>,
    previous: Vec<u32>,
    /// Concurrent operations have different slots.
    slots: Vec<u32>,
    lookahead: Option<Lookahead>,
    /// The sorted invocations of the open operations that overwrite the state.
    overwriting: Vec<u64>,
}

/// Open operations with equal calls. They are linearized in the order of invocation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Group {
    from: u32,
    to: u32,
    used: u32,
}

impl Pending {
    /// `operations` is sorted by invocation; `sources` has their indices in the history.
    pub(crate) fn new(operations: &[ClientOperation], sources: &[u32]) -> Self {
        let mut order = Vec::with_capacity(operations.len());
        let mut open = Vec::new();
        for (at, operation) in (0..).zip(operations) {
            let list = if is_open(operation) { &mut open } else { &mut order };
            list.push(at);
        }
        order.sort_by_key(|at| operations[index(*at)].ended);
        let answered = order.len();
        let mut groups = Vec::new();
        order.extend(group_open(operations, &open, to_u32(answered), &mut groups));
        let mut pending = Self {
            sources: order.iter().map(|at| sources[index(*at)]).collect(),
            answered: to_u32(answered),
            frontier: 0,
            changed: Vec::new(),
            overwritten: Vec::new(),
            used: vec![0; open.len().div_ceil(64)],
            hide_limit: 0,
            groups,
            is_linearized: vec![false; operations.len()],
            effects: Vec::new(),
            next: vec![0; answered + 1],
            previous: vec![0; answered + 1],
            slots: vec![0; answered],
            lookahead: None,
            overwriting: Vec::new(),
            operations: order.iter().map(|at| operations[index(*at)]).collect(),
        };
        pending.link(&order);
        pending
    }

    /// Links the operations with a response in the order of invocation and assigns their slots.
    fn link(&mut self, order: &[u32]) {
        let mut by_invocation: Vec<u32> = vec![0; order.len()];
        for (id, at) in (0..).zip(order) {
            by_invocation[index(*at)] = id;
        }
        let mut last = self.answered;
        let mut returned = 0;
        let mut slots = 0;
        let mut free: Vec<u32> = Vec::new();
        for id in by_invocation.into_iter().filter(|id| *id < self.answered) {
            (self.next[index(last)], self.previous[index(id)], last) = (id, last, id);
            while self.operations[returned].ended < self.operations[index(id)].invoked {
                free.push(self.slots[returned]);
                returned += 1;
            }
            self.slots[index(id)] = free.pop().unwrap_or_else(|| {
                slots += 1;
                slots - 1
            });
        }
        (self.next[index(last)], self.previous[index(self.answered)]) = (self.answered, last);
        self.changed = vec![0; index(slots).div_ceil(64)];
        self.overwritten = self.changed.clone();
    }

    /// Stores the effect of each operation. Without `with_overwrites`, overwrites count as other
    /// changes.
    pub(crate) fn classify(&mut self, machine: &dyn Machine, with_overwrites: bool) {
        let effect = |(at, operation): (usize, &ClientOperation)| {
            if operation.call.only_looks() || operation.answer == Answer::Refused {
                Effect::ReadOnly
            } else {
                match machine.effect(at) {
                    Effect::Overwrites if !with_overwrites => Effect::Modifies,
                    effect @ (Effect::ReadOnly | Effect::Overwrites | Effect::Modifies) => effect,
                }
            }
        };
        self.effects = self.operations.iter().enumerate().map(effect).collect();
        let open = index(self.answered)..self.operations.len();
        let overwriting = open.filter(|at| self.effects[*at] == Effect::Overwrites);
        self.overwriting = overwriting.map(|at| self.operations[at].invoked).collect();
        self.overwriting.sort_unstable();
        self.lookahead = machine.has_lookahead().then(|| {
            Lookahead::new(&self.operations, index(self.answered), |at| machine.overwrites(at))
        });
    }

    /// The read with the next response, if no operation can overwrite the state before it.
    pub(crate) fn next_read(&self) -> Option<u32> {
        self.lookahead.as_ref()?.next_read(self.frontier, &self.is_linearized)
    }

    /// True if all responses are explained.
    pub(crate) fn is_done(&self) -> bool {
        self.frontier == self.answered
    }

    /// The first operation of the list.
    pub(crate) fn first(&self) -> u32 {
        self.next[index(self.answered)]
    }

    /// The operation after `id` in the list.
    pub(crate) fn after(&self, id: u32) -> u32 {
        self.next[index(id)]
    }

    /// True if `id` is in the list and was invoked before the next response.
    pub(crate) fn can_linearize(&self, id: u32) -> bool {
        id != self.answered && !self.is_done() && self.is_invoked_in_time(id)
    }

    fn is_invoked_in_time(&self, id: u32) -> bool {
        self.operations[index(id)].invoked <= self.deadline()
    }

    /// The latest possible time of the next linearization point.
    fn deadline(&self) -> u64 {
        self.operations[index(self.frontier)].ended
    }

    pub(crate) fn effect(&self, id: u32) -> Effect {
        self.effects[index(id)]
    }

    /// True if `id` can be hidden before the last overwrite: an overwrite, or a read of a hidden
    /// one.
    pub(crate) fn can_hide(&self, id: u32) -> bool {
        self.effect(id) != Effect::Modifies && self.is_within_hide_limit(id)
    }

    /// True if `id` was invoked early enough to precede the last overwrite.
    pub(crate) fn is_within_hide_limit(&self, id: u32) -> bool {
        self.operations[index(id)].invoked < self.hide_limit
    }

    /// The number of open overwrites that can be linearized but not hidden.
    pub(crate) fn visible_open(&self) -> u64 {
        let by_now = self.overwriting.partition_point(|invoked| *invoked <= self.deadline());
        let by_hide_limit = self.overwriting.partition_point(|invoked| *invoked < self.hide_limit);
        u64::from(to_u32(by_now.saturating_sub(by_hide_limit)))
    }

    /// True if the operation with the next response is an overwrite that can be hidden.
    pub(crate) fn can_hide_next(&self) -> bool {
        self.effect(self.frontier) == Effect::Overwrites && self.can_hide(self.frontier)
    }

    /// The word and bit of an operation in a set of slots.
    pub(crate) fn bit(&self, id: u32) -> (usize, u64) {
        let slot = self.slots[index(id)];
        (index(slot / 64), 1 << (slot % 64))
    }

    /// The next operation of a group, if it can be linearized.
    pub(crate) fn next_in_group(&self, group: usize) -> Option<u32> {
        let Group { from, to, used, .. } = self.groups[group];
        let id = from + used;
        (id < to && self.is_invoked_in_time(id)).then_some(id)
    }

    /// True if two operations have equal calls and responses.
    pub(crate) fn are_equivalent(&self, one: u32, other: u32) -> bool {
        let one = &self.operations[index(one)];
        let other = &self.operations[index(other)];
        one.answer == other.answer && call_key(one) == call_key(other)
    }

    /// True if two operations have equal calls.
    pub(crate) fn have_equal_calls(&self, one: u32, other: u32) -> bool {
        call_key(&self.operations[index(one)]) == call_key(&self.operations[index(other)])
    }

    /// Linearizes an operation; `is_visible` is false if it is hidden before another one.
    pub(crate) fn linearize(&mut self, id: u32, is_visible: bool) {
        if is_visible && self.effect(id) == Effect::Overwrites && !self.is_done() {
            self.hide_limit = self.deadline().saturating_add(1);
        }
        self.remove(id);
        while !self.is_done() && self.is_linearized[index(self.frontier)] {
            self.toggle(self.frontier);
            self.frontier += 1;
        }
    }

    fn remove(&mut self, id: u32) {
        self.is_linearized[index(id)] = true;
        if let Some(lookahead) = &mut self.lookahead {
            lookahead.linearize(id);
        }
        if id >= self.answered {
            self.toggle_open(id, true);
            return;
        }
        let next = self.next[index(id)];
        let previous = self.previous[index(id)];
        (self.next[index(previous)], self.previous[index(next)]) = (next, previous);
        self.toggle(id);
    }

    /// Reverts the last linearization. `frontier` is the frontier before it.
    pub(crate) fn undo(&mut self, id: u32, frontier: u32) {
        if let Some(lookahead) = &mut self.lookahead {
            lookahead.undo(id);
        }
        if id >= self.answered {
            self.is_linearized[index(id)] = false;
            self.toggle_open(id, false);
            return;
        }
        while self.frontier > frontier {
            self.frontier -= 1;
            self.toggle(self.frontier);
        }
        self.is_linearized[index(id)] = false;
        self.toggle(id);
        let next = self.next[index(id)];
        let previous = self.previous[index(id)];
        (self.next[index(previous)], self.previous[index(next)]) = (id, id);
    }

    fn toggle(&mut self, id: u32) {
        let (word, bit) = self.bit(id);
        match self.effect(id) {
            Effect::ReadOnly => {}
            Effect::Overwrites => self.overwritten[word] ^= bit,
            Effect::Modifies => self.changed[word] ^= bit,
        }
    }

    fn toggle_open(&mut self, id: u32, is_used: bool) {
        let bit = id - self.answered;
        self.used[index(bit / 64)] ^= 1 << (bit % 64);
        let group = self.groups.partition_point(|group| group.to <= id);
        let used = &mut self.groups[group].used;
        *used = if is_used { *used + 1 } else { *used - 1 };
    }
}

fn call_key(operation: &ClientOperation) -> CallKey {
    let ClientOperation { key, call, process, .. } = *operation;
    let process_key = if matches!(call, Call::Acquire | Call::Release) { process } else { 0 };
    (key, call, process_key)
}

/// Sorts the open operations by call and adds their groups.
fn group_open(
    operations: &[ClientOperation],
    open: &[u32],
    mut from: u32,
    groups: &mut Vec<Group>,
) -> Vec<u32> {
    let mut all: BTreeMap<CallKey, Vec<u32>> = BTreeMap::new();
    for at in open {
        all.entry(call_key(&operations[index(*at)])).or_default().push(*at);
    }
    for members in all.values() {
        let to = from + to_u32(members.len());
        groups.push(Group { from, to, used: 0 });
        from = to;
    }
    all.into_values().flatten().collect()
}
