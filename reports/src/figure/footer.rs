//! The footer: which invariants held or were violated, and the command that repeats the run.

use sim_engine::Status;

use super::distances::{COMMAND, FOOTER_PITCH, MARGIN};
use crate::figure::layout::{Footer, Layout};
use crate::preset::Detail;
use crate::report::Report;
use crate::sort::Sort;
use crate::svg::{Font, Px, Rect, count_px, mono_width, wrap};
use crate::words;

/// The width of the footer that its signs and its padding take from the words.
const BESIDE_WORDS: Px = 450;
/// The same if the command shares the last line, with a gap before it.
const BESIDE_WORDS_AND_COMMAND: Px = 700;
/// The height of a footer beyond that of its lines.
const PADDING: Px = 100;
const LINES_PER_RESULT_MAX: usize = 3;

/// A sentence of the footer, after its sign: `✓`, `✕`, `–` or `?`.
type Signed = (char, String);

/// Places the results of the invariants and the command below `top`. Returns where it ends.
pub(super) fn place_footer(layout: &mut Layout, report: &Report, top: Px) -> Px {
    let violations = violations(report);
    let is_violated = !violations.is_empty();

    let failures = violations.into_iter().chain(unexpected(report));
    let mut results: Vec<Signed> = failures.map(|text| ('✕', text)).collect();
    results.extend(other_results(report, is_violated));
    if results.is_empty() {
        results.push(('–', "No invariant was checked.".to_owned()));
    }

    let footer = footer(results, &report.full_command(), layout.width, top);
    layout.footer = Footer { is_violated, ..footer };
    layout.footer.rect.map_or(top, Rect::bottom)
}

/// Wraps the results for a page of this width, and finds room for the command.
pub(super) fn footer(results: Vec<Signed>, command: &str, page: Px, top: Px) -> Footer {
    let width = page - 2 * MARGIN;
    let mut lines: Vec<Signed> = Vec::new();
    for (sign, text) in results {
        let wrapped = wrap(&text, Font::FOOTER, width - BESIDE_WORDS, LINES_PER_RESULT_MAX);
        let signs = std::iter::once(sign).chain(std::iter::repeat(' '));
        lines.extend(signs.zip(wrapped));
    }

    let last_width = lines.last().map_or(0, |(_, line)| Font::FOOTER.width(line));
    let fits = last_width + mono_width(command, COMMAND.size) + BESIDE_WORDS_AND_COMMAND <= width;
    let rows = count_px(lines.len()) + Px::from(!fits && !command.is_empty());

    Footer {
        rect: Some(Rect::new(MARGIN, top, width, PADDING + FOOTER_PITCH * rows.max(1))),
        is_violated: false,
        lines,
        command: command.to_owned(),
        command_below: !fits,
    }
}

/// A sentence for each violation. A lesson has one for the explained one, and names the others.
fn violations(report: &Report) -> Vec<String> {
    let is_full = report.detail == Detail::Full;
    let results = report.outcome.invariants.iter();
    let mut all: Vec<_> =
        results.filter_map(|it| Some((it.violation.as_ref()?, it.name))).collect();
    all.order_by(|(violation, name)| (report.subject.as_deref() != Some(name), violation.event));

    let explained = if is_full || all.len() <= 2 { all.len() } else { 1 };
    let others: Vec<&str> = all.split_off(explained).into_iter().map(|(_, name)| name).collect();

    let mut sentences = Vec::new();
    for (violation, name) in all {
        let why = &violation.why;
        let why = if is_full { why.clone() } else { words::spoken(&words::first_clauses(why)) };
        sentences.push(format!("{name} is violated at {}: {why}", words::moment(violation.at)));
    }
    if !others.is_empty() {
        sentences.push(format!("Also violated: {}", others.join(" · ")));
    }
    sentences
}

/// The first unmet expectations, unless a violation is the title.
fn unexpected(report: &Report) -> Option<String> {
    const NAMED_MAX: usize = 2;
    if report.is_met() || report.is_undecided() || report.unexpected_violation().is_some() {
        return None;
    }

    let unmet: Vec<String> = report.unmet().iter().map(|why| why.replace('`', "")).collect();
    let more = match unmet.len().saturating_sub(NAMED_MAX) {
        0 => String::new(),
        n => format!("; {n} more"),
    };
    let named = unmet[..unmet.len().min(NAMED_MAX)].join("; ");
    Some(format!("Not as expected: {named}{more}"))
}

/// The invariants that were not violated. A lesson only counts those that held.
fn other_results(report: &Report, is_violated: bool) -> Vec<Signed> {
    let is_full = report.detail == Detail::Full;
    let groups = [
        (Status::Held, '✓', if is_violated { "Held" } else { "Invariants held" }),
        (Status::NotExercised, '–', "Not exercised"),
        (Status::Undecided, '?', "Undecided"),
        (Status::Suspended, '–', "Suspended"),
    ];

    let mut results = Vec::new();
    for (status, sign, heading) in groups {
        let own = report.outcome.invariants.iter().filter(|result| result.status() == status);
        let names: Vec<String> = own.map(|result| report.short(result.name)).collect();
        if names.is_empty() {
            continue;
        }

        if is_full || status == Status::Undecided {
            results.push((sign, format!("{heading}: {}", names.join(" · "))));
        } else if status == Status::Held {
            let count = u64::try_from(names.len()).unwrap_or(0);
            results.push((sign, format!("{} held", words::count(count, "invariant"))));
        }
    }
    results
}
