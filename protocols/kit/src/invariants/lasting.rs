//! The servers that a script has lost: which nodes remain, and how to tell its author.

use sim_engine::{Node, NodeId, Recovery};

use crate::role::ClientSettings;
use crate::service::{Service, ServiceNode};

/// Small counts read better as words.
const NUMBERS: [&str; 10] =
    ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];

/// Returns the nodes that are not lost for good. Outside an epilogue, that is all of them.
pub fn remaining<N: Node>(
    recovery: &Recovery<'_, N>,
    nodes: impl IntoIterator<Item = NodeId>,
) -> Vec<NodeId> {
    nodes.into_iter().filter(|id| !recovery.is_lost(*id)).collect()
}

/// Says which nodes of a group the script has lost, as in "two of three servers are
/// still down". `noun` is the plural for the group. Returns `None` outside an epilogue.
pub fn left_behind<N: Node>(
    recovery: &Recovery<'_, N>,
    group: impl IntoIterator<Item = NodeId>,
    noun: &str,
) -> Option<String> {
    if !recovery.is_epilogue() {
        return None;
    }

    let mut size = 0;
    let mut missing = Vec::new();
    for id in group {
        size += 1;
        if !recovery.window.core.contains(&id) {
            missing.push((recovery.node_list().name(id), lasting_state(recovery, id)));
        }
    }
    describe(&missing, size, noun)
}

/// Returns a reason for suspension if fewer than `needed` nodes of a group remain, or else `None`.
pub fn too_many_lost<N: Node>(
    recovery: &Recovery<'_, N>,
    group: &[NodeId],
    noun: &str,
    needed: usize,
) -> Option<String> {
    let left = remaining(recovery, group.iter().copied()).len();
    if left >= needed || left == group.len() {
        return None;
    }
    left_behind(recovery, group.iter().copied(), noun)
}

/// Returns a reason for suspension if a client depends on a server that is lost for good.
/// `settings` returns the settings of a role if that is a client.
pub fn lost_contact<N: Node>(
    recovery: &Recovery<'_, N>,
    settings: impl Fn(&N::Role) -> Option<&ClientSettings>,
) -> Option<String> {
    let node_list = recovery.node_list();
    node_list.iter().find_map(|(_, node)| {
        let server = settings(&node.role).filter(|own| own.keeps_contact)?.contact.as_ref()?;
        let is_lost = recovery.is_lost(node_list.find(server)?);
        is_lost.then(|| format!("{} only connects to {server}, which is out of service", node.name))
    })
}

/// Names a client that gives up each operation before it would try another server, although its own
/// server can't reply to it.
pub(super) fn stuck_client<S: Service>(recovery: &Recovery<'_, ServiceNode<S>>) -> Option<String> {
    let node_list = recovery.node_list();
    node_list.ids().find_map(|id| {
        let ServiceNode::Client(client) = recovery.memory(id)? else { return None };
        let cannot_reply = |server: &NodeId| {
            recovery.is_lost(*server)
                || recovery.machine(*server).is_paused()
                || recovery.is_silent_for(*server, id)
                || recovery.is_silent_for(id, *server)
        };
        let server = client.only_addressee().filter(cannot_reply)?;

        let [client, server] = [id, server].map(|node| node_list.name(node));
        Some(format!(
            "{client} never leaves {server}, which can't reply to it, because `client_retry` \
             isn't shorter than `client_give_up`"
        ))
    })
}

/// The word that completes "n1 is still …" for a server that a script has lost.
pub(super) fn lasting_state<N: Node>(recovery: &Recovery<'_, N>, id: NodeId) -> &'static str {
    if !recovery.is_up(id) {
        "down"
    } else if recovery.machine(id).is_paused() {
        "paused"
    } else {
        "cut off"
    }
}

/// One sentence about the names and states of the `missing` nodes in a group of `size`.
fn describe(missing: &[(&str, &str)], size: usize, noun: &str) -> Option<String> {
    let (name, state) = missing.first()?;
    if missing.len() == 1 {
        return Some(format!("{name} is still {state}"));
    }

    let is_same_state = missing.iter().all(|(_, other)| other == state);
    let state = if is_same_state { state } else { "out of service" };
    let in_words = |n: usize| NUMBERS.get(n).map_or_else(|| n.to_string(), |it| (*it).to_owned());
    Some(format!("{} of {} {noun} are still {state}", in_words(missing.len()), in_words(size)))
}
