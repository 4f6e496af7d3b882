//! Captions of a scenario's steps: placeholders become what happened in this run.
//!
//! - `{old}`: a bound name, or the name of a node.
//! - `{old.copies}`: a detail of that node now: its `state`, or one of [`Node::details`].
//! - `{value}`, `{node}`: a detail of the fact that triggered the step, and its node; `{from}` and
//!   `{to}` if a delivery triggered it.

use std::collections::BTreeMap;

use crate::engine::Simulation;
use crate::id::NodeId;
use crate::protocol::node::{Fact, Node};

/// Details of the event that triggered a step.
#[derive(Clone, Debug)]
pub(in crate::engine) struct TriggerDetails {
    node: NodeId,
    details: BTreeMap<&'static str, String>,
}

impl<N: Node> Simulation<N> {
    /// Keeps the details of the fact that triggers these steps.
    pub(super) fn keep_fact_details(&mut self, steps: &[u32], node: NodeId, fact: &N::Fact) {
        let of_caption = fact.caption().map(|caption| caption.values).unwrap_or_default();
        let all = fact.details().into_iter().chain(of_caption);
        // `collect` would compile a sort for each protocol.
        let mut details = BTreeMap::new();
        for (name, detail) in all {
            details.insert(name, detail.text(&self.node_list));
        }
        self.keep_details(steps, &TriggerDetails { node, details });
    }

    /// Keeps sender and receiver of the delivery that triggers these steps.
    pub(super) fn keep_delivery_details(&mut self, steps: &[u32], from: NodeId, to: NodeId) {
        let name = |id| self.node_list.name(id).to_owned();
        let mut details = BTreeMap::new();
        details.extend([("from", name(from)), ("to", name(to))]);
        self.keep_details(steps, &TriggerDetails { node: to, details });
    }

    fn keep_details(&mut self, steps: &[u32], trigger: &TriggerDetails) {
        for step in steps {
            self.plan.trigger_details.insert(*step, trigger.clone());
        }
    }

    /// Fills in the placeholders of a caption. `None` if one of them has no value, for example
    /// because its node is down.
    pub(super) fn fill_caption(&self, step: u32, template: &str) -> Option<String> {
        let mut text = String::with_capacity(template.len());
        let mut rest = template;
        while let Some((before, after)) = rest.split_once('{') {
            let (name, behind) = after.split_once('}')?;
            text.push_str(before);
            text.push_str(&self.placeholder(step, name)?);
            rest = behind;
        }
        Some(text + rest)
    }

    fn placeholder(&self, step: u32, name: &str) -> Option<String> {
        let trigger = self.plan.trigger_details.get(&step);
        let node = |name: &str| match trigger {
            Some(trigger) if name == "node" => Some(trigger.node),
            _ => self.plan.bound.get(name).copied().or_else(|| self.node_list.find(name)),
        };
        if let Some((name, detail)) = name.split_once('.') {
            let host = &self.hosts[node(name)?.index()];
            if detail == "state" {
                return host.standing().map(|standing| standing.role.to_owned());
            }
            let (_, found) =
                host.memory()?.details().into_iter().find(|(name, _)| *name == detail)?;
            return Some(found.text(&self.node_list));
        }
        let of_trigger = trigger.and_then(|trigger| trigger.details.get(name)).cloned();
        of_trigger.or_else(|| Some(self.node_list.name(node(name)?).to_owned()))
    }
}
