//! Closes the gaps in a chain of arrows, so that no node answers what it has never received.

use crate::story::{Message, Scene, Window};

/// The longest gap that is closed, and the most arrows that a figure gains.
const HOPS_MAX: usize = 3;
const ARROWS_MAX: usize = 6;

/// The messages that lead from a drawn one to another drawn one, or from a client to its reply.
pub(super) fn hops(scene: &Scene<'_>, drawn: &[usize], window: Window) -> Vec<usize> {
    let index_of = |message: &Message<'_>| {
        scene.messages.binary_search_by_key(&message.id, |other| other.id).ok()
    };
    let has_room = |message: &Message<'_>| {
        let has_lanes = scene.lesson.lists(message.from) && scene.lesson.lists(message.to);
        let is_omitted = scene.lesson.omits(message.kind);
        has_lanes && !is_omitted && !message.routine && window.holds(message.sent_at)
    };
    let has_requests = !scene.lesson.omits("messages");
    let mut missing = Vec::new();
    // A reply that becomes the second head of its request would lose its label.
    let has_no_label = |message: &&Message<'_>| scene.lesson.label_of_message(message.id).is_none();
    for last in drawn.iter().map(|index| &scene.messages[*index]).filter(has_no_label) {
        let causes = std::iter::successors(scene.received(last.id), |hop| scene.received(hop.id));
        let mut gap = Vec::new();
        for hop in causes.take(HOPS_MAX + 1).take_while(|hop| has_room(hop)) {
            let Some(index) = index_of(hop) else { break };
            let is_drawn = drawn.contains(&index) || missing.contains(&index);
            gap.extend((!is_drawn).then_some(index));
            let is_request = hop.from == last.to && scene.is_client(hop.from) && has_requests;
            if is_drawn || is_request {
                if missing.len() + gap.len() <= ARROWS_MAX {
                    missing.append(&mut gap);
                }
                break;
            }
        }
    }
    missing
}
