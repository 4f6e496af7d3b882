//! The reasons why a sweep has not passed, and their sentences.

use super::gaps::{Gap, Wording};
use super::summary::{InvariantTally, SweepSummary, Violated, Whole};
use super::text::count;
use crate::words::spoken;

/// Why an invariant can be undecided. A summary of 0.1.6 or earlier does not say which it was.
pub const WHY_UNDECIDED: &str =
    "the check used up its budget, or a program's run had a lag or too few successful requests";

/// A reason why a sweep has failed or is undecided. Its summary has the counts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unmet {
    /// The simulator has panicked.
    Panicked,
    /// A seed has exceeded its time limit.
    TimedOut,
    /// The scenario doesn't accept a violation of this invariant, or of this field of `expect`.
    Violated(String),
    /// A node has emitted this fact of `expect.never`.
    ForbiddenFact(String),
    /// A run beside the sweep has not passed.
    SingleRun {
        /// The finding of that run.
        why: String,
        /// The command that repeats it.
        command: String,
    },
    /// The shard with these seeds has left no summary.
    MissingSeeds(Whole),
    /// The sweep has ended before its last seed.
    CutOff {
        /// True for Ctrl-C, and false for the time limit.
        is_interrupted: bool,
        /// The number of seeds that should have been run.
        planned: u64,
    },
    /// No seed has shown something.
    Gap(Gap),
    /// This invariant is undecided in some seeds.
    Undecided(String),
    /// Some seeds have not recovered, and have no verdict.
    Unrecovered,
    /// The random faults of the file can't occur.
    NoFaults,
    /// Some seeds have stopped at the limit of events.
    Limited,
    /// A sentence that is only shown: advice, or an entry of a summary that was read from a file.
    Text(String),
}

impl Unmet {
    /// The invariant that it is about, if there is one.
    pub(super) fn invariant(&self) -> Option<&str> {
        match self {
            Self::Violated(name)
            | Self::Undecided(name)
            | Self::Gap(Gap::NotViolated(name) | Gap::NotExercised(name) | Gap::Suspended(name)) => {
                Some(name)
            }
            _ => None,
        }
    }
}

impl SweepSummary {
    /// The sentences of `unmet`.
    pub fn unmet_sentences(&self) -> Vec<String> {
        self.unmet.iter().map(|unmet| self.sentence(unmet)).collect()
    }

    /// The same as people read them.
    pub fn plain_unmet(&self) -> Vec<String> {
        self.unmet.iter().map(|unmet| self.plain_sentence(unmet)).collect()
    }

    pub(super) fn plain_sentence(&self, unmet: &Unmet) -> String {
        match unmet {
            Unmet::Gap(gap) => spoken(&gap.sentence(Wording::Plain)),
            other => spoken(&self.sentence(other)),
        }
    }

    pub(super) fn sentence(&self, unmet: &Unmet) -> String {
        self.try_sentence(unmet).expect("a summary has the counts for each entry of `unmet`")
    }

    fn try_sentence(&self, unmet: &Unmet) -> Option<String> {
        let run = count(self.seeds.run, "seed");
        Some(match unmet {
            Unmet::Panicked => {
                let panic = self.panicked.as_ref()?;
                let (n, seed) = (panic.seeds, panic.first_seed);
                format!("{n} of {run} panicked because of a bug in Partitura, first seed {seed}")
            }
            Unmet::TimedOut => {
                let timeout = self.timed_out.as_ref()?;
                format!("seed {} {}", timeout.first_seed, timeout.message)
            }
            Unmet::Violated(name) => self.violation_sentence(self.failing(name)?),
            Unmet::ForbiddenFact(fact) => format!("a node emitted `{fact}`"),
            Unmet::MissingSeeds(Whole { from, to }) => {
                format!("seeds {from}..{to} are missing: run their shard again")
            }
            Unmet::CutOff { is_interrupted, planned } => {
                let cause = if *is_interrupted {
                    "the sweep was interrupted"
                } else {
                    "the time limit was reached"
                };
                format!("{cause} after {} of {}", self.seeds.run, count(*planned, "seed"))
            }
            Unmet::Gap(gap) => gap.to_string(),
            Unmet::Undecided(name) => self.undecided_sentence(self.tally(name)?),
            Unmet::Unrecovered => self.unrecovered_seeds()?,
            Unmet::NoFaults => self.why_no_faults.clone()?,
            Unmet::Limited => {
                let n = self.limited;
                format!("{n} of {run} stopped at the limit of events")
            }
            Unmet::SingleRun { why: sentence, .. } | Unmet::Text(sentence) => sentence.clone(),
        })
    }

    /// The violation of an invariant, or of a field of `expect`, that the scenario doesn't accept.
    pub(super) fn failing(&self, name: &str) -> Option<&Violated> {
        self.violated.iter().find(|violated| violated.invariant == name && !violated.expected)
    }

    pub(super) fn violation_sentence(&self, violation: &Violated) -> String {
        let Violated { invariant, seeds, first_seed, .. } = violation;
        let run = count(self.seeds.run, "seed");
        let sentence =
            format!("`{invariant}` was violated in {seeds} of {run}, first in seed {first_seed}");

        // The name of a field of `expect` doesn't say which of its entries is meant.
        if violation.is_invariant() { sentence } else { format!("{sentence}: {}", violation.why()) }
    }

    fn undecided_sentence(&self, tally: &InvariantTally) -> String {
        let InvariantTally { name, undecided, .. } = tally;
        let run = count(self.seeds.run, "seed");
        let share = format!("`{name}` is undecided in {undecided} of {run}");
        match self.first_undecided.get(name) {
            Some(first) => format!("{share}; {}", first.sentence()),
            None => format!("{share}: {WHY_UNDECIDED}"),
        }
    }

    /// The commands that repeat the runs which have missed an expectation other than an invariant.
    pub(super) fn commands_of_other_failures(&self) -> Vec<String> {
        let deviations = self.violated.iter().filter(|it| !it.expected && !it.is_invariant());
        let single_runs = self.single_runs().map(|run| &run.command);
        single_runs.chain(deviations.map(|deviation| &deviation.command)).cloned().collect()
    }

    /// The settings and known limits that have caused its failures, each once.
    pub fn causes(&self) -> Vec<String> {
        let mut causes: Vec<String> = Vec::new();
        for cause in self.violated.iter().filter(|it| !it.expected).flat_map(|it| &it.cause) {
            if causes.iter().all(|known| known != cause.sentence()) {
                causes.push(cause.sentence().to_owned());
            }
        }
        causes
    }
}
