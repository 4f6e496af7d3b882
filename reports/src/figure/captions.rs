//! The blocks around the plot: subtitle, captions, footer.

use sim_engine::{Instant, Status};

use crate::figure::layout::{CaptionBlock, Footer, Frame, Layout};
use crate::preset::Detail;
use crate::report::{self, Report};
use crate::sort::Sort;
use crate::story::{Op, words};
use crate::svg::{Font, Px, Rect, count_px, mono_width, wrap};

pub(super) const MARGIN: Px = 280;

/// The subtitle: settings, how to read the figure, and what is hidden.
pub(super) fn subtitle(frame: &Frame<'_>, layout: &Layout) -> Vec<String> {
    let report = frame.report;
    let mut text = report.subtitle.join(", ");
    if let Some(mutant) = &report.mutant {
        text = if text.is_empty() { String::new() } else { format!("{text}, ") };
        text = format!("{text}mutant {mutant}");
    }
    let mut sentences = Vec::new();
    if !text.is_empty() {
        sentences.push(format!("{}.", text.trim_end_matches('.')));
    }
    sentences.extend(how_to_read(frame, layout));
    sentences.extend(hidden(frame, layout));
    let end = frame.scene.trace.end;
    let rest = end.since(frame.chosen.to).as_nanos();
    let is_part = rest > 50_000_000 || frame.chosen.from > Instant::ZERO;
    if is_part && frame.scene.script.is_none() && !frame.scene.lesson.omits("remarks") {
        let from = words::moment(frame.chosen.from);
        let to = words::moment(frame.chosen.to);
        let from = if to.ends_with(" ms") { from.trim_end_matches(" ms") } else { &from };
        sentences.push(format!("Shown: {from} to {to} of {}.", words::moment(end)));
    }
    if frame.scene.trace.forgotten > 0 {
        sentences.push("The beginning was not recorded.".to_owned());
    }
    if frame.scene.is_outlined(frame.chosen.from, frame.chosen.to) {
        sentences.push("Messages were recorded only in parts of this long run.".to_owned());
    }
    let text = sentences.join(" ");
    wrap(&text, Font::SUBTITLE, layout.width - 2 * MARGIN, subtitle_lines(report, layout.width))
}

/// What the hues and the heights of bars stand for.
fn how_to_read(frame: &Frame<'_>, layout: &Layout) -> Option<String> {
    let scene = frame.scene;
    if !scene.contents.is_empty() {
        return Some("Bars show what a replica stores; equal contents have one hue.".to_owned());
    }
    let lexicon = scene.trace.lexicon;
    // Hues without an epoch sign are explained once a bar has one.
    let has_hues =
        !lexicon.epoch.is_empty() && scene.states.iter().any(|state| state.standing.epoch > 0);
    let bars = &layout.plot.bars;
    let has_heights = bars.iter().any(|bar| bar.style != bars[0].style);
    // Without epoch signs, bars can show phases, which the legend names.
    let has_roles = has_heights && !lexicon.epoch_sign.is_empty();
    let epoch = lexicon.epoch;
    match (has_hues, has_roles) {
        (false, false) => None,
        (false, true) => Some("Bar height = role.".to_owned()),
        (true, _) if scene.first_epochs.is_some() => {
            Some(format!("Hue = first or later {epoch}, bar height = role."))
        }
        // In a panel, hues stand for the owners of keys.
        (true, _) if layout.sketch.height > 0 => Some(format!("Hue of lanes = {epoch}.")),
        (true, false) => Some(format!("Hue = {epoch}.")),
        (true, true) => Some(format!("Hue = {epoch}, bar height = role.")),
    }
}

/// The number of lines that are reserved for the subtitle.
pub(super) fn subtitle_lines(report: &Report, width: Px) -> usize {
    let remarks = if report.detail == Detail::Full { 16_000 } else { 10_000 };
    let settings = report.subtitle.iter().chain(&report.mutant);
    let settings: Px = settings.map(|text| Font::SUBTITLE.width(text) + 100).sum();
    usize::try_from((settings + remarks) / (width - 2 * MARGIN) + 1).unwrap_or(1)
}

/// The sentences about what is not drawn.
fn hidden(frame: &Frame<'_>, layout: &Layout) -> Vec<String> {
    let Frame { scene, chosen, .. } = *frame;
    let mut sentences = Vec::new();
    let has_arrows = layout.plots().any(|plot| !plot.arrows.is_empty());
    if !has_arrows && !scene.messages.is_empty() {
        sentences.push("Messages are not drawn.".to_owned());
    } else if chosen.messages.len() < scene.messages.len() && !scene.lesson.omits("remarks") {
        sentences.push("Selected messages are drawn.".to_owned());
    }
    if chosen.detail == Detail::Full {
        sentences.extend(crate::figure::marks::sentence(&layout.losses_hidden));
    }
    let streams = chosen.streams.iter().flat_map(|stream| &stream.ops);
    let overlaps = |op: &Op<'_>| {
        chosen.shows(op.from) || chosen.shows_span(op.from, op.end.map(|(at, ..)| at))
    };
    let drawn = streams.chain(&chosen.ops).filter(|i| overlaps(&scene.ops[**i])).count();
    let ops = scene.ops.iter().filter(|op| overlaps(op)).count().saturating_sub(drawn);
    for (n, noun) in [(ops, "client operation"), (frame.lanes.without_lane, "node")] {
        sentences.extend((n > 0).then(|| hidden_count(n, noun)));
    }
    sentences
}

/// `1 node is hidden.`, `2 nodes are hidden.`
pub(super) fn hidden_count(n: usize, noun: &str) -> String {
    let are = if n == 1 { "is" } else { "are" };
    format!("{} {are} hidden.", words::count(u64::try_from(n).unwrap_or(0), noun))
}

/// Places the captions in columns below `top`. Returns where they end.
pub(super) fn place_captions(
    layout: &mut Layout,
    frame: &Frame<'_>,
    columns: usize,
    top: Px,
) -> Px {
    let steps = &frame.story.steps;
    let rows = steps.len().div_ceil(columns);
    let column = (layout.width - 2 * MARGIN) / count_px(columns);
    let mut y = top;
    for row in 0..rows {
        let mut height = 0;
        for (index, step) in steps.iter().enumerate().filter(|(index, _)| index % rows == row) {
            let x = MARGIN + column * count_px(index / rows);
            let lines = wrap(&step.sentence, Font::CAPTION, column - 480, 7);
            height = height.max(count_px(lines.len()));
            layout.captions.push(CaptionBlock {
                number: step.number,
                x,
                y,
                lines,
                font: Font::CAPTION,
            });
        }
        y += 170 * height.max(1) + 70;
    }
    layout.captions.order_by(|caption| caption.number);
    y
}

/// The first unmet expectations, unless a violation is the title.
fn unexpected(report: &Report) -> Option<String> {
    const NAMED_MAX: usize = 2;
    if report.is_met() || report.is_undecided() || report.unexpected_violation().is_some() {
        return None;
    }
    let unmet: Vec<String> = report.unmet.iter().map(|why| why.replace('`', "")).collect();
    let more = match unmet.len().saturating_sub(NAMED_MAX) {
        0 => String::new(),
        n => format!("; {n} more"),
    };
    let named = unmet[..unmet.len().min(NAMED_MAX)].join("; ");
    Some(format!("Not as expected: {named}{more}"))
}

/// A sentence for each violation. A lesson has one for the explained one, and names the others.
fn violations(report: &Report) -> Vec<String> {
    let is_full = report.detail == Detail::Full;
    let results = report.outcome.invariants.iter();
    let mut all: Vec<_> =
        results.filter_map(|it| Some((it.violation.as_ref()?, it.name))).collect();
    all.order_by(|(violation, name)| (report.subject.as_deref() != Some(name), violation.event));
    let others = all.split_off(if is_full || all.len() <= 2 { all.len() } else { 1 });
    let others: Vec<&str> = others.into_iter().map(|(_, name)| name).collect();
    let sentences = all.into_iter().map(|(violation, name)| {
        let why = if is_full {
            violation.why.clone()
        } else {
            words::spoken(&words::first_clauses(&violation.why))
        };
        format!("{name} is violated at {}: {why}", words::moment(violation.at))
    });
    let rest = (!others.is_empty()).then(|| format!("Also violated: {}", others.join(" · ")));
    sentences.chain(rest).collect()
}

/// Places the results of the invariants and the command below `top`. Returns where it ends.
pub(super) fn place_footer(layout: &mut Layout, report: &Report, top: Px) -> Px {
    let is_full = report.detail == Detail::Full;
    let of = |status: Status| -> Vec<String> {
        let results = report.outcome.invariants.iter().filter(|result| result.status() == status);
        results.map(|result| report.short(result.name)).collect()
    };
    let mut words: Vec<_> = violations(report).into_iter().map(|text| ('✕', text)).collect();
    let is_violated = !words.is_empty();
    words.extend(unexpected(report).map(|text| ('✕', text)));
    for (status, sign, head) in [
        (Status::Held, '✓', if is_violated { "Held" } else { "Invariants held" }),
        (Status::NotExercised, '–', "Not exercised"),
        (Status::Undecided, '?', "Undecided"),
        (Status::Suspended, '–', "Suspended"),
    ] {
        let names = of(status);
        if names.is_empty() {
            continue;
        }
        if !is_full && status == Status::Held {
            let n = u64::try_from(names.len()).unwrap_or(0);
            words.push((sign, format!("{} held", words::count(n, "invariant"))));
        } else if is_full || status == Status::Undecided {
            words.push((sign, format!("{head}: {}", names.join(" · "))));
        }
    }
    if words.is_empty() {
        words.push(('–', "No invariant was checked.".to_owned()));
    }
    let footer = footer(words, &report.full_command(), layout.width, top);
    layout.footer = Footer { is_violated, ..footer };
    layout.footer.rect.map_or(top, Rect::bottom)
}

/// A footer of sentences with their signs, for a page of this width.
pub(super) fn footer(words: Vec<(char, String)>, command: &str, page: Px, top: Px) -> Footer {
    let width = page - 2 * MARGIN;
    let mut lines: Vec<(char, String)> = Vec::new();
    for (sign, text) in words {
        for (i, line) in wrap(&text, Font::FOOTER, width - 450, 3).into_iter().enumerate() {
            lines.push((if i == 0 { sign } else { ' ' }, line));
        }
    }
    let last = lines.last().map_or(0, |(_, line)| Font::FOOTER.width(line));
    let fits = last + mono_width(command, 120) + 700 <= width;
    let n = count_px(lines.len()) + Px::from(!fits && !command.is_empty());
    let height = 100 + 180 * n.max(1);
    Footer {
        rect: Some(Rect::new(MARGIN, top, width, height)),
        is_violated: false,
        lines,
        command: command.to_owned(),
        command_below: !fits,
    }
}

/// The description for screen readers.
pub(super) fn description(frame: &Frame<'_>) -> String {
    let scene = frame.scene;
    let nodes = scene.trace.node_list.iter().filter(|(_, node_spec)| !node_spec.is_client).count();
    let mut text = format!("Space-time diagram of {} nodes.", words::number(nodes));
    for step in &frame.story.steps {
        text.push(' ');
        text.push_str(&words::full_stop(&step.sentence));
    }
    let is_told = |event| frame.story.steps.iter().any(|step| step.tells(event));
    let violations: Vec<_> = report::violations(scene.trace).map(|(event, _)| event).collect();
    if !violations.is_empty() && !violations.into_iter().any(is_told) {
        text.push_str(" An invariant is violated.");
    }
    text
}
