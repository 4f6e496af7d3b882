//! The facts of instances and of lists.

use sim_engine::{Meaning, Node, NodeId, StepContext};

use super::roles::{RegistryRole, number};
use crate::kit;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// An instance has started, and tries to register.
    #[fact(means = Meaning::Registers { number: (*number).into() })]
    Registering { number: u16 },
    /// The registry has confirmed an instance.
    #[fact(weight = 50, caption = "{node} is registered.", means = Meaning::Registered)]
    Registered,
    /// An instance has received `stop`.
    #[fact(weight = 80, caption = "{node} deregisters before it stops.")]
    Deregistering,
    /// The list of a node has changed.
    #[fact(means = Meaning::Lists { instances: instances.clone() })]
    Lists { instances: Vec<NodeId> },
    /// That list has a new instance.
    #[fact(weight = 30, caption = "{node} lists {instance}.")]
    Listed { instance: NodeId },
    /// That list has lost an instance.
    #[fact(weight = 70, caption = "{node} no longer lists {instance}.")]
    Unlisted { instance: NodeId },
}

impl Fact {
    pub(crate) fn registering<N: Node<Role = RegistryRole>>(cx: &StepContext<'_, N>) -> Self {
        Self::Registering { number: number(cx.node_list(), cx.id()) }
    }
}

/// Replaces a sorted list, and emits the difference.
pub(crate) fn announce(list: &mut Vec<NodeId>, next: Vec<NodeId>, mut emit: impl FnMut(Fact)) {
    if *list == next {
        return;
    }
    for &instance in next.iter().filter(|id| list.binary_search(id).is_err()) {
        emit(Fact::Listed { instance });
    }
    for &instance in list.iter().filter(|id| next.binary_search(id).is_err()) {
        emit(Fact::Unlisted { instance });
    }
    emit(Fact::Lists { instances: next.clone() });
    *list = next;
}
