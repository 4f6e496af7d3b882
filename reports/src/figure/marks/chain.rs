//! The causal chain of a violation: highlighted arrows, intervals and timers.

use sim_engine::{ChainLink, How};

use super::timers as marks;
use crate::figure::layout::Canvas;
use crate::story::words;
use crate::svg::Segment;

/// The distance between the center of a lane and the highlighted interval.
const BELOW: i32 = 150;

/// Highlights the parts of the chain that are drawn.
pub(crate) fn place_chain(canvas: &mut Canvas<'_, '_>) {
    let scene = canvas.scene;
    for link in &scene.chain.links {
        let line = match link.how {
            How::Message | How::Lost => arrow(canvas, link),
            How::Kept => kept(canvas, link),
            How::Timer => timer(canvas, link),
            How::Missed => None,
        };
        canvas.layout.chain.extend(line);
    }
    // If no link is drawn, the last event of the chain is highlighted on its lane.
    if canvas.layout.chain.is_empty() {
        let events = scene.chain.links.iter().rev().filter_map(|link| scene.causes.get(&link.to));
        let line = events.filter(|event| canvas.shows(event.at)).find_map(|event| {
            let (x, y) = (canvas.axis.x(event.at), canvas.lanes.y(event.node?)? + BELOW);
            Some(Segment::new((x - 60, y), (x, y)))
        });
        canvas.layout.chain.extend(line);
    }
}

fn arrow(canvas: &Canvas<'_, '_>, link: &ChainLink) -> Option<Segment> {
    let id = canvas.scene.message_of(link)?;
    canvas.layout.arrows.iter().find(|arrow| arrow.holds(id)).map(|arrow| arrow.line)
}

/// An interval on a lane.
fn kept(canvas: &Canvas<'_, '_>, link: &ChainLink) -> Option<Segment> {
    let (from, to) = (canvas.scene.causes.get(&link.from)?, canvas.scene.causes.get(&link.to)?);
    let y = canvas.lanes.y(to.node?)? + BELOW;
    let (x1, x2) = (canvas.axis.x(from.at), canvas.axis.x(to.at));
    (x2 > x1 + 40).then(|| Segment::new((x1, y), (x2, y)))
}

fn timer(canvas: &Canvas<'_, '_>, link: &ChainLink) -> Option<Segment> {
    let fired = canvas.scene.fired.iter().find(|fired| fired.event == link.to)?;
    let id = marks::timer_id(&words::name(&canvas.scene.trace.node_list, fired.node), fired);
    let drawn = canvas.layout.timers.iter().find(|timer| timer.id == id)?;
    Some(Segment::new((drawn.from, drawn.y), (drawn.to, drawn.y)))
}
