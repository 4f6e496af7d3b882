//! The commands of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::command_text::{self, TextOrObject};

/// An administrator's command in a scenario file: `{"transfer": {"to": "n2"}}`. Only the leader
/// accepts them, except `snapshot` and `force-new-cluster`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(remote = "Self", rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "RaftCommand")]
pub enum Admin {
    /// Transfer leadership (dissertation 3.10).
    Transfer {
        /// The name of the server that is to become leader.
        to: String,
    },
    /// Add a voter.
    AddVoter {
        /// The name of the new voter.
        server: String,
    },
    /// Add a learner, which receives the log but does not vote (dissertation 4.2.1).
    AddLearner {
        /// The name of the new learner.
        server: String,
    },
    /// Make a learner a voter.
    Promote {
        /// The name of the learner.
        server: String,
    },
    /// Make a voter a learner.
    Demote {
        /// The name of the voter.
        server: String,
    },
    /// Remove a server from the cluster.
    Remove {
        /// The name of the server to remove.
        server: String,
    },
    /// Change several members at once, through a joint configuration (section 6). The leader leaves
    /// it automatically unless `leave_by_hand` is set.
    Join {
        /// The servers that become voters.
        #[serde(default)]
        add: Vec<String>,
        /// The servers that become learners.
        #[serde(default)]
        learn: Vec<String>,
        /// The servers to remove.
        #[serde(default)]
        remove: Vec<String>,
        /// Stay in the joint configuration until the command `leave`.
        #[serde(default)]
        leave_by_hand: bool,
    },
    /// Leave a joint configuration.
    Leave {},
    /// Take a snapshot and compact the log.
    Snapshot {},
    /// Restart this etcd server as the only member of its cluster. It keeps only the entries that it
    /// knows as committed, so acknowledged writes can be lost.
    ForceNewCluster,
}

/// Reads the name of a command with its fields, or a text that a story prints.
impl<'de> Deserialize<'de> for Admin {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        command_text::deserialize(deserializer)
    }
}

impl TextOrObject for Admin {
    const EXAMPLE: &'static str = "transfer to n2";

    fn of_text(text: &str) -> Result<Self, String> {
        let unsupported = || format!("unsupported command `{text}`; supported: {SUPPORTED}");
        Self::parse(text).ok_or_else(unsupported)
    }

    fn of_object<'de, D: Deserializer<'de>>(object: D) -> Result<Self, D::Error> {
        // The derived function: `remote = "Self"` makes it an inherent one.
        Self::deserialize(object)
    }
}

const SUPPORTED: &str = "transfer to NODE, add NODE, add learner NODE, promote NODE, demote NODE, \
                         remove NODE, change +NODE ~NODE -NODE, leave joint, snapshot, \
                         force-new-cluster";

impl Admin {
    fn parse(text: &str) -> Option<Self> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let server = (*words.last()?).to_owned();
        let signed = |sign| {
            words.iter().filter_map(|word| word.strip_prefix(sign)).map(str::to_owned).collect()
        };
        Some(match words[..] {
            ["transfer", "to", _] => Self::Transfer { to: server },
            ["add", _] => Self::AddVoter { server },
            ["add", "learner", _] => Self::AddLearner { server },
            ["promote", _] => Self::Promote { server },
            ["demote", _] => Self::Demote { server },
            ["remove", _] => Self::Remove { server },
            ["change", ref names @ ..]
                if names.iter().all(|name| name.starts_with(['+', '~', '-'])) =>
            {
                let [add, learn, remove] = ['+', '~', '-'].map(signed);
                Self::Join { add, learn, remove, leave_by_hand: false }
            }
            ["leave", "joint"] => Self::Leave {},
            ["snapshot"] => Self::Snapshot {},
            ["force-new-cluster"] => Self::ForceNewCluster,
            _ => return None,
        })
    }
}

impl sim_engine::Admin for Admin {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        match self {
            Self::Transfer { to: server }
            | Self::AddVoter { server }
            | Self::AddLearner { server }
            | Self::Promote { server }
            | Self::Demote { server }
            | Self::Remove { server } => rename(server),
            Self::Join { add, learn, remove, .. } => {
                add.iter_mut().chain(learn).chain(remove).for_each(rename);
            }
            Self::Leave {} | Self::Snapshot {} | Self::ForceNewCluster => {}
        }
    }
}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Transfer { to } => write!(f, "transfer to {to}"),
            Self::AddVoter { server } => write!(f, "add {server}"),
            Self::AddLearner { server } => write!(f, "add learner {server}"),
            Self::Promote { server } => write!(f, "promote {server}"),
            Self::Demote { server } => write!(f, "demote {server}"),
            Self::Remove { server } => write!(f, "remove {server}"),
            Self::Join { add, learn, remove, .. } => {
                f.write_str("change")?;
                for (sign, names) in [("+", add), ("~", learn), ("-", remove)] {
                    for name in names {
                        write!(f, " {sign}{name}")?;
                    }
                }
                Ok(())
            }
            Self::Leave {} => f.write_str("leave joint"),
            Self::Snapshot {} => f.write_str("snapshot"),
            Self::ForceNewCluster => f.write_str("force-new-cluster"),
        }
    }
}
