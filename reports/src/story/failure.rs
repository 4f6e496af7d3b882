//! The story of a failure: a violation that no caption of a scenario explains. It ends with
//! the violation.

use sim_engine::{EventKind, Meaning, TraceEvent};

use super::draft::{Draft, Kind};
use super::episode;
use super::scene::Scene;
use crate::report::{Report, shows_at};
use crate::sort::Sort;

/// The minimum score of a witness.
const WITNESS: i32 = 99;

/// The event at which a failure shows. A history is checked after the run, but it is
/// inconsistent from its last witness on, and writes are lost with their last copy.
pub(super) fn find<'a>(report: &Report, scene: &Scene<'a>) -> Option<&'a TraceEvent> {
    let violation = scene.violation?;
    let witness = scene.chain.witness.iter().max().and_then(|id| scene.causes.get(id).copied());
    let reply = witness.filter(|event| {
        scene.trace.meanings(violation).contains(&Meaning::InconsistentHistory)
            && matches!(event.what, EventKind::Finished { .. })
    });
    let shown = reply.or_else(|| shows_at(scene.trace, violation));
    let is_unexplained = report.unexpected_violation().is_some() && !scene.has_captions();
    (is_unexplained || episode::is_needed(scene)).then(|| shown.unwrap_or(violation))
}

/// Ends the story with the failure. Its causes are those of the proof.
pub(super) fn focus(scene: &Scene<'_>, failure: &TraceEvent, drafts: &mut Vec<Draft>) {
    drafts.retain_mut(|draft| {
        if scene.violation.is_some_and(|event| event.id == draft.event) {
            (draft.at, draft.event, draft.node) = (failure.at, failure.id, failure.node);
            return true;
        }
        if draft.kind == Kind::Violation {
            return draft.at < failure.at;
        }
        if scene.chain.witness.contains(&draft.event) {
            draft.score = draft.score.max(WITNESS);
        }
        draft.at <= failure.at
    });
    drafts.order_by(Draft::order);
}
