//! The safety properties of the workloads.

use std::collections::BTreeMap;

use history_checkers::{Anomaly, KafkaOperation, Transaction, check_kafka, check_transactions};
use sim_engine::Reply;

use super::Judged;
use super::observed::{Observed, violation};
use crate::external::call::Call;
use crate::external::message::excerpt;

pub(super) fn echoes(run: &Observed<'_>) -> Judged {
    for echo in run.acknowledged() {
        if let Call::Echo { sent, returned } = echo.call
            && sent != returned
        {
            let (server, returned) = (run.server(echo), excerpt(&returned.to_string(), 80));
            return Err(violation(format!("{server} returned {returned} for {sent}"), &[echo]));
        }
    }
    Ok(Some(run.acknowledged().count()))
}

pub(super) fn unique_ids(run: &Observed<'_>) -> Judged {
    let mut ids = BTreeMap::new();
    for second in run.acknowledged() {
        if let Call::Generate(id) = second.call
            && let Some(first) = ids.insert(id, second)
        {
            let (one, two, id) = (run.server(first), run.server(second), excerpt(id, 80));
            let why = format!("{one} generated the id {id}, and {two} generated it again");
            return Err(violation(why, &[first, second]));
        }
    }
    Ok(Some(ids.len()))
}

pub(super) fn no_creation(run: &Observed<'_>) -> Judged {
    let added = run.operations.iter().rev().filter_map(|add| Some((add.element()?, *add)));
    let added: BTreeMap<_, _> = added.collect();
    let mut reads = 0;
    for read in run.acknowledged() {
        let Some(Reply::List(values)) = read.reply() else { continue };
        let is_added = |value| added.get(value).is_some_and(|add| add.may_precede(read));
        if let Some(value) = values.iter().find(|value| !is_added(*value)) {
            let why = format!("{} returned {value}, which was not added", run.server(read));
            return Err(violation(why, &[read]));
        }
        reads += 1;
    }
    Ok(Some(reads))
}

pub(super) fn isolation(run: &Observed<'_>) -> Judged {
    let history = run.operations.iter().filter_map(|it| {
        let Call::Txn(operations) = it.call.clone() else { return None };
        Some(Transaction { invoked: it.record.invoked.0, completion: it.completion(), operations })
    });
    let Some(level) = run.end.config().level() else { unreachable!("the settings are checked") };
    judge(run, check_transactions(&history.collect::<Vec<_>>(), level))
}

pub(super) fn log_offsets(run: &Observed<'_>) -> Judged {
    let history = run.operations.iter().filter_map(|it| {
        let Call::Kafka(call) = it.call.clone() else { return None };
        let client = it.record.client.number().into();
        Some(KafkaOperation { client, completion: it.completion(), call })
    });
    judge(run, check_kafka(&history.collect::<Vec<_>>()))
}

fn judge(run: &Observed<'_>, result: Result<(), Anomaly>) -> Judged {
    let Err(anomaly) = result else { return Ok(Some(run.acknowledged().count())) };
    let mut parts = vec![anomaly.to_string()];
    let witnesses: Vec<_> = anomaly.witnesses.iter().map(|at| run.operations[*at]).collect();
    if run.end.config().workload.has_transactions() {
        parts.extend(
            anomaly.witnesses.iter().zip(&witnesses).map(|(index, txn)| {
                format!("T{index} is `{}` at {}", txn.words(), run.server(*txn))
            }),
        );
    }
    Err(violation(parts.join("; "), &witnesses))
}
