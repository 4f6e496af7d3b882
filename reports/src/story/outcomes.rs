//! Captions of operations that do not succeed.

use sim_engine::{Ending, EventId, EventKind, Instant, NodeId};

use super::draft::{Draft, Kind};
use super::scene::{Op, Scene};
use super::words;
use crate::report::Report;

/// In a workload, a refusal such as that of a `cas` is an ordinary result and has no caption.
pub(super) fn of_operation(report: &Report, scene: &Scene<'_>, op: &Op<'_>) -> Option<Draft> {
    let name = words::name(&scene.trace.node_list, op.client);
    let operation = op.operation;
    let is_ordinary = |why| scene.has_workload() && report.refusals.contains(why);
    let (at, event, sentence, score) = match op.end {
        Some((_, _, Ending::Ok(_))) => return None,
        Some((_, _, Ending::Failed(why))) if is_ordinary(why) => return None,
        Some((at, event, Ending::Failed(_))) => {
            (at, event, format!("{name} is told that {operation} has failed."), 68)
        }
        // Its own time limit has not ended it.
        Some((at, event, Ending::Unknown(why))) if !is_timed_out(scene, event) => {
            (at, event, format!("The outcome of {operation} is unknown to {name}: {why}."), 78)
        }
        Some((at, event, Ending::Unknown(_))) => {
            (at, event, format!("{name} gives up: the outcome of {operation} is unknown."), 78)
        }
        None => {
            let sentence = format!("{name} has received no reply to {operation}.");
            (scene.trace.end, op.invoked, sentence, 45)
        }
    };
    Some(draft((at, event, op.client), sentence, score, Kind::Operation))
}

fn is_timed_out(scene: &Scene<'_>, end: EventId) -> bool {
    let cause = scene.causes.get(&end).and_then(|end| scene.causes.get(&end.cause?));
    cause.is_none_or(|cause| matches!(cause.what, EventKind::TimerFired { .. }))
}

fn draft(
    (at, event, node): (Instant, EventId, NodeId),
    sentence: String,
    score: i32,
    kind: Kind,
) -> Draft {
    let node = Some(node);
    Draft {
        at,
        event,
        node,
        sentence,
        sign: None,
        score,
        kind,
        sources: vec![event],
        repeat_cost: 12,
        is_awaited: false,
        is_decision: false,
        is_merged: false,
        of_both: None,
        shared: None,
    }
}
