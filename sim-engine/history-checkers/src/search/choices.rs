//! Lists the next linearizations from one configuration of a [`search`](super::search).

use super::pending::Pending;
use crate::history::{index, to_u32};
use crate::machines::{Effect, Machine, State};

/// An operation that can be linearized, and the state after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Choice {
    pub(crate) operation: u32,
    pub(crate) state: State,
    /// True if it is hidden before the last overwrite.
    pub(crate) is_hidden: bool,
}

/// The configuration.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Context {
    pub(crate) state: State,
    /// Overwriting the state is redundant.
    pub(crate) is_unread: bool,
    /// The operation with the next response was already tried.
    pub(crate) was_tried: bool,
    /// Computes the state after each choice and drops impossible ones. Otherwise all are listed
    /// with the current state, because a transition can cost more than the rest of a step.
    pub(crate) with_steps: bool,
}

/// Lists the choices: hidden operations, then those with a response in the order of the responses,
/// then open ones. Returns the work.
pub(crate) fn list(
    pending: &Pending,
    machine: &mut dyn Machine,
    context: Context,
    choices: &mut Vec<Choice>,
) -> u64 {
    let Context { state, is_unread, was_tried, with_steps } = context;
    let start = choices.len();
    let mut examined = list_hidden(pending, machine, (state, choices));
    let from = choices.len();
    let mut choose = |at: u32| {
        examined += 1;
        if is_unread && pending.effect(at) == Effect::Overwrites {
            return None;
        }
        let state = if with_steps { machine.step(state, index(at))? } else { state };
        Some(Choice { operation: at, state, is_hidden: false })
    };
    let end = list_answered(pending, choices, &mut choose);
    for group in 0..pending.groups.len() {
        let Some(choice) = pending.next_in_group(group).and_then(&mut choose) else { continue };
        let is_equivalent = |known: &Choice| {
            known.state == choice.state
                && pending.have_equal_calls(known.operation, choice.operation)
        };
        // An operation that changes nothing can be linearized later.
        let is_useful = choice.state != state && !choices[from..end].iter().any(is_equivalent);
        if is_useful || !with_steps {
            choices.push(choice);
        }
    }
    let is_first = |choice: &Choice| choice.operation == pending.frontier;
    if was_tried && choices.get(from).is_some_and(is_first) {
        choices.remove(from);
    }
    // Each choice is compared with those listed before it; most operations are not listed.
    let compared = examined * u64::from(to_u32(choices.len() - start)) / 4;
    examined + compared + u64::from(to_u32(2 * pending.groups.len()))
}

/// Lists the operations that the read with the next response can observe if they are hidden before
/// the last overwrite.
fn list_hidden(
    pending: &Pending,
    machine: &mut dyn Machine,
    (state, choices): (State, &mut Vec<Choice>),
) -> u64 {
    let next = pending.frontier;
    if pending.effect(next) != Effect::ReadOnly || !pending.can_hide(next) {
        return 0;
    }
    let from = choices.len();
    let mut examined = 0;
    let mut choose = |at: u32| {
        examined += 1;
        if pending.effect(at) != Effect::Overwrites || !pending.can_hide(at) {
            return None;
        }
        let state_after = machine.step(state, index(at))?;
        machine.step(state_after, index(next))?;
        Some(Choice { operation: at, state, is_hidden: true })
    };
    let end = list_answered(pending, choices, &mut choose);
    for group in 0..pending.groups.len() {
        let Some(choice) = pending.next_in_group(group).and_then(&mut choose) else { continue };
        let is_equivalent =
            |known: &Choice| pending.have_equal_calls(known.operation, choice.operation);
        if !choices[from..end].iter().any(is_equivalent) {
            choices.push(choice);
        }
    }
    examined
}

/// Lists the results of `choose` for the operations with a response, sorted by response and without
/// equivalent ones. Returns the end of the list.
fn list_answered(
    pending: &Pending,
    choices: &mut Vec<Choice>,
    choose: &mut impl FnMut(u32) -> Option<Choice>,
) -> usize {
    let from = choices.len();
    let mut at = pending.first();
    while pending.can_linearize(at) {
        choices.extend(choose(at));
        at = pending.after(at);
    }
    choices[from..].sort_unstable();
    dedup_equivalent(pending, choices, from)
}

/// Keeps the first of several equivalent choices. Returns the end of the list.
fn dedup_equivalent(pending: &Pending, choices: &mut Vec<Choice>, from: usize) -> usize {
    let mut end = from;
    for n in from..choices.len() {
        let is_known =
            |known: &Choice| pending.are_equivalent(known.operation, choices[n].operation);
        if !choices[from..end].iter().any(is_known) {
            choices[end] = choices[n];
            end += 1;
        }
    }
    choices.truncate(end);
    end
}
