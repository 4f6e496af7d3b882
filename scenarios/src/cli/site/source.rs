//! Reads the Markdown of a page: its events, its title and the positions of its errors.

use partitura::internal::document::{Position, Problem};
use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd};

use super::outline::Page;

pub(super) fn parser(page: &Page) -> Parser<'_> {
    let options = Options::ENABLE_TABLES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_FOOTNOTES
        | Options::ENABLE_MATH;
    Parser::new_ext(&page.text[front_matter_length(&page.text)..], options)
}

/// The length of the `name: value` lines between two `---` with which a file begins. Elsewhere,
/// `---` is a rule.
pub(super) fn front_matter_length(text: &str) -> usize {
    let mut lines = text.split_inclusive('\n');
    let Some(opening) = lines.next().filter(|line| line.trim_end() == "---") else { return 0 };
    let mut length = opening.len();
    for line in lines {
        length += line.len();
        if line.trim_end() == "---" {
            return length;
        }
        let is_of_yaml = line.contains(':') || line.starts_with([' ', '-']);
        if !is_of_yaml {
            break;
        }
    }
    0
}

/// The text of the first heading of the first level.
pub(super) fn title(page: &Page) -> Option<String> {
    let is_title = |event: &Event<'_>| {
        matches!(event, Event::Start(Tag::Heading { level: HeadingLevel::H1, .. }))
    };
    let from_title = parser(page).skip_while(|event| !is_title(event));
    let inside = from_title.take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))));
    let title = words_of(&inside.collect::<Vec<_>>());
    if title.is_empty() { None } else { Some(title) }
}

/// The text of some events, without their markup.
pub(super) fn words_of(events: &[Event<'_>]) -> String {
    let mut words = String::new();
    for event in events {
        if let Event::Text(text)
        | Event::Code(text)
        | Event::InlineHtml(text)
        | Event::InlineMath(text) = event
        {
            words.push_str(text);
        } else if *event == Event::SoftBreak {
            words.push(' ');
        }
    }
    words
}

pub(super) fn located(problem: Problem, page: &Page, offset: usize) -> Problem {
    let before = &page.text[..offset];
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|letter| *letter != '\n').count() + 1;
    Problem {
        origin: Some(page.path.clone()),
        position: Some(Position { line, column }),
        ..problem
    }
}
