//! Stacks the parts of a page: title, plot, lens, tables, captions, legend and footer.

use super::captions::{self, MARGIN};
use super::panel::Panel;
use super::{concepts, insets, legend, lens, slide};
use crate::figure::layout::{Frame, Layout};
use crate::figure::marks::losses;
use crate::figure::tables::{self, Shot, snapshots};
use crate::preset::{Preset, SLIDE_MAX};
use crate::story::words::first_clauses;
use crate::svg::sketch::Sketch;
use crate::svg::{Font, count_px, wrap};

/// The page of a panel and its lens.
pub(super) fn page(
    title: &str,
    panel: &mut Panel<'_>,
    lens: Option<&mut Panel<'_>>,
    preset: Preset,
) -> Layout {
    if panel.run.is_bare {
        return bare(panel, lens);
    }
    if preset == Preset::Slide && lens.is_none() && insets::may_exist(&panel.run.scene) {
        // A slide has its insets if they fit.
        let slide = stacked(title, &mut panel.clone(), None, preset, true);
        if !slide.insets.is_empty()
            && slide.height <= SLIDE_MAX
            && slide.collisions().is_empty()
            && slide.omitted().is_empty()
        {
            return slide;
        }
    }
    stacked(title, panel, lens, preset, matches!(preset, Preset::Figure | Preset::Readme))
}

/// The diagram without title, tables, captions and legend.
fn bare(panel: &mut Panel<'_>, lens: Option<&mut Panel<'_>>) -> Layout {
    let mut top = 240;
    let mut sketch = Sketch::default();
    if let Some(concept) = &panel.run.concept {
        sketch.insert(concept.clone(), (MARGIN, top - 120));
        top = sketch.height + 520;
    }
    let plot = panel.plot(top, &[]);
    let lens = lens.map(|lens| lens::below(&plot, &panel.axis, lens));
    let desc = captions::description(&panel.frame(top));
    let width = panel.run.width;
    let mut layout = Layout { width, desc, sketch, plot, lens, ..Layout::default() };
    layout.losses_hidden = losses::hidden(&panel.run.scene, &layout);
    layout.height = layout.plots_bottom() + 100;
    layout
}

fn stacked(
    title: &str,
    panel: &mut Panel<'_>,
    lens: Option<&mut Panel<'_>>,
    preset: Preset,
    has_insets: bool,
) -> Layout {
    let width = preset.width();
    let shots = shots(panel, preset);
    let title = wrap(title, Font::TITLE, width - 2 * MARGIN, 2);
    // A slide has room only for the name of a mutant.
    let mutant =
        Vec::from_iter(panel.run.report.mutant.as_ref().map(|name| format!("mutant {name}")));
    let subtitle_lines = if preset.is_slide() {
        mutant.len()
    } else {
        captions::subtitle_lines(panel.run.report, width)
    };
    let finding = panel.run.report.finding().map(first_clauses).unwrap_or_default();
    let finding = wrap(&finding, Font::FINDING, width - 2 * MARGIN, 2);
    let mut top =
        470 + 260 * count_px(title.len().max(1) + finding.len()) + 170 * count_px(subtitle_lines);
    let mut sketch = Sketch::default();
    if let Some(concept) = &panel.run.concept {
        sketch.insert(concept.clone(), (MARGIN, top - 120));
        top = sketch.height + 520;
    }
    let insets = if has_insets { insets::all(&panel.frame(top), width, top) } else { Vec::new() };
    let top = insets.last().map_or(top, |inset| inset.bottom + 450);
    let plot = panel.plot(top, &shots);
    let lens = lens.map(|lens| lens::below(&plot, &panel.axis, lens));
    let frame = panel.frame(top);
    let desc = captions::description(&frame);
    let mut layout =
        Layout { width, title, finding, desc, sketch, insets, plot, lens, ..Layout::default() };
    layout.losses_hidden = losses::hidden(frame.scene, &layout);
    layout.subtitle = if preset.is_slide() { mutant } else { captions::subtitle(&frame, &layout) };
    match preset {
        Preset::Slide => slide::place(&mut layout, &frame, &shots),
        Preset::Steps => slide::place_stages(&mut layout, &frame),
        Preset::Figure | Preset::Readme | Preset::Poster => {
            place_blocks(&mut layout, &frame, &shots, preset);
        }
    }
    layout
}

/// The snapshots of a page. A slide shows the one with the greatest difference.
fn shots(panel: &Panel<'_>, preset: Preset) -> Vec<Shot> {
    if panel.run.concept.is_some() && concepts::replaces_tables(panel.run.report) {
        return Vec::new();
    }
    let shots = snapshots::take(&panel.run.scene, &panel.chosen);
    if preset != Preset::Slide {
        return shots;
    }
    Vec::from_iter(shots.get(shots.len().saturating_sub(2)).cloned())
}

/// Places the blocks below the plots, from top to bottom.
fn place_blocks(layout: &mut Layout, frame: &Frame<'_>, shots: &[Shot], preset: Preset) {
    let across = (MARGIN, layout.width - MARGIN);
    let mut y = layout.plots_bottom() + 200;
    if !shots.is_empty() {
        (layout.snapshots, y) = tables::tables(frame, shots, across, y + 200);
        y += 60;
    }
    if !frame.story.steps.is_empty() {
        layout.rules.push(y + 160);
        y = captions::place_captions(layout, frame, preset.columns(), y + 420);
    }
    let under = legend::place_legend(layout, frame, across, y + 290);
    // Both runs of a poster share one legend, which is placed below them.
    if preset != Preset::Poster {
        layout.rules.push(y);
        y = under;
    }
    layout.height = captions::place_footer(layout, frame.report, y) + 200;
}
