//! Lists and objects without quotes, which every shell passes on unchanged: `{never:[a,b]}`.

use serde_json::{Value, json};
use sim_engine::Duration;

/// Reads a list or an object whose texts may be bare words. A word ends before `,`, `]` or `}`, and
/// a key before `:`. A text with such a sign stands in single quotes.
pub(crate) fn bare_value(text: &str) -> Option<Value> {
    let mut rest = text.trim();
    if !rest.starts_with(['[', '{']) {
        return None;
    }

    let mut json = String::new();
    let mut brackets = Vec::new();
    while let Some(first) = rest.chars().next() {
        let is_key = brackets.last() == Some(&'{') && json.ends_with(['{', ',']);
        let length = match first {
            '[' | '{' => {
                brackets.push(first);
                1
            }
            ']' | '}' => {
                brackets.pop();
                1
            }
            ',' | ':' => 1,
            '"' => quoted_length(rest)?,
            '\'' => rest[1..].find('\'')? + 2,
            _ if is_key => rest.find([':', ',', '}'])?,
            _ => rest.find([',', ']', '}'])?,
        };

        let token = rest[..length].trim_end();
        let is_json = "[]{},:\"".contains(first) || (!is_key && token.parse::<Value>().is_ok());
        if is_json {
            json.push_str(token);
        } else if first == '\'' {
            json.push_str(&Value::from(&token[1..length - 1]).to_string());
        } else {
            json.push_str(&bare_word(token).to_string());
        }
        rest = rest[length..].trim_start();
    }
    super::value_of(&json)
}

/// Reads a range of durations, such as `1ms..5ms`. Any other word is a text.
pub(crate) fn bare_word(word: &str) -> Value {
    let is_duration = |end: &str| end.parse::<Duration>().is_ok();
    match word.split_once("..") {
        Some((min, max)) if is_duration(min) && is_duration(max) => json!({"min": min, "max": max}),
        Some(_) | None => Value::from(word),
    }
}

/// The length of the JSON string with which a text begins.
fn quoted_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<Value>();
    values.next()?.ok()?;
    Some(values.byte_offset())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_quotes_and_ranges_are_no_part_of_a_text() {
        let expected =
            json!({"key": ["x", "1", "{b},0", ""], "delay": {"min": "1ms", "max": "5ms"}});
        assert_eq!(bare_value("{'key':['x','1','{b},0',''],delay:1ms..5ms}"), Some(expected));
        assert_eq!(bare_value("['x]"), None);
    }

    #[test]
    fn bare_words_are_texts_and_the_rest_is_json() {
        let text =
            r#"{never: [+odown, a follower], at:1.5s, n:-2, 7:true, to:a:b, say:"a, }", none:{},}"#;
        let expected = json!({
            "never": ["+odown", "a follower"], "at": "1.5s", "n": -2, "7": true, "to": "a:b",
            "say": "a, }", "none": {},
        });
        assert_eq!(bare_value(text), Some(expected));
        assert_eq!(bare_value("[[甲],[rest]]"), Some(json!([["甲"], ["rest"]])));
    }

    #[test]
    fn a_caption_or_an_unfinished_value_is_not_read() {
        for text in ["{old} crashes", "{old}", "[a", "{a:1", "[a] b", "[\"a]", "a,b", "", "[]]"] {
            assert_eq!(bare_value(text), None, "{text}");
        }
    }
}
