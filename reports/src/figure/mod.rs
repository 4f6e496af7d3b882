//! The figure: a space-time diagram of a run, computed from its trace.
//!
//! The way from trace to picture is in `plan.rs`: rank the content once (`choose`), give each panel
//! its part and its axis, place the marks (`panel`), add the text around them, and draw.
//!
//! The hue shows the epoch, the height of a bar the role.
//! Red marks faults, dashed lines lost messages, black discs the steps of the story.

mod captions;
mod choose;
mod draw;
mod layout;
mod legend;
#[cfg(test)]
mod mark_tests;
mod marks;
mod moments;
mod pair;
mod panel;
mod plan;
mod poster;
mod slide;
mod tables;
#[cfg(test)]
mod tests;

pub use crate::preset::{Detail, Options, Preset, Theme};

use crate::report::Report;
use layout::{Canvas, Layout};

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
    let svg = match options.theme {
        Theme::Auto => return figure,
        Theme::Light => crate::svg::without_rules(&figure.svg),
        Theme::Dark => crate::svg::darkened(&figure.svg),
    };
    Figure { svg, ..figure }
}

/// Renders one slide for each step of a run, in the light theme.
pub fn steps(report: &Report) -> Vec<String> {
    let pages = slide::pages(lay_out(report, Preset::Steps));
    let prefix = Options::default().id_prefix;
    pages.iter().map(|page| crate::svg::without_rules(&draw::draw(&[(page, 0)], &prefix))).collect()
}

fn drawn(report: &Report, options: &Options) -> Figure {
    if let Some(contrast) = report.contrast.as_ref().filter(|_| options.preset == Preset::Poster) {
        return poster::render(report, contrast, options);
    }
    // A poster without a second run is an ordinary figure.
    let is_alone = options.preset == Preset::Poster;
    let preset = if is_alone { Preset::Figure } else { options.preset };
    let layout = slide::pages(lay_out(report, preset)).pop().unwrap_or_default();
    let svg = draw::draw(&[(&layout, 0)], &options.id_prefix);
    let collisions = layout.collisions();
    Figure { svg, labels_omitted: layout.omitted, collisions }
}

/// Computes the layout, with the first density at which all labels fit.
pub(crate) fn lay_out(report: &Report, preset: Preset) -> Layout {
    plan::best(&[report], preset).into_iter().next().unwrap_or_default()
}

/// Places the blocks below the plot.
fn place_blocks(
    canvas: &mut Canvas<'_, '_>,
    report: &Report,
    preset: Preset,
    shots: &[tables::Shot],
) {
    match preset {
        Preset::Slide => return slide::place(canvas, shots),
        Preset::Steps => return slide::place_stages(canvas),
        Preset::Figure | Preset::Readme | Preset::Poster => {}
    }
    let across = (captions::MARGIN, canvas.layout.width - captions::MARGIN);
    let mut y = canvas.lanes.bottom + 200;
    if !shots.is_empty() {
        y = tables::place_tables(canvas, shots, across, y + 200) + 60;
    }
    if !canvas.story.steps.is_empty() {
        y += 160;
        canvas.layout.rules.push(y);
        y = captions::place_captions(canvas, preset.columns(), y + 260);
    }
    let under = legend::place_legend(canvas, across, y + 290);
    // Both runs of a poster share one legend, which is placed below them.
    if preset != Preset::Poster {
        canvas.layout.rules.push(y);
        y = under;
    }
    y = captions::place_footer(canvas, report, y);
    canvas.layout.height = y + 200;
}
