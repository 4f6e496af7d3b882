//! The search of a client, and the commands of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{CustomOperation, Operation};

/// The hits that a search requests, in descending order of their values: `search FROM SIZE`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Page {
    pub(super) from: u32,
    pub(super) size: u32,
}

impl Page {
    pub(super) fn of(operation: &Operation) -> Option<Self> {
        let Operation::Custom(words) = operation else { return None };
        Self::parse(words)
    }

    fn parse(words: &CustomOperation) -> Option<Self> {
        match words.split() {
            ("search", "") => Some(Self { from: 0, size: 10 }),
            ("search", numbers) => {
                let (from, size) = numbers.split_once(' ')?;
                Some(Self { from: from.parse().ok()?, size: size.parse().ok()? })
            }
            _ => None,
        }
    }

    pub(super) const fn end(self) -> u32 {
        self.from.saturating_add(self.size)
    }

    /// Returns this page of a sorted list.
    pub(super) fn cut<T>(self, sorted: Vec<T>) -> Vec<T> {
        let count = |number| usize::try_from(number).unwrap_or(usize::MAX);
        sorted.into_iter().skip(count(self.from)).take(count(self.size)).collect()
    }
}

/// A command in a scenario file.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum ElasticsearchCommand {
    /// Makes the copy on the receiving node the primary of a shard that has none, and accepts the
    /// loss of the writes that it lacks.
    AllocateStalePrimary {
        /// The number of the shard, from 0.
        shard: u16,
    },
    /// Creates an empty primary on the receiving node for a shard that has none, and accepts the
    /// loss of all its documents.
    AllocateEmptyPrimary {
        /// The number of the shard, from 0.
        shard: u16,
    },
    /// Keeps master-eligible nodes out of the voting configuration, which can then shrink below
    /// three. An excluded master hands over to another node. Not with Zen.
    VotingConfigExclusions {
        /// The names of the nodes.
        nodes: Vec<String>,
    },
    /// Lets all excluded nodes be voters again.
    ClearVotingConfigExclusions {},
    /// Assigns the copies again that have failed `allocation_max_retries` times.
    RetryFailed {},
}

impl sim_engine::Admin for ElasticsearchCommand {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        if let Self::VotingConfigExclusions { nodes } = self {
            nodes.iter_mut().for_each(rename);
        }
    }
}

impl fmt::Display for ElasticsearchCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AllocateStalePrimary { shard } => write!(f, "allocate_stale_primary {shard}"),
            Self::AllocateEmptyPrimary { shard } => write!(f, "allocate_empty_primary {shard}"),
            Self::VotingConfigExclusions { nodes } => {
                write!(f, "voting_config_exclusions {}", nodes.join(" "))
            }
            Self::ClearVotingConfigExclusions {} => f.write_str("clear_voting_config_exclusions"),
            Self::RetryFailed {} => f.write_str("retry_failed"),
        }
    }
}
