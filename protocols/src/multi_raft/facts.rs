//! The facts that nodes emit: those of Raft with their group, and those about the partition map.

use sim_engine::{Caption, Fact as _, Key, NodeId};

use super::map::GroupId;
use crate::kit::{self, ToDetail, details, text_details};
use crate::raft;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Fact {
    /// A fact of the Raft server of a group.
    #[fact(name = fact.name(), names = raft::Fact::NAMES, weight = weight(fact))]
    #[fact(mark = fact.mark())]
    #[fact(details = [details![group], fact.details()].concat(), caption = caption(*group, fact))]
    #[fact(meanings = fact.meanings())]
    Raft { group: GroupId, fact: raft::Fact },
    /// A server rejected a command because the client's map has an older epoch.
    #[fact(weight = 78, details = details![client, key, epoch, own_epoch = own])]
    #[fact(caption = "{client} uses map {epoch} for {key}, but {node} has map {own}: it rejects \
                      the command.")]
    StaleMapRefused { client: NodeId, key: Key, epoch: u64, own: u64 },
    /// A client replaced its map. The pending key belongs to this group in the new one.
    #[fact(weight = 70)]
    #[fact(caption = "{node} updates to map {epoch}, in which {key} belongs to {group}.")]
    MapRefreshed { from: NodeId, epoch: u64, key: Key, group: GroupId },
}

text_details!(GroupId);

/// The first election of each group is not interesting.
fn weight(fact: &raft::Fact) -> u8 {
    match fact {
        raft::Fact::ElectionTimeout { next_term: 1, .. }
        | raft::Fact::BecameLeader { term: 1, .. }
        | raft::Fact::Committed { value: raft::Payload::Noop, .. } => 0,
        _ => fact.weight(),
    }
}

fn caption(group: GroupId, fact: &raft::Fact) -> Option<Caption> {
    Some(fact.caption()?.within("{group}: {sentence}", ("group", group.to_detail())))
}
