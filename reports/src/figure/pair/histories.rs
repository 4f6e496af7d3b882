//! The logs of two runs, with one column for each entry: a missing entry leaves a gap.

use std::collections::BTreeSet;

use sim_engine::{Instant, NodeId};

use super::page::text;
use super::panel::Panel;
use super::runs::Pair;
use crate::figure::layout::{Anchor, EntryState, Layout, Shape};
use crate::figure::tables::snapshots::{Entry, cells, committed, entry};
use crate::sort::{IntoSet, Sort};
use crate::story::Scene;
use crate::svg::{Font, Px, Rect, Token};

/// The maximum number of columns.
const COLUMNS_MAX: usize = 6;

/// The entries of a node at a time.
pub(super) fn log(scene: &Scene<'_>, node: NodeId, at: Instant) -> Vec<Entry> {
    cells(scene, node, at).iter().flatten().map(entry).collect()
}

/// The entries of two runs.
pub(super) struct Histories {
    /// All entries, by epoch and index.
    pub(super) columns: Vec<Entry>,
    /// The entry in question: it exists at the fork, and only one of the runs commits it.
    pub(super) subject: Entry,
    /// The nodes that have it at the fork.
    pub(super) holders: Vec<NodeId>,
    /// The width of the columns that exist at the fork.
    pub(super) common_width: Px,
}

impl Histories {
    /// Returns `None` if there is no entry in question, or if the logs are long.
    pub(super) fn of(pair: &Pair<'_>) -> Option<Self> {
        let all = |scene: &Scene<'_>, at: Instant| -> BTreeSet<Entry> {
            pair.servers.iter().flat_map(|node| log(scene, *node, at)).into_set()
        };
        let mut entries = all(&pair.scenes[0], pair.fork.0);
        let common_width = entries.iter().map(width).sum();
        let [first, second] = pair.scenes.each_ref().map(|it| committed(it, Instant::NEVER));
        let subject = entries.iter().find(|it| first.contains(it) != second.contains(it))?.clone();
        let mut holders = pair.servers.clone();
        holders.retain(|node| log(&pair.scenes[0], *node, pair.fork.0).contains(&subject));
        entries.extend(pair.scenes.iter().flat_map(|scene| all(scene, scene.trace.end)));
        let mut columns: Vec<Entry> = entries.into_iter().collect();
        columns.order_by(|(index, _, epoch)| (*epoch, *index));
        // An entry follows the one in question in one run, and takes its index in the other.
        let mut seen = BTreeSet::new();
        columns.retain(|(_, value, epoch)| seen.insert((value.clone(), *epoch)));
        (columns.len() <= COLUMNS_MAX).then_some(Self { columns, subject, holders, common_width })
    }

    pub(super) fn width(&self) -> Px {
        self.columns.iter().map(width).sum()
    }

    /// What has become of the entry in question at the end of a run.
    pub(super) fn result(&self, scene: &Scene<'_>) -> String {
        let has_it = |node: &NodeId| log(scene, *node, scene.trace.end).contains(&self.subject);
        let result = if !self.holders.iter().all(has_it) {
            "is removed"
        } else if committed(scene, Instant::NEVER).contains(&self.subject) {
            "survives"
        } else {
            "is not committed"
        };
        format!("{} {result}", self.subject.1)
    }

    /// Places the logs at a time beside the lanes of a panel.
    pub(super) fn place(&self, layout: &mut Layout, panel: &Panel<'_>, at: Instant, left: Px) {
        let committed = committed(panel.scene, at);
        for &(node, y) in &panel.lanes {
            let log = log(panel.scene, node, at);
            let mut x = left;
            for column in &self.columns {
                let rect = Rect::new(x, y - 95, width(column) - 40, 190);
                x += width(column);
                let is_subject = *column == self.subject;
                let hue = Token::of_epoch(column.2);
                let held = log.iter().find(|entry| is_same(entry, column));
                let (state, ink) =
                    match (held.is_some(), held.is_some_and(|it| committed.contains(it))) {
                        (true, true) if is_subject => (EntryState::Emphasized, Token::Onfill),
                        (true, true) => (EntryState::Committed, hue),
                        (true, false) => (EntryState::Uncommitted, hue),
                        (false, _) if is_subject && self.holders.contains(&node) => {
                            (EntryState::Removed, Token::Muted)
                        }
                        (false, _) => continue,
                    };
                layout.plot.shapes.push(Shape::Entry(rect, column.2, state));
                let style = (Font::LABEL, ink);
                layout.plot.tags.push(text(&column.1, (rect.mid_x(), y), Anchor::Middle, style));
            }
        }
    }
}

fn is_same(a: &Entry, b: &Entry) -> bool {
    (&a.1, a.2) == (&b.1, b.2)
}

fn width((_, value, _): &Entry) -> Px {
    Font::LABEL.width(value).max(200) + 170
}
