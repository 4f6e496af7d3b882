//! The number of keys of each node as a bar, with what it has lost.

use std::collections::BTreeMap;

use sim_engine::{Instant, NodeId, Row, Tone};

use super::snapshots::Shot;
use crate::figure::choose::Chosen;
use crate::figure::layout::RowCell;
use crate::story::Scene;
use crate::svg::clamp_px;

/// The name of the value that is counted.
pub(super) const KEYS: &str = "keys";
/// The length of the longest bar, and the maximum length for one key.
const BAR: i64 = 1_600;
const KEY_MAX: i64 = 100;

pub(super) fn count(rows: &[Row]) -> Option<i64> {
    rows.iter().find(|row| row.name == KEYS)?.value.parse().ok()
}

/// The time just before the greatest loss of keys that lasts until the last snapshot.
pub(super) fn before_loss(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    let mut peaks: BTreeMap<NodeId, (i64, Option<Instant>)> = BTreeMap::new();
    for (node, at, view) in scene.views.iter().filter(|(_, at, _)| *at <= chosen.end_shot) {
        let Some(keys) = count(&view.rows) else { continue };
        let peak = peaks.entry(*node).or_default();
        *peak = if keys >= peak.0 { (keys, None) } else { (peak.0, peak.1.or(Some(*at))) };
    }
    let losses = peaks.into_iter().filter_map(|(node, (peak, until))| {
        let at = Instant::from_nanos(until?.nanos().checked_sub(1)?);
        let left = count(&scene.view(node, chosen.end_shot)?.rows)?;
        (chosen.shows(at) && !scene.is_down(node, at)).then_some((peak - left, at))
    });
    losses.max().map(|(_, at)| at)
}

/// The keys of a node in a snapshot, and how many more it had in the previous one.
fn of(shots: &[Shot], which: usize, node: NodeId) -> Option<(i64, i64)> {
    let keys = |shot: &Shot| count(shot.rows.iter().find(|(id, _)| *id == node)?.1.as_ref()?);
    let now = keys(&shots[which])?;
    Some((now, shots[..which].last().and_then(keys).map_or(0, |before| (before - now).max(0))))
}

/// The cell with the bar of a node. All snapshots have the same scale.
pub(super) fn cell(shots: &[Shot], which: usize, node: NodeId) -> Option<RowCell> {
    let all = shots.iter().flat_map(|shot| &shot.rows).filter_map(|(_, it)| count(it.as_ref()?));
    let most = all.fold(BAR / KEY_MAX, i64::max);
    let (keys, lost) = of(shots, which, node)?;
    let text = if lost > 0 { format!("{keys} ({lost} fewer)") } else { keys.to_string() };
    let length = |keys: i64| clamp_px(keys * BAR / most);
    Some(RowCell { text, tone: Tone::Plain, bar: Some((length(keys), length(lost))) })
}
