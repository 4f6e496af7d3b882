//! A failure is told as rows: its evidence, the way of its values, and its twin.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::internal::run::recorded;
use reports::figure::{Options, Preset, render, steps};
use reports::{Report, proof};
use scenarios::registry::shipped;
use scenarios::{Lang, Translations, prepare};
use sim_engine::{EventKind, Meaning};

use crate::support::selection::{is_protocol_selected, stride};

/// Twenty steps, and faults with their ends.
pub(crate) const ROWS_MAX: usize = 45;

fn failure(scenario: &str, system: &str, seed: u64, mutant: &str, invariant: &str) -> Report {
    let prepared = prepare(&shipped().load(scenario).unwrap(), system, Some(mutant)).unwrap();
    Report { subject: Some(invariant.to_owned()), ..recorded(&prepared, seed, String::new()) }
}

/// The texts of a figure, without its tags and line breaks.
fn texts(svg: &str) -> String {
    let lines = svg.lines().filter(|line| line.starts_with("<text"));
    let texts = lines.filter_map(|line| line.split(['>', '<']).nth(2));
    texts.collect::<Vec<_>>().join(" ")
}

/// What is wrong with the rows of a failure.
fn defects(report: &Report, invariant: &str) -> Vec<String> {
    let Some(drawn) = proof::drawn(report) else { return vec!["it has no rows".to_owned()] };
    let trace = &report.trace;
    let is_own = |what: &EventKind| match what {
        EventKind::Violated { invariant: own, .. } => *own == invariant,
        _ => false,
    };
    let violated = trace.events.iter().rfind(|event| is_own(&event.what)).unwrap();
    let mut defects = Vec::new();
    if drawn.events.len() > ROWS_MAX {
        defects.push(format!("it has {} rows", drawn.events.len()));
    }
    for id in drawn.events {
        match trace.events.iter().find(|event| event.id == id) {
            None => defects.push(format!("the event {id} is not in the trace")),
            Some(event) if event.at > violated.at => {
                defects.push(format!("the event {id} is late"));
            }
            Some(_) => {}
        }
    }
    let result = report.outcome.invariants.iter().find(|result| result.name == invariant).unwrap();
    let at = result.violation.as_ref().unwrap().at;
    defects
        .extend(drawn.causes.iter().filter(|cause| **cause > at).map(|_| "a cause is late".into()));
    let meanings = trace.meanings(violated).iter();
    let stated = meanings.filter(|meaning| matches!(meaning, Meaning::Evidence(_))).count();
    let figure = render(report, &Options::default());
    let sides = figure.svg.matches(r#"class="side""#).count();
    if sides != drawn.sides.len() || sides < stated.max(1) {
        defects.push(format!("{sides} of {stated} sides are drawn"));
    }
    defects
}

#[test]
fn sampled_the_stored_failure_of_each_mutant_has_rows() {
    let mut wrong = Vec::new();
    for line in include_str!("../../../mutant-seeds.txt").lines().step_by(stride(5)) {
        let [protocol, mutant, invariant, scenario, system, seed] =
            line.split(' ').collect::<Vec<_>>().try_into().unwrap();
        if is_protocol_selected(protocol) {
            let report = failure(scenario, system, seed.parse().unwrap(), mutant, invariant);
            wrong.extend(defects(&report, invariant).iter().map(|what| format!("{line}: {what}")));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

fn ignored_promise() -> Report {
    failure("paxos-hidden-choice", "paxos", 0, "ignore-accepted", "agreement")
}

#[test]
fn rows_have_both_values_the_first_effect_of_the_bug_and_the_twin() {
    let report = ignored_promise();
    let texts = texts(&render(&report, &Options::default()).svg);
    for part in [
        "completes a majority for (1, x)",
        "completes a majority for (2, y)",
        "promise 2 (1, x)",
        "The bug first acts here",
        "Without the bug: “agreement” holds",
    ] {
        assert!(texts.contains(part), "{part}: {texts}");
    }
}

#[test]
fn all_formats_have_the_same_rows_and_the_terminal_states_the_violation_once() {
    let report = ignored_promise();
    let rows = proof::rows(&report).unwrap();
    let terminal = reports::terminal(&report, false);
    assert!(terminal.contains(&rows) && rows.contains("The bug first acts here"), "{terminal}");
    let violation = report.outcome.invariants.iter().find_map(|it| it.violation.as_ref()).unwrap();
    assert_eq!(terminal.matches(&violation.why).count(), 1, "{terminal}");
    let events = proof::drawn(&report).unwrap().events;
    let story: Vec<_> = reports::Story::of(&report).steps.iter().map(|step| step.event).collect();
    assert_eq!(story[..story.len() - 1], events);
    let figure = render(&report, &Options::default()).svg;
    assert_eq!(figure.matches(r#"class="row""#).count(), events.len());
}

#[test]
fn only_the_messages_that_carry_a_value_depend_on_its_write() {
    let name = "quorum-new-old-inversion";
    let prepared = prepare(&shipped().load(name).unwrap(), "quorum", None).unwrap();
    let trace = recorded(&prepared, 0, String::new()).trace;
    let mut carriers = 0;
    for event in &trace.events {
        let EventKind::Sent { label, .. } = &event.what else { continue };
        let mut meanings = trace.meanings(event).iter();
        let depends =
            meanings.any(|meaning| matches!(meaning, Meaning::DependsOn { value: 2, .. }));
        assert_eq!(depends, label.contains("x=2"), "{label}");
        carriers += usize::from(depends);
    }
    assert!(carriers > 0);
}

#[test]
fn rows_have_all_presets_and_chinese() {
    let report = ignored_promise();
    let slide = render(&report, &Options::on(Preset::Slide));
    assert!(slide.svg.contains(r#"viewBox="0 0 1280 720""#) && slide.collisions.is_empty());
    let pages = steps(&report);
    let on_pages = pages.concat().matches(r#"class="row""#).count();
    assert_eq!(on_pages, proof::drawn(&report).unwrap().events.len());
    let full = Report { detail: reports::figure::Detail::Full, ..report.clone() };
    assert!(proof::drawn(&full).is_none());
    let chinese = Translations::load(Lang::Zh, &[]).unwrap();
    let _language = chinese.enter(Some(&shipped().load("paxos-hidden-choice").unwrap()));
    let texts = texts(&render(&report, &Options::default()).svg);
    assert!(texts.contains("缺陷首次在此生效") && texts.contains("矛盾之处"), "{texts}");
}

#[test]
fn a_twin_lacks_a_fault_and_never_a_recovery() {
    let scenario = shipped().load("rcl-async-failover-loses-writes@old-master-resumes").unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    let subject = Some("acknowledged-writes-survive".to_owned());
    let report = Report { subject, ..recorded(&prepared, scenario.seed(), String::new()) };
    let texts = texts(&render(&report, &Options::default()).svg);
    assert!(texts.contains("Without the fault at 1000 ms"), "{texts}");
}

#[test]
fn a_stuck_node_is_told_with_its_timers() {
    let report = failure("zab-chaos", "zab", 15, "no-call-back", "servers-rejoin");
    let rows = proof::rows(&report).unwrap();
    assert!(rows.contains("At the time limit") && rows.contains("The timers of"), "{rows}");
}
