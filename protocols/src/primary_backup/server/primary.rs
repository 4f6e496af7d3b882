//! The primary: appends writes, ships them and decides when to acknowledge them.

use std::collections::BTreeMap;

use sim_engine::{Duration, Instant, Key, NodeId, Operation, Reply, VecMap, Wait, WaitKind};

use super::{Cx, Out};
use crate::kit::{Answer, Request, caption, of_kind};
use crate::primary_backup::config::{Acknowledgment, Shipping, WaitPoint};
use crate::primary_backup::facts::Fact;
use crate::primary_backup::message::{Batch, Message};
use crate::primary_backup::mutants::{EARLY_FALLBACK, ENDLESS_FALLBACK, SELF_SHRINK};
use crate::primary_backup::state::{Change, Disk, Entry, InSync, Position, label, number};

/// The state of the primary of an epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Primary {
    backups: VecMap<NodeId, Progress>,
    in_sync: InSync,
    /// Until the manager confirms it, writes wait for the servers of both sets.
    pub(super) proposal: Option<InSync>,
    has_fallen_back: bool,
    /// The index of the no-op. Inherited entries are committed only together with it: otherwise a
    /// log with a later epoch could still replace them.
    start: u64,
    /// Writes up to this index can be acknowledged.
    pub(super) commit: u64,
    /// The store contains the writes up to this index.
    applied: u64,
    store: BTreeMap<Key, i64>,
    /// The number and the index of the last write of each session.
    sessions: VecMap<u64, (u64, u64)>,
    /// The writes without a response, by index.
    waiting: BTreeMap<u64, (NodeId, Request)>,
    /// The time of each entry of this epoch, by index.
    appended: BTreeMap<u64, Instant>,
    /// The number of requests that it has accepted.
    pub(super) requests: u64,
}

/// The last index that was sent to a backup, and the last one that it has confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Progress {
    sent: u64,
    confirmed: u64,
}

impl Progress {
    /// Returns the unsent entries, unless the backup has confirmed the whole log.
    fn next_batch(&mut self, disk: &Disk, commit: u64) -> Option<Message> {
        let after = disk.position(std::mem::replace(&mut self.sent, disk.log.last_index()));
        (self.confirmed < self.sent).then(|| {
            let entries = disk.log.entries_after(after.index, u32::MAX).to_vec();
            Message::Replicate(Batch { epoch: disk.epoch, after, entries, commit })
        })
    }
}

impl Primary {
    pub(super) fn new(cx: &Cx<'_>, disk: &mut Disk, in_sync: InSync, out: &mut Out) -> Self {
        out.persist(disk, Change::Lead);
        let progress = Progress { sent: disk.log.last_index(), confirmed: 0 };
        let backups = of_kind(cx.node_list(), "server").filter(|id| *id != cx.id());
        let sessions = (1..).zip(disk.log.entries()).filter_map(|(index, entry)| {
            entry.payload().map(|request| (request.session, (request.seq, index)))
        });
        let mut primary = Self { in_sync, ..Self::default() };
        primary.backups.extend(backups.map(|id| (id, progress)));
        primary.sessions.extend(sessions);
        if disk.epoch > 1 {
            primary.start = primary.append(cx, disk, None, out);
        }
        primary
    }

    pub(super) fn on_request(
        &mut self,
        cx: &Cx<'_>,
        disk: &mut Disk,
        (client, request): (NodeId, Request),
        out: &mut Out,
    ) {
        self.requests += 1;
        if let Operation::Read { key } = request.operation {
            if self.applied >= self.start {
                let value = self.store.get(&key).copied();
                out.emit(Fact::Read { key, value });
                let answer = Answer::Applied(Reply::Value(value));
                out.send(client, Message::Response(request.respond(answer)));
            }
            return;
        }
        let index = match self.sessions.get(&request.session) {
            Some((seq, _)) if *seq > request.seq => return,
            Some((seq, index)) if *seq == request.seq => *index,
            _ => self.append(cx, disk, Some(request), out),
        };
        self.sessions.insert(request.session, (request.seq, index));
        self.waiting.insert(index, (client, request));
    }

    /// Returns the index of the new entry.
    fn append(
        &mut self,
        cx: &Cx<'_>,
        disk: &mut Disk,
        write: Option<Request>,
        out: &mut Out,
    ) -> u64 {
        let last = disk.log.last_index();
        out.persist(disk, Change::Entries(last, vec![Entry::new(disk.epoch, write)]));
        self.appended.insert(last + 1, cx.monotonic());
        if cx.config().shipping == Shipping::Push {
            self.ship(disk, out);
        }
        last + 1
    }

    pub(super) fn ship(&mut self, disk: &Disk, out: &mut Out) {
        for (backup, progress) in self.backups.iter_mut() {
            if let Some(batch) = progress.next_batch(disk, self.commit) {
                out.send(*backup, batch);
            }
        }
    }

    pub(super) fn on_fetch(
        &mut self,
        cx: &Cx<'_>,
        disk: &Disk,
        (backup, after): (NodeId, Position),
        out: &mut Out,
    ) {
        if disk.log.matches(after.index, after.epoch) {
            self.confirm(cx, backup, after.index, out);
        }
        let Some(progress) = self.backups.get_mut(&backup) else { return };
        progress.sent = disk.log.last_at_most(after.index, after.epoch);
        if let Some(batch) = progress.next_batch(disk, self.commit) {
            out.emit(Fact::Fetched { backup, index: after.index + 1 });
            out.send(backup, batch);
        }
    }

    /// Records that a backup has the log up to the index `last`.
    pub(super) fn confirm(&mut self, cx: &Cx<'_>, backup: NodeId, last: u64, out: &mut Out) {
        if let Some(progress) = self.backups.get_mut(&backup).filter(|it| it.confirmed < last) {
            for (&index, at) in self.appended.range(progress.confirmed + 1..=last) {
                out.emit(Fact::Replicated { backup, index, replication_lag: cx.monotonic() - *at });
            }
            progress.confirmed = last;
        }
    }

    /// The last index that enough backups have confirmed; `None` if no backup is needed.
    fn replicated(&self, cx: &Cx<'_>) -> Option<u64> {
        match cx.config().acknowledgment {
            Acknowledgment::Async => None,
            Acknowledgment::SemiSync => {
                let mut indexes: Vec<u64> = self.backups.values().map(|it| it.confirmed).collect();
                indexes.sort_unstable();
                indexes.into_iter().nth_back(usize::from(cx.config().wait_count) - 1)
            }
            Acknowledgment::FullSync => {
                let needed = self.proposal.iter().chain([&self.in_sync]).flat_map(|it| &it.servers);
                needed.filter_map(|id| self.backups.get(id)).map(|it| it.confirmed).min()
            }
        }
    }

    /// Commits, applies and acknowledges writes. Responses wait for the disk of the primary.
    pub(super) fn advance(&mut self, cx: &Cx<'_>, disk: &Disk, out: &mut Out) {
        let last = disk.log.last_index();
        let replicated = self.replicated(cx).unwrap_or(last);
        if replicated == last && self.has_fallen_back {
            self.end_fallback(cx, out);
        }
        if self.has_fallen_back {
            self.commit = last;
        } else if replicated >= self.start {
            self.commit = self.commit.max(replicated);
        }
        let is_early = cx.config().wait_point == WaitPoint::AfterCommit;
        while self.applied < if is_early { last } else { self.commit } {
            self.applied += 1;
            if let Some(write) = disk.log.entry(self.applied).and_then(|entry| *entry.payload())
                && let Operation::Write { key, value } = write.operation
            {
                self.store.insert(key, value);
            }
        }
        while let Some(first) = self.waiting.first_entry().filter(|it| *it.key() <= self.commit) {
            let (index, (client, request)) = first.remove_entry();
            out.emit(Fact::Acknowledged {
                write: label(disk.log.entries_after(index - 1, 1)),
                copies: 1 + number(self.backups.values().filter(|it| it.confirmed >= index)),
                servers: 1 + number(self.backups.keys()),
            });
            out.send(client, Message::Response(request.respond(Answer::Applied(Reply::Done))));
        }
    }

    fn end_fallback(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if cx.mutant(ENDLESS_FALLBACK) {
            return;
        }
        self.has_fallen_back = false;
        out.emit(Fact::SemiSyncResumed);
    }

    /// Applies `ack_timeout` to the oldest entry that waits.
    pub(super) fn check_backups(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(timeout) = cx.config().ack_timeout else { return };
        let timeout = if cx.mutant(EARLY_FALLBACK) { Duration::ZERO } else { timeout };
        let oldest = self.appended.range(self.commit + 1..).next();
        let late = oldest.map(|(index, at)| (*index, cx.monotonic() - *at));
        let late = late.filter(|(_, waited)| *waited >= timeout);
        // From a proposal on, the primary waits for the manager.
        if let Some((_, waited)) = late.filter(|_| self.proposal.is_none()) {
            out.explain_wait(|| {
                let wait = Wait::new(WaitKind::Deadline, caption!("{node} waits for its backups"));
                Some(wait.lasting(waited).by_time("ack_timeout", timeout))
            });
        }
        match (cx.config().acknowledgment, late) {
            (Acknowledgment::SemiSync, Some((_, waited))) => {
                self.has_fallen_back = true;
                out.emit(Fact::FellBack { waited });
            }
            (Acknowledgment::FullSync, Some((index, _))) => self.propose(cx, index, out),
            // Backups with all committed entries return to the set.
            (Acknowledgment::FullSync, None) if self.commit >= self.start => {
                self.propose(cx, self.commit, out);
            }
            _ => {}
        }
    }

    /// Proposes the servers that have the log up to `index` as the next in-sync set.
    fn propose(&mut self, cx: &Cx<'_>, index: u64, out: &mut Out) {
        let has = |id: &NodeId| self.backups.get(id).is_none_or(|it| it.confirmed >= index);
        let servers: Vec<NodeId> = of_kind(cx.node_list(), "server").filter(has).collect();
        if self.proposal.is_none() && servers != self.in_sync.servers {
            let next = InSync { version: self.in_sync.version + 1, servers };
            if cx.mutant(SELF_SHRINK) {
                self.adopt(next, out);
            } else {
                self.proposal = Some(next);
            }
        }
    }

    /// Switches to a later in-sync set.
    pub(super) fn adopt(&mut self, in_sync: InSync, out: &mut Out) {
        if in_sync.version > self.in_sync.version {
            out.emit(Fact::InSyncChanged { servers: in_sync.servers.clone() });
            (self.in_sync, self.proposal) = (in_sync, None);
        }
    }
}
