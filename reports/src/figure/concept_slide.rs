//! The slide of a run whose lesson is a ring, a bar of keys or a grid: that panel, enlarged.

use super::chart_page::{LESSON, LESSON_LINES_MAX, SLIDE_SCALE, UNSCALED, content_top};
use super::concepts;
use super::distances::MARGIN;
use super::layout::Layout;
use crate::preset::{Detail, Preset, SLIDE_MAX};
use crate::report::Report;
use crate::story::Scene;
use crate::svg::sketch::Sketch;
use crate::svg::{Font, Px, count_px, wrap};

/// The space between the panel and the text of the lesson.
const ABOVE_LESSON: Px = 250;

/// `None` if the slide is the timeline: the run has a violation, an edit, or no panel that fits.
pub(super) fn page(report: &Report) -> Option<Layout> {
    if report.detail == Detail::Full || report.explained_violation().is_some() {
        return None;
    }
    let scene = Scene::of(report);
    if scene.lesson.is_edited() {
        return None;
    }

    let width = Preset::Slide.width();
    let room = (width - 2 * MARGIN) * UNSCALED / SLIDE_SCALE;
    let mut content = concepts::alone(&scene, room)?;
    let title = wrap(&report.headline(), Font::TITLE, width - 2 * MARGIN, 2);
    let top = content_top(&title);
    let bottom = |height: Px| top + height * SLIDE_SCALE / UNSCALED;
    if bottom(content.height) > SLIDE_MAX {
        return None;
    }

    // The text of the lesson is only added if it fits as well.
    let lesson = wrap(&report.lesson, LESSON.font, room, LESSON_LINES_MAX);
    let below = content.height + ABOVE_LESSON;
    if bottom(below + LESSON.font.leading() * count_px(lesson.len())) <= SLIDE_MAX {
        content.paragraph(&lesson, (0, below), LESSON);
    }

    let mut sketch = Sketch::default();
    sketch.insert(content.scaled(SLIDE_SCALE), (MARGIN, top));
    let desc = crate::lang::translate(&report.lesson).into_owned();
    let height = sketch.height.min(SLIDE_MAX);
    Some(Layout { width, height, is_slide: true, title, desc, sketch, ..Layout::default() })
}
