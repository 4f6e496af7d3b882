//! The legend explains the marks that the figure contains.

use std::collections::BTreeSet;

use sim_engine::{Meaning, NodePart, Tone};

use super::distances::LEGEND_WORDS_GAP;
use crate::figure::layout::{
    Arrow, Bar, BarStyle, Frame, Head, Layout, LegendItem, LegendMark, Line, RowTable, Shape,
    SnapshotCell, mark_width,
};
use crate::figure::marks::DUPLICATE;
use crate::figure::tables::shows_named_values;
use crate::sort::{IntoSet, Sort};
use crate::svg::{Font, Px, Token, count_px};

/// The styles of bars, in the order of the legend.
const STYLES: [BarStyle; 7] = [
    BarStyle::Solid,
    BarStyle::Hollow,
    BarStyle::Hatched,
    BarStyle::Outlined,
    BarStyle::Dashed,
    BarStyle::Thin,
    BarStyle::Hairline,
];

/// The least and the most space between two items of a line.
const ITEM_GAP_MIN: Px = 60;
const ITEM_GAP_MAX: Px = 300;
/// From one line to the next, and from the last baseline to the end of the legend.
const LINE_PITCH: Px = 260;
const BOTTOM_PADDING: Px = 230;

/// A mark and the words that explain it.
type Item = (LegendMark, String);

/// Places the legend below `top`. Returns where it ends.
pub(super) fn place_legend(
    layout: &mut Layout,
    frame: &Frame<'_>,
    across: (Px, Px),
    top: Px,
) -> Px {
    let marks = marks(frame, layout);
    place_items(layout, marks, across, top)
}

/// Distributes marks over lines between two edges. Returns where they end.
pub(super) fn place_items(
    layout: &mut Layout,
    marks: Vec<Item>,
    (left, right): (Px, Px),
    top: Px,
) -> Px {
    let lines = balanced_lines(marks, right - left);
    let last_baseline = top + LINE_PITCH * (count_px(lines.len()) - 1);

    for (line, row) in lines.into_iter().zip(0..) {
        let free = right - left - line.iter().map(item_width).sum::<Px>();
        let gaps = count_px(line.len().saturating_sub(1)).max(1);
        let gap = (free / gaps).clamp(ITEM_GAP_MIN, ITEM_GAP_MAX);

        let mut x = left;
        for item in line {
            let width = item_width(&item);
            let (mark, words) = item;
            layout.legend.push(LegendItem { mark, x, y: top + LINE_PITCH * row, words });
            x += width + gap;
        }
    }
    last_baseline + BOTTOM_PADDING
}

/// Splits items into as few lines of this width as possible, which are about equally full.
fn balanced_lines(items: Vec<Item>, width: Px) -> Vec<Vec<Item>> {
    let total: Px = items.iter().map(item_width).sum();
    let rows = (total + ITEM_GAP_MIN * count_px(items.len())) / width + 1;
    let share = total / rows.max(1);

    let mut lines = Vec::new();
    let mut line = Vec::new();
    let mut used = 0;
    for item in items {
        // An item goes to the next line if its middle lies beyond the share of this one.
        let own_width = item_width(&item);
        if used + own_width / 2 > share * count_px(lines.len() + 1) {
            lines.push(std::mem::take(&mut line));
        }
        used += own_width;
        line.push(item);
    }

    lines.push(line);
    lines
}

fn item_width((mark, words): &Item) -> Px {
    mark_width(mark) + LEGEND_WORDS_GAP + Font::LEGEND.width(words)
}

/// Everything that the legend of a layout explains, in its order.
fn marks(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    let mut marks = bars(frame, layout);
    marks.extend(messages(layout));
    marks.extend(events(layout));
    marks.extend(faults(layout));
    marks.extend(tables(frame, layout));

    if layout.plots().any(|plot| !plot.axis.breaks.is_empty()) {
        marks.push((LegendMark::Compressed, "time compressed".to_owned()));
    }
    if frame.scene.lesson.omits("basics") {
        marks.retain(|(mark, _)| !is_basic(mark));
    }
    marks
}

/// The bars and their hues.
fn bars(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    if !frame.scene.contents.is_empty() {
        return Vec::new();
    }

    // A hue that stands for a leader says nothing about the role.
    let has_epochs = !frame.scene.trace.lexicon.epoch_sign.is_empty();
    let mut marks = if has_epochs || frame.scene.has_hues_of_leaders() {
        roles_by_style(frame, layout)
    } else {
        roles_with_hues(frame, layout)
    };
    marks.extend(epochs(frame, layout));

    if layout.plots().flat_map(|plot| &plot.bars).any(|bar| bar.style == BarStyle::Black) {
        marks.push((LegendMark::Bar(BarStyle::Hollow), "PFAIL: one opinion".to_owned()));
        marks.push((LegendMark::Bar(BarStyle::Black), "FAIL: a majority agrees".to_owned()));
    }
    marks
}

fn roles_by_style(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    let mut marks = Vec::new();
    for style in STYLES {
        let roles = roles(frame, layout, style);
        if !roles.is_empty() {
            marks.push((LegendMark::Bar(style), roles.join(", ")));
        }
    }
    marks
}

/// The hues of the epochs that bars and log entries have, and their signs if there are two kinds.
fn epochs(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    let lexicon = frame.scene.trace.lexicon;
    let of_bars = layout.plot.bars.iter().map(|bar| bar.epoch);
    let of_entries = cells(layout).filter_map(|cell| {
        if let SnapshotCell::Entry { epoch, .. } = cell { Some(*epoch) } else { None }
    });
    let epochs: BTreeSet<u64> = of_bars.chain(of_entries).filter(|epoch| *epoch > 0).into_set();

    let mut marks = Vec::new();
    if frame.scene.first_epochs.is_some() {
        let words = format!("{0} as set up, later {0}", lexicon.epoch);
        marks.push((LegendMark::Hues(vec![1, 2]), words));
    } else if !epochs.is_empty() && !lexicon.epoch_sign.is_empty() {
        marks.push(hues(&epochs, lexicon.epoch));
    }

    let has_logs = !shows_named_values(frame.scene) && !epochs.is_empty();
    if has_logs && let Some((name, sign)) = frame.scene.second_epoch() {
        let both = format!("{}: {}, {sign}: {name}", lexicon.epoch_sign, lexicon.epoch);
        marks.push((LegendMark::Nothing, both));
    }
    marks
}

fn messages(layout: &Layout) -> Vec<Item> {
    let arrows: Vec<&Arrow> = layout.plots().flat_map(|plot| &plot.arrows).collect();
    let heads: Vec<Head> = arrows.iter().map(|arrow| arrow.head).collect();
    let has_copy = layout.plots().flat_map(|plot| &plot.tags).any(|tag| tag.text == DUPLICATE);
    let has_slow = arrows.iter().any(|arrow| arrow.style == Line::Slow);
    let has_pending = arrows.iter().flat_map(|arrow| &arrow.data).any(|(_, it)| it == "in-flight");

    present([
        (heads.contains(&Head::Filled), LegendMark::Delivered, "delivered"),
        (heads.contains(&Head::Both), LegendMark::Exchange, "request and reply"),
        (heads.contains(&Head::Cross), LegendMark::Dropped, "dropped"),
        (has_copy, LegendMark::Duplicate, "duplicate"),
        (has_slow, LegendMark::Slow, "slow"),
        (has_pending, LegendMark::InFlight, "in flight"),
    ])
}

fn events(layout: &Layout) -> Vec<Item> {
    let has_timer = layout.plots().any(|plot| !plot.timers.is_empty());
    let has_diamond = layout.plots().any(|plot| !plot.diamonds.is_empty());
    let has_ballot = layout.plots().any(|plot| !plot.ballots.is_empty());
    let writes: Vec<_> = layout.plots().flat_map(|plot| &plot.stored).collect();

    present([
        (has_timer, LegendMark::Timer, "timer fires"),
        (has_diamond, LegendMark::Majority, "enough replies"),
        (has_ballot, LegendMark::Ballot, "node that agrees"),
        (writes.iter().any(|write| !write.is_lost), LegendMark::Stored, "written to disk"),
        (writes.iter().any(|write| write.is_lost), LegendMark::NotSynced, "unsynced write, lost"),
    ])
}

/// The faults, and what they lead to.
fn faults(layout: &Layout) -> Vec<Item> {
    let plot = &layout.plot;
    let mut shapes = layout.plots().flat_map(|plot| &plot.shapes);
    let has_outage = shapes.any(|shape| matches!(shape, Shape::Outage(_)));
    let has_pause = plot.node_faults.iter().any(|fault| fault.part == NodePart::Pause);
    let has_other_fault = plot.node_faults.iter().any(|fault| fault.part != NodePart::Pause);
    let has_chain = layout.plots().any(|plot| !plot.chain.is_empty());

    present([
        (plot.bands.iter().any(|band| band.is_fault), LegendMark::Down, "down"),
        (has_outage, LegendMark::Outage, "not served"),
        (has_pause, LegendMark::Paused, "paused"),
        (has_other_fault, LegendMark::NodeFault, "node fault"),
        (plot.ops.iter().any(|op| op.waits.is_some()), LegendMark::Waits, "waits"),
        (has_chain, LegendMark::Chain, "causes of the violation"),
    ])
}

/// The cells of logs, and the boxes around named values.
fn tables(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    // A sequence of slides has one legend for the tables of all its stages.
    let has_later_tables = layout.stages.iter().any(|stage| !stage.snapshots.is_empty());
    let has_later_logs = has_later_tables && !shows_named_values(frame.scene);

    let has_entries =
        has_later_logs || cells(layout).any(|cell| matches!(cell, SnapshotCell::Entry { .. }));
    let has_open_entries = has_later_logs
        || cells(layout).any(|cell| matches!(cell, SnapshotCell::Entry { committed: false, .. }));
    let shows_epochs = has_entries && frame.scene.is_declared(&Meaning::EntriesShowEpoch);
    let [settled, open] = words_of_entries(frame);

    let mut rows = layout.snapshots.iter().flat_map(|shot| &shot.rows);
    let has_commit_line = has_later_logs || rows.any(|row| row.commit_line.is_some());
    let commit_line = if has_commit_line { frame.scene.commit_line() } else { None };

    // Solid boxes only need an explanation beside dashed ones.
    let mut tables = layout.snapshots.iter().flat_map(|shot| &shot.table);
    let has_solid = tables.clone().flat_map(tones).any(|tone| matches!(tone, Tone::Settled(_)));
    let with_dashes = tables.find(|table| tones(table).any(|tone| matches!(tone, Tone::Open(_))));
    let boxes = with_dashes.map(|table| table.key).unwrap_or_default();

    present([
        (has_entries, LegendMark::SolidCell, settled),
        (has_open_entries, LegendMark::DashedCell, open),
        (commit_line.is_some(), LegendMark::CommitLine, commit_line.unwrap_or_default()),
        (with_dashes.is_some() && has_solid, LegendMark::SolidCell, boxes.solid),
        (with_dashes.is_some(), LegendMark::DashedCell, boxes.dashed),
        (shows_epochs, LegendMark::Nothing, "1.2: epoch 1, counter 2"),
    ])
}

/// Keeps the marks whose first value says that the figure contains them.
fn present<const N: usize>(candidates: [(bool, LegendMark, &str); N]) -> Vec<Item> {
    let used = candidates.into_iter().filter(|(is_used, ..)| *is_used);
    used.map(|(_, mark, words)| (mark, words.to_owned())).collect()
}

fn cells(layout: &Layout) -> impl Iterator<Item = &SnapshotCell> {
    layout.snapshots.iter().flat_map(|shot| &shot.rows).flat_map(|row| &row.cells)
}

/// True for a mark that its own label or its opposite explains.
const fn is_basic(mark: &LegendMark) -> bool {
    matches!(
        mark,
        LegendMark::Hues(_)
            | LegendMark::Delivered
            | LegendMark::Timer
            | LegendMark::SolidCell
            | LegendMark::Compressed
    )
}

/// What the solid and the dashed cells of a log are.
fn words_of_entries(frame: &Frame<'_>) -> [&'static str; 2] {
    if frame.scene.is_declared(&Meaning::EntriesAreFinalized) {
        ["finalized by some node", "finalized by no node yet"]
    } else {
        ["committed", "committed by no node yet"]
    }
}

fn tones(table: &RowTable) -> impl Iterator<Item = Tone> {
    table.lines.iter().flat_map(|line| line.cells.iter().flatten()).map(|cell| cell.tone)
}

/// The hues with their epochs. There are eight hues: the ninth epoch has that of the first.
pub(super) fn hues(epochs: &BTreeSet<u64>, word: &str) -> Item {
    const NAMED_MAX: usize = 12;
    let mut by_hue: Vec<(Token, Vec<u64>)> = Vec::new();
    for epoch in epochs.iter().copied() {
        let hue = Token::of_epoch(epoch);
        match by_hue.iter_mut().find(|(known, _)| *known == hue) {
            Some((_, same)) => same.push(epoch),
            None => by_hue.push((hue, vec![epoch])),
        }
    }

    let shown = by_hue.iter().map(|(_, same)| same[0]).collect();
    if let Some((first, last)) = epochs.first().zip(epochs.last())
        && epochs.len() > NAMED_MAX
    {
        return (LegendMark::Hues(shown), format!("{word} {first}–{last}"));
    }

    let is_shared = by_hue.iter().any(|(_, same)| same.len() > 1);
    let names = by_hue.iter().enumerate().map(|(i, (_, same))| {
        let named: Vec<String> = same.iter().map(ToString::to_string).collect();
        let word = if i > 0 && is_shared { String::new() } else { format!("{word} ") };
        format!("{word}{}", named.join(" or "))
    });
    (LegendMark::Hues(shown), names.collect::<Vec<_>>().join(", "))
}

/// The roles with their hue, for protocols whose hues have no epoch numbers.
fn roles_with_hues(frame: &Frame<'_>, layout: &Layout) -> Vec<Item> {
    let mut found: Vec<(BarStyle, u64, Vec<&str>)> = Vec::new();
    for state in &frame.scene.states {
        let standing = state.standing;
        let is_shown = frame.chosen.shows_span(state.from, Some(state.to));
        if frame.scene.is_client(state.node) || !is_shown {
            continue;
        }

        let style = BarStyle::of(state);
        if !visible_bars(layout).any(|bar| bar.style == style && bar.epoch == standing.epoch) {
            continue;
        }

        match found.iter_mut().find(|(s, epoch, _)| *s == style && *epoch == standing.epoch) {
            Some((_, _, roles)) if roles.contains(&standing.role) => {}
            Some((_, _, roles)) => roles.push(standing.role),
            None => found.push((style, standing.epoch, vec![standing.role])),
        }
    }

    found.order_by(|(style, epoch, _)| (*epoch, *style == BarStyle::Solid));

    // A role that changes its hue is explained once.
    let mut named = BTreeSet::new();
    found.retain(|(_, _, roles)| named.insert(roles.join(", ")));

    let marks = found.into_iter();
    marks.map(|(style, epoch, roles)| (LegendMark::Role(style, epoch), roles.join(" / "))).collect()
}

/// Those that are wide enough for their style to be seen.
fn visible_bars(layout: &Layout) -> impl Iterator<Item = &Bar> {
    const WIDTH_MIN: Px = 40;
    layout.plots().flat_map(|plot| &plot.bars).filter(|bar| bar.rect.w >= WIDTH_MIN)
}

/// The roles drawn in one style.
fn roles(frame: &Frame<'_>, layout: &Layout, style: BarStyle) -> Vec<&'static str> {
    if !visible_bars(layout).any(|bar| bar.style == style) {
        return Vec::new();
    }

    let mut roles = Vec::new();
    let mut campaigns = Vec::new();
    for state in &frame.scene.states {
        let is_shown = frame.chosen.shows_span(state.from, Some(state.to));
        let is_drawn =
            is_shown && BarStyle::of(state) == style && !frame.scene.is_client(state.node);
        if !is_drawn || roles.contains(&state.label()) {
            continue;
        }

        roles.push(state.label());
        if state.label() != state.standing.role && state.meanings.contains(&Meaning::Campaigns) {
            campaigns.push(state.label());
        }
    }

    // A campaign with a label of its own is a case of another state, and its bar has that label.
    if roles.len() > campaigns.len() {
        roles.retain(|role| !campaigns.contains(role));
    }
    roles
}
