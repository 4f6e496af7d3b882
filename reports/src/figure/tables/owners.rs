//! The owners of slots before, during and after a failover, with one column for each range.

use sim_engine::{Instant, NodeId, Tone};

use super::snapshots::{Shot, first_fault_word, just_before};
use crate::figure::choose::Chosen;
use crate::figure::layout::{RowCell, RowLine};
use crate::sort::Sort;
use crate::story::holdings::Slots;
use crate::story::{Scene, words};

const RANGES_MAX: usize = 4;

/// A node with the slots that it last reported.
type Claim<'a> = (NodeId, Slots<'a>);

pub(super) fn claims<'a>(scene: &Scene<'a>, at: Instant) -> Vec<Claim<'a>> {
    let claim = |id| Some((id, scene.slots(id, at)?));
    scene.trace.node_list.ids().filter_map(claim).collect()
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
    let before = just_before(scene, chosen, fault);
    let initial = claims(scene, before);
    let takeover = scene.holdings.iter().find(|holding| {
        (fault..=chosen.end_shot).contains(&holding.at)
            && initial.iter().any(|(id, slots)| *id == holding.node && !slots.is_owner())
            && holding.slots().is_some_and(Slots::is_owner)
    })?;
    let during = Instant::from_nanos(takeover.at.nanos().saturating_sub(1));
    // A later crash would show its own result.
    let later = scene.downs.iter().map(|down| down.from).filter(|from| *from > takeover.at);
    let after =
        later.map(|from| Instant::from_nanos(from.nanos() - 1)).fold(chosen.end_shot, Instant::min);
    let shots = [
        (before, format!("Before the {}", first_fault_word(scene))),
        (during, "Just before the failover".to_owned()),
        (after, "After the failover".to_owned()),
    ];
    let shot = |(at, title)| Shot { at, title, of_owners: true, ..Shot::default() };
    (1..=RANGES_MAX).contains(&ranges(&initial).len()).then(|| shots.map(shot).into())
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
    let nodes = &scene.trace.node_list;
    let with_room = |(id, _): &Claim<'_>| match &nodes.node_spec(*id).place {
        Some(room) => format!("{} · {}", nodes.name(*id), room.trim_start_matches("room-")),
        None => nodes.name(*id).to_owned(),
    };
    let lines = [("master", true), ("replica", false)].map(|(name, are_owners)| {
        let cell = |range: &String| {
            let holders = holders(scene, at, range, are_owners);
            let text = holders.iter().map(with_room).reduce(|a, b| format!("{a}, {b}"));
            let tone = scene.tone(holders.first().map_or(Tone::Plain, |it| it.1.row.tone));
            RowCell {
                text: text.unwrap_or_else(|| "–".to_owned()),
                tone,
                bar: None,
                is_changed: false,
            }
        };
        RowLine {
            name: name.to_owned(),
            absence: "",
            cells: Some(ranges.iter().map(cell).collect()),
        }
    });
    (ranges, lines.into())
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
        refusing.extend(
            owners.iter().filter(|it| matches!(it.1.row.tone, Tone::Open(_))).map(|it| it.0),
        );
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
