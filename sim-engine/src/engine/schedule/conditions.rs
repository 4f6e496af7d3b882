//! Steps that wait for a fact, a state or a delivery.

use super::selectors::Untyped;
use crate::engine::Simulation;
use crate::engine::queue::Kind;
use crate::id::NodeId;
use crate::protocol::node::{Fact as _, Node};
use crate::scenario::{Condition, Occurrence, Selector};
use crate::time::Instant;

/// The steps that wait for their conditions.
#[derive(Clone, Debug, Default)]
pub(in crate::engine) struct WaitingSteps {
    steps: Vec<Waiting>,
    /// True if one of them waits for a delivery. Only then do messages take the slower path.
    pub(in crate::engine) awaits_delivery: bool,
}

#[derive(Clone, Copy, Debug)]
struct Waiting {
    step: u32,
    /// How often the condition must still occur.
    count: u32,
    /// The time at which the step stops waiting.
    until: Instant,
    is_for_delivery: bool,
}

/// What has just happened at a node.
#[derive(Clone, Copy)]
enum Seen<'a> {
    Fact(&'a str),
    Role(&'a str),
    Delivery { kind: &'a str, from: NodeId },
}

impl dyn Untyped + '_ {
    /// The waiting steps whose conditions this event meets.
    fn steps_met(&self, waiting: &WaitingSteps, node: NodeId, seen: Seen<'_>) -> Vec<u32> {
        let fits = |wanted: &Occurrence| match (wanted, seen) {
            (Occurrence::Fact(wanted), Seen::Fact(name))
            | (Occurrence::Role(wanted), Seen::Role(name)) => wanted == name,
            (
                Occurrence::Delivered { kind: wanted, from: sender },
                Seen::Delivery { kind, from },
            ) => wanted == kind && self.selects(sender.as_ref(), from),
            _ => false,
        };
        let is_met = |step: &u32| {
            let condition = self.condition(*step);
            condition.is_some_and(|it| fits(&it.what) && self.selects(it.node.as_ref(), node))
        };
        waiting.steps.iter().map(|waiting| waiting.step).filter(is_met).collect()
    }

    /// The nodes that already have the role for which a step waits.
    fn with_awaited_role(&self, step: u32) -> Vec<NodeId> {
        let Some(Condition { what: Occurrence::Role(role), node, .. }) = self.condition(step)
        else {
            return Vec::new();
        };
        self.with_role(role).filter(|id| self.selects(node.as_ref(), *id)).collect()
    }

    fn selects(&self, selector: Option<&Selector>, id: NodeId) -> bool {
        selector.is_none_or(|selector| self.find(selector, &[]).contains(&id))
    }
}

impl WaitingSteps {
    fn remove_expired(&mut self, now: Instant) {
        if self.steps.iter().any(|waiting| waiting.until <= now) {
            self.retain(|waiting| now < waiting.until);
        }
    }

    /// Counts an occurrence for a step. Returns true if the step needs no further one.
    fn count(&mut self, step: u32, now: Instant) -> bool {
        let is_open = |waiting: &&mut Waiting| waiting.step == step && now < waiting.until;
        let Some(waiting) = self.steps.iter_mut().find(is_open) else { return false };
        waiting.count -= 1;
        if waiting.count > 0 {
            return false;
        }
        self.retain(|waiting| waiting.step != step);
        true
    }

    fn retain(&mut self, keeps: impl FnMut(&Waiting) -> bool) {
        self.steps.retain(keeps);
        self.awaits_delivery = self.steps.iter().any(|waiting| waiting.is_for_delivery);
    }
}

impl<N: Node> Simulation<N> {
    /// Waits for the condition of a step.
    pub(super) fn wait_for_condition(&mut self, step_index: u32) {
        let Some(condition) = self.condition(step_index) else { return };
        let step = &self.plan.steps[usize::try_from(step_index).unwrap_or(0)];
        let waiting = Waiting {
            step: step_index,
            count: condition.count.max(1),
            until: step.waits_until.unwrap_or(Instant::NEVER),
            is_for_delivery: matches!(condition.what, Occurrence::Delivered { .. }),
        };
        self.plan.waiting.awaits_delivery |= waiting.is_for_delivery;
        self.plan.waiting.steps.push(waiting);
    }

    /// Counts the nodes that already have the role for which a step waits.
    pub(super) fn count_current_roles(&mut self, step_index: u32) {
        for holder in self.untyped().with_awaited_role(step_index) {
            self.condition_occurred(step_index, holder);
        }
    }

    /// Matches a fact with the conditions of waiting steps.
    #[inline]
    pub(in crate::engine) fn match_fact(&mut self, id: NodeId, fact: &N::Fact) {
        if !self.plan.waiting.steps.is_empty() {
            let triggered = self.match_steps(id, Seen::Fact(fact.name()));
            if !triggered.is_empty() && self.sink.is_on() {
                self.keep_fact_details(&triggered, id, fact);
            }
        }
    }

    /// Matches a new role with the conditions of waiting steps.
    pub(in crate::engine) fn match_role(&mut self, id: NodeId, role: &str) {
        if !self.plan.waiting.steps.is_empty() {
            self.match_steps(id, Seen::Role(role));
        }
    }

    /// Matches a delivery with the conditions of waiting steps.
    pub(in crate::engine) fn match_delivery(&mut self, from: NodeId, to: NodeId, kind: &str) {
        let triggered = self.match_steps(to, Seen::Delivery { kind, from });
        if !triggered.is_empty() && self.sink.is_on() {
            self.keep_delivery_details(&triggered, from, to);
        }
    }

    /// Matches an occurrence with the conditions of waiting steps. Returns the steps it triggers.
    fn match_steps(&mut self, id: NodeId, seen: Seen<'_>) -> Vec<u32> {
        self.plan.waiting.remove_expired(self.now);
        let mut triggered = Vec::new();
        for step in self.untyped().steps_met(&self.plan.waiting, id, seen) {
            if self.condition_occurred(step, id) {
                triggered.push(step);
            }
        }
        triggered
    }

    /// The condition of a step has occurred once, at this node. Returns whether that triggers the
    /// step.
    fn condition_occurred(&mut self, step: u32, node: NodeId) -> bool {
        if !self.plan.waiting.count(step, self.now) {
            return false;
        }
        self.plan.triggered_at.insert(step, node);
        let after = self.plan.steps[usize::try_from(step).unwrap_or(0)].after;
        self.queue.push(self.now + after, Kind::Step, step);
        true
    }
}
