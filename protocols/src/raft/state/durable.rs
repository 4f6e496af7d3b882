//! Persistent state: term, vote, log and snapshot (Figure 2; section 7).
//!
//! With the profile `etcd`, the commit index is written before the entries that arrive with it, so
//! that a restarted server never uses an older configuration than its log implies.

use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use sim_engine::{InitialWrite, Key, NodeId, Operation, Rng};

use super::log::{Entry, Log, Payload};
use super::snapshot::Snapshot;

/// The highest initial term. Every election increases it.
const TERM_MAX: u64 = 1_000_000_000;

/// The persistent state of a server. That of a client is always empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durable {
    /// The latest term the server has seen: `currentTerm`. Never decreases.
    pub term: u64,
    /// The candidate that received the server's vote in the current term: `votedFor`.
    pub vote: Option<NodeId>,
    /// The log.
    pub log: Log,
    /// The latest snapshot. The log starts at its last index or earlier.
    pub snapshot: Option<Arc<Snapshot>>,
    /// The commit index, as in etcd's `HardState`: after a restart, a server first applies all
    /// entries up to it. Always 0 in the paper's profile.
    pub commit: u64,
}

impl Durable {
    /// Returns true if the entry at `index` has the current term.
    pub fn is_of_current_term(&self, index: u64) -> bool {
        self.log.term_at(index) == Some(self.term)
    }

    /// Returns true if the log conflicts with the snapshot: the server crashed after it persisted
    /// the snapshot and before it removed the old log. That log is obsolete.
    pub(in crate::raft) fn has_obsolete_log(&self) -> bool {
        self.snapshot.as_ref().is_some_and(|snapshot| {
            let last = snapshot.last;
            last.index > self.log.start().index && !self.log.matches(last.index, last.term)
        })
    }

    /// The commit index after a restart, limited to the entries that survived the crash.
    pub(in crate::raft) fn commit_at_boot(&self) -> u64 {
        let snapshot = self.snapshot.as_ref().map_or(0, |snapshot| snapshot.last.index);
        let last = if self.has_obsolete_log() { 0 } else { self.log.last_index() };
        self.commit.min(last).max(snapshot)
    }
}

/// A change of the persistent state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Delta {
    /// A new term, or a vote in the current term.
    TermAndVote {
        /// The term.
        term: u64,
        /// The candidate that receives the vote.
        vote: Option<NodeId>,
    },
    /// New entries at the end of the log.
    Append(Vec<Entry>),
    /// Removes all entries after this index.
    TruncateAfter(u64),
    /// Replaces the snapshot.
    Snapshot(Arc<Snapshot>),
    /// Removes the entries up to this index, which the snapshot covers.
    Compact(u64),
    /// Removes the whole log, which continues after the snapshot.
    RestartLog,
    /// A new commit index.
    Commit(u64),
}

impl fmt::Display for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TermAndVote { term, vote: Some(_) } => write!(f, "vote in term {term}"),
            Self::TermAndVote { term, vote: None } => write!(f, "term {term}"),
            Self::Append(entries) => match entries.as_slice() {
                [entry] => write!(f, "{}", entry.payload()),
                entries => write!(f, "{} entries", entries.len()),
            },
            Self::TruncateAfter(index) => write!(f, "cut after {index}"),
            Self::Snapshot(snapshot) => write!(f, "snapshot {}", snapshot.last.index),
            Self::Compact(index) => write!(f, "compact to {index}"),
            Self::RestartLog => f.write_str("new log"),
            Self::Commit(index) => write!(f, "commit {index}"),
        }
    }
}

/// The initial persistent state in a scenario file: `{"term": 3, "log": [1, 1, 3]}`. A number in
/// `log` is an entry of that term, which writes its own index to `x`.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "RaftInitialDisk")]
pub struct Initial {
    /// The current term; default: the term of the last entry.
    term: Option<u64>,
    /// The name of the server that received the vote in the current term.
    vote: Option<String>,
    /// The log entries.
    log: Vec<InitialEntry>,
}

/// A log entry in a scenario file: a term, or `{"term": 3, "key": "x", "value": 7}`.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(untagged)]
#[schemars(rename = "RaftInitialEntry")]
enum InitialEntry {
    /// An entry of this term, which writes its own index to `x`.
    Term(u64),
    Write(WriteEntry),
}

/// An entry that writes a register.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "RaftWriteEntry")]
struct WriteEntry {
    /// The term of the entry.
    term: u64,
    /// The register.
    key: Key,
    /// The value that the entry writes.
    value: i64,
}

impl<'de> Deserialize<'de> for InitialEntry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct EntryVisitor;
        impl<'de> Visitor<'de> for EntryVisitor {
            type Value = InitialEntry;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a term, or an object with `term`, `key` and `value`")
            }

            fn visit_u64<E>(self, term: u64) -> Result<InitialEntry, E> {
                Ok(InitialEntry::Term(term))
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<InitialEntry, A::Error> {
                WriteEntry::deserialize(MapAccessDeserializer::new(map)).map(InitialEntry::Write)
            }
        }
        deserializer.deserialize_any(EntryVisitor)
    }
}

impl sim_engine::Durable for Durable {
    type Delta = Delta;
    type Initial = Initial;

    fn apply(&mut self, delta: &Delta) {
        match delta {
            Delta::TermAndVote { term, vote } => {
                self.term = *term;
                self.vote = *vote;
            }
            Delta::Append(entries) => self.log.append(entries),
            Delta::TruncateAfter(index) => self.log.truncate_after(*index),
            Delta::Snapshot(snapshot) => self.snapshot = Some(Arc::clone(snapshot)),
            Delta::Compact(index) => self.log.compact(*index),
            Delta::RestartLog => {
                let last = self.snapshot.as_ref().map_or_else(Default::default, |s| s.last);
                self.log.restart(last);
            }
            Delta::Commit(index) => self.commit = *index,
        }
    }

    fn bytes(delta: &Delta) -> u32 {
        match delta {
            Delta::TermAndVote { .. }
            | Delta::TruncateAfter(_)
            | Delta::Compact(_)
            | Delta::RestartLog
            | Delta::Commit(_) => 16,
            Delta::Snapshot(snapshot) => {
                u32::try_from(64 + snapshot.records.len() * 64).unwrap_or(u32::MAX)
            }
            Delta::Append(entries) => u32::try_from(entries.len() * 64).unwrap_or(u32::MAX),
        }
    }

    /// Keeps the first entries of a batch: the log ends at the first entry with a wrong checksum. A
    /// single entry, a vote and a snapshot are lost completely; a snapshot is written to a new file
    /// and then renamed.
    fn tear(delta: &Delta, rng: &mut Rng) -> Option<Delta> {
        let Delta::Append(entries) = delta else { return None };
        let last = u64::try_from(entries.len()).ok()?.checked_sub(1)?;
        let whole = rng.below(last.max(1)) + 1;
        (whole <= last).then(|| {
            let whole = usize::try_from(whole).unwrap_or(usize::MAX);
            Delta::Append(entries.iter().take(whole).cloned().collect())
        })
    }

    fn initial_writes(&self) -> Vec<InitialWrite> {
        let write = |entry: &Entry| {
            let Payload::Command { operation: Operation::Write { key, value }, .. } =
                *entry.payload()
            else {
                return None;
            };
            Some(InitialWrite { key, value, is_committed: false })
        };
        self.log.entries().iter().filter_map(write).collect()
    }

    fn initial(initial: &Initial, find: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        let mut durable = Self::default();
        for (index, entry) in (1_i64..).zip(&initial.log) {
            let (term, key, value) = match entry {
                InitialEntry::Term(term) => (*term, "x".parse()?, index),
                InitialEntry::Write(write) => (write.term, write.key, write.value),
            };
            if term == 0 || term < durable.log.last_term() {
                return Err(format!(
                    "log[{}] has term {term}; terms must start at 1 and never decrease",
                    index - 1
                ));
            }
            let operation = Operation::Write { key, value };
            // No client has session 0. The index serves as sequence number.
            let seq = index.unsigned_abs();
            let payload = Payload::Command { session: 0, seq, operation };
            durable.log.append(&[Entry::new(term, payload)]);
        }
        durable.term = initial.term.unwrap_or_else(|| durable.log.last_term());
        if durable.term < durable.log.last_term() {
            return Err(format!(
                "`term` is {}, but the log has an entry of term {}",
                durable.term,
                durable.log.last_term()
            ));
        }
        if durable.term > TERM_MAX {
            return Err(format!("`term` must be at most {TERM_MAX}; found {}", durable.term));
        }
        if let Some(name) = &initial.vote {
            let vote = find(name).ok_or_else(|| format!("`vote`: unknown node `{name}`"))?;
            durable.vote = Some(vote);
        }
        Ok(durable)
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::{Durable as _, RngPurpose};

    use super::*;

    #[test]
    fn torn_append_keeps_first_entries() {
        let mut rng = Rng::new(1, RngPurpose::Damage, 0);
        let entries = vec![Entry::new(1, Payload::Noop); 5];
        for _ in 0..50 {
            let left = Durable::tear(&Delta::Append(entries.clone()), &mut rng);
            let Some(Delta::Append(left)) = left else { panic!("no entry survived") };
            assert!((1..5).contains(&left.len()), "{}", left.len());
        }
        for whole in [Delta::Append(entries[..1].to_vec()), Delta::TruncateAfter(3)] {
            assert_eq!(Durable::tear(&whole, &mut rng), None);
        }
    }
}
