//! What a search has covered and found, in words.

use std::fmt;

use reports::findings::{Finding, Weight};
use reports::sweep::{Judgment, count};
use sim_engine::InvariantKind;

use super::Search;
use super::estimate::Estimate;
use super::placement::{Lengths, Placement};
use super::tally::{Found, Tally};
use crate::document::quoted;
use crate::run::{Expectation, Prepared, judge_violation};

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Explored {
    /// The sum of all runs. Its findings have the fewest faults first.
    pub total: Tally,
    /// The number of runs without a fault, with one, and so on.
    pub runs: Vec<u64>,
    /// The invariants that no run has checked.
    pub unjudged: Vec<&'static str>,
    /// The other ways in which the file's own run is not as expected.
    own_findings: Vec<Finding>,
    seed: u64,
    faults: u8,
    lengths: Lengths,
    shard: (u64, u64),
    names: Vec<String>,
    /// The names of the liveness properties.
    liveness: Vec<&'static str>,
    expectation: Expectation,
}

impl Explored {
    pub(super) fn new(
        search: &Search<'_>,
        prepared: &Prepared,
        names: Vec<String>,
        levels: Vec<Tally>,
        own_findings: Vec<Finding>,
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
        let liveness =
            prepared.invariants.iter().filter(|info| info.kind == InvariantKind::Liveness);
        let liveness = liveness.map(|info| info.name).collect();
        Self {
            total,
            runs,
            unjudged,
            own_findings,
            seed,
            faults,
            lengths,
            shard,
            names,
            liveness,
            expectation,
        }
    }

    /// True if the scenario expects or allows this violation.
    pub fn is_expected(&self, found: &Found) -> bool {
        let finding = judge_violation(&self.expectation, found.invariant, &found.violation);
        finding.weight != Weight::Fails
    }

    /// The sentence about the setting or the known limit that has caused a violation.
    pub fn cause(&self, found: &Found) -> Option<String> {
        let of_limit = || self.expectation.cause(found.invariant, found.violation.exemption);
        found.setting.clone().or_else(of_limit)
    }

    /// The expectations that the file's own run fails, one sentence each.
    pub fn unmet(&self) -> Vec<String> {
        let failing = self.own_findings.iter().filter(|it| it.weight < Weight::Undecided);
        failing.map(|finding| finding.why.clone()).collect()
    }

    /// The verdict. The added faults may prevent whatever a scenario expects besides invariants.
    pub fn judgment(&self) -> Judgment {
        let is_unexpected = |found| !self.is_expected(found);
        let is_whole = self.shard.1 == 1 && self.open().is_empty();
        let lacks_violation = !self.not_violated().is_empty();
        if self.total.panic.is_some()
            || !self.unmet().is_empty()
            || self.total.found.iter().any(is_unexpected)
            || (lacks_violation && is_whole)
        {
            Judgment::NotMet
        } else if self.open().is_empty() && !lacks_violation {
            Judgment::Met
        } else {
            Judgment::Undecided
        }
    }

    /// What keeps the search from a statement on all its runs.
    pub fn open(&self) -> Vec<String> {
        let undecided = self.own_findings.iter().filter(|it| it.weight == Weight::Undecided);
        let mut open: Vec<String> = undecided.map(|finding| finding.why.clone()).collect();
        if self.total.is_cut_short {
            open.push("the time limit was reached".to_owned());
        }
        if self.total.undecided > 0 {
            let runs = runs(self.total.undecided);
            open.push(format!(
                "{runs} reached the limit of events or the budget of a check, or did not recover"
            ));
        }
        if self.total.runs == 0 && !self.total.is_cut_short {
            open.push("this part has no run; use fewer parts".to_owned());
        } else if self.total.judged == 0 {
            open.push("no run has checked an invariant".to_owned());
        } else if !self.not_held().is_empty() {
            open.push(format!("`expect.holds` requires {}", quoted(&self.not_held())));
        }
        open
    }

    /// The invariants of `expect.holds` that no run has checked.
    fn not_held(&self) -> Vec<&str> {
        let required = self.expectation.holds().iter().map(String::as_str);
        required.filter(|name| self.unjudged.contains(name)).collect()
    }

    /// The invariants of `expect.violates` that no run has violated.
    fn not_violated(&self) -> Vec<&str> {
        let required = self.expectation.violates().iter().map(String::as_str);
        required.filter(|name| self.total.found.iter().all(|one| one.invariant != *name)).collect()
    }

    /// What the runs have not shown, as clauses.
    fn reservations(&self) -> Vec<String> {
        let mut clauses = Vec::new();
        if !self.not_held().is_empty() {
            clauses.push(format!("none has checked {}", quoted(&self.not_held())));
        }
        if !self.not_violated().is_empty() {
            let names = quoted(&self.not_violated());
            clauses.push(format!("none has the expected violation of {names}"));
        }
        if !self.unmet().is_empty() {
            clauses.push("the file's own run is not as expected".to_owned());
        }
        let suspensions = self.liveness.iter().filter_map(|name| self.total.suspended.get(name));
        if let Some(most) = suspensions.max().filter(|most| **most > self.total.runs / 2) {
            clauses.push(format!("liveness was not checked in {}", grouped(*most)));
        }
        clauses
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
        let reservations = self.reservations();
        let but = if reservations.is_empty() { "" } else { ", but " };
        format!("{result} {word} {covered}{but}{}", reservations.join(", and "))
    }

    /// What the statement rests on, by heading.
    pub fn notes(&self) -> Vec<(&'static str, String)> {
        let down = self.lengths.down.exact();
        let hold = self.lengths.hold.exact();
        let round_trip = self.lengths.round_trip.exact();
        let power = format!(
            "a server loses power before or after any effect of any step, and returns after \
             {down} or only if the scenario restarts it; after its start or a step with effects, \
             also at once or after half of the remaining time"
        );
        let kills = format!(
            "the process of a server is killed for {down} after any effect, if there are \
             connections or unsynced writes; a client crashes between two effects of a step, \
             or after only one of its messages"
        );
        let messages =
            format!("any message is held back for {hold}, or lost (a connection sends it again)");
        let order = format!(
            "a message or a timer is overtaken by the next one within {round_trip}, but not by one \
             of its connection, nor a timer by a timer; a timer that is set with a range expires \
             before any message that it could precede"
        );
        let seed = self.seed;
        let fixed = format!(
            "all other delays, timeouts and random numbers, and the scenario's own steps and \
             faults, are those of seed {seed}; no partition, pause, duplicate or command is added"
        );
        let skipped = format!("{} that repeat the run of another", grouped(self.total.skipped));
        let mut notes = vec![
            ("faults", power),
            ("", kills),
            ("", messages),
            ("order", order),
            ("not varied", fixed),
            ("skipped", skipped),
        ];
        if !self.unjudged.is_empty() {
            notes.push(("not checked", self.unjudged.join(", ")));
        }
        let suspended = self.total.suspended.iter();
        let suspended: Vec<String> =
            suspended.map(|(name, number)| format!("{name} in {}", runs(*number))).collect();
        if !suspended.is_empty() {
            let why = "the faults exceed what they tolerate";
            notes.push(("no guarantee", format!("{}: {why}", suspended.join(", "))));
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
