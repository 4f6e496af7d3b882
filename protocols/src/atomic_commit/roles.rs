//! The roles of nodes, their timers and their administrative commands.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Key, NodeId, NodeList, Role, SetupError, SetupPart};

use crate::atomic_commit::state::{Log, Txn};
use crate::kit::Timer;

/// The accounts of a participant with their initial balances.
pub(super) type Accounts = BTreeMap<Key, i64>;

/// The role of a node in a scenario file: `{"participant": {"accounts": {"ann": 100}}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum CommitRole {
    /// Runs transactions of clients.
    Coordinator(CoordinatorSettings),
    /// Stores values and executes its part of transactions.
    Participant(ParticipantSettings),
    /// Sends operations.
    Client(ClientSettings),
}

/// The settings of one coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommitCoordinatorSettings")]
pub struct CoordinatorSettings {
    /// Runs no transactions, but finds out decisions for participants in doubt.
    pub backup: bool,
}

/// The settings of one participant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommitParticipantSettings")]
pub struct ParticipantSettings {
    /// Keys with their initial values. A key is stored by the participants that list it here, or by
    /// all participants if none does.
    pub accounts: Accounts,
}

/// The settings of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommitClientSettings")]
pub struct ClientSettings {
    /// The coordinator that receives its requests; default: the first one.
    pub contact: Option<String>,
    /// The participant that receives its reads. Default, also if that one does not store the key:
    /// the first that does.
    pub reads_at: Option<String>,
}

impl Role for CommitRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Coordinator(settings) if settings.backup => "backup",
            Self::Coordinator(_) => "coordinator",
            Self::Participant(_) => "participant",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

/// The timers, most of them one per transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Timer)]
#[timer(of = super::TwoPhaseCommit)]
pub enum Alarm {
    /// Timeout of a coordinator for votes, or for acknowledgements of a pre-commit.
    #[timer(deadline = "{node} waits for the replies of the participants", by = vote_timeout)]
    Votes(Txn),
    /// A coordinator repeats its decision.
    #[timer(pause = "{node} pauses before it tries again", by = resend)]
    Resend(Txn),
    /// A participant in doubt sends inquiries.
    #[timer(pause = "{node} waits in doubt until its next inquiry")]
    Doubt(Txn),
    /// A participant has been in doubt for `doubt_max`.
    #[timer(deadline = "{node} waits in doubt for a decision", by = doubt_max)]
    DoubtMax(Txn),
    /// Timeout of a transaction for a lock.
    #[timer(deadline = "{node} waits for a lock", by = lock_timeout)]
    Lock(Txn),
    /// Timeout for the replies to inquiries.
    #[timer(attempt = "{node} waits for the replies to its inquiries", by = collect_timeout)]
    Collect(Txn),
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
}

/// An administrative command for a participant: `{"read-only": true}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "CommitCommand")]
pub enum Administration {
    /// Reject every change while this is true.
    ReadOnly(bool),
}

impl fmt::Display for Administration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::ReadOnly(on) = self;
        f.write_str(if *on { "read-only" } else { "writable" })
    }
}

impl sim_engine::Admin for Administration {}

/// Checks the nodes and their initial disks.
pub(super) fn check(node_list: &NodeList<CommitRole>, durables: &[Log]) -> Result<(), SetupError> {
    let named = |wanted: fn(&CommitRole) -> bool| -> Vec<&str> {
        node_list
            .iter()
            .filter(|(_, node_spec)| wanted(&node_spec.role))
            .map(|(_, s)| s.name.as_str())
            .collect()
    };
    let coordinators =
        named(|role| matches!(role, CommitRole::Coordinator(settings) if !settings.backup));
    let participants = named(|role| matches!(role, CommitRole::Participant(_)));
    for (list, kind) in [(&coordinators, "coordinator"), (&participants, "participant")] {
        if list.is_empty() {
            return Err(SetupError::new(
                SetupPart::NodeList,
                format!("no node has the role `{kind}`"),
            ));
        }
    }
    for ((id, node_spec), durable) in node_list.iter().zip(durables) {
        let is_participant = matches!(node_spec.role, CommitRole::Participant(_));
        if !is_participant && *durable != Log::default() {
            let what = "only participants can have an initial store";
            return Err(SetupError::new(SetupPart::Disk(id), what));
        }
        let CommitRole::Client(settings) = &node_spec.role else { continue };
        check_name(id, ("contact", settings.contact.as_deref()), &coordinators)?;
        check_name(id, ("reads_at", settings.reads_at.as_deref()), &participants)?;
    }
    Ok(())
}

fn check_name(id: NodeId, field: (&str, Option<&str>), known: &[&str]) -> Result<(), SetupError> {
    let (field, Some(name)) = field else { return Ok(()) };
    if known.contains(&name) {
        return Ok(());
    }
    let what = format!("`{field}`: unknown node `{name}`");
    let known = known.iter().map(|name| (*name).to_owned()).collect();
    Err(SetupError { at: SetupPart::Role(id), what, unknown: Some((name.to_owned(), known)) })
}
