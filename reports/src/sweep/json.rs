//! A summary as JSON: its fields, and what follows from them.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::judged::Judged;
use super::summary::SweepSummary;

/// A summary as it is written: with the shares and notes that follow from its counts.
#[derive(Serialize)]
struct Written<'s> {
    #[serde(flatten, serialize_with = "SweepSummary::serialize")]
    counts: &'s SweepSummary,
    judged: BTreeMap<&'s str, Judged>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
    #[serde(flatten)]
    strictness: Strictness,
}

/// A summary as it is read.
#[derive(Deserialize)]
struct Read {
    // The derived function: `remote = "Self"` makes it an inherent one.
    #[serde(flatten, deserialize_with = "SweepSummary::deserialize")]
    counts: SweepSummary,
    #[serde(flatten)]
    strictness: Strictness,
}

/// Earlier releases did not count these.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Strictness {
    #[serde(skip_serializing_if = "Option::is_none")]
    strict_seeds: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    excused_seeds: Option<u64>,
}

impl Serialize for SweepSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let judged = self.invariants.iter().map(|tally| (tally.name.as_str(), self.judged(tally)));
        let counts = &Self { exempt: self.exemptions().cloned().collect(), ..self.clone() };
        let strictness = Strictness {
            strict_seeds: Some(self.strict_seeds()).filter(|seeds| *seeds > 0),
            excused_seeds: Some(self.excused_seeds()).filter(|seeds| *seeds > 0),
        };
        Written { counts, judged: judged.collect(), notes: self.notes(), strictness }
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SweepSummary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Read { mut counts, strictness } = Read::deserialize(deserializer)?;
        let strict = strictness.strict_seeds.unwrap_or(0);
        counts.add_strict_and_excused(strict, strictness.excused_seeds.unwrap_or(0));
        Ok(counts)
    }
}
