//! When transactions must commit after a recovery.
//!
//! `operations-succeed` ignores the aborts that need no fault: that of a `cas`, of a transfer whose
//! account can lack the amount, and of a transaction that overlaps another one on a key.
//! `has_rival` has the exception for transactions that all abort. It also ignores the one abort
//! by which each client learns that its coordinator has restarted.

use sim_engine::{
    DiskSpec, Duration, Ending, Instant, Key, Link, NodeId, NodeList, Operation, OperationRecord,
    Phase,
};

use super::decision_time;
use crate::atomic_commit::config::{Config, Phases, RestartNotice};
use crate::atomic_commit::evidence::participant;
use crate::atomic_commit::message::RESTARTED;
use crate::atomic_commit::roles::CommitRole;
use crate::atomic_commit::{CommitNode, Server};
use crate::kit::time_bounds::{Delays, Timeout, any_loss};
use crate::kit::{RecoveringService, impairment, round_trip, servers, too_slow};

type Recovery<'a> = sim_engine::Recovery<'a, CommitNode>;

/// The exchanges that must end before a timeout aborts their transaction.
fn timeouts(config: &Config, delays: Delays) -> Vec<Timeout> {
    let reason = "a timeout can abort a transaction without any fault";
    let vote = delays.round_trip();
    let mut all = vec![Timeout::new("a vote", vote, config.vote_timeout, reason)];
    if config.phases == Phases::Three {
        all.push(Timeout::new("a phase", vote.times(2), config.doubt_timeout(), reason));
    } else if config.cooperative || config.last_agent {
        // An inquiry aborts a transaction only at a participant that has not voted.
        all.push(Timeout::new("a vote", vote, config.doubt_timeout(), reason));
    }
    let rounds = match config.phases {
        Phases::Two => 2,
        Phases::Three => 3,
    };
    all.push(Timeout::new("a transaction", vote.times(rounds), config.client_give_up, reason));
    all
}

/// See [`Protocol::recovery_time`](sim_engine::Protocol::recovery_time).
pub(in crate::atomic_commit) fn recovery_time(
    config: &Config,
    node_list: &NodeList<CommitRole>,
    link: &Link,
    disk: DiskSpec,
) -> Result<Duration, &'static str> {
    timeouts(config, Delays::of(link, disk)).into_iter().try_for_each(Timeout::check)?;
    Ok(decision_time(config, node_list, link, disk))
}

/// Returns why a timeout can abort a transaction without any fault.
fn short_timeout(recovery: &Recovery<'_>) -> Option<String> {
    let timeouts = timeouts(recovery.config(), Delays::usual(recovery));
    any_loss(recovery).or_else(|| timeouts.into_iter().find_map(Timeout::suspension))
}

/// A reply can wait for old transactions to be decided, and for its client to repeat the request.
fn short_recovery(recovery: &Recovery<'_>) -> Option<String> {
    let config = recovery.config();
    let decision =
        decision_time(config, recovery.node_list(), recovery.usual_link(), recovery.usual_disk());
    let repetition = config.client_retry.min(config.client_give_up).times(2);
    too_slow("a reply", decision.max(repetition), recovery.window.length())
}

/// A participant whose locks are those of a transaction from the time of the faults. `termination`
/// judges whether it may still be in doubt.
fn old_doubt(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.phase != Phase::Ends {
        return None;
    }
    let operations = &recovery.history.operations;
    let earlier = operations.partition_point(|record| record.invoked_at < recovery.window.since);
    servers(recovery.node_list()).find_map(|id| {
        let doubts = &participant(recovery.memory(id))?.log.doubts;
        let is_old = |number: u32| usize::try_from(number).is_ok_and(|number| number < earlier);
        let (txn, _) = doubts.iter().find(|(txn, _)| is_old(txn.op().0))?;
        Some(format!("{} is still in doubt about {txn}", recovery.node_list().name(id)))
    })
}

/// Only a command makes a participant vote no on all updates.
fn read_only(recovery: &Recovery<'_>, id: NodeId) -> Option<String> {
    let is_read_only = participant(recovery.memory(id))?.read_only;
    is_read_only.then(|| format!("{} is read-only", recovery.node_list().name(id)))
}

/// Returns `true` if another transaction can have held the lock of one of its keys.
fn has_rival(recovery: &Recovery<'_>, record: &OperationRecord) -> bool {
    let end = |it: &OperationRecord| it.ended.as_ref().map_or(recovery.at, |ended| ended.at);
    // Participants release their locks after the client has its reply.
    let release = round_trip(recovery);
    let shares_key = |other: &OperationRecord| {
        other.operation.keys().any(|key| record.operation.keys().any(|own| own == key))
    };
    let operations = &recovery.history.operations;
    let is_aborted = |other: &OperationRecord| {
        other.ended.as_ref().is_some_and(|ended| matches!(ended.ending, Ending::Failed(_)))
    };
    // Transactions that all abort on a leaked lock overlap, too. They are each other's cause only
    // if their keys have been free, or if a vote has no time to wait for a lock.
    let was_free = |key: Key| {
        let mut late = operations.iter().filter(|it| it.invoked_at >= recovery.window.since);
        late.any(|it| {
            let is_ok = it.ended.as_ref().is_some_and(|end| matches!(end.ending, Ending::Ok(_)));
            is_ok && it.operation.keys().any(|own| own == key)
        })
    };
    let is_hurried = recovery.config().vote_timeout < release.times(2);
    let mut rivals = operations.iter().filter(|other| {
        let overlaps = other.invoked_at <= end(record) && record.invoked_at <= end(other) + release;
        overlaps && other.invoked != record.invoked && shares_key(other)
    });
    rivals.any(|other| !is_aborted(other) || is_hurried || record.operation.keys().all(was_free))
}

/// Returns `true` if the account can have had less than the amount at the time of a transfer.
fn can_lack_funds(recovery: &Recovery<'_>, record: &OperationRecord) -> bool {
    let Operation::Transfer { from, amount, .. } = record.operation else { return false };
    let stores = servers(recovery.node_list()).map(|id| &recovery.durable(id).store);
    let balance = stores.filter_map(|store| store.get(&from).copied()).min().unwrap_or(0);
    let later =
        recovery.history.operations.iter().filter(|other| {
            other.ended.as_ref().is_none_or(|ended| ended.at >= recovery.window.since)
        });
    let mut least = balance;
    for other in later {
        match other.operation {
            Operation::Transfer { to, amount, .. } if to == from => least -= amount,
            Operation::Increment { key } if key == from => least -= 1,
            Operation::Write { key, .. } | Operation::Cas { key, .. } if key == from => {
                return true;
            }
            _ => {}
        }
    }
    least < amount
}

/// Returns `true` if a coordinator has restarted since the operation began. With `by-reply`, an
/// earlier restart also counts, unless another outcome must have told the client of it.
fn is_first_after_restart(recovery: &Recovery<'_>, record: &OperationRecord) -> bool {
    let has_outcome = |other: &&OperationRecord| {
        let is_transaction = recovery.config().reads_are_transactions
            || !matches!(other.operation, Operation::Read { .. });
        let ending = other.ended.as_ref().map(|ended| &ended.ending);
        is_transaction && matches!(ending, Some(Ending::Ok(_) | Ending::Failed(_)))
    };
    let own = recovery.history.operations.iter().filter(|other| other.client == record.client);
    let previous = own.filter(has_outcome).rfind(|other| other.invoked < record.invoked);

    // A restarted client has forgotten its earlier outcomes.
    let nodes = recovery.node_list();
    let informed = previous
        .map(|other| other.invoked_at)
        .filter(|at| !nodes.has_restarted(record.client, *at))
        .unwrap_or(Instant::ZERO);
    let informed = match recovery.config().restart_notice {
        RestartNotice::ByReply => informed,
        RestartNotice::OnConnect => record.invoked_at,
    };

    nodes.iter().any(|(id, node_spec)| {
        matches!(node_spec.role, CommitRole::Coordinator(_)) && nodes.has_restarted(id, informed)
    })
}

impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        impairment(recovery, &all)
            .or_else(|| short_timeout(recovery))
            .or_else(|| short_recovery(recovery))
            .or_else(|| old_doubt(recovery))
            .or_else(|| all.iter().find_map(|id| read_only(recovery, *id)))
    }

    fn may_fail(recovery: &Recovery<'_>, record: &OperationRecord, reason: &str) -> bool {
        // The coordinator gives this reason before it looks at conditions or locks.
        if reason == RESTARTED {
            return is_first_after_restart(recovery, record);
        }

        matches!(record.operation, Operation::Cas { .. })
            || has_rival(recovery, record)
            || can_lack_funds(recovery, record)
    }
}
