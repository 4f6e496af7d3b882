//! Splits a line into words exactly as `sdssplitargs` does, for the directives with a password.

use partitura::Problem;

use crate::read::line::Line;

/// A `#` begins no comment, and quotes can begin inside a word.
pub(super) fn split(line: Line<'_>) -> Result<Vec<Vec<u8>>, Problem> {
    let mut words = Vec::new();
    let mut rest = line.text.as_bytes().trim_ascii_start();
    while !rest.is_empty() {
        let Some((word, after)) = first_word(rest) else {
            let what = "a quote must be closed, and a space must follow the closing one";
            return Err(line.problem(what, "correct the line: Redis does not start with it"));
        };
        words.push(word);
        rest = after.trim_ascii_start();
    }
    Ok(words)
}

/// The word, and the text after it.
fn first_word(text: &[u8]) -> Option<(Vec<u8>, &[u8])> {
    let is_end = |byte: &u8| byte.is_ascii_whitespace() || b"\"'".contains(byte);
    let (bare, rest) = text.split_at(text.iter().position(is_end).unwrap_or(text.len()));
    let mut word = bare.to_vec();
    let Some((&quote, mut rest)) =
        rest.split_first().filter(|(next, _)| !next.is_ascii_whitespace())
    else {
        return Some((word, rest));
    };
    while *rest.first()? != quote {
        let (byte, length) = match (quote, rest) {
            (b'"', [b'\\', b'x', high, low, ..]) => {
                hex_byte(&[*high, *low]).map_or((b'x', 2), |byte| (byte, 4))
            }
            (b'"', [b'\\', letter, ..]) => (escaped(*letter), 2),
            (b'\'', [b'\\', b'\'', ..]) => (quote, 2),
            _ => (rest[0], 1),
        };
        word.push(byte);
        rest = &rest[length..];
    }
    let after = &rest[1..];
    after.first().is_none_or(u8::is_ascii_whitespace).then_some((word, after))
}

const fn escaped(letter: u8) -> u8 {
    match letter {
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'b' => 8,
        b'a' => 7,
        other => other,
    }
}

/// The value of two hexadecimal digits.
pub(super) fn hex_byte(digits: &[u8]) -> Option<u8> {
    let &[high, low] = digits else { return None };
    let value = char::from(high).to_digit(16)? * 16 + char::from(low).to_digit(16)?;
    u8::try_from(value).ok()
}
