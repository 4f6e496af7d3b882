//! Durations as people type them and as the program prints them.

use std::fmt;
use std::str::FromStr;

use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer};

use super::Duration;

const SECOND: u64 = 1_000_000_000;

/// The nanoseconds of a unit. `M` is left out: it can mean months or millions.
fn scale(unit: &str) -> Option<u64> {
    Some(match &*unit.to_lowercase() {
        _ if unit == "M" => return None,
        "ns" | "nanosecond" | "nanoseconds" | "纳秒" => 1,
        "us" | "µs" | "μs" | "microsecond" | "microseconds" | "微秒" => 1_000,
        "ms" | "msec" | "millisecond" | "milliseconds" | "毫秒" => 1_000_000,
        "s" | "sec" | "secs" | "second" | "seconds" | "秒" => SECOND,
        "m" | "min" | "mins" | "minute" | "minutes" | "分" | "分钟" => 60 * SECOND,
        "h" | "hr" | "hour" | "hours" | "小时" => 3_600 * SECOND,
        _ => return None,
    })
}

/// Why a text is no duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flaw {
    Form,
    Comma,
    NoUnit,
    TooFine,
    TooLong,
}

impl Flaw {
    fn of(self, text: &str) -> String {
        match self {
            Self::Form => format!(
                "`{text}` is not a duration; write a number and ns, us, ms, s, min or h, such as \
                 `150ms`"
            ),
            Self::Comma => format!(
                "the comma in `{text}` can separate decimals or thousands; write `1.5s` or `1500ms`"
            ),
            Self::NoUnit => format!("`{text}` lacks a unit; write `{text}ms` or `{text}s`"),
            Self::TooFine => format!("`{text}` is not a whole number of nanoseconds"),
            Self::TooLong => format!("`{text}` is too long; the maximum is about 584 years"),
        }
    }
}

/// The nanoseconds of a decimal number of units, computed exactly.
fn nanos_of(number: &str, scale: u64) -> Result<u64, Flaw> {
    let number = number.replace('_', "");
    let (whole, decimals) = number.split_once('.').unwrap_or((&number, ""));
    if whole.is_empty() && decimals.is_empty() || decimals.contains('.') {
        return Err(Flaw::Form);
    }
    let decimals = decimals.trim_end_matches('0');
    let places = u32::try_from(decimals.len()).ok().filter(|places| *places <= 15);
    let divisor = 10_u128.pow(places.ok_or(Flaw::TooFine)?);
    let digits: u128 = format!("0{whole}{decimals}").parse().map_err(|_| Flaw::TooLong)?;
    let scaled = digits.checked_mul(scale.into()).ok_or(Flaw::TooLong)?;
    if !scaled.is_multiple_of(divisor) {
        return Err(Flaw::TooFine);
    }
    u64::try_from(scaled / divisor).map_err(|_| Flaw::TooLong)
}

/// Reads one part, or several with decreasing units such as `1m30s`.
fn total(text: &str) -> Result<u64, Flaw> {
    let mut rest = text.trim();
    rest = rest.strip_prefix('+').unwrap_or(rest);
    if rest == "0" {
        return Ok(0);
    }
    let mut sum = 0_u64;
    let mut last_scale = u64::MAX;
    loop {
        let after_number = rest.trim_start_matches(|c: char| matches!(c, '0'..='9' | '.' | '_'));
        let number = &rest[..rest.len() - after_number.len()];
        let after_space = after_number.trim_start();
        rest = after_space.trim_start_matches(char::is_alphabetic);
        let unit = &after_space[..after_space.len() - rest.len()];
        let scale = match scale(unit) {
            Some(scale) if scale < last_scale => scale,
            _ if number.is_empty() => return Err(Flaw::Form),
            _ if after_number.starts_with(',') => return Err(Flaw::Comma),
            _ if after_space.is_empty() && last_scale == u64::MAX => return Err(Flaw::NoUnit),
            _ => return Err(Flaw::Form),
        };
        sum = sum.checked_add(nanos_of(number, scale)?).ok_or(Flaw::TooLong)?;
        last_scale = scale;
        rest = rest.trim_start();
        if rest.is_empty() {
            return Ok(sum);
        }
    }
}

impl FromStr for Duration {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        total(text).map(Self).map_err(|flaw| flaw.of(text))
    }
}

impl<'de> Deserialize<'de> for Duration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Written)
    }
}

/// A number is read like its text, so that its error names the missing unit.
struct Written;

impl Visitor<'_> for Written {
    type Value = Duration;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a duration such as `150ms`")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Duration, E> {
        text.parse().map_err(E::custom)
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<Duration, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<Duration, E> {
        self.visit_str(&number.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Rng, RngPurpose};

    #[test]
    fn usual_spellings_are_read() {
        for text in ["90s", "1.5min", "1m30s", " 1 min 30 s", "90_000 ms", ".025h", "1.50 分钟"] {
            assert_eq!(total(text), Ok(90 * SECOND), "{text}");
        }
    }

    #[test]
    fn an_error_names_its_cause() {
        for (text, flaw) in [
            ("1,5s", Flaw::Comma),
            ("900", Flaw::NoUnit),
            ("1.5ns", Flaw::TooFine),
            ("1M", Flaw::Form),
            ("1s1s", Flaw::Form),
            ("1m30", Flaw::Form),
            ("1.2.3s", Flaw::Form),
            (".s", Flaw::Form),
            ("5124096h", Flaw::TooLong),
        ] {
            assert_eq!(total(text), Err(flaw), "{text}");
        }
    }

    #[test]
    fn what_is_printed_is_read_again() {
        let mut rng = Rng::new(1, RngPurpose::Workload, 0);
        for bits in (1..64).cycle().take(2_000) {
            let length = Duration(rng.below(1 << bits));
            assert_eq!(length.exact().parse(), Ok(length));
            assert_eq!(length.to_string().parse(), Ok(Duration(length.0 / 1_000 * 1_000)));
        }
    }

    #[test]
    fn no_text_is_read_as_another_duration() {
        const PARTS: [&str; 12] =
            ["0", "7", "99999999999", ".", "_", ",", " ", "m", "s", "秒", "-", "+"];
        let mut rng = Rng::new(2, RngPurpose::Workload, 0);
        for _ in 0..20_000 {
            let parts = (0..=rng.below(6)).map(|_| PARTS[usize::try_from(rng.below(12)).unwrap()]);
            let text: String = parts.collect();
            let Ok(nanos) = total(&text) else { continue };
            assert!(!text.contains([',', '-']), "{text}");
            assert_eq!(nanos == 0, !text.contains(['7', '9']), "{text}");
        }
    }
}
