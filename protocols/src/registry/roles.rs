//! The roles and the command in scenario files, and the numbers of instances.

use std::fmt;
use std::hash::{Hash, Hasher};

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{NodeId, NodeList, Reply, RoleClass, SetupError, SetupPart, Standing};

use crate::hosted::require_roles;
use crate::kit::of_kind;

pub(crate) const SERVER: &str = "server";
const INSTANCE: &str = "instance";

pub(crate) const INSTANCE_STANDING: Standing =
    Standing { role: INSTANCE, class: RoleClass::Observer, leads: false, epoch: 0 };

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum RegistryRole {
    /// A server of the registry.
    Server {},
    /// An instance of the service. Instances are numbered from 1, in the order of the nodes.
    Instance(InstanceSettings),
    /// A client. `read` returns the numbers of the listed instances, for any key.
    Client(ClientSettings),
}

/// The settings of one instance.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "RegistryInstanceSettings")]
#[non_exhaustive]
pub struct InstanceSettings {
    /// The server that it tries first.
    pub contact: Option<String>,
}

/// The settings of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "RegistryClientSettings")]
#[non_exhaustive]
pub struct ClientSettings {
    /// The server that it tries first.
    pub contact: Option<String>,
    /// Only in Consul: the mode of its lookups; default: the setting of the system.
    pub consistency: Option<Consistency>,
}

/// A consistency mode of Consul.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ConsulConsistency")]
#[non_exhaustive]
pub enum Consistency {
    /// Any server answers. DNS uses this mode.
    Stale,
    /// A server that believes it leads answers. HTTP uses this mode.
    Default,
    /// The leader answers after a majority has confirmed it.
    Consistent,
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Stale => "stale",
            Self::Default => "default",
            Self::Consistent => "consistent",
        })
    }
}

impl RegistryRole {
    pub(crate) fn contact(&self) -> Option<&str> {
        match self {
            Self::Server {} => None,
            Self::Instance(InstanceSettings { contact })
            | Self::Client(ClientSettings { contact, .. }) => contact.as_deref(),
        }
    }

    pub(crate) const fn consistency(&self) -> Option<Consistency> {
        if let Self::Client(settings) = self { settings.consistency } else { None }
    }
}

impl sim_engine::Role for RegistryRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server {} => SERVER,
            Self::Instance(_) => INSTANCE,
            Self::Client(_) => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client(_))
    }
}

/// A command of an administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "RegistryCommand")]
#[non_exhaustive]
pub enum Admin {
    /// Ends the process, until a `restart`. An instance deregisters first.
    Stop,
    /// `consul leave`: a server of Consul gives up its vote and then exits. For all other nodes it
    /// is `stop`.
    Leave,
}

/// `stop` adds nothing to the digest of a run, as in earlier releases.
impl Hash for Admin {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if *self == Self::Leave {
            state.write_u8(1);
        }
    }
}

impl sim_engine::Admin for Admin {}

/// For random runs. As a repeated command, `stop` would keep all servers down.
pub(crate) const INCIDENTS: &[&str] = &[r#"[{"admin": {"node": "{target}", "command": "stop"}}]"#];

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Stop => "stop",
            Self::Leave => "leave",
        })
    }
}

type Nodes = NodeList<RegistryRole>;

pub(crate) fn servers(node_list: &Nodes) -> impl Iterator<Item = NodeId> {
    of_kind(node_list, SERVER)
}

pub(crate) fn instances(node_list: &Nodes) -> impl Iterator<Item = NodeId> {
    of_kind(node_list, INSTANCE)
}

/// The number that stands for an instance in the replies to lookups.
pub(crate) fn number(node_list: &Nodes, instance: NodeId) -> u16 {
    let mut numbered = instances(node_list).zip(1..);
    numbered.find(|(id, _)| *id == instance).expect("only instances register").1
}

/// The reply to a lookup. `listed` is sorted.
pub(crate) fn reply(node_list: &Nodes, listed: &[NodeId]) -> Reply {
    let numbered = instances(node_list).zip(1..);
    let found = numbered.filter(|(id, _)| listed.binary_search(id).is_ok());
    Reply::List(found.map(|(_, number)| number).collect())
}

pub(crate) fn check_nodes(node_list: &Nodes) -> Result<(), SetupError> {
    require_roles(node_list, &[SERVER, INSTANCE])?;
    let known: Vec<String> = servers(node_list).map(|id| node_list.name(id).to_owned()).collect();
    for (id, node_spec) in node_list.iter() {
        let Some(name) = node_spec.role.contact().map(str::to_owned) else { continue };
        if !known.contains(&name) {
            let what = format!("`contact` must name a server; found `{name}`");
            return Err(SetupError { at: SetupPart::Role(id), what, unknown: Some((name, known)) });
        }
    }
    Ok(())
}

/// For the registries without consistency modes.
pub(crate) fn refuse_consistency(node_list: &Nodes) -> Result<(), SetupError> {
    let client = node_list.iter().find(|(_, node_spec)| node_spec.role.consistency().is_some());
    client.map_or(Ok(()), |(id, _)| {
        Err(SetupError::new(SetupPart::Role(id), "`consistency` requires the protocol `consul`"))
    })
}
