//! Reordered messages.

use super::Fault;
use super::draw::one_to;
use super::form::link_fault;
use crate::conditions::Delay;
use crate::id::NodeId;
use crate::network::Network;
use crate::rate::PerMillion;
use crate::rng::Rng;

link_fault! {
    /// Delays messages at random, so that later ones overtake them. If several of these faults
    /// match a link, the newest applies.
    ///
    /// Messages in flight keep their arrival times when the fault begins or ends.
    Reordering {
        /// The rate per million.
        #[serde(rename = "rate", with = "crate::rate::per_million")]
        #[schemars(with = "PerMillion", description = "The share of messages that are delayed.")]
        per_million: u32,
        /// The additional delay.
        by: Delay,
    }
}

impl<S> Reordering<S> {
    pub(super) fn draw(per_million: u32, rng: &mut Rng) -> Fault<S> {
        let by = one_to(rng.between(10, 100));
        Fault::Reorder(Self { from: None, to: None, per_million, by })
    }

    pub(super) fn words(&self) -> String {
        format!("{} reordered, delay +{}", PerMillion(self.per_million), self.by.words())
    }

    pub(super) fn sentence(&self, links: &str) -> String {
        let rate = PerMillion(self.per_million);
        format!("delay {rate} of messages{links} by {}, out of order", self.by.words())
    }
}

impl Reordering<NodeId> {
    pub(super) fn apply(&self, network: &mut Network) {
        network.reorder(self.scope(), self.per_million, self.by);
    }

    pub(super) fn effects(network: &Network) -> u64 {
        network.affected.reordering
    }
}
