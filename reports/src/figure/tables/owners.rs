//! The owners of slots before, during and after a failover, with one column for each range.

use sim_engine::{Instant, NodeId, Row, Tone};

use super::snapshots::{Shot, first_fault_word, just_before};
use crate::figure::choose::Chosen;
use crate::figure::layout::{RowCell, RowLine};
use crate::story::{Scene, words};

/// The name of the value. It is in a box for an owner, and plain for its replicas.
pub(super) const SLOTS: &str = "slots";
const RANGES_MAX: usize = 4;

/// A node with the slots that it last reported.
type Claim<'a> = (NodeId, &'a Row);

pub(super) fn claims<'a>(scene: &Scene<'a>, at: Instant) -> Vec<Claim<'a>> {
    let claim = |id| Some((id, scene.view(id, at)?.rows.iter().find(|row| row.name == SLOTS)?));
    scene.trace.node_list.ids().filter_map(claim).collect()
}

/// The ranges that have an owner, by their first slot.
fn ranges(claims: &[Claim<'_>]) -> Vec<String> {
    let first = |range: &str| range.split(|c: char| !c.is_numeric()).next()?.parse::<u64>().ok();
    let owned = claims.iter().filter(|(_, row)| row.tone != Tone::Plain);
    let mut ranges: Vec<_> =
        owned.filter_map(|(_, row)| Some((first(&row.value)?, &row.value))).collect();
    ranges.sort_unstable();
    ranges.dedup();
    ranges.into_iter().map(|(_, range)| range.clone()).collect()
}

/// The snapshots around the first replica that becomes an owner after a fault, if one does.
pub(super) fn take(scene: &Scene<'_>, chosen: &Chosen) -> Option<Vec<Shot>> {
    let fault = scene.first_fault().filter(|at| chosen.shows(*at))?;
    let before = just_before(scene, chosen, fault);
    let initial = claims(scene, before);
    let (_, takeover, _) = scene.views.iter().find(|(node, at, view)| {
        (fault..=chosen.end_shot).contains(at)
            && initial.iter().any(|(id, row)| id == node && row.tone == Tone::Plain)
            && view.rows.iter().any(|row| row.name == SLOTS && row.tone != Tone::Plain)
    })?;
    let during = Instant::from_nanos(takeover.nanos().saturating_sub(1));
    let shots = [
        (before, format!("Before the {}", first_fault_word(scene))),
        (during, "Just before the failover".to_owned()),
        (chosen.end_shot, "After the failover".to_owned()),
    ];
    let shot = |(at, title)| Shot { at, title, of_owners: true, ..Shot::default() };
    (1..=RANGES_MAX).contains(&ranges(&initial).len()).then(|| shots.map(shot).into())
}

/// The owners of a range that are up, or its replicas.
fn holders<'a>(scene: &Scene<'a>, at: Instant, range: &str, are_owners: bool) -> Vec<Claim<'a>> {
    let mut claims = claims(scene, at);
    claims.retain(|(id, row)| {
        row.value == range && (row.tone != Tone::Plain) == are_owners && !scene.is_down(*id, at)
    });
    claims
}

/// The ranges, and lines with their masters and replicas and the rooms of these.
pub(super) fn table(scene: &Scene<'_>, at: Instant) -> (Vec<String>, Vec<RowLine>) {
    let (ranges, nodes) = (ranges(&claims(scene, at)), &scene.trace.node_list);
    let line = |name: &str, are_owners: bool, are_rooms: bool| {
        let cell = |range: &String| {
            let holders = holders(scene, at, range, are_owners);
            let specs = holders.iter().map(|(id, _)| nodes.node_spec(*id));
            let texts = specs
                .filter_map(|it| if are_rooms { it.place.clone() } else { Some(it.name.clone()) });
            let text = texts.reduce(|a, b| format!("{a}, {b}")).unwrap_or_else(|| "–".to_owned());
            let tone = holders.first().filter(|_| !are_rooms).map_or(Tone::Plain, |it| it.1.tone);
            RowCell { text, tone: scene.tone(tone), bar: None }
        };
        RowLine { name: name.to_owned(), cells: Some(ranges.iter().map(cell).collect()) }
    };
    let has_rooms = nodes.iter().any(|(_, node)| node.place.is_some());
    let mut lines = Vec::new();
    for (name, are_owners) in [("master", true), ("replica", false)] {
        lines.push(line(name, are_owners, false));
        lines.extend(has_rooms.then(|| line("room", are_owners, true)));
    }
    (ranges, lines)
}

/// Names the ranges that do not have exactly one owner, and the owners that do not serve.
pub(super) fn sentence(scene: &Scene<'_>, at: Instant) -> String {
    let (mut sentences, mut refusing) = (Vec::new(), Vec::new());
    for range in ranges(&claims(scene, at)) {
        let owners = holders(scene, at, &range, true);
        match owners.len() {
            0 => sentences.push(format!("The master of {range} is down.")),
            1 => {}
            n => sentences.push(format!("Slots {range} have {} masters.", words::number(n))),
        }
        refusing
            .extend(owners.iter().filter(|it| matches!(it.1.tone, Tone::Open(_))).map(|it| it.0));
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
