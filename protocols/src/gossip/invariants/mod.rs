//! The invariants.

mod membership;
mod updates;

use std::collections::BTreeMap;

use sim_engine::{EventId, Invariant, InvariantInfo, Look, Moment, NodeId, Reads, Violation};

use super::facts::Fact;
use super::node::Member;
use crate::kit::{FactInvariant, each_fact, each_recovery, safety};
use membership::{MembershipConvergence, RefutedStaysAlive};
use updates::Dissemination;

const VERSIONS_INCREASE: InvariantInfo = safety(
    "versions-increase",
    "versions only increase",
    "a running node never replaces an update with an older one",
);
const INCARNATION_ORDER: InvariantInfo = safety(
    "incarnation-order",
    "alive needs a higher incarnation",
    "a node revokes a suspicion or a death only for a higher incarnation of the member (SWIM 4.2)",
);

pub(super) const INFO: &[InvariantInfo] = &[
    VERSIONS_INCREASE,
    INCARNATION_ORDER,
    RefutedStaysAlive::INFO,
    updates::INFO,
    membership::INFO,
];

pub(super) fn all() -> Vec<Box<dyn Invariant<Member>>> {
    vec![
        increasing(VERSIONS_INCREASE, |fact| match *fact {
            Fact::Informed { origin, version, .. } => Some((origin, (version, 0, "version"))),
            _ => None,
        }),
        increasing(INCARNATION_ORDER, |fact| match *fact {
            Fact::MemberAlive { member, incarnation: n } => Some((member, (n, 0, "alive"))),
            Fact::MemberSuspected { member, incarnation: n } => Some((member, (n, 1, "suspect"))),
            Fact::MemberDead { member, incarnation: n } => Some((member, (n, 2, "dead"))),
            _ => None,
        }),
        each_fact::<_, RefutedStaysAlive>(),
        each_recovery::<_, Dissemination>(),
        each_recovery::<_, MembershipConvergence>(),
    ]
}

/// A number, the precedence among equal numbers, and a word for messages.
type Rank = (u64, u8, &'static str);
/// Returns the node that a fact is about, and what it states.
type Statement = fn(&Fact) -> Option<(NodeId, Rank)>;

/// The statements of a running node about another node have increasing ranks.
#[derive(Debug)]
struct Increasing {
    name: &'static str,
    statement: Statement,
    last: BTreeMap<(NodeId, NodeId), (Rank, EventId)>,
    exercised: u64,
}

fn increasing(info: InvariantInfo, statement: Statement) -> Box<dyn Invariant<Member>> {
    Box::new(Increasing { name: info.name, statement, last: BTreeMap::new(), exercised: 0 })
}

impl Invariant<Member> for Increasing {
    fn name(&self) -> &'static str {
        self.name
    }

    fn reads(&self, _: &super::GossipConfig) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, Member>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            self.last.retain(|(node, _), _| *node != look.node);
        }
        for (event, fact) in look.facts() {
            let Some((about, new)) = (self.statement)(fact) else { continue };
            let last = self.last.insert((look.node, about), (new, event));
            self.exercised += u64::from(last.is_some());
            if let Some((old, earlier)) = last.filter(|(old, _)| new <= *old) {
                let [node, about] = [look.node, about].map(|id| look.node_list().name(id));
                let [old, new] = [old, new].map(|(n, _, word)| format!("{word} {n}"));
                let why = format!("{node} changes its entry for {about} from `{old}` to `{new}`");
                return Err(Violation::new(why, [earlier, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
