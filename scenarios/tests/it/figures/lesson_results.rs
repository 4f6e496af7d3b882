//! A lesson ends with its result, and the figure of the README shows it where it happens.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use partitura::internal::run::recorded;
use reports::Story;
use reports::figure::{Options, render};
use reports::formats::{LessonText, terminal_of_lesson};
use scenarios::prepare;
use scenarios::registry::shipped;

use crate::support::folder::{Folder, assert_result};
use crate::systems::every_run::Drawn;

/// The output of a command on one line.
fn printed(folder: &Folder, words: &str) -> String {
    let (_, out, _) = folder.texts(&format!("{words} --no-files"));
    out.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn svg_of(name: &str) -> String {
    let scenario = shipped().load(name).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], None).unwrap();
    render(&recorded(&prepared, scenario.seed(), String::new()), &Options::default()).svg
}

/// A lesson with decisive events has a result.
pub(crate) fn check_result(drawn: &Drawn) {
    let Drawn { scenario, report, .. } = drawn;
    let figure = &scenario.value()["figure"];
    if !scenario.file.has_figure() || !figure["shows"].is_array() {
        return;
    }
    let is_filled = report.figure.result.is_some();
    assert_eq!(is_filled, figure["result"].is_string(), "a placeholder of the result has no value");
    let form = LessonText { has_result: true, is_brief: true, ..LessonText::default() };
    let text = terminal_of_lesson(report, &Story::of(report), form, false);
    assert!(text.contains("\n  result"), "{text}");
}

#[test]
fn a_result_has_the_values_of_its_run_and_is_withdrawn_with_the_premise() {
    let folder = Folder::new("lesson-results");
    let usual = printed(&folder, "split-brain");
    assert!(usual.contains("x=2 is acknowledged by 2 of 5 servers and discarded"), "{usual}");
    assert!(usual.contains("digest") && usual.contains("not checked"), "{usual}");
    let larger = printed(&folder, "split-brain --set nodes=7");
    assert!(larger.contains("by 3 of 7 servers and discarded"), "{larger}");
    for seed in 0..5 {
        let other = printed(&folder, &format!("split-brain --seed {seed}"));
        assert!(other.contains("by 2 of 5 servers and discarded"), "{other}");
    }
    let chinese = printed(&folder, "split-brain --lang zh");
    assert!(chinese.contains("结果 被隔离的领导者的 x=2"), "{chinese}");
    for change in ["--set config.check_quorum=true", "--mutant no-log-check"] {
        let changed = printed(&folder, &format!("split-brain {change}"));
        assert!(changed.contains("digest") && !changed.contains(" result "), "{changed}");
    }
}

#[test]
fn a_variant_without_a_figure_ends_with_its_title_unless_it_is_changed() {
    let folder = Folder::new("lesson-results-variant");
    let variant = "raft-vote-up-to-date@equal-log";
    let usual = printed(&folder, variant);
    assert!(
        usual.contains("result Equal logs are up to date: the first candidate wins"),
        "{usual}"
    );
    let changed = printed(&folder, &format!("{variant} --mutant no-log-check"));
    assert!(changed.contains("digest") && !changed.contains(" result "), "{changed}");
}

#[test]
fn a_last_caption_is_not_repeated_as_the_result() {
    let out = printed(&Folder::new("lesson-results-last"), "raft-disk-lies");
    assert!(out.contains(" result 7 "), "{out}");
    assert_eq!(out.matches("The read returns 1").count(), 1, "{out}");
}

#[test]
fn several_systems_end_with_the_range_of_a_measure() {
    let folder = Folder::new("lesson-results-range");
    let compared = printed(&folder, "cap-five-node-two-rooms");
    assert!(compared.contains("cannot write, from 0 (dynamo) to "), "{compared}");
    let charted = printed(&folder, "quorum-nwr-sweep");
    assert!(charted.contains("(W = 1, R = 1). Expectation met by 9 of 9"), "{charted}");
    assert!(charted.contains("✕ violated w2-r1: regularity, linearizability"), "{charted}");
    assert!(
        !printed(&folder, "quorum-nwr-sweep --set steps.4.do.loss.rate=20%").contains("Result")
    );
}

#[test]
fn a_wrong_placeholder_of_a_result_is_refused() {
    let folder = Folder::new("lesson-results-refused");
    for placeholder in ["{99.node}", "{node}", "{0.form}"] {
        let mut file = shipped().load("split-brain").unwrap().value().clone();
        file["figure"]["result"] = format!("It is {placeholder}.").into();
        assert_result(folder.file("own.json", &file.to_string()), "own.json", 2, "figure.result");
    }
}

#[test]
fn the_figure_of_the_readme_has_its_lesson_beside_the_marks() {
    let svg = svg_of("split-brain");
    for text in ["2 of 5: not committed", "3 of 5: committed", "NETWORK PARTITION", "no-op"] {
        assert!(svg.contains(&format!(">{text}<")), "{text}");
    }
    for text in ["Logs before", "Selected messages", "Shown:", "time compressed"] {
        assert!(!svg.contains(text), "{text}");
    }
}
