//! The owners of slots before, during and after a failover, with one column for each range.

use sim_engine::{Duration, Instant, NodeId, Tone};

use super::snapshots::{Shot, just_before};
use super::titles::first_fault_word;
use crate::figure::choose::Chosen;
use crate::figure::layout::{RowCell, RowLine};
use crate::sort::Sort;
use crate::story::holdings::Slots;
use crate::story::{Scene, before};
use crate::words;

const RANGES_MAX: usize = 4;
const TICK: Duration = Duration::nanos(1);

/// A node with the slots that it last reported.
type Claim<'a> = (NodeId, Slots<'a>);

pub(super) fn claims<'a>(scene: &Scene<'a>, at: Instant) -> Vec<Claim<'a>> {
    scene.trace.node_list.ids().filter_map(|id| Some((id, scene.slots(id, at)?))).collect()
}

/// The ranges that have an owner, by their first slot.
fn ranges(claims: &[Claim<'_>]) -> Vec<String> {
    let owned = claims.iter().map(|(_, slots)| slots).filter(|slots| slots.is_owner());
    let mut ranges: Vec<_> =
        owned.filter_map(|slots| Some((slots.first?, &slots.row.value))).collect();
    ranges.order();
    ranges.dedup();
    ranges.into_iter().map(|(_, range)| range.clone()).collect()
}

/// The snapshots around the first replica that becomes an owner after a fault, if one does.
pub(super) fn take(scene: &Scene<'_>, chosen: &Chosen) -> Option<Vec<Shot>> {
    let fault = scene.first_fault().filter(|at| chosen.shows(*at))?;
    let baseline = just_before(scene, chosen, fault);
    let initial = claims(scene, baseline);
    let takeover = scene.holdings.iter().find(|holding| {
        (fault..=chosen.last_table_at).contains(&holding.at)
            && initial.iter().any(|(id, slots)| *id == holding.node && !slots.is_owner())
            && holding.slots().is_some_and(Slots::is_owner)
    })?;

    // A later crash would show its own result.
    let crashes = scene.downs.iter().map(|down| down.from).filter(|from| *from > takeover.at);
    let after = crashes.map(|from| before(from, TICK)).fold(chosen.last_table_at, Instant::min);

    let moments = [
        (baseline, format!("Before the {}", first_fault_word(scene))),
        (before(takeover.at, TICK), "Just before the failover".to_owned()),
        (after, "After the failover".to_owned()),
    ];
    let shots = moments.map(|(at, title)| Shot { at, title, of_owners: true, ..Shot::default() });
    (1..=RANGES_MAX).contains(&ranges(&initial).len()).then(|| shots.into())
}

/// The owners of a range that are up, or its replicas.
fn holders<'a>(scene: &Scene<'a>, at: Instant, range: &str, are_owners: bool) -> Vec<Claim<'a>> {
    let mut claims = claims(scene, at);
    claims.retain(|(id, slots)| {
        slots.row.value == range && slots.is_owner() == are_owners && !scene.is_down(*id, at)
    });
    claims
}

/// The ranges, and lines with their masters and replicas and the rooms of these.
pub(super) fn table(scene: &Scene<'_>, at: Instant) -> (Vec<String>, Vec<RowLine>) {
    let ranges = ranges(&claims(scene, at));
    let lines = [("master", true), ("replica", false)].map(|(name, are_owners)| {
        let cells = ranges.iter().map(|range| cell(scene, &holders(scene, at, range, are_owners)));
        RowLine { name: name.to_owned(), absence: "", cells: Some(cells.collect()) }
    });
    (ranges, lines.into())
}

/// Lists the nodes that hold a range, each with its room. The first one sets the tone.
fn cell(scene: &Scene<'_>, holders: &[Claim<'_>]) -> RowCell {
    let nodes = &scene.trace.node_list;
    let mut names = Vec::new();
    for (id, _) in holders {
        names.push(match &nodes.node_spec(*id).place {
            Some(room) => format!("{} · {}", nodes.name(*id), room.trim_start_matches("room-")),
            None => nodes.name(*id).to_owned(),
        });
    }

    let text = if names.is_empty() { "–".to_owned() } else { names.join(", ") };
    let tone = scene.tone(holders.first().map_or(Tone::Plain, |(_, slots)| slots.row.tone));
    RowCell { text, tone, bar: None, is_changed: false }
}

/// Names the ranges that do not have exactly one owner, and the owners that do not serve.
pub(super) fn sentence(scene: &Scene<'_>, at: Instant) -> String {
    let mut sentences = Vec::new();
    let mut refusing = Vec::new();
    for range in ranges(&claims(scene, at)) {
        let owners = holders(scene, at, &range, true);
        match owners.len() {
            0 => sentences.push(format!("The master of {range} is down.")),
            1 => {}
            n => sentences.push(format!("Slots {range} have {} masters.", words::number(n))),
        }

        let not_serving = owners.iter().filter(|(_, it)| matches!(it.row.tone, Tone::Open(_)));
        refusing.extend(not_serving.map(|(id, _)| *id));
    }

    if !refusing.is_empty() {
        let names = words::and_list(&words::names(&scene.trace.node_list, &refusing));
        sentences.push(format!("Commands are refused by {names}."));
    }
    if sentences.is_empty() {
        "One master serves each range.".to_owned()
    } else {
        sentences.join(" ")
    }
}
