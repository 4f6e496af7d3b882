//! Simulated time in whole nanoseconds.

mod reading;
mod spoken;

use std::borrow::Cow;
use std::fmt;
use std::ops::{Add, Sub};

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};

/// A point in simulated time: nanoseconds since the start of the run.
///
/// ```
/// use sim_engine::{Duration, Instant};
/// let later = Instant::ZERO + Duration::millis(250);
/// assert_eq!(later.to_string(), "250 ms");
/// assert_eq!(later - Instant::ZERO, Duration::millis(250));
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instant(u64);

/// A duration of simulated time in nanoseconds.
///
/// In scenario files it is a string with a unit: `"150ms"`, `"10 us"`, `"1.5s"`, `"2min"`.
///
/// ```
/// use sim_engine::Duration;
/// assert_eq!("150ms".parse(), Ok(Duration::millis(150)));
/// assert_eq!(Duration::micros(1_500).to_string(), "1.5 ms");
/// assert!("5".parse::<Duration>().is_err());
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Duration(u64);

impl Instant {
    /// The start of the run.
    pub const ZERO: Self = Self(0);
    /// A time that is never reached.
    pub const NEVER: Self = Self(u64::MAX);

    /// Creates the time `nanos` nanoseconds after the start.
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Returns the number of nanoseconds since the start.
    pub const fn nanos(self) -> u64 {
        self.0
    }

    /// Returns the time since `earlier`, or zero if `earlier` is later.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration(self.0.saturating_sub(earlier.0))
    }
}

impl Duration {
    /// The zero duration.
    pub const ZERO: Self = Self(0);

    /// Creates a duration of `n` nanoseconds.
    pub const fn nanos(n: u64) -> Self {
        Self(n)
    }

    /// Creates a duration of `n` microseconds.
    pub const fn micros(n: u64) -> Self {
        Self(n * 1_000)
    }

    /// Creates a duration of `n` milliseconds.
    pub const fn millis(n: u64) -> Self {
        Self(n * 1_000_000)
    }

    /// Creates a duration of `n` seconds.
    pub const fn secs(n: u64) -> Self {
        Self(n * 1_000_000_000)
    }

    /// Returns the duration in nanoseconds.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Returns the duration in whole milliseconds, rounded down.
    pub const fn as_millis(self) -> u64 {
        self.0 / 1_000_000
    }

    /// Returns the exact form for scenario files: `150ms`, `1500us`.
    pub fn exact(self) -> String {
        match self.0 {
            0 => "0ms".to_owned(),
            n if n % 1_000_000_000 == 0 => format!("{}s", n / 1_000_000_000),
            n if n % 1_000_000 == 0 => format!("{}ms", n / 1_000_000),
            n if n % 1_000 == 0 => format!("{}us", n / 1_000),
            n => format!("{n}ns"),
        }
    }

    /// Returns `n` times this duration, saturating.
    #[must_use]
    pub const fn times(self, n: u64) -> Self {
        Self(self.0.saturating_mul(n))
    }
}

impl Add<Duration> for Instant {
    type Output = Self;
    fn add(self, length: Duration) -> Self {
        Self(self.0.saturating_add(length.0))
    }
}

impl Sub for Instant {
    type Output = Duration;
    fn sub(self, earlier: Self) -> Duration {
        self.since(earlier)
    }
}

impl Add for Duration {
    type Output = Self;
    fn add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

/// Writes milliseconds with at most three decimals and no trailing zeros.
fn write_millis(nanos: u64, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let whole = nanos / 1_000_000;
    let micros = nanos / 1_000 % 1_000;
    if micros == 0 {
        return write!(f, "{whole} ms");
    }
    let decimals = format!("{micros:03}");
    write!(f, "{whole}.{} ms", decimals.trim_end_matches('0'))
}

impl fmt::Display for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_millis(self.0, f)
    }
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_millis(self.0, f)
    }
}

impl Serialize for Duration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.exact())
    }
}

impl JsonSchema for Duration {
    fn schema_name() -> Cow<'static, str> {
        "Duration".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A length of simulated time: `150ms`, `10 us`, `1.5s`, `2min`.",
            "type": "string",
            "pattern": r"^\s*\+?(0|([0-9._]+\s*[^0-9\s.,-]+\s*)+)$"
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_round_trip_through_json() {
        for text in ["0ms", "150ms", "1500us", "7ns", "2s", "90s"] {
            let length: Duration = text.parse().unwrap();
            let printed = serde_json::to_string(&length).unwrap();
            assert_eq!(serde_json::from_str::<Duration>(&printed).unwrap(), length);
        }
    }

    #[test]
    fn error_of_invalid_duration_contains_the_text() {
        for text in ["", "150", "ms", "1,5s", "-1ms", "5 weeks", "0.5ns", "99999999999999999s"] {
            let error = text.parse::<Duration>().unwrap_err();
            assert!(error.contains(text), "{error}");
        }
    }
}
