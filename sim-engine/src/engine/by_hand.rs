//! Runs controlled event by event, for stories and for tests that need an exact order.
//!
//! Every message is held until it is delivered explicitly, and simulated time advances only on
//! request. Work that takes no time completes at once: syncs of a disk without latency, messages of
//! a node to itself.

use super::Simulation;
use super::in_flight::Envelope;
use crate::id::NodeId;
use crate::network::{Filter, FilterAction};
use crate::protocol::node::{Mutant, Node, Operation, Timer};
use crate::scenario::Spec;
use crate::scenario::faults::Fault;
use crate::time::{Duration, Instant};
use crate::trace::{InvariantResult, TraceEvent};

/// The maximum number of events while time advances; more indicates an endless loop.
const EVENTS_MAX: u64 = 10_000;

/// What happens to a held message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageAction {
    /// Deliver it.
    Deliver,
    /// Drop it.
    Drop,
    /// Hold a second copy, which becomes the newest held message.
    Duplicate,
}

impl<N: Node> Simulation<N> {
    /// Creates a run that holds every message except those of a node to itself, and boots all
    /// nodes.
    pub(crate) fn by_hand(mut spec: Spec<N>) -> Self {
        spec.late = spec.node_list.ids().collect();
        let mut simulation = Self::new(spec);
        let hold =
            Filter { action: FilterAction::Hold, kind: None, from: None, to: None, left: None };
        simulation.network.filters.push(hold);
        simulation.network.update_flags();
        for id in simulation.node_list.ids() {
            simulation.boot(id, None);
        }
        simulation
    }

    /// The held messages, oldest first.
    pub(crate) fn held(&self) -> impl Iterator<Item = Envelope<&N::Message>> {
        self.mail.held()
    }

    /// Applies `hand` to the oldest held message that matches. Returns false if none does. Messages
    /// on a link keep their order, are retransmitted after a loss, and cannot be duplicated.
    pub(crate) fn handle(
        &mut self,
        hand: MessageAction,
        fits: impl Fn(Envelope<&N::Message>) -> bool,
    ) -> bool {
        let connections = self.connections.as_deref();
        let may = |index| match (hand, connections) {
            (MessageAction::Deliver | MessageAction::Drop, Some(links)) => {
                links.is_deliverable(index)
            }
            (MessageAction::Duplicate, Some(links)) => !links.carries(index),
            (_, None) => true,
        };
        let found = self.mail.find_held(|index, envelope| fits(envelope) && may(index));
        let Some(index) = found else { return false };
        if hand == MessageAction::Duplicate {
            self.copy_held(index);
            return true;
        }
        self.mail.unhold(index);
        match hand {
            MessageAction::Deliver if self.arrive_on_link(index) => {}
            MessageAction::Deliver => self.arrive(index),
            MessageAction::Drop | MessageAction::Duplicate => self.release_message(index, true),
        }
        true
    }

    fn copy_held(&mut self, index: u32) {
        let Some(Envelope { from, to, id, message }) = self.mail.get(index) else { return };
        let message = message.clone();
        let id = self.record_copy(from, id);
        if let Some(index) = self.mail.put(Envelope { from, to, id, message }) {
            self.mail.hold(index);
        }
    }

    /// Fires a timer now. Returns an error if it is not set.
    pub(crate) fn fire_by_hand(&mut self, id: NodeId, timer: N::Timer) -> Result<(), String> {
        let name = self.node_list.name(id);
        if !self.timers.is_set(id, timer) {
            return Err(format!("the timer `{}` of {name} is not set", timer.name()));
        }
        self.timers.cancel(id, timer);
        self.fire(id, timer, self.now, None);
        Ok(())
    }

    /// Invokes an operation of a client now.
    pub(crate) fn command_by_hand(
        &mut self,
        client: NodeId,
        operation: Operation,
    ) -> Result<(), String> {
        let client_spec = self.node_list.node_spec(client);
        let host = &self.hosts[client.index()];
        if !client_spec.is_client {
            return Err(format!("{} is not a client", client_spec.name));
        }
        if host.node.is_none() {
            return Err(format!("{} is down or paused", client_spec.name));
        }
        if host.operations.open.is_some() {
            return Err(format!("{} has an operation in progress", client_spec.name));
        }
        if N::command_for(&operation).is_none() {
            return Err(format!("this protocol does not support `{operation}`"));
        }
        self.invoke(client, operation);
        Ok(())
    }

    /// Injects a fault now. Returns how many changes took effect immediately.
    pub(crate) fn inject_by_hand(&mut self, fault: Fault) -> u64 {
        let event = self.next_id();
        self.inject(fault, event)
    }

    /// Completes the running sync of a disk now. Returns false if none is running.
    pub(crate) fn sync_by_hand(&mut self, id: NodeId) -> bool {
        let host = &mut self.hosts[id.index()];
        if host.sync_due == Instant::NEVER {
            return false;
        }
        host.sync_due = self.now;
        self.on_disk(id);
        true
    }

    /// Sets how long syncs take from now on.
    pub(crate) fn set_sync_duration(&mut self, sync: Duration) {
        self.disk_spec.sync = crate::conditions::Delay::Fixed(sync);
    }

    /// Enables a mutant from now on.
    pub(crate) fn set_mutant(&mut self, mutant: Mutant) {
        self.mutant = Some(mutant);
    }

    /// Advances the time and processes all events due, except held messages. Returns an error if
    /// they never end.
    pub(crate) fn pass(&mut self, length: Duration) -> Result<(), String> {
        let end = self.now + length;
        self.pause = end;
        self.until = end;
        self.events_max = self.events.saturating_add(EVENTS_MAX);
        let mut rounds = 0;
        while rounds < EVENTS_MAX && self.advance() {
            rounds += 1;
        }
        self.now = end;
        if rounds == EVENTS_MAX || self.events >= self.events_max {
            return Err(format!("more than {EVENTS_MAX} events; the run does not come to rest"));
        }
        Ok(())
    }

    /// The nodes of the run.
    pub(crate) fn node_list(&self) -> &crate::protocol::node::NodeList<N::Role> {
        &self.node_list
    }

    /// The memory of a node and what is on its disk; `None` while it is down.
    pub(crate) fn state(&self, id: NodeId) -> Option<(&N, &N::Durable)> {
        let host = &self.hosts[id.index()];
        host.memory().map(|node| (node, &host.disk.synced))
    }

    /// The operation with this id.
    pub(crate) fn operation(&self, op: crate::id::OpId) -> Option<Operation> {
        let record = self.history.operations.get(usize::try_from(op.0).ok()?)?;
        Some(record.operation)
    }

    /// The events recorded since position `index`, in the order in which they occurred.
    pub(crate) fn recorded_since(&self, index: usize) -> impl Iterator<Item = &TraceEvent> {
        self.sink.since(index)
    }

    /// The current result of each invariant.
    pub(crate) fn invariants_so_far(&self) -> Vec<InvariantResult> {
        self.invariants.results()
    }
}
