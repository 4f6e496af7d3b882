//! What a search has covered and found, in words.

use std::fmt;

use reports::sweep::{Judgment, count};

use super::Search;
use super::estimate::Estimate;
use super::placement::{Lengths, Placement};
use super::tally::{Found, Tally};
use crate::run::{Expectation, Prepared};

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Explored {
    /// The sum of all runs. Its findings have the fewest faults first.
    pub total: Tally,
    /// The number of runs without a fault, with one, and so on.
    pub runs: Vec<u64>,
    /// The invariants that no run has judged.
    pub unjudged: Vec<&'static str>,
    seed: u64,
    faults: u8,
    lengths: Lengths,
    shard: (u64, u64),
    names: Vec<String>,
    expectation: Expectation,
}

impl Explored {
    pub(super) fn new(
        search: &Search<'_>,
        prepared: &Prepared,
        names: Vec<String>,
        levels: Vec<Tally>,
    ) -> Self {
        let runs = levels.iter().map(|level| level.runs).collect();
        let mut total = Tally::default();
        for level in levels {
            total.add(level);
        }
        let invariants = prepared.invariants.iter().enumerate();
        let unjudged = invariants.filter(|(index, _)| total.judged & 1 << index == 0);
        let unjudged = unjudged.map(|(_, info)| info.name).collect();
        let Search { seed, faults, lengths, shard, .. } = *search;
        let expectation = prepared.expectation.clone();
        Self { total, runs, unjudged, seed, faults, lengths, shard, names, expectation }
    }

    /// True if the scenario expects or allows this violation.
    pub fn is_expected(&self, found: &Found) -> bool {
        self.expectation.allows(found.invariant, &found.violation)
    }

    /// The verdict. Only invariants count: faults may prevent all else that a scenario expects.
    pub fn judgment(&self) -> Judgment {
        let is_unexpected = |found| !self.is_expected(found);
        if self.total.panic.is_some() || self.total.found.iter().any(is_unexpected) {
            Judgment::NotMet
        } else if self.open().is_empty() {
            Judgment::Met
        } else {
            Judgment::Undecided
        }
    }

    /// What keeps the search from a statement on all its runs.
    pub fn open(&self) -> Vec<String> {
        let mut open = Vec::new();
        if self.total.is_cut_short {
            open.push("the time limit was reached".to_owned());
        }
        if self.total.undecided > 0 {
            let runs = runs(self.total.undecided);
            open.push(format!("{runs} reached the limit of events, or the budget of a check"));
        }
        // A part can be empty if there are more parts than occasions.
        if self.total.judged == 0 && self.total.runs > 0 {
            open.push("no run has judged an invariant".to_owned());
        }
        open
    }

    /// `no violation in all 41,230 runs with up to 2 faults`.
    pub fn statement(&self) -> String {
        let invariants: std::collections::BTreeSet<&str> =
            self.total.found.iter().map(|found| found.invariant).collect();
        let is_expected = self.total.found.iter().all(|found| self.is_expected(found));
        let as_expected = if is_expected { ", as expected," } else { "" };
        let result = match invariants.len() {
            0 if self.total.panic.is_some() => "a panic".to_owned(),
            0 => "no violation".to_owned(),
            1 => format!("1 invariant is violated{as_expected}"),
            several => format!("{several} invariants are violated{as_expected}"),
        };
        let of_part = match self.shard {
            (_, 1) => String::new(),
            (shard, shards) => format!(" of part {shard}/{shards}"),
        };
        let all = |number, most: usize| {
            let most = u64::try_from(most).unwrap_or(u64::MAX);
            match most {
                0 => "the run without a fault".to_owned(),
                _ => format!("all {}{of_part} with up to {}", runs(number), count(most, "fault")),
            }
        };
        let covered = match self.runs.split_last() {
            Some((last, [0])) if self.total.is_cut_short => {
                format!("{}{of_part} with 1 fault", runs(*last))
            }
            Some((last, whole)) if self.total.is_cut_short => {
                let complete = all(whole.iter().sum(), whole.len() - 1);
                format!("{complete}, and {} of those with {}", grouped(*last), whole.len())
            }
            _ => all(self.total.runs, self.faults.into()),
        };
        let word = if invariants.is_empty() { "in" } else { "among" };
        format!("{result} {word} {covered}")
    }

    /// What the statement rests on, by heading.
    pub fn notes(&self) -> Vec<(&'static str, String)> {
        let down = self.lengths.down.exact();
        let hold = self.lengths.hold.exact();
        let faults = format!(
            "a server loses power before or after any effect of any step, and returns after \
             {down} or only if the scenario restarts it; any message is held back for {hold}, or \
             lost (a connection sends it again)"
        );
        let seed = self.seed;
        let fixed = format!(
            "delays, timeouts and the scenario's own steps and faults are those of seed {seed}; \
             no partition, pause, duplicate or crash of a client is added"
        );
        let skipped = format!("{} that repeat the run of another", grouped(self.total.skipped));
        let mut notes = vec![("faults", faults), ("not varied", fixed), ("skipped", skipped)];
        if !self.unjudged.is_empty() {
            notes.push(("not judged", self.unjudged.join(", ")));
        }
        let suspended = self.total.suspended.iter();
        let suspended: Vec<String> =
            suspended.map(|(name, number)| format!("{name} in {}", runs(*number))).collect();
        if !suspended.is_empty() {
            let why = "the faults exceed what they tolerate";
            notes.push(("suspended", format!("{}: {why}", suspended.join(", "))));
        }
        let is_found = |name: &&String| self.total.found.iter().any(|one| one.invariant == *name);
        let missing = self.expectation.violates().iter().filter(|name| !is_found(name));
        let missing: Vec<&str> = missing.map(String::as_str).collect();
        if !missing.is_empty() {
            notes.push(("not found", format!("the expected violation of {}", missing.join(", "))));
        }
        notes
    }

    /// One line for each of these faults.
    pub fn schedule(&self, faults: &[Placement]) -> Vec<String> {
        let line =
            |fault: &Placement| format!("at {}: {}", fault.at(), fault.sentence(&self.names));
        faults.iter().map(line).collect()
    }
}

impl Found {
    /// `is violated in 12 runs, first with 1 fault`.
    pub fn headline(&self) -> String {
        let first = match self.faults.len().try_into().unwrap_or(u64::MAX) {
            0 => "even without an added fault".to_owned(),
            faults => format!("first with {}", count(faults, "fault")),
        };
        format!("`{}` is violated in {}, {first}", self.invariant, runs(self.runs))
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.time.as_secs();
        let units = [("year", 365 * 86_400), ("day", 86_400), ("hour", 3_600), ("minute", 60)];
        let fitting = units.into_iter().find(|(_, length)| seconds >= 2 * length);
        let (unit, length) = fitting.unwrap_or(("second", 1));
        // Two digits are more than an estimate knows.
        let step = 10_u64.pow(self.runs.checked_ilog10().unwrap_or(0).saturating_sub(1));
        let time = count((seconds / length).max(1), unit);
        write!(f, "about {} and {time}", runs(self.runs / step * step))
    }
}

fn runs(number: u64) -> String {
    if number == 1 { "1 run".to_owned() } else { format!("{} runs", grouped(number)) }
}

/// `41,230`.
fn grouped(number: u64) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", grouped(thousands), number % 1_000),
    }
}
