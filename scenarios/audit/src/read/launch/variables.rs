//! Environment variables, and their expansion as Compose does it.

use std::collections::BTreeMap;

use partitura::Problem;

use super::snippet::{Snippet, statements};
use super::store::Store;

/// Beyond this length of a result, variables stay unexpanded.
const BYTES_MAX: usize = 64 << 10;
const DEPTH_MAX: usize = 8;

/// What can stand between a name and its value in a file of variables.
pub(super) const COMPOSE_SEPARATORS: &[char] = &['=', ':'];
pub(super) const SHELL_SEPARATORS: &[char] = &['='];

#[derive(Clone, Default)]
pub(super) struct Variables(pub(super) BTreeMap<String, Snippet>);

impl Variables {
    /// The value, unless it is empty.
    pub(super) fn get(&self, name: &str) -> Option<&Snippet> {
        self.0.get(name).filter(|value| !value.text.is_empty())
    }

    pub(super) fn set(&mut self, name: &str, value: Snippet) {
        self.0.insert(name.to_owned(), value);
    }

    /// Sets each `NAME=VALUE` among the words.
    pub(super) fn assign(&mut self, words: &[Snippet]) {
        for word in words {
            if let Some((name, value)) = assignment(&word.text) {
                self.set(name, word.with(value));
            }
        }
    }

    /// Reads a `.env`, an `env_file` or an `EnvironmentFile`.
    pub(super) fn load(
        &mut self,
        lines: &[Snippet],
        separators: &[char],
        store: &mut Store<'_>,
    ) -> Result<(), Problem> {
        for statement in statements(lines) {
            let text = statement.text.replace("\\\n", "");
            let exported =
                text.strip_prefix("export").filter(|rest| rest.starts_with(char::is_whitespace));
            let Some((name, rest)) = exported.unwrap_or(&text).split_once(separators) else {
                continue;
            };
            let is_literal = rest.trim_start().starts_with('\'');
            let value = bare_value(rest);
            let value = if is_literal { value } else { self.expand(&value) };
            store.spend(&statement, value.len())?;
            self.set(name.trim(), statement.with(value));
        }
        Ok(())
    }

    /// A variable without a value stays as `${NAME?}`, so that a setting with it is refused.
    pub(super) fn expand(&self, text: &str) -> String {
        self.expand_nested(text, 0)
    }

    fn expand_nested(&self, text: &str, depth: usize) -> String {
        let mut result = String::new();
        let mut rest = text;
        while let Some((head, tail)) = rest.split_once('$')
            && result.len() < BYTES_MAX
            && depth < DEPTH_MAX
        {
            let (reference, after) = if let Some(braced) = tail.strip_prefix('{') {
                let Some(parts) = closed(braced, '{', '}') else { break };
                parts
            } else {
                tail.split_at(name_length(tail))
            };
            result.push_str(head);
            rest = after;
            if reference.is_empty() {
                result.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
            } else {
                result.push_str(&self.value(reference, depth));
            }
        }
        result + rest
    }

    /// `NAME`, `NAME:-default`, `NAME:+other` or `NAME:?error`, each also without the colon.
    fn value(&self, reference: &str, depth: usize) -> String {
        let (name, rule) = reference.split_at(name_length(reference));
        let (value, rule) = match rule.strip_prefix(':') {
            Some(rule) => (self.get(name), rule),
            None => (self.0.get(name), rule),
        };
        match (value, rule.split_at_checked(1)) {
            (None, Some(("-" | "=", other))) | (Some(_), Some(("+", other))) => {
                self.expand_nested(other, depth + 1)
            }
            (None, Some(("+", _))) => String::new(),
            (Some(value), None | Some(("-" | "=" | "?", _))) => value.text.clone(),
            _ => format!("${{{name}?}}"),
        }
    }
}

/// A value without its quotes and its comment. Between quotes, `#` begins none.
fn bare_value(text: &str) -> String {
    let in_quotes = |quote: &str| {
        let inner = text.trim_start().strip_prefix(quote)?;
        let is_end = |&index: &usize| {
            let after = inner[index + 1..].trim_start();
            !inner[..index].ends_with('\\') && (after.is_empty() || after.starts_with('#'))
        };
        let end = inner.match_indices(quote).map(|(index, _)| index).find(is_end)?;
        Some(inner[..end].replace(&format!("\\{quote}"), quote))
    };
    let plain = || text.split(" #").next().unwrap_or_default().trim().to_owned();
    in_quotes("\"").or_else(|| in_quotes("'")).unwrap_or_else(plain)
}

pub(super) fn name_length(text: &str) -> usize {
    text.bytes().take_while(|&byte| byte.is_ascii_alphanumeric() || byte == b'_').count()
}

pub(super) fn assignment(text: &str) -> Option<(&str, &str)> {
    text.split_once('=').filter(|(name, _)| !name.is_empty() && name_length(name) == name.len())
}

/// Whether a word is one variable without a value.
pub(super) fn is_variable(word: &str) -> bool {
    let Some(reference) = word.strip_prefix('$') else { return false };
    let name = reference.trim_start_matches('{').trim_end_matches(['?', '}']);
    name_length(name) == name.len()
}

/// The text before and after the bracket that closes an open one.
pub(super) fn closed(text: &str, opening: char, closing: char) -> Option<(&str, &str)> {
    let mut open = 1_usize;
    let end = text.find(|letter: char| {
        open += usize::from(letter == opening);
        open -= usize::from(letter == closing);
        open == 0
    })?;
    Some((&text[..end], &text[end + 1..]))
}

#[cfg(test)]
mod tests {
    use super::bare_value;

    #[test]
    fn values_are_those_of_docker_compose() {
        for (text, value) in [
            (r#""a #b" # c"#, "a #b"),
            ("'a #b'", "a #b"),
            (r#""a\"b""#, "a\"b"),
            ("a#b # c", "a#b"),
            ("it'", "it'"),
        ] {
            assert_eq!(bare_value(text), value);
        }
    }
}
