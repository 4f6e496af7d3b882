//! Marks the events of a judged run that its captions and its figure need. No verdict changes here.

pub(super) mod captions;
pub(super) mod subjects;
pub(super) mod subtitle;

use reports::figure_options::FigureOptions;
use sim_engine::{Meaning, Trace, UsualStory};

use super::lesson::{Lesson, Premise};
use super::prepared::{Prepared, Run};

/// What a file says about the way in which its runs are told.
#[derive(Debug)]
pub(super) struct Narration {
    /// What the caption of each step is about.
    pub(super) subjects: Vec<Vec<Meaning>>,
    /// The decisive events.
    pub(super) figure: Lesson,
    /// The seed of the run that the texts of the file describe; `None` if the file was changed.
    pub(super) own_seed: Option<u64>,
    /// The usual stories of the protocol, if a run is drawn as the incident of its script.
    pub(super) stories: Option<&'static [UsualStory]>,
}

impl Narration {
    /// Adds to a trace what the caption of each step is about.
    pub(super) fn declare_subjects(&self, trace: &mut Trace) {
        subjects::declare(&self.subjects, trace);
    }

    /// Adds to a recorded run what the file says about its figure.
    pub(super) fn declare_figure(&self, prepared: &Prepared, seed: u64, run: &mut Run) {
        let premise = Premise { is_own: self.own_seed == Some(seed), is_met: run.is_met() };
        let has_panicked = run.outcome.failed_assertion().is_some();
        let trace = &mut run.trace;

        let mut script = None;
        if let Some(stories) = self.stories
            && !has_panicked
        {
            let expected_facts = &prepared.expectation.expect.reaches;
            script = self.figure.script(stories, expected_facts, trace, premise);
        }

        // A figure that chooses its events also says which messages matter.
        if !self.figure.chooses_events {
            prepared.runner.declare_filters(trace);
        }
        run.figure = FigureOptions { script, ..self.figure.declare(trace, premise) };
    }
}
