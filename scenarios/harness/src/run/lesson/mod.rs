//! The decisive events of a lesson: checked against a protocol, and found in its runs.
//!
//! They are matched against the finished trace, and reach `reports` as meanings of those events.

mod check;
mod find;
mod layout;
mod questions;
mod values;

use std::collections::BTreeMap;

use reports::figure_options::{FigureOptions, Script};
use sim_engine::{Instant, Meaning, NodeId, Trace, UsualStory};

use crate::file::QuestionFile;
pub(crate) use check::check;

/// What the figure of one system shows.
#[derive(Debug, Default)]
pub(crate) struct Lesson {
    entries: Vec<Entry>,
    /// The template of its last sentence.
    result: Option<String>,
    /// Each with its position in the file.
    questions: Vec<(usize, QuestionFile)>,
    /// False if it only edits the default figure.
    pub(super) chooses_events: bool,
    /// True if its events are drawn as those of a changed lesson.
    is_wordless: bool,
    /// What applies to any run: lanes, omissions, the columns of tables, the window, the captions
    /// and the outage.
    options: FigureOptions,
}

/// An entry of `figure.shows`.
#[derive(Debug)]
struct Entry {
    /// Its position in the file.
    index: usize,
    wanted: Wanted,
    /// The nodes of the event, or the senders of a message; all if `None`.
    nodes: Option<Vec<NodeId>>,
    receivers: Option<Vec<NodeId>>,
    details: BTreeMap<String, String>,
    /// The begin of the label of a message.
    begins: String,
    not_before: Instant,
    skip: usize,
    count: usize,
    say: Option<String>,
    label: Option<String>,
    measure: Option<Measure>,
    table: Option<String>,
}

/// A bracket from the event of an earlier entry.
#[derive(Debug)]
struct Measure {
    text: String,
    /// The position of that entry in the file; the previous one of this system if `None`.
    since: Option<usize>,
}

/// A kind of event, with the name of its fact, state, timer or message.
#[derive(Debug)]
enum Wanted {
    Fact(String),
    Role(String),
    Timer(String),
    Sent(String),
    Delivered(String),
    Lost(String),
    Reply,
    /// A step with a caption. `None` if a change of the scenario has removed it.
    Step(Option<CaptionedStep>),
    /// No event, only the time of a table.
    Moment,
}

/// A step of the scenario that has a `say`.
#[derive(Debug)]
struct CaptionedStep {
    /// Its position among the steps of the system.
    position: usize,
    template: String,
}

/// How a run relates to the one that the texts of its file describe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Premise {
    /// True for that very run: the seed of the file, without a change.
    pub(super) is_own: bool,
    /// True if the run meets the expectation.
    pub(super) is_met: bool,
}

/// Adds a meaning to the event with this index.
fn add(trace: &mut Trace, index: usize, meaning: Meaning) {
    let Some(event) = trace.events.get(index) else { return };
    let mut meanings = trace.meanings(event).to_vec();
    meanings.push(meaning);
    trace.declare(index, meanings);
}

impl Lesson {
    /// Marks what the figure shows in a trace, and returns its options. The layout applies to any
    /// run. The words apply to the file's own run, and those of `shows` also to another one that has
    /// all its events.
    pub(super) fn declare(&self, trace: &mut Trace, premise: Premise) -> FigureOptions {
        let mut options = self.options.clone();
        if !premise.is_own {
            for caption in &mut options.captions {
                caption.say = None;
                caption.label = None;
            }
        }

        let found = find::all(&self.entries, trace);
        let is_whole = found.missing.is_empty();
        if self.is_wordless || !(premise.is_own || (premise.is_met && is_whole)) {
            for at in find::occurring(&self.entries, trace).tables {
                add(
                    trace,
                    0,
                    Meaning::Table { at, title: reports::figure::PLAIN_TABLE.to_owned() },
                );
            }
            return options;
        }

        // The conclusion and the questions are about the whole lesson.
        let mut of_whole = Vec::new();
        if is_whole && premise.is_met {
            options.result =
                self.result.as_ref().and_then(|template| found.result(template, trace));
            of_whole.extend(
                self.questions.iter().filter_map(|(_, it)| questions::ask(it, &found, trace)),
            );
        }
        for (index, meaning) in found.marked.into_iter().chain(of_whole) {
            add(trace, index, meaning);
        }
        options
    }

    /// Describes the run of a script. Its figure keeps the decisive events that occur, also if the
    /// lesson does not apply. The figure of an outage tells no incident.
    pub(super) fn script(
        &self,
        stories: &'static [UsualStory],
        expected_facts: &[String],
        trace: &Trace,
        premise: Premise,
    ) -> Option<Script> {
        if self.options.outage.is_some() {
            return None;
        }

        // The title of a file that fails by itself names an incident, and claims no lesson.
        let has_figure =
            !self.entries.is_empty() && (premise.is_met || !premise.is_own || self.is_wordless);
        let chosen =
            if has_figure { find::occurring(&self.entries, trace).events } else { Vec::new() };
        Some(Script { stories, has_figure, chosen, expected_facts: expected_facts.to_vec() })
    }

    /// The positions of the questions for which a trace with all entries has no answer.
    pub(super) fn unanswered(&self, trace: &Trace) -> Vec<usize> {
        let found = find::all(&self.entries, trace);
        let mut positions = Vec::new();
        for (position, question) in &self.questions {
            if questions::ask(question, &found, trace).is_none() {
                positions.push(*position);
            }
        }
        positions
    }

    /// The position of the first entry that a trace lacks.
    pub(super) fn missing(&self, trace: &Trace) -> Option<usize> {
        find::all(&self.entries, trace).missing.first().copied()
    }
}
