//! JSON as people write it: with comments and trailing commas.

use std::borrow::Cow;

use serde_json::Value;

/// Replaces comments and trailing commas with spaces, so that offsets and line numbers stay the
/// same. Anything else, such as a comment without an end, is left to the parser.
pub fn plain_json(text: &str) -> Cow<'_, str> {
    let mut blanks = Vec::new();
    let mut at = 0;
    // The last comma, if it follows a value and no other value has begun since.
    let mut comma = None;
    let mut last = b'[';
    while let Some(&byte) = text.as_bytes().get(at) {
        if let Some(length) = comment_length(&text.as_bytes()[at..]) {
            blanks.push(at..at + length);
            at += length;
            continue;
        }
        if !byte.is_ascii_whitespace() {
            if matches!(byte, b']' | b'}') {
                blanks.extend(comma.map(|comma| comma..comma + 1));
            }
            comma = (byte == b',' && !b"[{,:".contains(&last)).then_some(at);
            last = byte;
        }
        at += if byte == b'"' { string_length(&text.as_bytes()[at..]) } else { 1 };
    }
    if blanks.is_empty() {
        return Cow::Borrowed(text);
    }
    let mut bytes = text.as_bytes().to_vec();
    for index in blanks.into_iter().flatten() {
        if !bytes[index].is_ascii_whitespace() {
            bytes[index] = b' ';
        }
    }
    Cow::Owned(String::from_utf8(bytes).expect("whole characters were replaced"))
}

/// The value of a text; `None` if it is not JSON.
pub(crate) fn value_of(text: &str) -> Option<Value> {
    serde_json::from_str(&plain_json(text)).ok()
}

fn comment_length(rest: &[u8]) -> Option<usize> {
    match rest {
        [b'/', b'/', ..] => Some(rest.iter().take_while(|byte| !b"\r\n".contains(byte)).count()),
        [b'/', b'*', inside @ ..] => Some(inside.windows(2).position(|end| end == b"*/")? + 4),
        _ => None,
    }
}

fn string_length(rest: &[u8]) -> usize {
    let mut length = 1;
    while let Some(byte) = rest.get(length) {
        length += if *byte == b'\\' { 2 } else { 1 };
        if *byte == b'"' {
            break;
        }
    }
    length
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sim_engine::{Rng, RngPurpose};

    use super::*;

    #[test]
    fn only_a_comma_after_a_value_can_be_left_over() {
        assert_eq!(value_of("[1, /* two */ ]"), Some(json!([1])));
        for text in ["[,]", "[1,,]", "{\"a\":,}", "[1 /* open", "1,", "[1 / 2]"] {
            assert_eq!(value_of(text), None, "{text}");
        }
    }

    #[test]
    fn comments_between_any_tokens_change_nothing() {
        const TOKENS: &str = r#"{ "a//b" : [ 1 , "/*\"" , { } , "\\" ] , "节,]" : "*/" }"#;
        const GAPS: [&str; 6] = ["", "\r\n", "// \"注释 ]\n", "/* , */", "/**/", "/* // \n **/"];
        let expected: Value = TOKENS.parse().unwrap();
        for seed in 0..500 {
            let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
            let mut text = String::new();
            for token in TOKENS.split(' ') {
                let can_trail = ["]", "}"].contains(&token) && text.ends_with('"');
                text += if can_trail && rng.below(2) == 0 { "," } else { "" };
                text += GAPS[usize::try_from(rng.below(6)).unwrap()];
                text += token;
            }
            assert_eq!(value_of(&text).as_ref(), Some(&expected), "{text}");
            assert_eq!(plain_json(&text).len(), text.len());
        }
    }
}
