//! Places the marks of a panel: one file a kind.
//!
//! There are three layers, and each avoids the ones before it: intervals, events, words.

pub(crate) mod bars;
mod chain;
pub(crate) mod clients;
pub(crate) mod losses;
mod message_labels;
mod messages;
mod moments;
mod network_faults;
mod node_faults;
mod storage;
mod streams;
pub(crate) mod timers;
mod walls;

pub(crate) use bars::style;
pub(crate) use losses::sentence;
pub(crate) use network_faults::has_brackets;

use crate::figure::layout::{self, Canvas};
use crate::report::Report;

/// Places all marks of a panel.
pub(crate) fn place(canvas: &mut Canvas<'_, '_>, report: &Report) {
    let ops = place_intervals(canvas);
    let arrows = place_events(canvas);
    place_words(canvas, report, &ops, arrows);
    chain::place_chain(canvas);
    walls::shade_grounds(canvas);
}

/// Roles, faults and operations. Lanes and axis alone determine their positions.
fn place_intervals(canvas: &mut Canvas<'_, '_>) -> clients::Outside {
    bars::place_bars(canvas);
    walls::place_walls(canvas);
    network_faults::place_bands(canvas);
    network_faults::place_brackets(canvas, canvas.layout.axis.y + 300);
    node_faults::place_node_faults(canvas);
    streams::place_streams(canvas);
    clients::place_ops(canvas)
}

/// Violations, majorities and messages. Arrows end at the intervals.
fn place_events(canvas: &mut Canvas<'_, '_>) -> messages::Pending {
    moments::place_violations(canvas, (canvas.layout.axis.y + 60, canvas.lanes.bottom));
    moments::place_diamonds(canvas);
    messages::place_arrows(canvas)
}

/// Everything that can move. The order is the priority: the first has the best position.
fn place_words(
    canvas: &mut Canvas<'_, '_>,
    report: &Report,
    ops: &clients::Outside,
    arrows: messages::Pending,
) {
    bars::place_words(canvas);
    moments::place_discs(canvas);
    moments::name_violations(canvas, report);
    clients::name_ops(canvas, ops);
    node_faults::name_node_faults(canvas);
    message_labels::place_lost_names(canvas, &arrows.lost);
    walls::name_walls(canvas);
    walls::guard_edges(canvas);
    timers::place_timers(canvas);
    timers::place_waits(canvas);
    storage::place_stored(canvas);
    let (tags, omitted) = layout::place(&mut canvas.obstacles, arrows.labels);
    canvas.layout.tags.extend(tags);
    for label in omitted {
        canvas.omit(label.text, label.messages);
    }
    moments::place_folds(canvas);
}
