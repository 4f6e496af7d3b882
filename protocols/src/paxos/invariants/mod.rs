//! The invariants of both protocols.

mod liveness;
mod observer;
mod safety;
mod timing;

pub(super) use timing::Timing;

use history_checkers::Model;
use sim_engine::{Invariant, InvariantInfo};

use super::PaxosNode;
use crate::kit::{
    LINEARIZABILITY, LinearizableHistory, OPERATIONS_SUCCEED, OperationsSucceed, REFUSALS,
    REQUESTS_ANSWERED, RequestsAnswered, boxed, each_recovery,
};
use liveness::{LEARNERS_CATCH_UP, LearnersCatchUp, TERMINATION, Termination};
use observer::{ActionInvariant, EachAction};
use safety::{
    AcceptorDurability, Agreement, AppliedInOrder, ChosenValueKept, LearnedIsChosen,
    OneValuePerBallot, PromiseMonotonicity, SafeProposal, Validity,
};

/// Defines the tables of both protocols from the invariants that they share.
macro_rules! tables {
    ($($shared:ty),*) => {
        pub(super) const SINGLE: &[InvariantInfo] = &[$(<$shared>::INFO,)* TERMINATION];
        pub(super) const MULTI: &[InvariantInfo] = &[
            $(<$shared>::INFO,)*
            AppliedInOrder::INFO,
            LINEARIZABILITY,
            LEARNERS_CATCH_UP,
            REQUESTS_ANSWERED,
            OPERATIONS_SUCCEED,
        ];

        pub(super) fn single() -> Vec<Box<dyn Invariant<PaxosNode>>> {
            vec![$(boxed::<_, EachAction<$shared>>(),)* each_recovery::<_, Termination>()]
        }

        pub(super) fn multi() -> Vec<Box<dyn Invariant<PaxosNode>>> {
            vec![
                $(boxed::<_, EachAction<$shared>>(),)*
                boxed::<_, EachAction<AppliedInOrder>>(),
                Box::new(LinearizableHistory::new(Model::Store, REFUSALS)),
                boxed::<_, LearnersCatchUp>(),
                boxed::<_, RequestsAnswered<PaxosNode>>(),
                boxed::<_, OperationsSucceed<PaxosNode>>(),
            ]
        }
    };
}

tables!(
    Agreement,
    Validity,
    PromiseMonotonicity,
    OneValuePerBallot,
    SafeProposal,
    ChosenValueKept,
    AcceptorDurability,
    LearnedIsChosen
);
