//! Finds the series of failures among the operations of one client.
//!
//! Unless the protocol tells which keys share a shard, served operations on other keys interrupt a
//! series. They do not if failures return so soon, or so often, that they have one cause. Failures
//! of a known shard also have one cause if nothing changes between them.

use std::collections::{BTreeMap, BTreeSet};

use super::attempt::{Attempt, Service};
use super::{Outage, Shards};
use crate::protocol::node::{Key, RunNotes};
use crate::time::{Duration, Instant};

/// The rounds of failures that show an outage of one key or shard. Two short outages can hit one
/// that is not used between them.
const KEY_ROUNDS: usize = 3;
/// The rounds of failures that show an outage of a share of the keys.
const SHARE_ROUNDS: usize = 5;
/// The most served operations between these rounds. With one of five shards down, a longer streak
/// follows one failure in a thousand.
const STREAK_MAX: usize = 30;
/// A client is idle in a pause that is this many times as long as the intervals near it.
const IDLE_FACTOR: u64 = 10;
/// The intervals on each side that count as near. Fewer would make random intervals look idle.
const IDLE_NEIGHBORS: usize = 8;

/// An attempt in a selection of those of a client.
#[derive(Clone, Copy, Debug)]
struct Entry<'a> {
    attempt: &'a Attempt<'a>,
    /// The number of served attempts before it. Failures in a row are one round.
    round: usize,
    /// The number of idle periods of the client before it.
    spell: usize,
}

/// The served operations on other keys that do not interrupt a series.
#[derive(Clone, Copy, Debug)]
enum Bridge<'r> {
    /// Those that take less time than the failure before them.
    Brief,
    /// At most [`STREAK_MAX`] in a row.
    Few,
    /// Any, while none of these changes occurs. For the attempts on one shard.
    Unchanged(&'r [Instant]),
}

/// Attempts that were not served in time, and have one cause.
#[derive(Debug)]
struct Series<'a> {
    first: &'a Attempt<'a>,
    last: Entry<'a>,
    keys: BTreeSet<Option<Key>>,
    rounds: usize,
    /// The longest time between the starts of two of them.
    pace: Duration,
    /// The most served attempts between two of them.
    streak: usize,
    /// The start of the attempt that follows it.
    next_start: Option<Instant>,
    has_ended: bool,
}

/// Adds the outages of a client that runs until `end`. They may overlap.
pub(super) fn find(
    attempts: &[Attempt<'_>],
    end: Instant,
    run: &RunNotes,
    outages: &mut Vec<Outage>,
) {
    if attempts.iter().all(|attempt| attempt.service == Service::Served) {
        return;
    }
    find_among(&entries(attempts.iter()), end, run, outages);
    // A served read does not end an outage of writes.
    let writes = attempts.iter().filter(|attempt| attempt.is_write());
    if writes.clone().any(|write| write.service == Service::Denied) {
        find_among(&entries(writes), end, run, outages);
    }
}

fn entries<'a>(attempts: impl Iterator<Item = &'a Attempt<'a>>) -> Vec<Entry<'a>> {
    let mut served = 0;
    let entry = |attempt: &'a Attempt<'a>| {
        let round = served;
        served += usize::from(attempt.service != Service::Denied);
        Entry { attempt, round, spell: 0 }
    };
    let mut entries: Vec<_> = attempts.map(entry).collect();
    for index in 1..entries.len() {
        entries[index].spell =
            entries[index - 1].spell + usize::from(is_idle_before(&entries, index));
    }
    entries
}

fn find_among(entries: &[Entry<'_>], end: Instant, run: &RunNotes, outages: &mut Vec<Outage>) {
    let shards = &run.shards;
    let brief = all_series(entries, Bridge::Brief, shards);
    outages.extend(brief.iter().map(|series| series.outage_at_its_pace(end)));
    // A late reply ends a series, so all its rounds but the last one have a denial.
    let denials = entries.iter().filter(|entry| entry.attempt.service == Service::Denied);
    if denials.count() + 1 < KEY_ROUNDS {
        return;
    }
    let mut of_share = all_series(entries, Bridge::Few, shards);
    of_share.retain(|series| series.rounds >= SHARE_ROUNDS);
    outages.extend(of_share.iter().map(|series| series.outage_at_its_pace(end)));
    let by_key = by_denied(entries, Some);
    let by_shard = by_denied(entries, |key| shards.get(&key?));
    for selection in by_key.values().chain(by_shard.values()) {
        let mut all = all_series(selection, Bridge::Brief, shards);
        all.retain(|series| series.rounds >= KEY_ROUNDS);
        // The next use of a key can be long after its recovery.
        outages.extend(all.iter().map(|series| series.outage(series.last.attempt.end)));
    }
    for selection in by_shard.values() {
        let mut all = all_series(selection, Bridge::Unchanged(&run.changes), shards);
        all.retain(|series| series.rounds > 1);
        outages.extend(all.iter().map(|series| series.outage(series.last.attempt.end)));
    }
}

/// The attempts on each group of keys in which one was denied.
fn by_denied<'a, G: Ord>(
    entries: &[Entry<'a>],
    group_of: impl Fn(Option<Key>) -> Option<G>,
) -> BTreeMap<G, Vec<Entry<'a>>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for entry in entries.iter().filter(|entry| entry.attempt.service == Service::Denied) {
        groups.extend(entry.attempt.keys().filter_map(&group_of).map(|group| (group, Vec::new())));
    }
    for entry in entries {
        for group in entry.attempt.keys().filter_map(&group_of) {
            if let Some(own) = groups.get_mut(&group) {
                own.push(*entry);
            }
        }
    }
    groups
}

fn all_series<'a>(entries: &[Entry<'a>], bridge: Bridge<'_>, shards: &Shards) -> Vec<Series<'a>> {
    let next_failure = |from: usize| {
        (from..entries.len()).find(|index| entries[*index].attempt.service != Service::Served)
    };
    let mut all = Vec::new();
    let mut open: Option<Series<'a>> = None;
    let mut current = next_failure(0);
    while let Some(index) = current {
        let mut series = open.take().unwrap_or_else(|| Series::new(entries[index]));
        current = next_failure(index + 1);
        let served = &entries[index + 1..current.unwrap_or(entries.len())];
        let is_repaired = series.is_repaired_by(served, shards);
        let continues = |next: &usize| {
            !is_repaired
                && bridge.spans(series.last.attempt, served.len(), entries[*next].attempt)
                && !bridge.has_idle_time(entries, index, *next)
        };
        if let Some(next) = current.filter(continues) {
            series.add(entries[next], served.len());
            open = Some(series);
        } else {
            series.next_start = entries.get(index + 1).map(|next| next.attempt.start);
            series.has_ended = is_repaired || served.len() > series.streak;
            all.push(series);
        }
    }
    all
}

/// True if the pause before an attempt is much longer than the intervals near it.
fn is_idle_before(entries: &[Entry<'_>], index: usize) -> bool {
    let pause = entries[index].attempt.start.since(entries[index - 1].attempt.end);
    let interval = |to: usize| entries[to].attempt.start.since(entries[to - 1].attempt.start);
    let first = index.saturating_sub(IDLE_NEIGHBORS).max(1);
    let last = (index + IDLE_NEIGHBORS).min(entries.len() - 1);
    let mut near = (first..=last).filter(|other| *other != index);
    first < last && near.all(|other| pause > interval(other).times(IDLE_FACTOR))
}

impl Bridge<'_> {
    /// True if two failures with `served` attempts between them belong to one series.
    fn spans(self, last: &Attempt<'_>, served: usize, next: &Attempt<'_>) -> bool {
        match self {
            Self::Brief => served == 0 || next.start.since(last.end) < last.end.since(last.start),
            Self::Few => served <= STREAK_MAX,
            Self::Unchanged(changes) => {
                let change = changes.get(changes.partition_point(|at| *at < last.end));
                served == 0 && change.is_none_or(|at| *at > next.start)
            }
        }
    }

    /// True if the client is idle between the entries at two indices.
    fn has_idle_time(self, entries: &[Entry<'_>], from: usize, to: usize) -> bool {
        match self {
            Self::Brief | Self::Few => (from + 1..=to).any(|after| is_idle_before(entries, after)),
            // A client that uses only other shards for a while is not idle.
            Self::Unchanged(_) => entries[from].spell != entries[to].spell,
        }
    }
}

impl<'a> Series<'a> {
    fn new(first: Entry<'a>) -> Self {
        Self {
            first: first.attempt,
            last: first,
            keys: first.attempt.keys().collect(),
            rounds: 1,
            pace: Duration::ZERO,
            streak: 0,
            next_start: None,
            has_ended: false,
        }
    }

    /// Adds a failure that follows `served` attempts.
    fn add(&mut self, next: Entry<'a>, served: usize) {
        if next.attempt.service == Service::Denied {
            self.keys.extend(next.attempt.keys());
        }
        self.rounds += usize::from(next.round != self.last.round);
        self.pace = self.pace.max(next.attempt.start.since(self.last.attempt.start));
        self.streak = self.streak.max(served);
        self.last = next;
    }

    /// True if it ends with a late reply, unless that is from another shard, or if one of the
    /// attempts that follow serves a key that has failed.
    fn is_repaired_by(&self, served: &[Entry<'_>], shards: &Shards) -> bool {
        let shard = |key: Option<Key>| shards.get(&key?);
        let may_share_shard = |late| {
            let differs = |failed| shard(failed).zip(shard(late)).is_some_and(|(a, b)| a != b);
            !self.keys.iter().copied().all(differs)
        };
        let last = self.last.attempt;
        let mut keys = served.iter().flat_map(|entry| entry.attempt.keys());
        last.service == Service::Late && last.keys().any(may_share_shard)
            || keys.any(|key| self.keys.contains(&key))
    }

    /// The outage until the next attempt or `end_of_run`, if the client has kept its pace so long.
    fn outage_at_its_pace(&self, end_of_run: Instant) -> Outage {
        let last = self.last.attempt;
        let next = self.next_start.unwrap_or(end_of_run).max(last.end);
        let lasts = last.service == Service::Denied && next.since(last.end) <= self.pace;
        self.outage(if lasts { next } else { last.end })
    }

    const fn outage(&self, end: Instant) -> Outage {
        let Attempt { client, start, error, .. } = *self.first;
        Outage { client, time: start..end, error, has_ended: self.has_ended }
    }
}
