//! The facts.

use crate::{kit, registry, zab};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// An instance has found its znode, but another session owns it.
    #[fact(weight = 76, caption = "The old session of {node} still has its znode, so it waits.")]
    OldZnodeFound,
    /// A fact that all registries have.
    #[fact(inner)]
    Registry(registry::Fact),
    /// A fact of ZooKeeper.
    #[fact(inner)]
    Zookeeper(zab::Fact),
}
