//! The random faults of a scenario file.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use sim_engine::faults::Selectors;
use sim_engine::{ChaosKind, Duration, PerMillion};

/// About so many faults occur by default, however the timeout relates to the length of the run.
const USUAL_FAULTS_MIN: u64 = 6;
const USUAL_FAULTS_MAX: u64 = 100;

/// Random faults, drawn from the seed.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChaosFile {
    /// The earliest time of the first fault. Default: a tenth of `until`, or of the duration.
    #[serde(default)]
    from: Option<Duration>,
    /// The time at which the faults end and the nodes of `core` recover. Default: after two thirds
    /// of the time from `from` to the end.
    #[serde(default)]
    pub until: Option<Duration>,
    /// The kinds of faults. Each seed uses a random subset of them, with at least one. The
    /// entry `all-survived` stands for each kind that the protocols are meant to survive.
    #[serde(default = "usual")]
    #[schemars(schema_with = "super::schema::chaos_kinds")]
    pub kinds: Vec<String>,
    /// How hard each seed searches. Default: `plain`.
    #[serde(default)]
    pub search: Search,
    /// Whether a wide search adds the protocol's extra operations and commands, such as watches.
    /// Default: `true`.
    #[serde(default)]
    pub(crate) extras: Option<bool>,
    /// The interval between the starts of two faults; a single duration is its mean. Default: up
    /// to twice the time in which the protocol detects a failure.
    #[serde(default)]
    #[schemars(with = "Option<SpanFile>")]
    every: Option<Interval>,
    /// The duration of each fault. Default: a quarter to three times of that time.
    #[serde(default)]
    lasts: Option<SpanFile>,
    /// The largest number of nodes that are down at the same time.
    #[serde(default = "one")]
    pub(crate) down_max: u16,
    /// Options for single kinds of faults, by the name of the kind.
    #[serde(default)]
    pub(crate) tune: BTreeMap<String, KnobsFile>,
    /// The nodes that recover at the end; all if absent.
    #[serde(default)]
    pub(crate) core: Option<Selectors>,
    /// The time after `until` within which liveness properties must hold. If absent, the
    /// epilogue checks them.
    #[serde(default)]
    pub within: Option<Duration>,
}

/// How hard the seeds of a scenario search. Each level keeps its settings, nodes and network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Search {
    /// Faults at random times.
    #[default]
    Plain,
    /// Also faults that aim at the leader or follow an event, of related kinds, within `down_max`.
    Aimed,
    /// Also all other faults that the protocol survives, other workloads, and commands.
    Wide,
}

impl Search {
    /// Its name in files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Plain => "plain",
            Self::Aimed => "aimed",
            Self::Wide => "wide",
        }
    }
}

/// When random faults occur.
#[derive(Clone, Copy, Debug)]
pub struct ChaosTimes {
    pub from: Duration,
    pub until: Duration,
    pub(crate) every: SpanFile,
    pub(crate) lasts: SpanFile,
}

impl ChaosFile {
    /// Its times as they are written, in a run of this duration. Earlier releases ran with these.
    pub fn times(&self, duration: Duration) -> ChaosTimes {
        let after = |start: Duration, end: Duration| {
            Duration::nanos(end.as_nanos().saturating_sub(start.as_nanos()))
        };
        let from = self.from.unwrap_or_else(|| part(self.until.unwrap_or(duration), 10));
        let until = self.until.unwrap_or_else(|| from + part(after(from, duration), 3).times(2));
        let window = after(from, until);
        let usual = SpanFile { min: part(window, 10), max: part(window, 3) };
        ChaosTimes {
            from,
            until,
            every: self.every.map_or(usual, Interval::as_written),
            lasts: self.lasts.unwrap_or(usual),
        }
    }

    /// Its times for a protocol that detects a failure after `timeout`. By default, faults overlap,
    /// and most of them outlast that timeout.
    pub(crate) fn paced(&self, duration: Duration, timeout: Option<Duration>) -> ChaosTimes {
        let times = self.times(duration);
        let window = Duration::nanos(times.until.as_nanos().saturating_sub(times.from.as_nanos()));
        let timeout = timeout.unwrap_or(part(window, 10)).max(part(window, USUAL_FAULTS_MAX));
        let mean = timeout.min(part(window, USUAL_FAULTS_MIN));
        let every = SpanFile { min: part(mean, 10), max: mean.times(2) };
        let lasts = SpanFile { min: part(mean, 4), max: timeout.times(3).min(window) };
        ChaosTimes {
            every: self.every.map_or(every, Interval::without_beat),
            lasts: self.lasts.unwrap_or(lasts),
            ..times
        }
    }

    /// True if its times depend on the duration of the run.
    pub(crate) const fn scales_with_duration(&self) -> bool {
        self.until.is_none()
    }
}

impl ChaosTimes {
    /// Writes the pace into the `chaos` of a file, so that it depends on no default.
    pub(crate) fn state_pace(self, chaos: &mut serde_json::Value) {
        chaos["every"] = serde_json::json!(self.every);
        chaos["lasts"] = serde_json::json!(self.lasts);
    }
}

/// A part of a duration. Whole milliseconds read better, where there are any.
fn part(whole: Duration, divisor: u64) -> Duration {
    match whole.as_millis() / divisor {
        0 => Duration::nanos(whole.as_nanos().div_ceil(divisor)),
        millis => Duration::millis(millis),
    }
}

/// The options of one kind.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnobsFile {
    /// The duration of a fault of this kind. Default: `lasts` of `chaos`.
    #[serde(default)]
    pub(crate) lasts: Option<SpanFile>,
    /// The share of messages that are affected, for kinds with a rate. Default: 1% to 30%.
    #[serde(default)]
    pub(crate) rate: Option<RatesFile>,
    /// The largest number of nodes with this fault at the same time. Default: 1; for crashes
    /// `down_max`.
    #[serde(default)]
    pub(crate) at_once: Option<u16>,
}

/// A range of rates, both ends included.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RatesFile {
    /// The lowest rate.
    pub(crate) min: PerMillion,
    /// The highest rate.
    pub(crate) max: PerMillion,
}

/// A range of durations, or a single one.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct SpanFile {
    pub(crate) min: Duration,
    pub(crate) max: Duration,
}

/// A [`SpanFile`] in the form in which it is written.
#[derive(Clone, Copy, Debug)]
enum Interval {
    Single(Duration),
    Range(SpanFile),
}

impl Interval {
    const fn as_written(self) -> SpanFile {
        match self {
            Self::Single(length) => SpanFile { min: length, max: length },
            Self::Range(span) => span,
        }
    }

    /// With a fixed interval, the faults of all seeds would meet the same phase of each request.
    fn without_beat(self) -> SpanFile {
        match self {
            Self::Single(mean) => SpanFile { min: part(mean, 2), max: mean + part(mean, 2) },
            Self::Range(span) => span,
        }
    }
}

/// A range of durations, both ends included.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
struct Ends {
    /// The shortest duration.
    min: Duration,
    /// The longest duration.
    max: Duration,
}

impl<'de> Deserialize<'de> for SpanFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Interval::deserialize(deserializer).map(Interval::as_written)
    }
}

impl<'de> Deserialize<'de> for Interval {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct OneOrRange;
        impl<'de> Visitor<'de> for OneOrRange {
            type Value = Interval;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a duration such as `\"500ms\"`, or an object with `min` and `max`")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Interval, E> {
                let length = Duration::deserialize(StrDeserializer::<E>::new(text))?;
                Ok(Interval::Single(length))
            }

            fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<Interval, A::Error> {
                let Ends { min, max } = Ends::deserialize(MapAccessDeserializer::new(members))?;
                Ok(Interval::Range(SpanFile { min, max }))
            }
        }
        deserializer.deserialize_any(OneOrRange)
    }
}

impl JsonSchema for SpanFile {
    fn schema_name() -> Cow<'static, str> {
        "SpanFile".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A range of durations, or a single one.",
            "anyOf": [generator.subschema_for::<Duration>(), generator.subschema_for::<Ends>()]
        })
    }
}

const fn one() -> u16 {
    1
}

fn usual() -> Vec<String> {
    ChaosKind::USUAL.map(|kind| kind.name().to_owned()).to_vec()
}
