//! The termination rules: how to end a transaction by the states of the nodes that reply.

use sim_engine::{NodeId, VecMap};

use super::Cx;
use super::config::{Config, Phases, Variant};
use super::message::State;
use super::mutants::DISJOINT_QUORUMS;
use crate::atomic_commit::facts::Reason;
use crate::atomic_commit::state::{Decision, Plan};

/// A round of inquiries and the replies so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Inquiry {
    /// The state of each node that has replied.
    pub(super) states: VecMap<NodeId, State>,
    /// The decision for which uncertain participants are pre-committing or pre-aborting.
    pub(super) target: Option<Decision>,
}

/// The next step of the termination protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Resolution {
    /// Decide now.
    Decide(Decision, Reason),
    /// Have the uncertain participants pre-commit or pre-abort first.
    PreDecide(Decision),
    /// Wait: either decision could be wrong.
    Blocked,
}

/// The commit quorum and the abort quorum of a transaction.
pub(super) fn quorums(cx: &Cx<'_>, plan: &Plan) -> (usize, usize) {
    let (commit, abort) = cx.config().quorums(plan.branches.len());
    assert_eq!(commit + abort, plan.branches.len() + 1, "the configured quorums intersect");
    let is_mutant = cx.mutant(DISJOINT_QUORUMS) && abort > 1;
    (commit, abort - usize::from(is_mutant))
}

impl Inquiry {
    pub(super) fn in_state(&self, wanted: State) -> Vec<NodeId> {
        self.states.iter().filter(|(_, state)| **state == wanted).map(|(id, _)| *id).collect()
    }

    fn count(&self, wanted: State) -> usize {
        self.states.values().filter(|state| **state == wanted).count()
    }

    /// The participants that have not replied.
    pub(super) fn silent(&self, plan: &Plan) -> Vec<NodeId> {
        plan.participants().filter(|id| !self.states.contains_key(id)).collect()
    }

    /// True if no reply is missing: to the inquiry, or to the pre-commits or pre-aborts.
    pub(super) fn is_complete(&self, plan: &Plan) -> bool {
        match self.target {
            None => self.silent(plan).is_empty(),
            Some(_) => self.count(State::Uncertain) == 0,
        }
    }

    /// Returns the next step by the replies; the missing ones are no longer expected.
    pub(super) fn resolve(&self, config: &Config, quorums: (usize, usize)) -> Resolution {
        let decided = self.states.iter().find_map(|(id, state)| match state {
            State::Decided(decision) => Some(Resolution::Decide(*decision, Reason::Learned(*id))),
            State::Uncertain | State::PreCommitted | State::PreAborted | State::Recovering => None,
        });
        decided.unwrap_or_else(|| match (config.phases, config.variant) {
            // A node that does not reply may have decided either way.
            (Phases::Two, _) | (_, Variant::Popular) => Resolution::Blocked,
            (Phases::Three, Variant::Skeen) => self.skeen(),
            (Phases::Three, Variant::Quorum) => self.quorum(quorums),
        })
    }

    /// Skeen's T3 and T4, where a node that does not reply is down. A node commits only when all
    /// that are up are pre-committed, so if none is, none has committed.
    fn skeen(&self) -> Resolution {
        let delta = self.count(State::PreCommitted);
        let undecided = self.count(State::Uncertain);
        let why = Reason::SomePreCommitted(self.in_state(State::PreCommitted));
        match (delta, undecided) {
            // All participants are down or have restarted. The last to fail may have decided.
            (0, 0) => Resolution::Blocked,
            (0, _) => Resolution::Decide(Decision::Abort, Reason::NonePreCommitted),
            // An uncertain participant that did not acknowledge the pre-commit is down.
            (_, 0) => Resolution::Decide(Decision::Commit, why),
            (_, _) if self.target.is_some() => Resolution::Decide(Decision::Commit, why),
            (_, _) => Resolution::PreDecide(Decision::Commit),
        }
    }

    /// No participant pre-commits and pre-aborts, and every two opposite quorums intersect: so at
    /// most one of them is reached.
    fn quorum(&self, (to_commit, to_abort): (usize, usize)) -> Resolution {
        let committing = self.count(State::PreCommitted);
        let aborting = self.count(State::PreAborted);
        let undecided = self.count(State::Uncertain);
        if committing >= to_commit {
            Resolution::Decide(Decision::Commit, Reason::Quorum)
        } else if aborting >= to_abort {
            Resolution::Decide(Decision::Abort, Reason::Quorum)
        } else if committing > 0 && committing + undecided >= to_commit {
            // Only a pre-committed participant proves that all have voted yes (Skeen 1982).
            Resolution::PreDecide(Decision::Commit)
        } else if aborting + undecided >= to_abort {
            Resolution::PreDecide(Decision::Abort)
        } else {
            Resolution::Blocked
        }
    }
}

/// The state of a participant that has pre-committed or pre-aborted.
pub(crate) const fn pre_decided_state(to: Decision) -> State {
    match to {
        Decision::Commit => State::PreCommitted,
        Decision::Abort => State::PreAborted,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::atomic_commit::message::State::{
        PreAborted as Pa, PreCommitted as Pc, Recovering as Re, Uncertain as Un,
    };

    /// The next step with these states of the first participants; the others do not reply.
    fn resolution(config: &Config, participants: u16, states: &[State], delta: bool) -> Resolution {
        let states = (1..).map(NodeId::new).zip(states.iter().copied()).collect();
        let target = delta.then_some(Decision::Commit);
        Inquiry { states, target }.resolve(config, config.quorums(usize::from(participants)))
    }

    const COMMIT: State = State::Decided(Decision::Commit);
    const ABORT: State = State::Decided(Decision::Abort);

    fn decides(resolution: &Resolution) -> Option<Decision> {
        match resolution {
            Resolution::Decide(decision, _) => Some(*decision),
            Resolution::PreDecide(_) | Resolution::Blocked => None,
        }
    }

    #[test]
    fn two_phases_need_a_node_that_has_the_decision() {
        let config = Config::default();
        for (states, expected) in [
            (vec![Un, COMMIT], Some(Decision::Commit)),
            (vec![Un, Un, ABORT], Some(Decision::Abort)),
            (vec![Un, Un], None),
            (vec![Un, Un, Un], None),
        ] {
            assert_eq!(decides(&resolution(&config, 3, &states, false)), expected, "{states:?}");
        }
        assert_eq!(resolution(&config, 3, &[Un, Un, Un], false), Resolution::Blocked);
    }

    #[test]
    fn skeen_decides_by_the_states_of_the_nodes_that_reply() {
        let config = Config { phases: Phases::Three, ..Config::default() };
        let rule = |states: &[State], delta| resolution(&config, 3, states, delta);
        // T1 and T2: a node has the decision.
        assert_eq!(decides(&rule(&[Pc, Un, ABORT], false)), Some(Decision::Abort));
        assert_eq!(decides(&rule(&[Pc, Un, COMMIT], false)), Some(Decision::Commit));
        // T3: no node that replies is pre-committed.
        assert_eq!(decides(&rule(&[Un, Un], false)), Some(Decision::Abort));
        // T4: the uncertain ones must pre-commit first.
        assert_eq!(rule(&[Pc, Un], false), Resolution::PreDecide(Decision::Commit));
        assert_eq!(decides(&rule(&[Pc, Un], true)), Some(Decision::Commit));
        assert_eq!(decides(&rule(&[Pc, Pc], false)), Some(Decision::Commit));
        // All were down: the last to fail may have decided, and it is unknown which one that was.
        assert_eq!(rule(&[Re, Re, Re], false), Resolution::Blocked);
    }

    #[test]
    fn at_most_one_side_reaches_a_quorum() {
        let config =
            Config { phases: Phases::Three, variant: Variant::Quorum, ..Config::default() };
        let rule = |states: &[State]| resolution(&config, 5, states, false);
        assert_eq!(decides(&rule(&[Pc, Pc, Pc])), Some(Decision::Commit));
        assert_eq!(decides(&rule(&[Pa, Pa, Pa, Pc])), Some(Decision::Abort));
        assert_eq!(rule(&[Pc, Un, Un]), Resolution::PreDecide(Decision::Commit));
        assert_eq!(rule(&[Un, Un, Un]), Resolution::PreDecide(Decision::Abort));
        assert_eq!(rule(&[Pc, Pc]), Resolution::Blocked);
        assert_eq!(rule(&[Un, Un]), Resolution::Blocked);
        assert_eq!(rule(&[Pc, Pa, Un]), Resolution::Blocked);
    }
}
