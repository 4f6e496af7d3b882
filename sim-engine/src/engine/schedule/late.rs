//! Late messages: a `hold` that ends by itself, when a node at either end has moved on.
//!
//! Many bugs need a message of an earlier term, role or incarnation. A delay of a random length
//! rarely ends just then.

use crate::engine::Simulation;
use crate::id::{EventId, NodeId};
use crate::network::Filter;
use crate::protocol::node::{HoldUntil, Node, Payload};

/// The holds that end by themselves, and their messages.
#[derive(Clone, Debug, Default)]
pub(in crate::engine) struct LateMessages {
    /// Copies of the filters of all holds, newest first. A plain one can take a message first.
    rules: Vec<(Filter, Option<HoldUntil>)>,
    held: Vec<LateMessage>,
}

#[derive(Clone, Copy, Debug)]
struct LateMessage {
    /// Its place in the mail, which a later message can get.
    index: u32,
    id: EventId,
    until: HoldUntil,
    from: NodeId,
    to: NodeId,
    /// The states of the two nodes when it was sent.
    sender: Option<State>,
    receiver: Option<State>,
}

/// What a node that is up can change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct State {
    role: &'static str,
    epoch: u64,
    incarnation: u32,
}

impl LateMessages {
    fn take_due(&mut self, node: NodeId, now: State) -> Vec<LateMessage> {
        self.held.extract_if(.., |late| late.is_due(node, now)).collect()
    }

    /// Forgets the rules whose filters a step `release` has ended.
    pub(super) fn keep_rules_of(&mut self, filters: &[Filter]) {
        self.rules.retain(|(rule, _)| filters.contains(rule));
    }
}

impl LateMessage {
    /// True if the new state of a node ends the hold.
    fn is_due(&self, node: NodeId, now: State) -> bool {
        let has_receiver_changed = node == self.to && self.receiver != Some(now);
        match self.until {
            HoldUntil::Change => {
                let has_sender_changed = node == self.from && self.sender != Some(now);
                has_receiver_changed || has_sender_changed
            }
            HoldUntil::Return => {
                let has_same_role = self.receiver.is_none_or(|before| before.role == now.role);
                has_receiver_changed && has_same_role
            }
        }
    }
}

impl<N: Node> Simulation<N> {
    /// Notes the filter that a step `hold` has just added.
    pub(super) fn note_hold(&mut self, until: Option<HoldUntil>) {
        if let Some(filter) = self.network.filters.first() {
            self.plan.late.rules.insert(0, (filter.clone(), until));
        }
    }

    /// Holds a message that a filter has selected.
    pub(in crate::engine) fn hold_message(&mut self, index: u32) {
        self.mail.hold(index);
        let Some(envelope) = self.mail.get(index) else { return };
        let (from, to, id) = (envelope.from, envelope.to, envelope.id);
        let kind = envelope.message.kind();
        let rules = &mut self.plan.late.rules;
        let Some(position) = rules.iter().position(|(rule, _)| rule.matches(from, to, kind)) else {
            return;
        };
        let until = rules[position].1;
        if rules[position].0.use_up() {
            rules.remove(position);
        }
        let Some(until) = until else { return };
        let sender = self.state_of(from);
        let receiver = self.state_of(to);
        self.plan.late.held.push(LateMessage { index, id, until, from, to, sender, receiver });
    }

    /// Releases the messages that have waited for the new state of this node.
    pub(super) fn release_late_messages(&mut self, node: NodeId) {
        if self.plan.late.held.is_empty() {
            return;
        }
        let Some(now) = self.state_of(node) else { return };
        for late in self.plan.late.take_due(node, now) {
            // A step can have released it, or its link can have broken.
            let is_held = self.mail.held().any(|envelope| envelope.id == late.id);
            if is_held {
                self.mail.unhold(late.index);
                self.release_message(late.index, false);
            }
        }
    }

    fn state_of(&self, node: NodeId) -> Option<State> {
        let host = &self.hosts[node.index()];
        let standing = host.standing?;
        Some(State { role: standing.role, epoch: standing.epoch, incarnation: host.incarnation })
    }
}
