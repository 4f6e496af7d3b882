//! Rates of faults.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;

/// A rate per million. In files a percentage with at most four decimals: `"1%"`, `"0.05%"`.
///
/// ```
/// use sim_engine::PerMillion;
/// assert_eq!("0.05%".parse(), Ok(PerMillion(500)));
/// assert_eq!(PerMillion(125_000).to_string(), "12.5 %");
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct PerMillion(pub u32);

impl FromStr for PerMillion {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let rate = read_percent(text).filter(|rate| *rate <= 1_000_000);
        rate.map(Self).ok_or_else(|| not_a_rate(text))
    }
}

fn not_a_rate(text: &str) -> String {
    let percent = |rate| PerMillion(rate).to_string().replace(' ', "");
    match read_percent(&format!("{text}%")) {
        // Up to 1, a number can be a fraction or a percentage.
        Some(rate @ 1..=10_000) => {
            let as_fraction = percent(rate * 100);
            format!("`{text}` lacks a unit; write `{as_fraction}`, or `{}`", percent(rate))
        }
        Some(rate @ ..=1_000_000) => format!("`{text}` lacks a unit; write `{}`", percent(rate)),
        _ => format!(
            "`{text}` is not a rate; write 0% to 100% with at most four decimals, such as `0.05%`"
        ),
    }
}

fn read_percent(text: &str) -> Option<u32> {
    let number = text.strip_suffix('%')?.trim_end();
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    let is_number = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    let ends_in_point = number.ends_with('.');
    if !is_number(whole) || !is_number(decimals) || decimals.len() > 4 || ends_in_point {
        return None;
    }
    let whole: u32 = whole.parse().ok()?;
    let rest: u32 = format!("{decimals:0<4}").parse().ok()?;
    whole.checked_mul(10_000)?.checked_add(rest)
}

impl fmt::Display for PerMillion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let whole = self.0 / 10_000;
        let rest = self.0 % 10_000;
        let decimals = format!(".{rest:04}");
        write!(f, "{whole}{} %", decimals.trim_end_matches('0').trim_end_matches('.'))
    }
}

impl<'de> Deserialize<'de> for PerMillion {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Value::deserialize(deserializer)? {
            Value::String(text) => text.parse().map_err(de::Error::custom),
            Value::Number(number) if number.as_u64() == Some(0) => Ok(Self(0)),
            other => Err(de::Error::custom(not_a_rate(&other.to_string()))),
        }
    }
}

impl Serialize for PerMillion {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.to_string().replace(' ', ""))
    }
}

impl JsonSchema for PerMillion {
    fn schema_name() -> Cow<'static, str> {
        "Rate".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A rate from `0%` to `100%`, with at most four decimals: `0.05%`.",
            "type": "string",
            "pattern": r"^0*(100(\.0{1,4})?|[0-9]{1,2}(\.[0-9]{1,4})?)\s*%$"
        })
    }
}

/// For fields that contain the number of a [`PerMillion`].
pub(crate) mod per_million {
    use super::{Deserialize, Deserializer, PerMillion, Serialize, Serializer};

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(crate) fn serialize<S: Serializer>(rate: &u32, serializer: S) -> Result<S::Ok, S::Error> {
        PerMillion(*rate).serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
        PerMillion::deserialize(deserializer).map(|rate| rate.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentages_are_read_exactly() {
        let cases = [
            ("0%", 0),
            ("1%", 10_000),
            ("0.05%", 500),
            ("12.5 %", 125_000),
            ("100%", 1_000_000),
            ("0.0001%", 1),
        ];
        for (text, expected) in cases {
            assert_eq!(text.parse(), Ok(PerMillion(expected)), "{text}");
            let printed = PerMillion(expected).to_string();
            assert_eq!(printed.parse(), Ok(PerMillion(expected)), "{printed}");
        }
    }

    #[test]
    fn invalid_percentages_are_rejected() {
        for text in ["", "%", "101", "101%", "-1%", "1.%", ".5%", "0.00001%", "1e1%", "ten %"] {
            let error = text.parse::<PerMillion>().unwrap_err();
            assert!(error.contains("is not a rate"), "{text}: {error}");
        }
    }
}
