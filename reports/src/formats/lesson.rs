//! How the terminal report of a lesson ends.

use std::path::Path;

use sim_engine::Status;

use crate::preset::Detail;
use crate::report::Report;
use crate::story::Story;
use crate::story::lesson::Lesson;

/// What distinguishes the report of a lesson from that of any run.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct LessonText {
    /// The story ends with the result.
    pub has_result: bool,
    /// Without decisive events, the title is the result. That of a variant says how its run ends.
    pub is_title_the_result: bool,
    /// Counts, the digest and what was not exercised are left out, unless there is a finding.
    pub is_brief: bool,
    /// It is a lesson of the course, which tells its outages only if its figure draws them.
    pub may_omit_outages: bool,
}

/// The sentence of the scenario, or else the last caption that is not about a fault. `None` unless
/// the run is as expected.
pub(super) fn result<'a>(
    report: &'a Report,
    story: &'a Story,
    form: LessonText,
) -> Option<&'a str> {
    if !form.has_result || !report.is_met() {
        return None;
    }
    let lesson = Lesson::of(report);
    if !lesson.is_declared() {
        return form.is_title_the_result.then_some(&report.title);
    }
    let last = story.steps.iter().rfind(|step| step.sign.is_none());
    lesson.result.or(last.map(|step| step.sentence.as_str()))
}

/// True if the run is as expected and no invariant needs an explanation.
pub(super) fn may_be_brief(report: &Report) -> bool {
    let mut statuses = report.outcome.invariants.iter().map(sim_engine::InvariantResult::status);
    report.detail != Detail::Full
        && report.is_met()
        && statuses.all(|status| matches!(status, Status::Held | Status::NotExercised))
}

/// The written files, without those for programs.
pub(super) fn files_to_open(report: &Report) -> impl Iterator<Item = &String> {
    report.files.iter().filter(|file| {
        Path::new(file).extension().is_none_or(|ending| ending != "json" && ending != "jsonl")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::formats::{terminal, terminal_of_lesson};
    use crate::sample;

    fn brief(report: &Report) -> String {
        let form = LessonText { has_result: true, is_brief: true, ..LessonText::default() };
        terminal_of_lesson(report, &Story::of(report), form, false)
    }

    #[test]
    fn a_brief_report_ends_with_the_files_to_open() {
        let mut report = sample::split_brain();
        let files = ["figure.svg", "report.html", "outcome.json", "trace.jsonl"];
        report.files = files.map(str::to_owned).to_vec();
        let text = brief(&report);
        assert!(text.contains("✓ held") && text.contains("figure.svg"), "{text}");
        assert!(text.ends_with("report.html\n") && !text.contains("digest"), "{text}");
    }

    #[test]
    fn findings_and_full_detail_hide_nothing() {
        let full = Report { detail: Detail::Full, ..sample::split_brain() };
        let unmet =
            Report { findings: vec![sample::deviation("a reason")], ..sample::split_brain() };
        let mut undecided = sample::split_brain();
        undecided.outcome.invariants[0].is_undecided = true;
        for report in [full, unmet, undecided] {
            assert_eq!(brief(&report), terminal(&report, false));
        }
    }
}
