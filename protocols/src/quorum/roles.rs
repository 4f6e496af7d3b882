//! The roles of nodes.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, NodeId, NodeList, SetupError, SetupPart};

use super::config::QuorumConfig;
use super::state::Registers;

/// The role of a node in a scenario file: `{"replica": {}}` or
/// `{"client": {"reads_from": ["n1"]}}`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum QuorumRole {
    /// A replica.
    Replica {},
    /// A client. It contacts the replicas itself.
    Client(ClientSettings),
}

/// The settings of a single client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "QuorumClientSettings")]
pub struct ClientSettings {
    /// The replicas to which the client sends its reads; default: all.
    pub reads_from: Option<Vec<String>>,
    /// Time until the client repeats its request; default: the setting of the system.
    pub retry: Option<Duration>,
    /// Time until the client gives up; default: the setting of the system.
    pub give_up: Option<Duration>,
}

impl sim_engine::Role for QuorumRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Replica {} => "replica",
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

/// Returns the replicas.
pub(super) fn replicas(node_list: &NodeList<QuorumRole>) -> impl Iterator<Item = NodeId> {
    node_list.iter().filter(|(_, node_spec)| !node_spec.is_client).map(|(id, _)| id)
}

/// Checks the sizes of quorums, and the replicas that clients read from.
pub(super) fn check(
    config: &QuorumConfig,
    node_list: &NodeList<QuorumRole>,
) -> Result<(), SetupError> {
    let n = u64::try_from(replicas(node_list).count()).unwrap_or(u64::MAX);
    if n == 0 {
        return Err(SetupError::new(SetupPart::NodeList, "at least one replica is required"));
    }
    let quorums = config.quorums(n);
    for (name, size) in [("write_quorum", quorums.write), ("read_quorum", quorums.read)] {
        if !(1..=n).contains(&size) {
            let what =
                format!("`{name}` must be between 1 and {n}, the number of replicas; found {size}");
            return Err(SetupError::new(SetupPart::Config, what));
        }
    }
    for (id, node_spec) in node_list.iter() {
        if let QuorumRole::Client(ClientSettings { reads_from: Some(names), .. }) = &node_spec.role
        {
            check_names(node_list, (id, names), quorums.read)?;
        }
    }
    Ok(())
}

/// Checks that the initial copies of a register are equal: all of them have version V1.
pub(super) fn check_disks(
    node_list: &NodeList<QuorumRole>,
    disks: &[Registers],
) -> Result<(), SetupError> {
    let mut first = BTreeMap::new();
    for (id, disk) in node_list.ids().zip(disks) {
        for register in disk.iter() {
            let (other, known) = *first.entry(register.key).or_insert((id, register));
            if known != register {
                let other = node_list.name(other);
                let what = format!(
                    "initial copies must be equal; found {register}, but {known} at {other}"
                );
                return Err(SetupError::new(SetupPart::Disk(id), what));
            }
        }
    }
    Ok(())
}

fn check_names(
    node_list: &NodeList<QuorumRole>,
    (client, names): (NodeId, &[String]),
    read: u64,
) -> Result<(), SetupError> {
    let known: Vec<&str> = replicas(node_list).map(|id| node_list.name(id)).collect();
    let at = SetupPart::Role(client);
    if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
        let known = known.into_iter().map(str::to_owned).collect();
        let what = format!("`reads_from` contains `{name}`, which is not a replica");
        return Err(SetupError { at, what, unknown: Some((name.clone(), known)) });
    }
    let distinct = known.iter().filter(|known| names.iter().any(|name| name == *known)).count();
    if u64::try_from(distinct).is_ok_and(|distinct| distinct < read) {
        let what = format!("`reads_from` must contain at least {read} replicas, the read quorum");
        return Err(SetupError::new(at, what));
    }
    Ok(())
}
