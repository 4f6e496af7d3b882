//! Corrupted messages.

use super::Fault;
use super::form::link_fault;
use crate::id::NodeId;
use crate::network::{CorruptionMode, Network};
use crate::rate::PerMillion;
use crate::rng::Rng;

link_fault! {
    /// Corrupts messages at random. If several of these faults match a link, the newest applies.
    ///
    /// Whether a message is corrupted is determined when it is sent; messages in flight do not
    /// change when the fault begins or ends. Of a duplicated message one copy is corrupted.
    Corruption {
        /// The rate per million.
        #[serde(rename = "rate", with = "crate::rate::per_million")]
        #[schemars(with = "PerMillion", description = "The share of messages that are corrupted.")]
        per_million: u32,
        /// The effect on the receiver.
        #[serde(default)]
        mode: CorruptionMode,
    }
}

impl<S> Corruption<S> {
    pub(super) fn draw(per_million: u32, _: &mut Rng) -> Fault<S> {
        let mode = CorruptionMode::Checksum;
        Fault::Corrupt(Self { from: None, to: None, per_million, mode })
    }

    pub(super) fn words(&self) -> String {
        let what = match self.mode {
            CorruptionMode::Checksum => "corrupted",
            CorruptionMode::Mutate => "corrupted, undetected",
        };
        format!("{} {what}", PerMillion(self.per_million))
    }

    pub(super) fn sentence(&self, links: &str) -> String {
        let seen = if self.mode == CorruptionMode::Checksum { "" } else { " without detection" };
        format!("corrupt {} of messages{links}{seen}", PerMillion(self.per_million))
    }
}

impl Corruption<NodeId> {
    pub(super) fn apply(&self, network: &mut Network) {
        network.corrupt(self.scope(), self.per_million, self.mode);
    }

    pub(super) fn effects(network: &Network) -> u64 {
        network.affected.corruption
    }
}
