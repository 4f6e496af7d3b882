//! The terminal report of a sweep with `--detail full`.

use std::fmt::Write;

use super::summary::{Exempt, InvariantTally, Judgment, SweepSummary, Violated};
use super::text::count;
use crate::lang::{columns, invariant_title, pad, padded, translate, wrap_columns};
use crate::program::{as_called, printed_width};

/// The columns before a text, for its heading.
const INDENT: usize = 14;

/// The summary as text, with ANSI styles if `styled`.
pub fn terminal(sweep: &SweepSummary, styled: bool) -> String {
    let mut out = String::new();
    let seeds = sweep.seeds;
    let word = match sweep.expectation {
        Judgment::Met => paint("32", &signed('✓', "as expected"), styled),
        Judgment::NotMet => paint("1;31", &signed('✕', "not as expected"), styled),
        Judgment::Undecided if sweep.awaits_merge() => {
            paint("33", &signed('–', "decided by `merge`"), styled)
        }
        Judgment::Undecided => paint("33", &signed('–', "undecided"), styled),
    };
    let range = format!("seeds {}..{}", seeds.from, seeds.to);
    line(&mut out, &format!("{} · {} · {word}", sweep.label(), translate(&range)));
    let (code, sign) = if sweep.is_undecided() { ("33", "?") } else { ("1;31", "✕") };
    for sentence in &sweep.unmet_sentences() {
        sentence_line(&mut out, &format!("  {} ", paint(code, sign, styled)), sentence);
    }
    for unmet in sweep.violated.iter().filter(|it| sweep.tally(&it.invariant).is_none()) {
        violation_lines(&mut out, unmet, "    ");
    }
    for note in sweep.notes() {
        sentence_line(&mut out, "  ", &format!("note: {note}"));
    }
    if let Some(timeout) = &sweep.timed_out {
        line(&mut out, &format!("    {}", as_called(&timeout.command)));
    }
    if seeds.run < seeds.to - seeds.from && !sweep.is_undecided() {
        let sentence = format!("only {} of {} seeds were run", seeds.run, seeds.to - seeds.from);
        sentence_line(&mut out, "  ", &sentence);
    }
    line(&mut out, "");
    let widths = sweep.invariants.iter().map(|tally| columns(&invariant_title(&tally.name)));
    let width = widths.max().unwrap_or(0);
    for invariant in &sweep.invariants {
        invariant_line(&mut out, sweep, invariant, width, styled);
    }
    line(&mut out, "");
    numbers(&mut out, sweep);
    out
}

pub(super) fn paint(code: &str, text: &str, styled: bool) -> String {
    if styled { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
}

fn signed(sign: char, words: &str) -> String {
    format!("{sign} {}", translate(words))
}

/// Writes a translated text after a prefix.
fn sentence_line(out: &mut String, prefix: &str, text: &str) {
    line(out, &format!("{prefix}{}", translate(text)));
}

pub(super) fn line(out: &mut String, text: &str) {
    out.push_str(text.trim_end());
    out.push('\n');
}

fn invariant_line(
    out: &mut String,
    sweep: &SweepSummary,
    invariant: &InvariantTally,
    width: usize,
    styled: bool,
) {
    let InvariantTally { name, held, violated, not_exercised, undecided, suspended, .. } =
        invariant;
    let judged = sweep.judged(invariant);
    let exempt = sweep.exempt.iter().filter(|exempt| exempt.invariant == *name);
    let exempt: u64 = exempt.map(|exempt| exempt.seeds.saturating_sub(exempt.violated)).sum();
    let exempt = exempt.min(*suspended);
    let mut counts = vec![format!("held {held}")];
    for (n, word) in [
        (violated, "violated"),
        (not_exercised, "not exercised"),
        (undecided, "undecided"),
        (&(suspended - exempt), "suspended"),
        (&exempt, "exempt"),
    ] {
        if *n > 0 {
            counts.push(format!("{word} {n}"));
        }
    }
    let sign = match (violated, held) {
        (0, 0) => paint("2", "–", styled),
        (0, _) => paint("32", "✓", styled),
        (_, _) => paint("1;31", "✕", styled),
    };
    let mut counts = counts.join(", ");
    if let Some(percent) = judged.percent.filter(|percent| *percent < 100) {
        let _infallible = write!(counts, " · judged in {percent} %");
    }
    sentence_line(out, &format!("  {sign} {}  ", pad(&invariant_title(name), width)), &counts);
    for violation in sweep.violated.iter().filter(|violation| violation.invariant == *name) {
        violation_lines(out, violation, &" ".repeat(width + 6));
    }
}

fn violation_lines(out: &mut String, violation: &Violated, indent: &str) {
    let expected = if violation.expected { " (expected)" } else { "" };
    let first = format!("first in seed {} at {}{expected}:", violation.first_seed, violation.at);
    sentence_line(out, indent, &first);
    sentence_line(out, indent, &violation.why());
    line(out, &format!("{indent}{}", as_called(&violation.command)));
    if let Some(file) = &violation.failure {
        line(out, &format!("{indent}{file}"));
    }
}

fn numbers(out: &mut String, sweep: &SweepSummary) {
    let reached = sweep.milestones.iter().filter(|(_, n)| **n > 0);
    let reached: Vec<String> = reached.map(|(name, n)| format!("{name} {n}")).collect();
    let missing = sweep.milestones.iter().filter(|(_, n)| **n == 0);
    let missing: Vec<&str> = missing.map(|(name, _)| name.as_str()).collect();
    let faults = sweep.faults.iter().map(|fault| {
        let seeds = count(fault.seeds, "seed");
        format!("{}: {} injected, effective in {seeds}", fault.kind, fault.injected)
    });
    let exempt = sweep.exempt.iter().map(|exempt| {
        let Exempt { invariant, reason, seeds, violated } = exempt;
        format!("`{invariant}` in {}, violated in {violated}: {reason}", count(*seeds, "seed"))
    });
    let operations = sweep.operations;
    // Facts keep their names in every language.
    wrapped(out, "reached", &reached.join(", "));
    wrapped(out, "not reached", &missing.join(", "));
    for (name, text) in [
        ("faults", faults.collect::<Vec<_>>().join("; ")),
        ("search", sweep.hardness().unwrap_or_default()),
        ("exempt", exempt.collect::<Vec<_>>().join("; ")),
        ("excused", sweep.strictness()),
        (
            "operations",
            format!(
                "{} ok, {} failed, {} unknown",
                operations.ok, operations.failed, operations.unknown
            ),
        ),
        ("sweep", effort(sweep)),
    ] {
        wrapped(out, name, &translate(&text));
    }
}

/// The time that the seeds took, and their digest.
pub(super) fn effort(sweep: &SweepSummary) -> String {
    let timing = &sweep.timing;
    let seeds = count(sweep.seeds.run, "seed");
    if sweep.timing.is_reused {
        return format!("{seeds}, reused from an earlier sweep; digest {}", sweep.digest);
    }
    format!(
        "{seeds} in {} s, {} per second, {}, {} s CPU time; digest {}",
        timing.wall_s,
        timing.seeds_per_second,
        count(timing.jobs, "thread"),
        timing.cpu_s,
        sweep.digest
    )
}

/// Writes a name with wrapped text; nothing without text.
fn wrapped(out: &mut String, name: &str, text: &str) {
    for (index, part) in wrap_columns(text, printed_width() - INDENT).iter().enumerate() {
        let heading = if index == 0 { name } else { "" };
        line(out, &format!("  {} {part}", padded(heading, 11)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::sample;

    #[test]
    fn a_sweep_lists_violations_with_their_commands() {
        insta::assert_snapshot!(terminal(&sample::whole(), false));
    }
}
