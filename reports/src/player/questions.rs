//! The questions that the player asks before it shows a decisive event.

use serde_json::{Value, json};
use sim_engine::{EventId, Meaning, Question};

use super::events::Events;
use crate::lang::translate;
use crate::report::Report;
use crate::sort::Sort;

/// The questions of a run in the order of time, each with the event that it precedes.
pub(super) fn of(report: &Report) -> Vec<(EventId, &Question)> {
    // Their words describe the nodes, the settings and the result that the scenario has.
    if !report.is_met() || !report.changes.is_empty() {
        return Vec::new();
    }
    let mut questions = Vec::new();
    for event in &report.trace.events {
        for meaning in report.trace.meanings(event) {
            if let Meaning::Asks(question) = meaning {
                questions.push((event.id, question.as_ref()));
            }
        }
    }
    questions
}

/// The texts of the questions of a run, in the current language.
pub fn asked(report: &Report) -> Vec<String> {
    of(report).into_iter().map(|(_, question)| translate(&question.ask).into_owned()).collect()
}

/// `RunData.questions` of `web/types.d.ts`.
pub(super) fn data(report: &Report, events: &Events) -> Vec<Value> {
    let mut all = Vec::new();
    for (record, question) in of(report) {
        let answer = translate(&question.answer);
        let mut choices: Vec<_> = question.wrong.iter().map(|choice| translate(choice)).collect();
        if !choices.is_empty() {
            choices.push(answer.clone());
            // The order must not tell the answer.
            choices.order();
        }
        all.push(json!({
            "event": events.at_or_before(record),
            "ask": translate(&question.ask),
            "answer": answer,
            "choices": choices,
            "because": question.because.as_deref().map(translate),
        }));
    }
    all
}
