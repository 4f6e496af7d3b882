//! Atomic commit in test scripts: the nodes, messages and states as text.

use sim_engine::script::{Scripted, ScriptedNodes};
use sim_engine::{Node, NodeList, Payload};

use super::config::{Config, Phases, Presumption, Variant};
use super::message::{Message, State, TxnResult, Vote};
use super::roles::{ClientSettings, CommitRole, CoordinatorSettings, ParticipantSettings};
use super::{CommitNode, Server, ThreePhaseCommit, TwoPhaseCommit};
use crate::atomic_commit::state::Log;
use crate::kit::script_node;

impl Scripted for TwoPhaseCommit {
    fn node_list(words: &[&str]) -> Result<ScriptedNodes<CommitNode>, String> {
        node_list(words, Phases::Two)
    }

    fn message(message: &Message) -> String {
        message_text(message)
    }

    fn summary(node: &CommitNode, durable: &Log) -> String {
        summary(node, durable)
    }
}

impl Scripted for ThreePhaseCommit {
    fn node_list(words: &[&str]) -> Result<ScriptedNodes<CommitNode>, String> {
        node_list(words, Phases::Three)
    }

    fn message(message: &Message) -> String {
        message_text(message)
    }

    fn summary(node: &CommitNode, durable: &Log) -> String {
        summary(node, durable)
    }
}

/// `nodes 3 [<clients>] [backup] [presume-abort | presume-commit] [alone] [last-agent]
/// [reads-vote] [popular | quorum]`: the coordinator `co`, so many participants `p1`, `p2` ... with
/// an account of 100 of the same name, clients `c1` ....
fn node_list(words: &[&str], phases: Phases) -> Result<ScriptedNodes<CommitNode>, String> {
    let usage = || {
        "write `nodes <participants> [<clients>] [backup] [presume-abort | presume-commit] [alone] \
         [last-agent] [reads-vote] [popular | quorum] [quiet]`"
            .to_owned()
    };
    let (participants, words) = words.split_first().ok_or_else(usage)?;
    let participants: u16 = participants.parse().map_err(|_| usage())?;
    let (clients, words) = match words.split_first() {
        Some((first, rest)) if first.starts_with(|c: char| c.is_ascii_digit()) => {
            (first.parse().map_err(|_| usage())?, rest)
        }
        _ => (1_u16, words),
    };
    let mut config = Config { phases, ..Config::default() };
    let mut backups = 0;
    for word in words {
        match *word {
            "backup" => backups = 1,
            "presume-abort" => config.presumption = Presumption::Abort,
            "presume-commit" => config.presumption = Presumption::Commit,
            "last-agent" => config.last_agent = true,
            "alone" => config.cooperative = false,
            "reads-vote" => config.reads_are_transactions = true,
            "popular" => config.variant = Variant::Popular,
            "quorum" => config.variant = Variant::Quorum,
            _ => return Err(usage()),
        }
    }
    let coordinator = |name: &str, backup| {
        script_node(name.to_owned(), CommitRole::Coordinator(CoordinatorSettings { backup }))
    };
    let participant = |n| {
        let name = format!("p{n}");
        let accounts = name.parse().map(|key| [(key, 100)].into()).unwrap_or_default();
        script_node(name, CommitRole::Participant(ParticipantSettings { accounts }))
    };
    let client = |n| script_node(format!("c{n}"), CommitRole::Client(ClientSettings::default()));
    let node_specs = std::iter::once(coordinator("co", false))
        .chain((0..backups).map(|_| coordinator("bk", true)))
        .chain((1..=participants).map(participant))
        .chain((1..=clients).map(client));
    Ok((config, NodeList::new(node_specs.collect())))
}

/// A message in one line: its kind, its transaction and its contents.
fn message_text(message: &Message) -> String {
    let rest = match message {
        Message::Begin { op, operation, .. } => format!("T{} {operation}", op.0 + 1),
        Message::Outcome { op, result, .. } => match result {
            TxnResult::Committed(_) => format!("T{} committed", op.0 + 1),
            TxnResult::Aborted(why) => format!("T{} aborted: {why}", op.0 + 1),
        },
        Message::Read { key, .. } => key.to_string(),
        Message::Value { value, .. } => {
            value.map_or_else(|| "nothing".to_owned(), |value| value.to_string())
        }
        Message::Prepare(plan) | Message::CanCommit(plan) | Message::Decide(plan) => {
            format!("{} {}", plan.txn, plan.operation)
        }
        Message::Vote { txn, vote } => match vote {
            Vote::Yes(_) => format!("{txn} yes"),
            Vote::Read(_) => format!("{txn} read-only"),
            Vote::No(why) => format!("{txn} no: {why}"),
        },
        Message::PreAck { txn, done, .. } => format!("{txn}{}", if *done { "" } else { " cannot" }),
        Message::PreCommit(plan) | Message::Inquire { plan, .. } => plan.txn.to_string(),
        Message::PreAbort(txn) | Message::Commit(txn) | Message::Abort(txn) | Message::Ack(txn) => {
            txn.to_string()
        }
        Message::State { txn, state } => format!("{txn} {}", state_text(*state)),
        Message::Decided { txn, decision, .. } => format!("{txn} {decision}"),
        Message::Waits { waiter, holder } => format!("{waiter} for {holder}"),
    };
    format!("{} {rest}", message.kind())
}

fn state_text(state: State) -> String {
    match state {
        State::Decided(decision) => format!("decided {decision}"),
        State::Uncertain => "in doubt".to_owned(),
        State::PreCommitted => "pre-committed".to_owned(),
        State::PreAborted => "pre-aborted".to_owned(),
        State::Recovering => "recovering".to_owned(),
    }
}

/// A node in one line: its role, its log on disk, and its locks.
fn summary(node: &CommitNode, durable: &Log) -> String {
    let role = node.standing().role;
    let records: Vec<String> =
        durable.tail().map(|(_, word, txn)| format!("{} {txn}", word.text())).collect();
    let log = records.join(", ");
    match node.server() {
        Some(Server::Coordinator(_)) => format!("{role:18}  log=[{log}]"),
        Some(Server::Participant(participant)) => {
            let locks: Vec<String> = participant
                .locks
                .iter()
                .filter_map(|(key, lock)| lock.holder.map(|holder| format!("{key}:{holder}")))
                .collect();
            let values: Vec<String> =
                durable.store.iter().map(|(k, v)| format!("{k}={v}")).collect();
            format!(
                "{role:18}  log=[{log}] locks=[{}] store=[{}]",
                locks.join(" "),
                values.join(" ")
            )
        }
        None => role.to_owned(),
    }
}
