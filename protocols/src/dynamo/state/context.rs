//! What a client has seen of a key: the dots of all puts whose effect is in a value that it read.

use std::ops::RangeInclusive;

use sim_engine::{NodeId, VecMap};

/// Identifies a put of a key: the server that coordinated it, and its number there, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dot {
    /// The coordinator.
    pub server: NodeId,
    /// The number of the put.
    pub count: u64,
}

/// A set of dots: a version vector, and the dots beyond it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Context {
    /// All dots of a server up to this number are in the set.
    vector: VecMap<NodeId, u64>,
    /// The other dots in the set, in ascending order. Each of them follows a gap.
    dots: Vec<Dot>,
}

impl Context {
    /// Returns `true` if the dot is in the set.
    pub fn covers(&self, dot: Dot) -> bool {
        self.vector.get(&dot.server).is_some_and(|count| dot.count <= *count)
            || self.dots.binary_search(&dot).is_ok()
    }

    /// Adds a dot.
    pub fn add(&mut self, dot: Dot) {
        if let Err(position) = self.dots.binary_search(&dot) {
            self.dots.insert(position, dot);
        }
        self.compact();
    }

    /// Adds all dots of another set.
    pub fn merge(&mut self, other: &Self) {
        for (server, count) in other.vector.iter() {
            let own = self.vector.entry(*server).or_default();
            *own = (*own).max(*count);
        }
        self.dots = union(&self.dots, &other.dots);
        self.compact();
    }

    /// Returns the highest number of a put at this server, which is the entry of a vector clock.
    pub fn last(&self, server: NodeId) -> u64 {
        let end = self.dots.partition_point(|dot| dot.server <= server);
        let last = self.dots[..end].last().filter(|dot| dot.server == server);
        let beyond = last.map_or(0, |dot| dot.count);
        self.vector.get(&server).copied().unwrap_or(0).max(beyond)
    }

    /// Returns `true` if this set has the same or a higher entry for each server, compared as a
    /// vector clock: gaps are ignored.
    pub fn descends_from(&self, other: &Self) -> bool {
        let servers = other.vector.keys().copied().chain(other.dots.iter().map(|dot| dot.server));
        servers.into_iter().all(|server| self.last(server) >= other.last(server))
    }

    /// Returns the numbers in the set, by server.
    pub(crate) fn ranges(&self) -> Vec<(NodeId, RangeInclusive<u64>)> {
        let first = self.vector.iter().map(|(server, count)| (*server, 1..=*count));
        first.chain(self.dots.iter().map(|dot| (dot.server, dot.count..=dot.count))).collect()
    }

    /// Moves the dots without a gap before them into the vector.
    fn compact(&mut self) {
        let mut start = 0;
        while let Some(&Dot { server, .. }) = self.dots.get(start) {
            let known = self.vector.get(&server).copied().unwrap_or(0);
            let mut count = known;
            let mut end = start;
            while let Some(dot) = self.dots.get(end)
                && dot.server == server
                && dot.count <= count + 1
            {
                count = count.max(dot.count);
                end += 1;
            }
            if count > known {
                self.vector.insert(server, count);
            }
            self.dots.drain(start..end);
            start = self.dots.partition_point(|dot| dot.server <= server);
        }
    }
}

/// Merges two ascending lists.
fn union(mut one: &[Dot], mut two: &[Dot]) -> Vec<Dot> {
    let mut all = Vec::with_capacity(one.len().max(two.len()) + 1);
    while let (Some(first), Some(second)) = (one.first(), two.first()) {
        let least = *first.min(second);
        one = &one[usize::from(*first == least)..];
        two = &two[usize::from(*second == least)..];
        all.push(least);
    }
    all.extend_from_slice(one);
    all.extend_from_slice(two);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dot(server: u16, count: u64) -> Dot {
        Dot { server: NodeId::new(server), count }
    }

    #[test]
    fn a_gap_is_not_covered_until_it_is_filled() {
        let mut context = Context::default();
        context.add(dot(1, 1));
        context.add(dot(1, 3));
        assert!(context.covers(dot(1, 3)) && !context.covers(dot(1, 2)));
        context.add(dot(1, 2));
        assert_eq!((context.vector.len(), context.dots.len()), (1, 0));
        assert_eq!(context.last(NodeId::new(1)), 3);
    }

    #[test]
    fn merging_fills_the_gaps_of_each_server() {
        let context = |dots: &[Dot]| {
            let mut context = Context::default();
            for dot in dots {
                context.add(*dot);
            }
            context
        };
        let mut merged = context(&[dot(1, 2), dot(1, 5), dot(2, 3), dot(3, 2)]);
        merged.merge(&context(&[dot(1, 1), dot(1, 3), dot(1, 5), dot(3, 1), dot(3, 2)]));
        assert_eq!(merged.dots, [dot(1, 5), dot(2, 3)]);
        assert_eq!([1, 2, 3, 4].map(|server| merged.last(NodeId::new(server))), [5, 3, 2, 0]);
    }

    #[test]
    fn a_vector_clock_ignores_gaps() {
        let mut one = Context::default();
        let mut two = Context::default();
        one.add(dot(1, 1));
        two.add(dot(1, 2));
        assert!(two.descends_from(&one) && !one.descends_from(&two) && !two.covers(dot(1, 1)));
        one.add(dot(2, 1));
        assert!(!two.descends_from(&one));
    }
}
