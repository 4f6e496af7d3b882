//! The terminal report of a run, with the same captions as the figure.

use sim_engine::Meaning;

use super::lesson::{self, LessonText};
use super::{clients, incident, obstacles};
use crate::lang::{columns, padded, translate, wrap_columns};
use crate::preset::Detail;
use crate::program::{WIDTH, as_called, printed_width};
use crate::proof::{Account, Tone};
use crate::report::Report;
use crate::story::outages::{self, Explained};
use crate::story::{Scene, Story};
use crate::words;

/// The style of a text, if the terminal supports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    Bold,
    Dim,
    Good,
    Bad,
    Unsure,
}

pub(super) struct Writer {
    out: String,
    styled: bool,
    width: usize,
}

/// The report as text, with ANSI styles if `styled`.
pub fn terminal(report: &Report, styled: bool) -> String {
    terminal_with(report, &Story::of(report), styled)
}

/// Like [`terminal`], with the story of the run.
pub fn terminal_with(report: &Report, story: &Story, styled: bool) -> String {
    terminal_of_lesson(report, story, LessonText::default(), styled)
}

/// Like [`terminal_with`], with the ending of a lesson.
pub fn terminal_of_lesson(
    report: &Report,
    story: &Story,
    form: LessonText,
    styled: bool,
) -> String {
    // The text without styles is an export.
    let width = if styled { printed_width() } else { WIDTH };
    let mut writer = Writer { out: String::new(), styled, width };
    writer.head(report);
    let account = Account::of_failure(report, report.detail);
    match &account {
        Some(account) => writer.rows(report, account),
        None => writer.story(report, story, form),
    }
    if form.is_brief && lesson::may_be_brief(report) {
        writer.brief_end(report);
    } else {
        writer.invariants(report);
        writer.numbers(report);
        writer.end(report);
    }
    writer.out
}

impl Writer {
    pub(super) fn paint(&self, style: Style, text: &str) -> String {
        if !self.styled {
            return text.to_owned();
        }
        let code = match style {
            Style::Bold => "1",
            Style::Dim => "2",
            Style::Good => "32",
            Style::Bad => "1;31",
            Style::Unsure => "33",
        };
        format!("\u{1b}[{code}m{text}\u{1b}[0m")
    }

    pub(super) fn line(&mut self, line: &str) {
        self.out.push_str(line.trim_end());
        self.out.push('\n');
    }

    /// Writes wrapped text; all lines but the first are indented.
    pub(super) fn wrapped(&mut self, first: &str, indent: usize, text: &str) {
        let lines = wrap_columns(&translate(text), self.width.saturating_sub(indent));
        self.line(&format!("{first}{}", lines.join(&format!("\n{:indent$}", ""))));
    }

    /// Writes wrapped text in one style.
    fn wrapped_in(&mut self, style: Style, text: &str) {
        let mut plain = Self { out: String::new(), styled: false, width: self.width };
        plain.wrapped("", 0, text);
        for line in plain.out.lines() {
            let line = self.paint(style, line);
            self.line(&line);
        }
    }

    fn head(&mut self, report: &Report) {
        self.wrapped_in(Style::Bold, &report.headline());
        // The lesson describes the expected run.
        let is_expected = report.is_met() || report.is_undecided();
        if is_expected && report.lesson != report.title && !report.lesson.is_empty() {
            self.wrapped("", 0, &report.lesson);
        }
        let mut details = vec![report.system.clone()];
        details.retain(|name| !report.subtitle.iter().any(|word| word.eq_ignore_ascii_case(name)));
        details.extend(report.subtitle.iter().cloned());
        details.extend(report.mutant.iter().map(|mutant| format!("mutant {mutant}")));
        self.wrapped_in(Style::Dim, &details.join(" · "));
    }

    /// A run without decisive events is somebody's incident: its story begins with what the clients
    /// saw, lacks no fault, and ends with the rules that blocked recovery. A lesson has its
    /// outages after its story, and one of the course only if its figure draws them.
    fn story(&mut self, report: &Report, story: &Story, form: LessonText) {
        let result = lesson::result(report, story, form);
        let is_decisive = |meaning: &Meaning| matches!(meaning, Meaning::Decisive { .. });
        let mut meanings =
            report.trace.events.iter().flat_map(|event| report.trace.meanings(event));
        let is_incident = !meanings.any(is_decisive);
        let is_incident_of_user = is_incident && !form.may_omit_outages;

        let scene = Scene::of(report);
        if is_incident_of_user {
            self.clients(&clients::seen(report, scene.outages()));
        }
        let lines = incident::lines(report, &scene, story, is_incident);
        if !lines.is_empty() {
            self.line("");
        }
        // A result that is the last caption gets a heading instead of being repeated.
        let is_last_caption =
            lines.last().is_some_and(|last| Some(last.sentence.as_str()) == result);
        let count = lines.len();
        for (position, line) in (1..).zip(lines) {
            if is_last_caption && position == count {
                let heading = self.result_heading();
                self.line(&heading);
            }
            let number = line.number.map_or_else(|| "·".to_owned(), |number| number.to_string());
            let number = self.paint(Style::Bold, &format!("{number:>3}"));
            let at = self.paint(Style::Dim, &format!("{:>9}", words::moment(line.at)));
            self.wrapped(&format!("{number}  {at}  "), 16, &line.sentence);
        }
        if is_incident {
            self.obstacles(report, scene.outages());
        }
        if !is_last_caption && let Some(result) = result {
            let heading = self.result_heading();
            self.wrapped(&heading, 16, result);
        }
        let is_point = report.detail == Detail::Full || scene.is_about_outages();
        if !is_incident_of_user && (!form.may_omit_outages || is_point) {
            let mut seen = clients::seen(report, scene.outages());
            seen.retain(|seen| is_incident || !seen.causes.is_empty());
            self.clients(&seen);
        }
    }

    fn clients(&mut self, seen: &[clients::Seen]) {
        if !seen.is_empty() {
            self.line("");
        }
        for (index, seen) in seen.iter().enumerate() {
            self.entry(if index == 0 { "clients" } else { "" }, &seen.sentence);
            seen.causes.iter().for_each(|cause| self.cause(cause));
        }
    }

    /// The account of a failure. Without a bug to look for, the run can be somebody's incident, so
    /// it also tells what the clients saw, and which rules blocked recovery.
    fn rows(&mut self, report: &Report, account: &Account) {
        let is_incident = report.mutant.is_none() && report.subject.is_none();
        let outages = is_incident.then(|| outages::of(report));
        if let Some(outages) = &outages {
            self.clients(&clients::seen(report, outages));
        }
        let text = account.text_within(self.width, &|tone, text| match tone {
            Tone::Step => self.paint(Style::Bold, text),
            Tone::Fault => self.paint(Style::Unsure, text),
            Tone::Wrong => self.paint(Style::Bad, text),
            Tone::Values => self.paint(Style::Dim, text),
            Tone::Caption | Tone::Change => text.to_owned(),
        });
        self.line("");
        self.out.push_str(&text);
        if let Some(outages) = &outages {
            self.obstacles(report, outages);
        }
    }

    /// Begins a paragraph, and returns the text before the result.
    fn result_heading(&mut self) -> String {
        if !self.out.ends_with("\n\n") {
            self.line("");
        }
        let word = translate("result");
        let gap = " ".repeat(14_usize.saturating_sub(columns(&word)));
        format!("  {}{gap}", self.paint(Style::Bold, &word))
    }

    /// The verdict and the files that people open.
    fn brief_end(&mut self, report: &Report) {
        self.line("");
        self.held(report);
        for (index, file) in lesson::files_to_open(report).enumerate() {
            let name = self.paint(Style::Dim, &padded(if index == 0 { "files" } else { "" }, 15));
            self.line(&format!("  {name}  {file}"));
        }
    }

    /// The setting stands at the right margin, below the clause if that is too long.
    fn cause(&mut self, cause: &clients::Cause) {
        const INDENT: usize = 24;
        let first = format!("{:>width$}  ", cause.length, width = INDENT - 2);
        let Some(setting) = &cause.setting else {
            return self.wrapped(&first, INDENT, &cause.clause);
        };
        let words = translate(&cause.clause);
        let room = (self.width - INDENT).saturating_sub(setting.len() + 2);
        let setting = self.paint(Style::Bold, setting);
        if wrap_columns(&words, room).len() == 1 && room > 0 {
            self.line(&format!("{first}{}  {setting}", padded(&cause.clause, room)));
        } else {
            self.wrapped(&first, INDENT, &cause.clause);
            self.line(&format!("{:width$}{setting}", "", width = INDENT + room + 2));
        }
    }

    fn obstacles(&mut self, report: &Report, outages: &[Explained]) {
        for (index, obstacle) in obstacles::all(report, outages).iter().enumerate() {
            if index == 0 {
                self.line("");
            }
            self.entry(if index == 0 { "blocked" } else { "" }, &obstacle.sentence(report));
            if !obstacle.setting.is_empty() {
                let setting = self.paint(Style::Bold, &obstacle.setting);
                self.line(&format!("{:16}{setting}", ""));
            }
        }
    }

    fn end(&mut self, report: &Report) {
        let outcome = &report.outcome;
        let simulated = words::short_ms(outcome.simulated.as_nanos());
        let run = format!(
            "seed {}, {} events, {simulated} simulated, digest {}",
            outcome.seed, outcome.events, outcome.digest
        );
        self.entry("run", &run);
        if let Some(epilogue) = report.trace.epilogue() {
            let [from, until] = [epilogue.period.start, epilogue.period.end].map(words::moment);
            self.entry("epilogue", &format!("from {from} to {until}, to check recovery"));
        }
        let mut files: Vec<String> = lesson::files_to_open(report).cloned().collect();
        if report.detail == Detail::Full {
            files.clone_from(&report.files);
        }
        // A path is never wrapped, so that it can be copied.
        for (index, file) in files.iter().enumerate() {
            let name = self.name_of_entry(if index == 0 { "files" } else { "" });
            self.line(&format!("{name} {file}"));
        }
        let stored = report.full_command();
        // The text without styles is an export.
        let command = if self.styled { as_called(&stored) } else { stored };
        // A command stays on one line, so that it can be pasted.
        self.line(&format!("{} {command}", self.name_of_entry("repeat")));
    }

    pub(super) fn entry(&mut self, name: &str, text: &str) {
        self.wrapped(&format!("{} ", self.name_of_entry(name)), 14, text);
    }

    fn name_of_entry(&self, name: &str) -> String {
        self.paint(Style::Dim, &format!("  {}", padded(name, 11)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::{Finding, Subject, Weight};
    use crate::sample;

    #[test]
    fn report_has_the_captions_of_the_figure() {
        insta::assert_snapshot!(terminal(&sample::split_brain(), false));
    }

    #[test]
    fn styles_do_not_change_the_text() {
        let report = sample::split_brain();
        let mut styled = terminal(&report, true);
        for code in ["1", "2", "32", "1;31", "33", "0"] {
            styled = styled.replace(&format!("\u{1b}[{code}m"), "");
        }
        assert_eq!(styled, terminal(&report, false));
    }
    #[test]
    fn an_undecided_check_is_neither_met_nor_unmet() {
        let mut report = sample::split_brain();
        report.outcome.invariants.truncate(1);
        let invariant = &mut report.outcome.invariants[0];
        (invariant.exercised, invariant.violation, invariant.is_undecided) = (3, None, true);
        let why = format!("`{}` is undecided", invariant.name);
        report.findings =
            vec![Finding::new(Subject::Undecided, invariant.name, Weight::Undecided, why)];
        assert!(!report.is_met() && report.is_undecided());
        let text = terminal(&report, false);
        assert!(text.contains("? undecided") && !text.contains("not met"), "{text}");
        report.findings.push(sample::deviation("another reason"));
        assert!(!report.is_undecided());
        assert!(terminal(&report, false).contains("not met"));
    }
}
