//! The story of a failure: a violation that no caption of a scenario explains. It tells the causes
//! and ends with the violation.

use sim_engine::{EventKind, Meaning, TraceEvent};

use super::draft::{Draft, Kind};
use super::scene::Scene;
use super::sign::Sign;
use super::{MERGE_MIN, episode};
use crate::report::{Report, shows_at};
use crate::sort::{IntoSet, Sort};

/// The minimum scores of a witness or the last change of leader, and of another cause.
const WITNESS: i32 = 99;
const CAUSE: i32 = 92;
/// The cost of a side fault that is not among the causes.
const SIDE_FAULT: i32 = 25;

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

/// Prefers the causes of a failure, and drops what follows it. Among many random faults, other
/// facts are dropped, too.
pub(super) fn focus(scene: &Scene<'_>, failure: &TraceEvent, drafts: &mut Vec<Draft>) {
    let ids = scene.chain.events.iter().chain(&scene.chain.witness);
    let causes = ids.filter_map(|id| scene.causes.get(id).copied()).chain([failure]);
    let places = causes.map(|event| (event.at, event.node)).into_set();
    let is_strict = episode::is_about_causes(scene);
    let leaders = scene.states.iter().filter(|it| it.standing.leads && it.from <= failure.at);
    let last_leader = leaders.map(|state| (state.from, Some(state.node))).max();
    drafts.retain_mut(|draft| {
        if scene.violation.is_some_and(|event| event.id == draft.event) {
            (draft.at, draft.event, draft.node) = (failure.at, failure.id, failure.node);
            return true;
        }
        if draft.kind == Kind::Violation {
            return draft.at < failure.at;
        }
        let place = (draft.at, draft.node);
        if scene.chain.witness.contains(&draft.event)
            || (Some(place) == last_leader && draft.score >= MERGE_MIN)
        {
            draft.score = draft.score.max(WITNESS);
        } else if draft.is_side_fault() && !scene.chain.events.contains(&draft.event) {
            draft.score -=
                if is_strict || draft.sign == Some(Sign::Clear) { 100 } else { SIDE_FAULT };
        } else if places.contains(&place) {
            draft.score = draft.score.max(CAUSE.min(draft.score + 30));
            draft.repeat_cost /= 2;
        } else if is_strict && draft.sign.is_none() {
            return false;
        }
        draft.at <= failure.at
    });
    drafts.order_by(Draft::order);
}
