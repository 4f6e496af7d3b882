//! A line of the input, and the problems that point to it.

use std::str::FromStr;

use partitura::{Position, Problem};

/// It has no `Debug`, because its text can contain a password.
#[derive(Clone, Copy, Default)]
pub(super) struct Line<'a> {
    pub(super) path: &'a str,
    pub(super) number: usize,
    pub(super) indent: usize,
    /// Without the white space around it.
    pub(super) text: &'a str,
}

pub(super) fn lines<'a>(path: &'a str, text: &'a str) -> impl Iterator<Item = Line<'a>> {
    text.lines().enumerate().map(move |(index, raw)| {
        // Files that were joined with `cat` can each begin with a byte order mark.
        let raw = raw.trim_start_matches('\u{feff}');
        let indent = raw.chars().take_while(|letter| letter.is_whitespace()).count();
        Line { path, number: index + 1, indent, text: raw.trim() }
    })
}

impl<'a> Line<'a> {
    pub(super) fn has_content(self) -> bool {
        !self.text.is_empty() && !self.text.starts_with('#')
    }

    pub(super) fn first_word(self) -> &'a str {
        self.text.split_whitespace().next().unwrap_or_default()
    }

    /// The words up to a comment, without quotes.
    pub(super) fn words(self) -> Vec<&'a str> {
        let words = self.text.split_whitespace();
        words.take_while(|word| !word.starts_with('#')).map(unquoted).collect()
    }

    /// The two sides of `key=value` or `key: value`, without a comment and quotes.
    pub(super) fn assignment(self, separator: char) -> Option<(&'a str, &'a str)> {
        let (key, rest) = self.text.split_once(separator)?;
        let value = rest.split_once(" #").map_or(rest, |(value, _)| value);
        Some((unquoted(key), unquoted(value)))
    }

    /// The two sides of a Java property, which `=`, `:` or white space separates.
    pub(super) fn property(self) -> Option<(&'a str, &'a str)> {
        let (key, rest) = self.text.split_at(self.text.find(['=', ':', ' ', '\t'])?);
        let rest = rest.trim_start();
        if !is_name(key) || rest.starts_with('=') {
            return self.assignment('=');
        }
        let rest = rest.strip_prefix(':').unwrap_or(rest);
        Some((key, unquoted(rest.split_once(" #").map_or(rest, |(value, _)| value))))
    }

    pub(super) fn problem(self, what: impl Into<String>, hint: &str) -> Problem {
        Problem {
            origin: Some(self.path.to_owned()),
            position: Some(Position { line: self.number, column: self.indent + 1 }),
            hint: Some(hint.to_owned()),
            ..Problem::new(what)
        }
    }

    pub(super) fn has_placeholder(self) -> bool {
        self.text.contains("{{") || self.text.contains(['$', '<', '%'])
    }

    /// An invalid value, which may be a placeholder. `rule` says what is accepted.
    pub(super) fn invalid(self, rule: &str) -> Problem {
        if self.text.contains('\u{1b}') {
            return self.problem("this line has color codes", "copy the text without colors");
        }
        if self.has_placeholder() {
            let hint = "give the file as it is on the server, with the values filled in";
            return self.problem(format!("this line is an unfilled template: {rule}"), hint);
        }
        self.problem(rule, "correct the line, or copy it from the server again")
    }

    pub(super) fn truncated(self, what: &str) -> Problem {
        let hint = "copy the whole output, or redirect the command into a file";
        self.problem(format!("the output is truncated: {what}"), hint)
    }

    pub(super) fn contradicts(self, other: Line<'_>, what: &str) -> Problem {
        let hint = "remove the outdated file, or audit each deployment on its own";
        self.problem(format!("this contradicts {}:{}: {what}", other.path, other.number), hint)
    }

    pub(super) fn whole_number<T: FromStr>(self, what: &str, text: &str) -> Result<T, Problem> {
        text.parse().map_err(|_| self.invalid(&format!("{what} must be a whole number")))
    }
}

pub(super) fn unquoted(text: &str) -> &str {
    text.trim().trim_matches(['"', '\''])
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

pub(super) fn is_hex(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Whether a text has only ASCII letters, digits, `.`, `-` and `_`.
pub(super) fn is_name(text: &str) -> bool {
    (1..=253).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
}

/// Whether a word is in a list. An entry that ends with `*` matches all words that begin like it.
pub(super) fn is_listed(word: &str, list: &[&str]) -> bool {
    list.iter().any(|&known| match known.strip_suffix('*') {
        Some(stem) => word.starts_with(stem),
        None => known == word,
    })
}

/// A name from the input, as a message may quote it.
pub(super) fn shown(name: &str) -> &str {
    if is_name(name) { name } else { "…" }
}
