//! Rewords all texts of a recorded run: names, labels, captions, rows and faults.
//!
//! Each word is written backwards. That keeps its width, so the same labels have room in a figure.
//! Captions also become longer. Numbers, placeholders and the names of nodes stay.

use std::collections::{BTreeMap, BTreeSet};

use reports::figure_options::FigureOptions;
use reports::{Report, violation_sentence};
use sim_engine::{
    Caption, EventKind, FactView, FaultView, Meaning, NodeList, NodeView, Row, UsualStory,
};

/// Appended to each caption.
const FILLER: &str = "This sentence says nothing, but it makes the caption a good deal longer.";

/// The same run in other words.
pub(crate) fn reworded(report: &Report) -> Report {
    let operations = report.trace.events.iter().filter_map(|event| match &event.what {
        EventKind::Invoked { operation, .. } => Some(operation.to_string()),
        _ => None,
    });
    let operations = operations.collect();
    let mut words =
        Words { nodes: &report.trace.node_list, operations, constants: BTreeMap::new() };
    let mut other = report.clone();
    for (index, event) in report.trace.events.iter().enumerate() {
        words.event(&mut other.trace.events[index].what);
        let meanings = report.trace.meanings(event).iter().map(|meaning| words.meaning(meaning));
        other.trace.declare(index, meanings.collect());
    }
    for info in &mut other.invariants {
        words.rename(&mut info.name);
        words.rename(&mut info.short);
    }
    words.figure(&mut other.figure);
    other.findings.iter_mut().for_each(|finding| words.rewrite(&mut finding.why));
    for result in &mut other.outcome.invariants {
        let old_name = result.name;
        words.rename(&mut result.name);

        // The findings on an invariant follow its new name.
        for finding in other.findings.iter_mut().filter(|finding| finding.name == old_name) {
            result.name.clone_into(&mut finding.name);
            if let Some(violation) = &result.violation {
                finding.why = violation_sentence(result.name, violation);
            }
        }
    }
    let counts = report.outcome.measurements.counts.iter();
    other.outcome.measurements.counts =
        counts.map(|(name, count)| (words.constant(name), *count)).collect();
    other
}

struct Words<'r> {
    nodes: &'r NodeList<()>,
    /// Their words are those of the engine, and stay. So does a label that repeats one.
    operations: BTreeSet<String>,
    /// Each constant is leaked once.
    constants: BTreeMap<String, &'static str>,
}

impl Words<'_> {
    fn backwards(&self, text: &str) -> String {
        let is_letter = |c: &char| c.is_alphanumeric() || "-_{}".contains(*c);
        let letters: Vec<char> = text.chars().collect();
        let reword = |letters: &[char]| {
            let word = String::from_iter(letters);
            let stays = word.contains(|c: char| c == '{' || c.is_ascii_digit())
                || self.nodes.find(&word).is_some();
            if stays { word } else { letters.iter().rev().collect() }
        };
        letters.chunk_by(|a, b| is_letter(a) && is_letter(b)).map(reword).collect()
    }

    fn constant(&mut self, text: &str) -> &'static str {
        let reworded = self.backwards(text);
        self.constants.entry(text.to_owned()).or_insert_with(|| reworded.leak())
    }

    fn rename(&mut self, name: &mut &'static str) {
        *name = self.constant(name);
    }

    fn rewrite(&self, text: &mut String) {
        *text = self.backwards(text);
    }

    fn event(&mut self, what: &mut EventKind) {
        match what {
            EventKind::Sent { kind, label, .. } => {
                self.rename(kind);
                if !self.operations.contains(label) {
                    self.rewrite(label);
                }
            }
            EventKind::TimerSet { timer, .. } | EventKind::TimerFired { timer, .. } => {
                self.rename(timer);
            }
            EventKind::Written { label, .. } => self.rewrite(label),
            EventKind::Fact(fact) => self.fact(fact),
            EventKind::StateChanged(standing) => self.rename(&mut standing.role),
            EventKind::Viewed(view) => self.view(view),
            EventKind::FaultBegan(fault) | EventKind::FaultEnded { fault, .. } => {
                if let FaultView::Network { words } | FaultView::Node { words, .. } = fault {
                    self.rewrite(words);
                }
            }
            EventKind::Step { say: Some(say), .. } => {
                *say = format!("{} {FILLER}", self.backwards(say));
            }
            EventKind::Violated { invariant, why, .. } => {
                self.rename(invariant);
                self.rewrite(why);
            }
            _ => {}
        }
    }

    fn fact(&mut self, fact: &mut FactView) {
        self.rename(&mut fact.name);
        fact.details.iter_mut().for_each(|(name, _)| self.rename(name));
        if let Some(Caption { template, .. }) = &mut fact.caption {
            *template = self.constant(&format!("{template} {FILLER}"));
        }
    }

    fn view(&mut self, view: &mut NodeView) {
        view.cells.iter_mut().for_each(|cell| self.rewrite(&mut cell.value));
        view.rows.iter_mut().for_each(|row| self.row(row));
    }

    fn story(&mut self, mut story: UsualStory) -> UsualStory {
        let mut events = story.events.to_vec();
        for event in &mut events {
            self.rename(&mut event.fact);
            for names in [&mut event.after, &mut event.sends] {
                *names = names.iter().map(|name| self.constant(name)).collect::<Vec<_>>().leak();
            }
        }
        story.events = events.leak();
        story
    }

    fn row(&mut self, row: &mut Row) {
        self.rename(&mut row.name);
        self.rewrite(&mut row.value);
    }

    /// An option that refers to a name follows the new name.
    fn figure(&mut self, figure: &mut FigureOptions) {
        let messages = figure.omits.iter_mut().filter(|it| it.starts_with(char::is_uppercase));
        for name in messages.chain(&mut figure.columns).chain(&mut figure.tags) {
            self.rewrite(name);
        }

        if let Some(script) = &mut figure.script {
            script.stories = Vec::leak(script.stories.iter().map(|it| self.story(*it)).collect());
            script.expected_facts.iter_mut().for_each(|fact| self.rewrite(fact));
        }
    }

    /// A meaning that refers to a name follows the new name.
    fn meaning(&mut self, meaning: &Meaning) -> Meaning {
        let mut meaning = meaning.clone();
        match &mut meaning {
            Meaning::AboutMessages(name) | Meaning::AboutFacts(name) => self.rewrite(name),
            Meaning::Decisive { caption: Some(caption) } => {
                *caption = format!("{} {FILLER}", self.backwards(caption));
            }
            Meaning::Carries { entry } => self.rewrite(entry),
            Meaning::Slots { row, .. } => self.row(row),
            Meaning::ShownAs(label) | Meaning::NeededFor(label) => self.rename(label),
            Meaning::Fault { begins, ends } => {
                ends.iter_mut()
                    .chain([begins])
                    .for_each(|clause| self.rename(&mut clause.template));
            }
            _ => {}
        }
        meaning
    }
}
