//! The health of a system over time: a strip above the lane of the node that reports it.

use sim_engine::{Health, Instant, Meaning, NodeId};

use super::strips::{self, Colors, HEIGHT};
use crate::figure::layout::{Frame, Mark};
use crate::story::facts::{self, Fact};
use crate::svg::{Px, Rect, Token};

/// The distance of the top of the strip from the center of the lane.
const ABOVE: Px = 270;

/// What a node reports from a time on.
#[derive(Clone, Copy, Debug)]
struct Report {
    node: NodeId,
    at: Instant,
    health: Health,
}

/// A labeled part of the strip for each report.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let reports: Vec<Report> = facts::all(frame.scene).filter_map(report).collect();
    let mut marks = Vec::new();
    for (index, report) in reports.iter().enumerate() {
        let Some(y) = frame.lanes.y(report.node) else { continue };
        let until = end(frame, report, &reports[index + 1..]);
        if !frame.chosen.shows_span(report.at, Some(until)) {
            continue;
        }
        let (left, right) = frame.across(report.at, Some(until));
        if left < right {
            marks.extend(part(Rect::new(left, y - ABOVE, right - left, HEIGHT), report.health));
        }
    }
    marks
}

fn report(fact: Fact<'_>) -> Option<Report> {
    fact.meanings.iter().find_map(|meaning| match meaning {
        Meaning::ReportsHealth(health) => {
            Some(Report { node: fact.of, at: fact.at, health: *health })
        }
        _ => None,
    })
}

/// The time of the next report of the node, or the end of the state in which it has reported.
fn end(frame: &Frame<'_>, report: &Report, later: &[Report]) -> Instant {
    let mut states = frame.scene.states.iter().filter(|state| state.node == report.node);
    let Some(first) = states.find(|state| report.at < state.to) else { return report.at };
    let mut until = first.to;
    for state in states {
        if state.from == until && state.standing == first.standing {
            until = state.to;
        }
    }
    let next = later.iter().find(|next| next.node == report.node);
    next.map_or(until, |next| next.at.min(until))
}

fn part(rect: Rect, health: Health) -> [Mark; 2] {
    let (ground, edge, ink) = match health {
        Health::Green => (Token::Bg, Token::Good, Token::Good),
        Health::Yellow => (Token::Highlight, Token::Warn, Token::Ink),
        _ => (Token::Fault, Token::Fault, Token::Onfill),
    };
    let texts = [format!("health {}", health.word()), health.word().to_owned()];
    strips::part(rect, texts, Colors { ground, edge, ink })
}
