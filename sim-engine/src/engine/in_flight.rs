//! Messages in flight: a slab with a free list, so that steady traffic allocates nothing.

use super::queue::{INDEX_LIMIT, to_usize};
use crate::id::{EventId, NodeId};

/// A message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Envelope<M> {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The event that sent or duplicated it.
    pub(crate) id: EventId,
    pub(crate) message: M,
}

/// All messages in flight.
#[derive(Clone, Debug)]
pub(crate) struct Mail<M> {
    slots: Vec<Detail<M>>,
    /// The first free slot, or `u32::MAX`.
    free: u32,
    /// Messages held by the schedule, oldest first.
    held: Vec<u32>,
}

/// An envelope in separate fields. Reading a whole envelope just after its fields were written
/// would stall the CPU (store forwarding).
#[derive(Clone, Debug)]
struct Detail<M> {
    /// `None` while the slot is free.
    message: Option<M>,
    id: EventId,
    from: NodeId,
    to: NodeId,
    /// The next free slot, while this one is free.
    next: u32,
}

impl<M> Detail<M> {
    fn envelope(&self) -> Option<Envelope<&M>> {
        let Self { from, to, id, .. } = *self;
        self.message.as_ref().map(|message| Envelope { from, to, id, message })
    }
}

impl<M> Mail<M> {
    pub(crate) fn new() -> Self {
        Self { slots: Vec::new(), free: u32::MAX, held: Vec::new() }
    }

    /// Adds a message; `None` if too many are in flight.
    #[inline]
    pub(crate) fn put(&mut self, envelope: Envelope<M>) -> Option<u32> {
        if self.free == u32::MAX {
            self.grow()?;
        }
        let index = self.free;
        let Envelope { from, to, id, message } = envelope;
        let slot = self.slots.get_mut(to_usize(index))?;
        self.free = slot.next;
        (slot.from, slot.to, slot.id) = (from, to, id);
        slot.message = Some(message);
        Some(index)
    }

    /// Adds a free slot.
    #[cold]
    #[inline(never)]
    fn grow(&mut self) -> Option<()> {
        let index = u32::try_from(self.slots.len()).ok().filter(|index| *index < INDEX_LIMIT)?;
        let no_node = NodeId::new(0);
        let next = self.free;
        self.slots.push(Detail { message: None, id: EventId(0), from: no_node, to: no_node, next });
        self.free = index;
        Some(())
    }

    /// Removes a message.
    #[inline]
    pub(crate) fn take(&mut self, index: u32) -> Option<Envelope<M>> {
        let slot = &mut self.slots[to_usize(index)];
        let message = slot.message.take()?;
        slot.next = self.free;
        self.free = index;
        Some(Envelope { from: slot.from, to: slot.to, id: slot.id, message })
    }

    pub(crate) fn get(&self, index: u32) -> Option<Envelope<&M>> {
        self.slots[to_usize(index)].envelope()
    }

    /// Sender, receiver and id of a message.
    pub(crate) fn peek(&self, index: u32) -> Option<(NodeId, NodeId, EventId)> {
        self.get(index).map(|envelope| (envelope.from, envelope.to, envelope.id))
    }

    /// Holds a message.
    pub(crate) fn hold(&mut self, index: u32) {
        self.held.push(index);
    }

    /// The held messages, oldest first.
    pub(crate) fn held(&self) -> impl Iterator<Item = Envelope<&M>> {
        self.held.iter().filter_map(|index| self.get(*index))
    }

    /// The oldest held message that matches.
    pub(crate) fn find_held(&self, fits: impl Fn(u32, Envelope<&M>) -> bool) -> Option<u32> {
        let held = self.held.iter().copied();
        let is_it = |index: &u32| self.get(*index).is_some_and(|envelope| fits(*index, envelope));
        held.into_iter().find(is_it)
    }

    /// Removes a message from the held ones.
    pub(crate) fn unhold(&mut self, index: u32) {
        self.held.retain(|held| *held != index);
    }

    /// The number of messages in flight or held.
    pub(crate) fn len(&self) -> usize {
        self.slots.iter().filter(|slot| slot.message.is_some()).count()
    }
}
