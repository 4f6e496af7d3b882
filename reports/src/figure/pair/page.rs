//! The page of two runs: text, titles, captions by column, legend and verdicts.

use sim_engine::Status;

use super::runs::Pair;
use crate::figure::distances::{
    BESIDE_CAPTION, CAPTION_GAP, HEADING_PITCH, LEGEND_DROP, MARGIN, TEXT_PITCH,
};
use crate::figure::footer::footer;
use crate::figure::layout::{
    Anchor, Arrow, CaptionBlock, Head, Home, Layout, LegendMark, Line, Obstacles, Tag, pill,
};
use crate::figure::legend;
use crate::report::Report;
use crate::story::StoryStep;
use crate::svg::sketch::Point;
use crate::svg::{Font, Px, Rect, Segment, Token, count_px, cut, wrap};
use crate::words;

pub(super) const HEADING: (Font, Token) = (Font::TABLE, Token::Ink);
pub(super) const NOTE: (Font, Token) = (Font::NOTE, Token::Muted);

/// Between the name of a node and its lane.
pub(super) const NAME_GAP: Px = 110;
/// The width of a line that continues as an arrow.
pub(super) const LINE_WIDTH: Px = 17;

/// Where the content would begin if the title and the subtitle had no lines.
const CONTENT_TOP: Px = 480;
const TITLE_LINES_MAX: usize = 2;
const SUBTITLE_LINES_MAX: usize = 3;
const TEXT_HEIGHT: Px = 140;
/// The page grows with its content, so its height is no limit for a label.
const UNLIMITED_HEIGHT: Px = 100_000;

/// The most room for the name of the changed setting, and for its value.
const SETTING_WIDTH_MAX: Px = 1_800;
const VALUE_WIDTH_MAX: Px = 1_600;
/// The space before the pill with that value, the padding in it, and the space after it.
const BEFORE_VALUE: Px = 60;
const VALUE_PADDING_X: Px = 20;
const VALUE_PADDING_Y: Px = 15;
const AFTER_VALUE: Px = 90;

/// From the rule above the captions to the headings of their columns, and to their first lines.
const COLUMN_HEADING_DROP: Px = 180;
const CAPTIONS_DROP: Px = 470;
const CAPTION_LINES_MAX: usize = 5;
/// The rule below the captions is this far above where another one would begin.
const LOWER_RULE_RISE: Px = 60;
const BOTTOM_MARGIN: Px = 200;

/// A verdict counts the invariants if more than these have held.
const NAMED_MAX: usize = 4;

/// A page with its title, and the height at which the content begins.
pub(super) fn begin(pair: &Pair<'_>, width: Px, how_to_read: &str) -> (Layout, Px) {
    let [first, second] = pair.reports;
    let mut common = first.subtitle.clone();
    common.retain(|setting| second.subtitle.contains(setting));
    let subtitle = format!("{}. {how_to_read}", common.join(", "));

    let title = wrap(&first.headline(), Font::TITLE, width - 2 * MARGIN, TITLE_LINES_MAX);
    let subtitle = wrap(&subtitle, Font::SUBTITLE, width - 2 * MARGIN, SUBTITLE_LINES_MAX);
    let head = HEADING_PITCH * count_px(title.len()) + TEXT_PITCH * count_px(subtitle.len());
    (Layout { width, title, subtitle, ..Layout::default() }, CONTENT_TOP + head)
}

/// Text that is centered on the height `y`.
pub(super) fn text(words: &str, (x, y): Point, anchor: Anchor, style: (Font, Token)) -> Tag {
    let (font, ink) = style;
    let width = font.width(words);
    let left = match anchor {
        Anchor::Start => x,
        Anchor::Middle => x - width / 2,
        Anchor::End => x - width,
    };

    let rect = Rect::new(left, y - TEXT_HEIGHT / 2, width, TEXT_HEIGHT);
    Tag { rect, anchor, ..Tag::new(words, font, ink) }
}

/// Adds an arrow; one that ends in a cross is dashed.
pub(super) fn arrow(layout: &mut Layout, line: Segment, (head, token): (Head, Token), title: &str) {
    layout.plot.arrows.push(Arrow {
        id: format!("arrow-{}", layout.plot.arrows.len() + 1),
        messages: Vec::new(),
        line,
        style: if head == Head::Cross { Line::Dashed } else { Line::Solid },
        head,
        token,
        data: Vec::new(),
        title: title.to_owned(),
    });
}

/// The first of some positions that covers no mark, and as few lines as possible.
pub(super) fn free(layout: &Layout, positions: impl Iterator<Item = Rect>) -> Option<Rect> {
    let taken = Obstacles::of(&layout.plot, Rect::new(0, 0, layout.width, UNLIMITED_HEIGHT));
    let free = positions.filter_map(|rect| Some((rect, taken.cost(rect, Home::Free)?)));
    free.min_by_key(|(_, cost)| *cost).map(|(rect, _)| rect)
}

/// Places the title of a run: the changed value in a pill, followed by its consequence.
pub(super) fn name_run(layout: &mut Layout, pair: &Pair<'_>, run: usize, at: Point, so: &str) {
    let (_, y) = at;
    let name = format!("Run {}: {}", run + 1, pair.change.name);
    let name = text(&cut(&name, Font::TABLE, SETTING_WIDTH_MAX), at, Anchor::Start, HEADING);

    let value = cut(&pair.change.values[run], Font::CELL, VALUE_WIDTH_MAX);
    let value = pill(value, name.rect.right() + BEFORE_VALUE, y, Font::CELL);
    let rect = value.rect.grown(VALUE_PADDING_X, VALUE_PADDING_Y);
    let value = Tag { rect, ink: Token::Bg, ground: Some(Token::Ink), ..value };

    let so = text(so, (rect.right() + AFTER_VALUE, y), Anchor::Start, (Font::CAPTION, Token::Ink));
    layout.plot.tags.extend([name, value, so]);
}

/// Places captions, legend and verdicts below `top`.
pub(super) fn finish(
    mut layout: Layout,
    pair: &Pair<'_>,
    captions: &[Vec<StoryStep>; 3],
    mut marks: Vec<(LegendMark, String)>,
    top: Px,
) -> Layout {
    let bottom = place_captions(&mut layout, captions, top);
    layout.rules = vec![top, bottom];

    if layout.plot.arrows.iter().any(|arrow| arrow.head == Head::Cross) {
        marks.push((LegendMark::Dropped, "does not get through".to_owned()));
    }
    let across = (MARGIN, layout.width - MARGIN);
    let below = legend::place_items(&mut layout, marks, across, bottom + LEGEND_DROP);

    let verdicts = pair.reports.iter().zip(1..).map(|(report, run)| verdict(report, run));
    let command = format!("{} --preset poster", pair.reports[1].command);
    layout.footer = footer(verdicts.collect(), &command, layout.width, below);
    layout.height = layout.footer.rect.map_or(below, Rect::bottom) + BOTTOM_MARGIN;
    layout
}

/// Places the captions in three columns, and makes them the description. Returns where they end.
fn place_captions(layout: &mut Layout, captions: &[Vec<StoryStep>; 3], top: Px) -> Px {
    let width = (layout.width - 2 * MARGIN) / count_px(captions.len());
    let columns = captions.iter().zip(["Both runs", "Run 1", "Run 2"]);
    let mut bottom = top;
    let mut description = Vec::new();

    for ((steps, heading), column) in columns.zip(0..) {
        let x = MARGIN + width * column;
        if !steps.is_empty() {
            let at = (x, top + COLUMN_HEADING_DROP);
            layout.plot.tags.push(text(heading, at, Anchor::Start, HEADING));
            description.push(format!("{heading}:"));
        }

        let mut y = top + CAPTIONS_DROP;
        for step in steps {
            let font = Font::CAPTION;
            let lines = wrap(&step.sentence, font, width - BESIDE_CAPTION, CAPTION_LINES_MAX);
            let height = TEXT_PITCH * count_px(lines.len()) + CAPTION_GAP;

            layout.captions.push(CaptionBlock { number: step.number, x, y, lines, font });
            description.push(step.sentence.clone());
            y += height;
        }
        bottom = bottom.max(y - LOWER_RULE_RISE);
    }

    layout.desc = description.join(" ");
    bottom
}

/// The result of a run, with its sign.
fn verdict(report: &Report, run: usize) -> (char, String) {
    let violated = invariants_with(report, Status::Violated);
    if !violated.is_empty() {
        return ('✕', format!("Run {run} violates {}.", words::and_list(&violated)));
    }
    if let Some(why) = report.unmet().first() {
        return ('✕', format!("Run {run} is not as expected: {}.", why.replace('`', "")));
    }

    let held = match invariants_with(report, Status::Held) {
        few if (1..=NAMED_MAX).contains(&few.len()) => words::and_list(&few),
        many => format!("{} invariants", many.len()),
    };
    ('✓', format!("Run {run}: {held} held."))
}

fn invariants_with(report: &Report, status: Status) -> Vec<String> {
    let results = report.outcome.invariants.iter().filter(|result| result.status() == status);
    results.map(|result| result.name.to_owned()).collect()
}
