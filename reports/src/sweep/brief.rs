//! The report of a sweep that fits a screen. `terminal` has all counts.

use sim_engine::Duration;

use super::summary::{InvariantTally, Judgment, Operations, SweepSummary, Violated};
use super::terminal::{effort, line, paint};
use super::text::count;
use super::unmet::Unmet;
use crate::lang::lists::{names_or_number, unchecked};
use crate::lang::{fragment, invariant_titles, padded, translate};
use crate::program::{as_called, quoted};
use crate::sort::Sort;
use crate::words::{first_clauses, spoken};

/// The column after the heading of a line.
const INDENT: usize = 17;
/// Further violations mostly follow from the first ones, and are only named.
const EXPLAINED_MAX: usize = 2;
const ALLOWED_MAX: usize = 4;
const UNMET_MAX: usize = 6;
const NOTES_MAX: usize = 3;

/// The ANSI styles of the signs.
const GOOD: &str = "32";
const BAD: &str = "1;31";
const UNSURE: &str = "33";
const DIM: &str = "2";

/// The summary with ANSI styles, without its verdict.
pub fn brief(sweep: &SweepSummary) -> String {
    let mut out = String::new();
    let seeds = translate(&format!("seeds {}..{}", sweep.seeds.from, sweep.seeds.to)).into_owned();
    line(&mut out, &format!("{} · {seeds}", sweep.label()));
    let held = names(sweep, &|it| it.held > 0 && it.violated == 0);
    if !held.is_empty() {
        entry(&mut out, ('✓', GOOD), "held", &fragment(names_or_number(&held, INDENT)));
    }
    allowed_violations(&mut out, sweep);
    not_checked(&mut out, sweep);
    failures(&mut out, sweep);
    for note in at_most(sweep.brief_notes(), NOTES_MAX) {
        entry(&mut out, (' ', DIM), "note", &note);
    }
    if let Some(hardness) = sweep.hardness() {
        entry(&mut out, (' ', DIM), "search", &hardness);
    }
    let Operations { ok, failed, unknown } = sweep.operations;
    let operations = format!("{ok} ok, {failed} failed, {unknown} unknown");
    entry(&mut out, (' ', DIM), "operations", &operations);
    entry(&mut out, (' ', DIM), "sweep", &effort(sweep));
    out
}

/// The last line of a command, with ANSI styles. `remark` may be empty.
pub fn verdict_line(judgment: Judgment, remark: &str) -> String {
    let (sign, word) = judgment.words();
    let style = match judgment {
        Judgment::Met => GOOD,
        Judgment::NotMet => BAD,
        Judgment::Undecided => UNSURE,
    };
    let verdict = paint(style, &format!("{sign} {}", translate(word)), true);
    if remark.is_empty() {
        return format!("{verdict}\n");
    }
    format!("{verdict} · {}\n", translate(remark))
}

/// The first sentences. If there are more than `most`, the last one says how many are left out.
pub fn at_most(mut sentences: Vec<String>, most: usize) -> Vec<String> {
    if sentences.len() > most {
        let left_out = sentences.split_off(most - 1).len();
        sentences.push(format!("`--detail full` shows {left_out} more"));
    }
    sentences
}

fn entry(out: &mut String, (sign, style): (char, &str), heading: &str, text: &str) {
    let heading = paint(style, &format!("{sign} {}", padded(heading, 11)), true);
    line(out, &format!("  {heading}  {}", translate(text)));
}

fn below(out: &mut String, text: &str) {
    line(out, &format!("{:INDENT$}{text}", ""));
}

fn names<'s>(sweep: &'s SweepSummary, fits: &dyn Fn(&InvariantTally) -> bool) -> Vec<&'s str> {
    sweep.invariants.iter().filter(|it| fits(it)).map(|it| it.name.as_str()).collect()
}

/// The known limits, and what the scenario allows by name, each with its heading.
fn allowed(sweep: &SweepSummary) -> [(&'static str, Vec<&Violated>); 2] {
    let weak_settings = &sweep.weak_settings;
    let is_limit = |violated: &&Violated| {
        let own = sweep.exempt.iter().filter(|it| it.invariant == violated.invariant);
        let are_all_exempt = own.map(|it| it.violated).sum::<u64>() >= violated.seeds;
        are_all_exempt && !weak_settings.contains_key(&violated.invariant)
    };
    let allowed = sweep.violated.iter().filter(|it| it.expected);
    let (limits, others): (Vec<_>, Vec<_>) = allowed.partition(is_limit);
    [("known limit", limits), ("violated", others)]
}

fn allowed_violations(out: &mut String, sweep: &SweepSummary) {
    for ((heading, all), is_named) in allowed(sweep).into_iter().zip([false, true]) {
        let shares = all.iter().map(|violated| share(sweep, violated)).collect();
        let shares = at_most(shares, ALLOWED_MAX);
        let Some((first, others)) = shares.split_first() else { continue };
        entry(out, ('!', UNSURE), heading, first);
        for other in others {
            below(out, &translate(other));
        }
        if is_named {
            below(out, &translate("the scenario allows this violation"));
        }
    }

    let mut causes: Vec<String> = Vec::new();
    for cause in sweep.weak_settings.values() {
        if !causes.contains(&cause.why) {
            below(out, &translate(&cause.why));
            causes.push(cause.why.clone());
        }
    }
}

fn share(sweep: &SweepSummary, violated: &Violated) -> String {
    let Violated { invariant, seeds, first_seed, .. } = violated;
    let run = count(sweep.seeds.run, "seed");
    format!("`{invariant}` in {seeds} of {run}, first in seed {first_seed}")
}

fn not_checked(out: &mut String, sweep: &SweepSummary) {
    let idle = names(sweep, &|it| it.not_exercised == sweep.seeds.run);
    if !idle.is_empty() {
        entry(
            out,
            ('–', DIM),
            "not checked",
            &unchecked(&idle, "no event triggered a check", INDENT),
        );
    }
    let suspended = names(sweep, &|it| it.suspended > 0);
    if let Some(most @ 1..) = sweep.invariants.iter().map(|it| it.suspended).max() {
        let reason =
            format!("skipped in up to {} because of faults or settings", count(most, "seed"));
        entry(out, ('–', DIM), "not checked", &unchecked(&suspended, &reason, INDENT));
        // The line about unrecovered seeds has a cause of its own.
        let unrecovered = sweep.unrecovered.as_ref().map(|overdue| overdue.longest_seed);
        if let Some(first) =
            sweep.first_suspended.as_ref().filter(|it| Some(it.seed) != unrecovered)
        {
            below(out, &translate(&spoken(&first.sentence())));
        }
    }
}

fn failures(out: &mut String, sweep: &SweepSummary) {
    let mut failing: Vec<&Violated> = sweep.violated.iter().filter(|it| !it.expected).collect();
    failing.order_by(|it| (it.first_seed, it.at.parse::<Duration>().ok()));
    for violated in failing.iter().take(EXPLAINED_MAX) {
        line(
            out,
            &format!(
                "  {} {}",
                paint(BAD, "✕", true),
                translate(&spoken(&sweep.violation_sentence(violated)))
            ),
        );
        if violated.is_invariant() {
            let why = first_clauses(&violated.message);
            below(out, &translate(&spoken(&format!("at {}: {why}", violated.at))));
        }
        if let Some(cause) = &violated.cause {
            below(out, &translate(cause.sentence()));
        }
        below(out, &as_called(&violated.command));
        if let Some(file) = &violated.failure {
            below(out, &as_called(&format!("partitura replay {}", quoted(file))));
        }
    }
    let others = failing.iter().skip(EXPLAINED_MAX);
    let others: Vec<&str> = others.map(|it| it.invariant.as_str()).collect();
    if !others.is_empty() {
        entry(out, ('✕', BAD), "violated", &fragment(invariant_titles(&others)));
    }
    let sign =
        if sweep.is_undecided() { paint(UNSURE, "?", true) } else { paint(BAD, "✕", true) };
    let others = sweep.unmet.iter().filter(|unmet| !matches!(unmet, Unmet::Violated(_)));
    let mut unmet: Vec<String> = others.map(|unmet| sweep.plain_sentence(unmet)).collect();
    // Advice comes last, and must not be cut off.
    let advice = unmet.pop();
    for sentence in at_most(unmet, UNMET_MAX - 1).into_iter().chain(advice) {
        line(out, &format!("  {sign} {}", translate(&sentence)));
    }
    if let Some(aborted) = sweep.unexplained_panic().or(sweep.timed_out.as_ref()) {
        below(out, &as_called(&aborted.command));
    }
}

impl SweepSummary {
    /// The violations that do not fail it, translated, for a line among many sweeps.
    pub fn allowed_in_brief(&self) -> Vec<String> {
        const TAKEN: usize = 66;
        let present = allowed(self).into_iter().filter(|(_, all)| !all.is_empty());
        let clause = |(heading, all): (&str, Vec<&Violated>)| {
            let names: Vec<&str> = all.iter().map(|it| it.invariant.as_str()).collect();
            format!("{}: {}", translate(heading), names_or_number(&names, TAKEN))
        };
        present.map(clause).collect()
    }

    /// The whole sweep in one translated line, without what fails it.
    pub fn in_one_line(&self) -> String {
        let held = names(self, &|it| it.held > 0 && it.violated == 0).len();
        let idle = names(self, &|it| it.held + it.violated == 0).len();
        let counts = translate(&format!("{held} held, {idle} not checked")).into_owned();
        let digest = translate(&format!("digest {}", self.digest)).into_owned();
        [vec![self.label(), counts], self.allowed_in_brief(), vec![digest]].concat().join(" · ")
    }
}
