//! The backlog: the end of the replication stream, kept for replicas that reconnect.

use std::collections::VecDeque;

use super::entry::Entry;

/// The usable size of a block of the backlog. The backlog is released in whole blocks.
const BLOCK: u64 = 20_440;
/// The memory that a block needs beside its content.
const BLOCK_OVERHEAD: u64 = 64;

/// The last part of the replication stream.
///
/// It is also the output buffer of replicas that wait for the end of a full synchronization.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Backlog {
    /// The offset of the first byte.
    first: u64,
    /// The offset of the last byte, or `first - 1`.
    last: u64,
    /// Each command with the offset of its last byte. The first one may have lost some bytes.
    entries: VecDeque<(u64, Entry)>,
    /// The offsets of the writes among them. An idle stream has thousands of other commands.
    writes: VecDeque<u64>,
}

impl Backlog {
    /// Creates an empty backlog for a stream of which `offset` bytes exist.
    pub fn new(offset: u64) -> Self {
        Self { first: offset + 1, last: offset, entries: VecDeque::new(), writes: VecDeque::new() }
    }

    /// Returns the offset of the first byte.
    pub const fn first(&self) -> u64 {
        self.first
    }

    /// Returns the number of bytes.
    pub const fn len(&self) -> u64 {
        self.last + 1 - self.first
    }

    /// Returns `true` if the backlog contains no bytes.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Appends a command. Releases the blocks that are neither within `size` nor, from the offset
    /// `needed` on, needed by a replica.
    pub fn push(&mut self, entry: Entry, size: u64, needed: Option<u64>) {
        let bytes = entry.bytes();
        self.push_measured(entry, bytes, size, needed);
    }

    /// The same for a command whose length is known.
    pub(in crate::redis) fn push_measured(
        &mut self,
        entry: Entry,
        bytes: u64,
        size: u64,
        needed: Option<u64>,
    ) {
        self.last += bytes;
        if entry.is_write() {
            self.writes.push_back(self.last);
        }
        self.entries.push_back((self.last, entry));
        let is_needed = |next: u64| needed.is_some_and(|offset| offset < next);
        while self.len() > size + BLOCK && !is_needed(self.first + BLOCK) {
            self.first += BLOCK;
            while self.entries.front().is_some_and(|(end, _)| *end < self.first) {
                self.entries.pop_front();
            }
            self.writes.drain(..self.writes.partition_point(|end| *end < self.first));
        }
    }

    /// Removes the last commands that match, and returns their length.
    pub fn remove_last(&mut self, matches: impl Fn(&Entry) -> bool) -> u64 {
        let before = self.last;
        while self.entries.back().is_some_and(|(_, entry)| matches(entry)) {
            self.last -= self.entries.pop_back().map_or(0, |(_, entry)| entry.bytes());
        }
        self.writes.truncate(self.writes.partition_point(|end| *end <= self.last));
        before - self.last
    }

    /// Returns the same commands, as if the last byte had this offset.
    #[must_use]
    pub fn moved_to(self, offset: u64) -> Self {
        let moved = |old: u64| (old + offset).saturating_sub(self.last);
        let entries = self.entries.into_iter().map(|(end, entry)| (moved(end), entry)).collect();
        let writes = self.writes.into_iter().map(moved).collect();
        Self { first: moved(self.first).max(1), last: offset, entries, writes }
    }

    /// Returns the memory of the output buffer of a replica that has read the stream up to before
    /// `next`.
    pub const fn buffered(&self, next: u64) -> u64 {
        let blocks = (self.block_of(self.last) + 1).saturating_sub(self.block_of(next));
        blocks * (BLOCK + BLOCK_OVERHEAD)
    }

    const fn block_of(&self, offset: u64) -> u64 {
        offset.saturating_sub(self.first) / BLOCK
    }

    /// Returns `true` if the stream can be continued at the offset `next`.
    pub const fn reaches(&self, next: u64) -> bool {
        self.first <= next && next <= self.last + 1
    }

    /// Returns the stream from the offset `next` on. If that is within a command, its remaining
    /// bytes are meaningless.
    pub fn since(&self, next: u64) -> Vec<Entry> {
        let start = self.entries.partition_point(|(end, _)| *end < next);
        let mut rest: Vec<Entry> =
            self.entries.range(start..).map(|(_, entry)| entry.clone()).collect();
        if let (Some((end, entry)), Some(first)) = (self.entries.get(start), rest.first_mut()) {
            let left = end + 1 - next;
            if left < entry.bytes() {
                *first = Entry::Part(u32::try_from(left).unwrap_or(u32::MAX));
            }
        }
        rest
    }

    /// Returns the commands that end after an offset, with the offsets of their last bytes.
    pub(in crate::redis) fn commands_after(
        &self,
        offset: u64,
    ) -> impl Iterator<Item = &(u64, Entry)> {
        let later = self.entries.iter().rev().take_while(|(end, _)| *end > offset).count();
        self.entries.range(self.entries.len() - later..)
    }

    /// Returns the writes with the offsets of their last bytes, newest first.
    pub fn latest_writes(&self) -> impl Iterator<Item = (u64, &Entry)> {
        let find = |at: &u64| self.entries.get(self.entries.partition_point(|(end, _)| end < at));
        self.writes.iter().rev().filter_map(find).map(|(end, entry)| (*end, entry))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_blocks_are_released() {
        let mut backlog = Backlog::new(0);
        for _ in 0..811 {
            backlog.push(Entry::Part(100), 16_384, None);
        }
        // As in a recording of Redis: 81,103 bytes, the first one 61,321.
        backlog.push(Entry::Part(3), 16_384, None);
        assert_eq!((backlog.first(), backlog.len()), (61_321, 19_783));
        assert_eq!(backlog.since(81_101), [Entry::Part(3)]);
        assert_eq!(backlog.since(81_100).len(), 2);
        assert!(backlog.reaches(81_104) && !backlog.reaches(81_105));
        assert!(backlog.reaches(61_321) && !backlog.reaches(61_320));
    }

    #[test]
    fn a_needed_block_is_kept() {
        let mut backlog = Backlog::new(0);
        for _ in 0..811 {
            backlog.push(Entry::Part(100), 16_384, Some(20_500));
        }
        assert_eq!(backlog.first(), 20_441);
        assert_eq!(backlog.buffered(20_500), 3 * 20_504);
    }
}
