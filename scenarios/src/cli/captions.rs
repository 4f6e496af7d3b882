//! The captions of a user's steps that a run could not fill in.

use std::fmt::Write;

use reports::Report;
use sim_engine::EventKind;

use crate::scenario::Scenario;

/// One note for each executed step whose `say` is missing in the story.
pub(super) fn left_out(scenario: &Scenario, report: &Report) -> String {
    let steps = scenario.file.steps.iter().enumerate();
    let own = steps.filter(|(_, step)| {
        step.only.as_ref().is_none_or(|systems| systems.contains(&report.system))
    });
    let own: Vec<_> = own.collect();
    let mut notes = String::new();
    for event in &report.trace.events {
        if let EventKind::Step { step, say: None, .. } = event.what
            && let Some((index, step)) = usize::try_from(step).ok().and_then(|step| own.get(step))
            && let (Some(say), None) = (&step.say, &step.repeat)
        {
            let _infallible = writeln!(
                notes,
                "note: `steps[{index}].say` is left out: a placeholder in \"{say}\" has no value \
                 at {}",
                event.at
            );
        }
    }
    notes
}
