//! The page of a statistical lesson: its title and its words above charts.

use super::concepts;
use super::distances::{HEADING_PITCH, MARGIN};
use super::footer::footer;
use super::layout::Layout;
use crate::charts::Declared;
use crate::preset::{Preset, SLIDE};
use crate::report::Report;
use crate::story::Scene;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Rect, Token, count_px, wrap};

pub(super) const LESSON: Style = Style::new(Font::new(140, 400), Token::Ink);
const SETTINGS: Style = Style::new(Font::SUBTITLE, Token::Muted);
/// Scales are in tenths, so a slide enlarges its content by a factor of 1.4.
pub(super) const SLIDE_SCALE: Px = 14;
pub(super) const UNSCALED: Px = 10;
pub(super) const LESSON_LINES_MAX: usize = 6;

// The space above each block of the page, from the top down.
const ABOVE_LESSON: Px = 70;
const ABOVE_SETTINGS: Px = 20;
const ABOVE_TABLE: Px = 120;
const ABOVE_GRIDS: Px = 300;
const ABOVE_FOOTER: Px = 220;
const BELOW_FOOTER: Px = 200;
/// The top of the footer on a slide.
const SLIDE_FOOTER_Y: Px = SLIDE.1 - 480;

/// The y at which the content begins below a title with these lines.
pub(super) fn content_top(title: &[String]) -> Px {
    HEADING_PITCH * (1 + count_px(title.len()))
}

/// The page of the runs of all systems, of which `first` is one.
pub(super) fn page(first: &Report, all: &[Report], charts: &[Declared], preset: Preset) -> Layout {
    let width = preset.width();
    let is_slide = preset == Preset::Slide;
    let title = wrap(&first.headline(), Font::TITLE, width - 2 * MARGIN, 2);
    let top = content_top(&title);

    // The content is laid out at its normal size, and then scaled as a whole.
    let scale = if is_slide { SLIDE_SCALE } else { UNSCALED };
    let room = (width - 2 * MARGIN) * UNSCALED / scale;
    let mut content = Sketch::default();
    let lesson = wrap(&first.lesson, LESSON.font, room, LESSON_LINES_MAX);
    let y = content.paragraph(&lesson, (0, ABOVE_LESSON), LESSON);
    let settings = wrap(&settings(all, charts), SETTINGS.font, room, 2);
    let table_top = content.paragraph(&settings, (0, y + ABOVE_SETTINGS), SETTINGS) + ABOVE_TABLE;

    // A slide has a fixed height, so it limits the table and has no grids.
    if is_slide {
        let height = (SLIDE_FOOTER_Y - ABOVE_FOOTER - top) * UNSCALED / scale;
        content.insert(concepts::chart_table(charts, room, height - table_top), (0, table_top));
    } else {
        content.insert(concepts::chart_table(charts, room, Px::MAX), (0, table_top));
        let scenes: Vec<Scene<'_>> = all.iter().map(Scene::of).collect();
        if let Some(grids) = concepts::compared_grids(&scenes, charts, first.outcome.seed, room) {
            content.insert(grids, (0, content.height + ABOVE_GRIDS));
        }
    }
    let mut sketch = Sketch::default();
    sketch.insert(content.scaled(scale), (MARGIN, top));

    let footer_y = (sketch.height + ABOVE_FOOTER).max(if is_slide { SLIDE_FOOTER_Y } else { 0 });
    let hint =
        (!is_slide).then(|| ('–', "`--detail full` draws the timeline of a run.".to_owned()));
    let footer = footer(Vec::from_iter(hint), &first.full_command(), width, footer_y);

    let height = footer.rect.map_or(footer_y, Rect::bottom) + BELOW_FOOTER;
    let desc = description(charts);
    Layout { width, height, is_slide, title, desc, sketch, footer, ..Layout::default() }
}

/// The settings that all systems share, and the changes of the command.
fn settings(all: &[Report], charts: &[Declared]) -> String {
    let Some(first) = all.first() else { return String::new() };
    // One of the settings may be that which the rows vary.
    let mut rows = charts.iter().flat_map(|chart| &chart.rows);
    let is_varied = rows.any(|(series, _)| !series.varied.is_empty());
    let mut settings = if is_varied { Vec::new() } else { first.subtitle.clone() };
    settings.retain(|setting| all.iter().all(|report| report.subtitle.contains(setting)));
    settings.extend(first.changes_text());
    settings.join(", ")
}

/// The titles and the numbers, for screen readers.
fn description(charts: &[Declared]) -> String {
    let of_chart = |chart: &Declared| {
        let text = chart.text().unwrap_or_else(|| crate::lang::translate(&chart.title).into());
        let lines = text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
        lines.collect::<Vec<_>>().join("; ")
    };
    crate::lang::fragment(charts.iter().map(of_chart).collect::<Vec<_>>().join(". "))
}
