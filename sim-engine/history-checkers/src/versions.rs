//! Constraints on the order of versions, and the shortest cycle among them.

use std::collections::{BTreeMap, VecDeque};

/// A version: the operation that wrote it, or `None` for the initial one.
pub(crate) type Version = Option<u32>;

/// One version must precede another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Constraint {
    pub(crate) from: Version,
    pub(crate) to: Version,
    /// The guarantee that requires it; `None` if it always holds.
    pub(crate) by: Option<Guarantee>,
    /// The two operations of one client that cause it.
    pub(crate) operations: [u32; 2],
}

/// The limit of constraints that are followed to find the shortest cycle.
const EDGES_MAX: usize = 1_000_000;

/// Returns the shortest cycle that is found within the limit, if there is any.
pub(crate) fn cycle(constraints: &[Constraint]) -> Option<Vec<Constraint>> {
    let mut outgoing: BTreeMap<Version, Vec<usize>> = BTreeMap::new();
    for (at, constraint) in constraints.iter().enumerate() {
        outgoing.entry(constraint.from).or_default().push(at);
    }
    let on_cycles = on_cycles(constraints, &outgoing);
    let mut shortest: Option<Vec<usize>> = None;
    let mut left = EDGES_MAX;
    for (at, constraint) in constraints.iter().enumerate() {
        if !on_cycles.contains_key(&constraint.from) || !on_cycles.contains_key(&constraint.to) {
            continue;
        }
        if let Some(mut path) =
            path(constraints, &outgoing, (constraint.to, constraint.from), &mut left)
        {
            path.push(at);
            let is_shorter = shortest.as_ref().is_none_or(|known| path.len() < known.len());
            if is_shorter {
                shortest = Some(path);
            }
        }
        // No cycle is shorter than 2.
        if left == 0 || shortest.as_ref().is_some_and(|known| known.len() == 2) {
            break;
        }
    }
    let found = shortest.or_else(|| any_cycle(constraints, &on_cycles));
    found.map(|path| path.into_iter().map(|at| constraints[at]).collect())
}

/// Returns any cycle: each version in `among` has a predecessor in it, so the way back ends in a
/// cycle.
fn any_cycle(constraints: &[Constraint], among: &BTreeMap<Version, usize>) -> Option<Vec<usize>> {
    let is_among = |(_, constraint): &(usize, &Constraint)| {
        among.contains_key(&constraint.from) && among.contains_key(&constraint.to)
    };
    let incoming = constraints.iter().enumerate().filter(is_among);
    let incoming: BTreeMap<Version, usize> =
        incoming.map(|(at, constraint)| (constraint.to, at)).collect();
    let mut path = Vec::new();
    let mut visited = BTreeMap::new();
    let mut version = *among.keys().next()?;
    while !visited.contains_key(&version) {
        visited.insert(version, path.len());
        let at = *incoming.get(&version)?;
        path.push(at);
        version = constraints[at].from;
    }
    path.drain(..visited[&version]);
    path.reverse();
    Some(path)
}

/// Removes versions without predecessors repeatedly. The rest is on cycles or behind them.
fn on_cycles(
    constraints: &[Constraint],
    outgoing: &BTreeMap<Version, Vec<usize>>,
) -> BTreeMap<Version, usize> {
    let mut before: BTreeMap<Version, usize> = BTreeMap::new();
    for constraint in constraints {
        before.entry(constraint.from).or_default();
        *before.entry(constraint.to).or_default() += 1;
    }
    let free = before.iter().filter(|(_, n)| **n == 0).map(|(version, _)| *version);
    let mut free: Vec<Version> = free.collect();
    while let Some(version) = free.pop() {
        before.remove(&version);
        for at in outgoing.get(&version).map(Vec::as_slice).unwrap_or_default() {
            let to = constraints[*at].to;
            if let Some(n) = before.get_mut(&to) {
                *n -= 1;
                if *n == 0 {
                    free.push(to);
                }
            }
        }
    }
    before
}

/// The shortest path from one version to another, as indices of constraints.
fn path(
    constraints: &[Constraint],
    outgoing: &BTreeMap<Version, Vec<usize>>,
    (from, to): (Version, Version),
    left: &mut usize,
) -> Option<Vec<usize>> {
    let mut reached_by: BTreeMap<Version, usize> = BTreeMap::new();
    let mut queue = VecDeque::from([from]);
    while let Some(version) = queue.pop_front() {
        for at in outgoing.get(&version).map(Vec::as_slice).unwrap_or_default() {
            *left = left.saturating_sub(1);
            let next = constraints[*at].to;
            if next != from && !reached_by.contains_key(&next) {
                reached_by.insert(next, *at);
                queue.push_back(next);
            }
        }
        if reached_by.contains_key(&to) || *left == 0 {
            break;
        }
    }
    let mut path = Vec::new();
    let mut at = to;
    while at != from {
        let by = *reached_by.get(&at)?;
        path.push(by);
        at = constraints[by].from;
    }
    path.reverse();
    Some(path)
}

/// A session guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Guarantee {
    /// Reads of a client never go back to an older version.
    MonotonicReads,
    /// The writes of a client take effect in program order.
    MonotonicWrites,
    /// A client reads its own writes or newer versions.
    ReadYourWrites,
    /// A write of a client follows the versions that it has read before.
    WritesFollowReads,
}

impl Guarantee {
    /// All guarantees.
    pub const ALL: [Self; 4] = [
        Self::MonotonicReads,
        Self::MonotonicWrites,
        Self::ReadYourWrites,
        Self::WritesFollowReads,
    ];

    /// Its name: `monotonic-reads`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::MonotonicReads => "monotonic-reads",
            Self::MonotonicWrites => "monotonic-writes",
            Self::ReadYourWrites => "read-your-writes",
            Self::WritesFollowReads => "writes-follow-reads",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_circle_is_found_even_if_there_is_no_time_for_the_shortest() {
        let constraint = |(from, to)| Constraint {
            from: Some(from),
            to: Some(to),
            by: None,
            operations: [0; 2],
        };
        // A cycle from 3 to 6; 1 and 2 precede it, 7 follows.
        let pairs = [(1, 2), (2, 3), (3, 4), (4, 5), (5, 6), (6, 3), (5, 7)];
        let constraints: Vec<Constraint> = pairs.map(constraint).to_vec();
        let among = (3..=7).map(|version| (Some(version), 1)).collect();
        let mut cycle = any_cycle(&constraints, &among).unwrap();
        cycle.sort_unstable();
        assert_eq!(cycle, [2, 3, 4, 5]);
        assert_eq!(super::cycle(&constraints).unwrap().len(), 4);
    }
}
