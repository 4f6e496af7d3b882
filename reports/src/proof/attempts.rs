//! The claim of a liveness property: what a node waits for, its last attempt, and how that ends.

use sim_engine::{EventKind, NodeId, TraceEvent};

use super::claim::{Claim, Side};
use super::index::Index;
use super::paths::{Depth, Paths, is_loss, receiver};

/// The node that waits: that of a witness, the first one that the violation names, or else the
/// server that has tried last.
pub(super) fn claim<'t>(index: &Index<'t>, violated: &'t TraceEvent) -> Claim<'t> {
    let of_witnesses = Claim::of(index, violated).sides.into_iter().next();
    let is_awaited = |side: &Side<'t>| index.operation(side.event).is_some();
    let named = || named_node(index, violated);
    let side = match of_witnesses {
        Some(side) if is_awaited(&side) || named().is_none_or(|node| node == side.node) => {
            Some(side)
        }
        _ => named().or_else(|| last_active(index)).and_then(|node| as_it_stands(index, node)),
    };
    Claim { sides: Vec::from_iter(side), others: Vec::new() }
}

fn named_node(index: &Index<'_>, violated: &TraceEvent) -> Option<NodeId> {
    let EventKind::Violated { why, .. } = &violated.what else { return None };
    let mut words = why.split([' ', ',', ':', ';']);
    words.find_map(|word| index.trace.node_list.find(word))
}

fn last_active(index: &Index<'_>) -> Option<NodeId> {
    let is_of_server = |event: &&&TraceEvent| event.node.is_some_and(|node| !index.is_client(node));
    let of_servers = || index.events.iter().rev().filter(is_of_server);
    of_servers().find(|event| is_attempt(event)).or_else(|| of_servers().next())?.node
}

/// A node with its last change of state.
fn as_it_stands<'t>(index: &Index<'t>, node: NodeId) -> Option<Side<'t>> {
    let mut own = index.events.iter().rev().copied().filter(|event| event.node == Some(node));
    own.find_map(|event| {
        let value = match event.what {
            EventKind::StateChanged(standing) => format!("stays {}", index.standing(standing)),
            EventKind::Crashed { .. } => "stays down".to_owned(),
            EventKind::Started { .. } => "still waits".to_owned(),
            _ => return None,
        };
        Some(Side { node, event, value, write: None })
    })
}

const fn is_attempt(event: &TraceEvent) -> bool {
    matches!(event.what, EventKind::Sent { routine: false, .. })
}

/// The last exchange that the waiting node has begun, and the last one that another has.
pub(super) fn paths<'t>(index: &Index<'t>, claim: &Claim<'t>, depth: Depth) -> Paths<'t> {
    let mut paths = Paths::of(index, claim, Depth { hops: depth.hops.min(1), ..depth });
    let Some(Side { node, event, .. }) = claim.sides.first() else { return paths };
    let since = index.operation(event).map_or(event.id, |call| call.invoked.id);
    let messages = || {
        let sent = index.events.iter().rev().copied().filter(|sent| receiver(sent).is_some());
        // One that is still on its way shows nothing.
        sent.filter(|sent| index.end_of(sent).is_some_and(|end| end.at < last_time(index)))
    };
    let last = |is_wanted: &dyn Fn(&TraceEvent) -> bool| {
        let wanted = || messages().filter(|sent| is_wanted(sent));
        let recent = wanted().take_while(|sent| sent.id > since).find(|sent| is_attempt(sent));
        recent.or_else(|| wanted().next())
    };
    let own = last(&|sent| sent.node == Some(*node));
    let of_other = last(&|sent| receiver(sent) == Some(*node) && !index.is_client(*node));
    for (sent, hue) in [(own, Some(0)), (of_other, None)] {
        let Some(mut sent) = sent else { continue };
        let sender = sent.node;
        paths.follow_triggers(index, sent, hue, Depth { hops: depth.hops / 4, has_rounds: false });
        for _ in 0..depth.hops.min(4) {
            let Some(end) = index.end_of(sent) else { break };
            paths.add_message(index, end, hue);
            let sends = || index.effects(end).filter(|effect| receiver(effect).is_some());
            let reply = sends().find(|next| receiver(next) == sender);
            match reply.or_else(|| sends().next()).filter(|_| !is_loss(end)) {
                Some(next) => sent = next,
                None => break,
            }
        }
    }
    paths
}

fn last_time(index: &Index<'_>) -> sim_engine::Instant {
    index.events.last().map_or(sim_engine::Instant::ZERO, |event| event.at)
}
