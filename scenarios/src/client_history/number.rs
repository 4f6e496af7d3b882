//! Numbers by their value: `2`, `2.0`, `2N` and `0.2e1` are equal. No digit is lost.

use history_checkers::Value;

/// A number with more zeros than this keeps an exponent.
const ZEROS_MAX: usize = 40;

/// The value of a word, if it is a number.
pub(super) fn number(word: &str) -> Option<Value> {
    let word = word.strip_suffix(['N', 'M']).unwrap_or(word);
    let sign = if word.starts_with('-') { "-" } else { "" };
    let word = word.strip_prefix(['-', '+']).unwrap_or(word);
    if !word.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let (mantissa, exponent) = word.split_once(['e', 'E']).unwrap_or((word, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all = format!("{whole}{fraction}");
    if !all.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let significant = all.trim_start_matches('0');
    let digits = significant.trim_end_matches('0');
    let exponent = i64::from(exponent.parse::<i32>().ok()?)
        + i64::try_from(significant.len() - digits.len()).ok()?
        - i64::try_from(fraction.len()).ok()?;
    let places = usize::try_from(exponent.unsigned_abs()).ok()?;
    let text = match digits.len().checked_sub(places) {
        _ if digits.is_empty() => "0".to_owned(),
        _ if places > ZEROS_MAX => format!("{sign}{digits}e{exponent}"),
        _ if exponent >= 0 => format!("{sign}{digits}{}", "0".repeat(places)),
        Some(point @ 1..) => format!("{sign}{}.{}", &digits[..point], &digits[point..]),
        Some(_) | None => format!("{sign}0.{digits:0>places$}"),
    };
    Some(text.parse().map_or_else(|_| Value::decimal(&text), Value::Int))
}
