//! Divides the figure of a long run into two panels, if its messages would be too short to see.
//!
//! The *overview* shows the whole run to scale, and the *lens* below it enlarges the part in which
//! most happens. `choose/lens.rs` finds that part.

use super::moments;
use super::panel::{BREAKS_MAX, Panel};
use crate::figure::choose::{Chosen, PanelKind, Ranking, lens};
use crate::figure::layout::{Axis, Lens, Plot};
use crate::preset::{Density, Detail, Preset};
use crate::story::{Window, episode};
use crate::svg::{Font, Px, Rect};
use crate::words;

/// A figure gets a lens if its usual message is narrower than this.
const MESSAGE_MIN: Px = 110;
/// The same for an episode, whose steps also need room for their labels.
const MESSAGE_MIN_IN_EPISODE: Px = 2 * MESSAGE_MIN;
/// A slide has no room for a lens, and only becomes an overview if messages are far too short.
const MESSAGE_MIN_ON_SLIDE: Px = MESSAGE_MIN / 4;
/// The discs of two steps on one lane collide if they are closer than this.
const STEPS_APART: Px = 200;
/// A message is near a step if it is sent within this many usual delays of it.
const NEAR_STEP: u64 = 8;

/// From the bottom of the overview to the axis of the lens.
const LENS_DROP: Px = 780;
/// The box that marks the enlarged part in the overview begins this far above its first lane.
const BOX_RISE: Px = 150;
const BOX_WIDTH_MIN: Px = 40;

/// Returns an overview and a lens in place of a `single` panel, or that panel if it is good enough.
pub(super) fn divide<'a>(
    single: Panel<'a>,
    ranking: &Ranking<'_, '_>,
    preset: Preset,
    density: Density,
) -> (Panel<'a>, Option<Panel<'a>>) {
    // A script needs no lens, because its axis compresses the waits instead.
    let scene = &single.run.scene;
    let is_script = scene.script.is_some() && single.chosen.detail == Detail::Lesson;
    let has_room = matches!(preset, Preset::Figure | Preset::Readme);
    let lens = if has_room && !is_script && !scene.lesson.omits("lens") {
        of_detection(&single).or_else(|| of_busiest_part(&single, ranking, density))
    } else {
        None
    };

    let is_long_slide = preset == Preset::Slide && is_too_short(&single, MESSAGE_MIN_ON_SLIDE);
    if lens.is_none() && !is_long_slide {
        return (single, None);
    }

    let chosen = ranking.overview(&single.chosen, lens.as_ref().map(|lens| &lens.chosen), density);
    let axis = Axis::linear(chosen.window(), single.axis.edges());
    (Panel { chosen, axis, ..single }, lens)
}

/// Returns `true` if the usual message of a panel is narrower than `width`.
fn is_too_short(panel: &Panel<'_>, width: Px) -> bool {
    panel.run.pace.usual().is_some_and(|delay| panel.axis.width(delay) < width)
}

/// The lens that shows step by step how a majority detects a failure.
fn of_detection<'a>(single: &Panel<'a>) -> Option<Panel<'a>> {
    let run = single.run;
    let times = run.scene.detection.as_ref()?.times();
    let Window { from, to } = lens::around_detection(&run.scene, &run.story, &single.chosen)?;

    let chosen = Chosen { from, to, panel: PanelKind::Detection, ..Chosen::default() };
    let axis = Axis::of_steps(chosen.window(), &times, single.axis.edges());
    Some(Panel { chosen, axis, ..*single })
}

/// The lens of the part with the most steps, if the messages need one.
fn of_busiest_part<'a>(
    single: &Panel<'a>,
    ranking: &Ranking<'_, '_>,
    density: Density,
) -> Option<Panel<'a>> {
    let (scene, story) = (&single.run.scene, &single.run.story);
    let width_min = if episode::is_needed(scene) { MESSAGE_MIN_IN_EPISODE } else { MESSAGE_MIN };
    let delay = single.run.pace.usual().filter(|_| is_too_short(single, width_min))?;
    let part = lens::find(scene, story, &single.chosen, delay)?;
    let mut chosen = ranking.enlarged(part, density);

    let linear = Axis::linear(part, single.axis.edges());
    let steps: Vec<_> = story.steps.iter().filter(|step| part.holds(step.at)).collect();
    let have_collision = steps.iter().zip(steps.iter().skip(1)).any(|(step, next)| {
        step.node == next.node && linear.x(next.at) - linear.x(step.at) < STEPS_APART
    });

    // Breaks in the axis can separate the steps, but not while messages fill the time between them.
    if have_collision
        && scene.violation.is_none()
        && axis_with_breaks(single, &chosen).width(delay) < MESSAGE_MIN
    {
        chosen.messages.retain(|message| {
            let sent = scene.messages[*message].sent_at.nanos();
            steps.iter().any(|step| step.at.nanos().abs_diff(sent) <= NEAR_STEP * delay)
        });
    }

    // Without messages, the lens would only repeat the bars of the overview.
    if chosen.messages.is_empty() {
        return None;
    }

    // Breaks are worth it if they separate steps, or make room between arrows that are visible.
    let has_breaks = have_collision || linear.width(delay) >= MESSAGE_MIN;
    let axis = if has_breaks { axis_with_breaks(single, &chosen) } else { linear };
    Some(Panel { chosen, axis, ..*single })
}

/// An axis as wide as that of a panel, which compresses the idle times in a selection.
fn axis_with_breaks(panel: &Panel<'_>, chosen: &Chosen) -> Axis {
    let times = moments::moments(&panel.run.scene, &panel.run.story, chosen);
    Axis::new(times, panel.axis.edges(), &moments::rooms(&panel.run.scene, chosen), BREAKS_MAX)
}

/// Lays out a lens below its overview, and marks the enlarged part on the overview's `axis`.
pub(super) fn below(overview: &Plot, axis: &Axis, lens: &mut Panel<'_>) -> Lens {
    let (top, bottom) = overview.axis.grid;
    let plot = lens.plot(bottom + LENS_DROP, &[]);

    let part = lens.chosen.window();
    let mut lanes = overview.lanes.iter();
    let first_enlarged = lanes.find(|lane| plot.lanes.iter().any(|it| it.node == lane.node));
    let top = first_enlarged.map_or(top, |lane| lane.y - BOX_RISE);
    let width = axis.width(part.nanos()).max(BOX_WIDTH_MIN);
    let frame = Rect::new(axis.x(part.from), top, width, bottom - top);

    Lens { frame, words: heading(lens, axis), plot }
}

/// Says how long the enlarged part is, and at what scale the lens shows it.
fn heading(lens: &Panel<'_>, overview: &Axis) -> String {
    let scene = &lens.run.scene;
    let nanos = lens.chosen.window().nanos();
    let length = words::length(nanos);

    if let Some(detection) = scene.detection.as_ref().filter(|_| lens.axis.is_of_steps) {
        let suspect = words::name(&scene.trace.node_list, detection.suspect);
        let long = format!("What each node knows about {suspect}: {length} in steps, not to scale");
        let (left, right) = overview.edges();
        let fits = Font::LABEL.width(&long) <= right - left;
        return if fits { long } else { format!("{length} in steps, not to scale") };
    }

    let width_above = overview.width(nanos).max(1);
    let factor = (lens.axis.width(nanos) + width_above / 2) / width_above;
    let up_to = if lens.axis.breaks().next().is_some() { "up to " } else { "" };
    format!("{length}, enlarged {up_to}{factor}×")
}
