//! The random faults of a scenario file.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use sim_engine::faults::Selectors;
use sim_engine::{ChaosKind, Duration, PerMillion};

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
    /// The interval between the starts of two faults. Default: a tenth to a third of the time from
    /// `from` to `until`.
    #[serde(default)]
    every: Option<SpanFile>,
    /// The duration of each fault. Default: a tenth to a third of the time from `from` to `until`.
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
    /// The time after `until` within which liveness properties must hold. If absent, they are not
    /// checked.
    #[serde(default)]
    pub within: Option<Duration>,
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
    /// Its times in a run of this duration, with their defaults.
    pub fn times(&self, duration: Duration) -> ChaosTimes {
        // Whole milliseconds read better, where there are any.
        let part = |whole: Duration, divisor: u64| match whole.as_millis() / divisor {
            0 => Duration::nanos(whole.as_nanos().div_ceil(divisor)),
            millis => Duration::millis(millis),
        };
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
            every: self.every.unwrap_or(usual),
            lasts: self.lasts.unwrap_or(usual),
        }
    }

    /// True if its times depend on the duration of the run.
    pub(crate) const fn scales_with_duration(&self) -> bool {
        self.until.is_none()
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
#[derive(Clone, Copy, Debug)]
pub(crate) struct SpanFile {
    pub(crate) min: Duration,
    pub(crate) max: Duration,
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
        struct OneOrRange;
        impl<'de> Visitor<'de> for OneOrRange {
            type Value = SpanFile;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a duration such as `\"500ms\"`, or an object with `min` and `max`")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<SpanFile, E> {
                let length = Duration::deserialize(StrDeserializer::<E>::new(text))?;
                Ok(SpanFile { min: length, max: length })
            }

            fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<SpanFile, A::Error> {
                let Ends { min, max } = Ends::deserialize(MapAccessDeserializer::new(members))?;
                Ok(SpanFile { min, max })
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
