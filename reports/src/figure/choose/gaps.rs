//! Completes chains of arrows, so that no node seems to answer something that it never received.

use crate::story::{Message, Scene, Window};

/// The most messages that are added to connect two arrows, not counting a client's request.
const HOPS_MAX: usize = 3;
/// The most messages that are added to one figure.
const ARROWS_MAX: usize = 6;

/// Returns the messages that lead from one `drawn` message to another, or from a client's request
/// to its drawn reply.
pub(super) fn missing_hops(scene: &Scene<'_>, drawn: &[usize], window: Window) -> Vec<usize> {
    let mut missing = Vec::new();
    for last in drawn.iter().map(|index| &scene.messages[*index]) {
        // With its request, a reply can become the second head of one arrow, and lose its label.
        if scene.lesson.label_of_message(last.id).is_some() {
            continue;
        }

        let known = [drawn, &missing].concat();
        let hops = hops_before(scene, last, &known, window).unwrap_or_default();
        if missing.len() + hops.len() <= ARROWS_MAX {
            missing.extend(hops);
        }
    }
    missing
}

/// Follows the causes of a message back to a `known` one, or to the request that it answers.
/// Returns `None` if that is too far, or if a message on the way can't be drawn.
fn hops_before(
    scene: &Scene<'_>,
    last: &Message<'_>,
    known: &[usize],
    window: Window,
) -> Option<Vec<usize>> {
    let causes = std::iter::successors(scene.received(last.id), |hop| scene.received(hop.id));
    let mut hops = Vec::new();

    for hop in causes.take(HOPS_MAX + 1).take_while(|hop| can_draw(scene, hop, window)) {
        let index = scene.messages.binary_search_by_key(&hop.id, |message| message.id).ok()?;
        if known.contains(&index) {
            return Some(hops);
        }

        hops.push(index);
        let is_request = hop.from == last.to && scene.is_client(hop.from);
        if is_request && !scene.lesson.omits("messages") {
            return Some(hops);
        }
    }
    None
}

fn can_draw(scene: &Scene<'_>, message: &Message<'_>, window: Window) -> bool {
    let has_lanes = scene.lesson.lists(message.from) && scene.lesson.lists(message.to);
    let is_omitted = scene.lesson.omits(message.kind);
    has_lanes && !is_omitted && !message.routine && window.holds(message.sent_at)
}
