//! Invariants of logs.

use std::collections::BTreeMap;

use sim_engine::{EventId, Evidence, Invariant, Look, Meaning, Moment, NodeId, Reads, Violation};

use super::{entry_mut, server};
use crate::kit::ReplicatedService;
use crate::raft::config::RaftConfig;
use crate::raft::facts::{EtcdFact, Fact};
use crate::raft::server::{Role, Server};
use crate::raft::state::{Delta, Durable, Log};
use crate::raft::{RaftNode, topics};

/// A leader never overwrites or deletes entries of its log (Figure 3, "Leader Append-Only").
#[derive(Clone, Debug, Default)]
pub(super) struct LeaderAppendOnly {
    /// The last known log of each leader.
    leaders: Vec<Option<LeaderTerm>>,
    exercised: u64,
}

#[derive(Clone, Copy, Debug)]
struct LeaderTerm {
    term: u64,
    last: u64,
    digest: u64,
    event: EventId,
}

impl Invariant<RaftNode> for LeaderAppendOnly {
    fn name(&self) -> &'static str {
        "leader-append-only"
    }

    /// Logs change with writes, roles with facts. Restarts matter because a disk that ignores fsync
    /// can restore the same term with a shorter log.
    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::WRITES.and(Reads::facts(topics::ROLES)).and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let leader =
            server(look, look.node).filter(|server| matches!(server.role, Role::Leader(_)));
        let before = entry_mut(&mut self.leaders, look.node);
        let Some(leader) = leader else {
            *before = None;
            return Ok(());
        };
        let log = &leader.durable.log;
        let term = leader.durable.term;
        let last = log.last_index();
        let now =
            LeaderTerm { term, last, digest: log.digest_at(last).unwrap_or(0), event: look.event };
        let Some(earlier) = before.replace(now).filter(|earlier| earlier.term == term) else {
            return Ok(());
        };
        if (now.last, now.digest) == (earlier.last, earlier.digest) {
            return Ok(());
        }
        if last > earlier.last {
            self.exercised += 1;
        }
        if !log.covers(earlier.last, earlier.digest) {
            let name = look.node_list().name(look.node);
            let end = earlier.last;
            let why = format!(
                "{name}, leader of term {term}, changed its log at or before log index {end}"
            );
            return Err(Violation::new(why, [earlier.event, look.event]));
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Two logs with an entry of the same index and term are identical up to that index (Figure 3, "Log
/// Matching").
#[derive(Clone, Debug, Default)]
pub(super) struct LogMatching {
    /// By index, from 1: the first entry seen on any disk.
    first: Vec<Option<Seen>>,
    /// Entries of other terms, by index and term.
    others: BTreeMap<(u64, u64), Seen>,
    /// Servers whose initial disk was checked.
    known: Vec<bool>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// The first occurrence of an entry.
#[derive(Clone, Copy, Debug)]
struct Seen {
    term: u64,
    /// The digest of the log up to the entry.
    digest: u64,
    node: NodeId,
    event: EventId,
}

/// What a server does with the entry that `disk` has at `index`: "has x=2 at index 4".
fn entry_at(node: NodeId, event: EventId, verb: &str, disk: &Durable, index: u64) -> Evidence {
    let side = |what: String| Evidence::new(node, event, format!("{verb} {what} at index {index}"));
    match <Server as ReplicatedService>::write_at(disk, index) {
        Some((key, value)) => side(format!("{key}={value}")).about_write(key, value),
        None => side(format!("an entry of term {}", disk.log.term_at(index).unwrap_or(0))),
    }
}

/// Returns a disk that still has the log with this digest at `index`.
fn disk_with<'a>(look: &Look<'a, RaftNode>, index: u64, digest: u64) -> Option<&'a Durable> {
    let mut disks = look.node_list().ids().map(|id| look.durable(id));
    disks.find(|disk| disk.log.digest_at(index) == Some(digest))
}

/// Names the last entries up to `index` that differ, if a disk still has the log that came first.
fn different_logs(first: Seen, index: u64, look: &Look<'_, RaftNode>) -> Vec<Meaning> {
    let own = look.durable(look.node);
    let named = disk_with(look, index, first.digest).and_then(|other| {
        (1..=index).rev().find_map(|at| {
            other.log.entry(at).zip(own.log.entry(at))?;
            let one = entry_at(first.node, first.event, "has", other, at);
            let two = entry_at(look.node, look.event, "has", own, at);
            (one.value != two.value).then_some([one, two])
        })
    });
    let sides = named.unwrap_or_else(|| {
        let one = format!("has one log up to index {index}");
        let two = format!("has another log up to index {index}");
        [Evidence::new(first.node, first.event, one), Evidence::new(look.node, look.event, two)]
    });
    sides.map(Meaning::from).into()
}

impl LogMatching {
    /// The first occurrence of an entry with this index and term; `now` if there is none.
    fn first(&mut self, index: u64, now: Seen) -> Seen {
        let position = usize::try_from(index).unwrap_or(usize::MAX);
        if self.first.len() <= position {
            self.first.resize(position + 1, None);
        }
        let first = *self.first[position].get_or_insert(now);
        if first.term == now.term {
            return first;
        }
        *self.others.entry((index, now.term)).or_insert(now)
    }

    fn check(
        &mut self,
        look: &Look<'_, RaftNode>,
        log: &Log,
        indices: std::ops::RangeInclusive<u64>,
    ) -> Result<(), Violation> {
        for index in indices {
            let (Some(term), Some(digest)) = (log.term_at(index), log.digest_at(index)) else {
                break;
            };
            let first =
                self.first(index, Seen { term, digest, node: look.node, event: look.event });
            self.exercised += u64::from(first.node != look.node);
            if first.digest != digest {
                let one = look.node_list().name(first.node);
                let two = look.node_list().name(look.node);
                let why = format!(
                    "{one} and {two} both have an entry of term {term} at log index {index}, but \
                     their logs differ up to there"
                );
                self.evidence = different_logs(first, index, look);
                return Err(Violation::new(why, [first.event, look.event]));
            }
        }
        Ok(())
    }
}

impl Invariant<RaftNode> for LogMatching {
    fn name(&self) -> &'static str {
        "log-matching"
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::DISKS
    }

    /// Checks entries when they are synced.
    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let log = &look.durable(look.node).log;
        if !std::mem::replace(entry_mut(&mut self.known, look.node), true) {
            return self.check(look, log, log.start().index.max(1)..=log.last_index());
        }
        let mut appended = 0;
        let mut restarted = false;
        for delta in look.synced {
            match delta {
                Delta::Append(entries) => appended += entries.len(),
                Delta::RestartLog => restarted = true,
                Delta::TermAndVote { .. }
                | Delta::TruncateAfter(_)
                | Delta::Snapshot(_)
                | Delta::Compact(_)
                | Delta::Commit(_) => {}
            }
        }
        let start = log.start().index;
        let last = log.last_index();
        if restarted {
            // Includes the last entry of the snapshot.
            return self.check(look, log, start.max(1)..=last);
        }
        if appended == 0 {
            return Ok(());
        }
        let new = u64::try_from(appended).unwrap_or(u64::MAX);
        self.check(look, log, (last.saturating_sub(new) + 1).max(start + 1)..=last)
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}

/// A server never removes a committed entry from its disk and never commits a missing one (section
/// 5.4.3). Only leaders from the term of the commit on have the entry: an earlier one can still
/// replace the copy of a server that has not reached that term.
#[derive(Clone, Debug, Default)]
pub(super) struct CommittedLogAppendOnly {
    /// By committed index, from 1: the digest of the log up to it, the event, its term and leader.
    committed: Vec<(u64, EventId, u64, NodeId)>,
    /// The last committed index that each server's disk is known to have.
    held: Vec<u64>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// Returns `true` if the latest configuration that a running server has applied contains this one.
fn is_member(look: &Look<'_, RaftNode>) -> bool {
    let servers = look.node_list().ids().filter_map(|id| server(look, id));
    let latest = servers.max_by_key(|other| other.applied);
    latest.is_none_or(|other| other.members.all_nodes().contains(&look.node))
}

impl CommittedLogAppendOnly {
    /// Records new commits. Returns whether there are any.
    fn note_commits(&mut self, look: &Look<'_, RaftNode>) -> bool {
        let before = self.committed.len();
        for (event, fact) in look.facts() {
            let Fact::Committed { index, term, .. } = fact else { continue };
            let Some(leader) = server(look, look.node) else { continue };
            let from = u64::try_from(self.committed.len()).unwrap_or(u64::MAX) + 1;
            for index in from..=*index {
                let digest = leader.durable.log.digest_at(index).unwrap_or(0);
                self.committed.push((digest, event, *term, look.node));
            }
        }
        self.committed.len() > before
    }

    /// Records the committed entries on a server's disk. Returns whether there are new ones.
    fn note_held(&mut self, disk: &Durable, id: NodeId) -> bool {
        let log = &disk.log;
        let held = entry_mut(&mut self.held, id);
        let before = *held;
        if log.last_index() <= before {
            return false;
        }
        let from = usize::try_from(before).unwrap_or(usize::MAX);
        for (digest, _, term, _) in self.committed.get(from..).unwrap_or_default() {
            if disk.term < *term || !log.covers(*held + 1, *digest) {
                break;
            }
            *held += 1;
        }
        *held > before
    }

    fn digest(&self, index: u64) -> Option<(u64, EventId, u64, NodeId)> {
        self.committed.get(usize::try_from(index.checked_sub(1)?).ok()?).copied()
    }
}

impl Invariant<RaftNode> for CommittedLogAppendOnly {
    fn name(&self) -> &'static str {
        "committed-log-append-only"
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::facts(topics::COMMITS.and(topics::APPLIES))
            .and(Reads::messages(topics::ANSWERS))
            .and(Reads::DISKS)
            .and(Reads::WRITES)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        let has_new_commits = look.has(Reads::facts(topics::COMMITS)) && self.note_commits(look);
        if let Some(server) = server(look, look.node)
            && look.moment != Moment::Crash
            && server.commit > server.durable.log.last_index()
        {
            let name = look.node_list().name(look.node);
            let commit = server.commit;
            let last = server.durable.log.last_index();
            let why = format!("{name} has commit index {commit}, but its log ends at index {last}");
            return Err(Violation::new(why, [look.event]));
        }
        // The etcd server halts instead, which is right only if it has lost its disk.
        if look.config().etcd_server && look.node_list().wipes(look.node) == 0 {
            for (event, fact) in look.facts() {
                let Fact::Etcd(EtcdFact::LogLost { commit, last }) = fact else { continue };
                let name = look.node_list().name(look.node);
                let why =
                    format!("{name} has commit index {commit}, but its log ends at index {last}");
                return Err(Violation::new(why, [event]));
            }
        }
        if !has_new_commits && !look.has(Reads::DISKS) {
            return Ok(());
        }
        let log = &look.durable(look.node).log;
        let held = *entry_mut(&mut self.held, look.node);
        if let Some((digest, event, _, leader)) = self.digest(held)
            && !log.covers(held, digest)
        {
            let name = look.node_list().name(look.node);
            let is_wiped = look.moment == Moment::Crash
                && look.node_list().wipes(look.node) > 0
                && log.last_index() == 0;
            // This is how an administrator replaces a server.
            if is_wiped && !is_member(look) {
                *entry_mut(&mut self.held, look.node) = 0;
                return Ok(());
            }
            let why = if is_wiped {
                format!("{name} is a member, and its disk had committed entries up to index {held}")
            } else {
                format!(
                    "{name} removed committed entries at or before log index {held} from its disk"
                )
            };
            let commits = disk_with(look, held, digest).map_or_else(
                || Evidence::new(leader, event, format!("commits index {held}")),
                |disk| entry_at(leader, event, "commits", disk, held),
            );
            let removes = Evidence::new(look.node, look.event, "removes it from its disk");
            self.evidence = vec![commits.into(), removes.into()];
            return Err(Violation::new(why, [event, look.event]));
        }
        let truncates =
            |delta: &Delta| matches!(delta, Delta::TruncateAfter(_) | Delta::RestartLog);
        if self.note_held(look.durable(look.node), look.node) || look.synced.iter().any(truncates) {
            self.exercised += 1;
        }
        if has_new_commits {
            // Other disks can have the entry already, and lose it before their next step.
            for id in look.node_list().ids() {
                self.exercised += u64::from(self.note_held(look.durable(id), id));
            }
        }
        Ok(())
    }

    fn meanings(&self) -> Vec<Meaning> {
        std::iter::once(Meaning::AboutDisk).chain(self.evidence.iter().cloned()).collect()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
