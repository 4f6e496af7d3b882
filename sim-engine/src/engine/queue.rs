//! The event queue, ordered by time, then by insertion. It holds packed keys only; their data is in
//! slabs.
//!
//! A key has 128 bits. The next few are sorted; later ones lie in buckets, which are sorted when
//! their time comes.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::time::Instant;

const KIND_BITS: u32 = 4;
const INDEX_BITS: u32 = 24;
const SEQUENCE_BITS: u32 = 36;

/// The maximum number of queued entries of one kind.
pub(crate) const INDEX_LIMIT: u32 = 1 << INDEX_BITS;

/// Up to this number, all remaining keys are sorted at once.
const SORTED_MAX: usize = 32;
/// The maximum length of the sorted list for insertion.
const NEAR_MAX: usize = 64;
/// The maximum number of buckets in a page.
const BUCKETS_MAX: usize = 2048;

/// What a queued key refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A message arrives: an index of the mail.
    Mail,
    /// A corrupted message arrives, and the receiver detects it: an index of the mail.
    Corrupted,
    /// A corrupted message arrives undetected: an index of the mail.
    Mutated,
    /// A timer may be due: an index of the timer table.
    Timer,
    /// A sync may have ended, or tickets are to be reported: a node.
    Disk,
    /// A client may invoke its next operation: a node.
    Client,
    /// A step of the scenario is due: its index.
    Step,
    /// A stream of a connection may be due: its id.
    Link,
    /// A slow processor may have completed an input: a node.
    Processor,
    /// A stalled stream of datagrams may be due: its sender.
    Stall,
}

impl Kind {
    const fn number(self) -> u64 {
        match self {
            Self::Mail => 0,
            Self::Corrupted => 1,
            Self::Mutated => 2,
            Self::Timer => 3,
            Self::Disk => 4,
            Self::Client => 5,
            Self::Link => 6,
            Self::Processor => 7,
            Self::Step => 8,
            Self::Stall => 9,
        }
    }
}

const KINDS: [Kind; 1 << KIND_BITS] = {
    let mut kinds = [Kind::Step; 1 << KIND_BITS];
    kinds[0] = Kind::Mail;
    kinds[1] = Kind::Corrupted;
    kinds[2] = Kind::Mutated;
    kinds[3] = Kind::Timer;
    kinds[4] = Kind::Disk;
    kinds[5] = Kind::Client;
    kinds[6] = Kind::Link;
    kinds[7] = Kind::Processor;
    kinds[9] = Kind::Stall;
    kinds
};

/// The queue.
///
/// A few keys are kept in a sorted list, which is faster than a heap. If there are many, only the
/// next ones are sorted: later keys are in buckets by time, which are sorted when they are reached,
/// and keys after the last bucket wait for the next page of buckets.
#[derive(Clone, Debug)]
pub(crate) struct Queue {
    /// The keys before `near_end` that are not in `overflow`, latest first.
    near: Vec<u128>,
    /// Keys before `near_end` that did not fit into `near`.
    overflow: BinaryHeap<Reverse<u128>>,
    /// `u64::MAX` while all keys are in `near`.
    near_end: u64,
    page: Page,
    /// Keys after the page.
    rest: Vec<u128>,
    sequence: u64,
}

/// Buckets of equal duration in nanoseconds, a power of two.
///
/// The keys of all buckets are in one list, linked within each bucket. New keys reuse the slots
/// freed last, which are still cached.
#[derive(Clone, Debug)]
struct Page {
    start: u64,
    end: u64,
    shift: u32,
    /// The index of the newest key of each bucket, or `NO_KEY`.
    newest: Vec<u32>,
    keys: Vec<Chained>,
    /// The first free slot in `keys`, linked like a bucket.
    free: u32,
    /// The first bucket not yet reached.
    next: usize,
}

/// A key in a bucket.
#[derive(Clone, Copy, Debug)]
struct Chained {
    high: u64,
    low: u64,
    /// The index of the previous key of the bucket.
    previous: u32,
}

/// No index.
const NO_KEY: u32 = u32::MAX;

impl Default for Page {
    fn default() -> Self {
        let newest = Vec::new();
        let keys = Vec::new();
        let free = NO_KEY;
        Self { start: 0, end: 0, shift: 0, newest, keys, free, next: 0 }
    }
}

impl Default for Queue {
    fn default() -> Self {
        Self {
            near: Vec::new(),
            overflow: BinaryHeap::new(),
            near_end: u64::MAX,
            page: Page::default(),
            rest: Vec::new(),
            sequence: 0,
        }
    }
}

impl Queue {
    pub(crate) fn push(&mut self, at: Instant, kind: Kind, index: u32) {
        self.push_now(at, kind, index);
    }

    /// `push`, inlined where a call would cost too much.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "a call for each message costs several percent")]
    pub(crate) fn push_now(&mut self, at: Instant, kind: Kind, index: u32) {
        assert!(index < INDEX_LIMIT, "index out of range");
        self.sequence += 1;
        assert!(self.sequence < 1 << SEQUENCE_BITS, "a run has fewer than 2^36 events");
        let low = self.sequence << (KIND_BITS + INDEX_BITS)
            | kind.number() << INDEX_BITS
            | u64::from(index);
        let key = u128::from(at.nanos()) << 64 | u128::from(low);
        if at.nanos() < self.near_end && self.near.len() < NEAR_MAX {
            self.push_near(key);
        } else {
            self.push_far(at.nanos(), key);
        }
    }

    /// Insertion sort: faster than a search in a short list.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "a call for each message costs several percent")]
    fn push_near(&mut self, key: u128) {
        self.near.push(key);
        let near = self.near.as_mut_slice();
        let mut index = near.len() - 1;
        // The new key comes after all keys of the same time.
        while let Some(earlier) = index.checked_sub(1)
            && near[earlier] < key
        {
            near[index] = near[earlier];
            index = earlier;
        }
        near[index] = key;
    }

    #[inline(never)]
    fn push_far(&mut self, at: u64, key: u128) {
        if at >= self.near_end {
            if !self.page.put(at, key) {
                self.rest.push(key);
            }
        } else if self.near_end == u64::MAX {
            // The list has become too long: distribute it into buckets.
            self.rest.append(&mut self.near);
            self.rest.push(key);
            self.load_next_bucket();
        } else {
            self.overflow.push(Reverse(key));
        }
    }

    /// The next key that is due no later than `until`.
    #[inline]
    #[expect(
        clippy::as_conversions,
        clippy::cast_possible_truncation,
        reason = "unpacks the key; the masks keep the values in range"
    )]
    pub(crate) fn pop(&mut self, until: Instant) -> Option<(Instant, Kind, u32)> {
        let key = match self.near.last() {
            Some(key) if self.overflow.is_empty() => *key,
            _ => self.peek_next()?,
        };
        let at = Instant::from_nanos(time(key));
        if at > until {
            return None;
        }
        if self.overflow.is_empty() {
            self.near.pop();
        } else {
            self.take(key);
        }
        let low = key as u64;
        let kind = KINDS[(low >> INDEX_BITS & ((1 << KIND_BITS) - 1)) as usize];
        Some((at, kind, (low & ((1 << INDEX_BITS) - 1)) as u32))
    }

    /// The next key.
    #[inline(never)]
    fn peek_next(&mut self) -> Option<u128> {
        if self.near.is_empty() && self.overflow.is_empty() {
            self.load_next_bucket();
        }
        let overflowed = self.overflow.peek().map(|Reverse(key)| *key);
        self.near.last().copied().into_iter().chain(overflowed).min()
    }

    #[cold]
    fn take(&mut self, key: u128) {
        if self.near.last() == Some(&key) {
            self.near.pop();
        } else {
            self.overflow.pop();
        }
    }

    /// Sorts the next bucket that is not empty, of this page or the next. `near` is empty.
    fn load_next_bucket(&mut self) {
        while !self.page.next_bucket(&mut self.near, &mut self.near_end) {
            let earliest = self.rest.iter().min().map_or(u64::MAX, |key| time(*key));
            if self.rest.len() <= SORTED_MAX || earliest == u64::MAX {
                std::mem::swap(&mut self.near, &mut self.rest);
                (self.near_end, self.page.end) = (u64::MAX, 0);
                break;
            }
            self.page.begin(earliest, &mut self.rest);
        }
        self.near.sort_unstable_by(|a, b| b.cmp(a));
    }

    /// The indexes of the mail that arrives after `limit`, in no particular order.
    pub(crate) fn mail_after(&self, limit: Instant) -> impl Iterator<Item = u32> {
        let listed = self.near.iter().chain(&self.rest).copied();
        let overflowed = self.overflow.iter().map(|Reverse(key)| *key);
        let is_mail =
            |key: &u128| low(*key) >> INDEX_BITS & ((1 << KIND_BITS) - 1) == Kind::Mail.number();

        listed
            .chain(overflowed)
            .chain(self.page.entries())
            .filter(move |key| time(*key) > limit.nanos())
            .filter(is_mail)
            .filter_map(|key| u32::try_from(low(key) & ((1 << INDEX_BITS) - 1)).ok())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.near.is_empty()
            && self.overflow.is_empty()
            && self.rest.is_empty()
            && self.page.is_empty()
    }
}

impl Page {
    /// Adds a key to its bucket. Returns false if its time is after the page.
    #[inline]
    fn put(&mut self, at: u64, key: u128) -> bool {
        if at >= self.end {
            return false;
        }
        let bucket = usize::try_from((at - self.start) >> self.shift).ok();
        let Some(newest) = bucket.and_then(|bucket| self.newest.get_mut(bucket)) else {
            return false;
        };
        let key = Chained { high: time(key), low: low(key), previous: *newest };
        if let Some(free) = self.keys.get_mut(to_usize(self.free)) {
            *newest = std::mem::replace(&mut self.free, free.previous);
            *free = key;
        } else {
            *newest = u32::try_from(self.keys.len()).unwrap_or(NO_KEY);
            self.keys.push(key);
        }
        true
    }

    /// Moves the keys of the next non-empty bucket to `near`. Returns false if there is none.
    fn next_bucket(&mut self, near: &mut Vec<u128>, near_end: &mut u64) -> bool {
        if self.end == 0 {
            return false;
        }
        while let Some(newest) = self.newest.get_mut(self.next) {
            self.next += 1;
            let first = std::mem::replace(newest, NO_KEY);
            if first == NO_KEY {
                continue;
            }
            let mut index = first;
            while let Some(key) = self.keys.get_mut(to_usize(index)) {
                near.push(u128::from(key.high) << 64 | u128::from(key.low));
                index = key.previous;
                if index == NO_KEY {
                    key.previous = std::mem::replace(&mut self.free, first);
                }
            }
            *near_end = self.end_of(self.next);
            return true;
        }
        *near_end = self.end;
        false
    }

    /// The keys of all buckets that have not been reached.
    fn entries(&self) -> impl Iterator<Item = u128> {
        let key_at = |index: u32| self.keys.get(to_usize(index));
        let bucket = move |newest: &u32| {
            std::iter::successors(key_at(*newest), move |key| key_at(key.previous))
        };
        self.newest
            .iter()
            .flat_map(bucket)
            .map(|key| u128::from(key.high) << 64 | u128::from(key.low))
    }

    fn is_empty(&self) -> bool {
        self.newest.iter().all(|newest| *newest == NO_KEY)
    }

    /// The end of the first `n` buckets.
    fn end_of(&self, n: usize) -> u64 {
        let length = u128::try_from(n).unwrap_or(u128::MAX).saturating_mul(1 << self.shift);
        u64::try_from(length.saturating_add(u128::from(self.start))).unwrap_or(u64::MAX)
    }

    /// Begins a page that covers three quarters of the remaining keys, and distributes them.
    fn begin(&mut self, start: u64, rest: &mut Vec<u128>) {
        let most = rest.len() * 3 / 4;
        let length = time(*rest.select_nth_unstable(most).1) - start;
        let n = rest.len().next_power_of_two().min(BUCKETS_MAX);
        let each = length / u64::try_from(n).unwrap_or(1);
        (self.start, self.shift) = (start, u64::BITS - each.leading_zeros());
        self.newest.clear();
        self.newest.resize(n, NO_KEY);
        (self.end, self.next) = (self.end_of(n), 0);
        rest.retain(|key| !self.put(time(*key), *key));
    }
}

#[inline]
#[expect(clippy::as_conversions, reason = "the high half fits")]
fn time(key: u128) -> u64 {
    (key >> 64) as u64
}

/// A `u32` index for slices.
#[inline]
#[expect(clippy::as_conversions, reason = "u32 fits in usize on all supported platforms")]
pub(crate) fn to_usize(index: u32) -> usize {
    index as usize
}

#[inline]
#[expect(clippy::as_conversions, clippy::cast_possible_truncation, reason = "keeps the low half")]
fn low(key: u128) -> u64 {
    key as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_times_keep_insertion_order() {
        let mut queue = Queue::default();
        let at = Instant::from_nanos;
        queue.push(at(5), Kind::Mail, 1);
        queue.push(at(3), Kind::Timer, 2);
        queue.push(at(5), Kind::Disk, 3);
        queue.push(at(3), Kind::Step, INDEX_LIMIT - 1);
        let order: Vec<_> = std::iter::from_fn(|| queue.pop(at(9))).collect();
        assert_eq!(
            order,
            [
                (at(3), Kind::Timer, 2),
                (at(3), Kind::Step, INDEX_LIMIT - 1),
                (at(5), Kind::Mail, 1),
                (at(5), Kind::Disk, 3),
            ]
        );
    }

    /// Compares the queue with a heap, for few and many keys, near and far.
    #[test]
    fn queue_has_the_order_of_a_heap() {
        let mut rng = crate::rng::Rng::new(5, crate::rng::RngPurpose::Chaos, 0);
        let mut queue = Queue::default();
        let mut heap = BinaryHeap::new();
        let mut now = 0;
        let mut sequence = 0;
        for wanted in [0, 3, 40, 100, 3_000, 20, 300, 0] {
            for _ in 0..6_000 {
                let far = [0, 1, 10, 1_000, 1_000_000, u64::MAX - now]
                    [usize::try_from(rng.below(6)).unwrap()];
                if heap.len() < wanted || (heap.len() == wanted && rng.chance(500_000)) {
                    let time = now + rng.between(0, far);
                    sequence += 1;
                    heap.push(Reverse((time, sequence)));
                    queue.push(Instant::from_nanos(time), Kind::Mail, sequence);
                }
                if heap.len() > wanted {
                    let expected = heap.pop().map(|Reverse((time, index))| {
                        (Instant::from_nanos(time), Kind::Mail, index)
                    });
                    let found = queue.pop(Instant::NEVER);
                    assert_eq!(found, expected);
                    now = found.map_or(now, |(at, ..)| at.nanos().min(1 << 40));
                }
            }
            assert_eq!(queue.is_empty(), heap.is_empty());

            let limit = now + 500;
            let later = heap.iter().filter(|Reverse((time, _))| *time > limit);
            let mut expected: Vec<u32> = later.map(|Reverse((_, index))| *index).collect();
            let mut found: Vec<u32> = queue.mail_after(Instant::from_nanos(limit)).collect();
            expected.sort_unstable();
            found.sort_unstable();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn pop_stops_at_time_limit() {
        let mut queue = Queue::default();
        queue.push(Instant::from_nanos(10), Kind::Mail, 0);
        assert_eq!(queue.pop(Instant::from_nanos(9)), None);
        assert!(!queue.is_empty());
    }
}
