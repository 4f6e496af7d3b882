//! Marks each step of the story with its number in a black disc, and with a word such as `crash`.
//!
//! A disc prefers to stand just above the lane of its node, at the time of its event.

use std::ops::RangeInclusive;

use sim_engine::{CrashCause, EventKind, Instant, TraceEvent};

use super::network_faults;
use crate::figure::layout::{Disc, Frame, Label, Mark, Movable, Rank, Spot, Tag};
use crate::story::selection::CAPTION_EVENTS;
use crate::story::{Fate, Scene, Sign, StoryStep, sides};
use crate::svg::{Font, Px, Token};

const RADIUS: Px = 105;
/// From one disc to another that is directly above it.
const DISC_PITCH: Px = 225;
/// How far a disc stands from its lane, and from a lane with the taller band of a crash.
const FROM_LANE: Px = 210;
const FROM_CRASH: Px = 340;
/// How far the disc of a step without a node stands above the first lane.
const ABOVE_LANES: Px = 310;

/// How far a disc may move to the left or right of its event, and what each distance costs.
const SHIFTS: [(Px, i64); 6] = [(0, 0), (130, 12), (180, 16), (260, 48), (350, 600), (480, 700)];
/// The further cost of standing above another disc, and of standing below the lane.
const STACKED_COST: i64 = 40;
const BELOW_COST: i64 = 45;

/// The y at which a disc prefers to stand, and an alternative below that.
struct Rows {
    preferred: Px,
    lower: Px,
}

/// The numbers of the steps that this panel explains.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let chosen = frame.chosen;
    let suspect = frame.scene.detection.as_ref().map(|it| it.suspect);
    let steps = frame.story.steps.iter().filter(|step| {
        // The steps of clients and of a suspect stay in the overview, which has their lanes.
        if step.node.is_some_and(|node| frame.scene.is_client(node) || Some(node) == suspect) {
            chosen.shows(step.at) && !chosen.is_lens()
        } else {
            chosen.explains(step.at)
        }
    });
    steps.map(|step| disc(frame, step).into()).collect()
}

fn disc(frame: &Frame<'_>, step: &StoryStep) -> Label {
    let event_x = frame.axis.x(arrival(frame, step).unwrap_or(step.at));
    let Rows { preferred: y, lower } = rows(frame, step);

    // Steps are numbered from 1, so the number of a step is the index of the next one. If both
    // belong in the same place, this one moves aside.
    let next = frame.story.steps.get(step.number).filter(|next| next.node == step.node);
    let is_shared = next.is_some_and(|next| frame.axis.x(next.at) - event_x < RADIUS);
    let x = event_x - if is_shared { 2 * RADIUS } else { RADIUS };

    let columns = SHIFTS.into_iter().flat_map(|(dx, cost)| [(x + dx, cost), (x - dx, cost)]);
    let near = columns.flat_map(|(x, cost)| {
        [(x, y, cost), (x, y - DISC_PITCH, cost + STACKED_COST), (x, lower, cost + BELOW_COST)]
    });

    // A step must have its disc at any cost. No other mark is removed to make room, though.
    let disc = Movable::Disc(Disc { number: step.number, x, y, title: step.sentence.clone() });
    Label::new(Rank::Step)
        .form(disc.clone(), near, i64::MAX)
        .form(disc, grid_around(step, x, y), i64::MAX)
        .with_note(note(frame, step).map(|tag| tag.about(step.event)))
        .needed_by([])
}

/// The spots to fall back on if all the near ones are taken. Their cost grows with the distance.
fn grid_around(step: &StoryStep, x: Px, y: Px) -> impl Iterator<Item = Spot> {
    const COLUMNS: RangeInclusive<Px> = -10..=10;
    const COLUMN_WIDTH: Px = 110;
    const ROWS: RangeInclusive<Px> = -12..=12;
    const ROW_HEIGHT: Px = 70;
    const COST: Px = 10;

    // The disc of the ending belongs to no lane, so it should move down rather than back in time.
    let row_cost = if step.is_ending() && step.node.is_none() { 1 } else { COST };
    COLUMNS.flat_map(move |column| {
        ROWS.map(move |row| {
            let cost = COST * column * column + row_cost * row * row;
            (x + COLUMN_WIDTH * column, y + ROW_HEIGHT * row, i64::from(cost))
        })
    })
}

/// Returns `true` if an event is a step of the scenario, and this step of the story describes it.
fn is_caption_of(step: &StoryStep, event: &TraceEvent) -> bool {
    matches!(event.what, EventKind::Step { .. }) && step.tells(event)
}

/// If a lesson has a caption about drawn messages, returns when the last of them arrives. The disc
/// stands there, because nothing is visible at the time of the caption itself.
fn arrival(frame: &Frame<'_>, step: &StoryStep) -> Option<Instant> {
    let scene = frame.scene;
    if !scene.lesson.events.iter().any(|decisive| is_caption_of(step, decisive.event)) {
        return None;
    }

    let drawn = frame.chosen.messages.iter().map(|index| &scene.messages[*index]);
    let own =
        drawn.filter(|message| Some(message.to) == step.node && step.is_about(scene, message));
    let arrivals = own.filter_map(|message| match message.fate {
        Fate::Arrived { at, .. } => Some(at),
        Fate::Lost { .. } | Fate::InFlight => None,
    });
    arrivals.filter(|at| *at <= step.at).max()
}

/// The word beside a disc. An author's own label wins, and a fault comes before any other event.
fn note(frame: &Frame<'_>, step: &StoryStep) -> Option<Tag> {
    if let Some(label) = &step.label {
        return Some(Tag::new(label, Font::LABEL, Token::Ink));
    }
    // Some faults already have a label on their own mark.
    if let Some(sign) = step.sign_kind.filter(|sign| !sign.is_labeled()) {
        return Some(Tag::new(word_of_fault(frame.scene, step, sign), Font::LABEL, Token::Fault));
    }

    let label = label_in_lesson(frame.scene, step).or_else(|| command_of(frame, step))?;
    Some(Tag::new(label, Font::LABEL, Token::Ink))
}

/// The usual word for a fault, unless a node has stopped itself or a cut isn't a full partition.
fn word_of_fault(scene: &Scene<'_>, step: &StoryStep, sign: Sign) -> &'static str {
    let mut own_events = scene.events_between(step.at, step.at).filter(|it| it.node == step.node);
    let is_exit = sign == Sign::Crash
        && own_events
            .any(|it| matches!(it.what, EventKind::Crashed { death: CrashCause::Halt, .. }));
    if is_exit {
        return "exit";
    }

    match scene.causes.get(&step.event).map(|event| &event.what) {
        Some(EventKind::FaultBegan(view)) if sides(scene, view).is_none_or(|it| it.is_one_way) => {
            "cut"
        }
        _ => sign.word(),
    }
}

/// The label that a lesson gives to an event of this step. A timer shows its label itself.
fn label_in_lesson<'s>(scene: &'s Scene<'_>, step: &StoryStep) -> Option<&'s str> {
    let events = scene.lesson.events.iter().map(|decisive| decisive.event);
    let mut at_step = events.filter(|event| {
        let is_simultaneous = (event.at, event.node) == (step.at, step.node);
        let is_timer = matches!(event.what, EventKind::TimerFired { .. });
        (is_simultaneous && !is_timer) || is_caption_of(step, event)
    });
    at_step.find_map(|event| scene.lesson.label_of(event.id))
}

/// In a script, the command that a step tells, if it is short enough for a label.
fn command_of<'f>(frame: &Frame<'f>, step: &StoryStep) -> Option<&'f str> {
    const BYTES_MAX: usize = 24;
    frame.scene.script?;
    let mut meanings = step.sources.iter().flat_map(|event| frame.scene.meanings(*event));
    meanings.find_map(|meaning| match meaning {
        sim_engine::Meaning::Commands { command, .. } => {
            (command.len() <= BYTES_MAX).then_some(command.as_str())
        }
        _ => None,
    })
}

fn rows(frame: &Frame<'_>, step: &StoryStep) -> Rows {
    // A disc usually stands at the node with which its sentence begins. But where an event was
    // chosen on purpose, in a lesson or as a fact of a script, it stands at the node of that event.
    let scene = frame.scene;
    let is_fact = !CAPTION_EVENTS.contains(&step.kind);
    let is_at_event = scene.lesson.is_declared() || (scene.script.is_some() && is_fact);
    let subject = if is_at_event { None } else { step.subject(scene) };

    let mut nodes = [subject, step.node].into_iter().flatten();
    let Some((node, y)) = nodes.find_map(|node| Some((node, frame.lanes.y(node)?))) else {
        let y = y_without_lane(frame, step);
        return Rows { preferred: y, lower: y + DISC_PITCH };
    };
    if scene.is_client(node) {
        return Rows { preferred: y, lower: y + DISC_PITCH };
    }

    let mut downs = scene.downs.iter().filter(|down| down.node == node);
    let is_at_crash = downs.any(|down| down.from == step.at || down.to == Some(step.at));
    let distance = if is_at_crash { FROM_CRASH } else { FROM_LANE };
    Rows { preferred: y - distance, lower: y + distance }
}

/// The y of a step without a node: on the bracket of its network fault, or above the lanes.
fn y_without_lane(frame: &Frame<'_>, step: &StoryStep) -> Px {
    let x = frame.axis.x(step.at);
    let mut brackets = network_faults::brackets(frame).into_iter().map(|(it, _)| it.rect);
    match brackets.find(|rect| rect.x == x || rect.right() == x) {
        Some(rect) if step.sign_kind.is_some_and(Sign::is_labeled) => rect.mid_y(),
        Some(_) | None => frame.lanes.node_span().map_or(0, |(top, _)| top - ABOVE_LANES),
    }
}
