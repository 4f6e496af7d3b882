//! Numbers that a [`Value`] would round. In a body they are strings that begin with [`MARK`].

use serde_json::Value;

/// A code point that Unicode reserves for internal use.
pub(super) const MARK: char = '\u{fdd0}';
/// A float keeps every number of at most this many digits.
const DIGITS_KEPT: usize = 15;

/// Turns the long numbers of a JSON text into marked strings.
pub(super) fn protect(json: &str) -> String {
    let mut protected = String::with_capacity(json.len());
    let mut rest = json;
    while let Some(start) = rest.find(|c: char| c == '"' || c == '-' || c.is_ascii_digit()) {
        let (before, from) = rest.split_at(start);
        let is_string = from.starts_with('"');
        let length = if is_string { string_length(from) } else { number_length(from) };
        let (token, after) = from.split_at(length);
        protected.push_str(before);
        if !is_string && is_rounded(token) {
            protected.extend(['"', MARK].into_iter().chain(token.chars()).chain(['"']));
        } else {
            protected.push_str(token);
        }
        rest = after;
    }
    protected + rest
}

/// Returns the JSON text of a value, with its long numbers as they were written.
pub(super) fn text(value: &Value) -> String {
    let marked = value.to_string();
    let opening = format!("\"{MARK}");
    let mut parts = marked.split(&opening);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once('"').filter(|(number, _)| is_rounded(number)) {
            Some((number, rest)) => text.extend([number, rest]),
            None => text.extend([&opening, part]),
        }
    }
    text
}

fn string_length(text: &str) -> usize {
    let mut is_escaped = false;
    for (index, byte) in text.bytes().enumerate().skip(1) {
        if byte == b'"' && !is_escaped {
            return index + 1;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    text.len()
}

fn number_length(text: &str) -> usize {
    text.find(|c: char| !c.is_ascii_digit() && !"+-.eE".contains(c)).unwrap_or(text.len())
}

fn is_rounded(token: &str) -> bool {
    if token.len() <= DIGITS_KEPT || token.parse::<i64>().is_ok() || token.parse::<u64>().is_ok() {
        return false;
    }
    let is_number = serde_json::from_str::<serde::de::IgnoredAny>(token).is_ok();
    let is_kept = token.parse::<serde_json::Number>().is_ok_and(|read| read.to_string() == token);
    is_number && number_length(token) == token.len() && !is_kept
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_digits() {
        for json in [
            "[340282366920938463463374607431768211455,-9223372036854775809,18446744073709551615]",
            r#"{"a":{"b":0.12345678901234567890123},"c":1.5}"#,
            r#"["\\","\" 340282366920938463463374607431768211455",true]"#,
        ] {
            assert_eq!(text(&serde_json::from_str(&protect(json)).unwrap()), json);
        }
    }
}
