//! The effects of a step. They are ordered, and the order matters.

mod execution;

use super::links::LinkId;
use super::operation::Ending;
use super::{Durable, Meaning, Node, Span, Wait};
use crate::id::{EventId, NodeId, OpId, Ticket};
use crate::time::Duration;

/// An effect of a step: what a node does.
///
/// An effect that others can see is delayed until all earlier forced writes of the node are on
/// disk, unless its name ends in `Now`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Effect<N: Node> {
    /// Sends a datagram.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: N::Message,
    },
    /// Sends a datagram without waiting for the disk, such as a heartbeat.
    SendNow {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: N::Message,
    },
    /// Sends a message on a link. If the link is down at that time, the message is lost.
    Transmit {
        /// The link.
        link: LinkId<N::Port>,
        /// The message.
        message: N::Message,
    },
    /// Sends a message on a link without waiting for the disk.
    TransmitNow {
        /// The link.
        link: LinkId<N::Port>,
        /// The message.
        message: N::Message,
    },
    /// Dials a peer. This closes an earlier link to the same peer and port, without a
    /// [`LinkDown`](super::Event::LinkDown) at this node.
    Dial {
        /// The peer.
        to: NodeId,
        /// The port.
        port: N::Port,
    },
    /// Closes a link. The peer still receives the messages sent before; this node receives nothing
    /// more.
    Close(LinkId<N::Port>),
    /// Sets or resets a timer. The engine draws the duration from `after`.
    SetTimer {
        /// The timer.
        timer: N::Timer,
        /// The duration.
        after: Span,
    },
    /// Cancels a timer.
    CancelTimer(N::Timer),
    /// Writes a change to disk.
    Persist {
        /// The change.
        delta: <N::Durable as Durable>::Delta,
        /// Whether later effects wait for it.
        force: Force,
        /// Requests an [`Event::Synced`](super::Event::Synced) with this ticket.
        ticket: Option<Ticket>,
    },
    /// Completes a client operation.
    Finish {
        /// The operation.
        op: OpId,
        /// The result.
        ending: Ending,
    },
    /// Emits a fact.
    Emit(N::Fact),
    /// Emits a fact without waiting for the disk.
    EmitNow(N::Fact),
    /// Ends the process at once. Effects that wait for the disk are lost; writes that reached the
    /// kernel are not. The node can be restarted.
    Halt,
}

impl<N: Node> Effect<N> {
    /// Returns `true` if other nodes, clients or invariants can observe the effect.
    #[inline]
    fn is_observable(&self) -> bool {
        match self {
            Self::Send { .. }
            | Self::SendNow { .. }
            | Self::Transmit { .. }
            | Self::TransmitNow { .. }
            | Self::Dial { .. }
            | Self::Close(_)
            | Self::Finish { .. }
            | Self::Emit(_)
            | Self::EmitNow(_) => true,
            // `Halt` discards the rest of the list.
            Self::SetTimer { .. } | Self::CancelTimer(_) | Self::Persist { .. } | Self::Halt => {
                false
            }
        }
    }
}

/// The observable content of an effect.
#[derive(Debug)]
pub(crate) enum Observable<'a, N: Node> {
    /// A fact.
    Fact(&'a N::Fact),
    /// A message to this node, as a datagram or on a link.
    Message(NodeId, &'a N::Message),
    /// Neither of them.
    Nothing,
}

impl<N: Node> Effect<N> {
    /// Returns the fact or the message in this effect.
    #[inline]
    pub(crate) fn observable(&self) -> Observable<'_, N> {
        match self {
            Self::Emit(fact) | Self::EmitNow(fact) => Observable::Fact(fact),
            Self::Send { to, message } | Self::SendNow { to, message } => {
                Observable::Message(*to, message)
            }
            Self::Transmit { link, message } | Self::TransmitNow { link, message } => {
                Observable::Message(link.peer, message)
            }
            Self::Dial { .. }
            | Self::Close(_)
            | Self::SetTimer { .. }
            | Self::CancelTimer(_)
            | Self::Persist { .. }
            | Self::Finish { .. }
            | Self::Halt => Observable::Nothing,
        }
    }
}

/// Whether later effects wait for a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Force {
    /// Observable effects wait until the write is on disk.
    Sync,
    /// Nothing waits. The write becomes durable with the next sync, which it starts only if it
    /// has a ticket.
    Lazy,
}

/// The effects of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effects<N: Node> {
    list: Vec<Released<N>>,
    tickets: u64,
    /// What the step means; `None` if nobody records that.
    meanings: Option<Vec<Meaning>>,
}

impl<N: Node> Default for Effects<N> {
    fn default() -> Self {
        Self { list: Vec::new(), tickets: 0, meanings: None }
    }
}

impl<N: Node> Effects<N> {
    /// Adds a meaning to the event that the node is handling. This is no effect: it changes neither
    /// the run nor its digest, and `meaning` is called only if everything is recorded. The
    /// meanings of an embedded node are dropped.
    #[inline]
    pub fn explain(&mut self, meaning: impl FnOnce() -> Meaning) {
        if let Some(meanings) = &mut self.meanings {
            meanings.push(meaning());
        }
    }

    /// Declares a wait that ends in this step, like [`explain`](Self::explain). The wait of an
    /// embedded node reaches its host with its setting in [`Wait::embedded_setting`].
    #[inline]
    pub fn explain_wait(&mut self, wait: impl FnOnce() -> Option<Wait>) {
        if let Some(meanings) = &mut self.meanings {
            meanings.extend(wait().map(Box::new).map(Meaning::Waited));
        }
    }

    /// Replaces the waits of this step so far, to name the settings for an embedded node.
    #[inline]
    pub fn revise_waits(&mut self, revise: impl Fn(Wait) -> Wait) {
        for meaning in self.meanings.iter_mut().flatten() {
            if let Meaning::Waited(wait) = meaning {
                **wait = revise((**wait).clone());
            }
        }
    }

    /// Keeps what [`explain`](Self::explain) says from now on.
    pub(crate) fn keep_meanings(&mut self) {
        self.meanings = Some(Vec::new());
    }

    pub(crate) fn drop_meanings(&mut self) {
        self.meanings = None;
    }

    pub(crate) fn take_meanings(&mut self) -> Vec<Meaning> {
        self.meanings.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Sends `message` to `to`, after all earlier writes are on disk.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: N::Message) {
        self.push(Effect::Send { to, message });
    }

    /// Sends `message` to `to` without waiting for the disk.
    #[inline]
    pub fn send_now(&mut self, to: NodeId, message: N::Message) {
        self.push(Effect::SendNow { to, message });
    }

    /// Sends `message` on `link`, after all earlier writes are on disk.
    #[inline]
    pub fn transmit(&mut self, link: LinkId<N::Port>, message: N::Message) {
        self.push(Effect::Transmit { link, message });
    }

    /// Sends `message` on `link` without waiting for the disk.
    #[inline]
    pub fn transmit_now(&mut self, link: LinkId<N::Port>, message: N::Message) {
        self.push(Effect::TransmitNow { link, message });
    }

    /// Dials `to`, after all earlier writes are on disk. Returns the id that the link will have.
    pub fn dial(&mut self, to: NodeId, port: N::Port) -> LinkId<N::Port> {
        self.push(Effect::Dial { to, port });
        LinkId::dialed(to, port)
    }

    /// Closes a link, after all earlier writes are on disk.
    pub fn close(&mut self, link: LinkId<N::Port>) {
        self.push(Effect::Close(link));
    }

    /// Sets or resets a timer to a fixed duration, or to one drawn from a [`Span`].
    #[inline]
    pub fn set_timer(&mut self, timer: N::Timer, after: impl Into<Span>) {
        self.push(Effect::SetTimer { timer, after: after.into() });
    }

    /// Sets or resets a timer to a duration drawn from `min..=max`.
    #[inline]
    pub fn set_timer_between(&mut self, timer: N::Timer, min: Duration, max: Duration) {
        self.push(Effect::SetTimer { timer, after: Span { min, max } });
    }

    /// Cancels a timer.
    #[inline]
    pub fn cancel_timer(&mut self, timer: N::Timer) {
        self.push(Effect::CancelTimer(timer));
    }

    /// Applies a change to `memory` and writes it to disk. Later observable effects, also those of
    /// later steps, wait until the write is on disk.
    pub fn persist(&mut self, memory: &mut N::Durable, delta: <N::Durable as Durable>::Delta) {
        memory.apply(&delta);
        self.push(Effect::Persist { delta, force: Force::Sync, ticket: None });
    }

    /// Like [`persist`](Self::persist). When the write is on disk, the node receives
    /// [`Event::Synced`](super::Event::Synced) with the returned ticket.
    pub fn persist_with_ticket(
        &mut self,
        memory: &mut N::Durable,
        delta: <N::Durable as Durable>::Delta,
    ) -> Ticket {
        memory.apply(&delta);
        self.tickets += 1;
        let ticket = Ticket(self.tickets);
        self.push(Effect::Persist { delta, force: Force::Sync, ticket: Some(ticket) });
        ticket
    }

    /// Applies a change to `memory` and writes it to disk. Nothing waits for the write.
    pub fn persist_lazily(
        &mut self,
        memory: &mut N::Durable,
        delta: <N::Durable as Durable>::Delta,
    ) {
        memory.apply(&delta);
        self.push(Effect::Persist { delta, force: Force::Lazy, ticket: None });
    }

    /// Applies a change to `memory`, writes it to disk and syncs it, as another thread would:
    /// nothing waits for the write. When it is on disk, the node receives
    /// [`Event::Synced`](super::Event::Synced) with the returned ticket.
    pub fn persist_in_background(
        &mut self,
        memory: &mut N::Durable,
        delta: <N::Durable as Durable>::Delta,
    ) -> Ticket {
        memory.apply(&delta);
        self.tickets += 1;
        let ticket = Ticket(self.tickets);
        self.push(Effect::Persist { delta, force: Force::Lazy, ticket: Some(ticket) });
        ticket
    }

    /// Completes a client operation, after all earlier writes are on disk.
    pub fn finish(&mut self, op: OpId, ending: Ending) {
        self.push(Effect::Finish { op, ending });
    }

    /// Emits a fact, after all earlier writes are on disk.
    pub fn emit(&mut self, fact: N::Fact) {
        self.push(Effect::Emit(fact));
    }

    /// Emits a fact without waiting for the disk, for facts that do not depend on pending writes.
    pub fn emit_now(&mut self, fact: N::Fact) {
        self.push(Effect::EmitNow(fact));
    }

    /// Ends the process. Effects after this one are discarded.
    pub fn halt(&mut self) {
        self.push(Effect::Halt);
    }

    /// Returns an empty list for an embedded node. Its ticket numbers continue those of this list.
    pub(crate) fn nested<G: Node>(&self) -> Effects<G> {
        Effects {
            list: Vec::new(),
            tickets: self.tickets,
            meanings: self.meanings.as_ref().map(|_| Vec::new()),
        }
    }

    /// Removes the datagrams for a node, and returns them.
    pub(crate) fn take_datagrams(&mut self, receiver: NodeId) -> Vec<N::Message> {
        let mut taken = Vec::new();
        self.list.retain(|released| match &released.effect {
            Effect::Send { to, message } | Effect::SendNow { to, message } if *to == receiver => {
                taken.push(message.clone());
                false
            }
            _ => true,
        });
        taken
    }

    /// Appends all effects of an embedded node, converted by `translate`. Returns its tickets.
    pub(crate) fn adopt<G: Node>(
        &mut self,
        embedded: Effects<G>,
        mut translate: impl FnMut(Effect<G>) -> Effect<N>,
    ) -> Vec<Ticket> {
        let mut tickets = Vec::new();
        self.tickets = embedded.tickets;
        for meaning in embedded.meanings.into_iter().flatten() {
            if let Meaning::Waited(mut wait) = meaning {
                wait.embedded_setting = wait.setting.take();
                self.explain_wait(|| Some(*wait));
            }
        }
        for released in embedded.list {
            if let Effect::Persist { ticket: Some(ticket), .. } = &released.effect {
                tickets.push(*ticket);
            }
            self.push(translate(released.effect));
        }
        tickets
    }

    #[inline]
    fn push(&mut self, effect: Effect<N>) {
        self.list.push(Released { id: EventId(0), cause: EventId(0), effect });
    }
}

/// An observable effect that has left its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Released<N: Node> {
    /// The event of the effect.
    pub id: EventId,
    /// The event of the step that produced it.
    pub cause: EventId,
    /// The effect: a message, a fact, or the completion of an operation.
    pub effect: Effect<N>,
}
