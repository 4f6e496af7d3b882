//! The horizontal positions of the events of a proof: in their order, and not to scale.

use std::collections::BTreeMap;

use sim_engine::{EventId, EventKind, NodeId, TraceEvent};

use crate::proof::Proof;
use crate::proof::phrases::result;
use crate::svg::{Font, Px, count_px, cut};

/// The least distance between two columns, between two boxes on a lane, and along an arrow.
const COLUMN_GAP: Px = 110;
const BOX_GAP: Px = 90;
const ARROW_RUN: Px = 260;
/// The widest text in a box, and the space around it.
const TEXT_MAX: Px = 1_300;
const PADDING: Px = 130;
/// The width of a step without a box.
const DOT: Px = 90;

/// The position of an event, and the box of its step.
#[derive(Clone, Debug)]
pub(super) struct Column<'t> {
    pub(super) event: &'t TraceEvent,
    /// Its middle.
    pub(super) x: Px,
    pub(super) text: Option<String>,
    pub(super) width: Px,
}

/// The steps, the losses of messages, and the begins and ends of faults.
pub(in crate::proof) fn column_events<'t>(proof: &Proof<'t>) -> BTreeMap<EventId, &'t TraceEvent> {
    let steps = proof.paths.steps.values().map(|(step, _)| *step);
    let ends = proof.paths.arrows.values().map(|arrow| arrow.end);
    let faults = proof.bands.iter().flat_map(|band| [Some(band.began), band.ended]).flatten();
    steps.chain(ends).chain(faults).map(|event| (event.id, event)).collect()
}

/// The columns as close together as they can be, from 0 on, and the width that they need.
pub(super) fn tight<'t>(proof: &Proof<'t>) -> (BTreeMap<EventId, Column<'t>>, Px) {
    let mut columns: BTreeMap<EventId, Column<'t>> = BTreeMap::new();
    let mut free: BTreeMap<NodeId, Px> = BTreeMap::new();
    let mut x = 0;
    for (id, event) in column_events(proof) {
        let is_step = proof.paths.steps.contains_key(&id);
        let text = box_text(proof, event).filter(|_| is_step);
        let text = text.map(|text| cut(&text, Font::LABEL, TEXT_MAX));
        let width = text.as_ref().map_or(DOT, |text| Font::LABEL.width(text) + PADDING);
        let sender = proof.paths.arrows.get(&id).and_then(|arrow| columns.get(&arrow.from.id));
        x = (x + COLUMN_GAP).max(sender.map_or(0, |sender| sender.x + ARROW_RUN));
        if let Some(node) = event.node.filter(|_| is_step) {
            x = x.max(free.get(&node).copied().unwrap_or(0) + width / 2);
            free.insert(node, x + width / 2 + BOX_GAP);
        }
        columns.insert(id, Column { event, x, text, width });
    }
    let width = free.into_values().fold(x + COLUMN_GAP, Px::max);
    (columns, width)
}

/// Moves tight columns to `left`, and shares the spare width evenly.
pub(super) fn spread(columns: &mut BTreeMap<EventId, Column<'_>>, left: Px, spare: Px) {
    let gaps = count_px(columns.len() + 1);
    for (column, number) in columns.values_mut().zip(1..) {
        column.x += left + spare * number / gaps;
    }
}

/// What the box of a step says: the operation, the new role, or the input if that is no message.
fn box_text<'t>(proof: &Proof<'t>, step: &'t TraceEvent) -> Option<String> {
    let of_input = match &step.what {
        EventKind::Invoked { operation, .. } => return Some(operation.to_string()),
        EventKind::Started { incarnation: 1.. } => return Some("restart".to_owned()),
        EventKind::Crashed { .. } => return None,
        EventKind::TimerFired { timer, .. } => Some(format!("{timer} timer")),
        EventKind::DiskFailed { .. } => Some("disk fails".to_owned()),
        _ => None,
    };
    let mut of_effects = proof.index.effects(step).filter_map(|effect| match &effect.what {
        EventKind::Finished { ending, .. } => Some(format!("→ {}", result(ending))),
        EventKind::StateChanged(standing) if !proof.index.is_client(effect.node?) => {
            Some(proof.index.standing(*standing))
        }
        _ => None,
    });
    of_effects.next().or(of_input)
}
