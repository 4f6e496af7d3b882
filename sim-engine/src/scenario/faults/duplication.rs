//! Duplicated messages.

use super::Fault;
use super::form::link_fault;
use crate::id::NodeId;
use crate::network::Network;
use crate::rate::PerMillion;
use crate::rng::Rng;

link_fault! {
    /// Duplicates messages at random. Each copy has its own delay. Messages in flight do not
    /// change.
    Duplication {
        /// The rate per million.
        #[serde(rename = "rate", with = "crate::rate::per_million")]
        #[schemars(with = "PerMillion", description = "The share of messages that are duplicated.")]
        per_million: u32,
    }
}

impl<S> Duplication<S> {
    pub(super) fn draw(per_million: u32, _: &mut Rng) -> Fault<S> {
        Fault::Duplicate(Self { from: None, to: None, per_million })
    }

    pub(super) fn words(&self) -> String {
        format!("{} duplicated", PerMillion(self.per_million))
    }

    pub(super) fn sentence(&self, links: &str) -> String {
        format!("duplicate {} of messages{links}", PerMillion(self.per_million))
    }
}

impl Duplication<NodeId> {
    pub(super) fn apply(&self, network: &mut Network) {
        network.change(self.from.as_deref(), self.to.as_deref(), |link| {
            link.duplication = self.per_million;
        });
    }

    pub(super) fn effects(network: &Network) -> u64 {
        network.affected.duplication
    }
}
