//! The page of two runs: text, titles, captions by column, legend and verdicts.

use sim_engine::Status;

use super::runs::Pair;
use crate::figure::captions::{MARGIN, footer};
use crate::figure::layout::{
    Anchor, Arrow, CaptionBlock, Head, Home, Layout, LegendMark, Line, Obstacles, Tag, pill,
};
use crate::figure::legend;
use crate::report::Report;
use crate::story::{StoryStep, words};
use crate::svg::{Font, Px, Rect, Segment, Token, count_px, cut, wrap};

pub(super) const HEADING: (Font, Token) = (Font::TABLE, Token::Ink);
pub(super) const NOTE: (Font, Token) = (Font::NOTE, Token::Muted);

/// A page with its title, and the height at which the content begins.
pub(super) fn begin(pair: &Pair<'_>, width: Px, how_to_read: &str) -> (Layout, Px) {
    let [first, second] = pair.reports;
    let mut common = first.subtitle.clone();
    common.retain(|setting| second.subtitle.contains(setting));
    let subtitle = format!("{}. {how_to_read}", common.join(", "));
    let title = wrap(&first.headline(), Font::TITLE, width - 2 * MARGIN, 2);
    let subtitle = wrap(&subtitle, Font::SUBTITLE, width - 2 * MARGIN, 3);
    let top = 480 + 260 * count_px(title.len()) + 170 * count_px(subtitle.len());
    (Layout { width, title, subtitle, ..Layout::default() }, top)
}

/// Text that is centered on the height `y`.
pub(super) fn text(words: &str, (x, y): (Px, Px), anchor: Anchor, style: (Font, Token)) -> Tag {
    let (font, ink) = style;
    let width = font.width(words);
    let left = match anchor {
        Anchor::Start => x,
        Anchor::Middle => x - width / 2,
        Anchor::End => x - width,
    };
    Tag { rect: Rect::new(left, y - 70, width, 140), anchor, ..Tag::new(words, font, ink) }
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
    let taken = Obstacles::of(&layout.plot, Rect::new(0, 0, layout.width, 100_000));
    let free = positions.filter_map(|rect| Some((rect, taken.cost(rect, Home::Free)?)));
    free.min_by_key(|(_, cost)| *cost).map(|(rect, _)| rect)
}

/// Places the title of a run: the changed value in a pill, followed by its consequence.
pub(super) fn name_run(layout: &mut Layout, pair: &Pair<'_>, run: usize, at: (Px, Px), so: &str) {
    let name = format!("Run {}: {}", run + 1, pair.change.name);
    let name = text(&cut(&name, Font::TABLE, 1_800), at, Anchor::Start, HEADING);
    let value = cut(&pair.change.values[run], Font::CELL, 1_600);
    let value = pill(value, name.rect.right() + 60, at.1, Font::CELL);
    let rect = value.rect.grown(20, 15);
    let so = text(so, (rect.right() + 90, at.1), Anchor::Start, (Font::CAPTION, Token::Ink));
    layout.plot.tags.extend([
        name,
        Tag { rect, ink: Token::Bg, ground: Some(Token::Ink), ..value },
        so,
    ]);
}

/// Places captions, legend and verdicts below `top`.
pub(super) fn finish(
    mut layout: Layout,
    pair: &Pair<'_>,
    captions: &[Vec<StoryStep>; 3],
    mut marks: Vec<(LegendMark, String)>,
    top: Px,
) -> Layout {
    let column = (layout.width - 2 * MARGIN) / 3;
    let mut bottom = top;
    let mut description = Vec::new();
    for ((steps, head), n) in captions.iter().zip(["Both runs", "Run 1", "Run 2"]).zip(0..) {
        let x = MARGIN + column * n;
        let mut y = top + 470;
        if !steps.is_empty() {
            layout.plot.tags.push(text(head, (x, top + 180), Anchor::Start, HEADING));
            description.push(format!("{head}:"));
        }
        for step in steps {
            let lines = wrap(&step.sentence, Font::CAPTION, column - 480, 5);
            let height = 170 * count_px(lines.len()) + 70;
            layout.captions.push(CaptionBlock {
                number: step.number,
                x,
                y,
                lines,
                font: Font::CAPTION,
            });
            description.push(step.sentence.clone());
            y += height;
        }
        bottom = bottom.max(y - 60);
    }
    layout.desc = description.join(" ");
    layout.rules = vec![top, bottom];
    if layout.plot.arrows.iter().any(|arrow| arrow.head == Head::Cross) {
        marks.push((LegendMark::Dropped, "does not get through".to_owned()));
    }
    let across = (MARGIN, layout.width - MARGIN);
    let below = legend::place_items(&mut layout, marks, across, bottom + 290);
    let verdicts = pair.reports.iter().zip(1..).map(|(report, run)| verdict(report, run));
    let command = format!("{} --preset poster", pair.reports[1].command);
    layout.footer = footer(verdicts.collect(), &command, layout.width, below);
    layout.height = layout.footer.rect.map_or(below, Rect::bottom) + 200;
    layout
}

/// The result of a run, with its sign.
fn verdict(report: &Report, run: usize) -> (char, String) {
    let with = |status: Status| -> Vec<String> {
        let results = report.outcome.invariants.iter().filter(|it| it.status() == status);
        results.map(|result| result.name.to_owned()).collect()
    };
    let violated = with(Status::Violated);
    if !violated.is_empty() {
        return ('✕', format!("Run {run} violates {}.", words::and_list(&violated)));
    }
    if let Some(why) = report.unmet.first() {
        return ('✕', format!("Run {run} is not as expected: {}.", why.replace('`', "")));
    }
    let held = match with(Status::Held) {
        few if (1..=4).contains(&few.len()) => words::and_list(&few),
        many => format!("{} invariants", many.len()),
    };
    ('✓', format!("Run {run}: {held} held."))
}
