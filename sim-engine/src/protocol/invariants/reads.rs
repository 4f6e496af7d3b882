//! Declares what invariants read, so that the engine can skip steps that do not concern them.

use super::Moment;
use crate::protocol::node::{Effect, Fact, Node, Observable, Payload, Released, Topics};

/// What an invariant reads, as a set. The engine calls the invariant for every step that contains a
/// part of it; the invariant may then read the whole step.
///
/// ```
/// use sim_engine::{Reads, Topics};
///
/// const VOTES: Topics = Topics::one(0);
/// let reads = Reads::facts(VOTES).and(Reads::DISKS);
/// assert!(reads.has(Reads::DISKS) && !reads.has(Reads::MESSAGES));
/// assert!(Reads::STEPS.has(Reads::MESSAGES) && !Reads::NOTHING.has(Reads::MESSAGES));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reads(u64);

impl Reads {
    /// Nothing, for invariants that check only recoveries or the end of a run.
    pub const NOTHING: Self = Self(0);
    /// [`Look::synced`](super::Look::synced), and the disk of a node that starts or crashes.
    pub const DISKS: Self = Self(1);
    /// Writes handed to the disk, which have also changed the memory of the node.
    pub const WRITES: Self = Self(2);
    /// Starts and crashes of nodes.
    pub const INCARNATIONS: Self = Self(4);
    /// The steps in which a node dials or closes a link. An embedded node has none.
    pub const LINKS: Self = Self(16);
    /// [`Look::facts`](super::Look::facts).
    pub const FACTS: Self = Self::facts(Topics::ALL);
    /// [`Look::sent`](super::Look::sent).
    pub const MESSAGES: Self = Self::messages(Topics::ALL);
    /// Every step, for invariants that read the memory of nodes.
    pub const STEPS: Self = Self(u64::MAX);
    /// The existence of a step.
    const STEP: Self = Self(8);
    const FACTS_FROM: u32 = 8;
    const MESSAGES_FROM: u32 = Self::FACTS_FROM + Topics::BITS;

    /// Declares [`Look::facts`](super::Look::facts) with any of these topics.
    pub const fn facts(topics: Topics) -> Self {
        Self::fact_about(topics.and(Topics::UNKNOWN))
    }

    /// Declares [`Look::sent`](super::Look::sent) with any of these topics.
    pub const fn messages(topics: Topics) -> Self {
        Self::message_about(topics.and(Topics::UNKNOWN))
    }

    const fn fact_about(topics: Topics) -> Self {
        Self(topics.0 << Self::FACTS_FROM)
    }

    pub(crate) const fn message_about(topics: Topics) -> Self {
        Self(topics.0 << Self::MESSAGES_FROM)
    }

    /// Returns the union of both sets.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns `true` if the two sets have a common part.
    #[inline]
    pub const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// The maximum number of parts of a set.
    pub(crate) const PARTS: usize = 64;

    /// Returns the numbers of the parts, each less than [`Reads::PARTS`].
    #[inline]
    pub(crate) fn parts(self) -> Bits {
        Bits(self.0)
    }
}

/// The positions of the set bits of a number, in ascending order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Bits(pub(crate) u64);

impl Bits {
    pub(crate) fn set(&mut self, position: usize) {
        self.0 |= 1 << position;
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0 == 0
    }
}

impl Iterator for Bits {
    type Item = usize;

    #[inline]
    fn next(&mut self) -> Option<usize> {
        if self.is_empty() {
            return None;
        }
        let position = self.0.trailing_zeros();
        self.0 &= self.0 - 1;
        usize::try_from(position).ok()
    }
}

/// Returns the parts of a step that are known without its released effects.
#[inline]
pub(crate) fn known(moment: Moment, has_synced: bool, has_written: bool) -> Reads {
    let incarnations = match moment {
        Moment::Step => Reads::STEP,
        Moment::Boot | Moment::Crash => Reads::STEP.and(Reads::INCARNATIONS).and(Reads::DISKS),
    };
    let synced = if has_synced { Reads::DISKS } else { Reads::NOTHING };
    let written = if has_written { Reads::WRITES } else { Reads::NOTHING };
    incarnations.and(synced).and(written)
}

/// Adds the parts in the released effects.
#[inline]
pub(crate) fn there_is<N: Node>(known: Reads, released: &[Released<N>]) -> Reads {
    let mut there_is = known;
    for released in released {
        there_is = there_is.and(match released.effect.observable() {
            Observable::Fact(fact) => Reads::fact_about(fact.topics()),
            Observable::Message(_, message) => Reads::message_about(message.topics()),
            Observable::Nothing => match released.effect {
                Effect::Dial { .. } | Effect::Close(_) => Reads::LINKS,
                _ => Reads::NOTHING,
            },
        });
    }
    there_is
}
