//! A summary as JSON: its fields, and what follows from them.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::further::Further;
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
    further: Further,
}

/// A summary as it is read.
#[derive(Deserialize)]
struct Read {
    // The derived function: `remote = "Self"` makes it an inherent one.
    #[serde(flatten, deserialize_with = "SweepSummary::deserialize")]
    counts: SweepSummary,
    #[serde(flatten)]
    further: Further,
}

impl Serialize for SweepSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let judged = self.invariants.iter().map(|tally| (tally.name.as_str(), self.judged(tally)));
        let counts = &Self { exempt: self.exemptions().cloned().collect(), ..self.clone() };
        Written { counts, judged: judged.collect(), notes: self.notes(), further: self.further() }
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SweepSummary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Read { mut counts, further } = Read::deserialize(deserializer)?;
        counts.add_further(further);
        Ok(counts)
    }
}
