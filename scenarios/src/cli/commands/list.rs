//! `partitura list`: the scenarios of the catalog with their variants.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt::Write;
use std::io::IsTerminal;

use partitura::internal::document::{Problem, quoted};
use reports::lang::{current, translate};
use reports::program::PROGRAM;
use reports::sort::Sort;
use serde::Serialize;

use crate::cli::answer::Answer;
use crate::cli::args::{Format, ListArguments};
use crate::cli::contents::course::{CHAPTERS, Purpose, is_in_appendix};
use crate::cli::contents::explanation::{chinese, label};
use crate::cli::contents::index;
use crate::cli::contents::index::Indexed;
use crate::cli::glossary::{self, is_chinese};
use crate::cli::program::fill_name;
use crate::cli::{BAD_INPUT, output, terminal};
use crate::registry;

#[derive(Serialize)]
struct Line {
    name: String,
    family: String,
    protocols: Vec<String>,
    systems: Vec<String>,
    title: String,
    lesson: String,
    is_test_case: bool,
}

#[derive(Serialize)]
struct List {
    format: &'static str,
    scenarios: Vec<Line>,
}

pub(crate) fn answer(arguments: &ListArguments) -> Result<Answer, Problem> {
    let _language = arguments.language.load()?.enter(None);
    let family = arguments.family.as_deref();
    let is_search = !arguments.words.is_empty();
    let found = if is_search {
        index::search(&arguments.words, family)
    } else {
        index::matching(&[], family)
    };
    let found = match found {
        Ok(found) => found,
        Err(problem) => return refusal(with_hint(problem, arguments)),
    };
    let out = match arguments.format {
        Format::Text if is_overview(arguments) => terminal::fit(&overview(&found)),
        Format::Text => {
            let name = arguments.words.join(" ");
            let is_hidden = |one: &Indexed| one.is_test_case && !arguments.all && one.name != name;
            let (hidden, shown): (Vec<_>, Vec<_>) = found.into_iter().partition(is_hidden);
            let is_short = !arguments.all && std::io::stdout().is_terminal();
            let rows = if is_search { hits(&shown, is_short) } else { text_of(&shown) };
            let out = terminal::fit(&rows);
            return Ok(Answer { out, notes: note_on_hidden(hidden.len()), ..Answer::default() });
        }
        Format::Json => {
            let scenarios = found.into_iter().map(line).collect();
            output::pretty(&List { format: "partitura-list/1", scenarios })
        }
    };
    Ok(Answer { out, ..Answer::default() })
}

/// A Chinese search gets a hint even if no word is spelled like it.
fn with_hint(problem: Problem, arguments: &ListArguments) -> Problem {
    let text = arguments.words.join(" ");
    let is_for_chinese = is_chinese(&text) || current().is_some();
    if problem.hint.is_some() || !is_for_chinese {
        return problem;
    }
    let terms = if arguments.family.is_none() { similar_terms(&text) } else { None };
    let chapters = || fill_name(&label("`partitura list` lists the chapters"));
    problem.hint(terms.unwrap_or_else(chapters))
}

/// A hint with the terms that have the most Chinese characters in common with a text.
pub(super) fn similar_terms(text: &str) -> Option<String> {
    const TERMS_MAX: usize = 3;
    let mut letters: BTreeSet<char> = text.chars().collect();
    letters.retain(|letter| is_chinese(&letter.to_string()));
    let shared = |name: &str| letters.iter().filter(|letter| name.contains(**letter)).count();
    let mut names: Vec<&str> = Vec::new();
    for term in glossary::all().filter(|term| !term.lessons.is_empty()) {
        let own = term.chinese.iter().map(String::as_str);
        names.extend(own.min_by_key(|name| Reverse(shared(name))));
    }
    names.retain(|name| shared(name) > 0);
    if names.is_empty() {
        return None;
    }
    names.order_by(|name| (Reverse(shared(name)), name.len()));
    names.truncate(TERMS_MAX);
    Some(format!("terms with some of these characters: {}", quoted(&names)))
}

/// The answer to a search that has failed, in the language of the output.
pub(super) fn refusal(problem: Problem) -> Result<Answer, Problem> {
    if current().is_none() {
        return Err(problem);
    }
    let what = label(&problem.what);
    let mut notes = label(&format!("error: {what}\n"));
    if let Some(english) = &problem.hint {
        // The Chinese text of a question has its own mark.
        let hint = chinese(english.trim_end_matches('?')).unwrap_or_else(|| english.clone());
        notes.push_str(&label(&format!("hint: {hint}\n")));
    }
    Ok(Answer { notes, code: BAD_INPUT, ..Answer::default() })
}

fn note_on_hidden(test_cases: usize) -> String {
    if test_cases == 0 {
        return String::new();
    }
    let sentence = format!("`--all` adds the variants that are only test cases: {test_cases}");
    format!("{}\n", label(&sentence))
}

/// A person who asks for nothing special gets two screens.
fn is_overview(arguments: &ListArguments) -> bool {
    let is_narrowed = !arguments.words.is_empty() || arguments.family.is_some();
    !arguments.all && !is_narrowed && std::io::stdout().is_terminal()
}

/// The chapters of the course with their first lessons.
fn overview(all: &[Indexed]) -> String {
    let mut out = String::new();
    for (position, chapter) in CHAPTERS.iter().enumerate() {
        let is_lesson =
            |one: &&Indexed| one.purpose == Purpose::Lesson(position) && !one.name.contains('@');
        let lessons: Vec<&Indexed> = all.iter().filter(is_lesson).collect();
        let count = format!("{} lessons", lessons.len());
        let title = translate(chapter.title);
        let count = translate(&count);
        let _infallible = writeln!(out, "{title} (--family {}): {count}", chapter.name);
        if let Some(lesson) = lessons.first().filter(|_| !is_in_appendix(chapter.name)) {
            let _infallible = writeln!(out, "  {}: {}", lesson.name, translate(&lesson.title));
        }
    }
    for (arguments, purpose) in [
        ("NAME", "runs a scenario and draws its figure"),
        ("list --family NAME", "lists a family with its variants"),
        ("list WORD", "searches titles and lessons"),
        ("list --all", "lists everything"),
    ] {
        let _infallible = writeln!(out, "{PROGRAM} {arguments:24}  {}", translate(purpose));
    }
    out
}

fn line(one: Indexed) -> Line {
    let Indexed { name, family, systems, protocols, title, lesson, is_test_case, .. } = one;
    Line { name, family, protocols, systems, title, lesson, is_test_case }
}

/// The result of a search. A terminal gets one screen, so that the best lesson stays visible.
fn hits(found: &[Indexed], is_short: bool) -> String {
    const HITS_MAX: usize = 20;
    let shown = if is_short { &found[..found.len().min(HITS_MAX)] } else { found };
    let width = shown.iter().map(|one| one.name.len()).max().unwrap_or(0);
    let mut out: String = shown.iter().map(|one| row(one, width)).collect();
    if shown.len() < found.len() {
        let rest = format!("`--all` lists the other {}", found.len() - shown.len());
        let _infallible = writeln!(out, "{}", label(&rest));
    }
    out
}

fn row(one: &Indexed, width: usize) -> String {
    let several = match one.systems.len() {
        1 => String::new(),
        _ => format!(" [{}]", one.systems.join(", ")),
    };
    format!("  {:width$}  {}{several}\n", one.name, translate(&one.title))
}

fn text_of(found: &[Indexed]) -> String {
    let width = found.iter().map(|one| one.name.len()).max().unwrap_or(0);
    let mut out = String::new();
    for protocol in registry::ALL.iter().map(|protocol| protocol.name) {
        let mut group = found.iter().filter(|one| one.protocols[0] == protocol).peekable();
        if group.peek().is_some() {
            let gap = if out.is_empty() { "" } else { "\n" };
            let _infallible = writeln!(out, "{gap}{protocol}");
        }
        out.extend(group.map(|one| row(one, width)));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_the_best_hits_and_the_number_of_the_others() {
        let found = index::search(&["failover".to_owned()], None).unwrap();
        let text = hits(&found, true);
        assert!(text.starts_with("  sen-failover-end-to-end "), "{text}");
        assert!(text.ends_with(&format!("the other {}\n", found.len() - 20)), "{text}");
        assert_eq!(hits(&found, false).lines().count(), found.len());
    }

    #[test]
    fn the_overview_has_each_chapter_and_fits_two_screens() {
        let all = index::all();
        let text = overview(&all);
        assert!(text.lines().count() <= 50 && !text.contains('…'), "{text}");
        assert_eq!(text.matches("(--family ").count(), CHAPTERS.len());
        assert!(!text.contains(": 0 lessons") && text.contains("list --all"), "{text}");
        for chapter in CHAPTERS {
            assert!(index::of_family(&all, Some(chapter.name)).is_ok(), "{}", chapter.name);
        }
    }
}
