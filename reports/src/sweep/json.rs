//! A summary as JSON: its fields, and the sentences and shares that follow from them.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::judged::Judged;
use super::summary::SweepSummary;
use super::unmet::Unmet;

/// A summary as it is written.
#[derive(Serialize)]
struct Written<'s> {
    #[serde(flatten, serialize_with = "SweepSummary::serialize")]
    counts: &'s SweepSummary,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unmet: Vec<String>,
    judged: BTreeMap<&'s str, Judged>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

/// A summary as it is read.
#[derive(Deserialize)]
struct Read {
    // The derived function: `remote = "Self"` makes it an inherent one.
    #[serde(flatten, deserialize_with = "SweepSummary::deserialize")]
    counts: SweepSummary,
    #[serde(default)]
    unmet: Vec<String>,
}

impl Serialize for SweepSummary {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut counts = self.clone();
        for violated in &mut counts.violated {
            violated.message = violated.why();
        }

        let judged = self.invariants.iter().map(|tally| (tally.name.as_str(), self.judged(tally)));
        let unmet = self.unmet_sentences();
        Written { counts: &counts, unmet, judged: judged.collect(), notes: self.notes() }
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SweepSummary {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Read { mut counts, unmet } = Read::deserialize(deserializer)?;
        counts.unmet = unmet.into_iter().map(Unmet::Text).collect();

        for violated in &mut counts.violated {
            if let Some(cause) = &violated.cause
                && let Some(message) = violated.message.strip_suffix(cause.sentence())
            {
                violated.message = message.strip_suffix("; ").unwrap_or(message).to_owned();
            }
        }
        Ok(counts)
    }
}

#[cfg(test)]
mod tests {
    use crate::sweep::{Cause, SweepSummary, Unmet, sample};

    #[test]
    fn the_cause_follows_the_message_only_in_the_json() {
        let mut sweep = sample::whole();
        sweep.unmet = vec![Unmet::Text("a reason".to_owned())];
        sweep.violated[0].message = "x is stale".to_owned();
        sweep.violated[0].cause = Some(Cause::Setting("reads are local".to_owned()));

        let json = serde_json::to_value(&sweep).unwrap();

        assert_eq!(json["violated"][0]["why"], "x is stale; reads are local");
        assert_eq!(serde_json::from_value::<SweepSummary>(json).unwrap(), sweep);
    }
}
