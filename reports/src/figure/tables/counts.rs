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

/// The most keys that a node has had.
#[derive(Clone, Copy, Default)]
struct Peak {
    keys: i64,
    /// When the number fell below that, unless it has come back since.
    ended_at: Option<Instant>,
}

/// The time just before the greatest loss of keys that lasts until the last table.
pub(super) fn before_loss(scene: &Scene<'_>, chosen: &Chosen) -> Option<Instant> {
    let mut peaks: VecMap<NodeId, Peak> = VecMap::new();
    for holding in scene.holdings.iter().filter(|holding| holding.at <= chosen.last_table_at) {
        let Some(keys) = holding.keys() else { continue };
        let peak = peaks.entry(holding.node).or_default();
        if keys >= peak.keys {
            *peak = Peak { keys, ended_at: None };
        } else {
            peak.ended_at.get_or_insert(holding.at);
        }
    }

    let losses = peaks.into_iter().filter_map(|(node, peak)| {
        let just_before = Instant::from_nanos(peak.ended_at?.nanos().checked_sub(1)?);
        let lost = peak.keys - count(scene, node, chosen.last_table_at)?;
        let is_visible = chosen.shows(just_before) && !scene.is_down(node, just_before);
        is_visible.then_some((lost, just_before))
    });
    losses.max().map(|(_, at)| at)
}

/// The cell with the bar of a node in one of the `shots`, if that shows numbers of keys.
pub(super) fn cell(shots: &[Shot], which: usize, node: NodeId) -> Option<RowCell> {
    let keys = *shots[which].keys.get(&node)?;
    let earlier = shots[..which].last().and_then(|shot| shot.keys.get(&node));
    let lost = earlier.map_or(0, |earlier| (earlier - keys).max(0));
    let text = if lost > 0 { format!("{keys} ({lost} fewer)") } else { keys.to_string() };

    // All tables have the same scale, so that their bars can be compared.
    let all = shots.iter().flat_map(|shot| shot.keys.values().copied());
    let keys_of_longest = all.fold(BAR / KEY_MAX, i64::max);
    let [kept, lost] = [keys, lost].map(|keys| clamp_px(keys * BAR / keys_of_longest));

    Some(RowCell { text, tone: Tone::Plain, bar: Some((kept, lost)), is_changed: false })
}
