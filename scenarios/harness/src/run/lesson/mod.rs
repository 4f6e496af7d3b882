//! The decisive events of a lesson: checked against a protocol, and found in its runs.
//!
//! They are matched against the finished trace, and reach `reports` as meanings.

mod check;
mod find;
mod questions;
mod values;

use std::collections::BTreeMap;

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
    /// What it omits, and the columns of its tables.
    options: Vec<Meaning>,
    /// Selects the figure of an outage, which is no lesson.
    outage: Option<Meaning>,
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

impl Lesson {
    /// Marks the decisive events of a trace, unless one of them is missing.
    pub(super) fn declare(&self, trace: &mut Trace) {
        let Ok(found) = find::all(&self.entries, trace) else { return };
        if found.marked.is_empty() {
            return;
        }
        let result = self.result.as_ref().and_then(|template| found.result(template, trace));
        let options = self.options.iter().cloned().chain(result.map(Meaning::Concludes));
        let asked = self.questions.iter().filter_map(|(_, it)| questions::ask(it, &found, trace));
        let asked: Vec<(usize, Meaning)> = asked.collect();
        let marked = found.marked.into_iter().chain(asked);
        for (index, meaning) in marked.chain(options.map(|option| (0, option))) {
            let mut meanings = trace.meanings(&trace.events[index]).to_vec();
            meanings.push(meaning);
            trace.declare(index, meanings);
        }
    }

    /// Marks the run of a script. Its figure keeps the decisive events that occur, also if the
    /// lesson does not apply.
    pub(super) fn declare_script(&self, stories: &'static [UsualStory], trace: &mut Trace) {
        let Some(first) = trace.events.first().filter(|_| self.outage.is_none()) else { return };
        let chosen = (!self.entries.is_empty()).then(|| find::occurring(&self.entries, trace));
        let mut meanings = trace.meanings(first).to_vec();
        meanings.push(Meaning::Script { stories, chosen });
        trace.declare(0, meanings);
    }

    /// Selects the figure of an outage. It needs no particular events, so any run can have it.
    pub(super) fn declare_outage(&self, trace: &mut Trace) {
        let (Some(outage), Some(first)) = (&self.outage, trace.events.first()) else { return };
        let mut meanings = trace.meanings(first).to_vec();
        meanings.push(outage.clone());
        trace.declare(0, meanings);
    }

    /// The positions of the questions for which a trace with all entries has no answer.
    pub(super) fn unanswered(&self, trace: &Trace) -> Vec<usize> {
        let Ok(found) = find::all(&self.entries, trace) else { return Vec::new() };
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
        find::all(&self.entries, trace).err()
    }
}
