//! The invariants.

mod account;
mod caches;
mod duplicates;
mod epochs;
mod ledger;
mod liveness;
mod logs;
mod reads;
mod restarts;
mod survival;
mod watermark;

pub(super) use liveness::replies;

use sim_engine::{Invariant, InvariantInfo};

use super::KafkaNode;
use super::broker::Broker;
use crate::kit::{
    FactInvariant, OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered,
    boxed, each_fact, each_recovery,
};
use crate::slow_election::after_election;

type Look<'a> = sim_engine::Look<'a, KafkaNode>;
type Delivery<'a> = sim_engine::Delivery<'a, KafkaNode>;
type Recovery<'a> = sim_engine::Recovery<'a, KafkaNode>;

pub(super) const INFO: &[InvariantInfo] = &[
    epochs::OneLeader::INFO,
    epochs::FENCING,
    logs::MATCHING,
    ledger::COMPLETENESS,
    survival::INFO,
    duplicates::INFO,
    reads::INFO,
    watermark::ADVANCES,
    liveness::CATCH_UP,
    REQUESTS_ANSWERED,
    OPERATIONS_SUCCEED,
];

pub(super) fn all() -> Vec<Box<dyn Invariant<KafkaNode>>> {
    vec![
        each_fact::<_, epochs::OneLeader>(),
        boxed::<_, epochs::ControllerFencing>(),
        boxed::<_, logs::LogMatching>(),
        boxed::<_, ledger::IsrCompleteness>(),
        boxed::<_, survival::WritesSurvive>(),
        boxed::<_, duplicates::NoDuplicates>(),
        boxed::<_, reads::ReadsMatchLog>(),
        boxed::<_, watermark::HighWatermarkAdvances>(),
        after_election(each_recovery::<_, liveness::CatchUp>()),
        after_election(boxed::<_, RequestsAnswered<KafkaNode>>()),
        after_election(boxed::<_, OperationsSucceed<KafkaNode>>()),
    ]
}

fn broker(memory: Option<&KafkaNode>) -> Option<&Broker> {
    memory?.server()?.broker()
}
