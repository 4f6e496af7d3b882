//! The nodes that the selectors of a step resolve to, recorded in the trace so that a run can be
//! written with explicit nodes.

use std::convert::Infallible;

use crate::engine::Simulation;
use crate::id::NodeId;
use crate::protocol::node::Admin;
use crate::protocol::node::{Meaning, Node};
use crate::scenario::faults::DiskCondition;
use crate::scenario::{Action, Selector};
use crate::trace::SelectorMatch;

impl<N: Node> Simulation<N> {
    /// The nodes of each selector of an action, in the order of the action. Explicit nodes are left
    /// out, except those of a wipe.
    pub(super) fn meant(&self, action: &Action<N::Admin>) -> Vec<SelectorMatch> {
        let mut all = Vec::new();
        let mut named = Vec::new();
        // A wipe causes no event at its node, so only its step can name that.
        let lists_names = action.kind() == DiskCondition::Wipe.kind();
        let mut resolve = |selector: &Selector, named: &[NodeId]| {
            let nodes = self.untyped().find(selector, named);
            if lists_names || !matches!(selector, Selector::Node(_)) {
                all.push(SelectorMatch { word: selector.to_string(), node_specs: nodes.clone() });
            }
            nodes
        };
        match action {
            Action::Fault(fault) => {
                let Ok(_) = fault.resolve(&mut |selector| {
                    let nodes = resolve(selector, &named);
                    named.extend(&nodes);
                    Ok::<_, Infallible>(nodes)
                });
            }
            Action::Client { client: selector, .. }
            | Action::Admin { nodes: selector, .. }
            | Action::Fire { nodes: selector, .. }
            | Action::Start { nodes: selector } => drop(resolve(selector, &[])),
            Action::Direct(direct) => {
                direct
                    .from
                    .iter()
                    .chain(&direct.to)
                    .for_each(|selector| drop(resolve(selector, &[])));
            }
            Action::Release(release) => {
                release
                    .from
                    .iter()
                    .chain(&release.to)
                    .for_each(|selector| drop(resolve(selector, &[])));
            }
            Action::Shorten(_) | Action::Intercept(_) | Action::Mark => {}
        }
        all
    }

    /// Replaces the selectors in the arguments of a command with the names of their nodes. Returns
    /// false if one of them does not match exactly one node: the command is then not sent.
    /// A name in quotation marks is no selector, and only loses them.
    pub(super) fn name_nodes_of_command(&self, action: &mut Action<N::Admin>) -> bool {
        let Action::Admin { command, .. } = action else { return true };
        let mut named = Vec::new();
        let mut is_complete = true;
        command.rename_nodes(&mut |name| {
            if let Some(id) = self.node_list.find(name) {
                named.push(id);
            } else if name.starts_with('"') {
                *name = name.trim_matches('"').to_owned();
            } else if let [id] = self.untyped().find(&Selector::parse(name), &named)[..] {
                named.push(id);
                self.node_list.name(id).clone_into(name);
            } else {
                is_complete = false;
            }
        });
        is_complete
    }

    /// A command causes no event at its nodes, so only its step can name it.
    pub(super) fn meanings_of_action(&self, action: &Action<N::Admin>) -> Vec<Meaning> {
        if let Action::Client { client, operation } = action {
            return vec![Meaning::Invokes { clients: self.find(client), operation: *operation }];
        }
        let Action::Admin { nodes, command } = action else { return Vec::new() };
        vec![Meaning::Commands {
            nodes: self.untyped().up_nodes(nodes),
            command: command.to_string(),
        }]
    }
}
