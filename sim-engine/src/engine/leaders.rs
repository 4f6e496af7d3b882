//! Measures the time with two leaders, and without any.

use std::ops::Range;

use crate::id::NodeId;
use crate::protocol::node::{LedShards, ShardClaim};
use crate::time::{Duration, Instant};

/// The leaders of a run over time.
#[derive(Clone, Debug, Default)]
pub(super) struct Leaders {
    since: Instant,
    /// The number of running nodes that lead.
    count: u32,
    had_leader: bool,
    /// The nodes that start as leaders. Without declared shards, each is taken to have its own.
    at_start: u32,
    /// `None` until a node declares the shards that it leads.
    shards: Option<Shards>,
    overlaps: Vec<Range<Instant>>,
    leaderless: Duration,
}

/// What [`Leaders`] has measured.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct LeaderTimes {
    /// The periods with two leaders.
    pub(super) overlaps: Vec<Range<Instant>>,
    pub(super) leaderless: Duration,
}

#[derive(Clone, Copy, Debug, Default)]
struct Anomalies {
    has_two_leaders: bool,
    lacks_leader: bool,
}

#[derive(Clone, Debug, Default)]
struct Shards {
    /// By node.
    led: Vec<Vec<LedShards>>,
    /// The shards that have had a leader.
    known: Vec<Range<u64>>,
    /// The shards that need one.
    existing: Vec<Range<u64>>,
    /// `None` after a change.
    anomalies: Option<Anomalies>,
}

/// The change of the counts at the first shard of a range, or after its last one.
#[derive(Clone, Copy, Debug, Default)]
struct Edge {
    shard: u64,
    leaders: i32,
    handovers: i32,
    known: i32,
}

impl Leaders {
    pub(super) fn set_count(&mut self, now: Instant, count: u32) {
        self.add_up(now);
        self.count = count;
        self.had_leader |= count > 0;
        if now == Instant::ZERO {
            self.at_start = self.at_start.max(count);
        }
    }

    /// Returns the shards that a node leads; `None` if it has never declared any.
    #[inline]
    pub(super) fn shards_of(&self, node: NodeId) -> Option<&[LedShards]> {
        Some(self.shards.as_ref()?.led.get(node.index())?)
    }

    pub(super) fn set_shards(&mut self, now: Instant, node: NodeId, led: Vec<LedShards>) {
        self.add_up(now);
        let shards = self.shards.get_or_insert_default();
        if shards.led.len() <= node.index() {
            shards.led.resize_with(node.index() + 1, Vec::new);
        }
        for LedShards { shards: range, claim } in &led {
            match claim {
                ShardClaim::Leads => shards.known.push(range.clone()),
                ShardClaim::Exist if !shards.existing.contains(range) => {
                    shards.existing.push(range.clone());
                }
                ShardClaim::Exist | ShardClaim::HandsOverTo(_) => {}
            }
        }
        shards.led[node.index()] = led;
        shards.anomalies = None;
    }

    fn add_up(&mut self, now: Instant) {
        let since = std::mem::replace(&mut self.since, now);
        if since == now {
            return;
        }
        let anomalies = match &mut self.shards {
            Some(shards) => shards.anomalies(),
            None => Anomalies {
                has_two_leaders: self.count > self.at_start.max(1),
                lacks_leader: self.count == 0 && self.had_leader,
            },
        };
        if anomalies.lacks_leader {
            self.leaderless = self.leaderless + (now - since);
        }
        if anomalies.has_two_leaders {
            match self.overlaps.last_mut() {
                Some(last) if last.end == since => last.end = now,
                _ => self.overlaps.push(since..now),
            }
        }
    }

    pub(super) fn finish(mut self, now: Instant) -> LeaderTimes {
        self.add_up(now);
        if self.shards.as_mut().is_some_and(Shards::has_one_never_led) {
            self.leaderless = now - Instant::ZERO;
        }
        LeaderTimes { overlaps: self.overlaps, leaderless: self.leaderless }
    }
}

impl Shards {
    fn has_one_never_led(&mut self) -> bool {
        self.anomalies();
        let is_known = |needed: &Range<u64>| {
            self.known.iter().any(|known| known.start <= needed.start && needed.end <= known.end)
        };
        !self.existing.iter().all(|needed| needed.is_empty() || is_known(needed))
    }

    fn leads(&self, node: NodeId, shard: u64) -> bool {
        let mut led = self.led.get(node.index()).into_iter().flatten();
        led.any(|led| led.claim == ShardClaim::Leads && led.shards.contains(&shard))
    }

    /// Returns what is wrong with any shard, and joins the adjacent ranges of `known`.
    fn anomalies(&mut self) -> Anomalies {
        if let Some(anomalies) = self.anomalies {
            return anomalies;
        }
        let edges = self.edges();
        let mut anomalies = Anomalies::default();
        let mut sum = Edge::default();
        self.known.clear();
        for pair in edges.windows(2) {
            sum.leaders += pair[0].leaders;
            sum.handovers += pair[0].handovers;
            sum.known += pair[0].known;
            let shards = pair[0].shard..pair[1].shard;
            if shards.is_empty() || sum.leaders + sum.known == 0 {
                continue;
            }
            anomalies.has_two_leaders |= sum.leaders - sum.handovers > 1;
            anomalies.lacks_leader |= sum.leaders == 0;
            match self.known.last_mut() {
                Some(last) if last.end == shards.start => last.end = shards.end,
                _ => self.known.push(shards),
            }
        }
        *self.anomalies.insert(anomalies)
    }

    /// The edges of all ranges, in the order of the shards.
    fn edges(&self) -> Vec<Edge> {
        let mut edges = Vec::new();
        let ends = |shards: &Range<u64>| [(shards.start, 1), (shards.end, -1)];
        for led in self.led.iter().flatten() {
            for (shard, change) in ends(&led.shards) {
                edges.push(match led.claim {
                    ShardClaim::Leads => Edge { shard, leaders: change, ..Edge::default() },
                    ShardClaim::HandsOverTo(successor)
                        if self.leads(successor, led.shards.start) =>
                    {
                        Edge { shard, handovers: change, ..Edge::default() }
                    }
                    ShardClaim::HandsOverTo(_) | ShardClaim::Exist => continue,
                });
            }
        }
        for (shard, known) in self.known.iter().flat_map(ends) {
            edges.push(Edge { shard, known, ..Edge::default() });
        }
        edges.sort_unstable_by_key(|edge| edge.shard);
        edges
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Instant {
        Instant::ZERO + Duration::millis(ms)
    }

    fn times(overlap: Option<Range<u64>>, leaderless: u64) -> LeaderTimes {
        let overlaps = overlap.map(|ms| at(ms.start)..at(ms.end)).into_iter().collect();
        LeaderTimes { overlaps, leaderless: Duration::millis(leaderless) }
    }

    /// Two nodes, each with five shards.
    fn two_shards() -> Leaders {
        let mut leaders = Leaders::default();
        leaders.set_shards(at(0), NodeId::new(0), vec![LedShards::new(0..5)]);
        leaders.set_shards(at(0), NodeId::new(1), vec![LedShards::new(5..10)]);
        leaders
    }

    #[test]
    fn times_add_up() {
        let mut leaders = Leaders::default();
        leaders.set_count(at(10), 1);
        leaders.set_count(at(50), 2);
        leaders.set_count(at(60), 3);
        leaders.set_count(at(80), 0);
        assert_eq!(leaders.finish(at(100)), times(Some(50..80), 20));
    }

    #[test]
    fn leaders_at_the_start_are_those_of_different_shards() {
        let mut leaders = Leaders::default();
        leaders.set_count(at(0), 3);
        leaders.set_count(at(50), 4);
        leaders.set_count(at(80), 3);
        assert_eq!(leaders.finish(at(100)), times(Some(50..80), 0));
    }

    #[test]
    fn one_shard_has_two_leaders_while_another_has_none() {
        let mut leaders = two_shards();
        leaders.set_shards(at(10), NodeId::new(1), Vec::new());
        leaders.set_shards(at(30), NodeId::new(2), vec![LedShards::new(0..5)]);
        leaders.set_shards(at(45), NodeId::new(0), Vec::new());
        leaders.set_shards(at(70), NodeId::new(3), vec![LedShards::new(5..10)]);
        assert_eq!(leaders.finish(at(100)), times(Some(30..45), 60));
    }

    #[test]
    fn shard_lacks_a_leader_only_after_its_first_one() {
        let mut leaders = two_shards();
        leaders.set_shards(at(40), NodeId::new(2), vec![LedShards::new(20..21)]);
        leaders.set_shards(at(90), NodeId::new(2), Vec::new());
        assert_eq!(leaders.finish(at(100)), times(None, 10));
    }

    #[test]
    fn shard_that_never_has_a_leader_lacks_one_for_the_whole_run() {
        let leaderless = |end| {
            let mut leaders = two_shards();
            leaders.set_shards(at(0), NodeId::new(2), vec![LedShards::existing(0..end)]);
            leaders.finish(at(100)).leaderless
        };
        assert_eq!([leaderless(10), leaderless(11)], [Duration::ZERO, Duration::millis(100)]);
    }

    #[test]
    fn third_node_in_a_handover_is_a_second_leader() {
        let mut leaders = two_shards();
        let source = vec![LedShards::new(0..5), LedShards::handover(4, NodeId::new(1))];
        leaders.set_shards(at(10), NodeId::new(0), source);
        leaders.set_shards(at(20), NodeId::new(2), vec![LedShards::new(4..5)]);
        assert_eq!(leaders.finish(at(100)), times(Some(20..100), 0));
    }

    #[test]
    fn successor_in_a_handover_is_no_second_leader() {
        let mut leaders = two_shards();
        let source = vec![LedShards::new(0..5), LedShards::handover(4, NodeId::new(1))];
        leaders.set_shards(at(10), NodeId::new(0), source);
        leaders.set_shards(at(20), NodeId::new(1), vec![LedShards::new(4..10)]);
        leaders.set_shards(at(30), NodeId::new(1), vec![LedShards::new(3..10)]);
        leaders.set_shards(at(50), NodeId::new(0), vec![LedShards::new(0..3)]);
        assert_eq!(leaders.finish(at(100)), times(Some(30..50), 0));
    }
}
