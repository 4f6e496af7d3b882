//! Clock faults.
//!
//! A node has two clocks, as in an operating system. The time of day
//! ([`StepContext::local_now`](crate::StepContext::local_now)) can be wrong and can jump. The
//! monotonic clock ([`StepContext::monotonic`](crate::StepContext::monotonic)) can only run fast or
//! slow. Timers use the monotonic clock. A crash does not change the clocks.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::InvalidOption;
use super::form::{list, part_faults};
use crate::rate::PerMillion;
use crate::rng::Rng;
use crate::time::Duration;

part_faults! {
    /// Changes the clocks of some nodes, whether they are up or down.
    ClockFault { change } in Clock

    /// A change of a clock.
    ClockChange {
        /// A clock is ahead or behind by a constant time.
        ///
        /// The time of day differs from the true time by this much, whatever it was before. It
        /// never shows less than 0: a clock set back too far stops at 0 until the true time catches
        /// up.
        "clock-offset" Offset {
            /// The difference.
            by: Shift,
        },
        /// A clock jumps.
        ///
        /// The time of day changes at once, as with a leap second or a manual correction.
        "clock-step" Step {
            /// The size of the jump.
            by: Shift,
        },
        /// A clock runs too fast or too slow.
        ///
        /// This applies to both clocks. Timers already set keep their duration.
        "clock-drift" Drift {
            /// Parts per million, from -500000 to 1000000: with 200 it gains 200 µs per second.
            ppm: i32,
        },
        /// Both clocks become accurate. This can make the time of day jump.
        "clear-clock" Clear,
    }
}

/// A difference of clocks. In files a string with a sign: `"+200ms"`, `"-3s"`.
///
/// ```
/// use sim_engine::{Duration, faults::Shift};
/// assert_eq!("-3s".parse(), Ok(Shift::Behind(Duration::secs(3))));
/// assert!("3s".parse::<Shift>().is_err());
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Shift {
    /// Ahead of the true time.
    Ahead(Duration),
    /// Behind the true time.
    Behind(Duration),
}

impl ClockChange {
    /// The accepted range of `ppm`.
    pub const DRIFT: std::ops::RangeInclusive<i32> = -500_000..=1_000_000;

    pub(super) fn check_drift(ppm: i32) -> Result<(), InvalidOption> {
        if Self::DRIFT.contains(&ppm) {
            return Ok(());
        }
        let least = Self::DRIFT.start();
        let greatest = Self::DRIFT.end();
        let what = format!("`ppm` must be between {least} and {greatest}; found {ppm}");
        Err(InvalidOption { field: Some("ppm"), what, hint: None })
    }

    pub(super) fn draw_drift(rng: &mut Rng) -> Self {
        Self::Drift { ppm: i32::try_from(rng.between(0, 200_000)).unwrap_or(0) - 100_000 }
    }

    /// A short description for figures.
    pub fn words(self) -> String {
        match self {
            Self::Offset { .. } | Self::Drift { .. } => format!("clock {}", self.error()),
            Self::Step { by: Shift::Ahead(by) } => format!("clock jumps {by} forward"),
            Self::Step { by: Shift::Behind(by) } => format!("clock jumps {by} back"),
            Self::Clear => "clock faults cleared".to_owned(),
        }
    }

    /// The lasting error of the clock: `5 ms ahead`, `2 % slow`. Empty if there is none.
    pub(super) fn error(self) -> String {
        match self {
            Self::Offset { by: Shift::Ahead(by) } => format!("{by} ahead"),
            Self::Offset { by: Shift::Behind(by) } => format!("{by} behind"),
            Self::Drift { ppm } if ppm.unsigned_abs() >= 10_000 => {
                let way = if ppm < 0 { "slow" } else { "fast" };
                format!("{} {way}", PerMillion(ppm.unsigned_abs()))
            }
            Self::Drift { ppm } if ppm < 0 => format!("{} ppm slow", ppm.unsigned_abs()),
            Self::Drift { ppm } => format!("{ppm} ppm fast"),
            Self::Step { .. } | Self::Clear => String::new(),
        }
    }
}

impl<S: std::fmt::Display> ClockFault<S> {
    pub(super) fn sentence(&self) -> String {
        let clock = format!("the clock of {}", list(&self.nodes));
        match self.change {
            ClockChange::Offset { by } => format!("{clock} is off by {by}"),
            ClockChange::Step { by } => format!("{clock} jumps by {by}"),
            ClockChange::Drift { ppm } => format!("{clock} gains {ppm} ppm"),
            ClockChange::Clear => format!("{clock} is corrected"),
        }
    }
}

impl Shift {
    /// Draws a difference of 1 ms to 1 s in either direction.
    pub(super) fn draw(rng: &mut Rng) -> Self {
        let by = Duration::millis(rng.between(1, 1_000));
        if rng.chance(500_000) { Self::Ahead(by) } else { Self::Behind(by) }
    }
}

impl std::fmt::Display for Shift {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Ahead(by) => write!(f, "+{}", by.exact()),
            Self::Behind(by) => write!(f, "-{}", by.exact()),
        }
    }
}

impl std::str::FromStr for Shift {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_at_checked(1) {
            Some(("+", rest)) => rest.parse().map(Self::Ahead),
            Some(("-", rest)) => rest.parse().map(Self::Behind),
            _ => Err(format!(
                "expected a duration with a sign, such as `+200ms` or `-3s`; found `{text}`"
            )),
        }
    }
}

impl serde::Serialize for Shift {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for Shift {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

impl JsonSchema for Shift {
    fn schema_name() -> Cow<'static, str> {
        "ClockShift".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "How far a clock is moved: `+200ms`, `-3s`.",
            "type": "string",
            "pattern": r"^[+-]\+?[0-9]+(ns|us|ms|s)$"
        })
    }
}
