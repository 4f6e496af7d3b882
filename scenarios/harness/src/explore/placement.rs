//! The faults that an occasion allows, without those that lead to the run of another.

use serde_json::{Value, json};
use sim_engine::{Duration, Instant, Interception, Interference, NodeId, Occasion, OccasionKind};

/// How long faults last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lengths {
    /// The time from a crash to its restart.
    pub down: Duration,
    /// The time for which a message is held back.
    pub hold: Duration,
}

/// One fault at one occasion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Placement {
    occasion: Occasion,
    with: Interference,
}

impl Placement {
    /// The two faults of an occasion.
    pub(super) fn both(occasion: Occasion, lengths: Lengths) -> [Self; 2] {
        let faults = match occasion.kind {
            OccasionKind::Arrival { .. } => {
                [Interference::Lose {}, Interference::Hold { lasts: lengths.hold }]
            }
            OccasionKind::Effects { after, .. } => {
                [None, Some(lengths.down)].map(|lasts| Interference::Crash { after, lasts })
            }
        };
        faults.map(|with| Self { occasion, with })
    }

    /// True if another placement, with no more faults, leads to the same run until `end`.
    pub(super) fn is_redundant(&self, end: Instant) -> bool {
        let outlasts_run = |lasts: Duration| self.occasion.at + lasts > end;
        match (self.occasion.kind, self.with) {
            // The same as the crash before this effect.
            (OccasionKind::Effects { is_visible: false, .. }, _) => true,
            // The same as the crash without a restart.
            (_, Interference::Crash { lasts, .. }) => lasts.is_some_and(outlasts_run),
            // A link repairs a loss, so there each placement has its own run.
            (OccasionKind::Arrival { is_on_link: true, .. }, _) => false,
            // The same as its loss at the first arrival.
            (OccasionKind::Arrival { was_held: true, .. }, Interference::Lose {}) => true,
            (_, Interference::Lose {}) => false,
            // The same as its loss.
            (_, Interference::Hold { lasts }) => outlasts_run(lasts),
        }
    }

    /// The time of the fault.
    pub const fn at(&self) -> Instant {
        self.occasion.at
    }

    pub(super) const fn interception(&self) -> Interception {
        let Occasion { at, node, skip, .. } = self.occasion;
        Interception { at, node, skip, with: self.with, step: None }
    }

    /// The fault in a sentence, without its time. `names` has the names of all nodes.
    pub fn sentence(&self, names: &[String]) -> String {
        let name = |id: NodeId| &names[id.index()];
        let Occasion { node, name: input, kind, .. } = self.occasion;
        let node = name(node);
        let message = |from| format!("{input} from {} to {node}", name(from));
        match (kind, self.with) {
            (OccasionKind::Arrival { from, .. }, Interference::Hold { lasts }) => {
                format!("{} is held back for {lasts}", message(from))
            }
            (OccasionKind::Arrival { from, is_on_link: true, .. }, _) => {
                format!("{} is lost once, and sent again", message(from))
            }
            (OccasionKind::Arrival { from, .. }, _) => format!("{} is lost", message(from)),
            (OccasionKind::Effects { after, .. }, with) => {
                let effects = match after {
                    0 => "before the effects".to_owned(),
                    1 => "after the first effect".to_owned(),
                    _ => format!("after {after} effects"),
                };
                let step = match input {
                    "synced" => "that waited for its disk".to_owned(),
                    "started" => "of its start".to_owned(),
                    _ => format!("of its step on {input}"),
                };
                let end = match with {
                    Interference::Crash { lasts: Some(lasts), .. } => format!(" for {lasts}"),
                    _ => String::new(),
                };
                format!("{node} crashes{end} {effects} {step}")
            }
        }
    }

    /// The fault as a step of a scenario file.
    pub(super) fn step(&self, names: &[String]) -> Value {
        let Occasion { at, node, skip, .. } = self.occasion;
        let intercept = json!({"node": names[node.index()], "skip": skip, "with": self.with});
        let mut step = json!({"at": at - Instant::ZERO, "do": {"intercept": intercept}});
        // The figure has a caption for each crash.
        if !self.with.counts_steps() {
            step["say"] = json!(format!("{}.", self.sentence(names)));
        }
        step
    }
}
