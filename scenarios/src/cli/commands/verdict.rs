//! One verdict for many sweeps: a line for each failure, and a closing line.

use std::collections::BTreeMap;
use std::fmt::Write;

use reports::lang::translate;
use reports::program::as_called;
use reports::sort::Sort;
use reports::sweep::{Judgment, LetThrough, Replayed, SweepSummary, at_most, count, replayed};
use serde::Serialize;

use crate::cli::account::Account;
use crate::cli::args::Detail;
use crate::cli::command;

/// The number of scenarios listed as the slowest.
const SLOWEST: usize = 3;
/// What fits a screen: notes, tests that have not passed, and the reasons of a failed one.
const NOTES_MAX: usize = 4;
const PROBLEMS_MAX: usize = 8;
const REASONS_MAX: usize = 4;

/// The result of all tests.
#[derive(Debug, Serialize)]
pub(super) struct TestResults {
    format: &'static str,
    passed: usize,
    failed: usize,
    undecided: usize,
    /// Parts of sweeps without a failure whose expectation depends on the other shards.
    awaiting_merge: usize,
    /// Failure files that were accepted although they still violate their invariant.
    known_failures: Vec<Note>,
    #[serde(skip_serializing_if = "LetThrough::is_empty")]
    let_through: LetThrough,
    seeds: u64,
    /// Those of them that belong to sweeps whose results an earlier one had.
    reused: u64,
    /// One entry for each failed or undecided test.
    problems: Vec<Objection>,
    /// What became of the failure files that passed, and what a small sample did not show.
    notes: Vec<Note>,
    /// What was read and what was skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    input: Option<Account>,
    /// The longest outage of each script of the user, the longest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    outages: Vec<Note>,
    #[serde(skip)]
    slowest: Vec<String>,
    /// The first notes are those of so many failure files.
    #[serde(skip)]
    passed_files: usize,
    /// The others as people read them.
    #[serde(skip)]
    brief_notes: Vec<Note>,
}

/// A failed or undecided test.
#[derive(Debug, Serialize)]
struct Objection {
    name: String,
    why: Vec<String>,
    /// The same as people read it.
    #[serde(skip)]
    plain_why: Vec<String>,
    command: String,
    is_undecided: bool,
    /// True if it is undecided only because seeds were left.
    is_unfinished: bool,
}

/// A remark on a test that passed.
#[derive(Debug, Serialize)]
struct Note {
    name: String,
    text: String,
}

impl TestResults {
    /// The paths of failure files in the summaries start at the current directory.
    pub(super) fn of(summaries: &[SweepSummary]) -> Self {
        let (awaiting, open): (Vec<_>, Vec<_>) =
            summaries.iter().filter(|summary| !summary.is_met()).partition(|it| it.awaits_merge());
        let mut problems: Vec<Objection> =
            replayed(summaries).filter_map(Objection::of_replay).collect();
        problems.extend(open.into_iter().map(Objection::of_sweep));
        let undecided = problems.iter().filter(|problem| problem.is_undecided).count();
        let mut slowest: Vec<&SweepSummary> =
            summaries.iter().filter(|it| !it.timing.is_reused).collect();
        slowest.order_by(|summary| std::cmp::Reverse(summary.timing.wall_s));
        let slowest = slowest.iter().take(SLOWEST);
        let known = replayed(summaries).filter(|replayed| replayed.is_known_failure);
        let known_failures: Vec<Note> = known.map(Note::of_replay).collect();
        let tests = replayed(summaries).count() + summaries.len();
        let reused = summaries.iter().filter(|summary| summary.timing.is_reused);
        Self {
            format: "partitura-test/1",
            passed: tests - problems.len() - awaiting.len() - known_failures.len(),
            known_failures,
            let_through: LetThrough::of_sweeps(summaries),
            reused: reused.map(|summary| summary.seeds.run).sum(),
            failed: problems.len() - undecided,
            undecided,
            awaiting_merge: awaiting.len(),
            seeds: summaries.iter().map(|summary| summary.seeds.run).sum(),
            problems,
            notes: passed_files(summaries).chain(notes(summaries, SweepSummary::notes)).collect(),
            passed_files: passed_files(summaries).count(),
            brief_notes: merged(&notes(summaries, SweepSummary::brief_notes)),
            input: None,
            outages: longest_outages(summaries),
            slowest: slowest.map(|it| format!("{} {} s", it.scenario, it.timing.wall_s)).collect(),
        }
    }

    pub(super) fn with_input(self, input: Account) -> Self {
        Self { input: Some(input), ..self }
    }

    /// All but the closing line.
    pub(super) fn text(&self, detail: Detail) -> String {
        let is_full = detail == Detail::Full;
        let room = |most| if is_full { usize::MAX } else { most };
        let line =
            |sign: char, note: &Note| format!("{sign} {}: {}", note.name, translate(&note.text));
        let known = self.known_failures.iter().map(|note| line('!', note));
        let (of_files, of_sweeps) = self.notes.split_at(self.passed_files);
        let of_sweeps = if is_full { of_sweeps } else { &self.brief_notes };
        let notes = known.chain(of_sweeps.iter().map(|note| line('–', note)));
        let notes = notes.chain(of_files.iter().map(|note| line('✓', note)));
        let mut lines = first_lines(notes.collect(), room(NOTES_MAX));
        let outages = self.outages.iter().map(|note| line('–', note));
        lines.extend(first_lines(outages.collect(), room(NOTES_MAX)));
        let mut problems: Vec<&Objection> = self.problems.iter().collect();
        problems.order_by(|problem| problem.is_undecided);
        let problems = problems.iter().map(|problem| problem.text(room(REASONS_MAX)));
        lines.extend(first_lines(problems.collect(), room(PROBLEMS_MAX)));
        lines.extend(self.input.iter().map(|input| input.text().trim_end().to_owned()));
        lines.push(translate(&self.effort()).into_owned());
        lines.join("\n") + "\n"
    }

    pub(super) fn closing_line(&self) -> String {
        self.let_through.complete(&translate(&self.counts()))
    }

    /// The number of runs, and the slowest scenarios.
    fn effort(&self) -> String {
        let mut out = count(self.seeds, "run");
        if self.reused > 0 {
            let _infallible = write!(out, ", {} of them reused", self.reused);
        }
        if !self.slowest.is_empty() {
            let _infallible = write!(out, "; slowest: {}", self.slowest.join(", "));
        }
        out
    }

    /// The number of tests with each result.
    fn counts(&self) -> String {
        let mut out = format!("{} passed, {} failed", self.passed, self.failed);
        let others = [(self.undecided, "undecided"), (self.awaiting_merge, "decided by `merge`")];
        for (n, word) in others.into_iter().filter(|(n, _)| *n > 0) {
            let _infallible = write!(out, ", {n} {word}");
        }
        if let Ok(known @ 1..) = u64::try_from(self.known_failures.len()) {
            let _infallible = write!(out, ", {}", count(known, Replayed::KNOWN_FAILURE));
        }
        out
    }
}

/// [`at_most`] for lines that are translated already.
pub(super) fn first_lines(lines: Vec<String>, most: usize) -> Vec<String> {
    let is_cut = lines.len() > most;
    let mut lines = at_most(lines, most);
    if let Some(last) = lines.last_mut().filter(|_| is_cut) {
        *last = format!("  {}", translate(last));
    }
    lines
}

fn passed_files(summaries: &[SweepSummary]) -> impl Iterator<Item = Note> {
    let passed = replayed(summaries).filter(|replayed| replayed.expectation == Judgment::Met);
    passed.filter(|passed| !passed.is_known_failure).map(Note::of_replay)
}

/// A note for each file whose script has an outage. Those of the catalog are meant to have theirs.
fn longest_outages(summaries: &[SweepSummary]) -> Vec<Note> {
    let of_files = summaries.iter().filter(|summary| summary.file.is_some());
    let mut outages: Vec<_> =
        of_files.filter_map(|it| Some((it.longest_outage?, it.label()))).collect();
    outages.order_by(|(outage, _)| std::cmp::Reverse(outage.length_ms));

    let notes = outages.into_iter().map(|(outage, name)| (name, outage.sentence()));
    notes.map(|(name, text)| Note { name, text: reports::times::spoken(&text) }).collect()
}

/// One note for all sweeps that have the same, the most frequent one first.
fn merged(notes: &[Note]) -> Vec<Note> {
    let mut names = BTreeMap::<&str, Vec<&str>>::new();
    for Note { name, text } in notes {
        names.entry(text).or_default().push(name);
    }
    let mut groups: Vec<_> = names.into_iter().collect();
    groups.order_by(|(_, names)| std::cmp::Reverse(names.len()));
    let note = |(text, names): (&str, Vec<&str>)| {
        let name = match names[..] {
            [one] => one.to_owned(),
            _ => translate(&format!("{} sweeps", names.len())).into_owned(),
        };
        Note { name, text: text.to_owned() }
    };
    groups.into_iter().map(note).collect()
}

fn notes(summaries: &[SweepSummary], of_sweep: fn(&SweepSummary) -> Vec<String>) -> Vec<Note> {
    // Any other sweep has a line of its own.
    let of_sweeps = summaries.iter().filter(|summary| summary.is_met()).flat_map(|summary| {
        of_sweep(summary).into_iter().map(|text| Note { name: summary.label(), text })
    });
    of_sweeps.collect()
}

impl Note {
    fn of_replay(replayed: &Replayed) -> Self {
        Self { name: replayed.file.clone(), text: replayed.why.clone() }
    }
}

impl Objection {
    fn text(&self, reasons_max: usize) -> String {
        let sign = if self.is_undecided { '?' } else { '✕' };
        let mut reasons = self.plain_why.clone();
        // Advice comes last, and must not be cut off.
        let advice = reasons.pop();
        let reasons: Vec<_> = at_most(reasons, reasons_max).into_iter().chain(advice).collect();
        let command = as_called(&self.command);
        format!("{sign} {}: {}\n    {command}", self.name, translate(&reasons.join("; ")))
    }

    fn of_replay(replayed: &Replayed) -> Option<Self> {
        let Replayed { file, expectation, why, command, .. } = replayed.clone();
        let is_undecided = expectation == Judgment::Undecided;
        (expectation != Judgment::Met).then(|| Self {
            name: file,
            why: vec![why.clone()],
            plain_why: vec![reports::times::spoken(&why)],
            command,
            is_undecided,
            is_unfinished: false,
        })
    }

    fn of_sweep(summary: &SweepSummary) -> Self {
        let first = summary.violated.iter().find(|violated| !violated.expected);
        let violated = first.map(|violated| match &violated.failure {
            Some(file) => format!("partitura replay {}", command::quoted(file)),
            None => violated.command.clone(),
        });
        let causes = summary.causes();
        // They form one entry, since only the last one is never cut off.
        let advice = if causes.is_empty() { None } else { Some(causes.join("; ")) };
        let aborted = summary.aborted().map(|aborted| aborted.command.clone());
        let own_run = summary.single_runs().next().map(|run| run.command.clone());
        Self {
            name: summary.label(),
            why: summary.unmet_sentences().into_iter().chain(causes).collect(),
            plain_why: summary.plain_unmet().into_iter().chain(advice).collect(),
            command: violated.or(aborted).or(own_run).unwrap_or_else(|| summary.sweep_command()),
            is_undecided: summary.is_undecided(),
            is_unfinished: summary.is_only_unfinished(),
        }
    }
}
