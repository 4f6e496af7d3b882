//! The number of keys of each node as a bar, with what it has lost.

use sim_engine::{Instant, NodeId, Tone, VecMap};

use super::snapshots::Shot;
use crate::figure::choose::Chosen;
use crate::figure::layout::RowCell;
use crate::story::Scene;
use crate::svg::clamp_px;

/// The length of the longest bar, and the maximum length for one key.
const BAR: i64 = 1_600;
const KEY_MAX: i64 = 100;

/// The number of keys that a node last reported.
pub(super) fn count(scene: &Scene<'_>, node: NodeId, at: Instant) -> Option<i64> {
    scene.holding(node, at)?.keys()
}

/// The time just before the greatest loss of keys that lasts until the last snapshot.
pub(super) fn before_loss(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    let mut peaks: VecMap<NodeId, (i64, Option<Instant>)> = VecMap::new();
    for holding in scene.holdings.iter().filter(|holding| holding.at <= chosen.end_shot) {
        let Some(keys) = holding.keys() else { continue };
        let peak = peaks.entry(holding.node).or_default();
        *peak = if keys >= peak.0 { (keys, None) } else { (peak.0, peak.1.or(Some(holding.at))) };
    }
    let losses = peaks.into_iter().filter_map(|(node, (peak, until))| {
        let at = Instant::from_nanos(until?.nanos().checked_sub(1)?);
        let left = count(scene, node, chosen.end_shot)?;
        (chosen.shows(at) && !scene.is_down(node, at)).then_some((peak - left, at))
    });
    losses.max().map(|(_, at)| at)
}

/// The keys of a node in a snapshot, and how many more it had in the previous one.
fn of(shots: &[Shot], which: usize, node: NodeId) -> Option<(i64, i64)> {
    let keys = |shot: &Shot| shot.keys.get(&node).copied();
    let now = keys(&shots[which])?;
    Some((now, shots[..which].last().and_then(keys).map_or(0, |before| (before - now).max(0))))
}

/// The cell with the bar of a node. All snapshots have the same scale.
pub(super) fn cell(shots: &[Shot], which: usize, node: NodeId) -> Option<RowCell> {
    let all = shots.iter().flat_map(|shot| shot.keys.values().copied());
    let most = all.fold(BAR / KEY_MAX, i64::max);
    let (keys, lost) = of(shots, which, node)?;
    let text = if lost > 0 { format!("{keys} ({lost} fewer)") } else { keys.to_string() };
    let length = |keys: i64| clamp_px(keys * BAR / most);
    Some(RowCell {
        text,
        tone: Tone::Plain,
        bar: Some((length(keys), length(lost))),
        is_changed: false,
    })
}
