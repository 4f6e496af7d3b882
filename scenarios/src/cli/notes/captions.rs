//! The captions of a user's steps that a run could not fill in, and the decisive events that it
//! lacks.

use std::collections::BTreeSet;
use std::fmt::Write;

use partitura::Scenario;
use partitura::internal::run::prepare;
use reports::Report;
use sim_engine::EventKind;

/// One note for each executed step whose `say` is missing in the story.
pub(in crate::cli) fn left_out(scenario: &Scenario, report: &Report) -> String {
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
    notes + &missing_event(scenario, report).unwrap_or_default() + &unknown_columns(report)
}

/// A note for each of `figure.columns` that no node has. Only a run shows these names.
fn unknown_columns(report: &Report) -> String {
    let trace = &report.trace;
    let mut notes = String::new();
    for columns in [&report.figure.columns, &report.figure.tags] {
        if columns.is_empty() {
            continue;
        }
        let rows = trace.events.iter().flat_map(|event| match &event.what {
            EventKind::Viewed(view) => &view.rows[..],
            _ => &[],
        });
        let known: BTreeSet<&str> = rows.map(|row| row.name).collect();
        let names = known.iter().copied().collect::<Vec<_>>().join(", ");
        for column in columns.iter().filter(|column| !known.contains(column.as_str())) {
            let _infallible = writeln!(
                notes,
                "note: no node of {} has the value `{column}` of `figure.columns`; \
                 they have: {names}",
                report.system
            );
        }
    }
    notes
}

/// A note if the run lacks a decisive event, or else one for each question without an answer.
fn missing_event(scenario: &Scenario, report: &Report) -> Option<String> {
    if !report.is_met() && report.outcome.seed != scenario.seed() {
        return None;
    }
    let prepared = prepare(scenario, &report.system, None).ok()?;
    if let Some(index) = prepared.missing_decisive_event(&report.trace) {
        return Some(format!(
            "note: an entry is left out for {}: after the earlier entries, no event fits \
             `figure.shows[{index}]` and fills its placeholders\n",
            report.system
        ));
    }
    let mut notes = String::new();
    for index in prepared.unanswered_questions(&report.trace) {
        let _infallible = writeln!(
            notes,
            "note: `figure.questions[{index}]` is left out: a placeholder has no value, or the \
             answer is neither a whole number nor different from a choice in `wrong`"
        );
    }
    Some(notes)
}
