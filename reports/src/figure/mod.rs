//! The figure: a space-time diagram of a run, computed from its trace.
//!
//! Each stage takes the value of the one before it:
//!
//! 1. `choose`: which events are drawn.
//! 2. `panel`: their frame, which maps times to x and nodes to y. A long run also gets a `lens`.
//! 3. `marks`: the plot of each frame.
//! 4. `page`: the plots with title, tables, captions and legend.
//! 5. `draw`: the SVG.
//!
//! `plan` repeats 1 to 4 with fewer messages until all labels fit.
//!
//! In the picture, the hue shows the epoch and the height of a bar shows the role. Red marks
//! faults, dashed lines are lost messages, and black discs are the steps of the story.
//!
//! Three folders draw other things than timelines: `tables` shows what the nodes store, `concepts`
//! draws rings and ranges of keys, and `pair` compares two runs on a poster.
//!
//! # Terms
//!
//! The `story` module defines *scene*, *step*, *lesson* and *script*. In addition:
//!
//! - A *lane* is the horizontal line of one node, and a *panel* is a set of lanes over one axis.
//! - A *lens* is a second panel that enlarges a part of the first one, the *overview*.
//! - A *break* is a piece of the axis in which a long, idle time is compressed.
//! - A *mark* is anything that a panel draws. A *label* is a mark that can move to make room.
//! - An event is *decisive* if it must be drawn, and *told* if a caption describes it.
//! - A message is *routine* if it is sent periodically, like a heartbeat.
//! - A *condition* is a fault that lasts for some time, and a *down* is the time of a crash.
//! - A *shot* is the content of a table, taken at one moment of the run.
//! - Distances are in tenths of a pixel (`Px`), and y grows downward.

mod block;
mod captions;
mod chart_page;
mod choose;
mod concept_slide;
mod concepts;
mod distances;
mod draw;
mod footer;
mod insets;
mod layout;
mod legend;
mod lens;
mod lesson_axis;
#[cfg(test)]
mod mark_tests;
mod marks;
mod moments;
mod page;
mod pair;
mod panel;
mod plan;
mod poster;
mod slide;
mod tables;
#[cfg(test)]
mod tests;

pub use crate::preset::{Detail, Options, Preset, Theme};
pub use crate::story::selection::CAPTION_EVENTS;
pub use block::{Block, BlockCaption, Misfits, PLAIN_TABLE};

use sim_engine::NodeId;

use crate::charts::Declared;
use crate::proof;
use crate::report::Report;
use crate::story::{Scene, Story};
pub(crate) use choose::decisive::ends_of_steps;
use layout::Layout;

/// A rendered figure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figure {
    /// The SVG document.
    pub svg: String,
    /// Labels that did not fit. The titles of their arrows contain the text.
    pub labels_omitted: Vec<String>,
    /// Overlapping labels and marks.
    pub collisions: Vec<String>,
}

/// Renders a run; on a poster, with the run it is compared to.
pub fn render(report: &Report, options: &Options) -> Figure {
    let figure = drawn(report, options);
    Figure { svg: themed(figure.svg, options.theme), ..figure }
}

/// Renders charts below the title and the lesson of a scenario. `reports` has one run of each of
/// its systems.
pub fn of_charts(reports: &[Report], charts: &[Declared], options: &Options) -> String {
    let Some(first) = reports.first() else { return String::new() };
    let page = chart_page::page(first, reports, charts, options.preset);
    themed(draw::draw(&[(&page, 0)], &options.id_prefix), options.theme)
}

fn themed(svg: String, theme: Theme) -> String {
    match theme {
        Theme::Auto => svg,
        Theme::Light => crate::svg::without_rules(&svg),
        Theme::Dark => crate::svg::darkened(&svg),
    }
}

/// Renders one slide for each step of a run, in the light theme.
pub fn steps(report: &Report) -> Vec<String> {
    if let Some(pictures) = proof::pictures(report, Preset::Steps) {
        return pictures.iter().map(|svg| crate::svg::without_rules(svg)).collect();
    }
    let pages = slide::pages(lay_out(report, Preset::Steps));
    let prefix = Options::default().id_prefix;
    pages.iter().map(|page| crate::svg::without_rules(&draw::draw(&[(page, 0)], &prefix))).collect()
}

/// Renders the diagram alone, in the light theme, for a column of this many pixels. At 96 pixels
/// an inch, its letters have at least 8 pt. The numbers in it are those of the run's [`Story`].
pub fn column(report: &Report, pixels: u16) -> Figure {
    let width = 10 * crate::svg::Px::from(pixels);
    let run = panel::Run::of(report, Preset::Readme).in_column(Preset::Readme, width);
    let layout = plan::best_of(&[run], Preset::Readme).pop().unwrap_or_default();
    let svg = draw::draw(&[(&layout, 0)], &Options::default().id_prefix);
    let svg = themed(svg, Theme::Light);
    Figure { svg, labels_omitted: layout.omitted(), collisions: layout.collisions() }
}

/// Renders one or two runs for the player, in the light theme and with the same axis and lanes.
/// If there are `lanes`, they give the order.
pub(crate) fn side_by_side(reports: &[&Report], preset: Preset, lanes: &[NodeId]) -> Vec<String> {
    let runs = reports.iter().map(|report| panel::Run::of(report, preset));
    let runs: Vec<_> = runs.map(|run| panel::Run { lanes: lanes.to_vec(), ..run }).collect();
    let pages = plan::best_of(&runs, preset).into_iter().zip(["first", "second"]);
    pages.map(|(page, id)| crate::svg::without_rules(&draw::draw(&[(&page, 0)], id))).collect()
}

/// The figure of a run as a file and as a part of the player, with its story.
pub(crate) struct Drawing {
    pub(crate) file: String,
    pub(crate) in_player: String,
    pub(crate) story: Story,
}

impl Drawing {
    /// Lays the run out once. `None` if the player needs another layout than the file.
    pub(crate) fn of(report: &Report) -> Option<Self> {
        let preset = report.preset;
        if report.contrast.is_some() || !matches!(preset, Preset::Figure | Preset::Readme) {
            return None;
        }
        let scene = Scene::of(report);
        let story = Story::from_scene(report, &scene);
        let run = panel::Run::with(report, scene, story.clone(), preset);
        let layout = plan::best_of(&[run], preset).pop()?;
        let in_player = crate::svg::without_rules(&draw::draw(&[(&layout, 0)], "first"));
        let file = if let Some(mut pictures) = proof::pictures(report, preset) {
            pictures.pop()?
        } else {
            let page = slide::pages(layout).pop()?;
            draw::draw(&[(&page, 0)], &Options::on(preset).id_prefix)
        };
        Some(Self { file, in_player, story })
    }
}

fn drawn(report: &Report, options: &Options) -> Figure {
    if options.preset == Preset::Poster
        && let Some(contrast) = report.contrast.as_ref()
    {
        return poster::render(report, contrast, options);
    }
    // A poster without a second run is an ordinary figure.
    let is_alone = options.preset == Preset::Poster;
    let preset = if is_alone { Preset::Figure } else { options.preset };
    if let Some(svg) = proof::pictures(report, preset).and_then(|mut all| all.pop()) {
        return Figure { svg, labels_omitted: Vec::new(), collisions: Vec::new() };
    }
    let concept = if preset == Preset::Slide { concept_slide::page(report) } else { None };
    let layout =
        concept.or_else(|| slide::pages(lay_out(report, preset)).pop()).unwrap_or_default();
    let svg = draw::draw(&[(&layout, 0)], &options.id_prefix);
    let collisions = layout.collisions();
    Figure { svg, labels_omitted: layout.omitted(), collisions }
}

/// Computes the layout, with the first density at which all labels fit.
pub(crate) fn lay_out(report: &Report, preset: Preset) -> Layout {
    plan::best(&[report], preset).into_iter().next().unwrap_or_default()
}
