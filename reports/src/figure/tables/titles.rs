//! The words that say when a snapshot was taken, such as "during the partition".

use sim_engine::{CrashCause, EventKind, Instant, NodeId};

use crate::figure::choose::Chosen;
use crate::story::{Condition, Scene, sides};
use crate::words;

/// The noun for the first fault of a run.
pub(super) fn first_fault_word(scene: &Scene<'_>) -> &'static str {
    let first = scene.first_fault();
    if let Some(condition) = scene.conditions.iter().find(|it| Some(it.from) == first) {
        return if is_partition(scene, condition) { "partition" } else { "fault" };
    }

    let mut events = scene.events().filter(|event| Some(event.at) == first);
    let is_exit =
        events.any(|it| matches!(it.what, EventKind::Crashed { death: CrashCause::Halt, .. }));
    if is_exit { "exit" } else { "crash" }
}

/// Names the fault that lasts at a time, or else the time itself.
pub(super) fn during(scene: &Scene<'_>, at: Instant) -> String {
    let mut partitions = scene.conditions.iter().filter(|it| is_partition(scene, it));
    if partitions.any(|it| it.from <= at && it.to.is_none_or(|to| at <= to)) {
        return "during the partition".to_owned();
    }

    let downs = scene.downs.iter().filter(|down| lasts(down.from, down.to, at));
    let down: Vec<NodeId> = downs.map(|down| down.node).collect();
    match down.as_slice() {
        [] => format!("at {}", words::moment(at)),
        [one] => format!("while {} is down", words::name(&scene.trace.node_list, *one)),
        several => format!("while {} nodes are down", words::number(several.len())),
    }
}

/// The words for the last snapshot: after the last repair, unless a fault still lasts.
pub(super) fn end_words(scene: &Scene<'_>, chosen: &Chosen) -> String {
    if scene.failure.is_some() {
        return "at the violation".to_owned();
    }

    let partitions = scene.conditions.iter().filter(|it| is_partition(scene, it));
    let healed = partitions.filter_map(|it| it.to).filter(|to| *to <= chosen.to).max();
    let crashes = scene.downs.iter().filter(|down| down.is_crash);
    let restarted = crashes.filter_map(|down| down.to).filter(|to| *to <= chosen.to).max();

    match (is_in_fault(scene, chosen.last_table_at), healed, restarted) {
        (false, Some(_), _) if restarted <= healed => "after the heal".to_owned(),
        (false, _, Some(_)) => "after the restart".to_owned(),
        _ => during(scene, chosen.last_table_at),
    }
}

pub(super) fn is_in_fault(scene: &Scene<'_>, at: Instant) -> bool {
    scene.conditions.iter().any(|condition| lasts(condition.from, condition.to, at))
        || scene.downs.iter().any(|down| lasts(down.from, down.to, at))
}

fn lasts(from: Instant, to: Option<Instant>, at: Instant) -> bool {
    from <= at && to.is_none_or(|to| at < to)
}

fn is_partition(scene: &Scene<'_>, condition: &Condition<'_>) -> bool {
    sides(scene, condition.view).is_some()
}
