//! Cuts a shell script into its commands. `shlex` then splits each of them into words.

use super::snippet::Snippet;
use super::variables::closed;
use crate::read::line::{is_among, unquoted};

/// Stands for a quoted `$` until the variables are expanded.
pub(super) const DOLLAR: char = '\u{1}';
/// Stands for a text that only a run of the script would show.
pub(super) const UNKNOWN: &str = "${unknown}";

/// What joins a command to the one before it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Link {
    #[default]
    Next,
    And,
    Or,
    Pipe,
}

#[derive(Default)]
pub(super) struct Command {
    pub(super) link: Link,
    /// Each redirection in it is a word of its own.
    pub(super) text: Snippet,
    /// The lines of its here-document.
    pub(super) document: Vec<Snippet>,
}

/// A here-document whose lines begin after the current one.
struct Announced {
    command: usize,
    end: String,
    is_literal: bool,
}

#[derive(Default)]
struct Scanner {
    commands: Vec<Command>,
    open: Command,
    number: usize,
    quote: Option<char>,
    announced: Option<Announced>,
}

pub(super) fn commands(script: &Snippet) -> Vec<Command> {
    let open = Command { text: script.with(""), ..Command::default() };
    let mut scanner = Scanner { open, number: script.number, ..Scanner::default() };
    let mut rest = script.text.as_str();
    while let Some(letter) = rest.chars().next() {
        if scanner.open.text.text.is_empty() {
            scanner.open.text.number = scanner.number;
        }
        let after = scanner.step(letter, &rest[letter.len_utf8()..]);
        scanner.number += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    scanner.finish(Link::Next);
    scanner.commands
}

impl Scanner {
    /// Takes a letter and what belongs to it. Returns the rest.
    fn step<'t>(&mut self, letter: char, after: &'t str) -> &'t str {
        let text = &mut self.open.text.text;
        let is_between_words = text.is_empty() || text.ends_with(char::is_whitespace);
        match (self.quote, letter) {
            (Some('\''), '$') => text.push(DOLLAR),
            (Some(quote), _) if letter == quote => {
                self.quote = None;
                text.push(letter);
            }
            (None | Some('"'), '\\') => {
                let mut letters = after.chars();
                match letters.next() {
                    Some('$') => text.push(DOLLAR),
                    Some('\n') if self.quote.is_none() && is_between_words => text.push('\n'),
                    Some('\n') | None => {}
                    Some(escaped) => text.extend(['\\', escaped]),
                }
                return letters.as_str();
            }
            (None | Some('"'), '`') => {
                let (inner, rest) = after.split_once('`').unwrap_or_default();
                text.push_str(&output_of(inner));
                return rest;
            }
            (None | Some('"'), '$') if after.starts_with('(') => {
                let (inner, rest) = closed(&after[1..], '(', ')').unwrap_or_default();
                text.push_str(&output_of(inner));
                return rest;
            }
            (None, '"' | '\'') => {
                self.quote = Some(letter);
                text.push(letter);
            }
            (None, '#') if is_between_words => {
                return &after[after.find('\n').unwrap_or(after.len())..];
            }
            (None, '<' | '>') => return self.redirection(letter, after),
            (None, ';' | '&' | '|' | '\n' | '(' | ')') => return self.operator(letter, after),
            _ => text.push(letter),
        }
        after
    }

    fn redirection<'t>(&mut self, letter: char, after: &'t str) -> &'t str {
        let text = &mut self.open.text.text;
        let doubled = after.strip_prefix(letter);
        if letter == '<'
            && let Some(rest) = doubled
        {
            let rest = rest.trim_start_matches(['-', ' ']);
            let (end, rest) = rest.split_at(rest.find([' ', '\n', '>']).unwrap_or(rest.len()));
            let is_literal = end.starts_with(['"', '\'']);
            let end = unquoted(end).to_owned();
            self.announced = Some(Announced { command: self.commands.len(), end, is_literal });
            return rest;
        }
        let is_of_errors = text.ends_with(" 2");
        if is_of_errors {
            text.pop();
        }
        text.push_str(match (letter, doubled) {
            _ if is_of_errors || after.starts_with('&') => " 2> ",
            ('<', _) => " < ",
            (_, Some(_)) => " >> ",
            _ => " > ",
        });
        doubled.unwrap_or(after).trim_start_matches('&')
    }

    fn operator<'t>(&mut self, letter: char, after: &'t str) -> &'t str {
        match (letter, after.strip_prefix(letter)) {
            ('&' | '|', Some(rest)) => {
                self.finish(if letter == '&' { Link::And } else { Link::Or });
                return rest;
            }
            ('|', None) => self.finish(Link::Pipe),
            ('(', _) => self.open.text.text.push_str(" { "),
            (')', _) => {
                self.finish(Link::Next);
                self.open.text.text.push_str("} ");
            }
            ('\n', _) => {
                self.finish(Link::Next);
                return self.document(after);
            }
            _ => self.finish(Link::Next),
        }
        after
    }

    fn finish(&mut self, link: Link) {
        if !self.open.text.text.trim().is_empty() {
            let next = Command { link, text: self.open.text.with(""), document: Vec::new() };
            self.commands.push(std::mem::replace(&mut self.open, next));
        }
        self.open.text.text.clear();
    }

    fn document<'t>(&mut self, mut rest: &'t str) -> &'t str {
        let Some(announced) = self.announced.take() else { return rest };
        let Some(command) = self.commands.get_mut(announced.command) else { return rest };
        while !rest.is_empty() {
            let (line, after) = rest.split_once('\n').unwrap_or((rest, ""));
            rest = after;
            if line.trim() == announced.end {
                break;
            }
            let quoted = if announced.is_literal { "$" } else { "\\$" };
            let text = line.replace(quoted, &DOLLAR.to_string());
            let number = self.number + 1 + command.document.len();
            command.document.push(Snippet { number, ..command.text.with(text) });
        }
        rest
    }
}

/// What `$(command)` prints. Scripts mostly look up an address; `NAME.` then stands for it.
fn output_of(command: &str) -> String {
    let mut words = command.split('|').next().unwrap_or_default().split_whitespace();
    match words.next() {
        Some("hostname") => "${HOSTNAME}".to_owned(),
        Some("getent" | "dig") => words
            .find(|word| !word.starts_with('+') && !is_among(word, "hosts ahosts ahostsv4"))
            .map_or_else(|| UNKNOWN.to_owned(), |name| format!("{}.", unquoted(name))),
        _ => UNKNOWN.to_owned(),
    }
}
