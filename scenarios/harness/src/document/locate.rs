//! Maps paths of a JSON document to positions in its text, and finds duplicate keys.
//!
//! Only for texts that the JSON parser has accepted: the scanner skips values without checking
//! them.

use std::collections::BTreeSet;
use std::ops::Range;

use super::path::{Part, Path};
use super::problem::Position;

/// The position of `path` in `text`, or of its innermost part that exists. With `at_key` it is that
/// of the key instead of the value.
pub(crate) fn locate(text: &str, path: &Path, at_key: bool) -> Position {
    let mut best = (0, 0);
    visit_values(text, &mut |found| {
        if found.path.len() >= best.0 && path.parts().starts_with(found.path) {
            let is_whole = found.path.len() == path.parts().len();
            let offset = if at_key && is_whole { found.key.start } else { found.value.start };
            best = (found.path.len(), offset);
        }
    });
    position(text, best.1)
}

/// The first duplicate key of an object, with the position of its second occurrence.
pub(crate) fn duplicate_key(text: &str) -> Option<(Path, Position)> {
    let mut scanner = Scanner::new(text);
    scanner.walk(&mut |_| {});
    scanner.duplicate.map(|(path, at)| (path, position(text, at)))
}

/// Calls `visit` for every value of a document, those inside a value before the value itself.
pub(crate) fn visit_values(text: &str, visit: &mut Visit<'_>) {
    Scanner::new(text).walk(visit);
}

pub(super) fn position(text: &str, at: usize) -> Position {
    let before = &text[..at.min(text.len())];
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    Position {
        line: before.matches('\n').count() + 1,
        column: before[line_start..].chars().count() + 1,
    }
}

/// A value in the text of a document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Found<'f> {
    pub(crate) path: &'f [Part],
    /// Its key with the quotes; empty, and at the value, in a list.
    pub(crate) key: Range<usize>,
    pub(crate) value: Range<usize>,
}

pub(crate) type Visit<'v> = dyn FnMut(Found<'_>) + 'v;

struct Scanner<'t> {
    text: &'t str,
    at: usize,
    path: Vec<Part>,
    duplicate: Option<(Path, usize)>,
}

impl<'t> Scanner<'t> {
    fn new(text: &'t str) -> Self {
        Self { text, at: 0, path: Vec::new(), duplicate: None }
    }

    fn walk(&mut self, visit: &mut Visit<'_>) {
        let start = self.next_token();
        self.value(start..start, visit);
    }

    /// Skips white space, commas and colons. Returns the offset of the next token.
    fn next_token(&mut self) -> usize {
        let rest = &self.text.as_bytes()[self.at..];
        let skip = |byte: &&u8| byte.is_ascii_whitespace() || matches!(**byte, b',' | b':');
        self.at += rest.iter().take_while(skip).count();
        self.at
    }

    fn byte(&self) -> Option<u8> {
        self.text.as_bytes().get(self.at).copied()
    }

    fn value(&mut self, key: Range<usize>, visit: &mut Visit<'_>) {
        let start = self.at;
        match self.byte() {
            Some(b'{') => self.object(visit),
            Some(b'[') => self.list(visit),
            Some(b'"') => {
                self.string();
            }
            Some(_) | None => {
                let rest = &self.text.as_bytes()[self.at..];
                let inside = |byte: &&u8| {
                    !byte.is_ascii_whitespace() && !matches!(**byte, b',' | b'}' | b']')
                };
                self.at += rest.iter().take_while(inside).count();
            }
        }
        visit(Found { path: &self.path, key, value: start..self.at });
    }

    fn object(&mut self, visit: &mut Visit<'_>) {
        self.at += 1;
        let mut seen = BTreeSet::new();
        loop {
            let key_at = self.next_token();
            if self.byte() != Some(b'"') {
                self.at += 1;
                return;
            }
            let key = self.string();
            let key_range = key_at..self.at;
            let is_new = seen.insert(key.clone());
            self.path.push(Part::Key(key));
            if !is_new && self.duplicate.is_none() {
                self.duplicate = Some((Path::from(self.path.clone()), key_at));
            }
            self.next_token();
            self.value(key_range, visit);
            self.path.pop();
        }
    }

    fn list(&mut self, visit: &mut Visit<'_>) {
        self.at += 1;
        for index in 0.. {
            let start = self.next_token();
            if matches!(self.byte(), Some(b']') | None) {
                self.at += 1;
                return;
            }
            self.path.push(Part::Index(index));
            self.value(start..start, visit);
            self.path.pop();
        }
    }

    /// Skips a string and returns its value.
    fn string(&mut self) -> String {
        let start = self.at;
        self.at += 1;
        while let Some(byte) = self.byte() {
            match byte {
                b'\\' => self.at += 2,
                b'"' => break,
                _ => self.at += 1,
            }
        }
        self.at += 1;
        let raw = self.text.get(start..self.at).unwrap_or_default();
        serde_json::from_str(raw).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"{
  "name": "a \"quoted\" name",
  "steps": [
    {"at": "1ms", "do": {"heal": {}}},
    {"at": "2ms", "é": 1, "do": {"crash": {"node": "n9"}}}
  ]
}"#;

    fn steps(index: usize) -> Path {
        Path::root().key("steps").index(index)
    }

    fn at(line: usize, column: usize) -> Position {
        Position { line, column }
    }

    #[test]
    fn values_keys_and_entries_are_located() {
        assert_eq!(locate(TEXT, &Path::root(), false), at(1, 1));
        assert_eq!(locate(TEXT, &steps(1), false), at(5, 5));
        let node = steps(1).key("do").key("crash").key("node");
        assert_eq!(locate(TEXT, &node, false), at(5, 52), "columns count characters");
        assert_eq!(locate(TEXT, &node, true), at(5, 44));
    }

    #[test]
    fn missing_value_is_located_at_its_innermost_existing_parent() {
        assert_eq!(locate(TEXT, &steps(0).key("say"), true), at(4, 5));
        assert_eq!(locate(TEXT, &steps(7), false), at(3, 12));
    }

    #[test]
    fn duplicate_key_is_found_in_spite_of_escapes() {
        assert_eq!(duplicate_key(TEXT), None);
        let text = r#"{"a": {"b": [1, {}], "c": 2, "\u0062": 3}}"#;
        assert_eq!(duplicate_key(text), Some((Path::root().key("a").key("b"), at(1, 30))));
    }
}
