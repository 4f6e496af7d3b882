//! Verdicts that need no search.

use super::frames::LongestPrefix;
use super::pending::Pending;
use super::spending::BYTES_MAX;
use super::{Progress, clusters, contradiction};
use crate::history::index;
use crate::machines::{Direct, Machine, State};

/// The verdict and its order, if the responses contradict each other or determine the order.
pub(crate) fn decide(
    machine: &mut dyn Machine,
    pending: &Pending,
) -> Option<(Progress, LongestPrefix)> {
    if contradiction::has_contradiction(machine, &pending.operations) {
        return Some((Progress::Illegal, LongestPrefix::default()));
    }
    let order = match machine.direct(&pending.operations) {
        Some(Direct::Order(order)) => Some(order),
        Some(Direct::NoOrder) => None,
        None => clusters::order(&pending.operations, &machine.observations()?),
    };
    let Some(order) = order else {
        return Some((Progress::Illegal, LongestPrefix::default()));
    };
    let Some(state) = replay(machine, &order) else {
        return Some((Progress::Undecided, LongestPrefix::default()));
    };
    let order = order.into_iter().map(|at| pending.sources[index(at)]).collect();
    Some((Progress::Legal, LongestPrefix { answers: pending.answered, order, state }))
}

/// The state after all operations in this order; `None` if the states exceed the memory limit.
fn replay(machine: &mut dyn Machine, order: &[u32]) -> Option<State> {
    let mut state = machine.initial();
    for at in order {
        let next = machine.step(state, index(*at));
        state = next.unwrap_or_else(|| unreachable!("the order explains all responses"));
        if machine.bytes() > BYTES_MAX / 2 {
            return None;
        }
    }
    Some(state)
}
