//! The figures of all scenarios are complete and free of overlaps.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use reports::figure::{Detail, Figure, Options, Preset, render};
use reports::{Contrast, Report, terminal};
use scenarios::registry::shipped;
use scenarios::{Prepared, prepare, run};
use sim_engine::{CauseGraph, Chain, DropCause, EventId, EventKind, Meaning, Recording, Trace};

use crate::support::folder::Folder;
use crate::support::selection::systems;
use crate::systems::every_run::Drawn;

fn report(prepared: &Prepared, seed: u64) -> Report {
    report_of(prepared, run(prepared, seed, Recording::Everything))
}

pub(crate) fn report_of(prepared: &Prepared, run: scenarios::Run) -> Report {
    let command = format!("partitura {} --seed {}", prepared.scenario, run.outcome.seed);
    scenarios::report(prepared, run, command)
}

/// The figure and the text of a run are complete, readable and reproducible.
pub(crate) fn check_figure(drawn: &Drawn) {
    let Drawn { scenario, report, figure, .. } = drawn;
    let name = scenario.label();
    // Variants are drawn by the same code.
    if scenario.variant.is_none() {
        assert_eq!(*figure, render(report, &Options::default()));
    }
    let Figure { svg, labels_omitted, collisions } = figure;
    assert!(labels_omitted.is_empty(), "omitted {labels_omitted:?}");
    assert!(collisions.is_empty(), "{collisions:#?}");
    assert!(svg.len() < 1_000_000, "{} bytes", svg.len());
    check_well_formed(&name, svg);
    let text = terminal(report, false);
    let columns = text.lines().map(|line| line.chars().count()).max().unwrap_or(0);
    let lines = text.lines().count();
    // The rows of a failure have several lines each. `proofs.rs` checks them.
    let has_rows = svg.contains(r#"class="rows""#);
    let lines_max = if has_rows { 200 } else { 90 };
    assert!(columns <= 100 && lines <= lines_max, "{lines} lines of {columns} columns");
    check_statements(&name, report, svg);
    if !has_rows {
        check_captions(&name, report, &text, svg);
        check_chains(&name, report, svg);
    }
}

/// Checks that the terminal and the figure contain all captions.
fn check_captions(name: &str, report: &Report, text: &str, svg: &str) {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for step in reports::Story::of(report).steps {
        assert!(text.contains(&step.sentence), "{name}: {}", step.sentence);
        let sentence = step.sentence.replace('&', "&amp;").replace('<', "&lt;");
        let sentence = sentence.replace('>', "&gt;").replace('"', "&quot;");
        assert!(svg.contains(&sentence), "{name}: {sentence}");
    }
}

/// Checks that a table reports a loss only if an invariant does, and that no violation is told by
/// the words of its rule.
fn check_statements(name: &str, report: &Report, svg: &str) {
    let mut violated = report.outcome.invariants.iter().filter(|result| result.violation.is_some());
    assert!(violated.next().is_some() || !svg.contains("was committed and is"), "{name}");
    for invariant in &report.invariants {
        assert!(!svg.contains(&format!("iolated: {}", invariant.short)), "{name}");
    }
}

/// True if steps of the scenario caused all events directly.
fn done_by_steps(trace: &Trace, witness: &[EventId]) -> bool {
    let event = |id: EventId| trace.events.iter().find(|event| event.id == id);
    let by_step = |id: &EventId| {
        let cause = event(*id).and_then(|event| event.cause).and_then(event);
        cause.is_some_and(|cause| matches!(cause.what, EventKind::Step { .. }))
    };
    witness.iter().all(by_step)
}

/// Checks that each violation has a short chain of causes.
fn check_chains(name: &str, report: &Report, svg: &str) {
    let violated = report.trace.events.iter().filter_map(|event| {
        let EventKind::Violated { invariant, why, witness } = &event.what else { return None };
        Some((event, *invariant, why, witness))
    });
    let graph = LazyCell::new(|| CauseGraph::of(&report.trace));
    // The figure contains the chain of the first violation.
    let mut has_links = None;
    for (event, invariant, why, witness) in violated {
        let chain = Chain::of(&report.trace, &graph, event.id);
        // An admin command may be the direct cause of the witness.
        let least = usize::from(!done_by_steps(&report.trace, witness));
        assert!((least..=12).contains(&chain.links.len()), "{name}: {invariant} {chain:?}");
        // Without a witness, the chain begins at the violation itself.
        assert!(witness.is_empty() || &chain.witness == witness, "{name}: {invariant}");
        has_links.get_or_insert(!chain.links.is_empty());
        let lines = reports::why(&report.trace, invariant);
        assert!((1..=crate::figures::proofs::ROWS_MAX).contains(&lines.len()), "{name}: {lines:?}");
        assert!(lines.last().is_some_and(|last| last.ends_with(why.as_str())), "{lines:?}");
    }
    let is_omitted = report.figure.omits.iter().any(|part| part == "causes");
    let is_drawn = has_links.unwrap_or(false) && !is_omitted;
    // The faults that a violation needs have the same highlight, and cannot be omitted.
    let mut meanings = report.trace.events.iter().flat_map(|event| report.trace.meanings(event));
    let needs_faults = meanings.any(|meaning| matches!(meaning, Meaning::NeededFor(_)));
    if is_drawn || !needs_faults {
        assert_eq!(svg.contains("id=\"fig-chain\""), is_drawn, "{name}");
    }
}

/// All presets of a run are complete, and have their size.
pub(crate) fn check_presets(drawn: &Drawn) {
    // Variants have the same layout.
    if drawn.scenario.variant.is_some() {
        return;
    }
    let sizes = [(Preset::Readme, 900), (Preset::Slide, 1_280), (Preset::Poster, 1_680)];
    let mut report = drawn.report.clone();
    for (preset, width) in sizes {
        if preset == Preset::Poster {
            let other = Box::new(report.clone());
            let change = reports::Change::default();
            report.contrast = Some(Contrast { report: other, comes_first: false, change });
        }
        let Figure { svg, labels_omitted, collisions } = render(&report, &Options::on(preset));
        assert!(labels_omitted.is_empty(), "{preset:?}: omitted {labels_omitted:?}");
        assert!(collisions.is_empty(), "{preset:?}: {collisions:?}");
        assert!(svg.contains(&format!(" width=\"{width}\"")), "{preset:?}");
        let is_slide = svg.contains(" width=\"1280\" height=\"720\"");
        assert_eq!(is_slide, preset == Preset::Slide);
        check_well_formed(&drawn.scenario.label(), &svg);
    }
}

/// The number of lost messages that a figure shows or counts as hidden.
fn losses(svg: &str) -> usize {
    let shown = svg.lines().filter(|line| line.contains("data-state=\"dropped\""));
    let receivers = shown.map(|line| {
        let to = line.split("data-to=\"").nth(1).and_then(|rest| rest.split('"').next());
        to.map_or(0, |to| to.split(' ').count())
    });
    let hidden = svg.split("data-lost-hidden=\"").nth(1).and_then(|rest| rest.split('"').next());
    receivers.sum::<usize>() + hidden.and_then(|n| n.parse::<usize>().ok()).unwrap_or(usize::MAX)
}

#[test]
fn lost_messages_are_drawn_or_counted() {
    let scenario = shipped().load("raft-chaos").unwrap();
    let sets =
        ["duration=1500ms", "workload.0.until=1300ms", "chaos.until=1s", "chaos.within=400ms"]
            .map(str::to_owned);
    let scenario = scenario.with_sets(&sets).unwrap();
    let prepared = prepare(&scenario, "raft", None).unwrap();
    let seeds = 200;
    let mut lost = 0;
    for seed in 0..seeds {
        let report = report(&prepared, seed);
        let dropped = report.trace.events.iter();
        let dropped =
            dropped.filter(|event| matches!(event.what, EventKind::Dropped { .. })).count();
        assert_eq!(losses(&render(&report, &Options::default()).svg), dropped, "seed {seed}");
        lost += dropped;
    }
    assert!(u64::try_from(lost).unwrap() > 5 * seeds, "{lost}");
}

/// The run of a scenario whose figure chooses by itself, like that of a user's own file.
pub(crate) fn without_lesson(name: &str) -> Report {
    let changed = shipped().load(name).and_then(|scenario| scenario.with_sets(&["figure=null"]));
    let scenario = changed.unwrap_or_else(|problem| panic!("{problem}"));
    report(&systems(&scenario)[0], scenario.seed())
}

/// The figure of a scenario with one system.
fn svg_of(name: &str, detail: Detail) -> String {
    let scenario = shipped().load(name).unwrap_or_else(|problem| panic!("{problem}"));
    let report = report(&systems(&scenario)[0], scenario.seed());
    render(&Report { detail, ..report }, &Options::default()).svg
}

#[test]
fn a_long_run_has_a_lens_waits_and_streams() {
    let report = without_lesson("sen-partition-split-brain");
    let svg = render(&report, &Options::default()).svg;
    let full = render(&Report { detail: Detail::Full, ..report }, &Options::default()).svg;
    assert!(full.contains(", enlarged ") && !svg.contains(", enlarged "));
    assert!(svg_of("raft-chaos", Detail::Lesson).contains(", enlarged "));
    for words in [" s with two masters", "acknowledged by redis1, and lost"] {
        assert!(svg.contains(words), "{words}");
    }
    assert!(!svg.contains("tick timer"));
    assert_eq!(svg.matches(">still master<").count(), 1);
}

#[test]
fn majorities_show_their_voters() {
    for (name, detail, labels) in [
        ("rcl-failover-three-rooms", Detail::Full, [">PFAIL<", ">1 of 3<", "not to scale"]),
        ("raft-joint-consensus", Detail::Lesson, [">2 of 3 old<", ">2 of 3 new<", ">old and new<"]),
        ("zab-vote-order-epoch-zxid-sid", Detail::Full, [">vote for n1 ", ">vote for n2 ", ">n3<"]),
        ("zab-crash-leader", Detail::Lesson, [">vote for n2 ", ">NEWLEADER", ">ACK 2.0<"]),
    ] {
        let svg = render(&Report { detail, ..without_lesson(name) }, &Options::default()).svg;
        assert_eq!(labels.map(|label| svg.contains(label)), [true; 3], "{name}: {labels:?}");
    }
}

#[test]
fn a_message_that_a_link_never_delivers_is_lost_at_the_cut() {
    assert!(svg_of("sen-sdown-to-odown", Detail::Lesson).contains("lost: link cut"));
}

#[test]
fn the_story_of_a_failure_ends_where_the_violation_shows() {
    let scenario = shipped().load("raft-chaos").unwrap();
    let mut report = report(&prepare(&scenario, "raft", Some("no-dedupe")).unwrap(), 0);
    for invariant in ["exactly-once", "linearizability"] {
        report.subject = Some(invariant.to_owned());
        let last = reports::Story::of(&report).steps.pop().unwrap();
        assert!(last.sentence.starts_with("Violation: "), "{last:?}");
        assert!(last.at < report.trace.end, "{last:?}");
    }
}

#[test]
fn only_full_detail_lists_the_invariants() {
    let [lesson, full] = [Detail::Lesson, Detail::Full].map(|it| svg_of("split-brain", it));
    let invariant = "at most one leader per term";
    assert!(lesson.contains(" invariants held") && !lesson.contains(invariant));
    assert!(full.contains(invariant) && full.contains(" --detail full<"));
}

#[test]
fn a_figure_says_if_no_invariant_had_anything_to_check() {
    let folder = Folder::new("layout-unchecked");
    let step = r#"{"at": "1s", "lasts": "400ms", "do": {"crash": {"node": "co"}}}"#;
    let script =
        format!(r#"{{"protocol": "two-phase-commit", "epilogue": null, "steps": [{step}]}}"#);
    let (_, svg, notes) = folder.file("s.json", &script).texts("s.json --no-files --export svg=-");
    assert!(svg.contains("No invariant was checked."), "{notes}");
    assert!(!svg_of("split-brain", Detail::Lesson).contains("No invariant was checked."));
}

/// Checks that tags are balanced and ids are unique.
fn check_well_formed(name: &str, svg: &str) {
    let mut open = Vec::new();
    let mut ids = BTreeSet::new();
    for part in svg.split('<').skip(1) {
        let (tag, _) = part.split_once('>').unwrap_or_else(|| panic!("{name}: `{part}`"));
        if let Some(closed) = tag.strip_prefix('/') {
            assert_eq!(open.pop(), Some(closed), "{name}");
        } else if !tag.ends_with('/') {
            open.extend(tag.split_whitespace().next());
        }
        if let Some((_, rest)) = tag.split_once(" id=\"") {
            let id = rest.split('"').next().unwrap_or_default();
            assert!(ids.insert(id), "{name}: id `{id}` twice");
        }
    }
    assert_eq!(open, Vec::<&str>::new(), "{name}");
}

#[test]
fn a_vote_on_a_replaced_connection_is_not_drawn_as_a_loss() {
    let scenario = shipped().load("zab-vote-order-epoch-zxid-sid@server-id").unwrap();
    let report = report(&systems(&scenario)[0], scenario.seed());
    let is_replaced =
        |what: &EventKind| matches!(what, EventKind::Dropped { why: DropCause::Superseded, .. });
    assert!(report.trace.events.iter().any(|event| is_replaced(&event.what)));
    let svg = render(&report, &Options::default()).svg;
    assert!(!svg.contains(r#"data-state="dropped""#));
}
