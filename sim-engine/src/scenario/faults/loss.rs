//! Lost messages.

use super::Fault;
use super::form::link_fault;
use crate::id::NodeId;
use crate::network::Network;
use crate::rate::PerMillion;
use crate::rng::Rng;

link_fault! {
    /// Loses messages at random. Messages in flight do not change.
    Loss {
        /// The rate per million.
        #[serde(rename = "rate", with = "crate::rate::per_million")]
        #[schemars(with = "PerMillion", description = "The share of messages that are lost.")]
        per_million: u32,
    }
}

impl<S> Loss<S> {
    pub(super) fn draw(per_million: u32, _: &mut Rng) -> Fault<S> {
        Fault::Loss(Self { from: None, to: None, per_million })
    }

    pub(super) fn words(&self) -> String {
        format!("{} loss", PerMillion(self.per_million))
    }

    pub(super) fn sentence(&self, links: &str) -> String {
        format!("loss {} of messages{links}", PerMillion(self.per_million))
    }
}

impl Loss<NodeId> {
    pub(super) fn apply(&self, network: &mut Network) {
        network.change(self.from.as_deref(), self.to.as_deref(), |link| {
            link.loss = self.per_million;
        });
    }

    pub(super) fn effects(network: &Network) -> u64 {
        network.affected.loss
    }
}
