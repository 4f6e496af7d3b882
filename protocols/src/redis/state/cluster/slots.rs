//! Hash slots: the slot of a key, sets of slots, and their owners.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use serde::Deserialize;
use sim_engine::{Detail, Key, NodeId};

use crate::kit::ToDetail;

/// The number of hash slots.
pub const SLOTS: u16 = 16_384;

/// Returns the slot of a key. If the key has a hash tag, only the tag counts.
///
/// ```
/// use protocols::redis::cluster::key_slot;
/// assert_eq!((key_slot("foo"), key_slot("bar")), (12182, 5061));
/// assert_eq!((key_slot("foo{bar}{zap}"), key_slot("foo{}{bar}")), (5061, 8363));
/// ```
pub fn key_slot(key: &str) -> u16 {
    let tag = key.split_once('{').and_then(|(_, rest)| rest.split_once('}')).map(|(tag, _)| tag);
    crc16(tag.filter(|tag| !tag.is_empty()).unwrap_or(key)) % SLOTS
}

pub(crate) fn slot_of(key: Key) -> u16 {
    key_slot(key.as_str())
}

/// CRC-16/XMODEM.
pub(crate) fn crc16(text: &str) -> u16 {
    let shift = |crc: u16, _| (crc << 1) ^ ((crc >> 15) * 0x1021);
    text.bytes().fold(0, |crc, byte| (0..8).fold(crc ^ (u16::from(byte) << 8), shift))
}

pub(crate) fn parse_slot(word: &str) -> Result<u16, String> {
    let slot = word.trim().parse().ok().filter(|slot| *slot < SLOTS);
    slot.ok_or_else(|| format!("a slot must be between 0 and 16383; found `{word}`"))
}

pub(super) fn parse_range(first: &str, last: &str) -> Result<Range<u16>, String> {
    let range = Some(parse_slot(first)?..parse_slot(last)? + 1).filter(|it| !it.is_empty());
    range.ok_or_else(|| format!("the first slot {first} is greater than the last slot {last}"))
}

/// Ranges of slots, written `0-5460,7000`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize)]
#[serde(try_from = "String")]
pub struct Slots(Arc<[Range<u16>]>);

impl Slots {
    pub(crate) fn one(slot: u16) -> Self {
        std::iter::once(slot..slot + 1).collect()
    }

    pub(crate) fn ranges(&self) -> impl Iterator<Item = Range<u16>> {
        self.0.iter().cloned()
    }

    pub(crate) fn len(&self) -> usize {
        self.ranges().map(|range| range.len()).sum()
    }

    pub(crate) fn contains(&self, slot: u16) -> bool {
        self.ranges().any(|range| range.contains(&slot))
    }

    /// The first slot of each range, and the one after it.
    fn edges(&self) -> impl Iterator<Item = u16> {
        self.ranges().flat_map(|range| [range.start, range.end])
    }

    /// Returns the slots that meet a condition, which can change only at these edges. So it is
    /// tested once for each piece, instead of 16,384 times.
    pub(crate) fn filter(
        &self,
        edges: impl Iterator<Item = u16>,
        keeps: impl Fn(u16) -> bool,
    ) -> Self {
        let mut edges: Vec<u16> = edges.collect();
        edges.sort_unstable();
        let mut pieces = Vec::new();
        for Range { mut start, end } in self.ranges() {
            while start < end {
                let next = edges.get(edges.partition_point(|edge| *edge <= start));
                let piece = start..next.map_or(end, |edge| end.min(*edge));
                start = piece.end;
                pieces.extend(keeps(piece.start).then_some(piece));
            }
        }
        pieces.into_iter().collect()
    }

    pub(crate) fn without(&self, others: &Self) -> Self {
        self.filter(others.edges(), |slot| !others.contains(slot))
    }

    pub(crate) fn within(&self, others: &Self) -> Self {
        self.filter(others.edges(), |slot| others.contains(slot))
    }
}

impl FromIterator<Range<u16>> for Slots {
    fn from_iter<I: IntoIterator<Item = Range<u16>>>(ranges: I) -> Self {
        let mut joined: Vec<Range<u16>> = Vec::new();
        for range in ranges {
            match joined.last_mut() {
                Some(last) if last.end == range.start => last.end = range.end,
                _ => joined.push(range),
            }
        }
        Self(joined.into())
    }
}

impl TryFrom<String> for Slots {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let ends = text.split(',').map(|part| part.split_once('-').unwrap_or((part, part)));
        ends.map(|(first, last)| parse_range(first, last)).collect()
    }
}

impl fmt::Display for Slots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |range: Range<u16>| match range.len() {
            1 => range.start.to_string(),
            _ => format!("{}–{}", range.start, range.end - 1),
        };
        let parts: Vec<String> = self.ranges().map(text).collect();
        if parts.is_empty() { f.write_str("none") } else { f.write_str(&parts.join(",")) }
    }
}

impl ToDetail for Slots {
    fn to_detail(&self) -> Detail {
        Detail::Text(self.to_string())
    }
}

/// The owner of each slot: the first slot of each range with the same owner, in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SlotMap(Vec<(u16, Option<NodeId>)>);

impl Default for SlotMap {
    fn default() -> Self {
        Self(vec![(0, None)])
    }
}

impl SlotMap {
    fn position(&self, slot: u16) -> usize {
        self.0.partition_point(|(first, _)| *first <= slot) - 1
    }

    pub(crate) fn owner(&self, slot: u16) -> Option<NodeId> {
        self.0[self.position(slot)].1
    }

    /// The slots at which the owner changes.
    pub(crate) fn edges(&self) -> impl Iterator<Item = u16> {
        self.0.iter().map(|(first, _)| *first)
    }

    /// Divides a range by owners.
    pub(crate) fn parts(
        &self,
        range: Range<u16>,
    ) -> impl Iterator<Item = (Range<u16>, Option<NodeId>)> {
        let rest = &self.0[self.position(range.start)..];
        let ends = rest[1..].iter().map(|(first, _)| *first).chain([SLOTS]);
        rest.iter()
            .zip(ends)
            .map(move |(&(first, owner), end)| (first.max(range.start)..end.min(range.end), owner))
            .take_while(|(part, _)| !part.is_empty())
    }

    /// Returns the owner of each part of these slots.
    pub(crate) fn owners(&self, slots: &Slots) -> impl Iterator<Item = Option<NodeId>> {
        slots.ranges().flat_map(|range| self.parts(range)).map(|(_, owner)| owner)
    }

    /// Returns `true` if all [`owners`](Self::owners) fit. Each packet needs this quicker way.
    pub(crate) fn all_owners(&self, slots: &Slots, fits: impl Fn(Option<NodeId>) -> bool) -> bool {
        slots.ranges().filter(|range| !range.is_empty()).all(|range| {
            let rest = self.0[self.position(range.start)..].iter();
            rest.take_while(|(first, _)| *first < range.end).all(|(_, owner)| fits(*owner))
        })
    }

    pub(crate) fn slots(&self, node: NodeId) -> Slots {
        self.parts(0..SLOTS).filter(|it| it.1 == Some(node)).map(|(part, _)| part).collect()
    }

    pub(crate) fn assign(&mut self, slots: &Slots, owner: Option<NodeId>) {
        for range in slots.ranges() {
            let rest = (range.end < SLOTS).then(|| (range.end, self.owner(range.end)));
            let from = self.0.partition_point(|(first, _)| *first < range.start);
            let to = self.position(range.end);
            self.0.splice(from..=to, [(range.start, owner)].into_iter().chain(rest));
        }
        self.0.dedup_by_key(|(_, owner)| *owner);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pieces_give_the_same_slots_as_a_test_of_each() {
        let slots = |text: &str| Slots::try_from(text.to_owned()).unwrap();
        let own = slots("9000-16383,0-99,101");
        for others in ["0", "16383", "50-9000", "101,99,9001-9002", "0-16383", "100"].map(slots) {
            let each = |is_wanted: bool| -> Slots {
                let all = own.ranges().flatten();
                let wanted = all.filter(|slot| others.contains(*slot) == is_wanted);
                wanted.map(|slot| slot..slot + 1).collect()
            };
            assert_eq!(own.within(&others), each(true));
            assert_eq!(own.without(&others), each(false));
        }
    }
}
