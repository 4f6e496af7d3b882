//! The append-only file: `flushAppendOnlyFile`. It has no replication ID and no offset, so a server
//! that starts from it needs a full synchronization.

use sim_engine::{Duration, Instant, Ticket};

use super::Server;
use crate::redis::config::{AppendFsync, RedisConfig};
use crate::redis::mutants::{IGNORE_APPEND_ERROR, REPLY_BEFORE_FSYNC};
use crate::redis::process::ProcessFact;
use crate::redis::roles::Timer;
use crate::redis::state::{Change, Entry, Position, Rdb};
use crate::redis::{Cx, Out};

/// The longest time for which writes stay in the process because a sync is running.
const POSTPONEMENT_MAX: Duration = Duration::secs(2);
/// The age at which Linux writes its cache by default.
pub(in crate::redis) const WRITEBACK: Duration = Duration::secs(30);

/// The state of an open file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct AppendOnly {
    /// The writes that are not yet in the file, and the position after them.
    buffer: Vec<Entry>,
    position: Position,
    postponed_since: Option<Instant>,
    /// Since when the file has had writes that no sync covers.
    unsynced_since: Option<Instant>,
    pub(super) syncing: Option<Ticket>,
    /// Whether the file lacks writes. It is written anew until that succeeds.
    pub(super) has_failed: bool,
}

impl AppendOnly {
    pub(super) const fn new(position: Position) -> Self {
        Self {
            buffer: Vec::new(),
            position,
            postponed_since: None,
            unsynced_since: None,
            syncing: None,
            has_failed: false,
        }
    }
}

impl Server {
    /// Replaces the file by the present keys, if the settings require one.
    pub(super) fn rewrite_append_only(&mut self, config: &RedisConfig, out: &mut Out) {
        let has_failed = self.append_only.take().is_some_and(|file| file.has_failed);
        if config.appendonly {
            let base = Rdb { is_resumable: false, ..self.snapshot() };
            let syncing = Some(out.persist_in_background(&mut self.disk, Change::AppendOnly(base)));
            self.append_only =
                Some(AppendOnly { syncing, has_failed, ..AppendOnly::new(self.position) });
        }
    }

    /// `CONFIG SET appendonly`. A restart finds no file until a process has written all keys.
    pub(super) fn switch_append_only(&mut self, config: &RedisConfig, out: &mut Out) {
        self.append_only = None;
        self.is_rewriting = config.appendonly;
        if config.appendonly {
            out.set_timer(Timer::Rewritten, config.fork + self.save_time(config));
        }
    }

    pub(super) fn on_rewritten(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if std::mem::take(&mut self.is_rewriting) && !self.is_loading() {
            self.rewrite_append_only(cx.config(), out);
        }
    }

    /// Records a write before it is added to the replication stream.
    pub(super) fn log(&mut self, cx: &Cx<'_>, entry: &Entry, out: &mut Out) {
        self.snapshots.changes += 1;
        let Some(file) = &mut self.append_only else { return };
        file.buffer.push(entry.clone());
        file.position = self.position;
        if self.backlog.is_some() {
            file.position.offset += entry.bytes();
        }
        self.flush_append_only(cx, false, out);
    }

    /// Writes the buffered commands to the append-only file, from which a restart restores the data
    /// (`flushAppendOnlyFile`). `is_last` means that the file is closed next, and forces a sync.
    ///
    /// With `appendfsync always`, replies wait for the disk. Otherwise the commands stay in the
    /// cache of the kernel until `sync_append_only` syncs them.
    pub(super) fn flush_append_only(&mut self, cx: &Cx<'_>, is_last: bool, out: &mut Out) {
        let Some(file) = self.append_only.as_mut().filter(|file| !file.has_failed) else { return };
        if file.buffer.is_empty() && !is_last {
            return;
        }
        let policy = cx.config().appendfsync;
        let now = cx.monotonic();

        // A write blocks while its file is being synced, so `everysec` postpones it for a while.
        let would_block = policy == AppendFsync::Everysec && file.syncing.is_some() && !is_last;
        if would_block {
            let postponed_since = *file.postponed_since.get_or_insert(now);
            if now.since(postponed_since) < POSTPONEMENT_MAX {
                return;
            }
            out.emit_now(ProcessFact::AofFsyncSlow.into());
        }
        file.postponed_since = None;

        let mut must_sync = policy == AppendFsync::Always;
        if cx.mutant(REPLY_BEFORE_FSYNC) {
            must_sync = false;
        }

        let entries = std::mem::take(&mut file.buffer);
        let change = Change::Append { entries, position: file.position, is_required: must_sync };
        if must_sync || would_block || is_last {
            // Later replies wait for this write.
            file.syncing = Some(out.persist_with_ticket(&mut self.disk, change));
            file.unsynced_since = None;
        } else {
            out.persist_lazily(&mut self.disk, change);
            file.unsynced_since.get_or_insert(now);
        }
    }

    /// The work of each second: repairs the file, or syncs it in the background.
    pub(super) fn sync_append_only(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.flush_append_only(cx, false, out);

        let Some(file) = self.append_only.as_mut().filter(|file| file.syncing.is_none()) else {
            return;
        };
        if file.has_failed {
            return self.rewrite_append_only(cx.config(), out);
        }

        let is_due = |since: &mut Instant| {
            cx.config().appendfsync != AppendFsync::No || cx.monotonic().since(*since) >= WRITEBACK
        };
        if file.unsynced_since.take_if(is_due).is_some() {
            let position = file.position;
            let change = Change::Append { entries: Vec::new(), position, is_required: false };
            file.syncing = Some(out.persist_in_background(&mut self.disk, change));
        }
    }

    /// After the periodic work, no write is further from the disk than `appendfsync` allows.
    pub(super) fn assert_log_is_timely(&self, cx: &Cx<'_>) {
        let Some(file) = self.append_only.as_ref().filter(|file| !file.has_failed) else { return };
        let policy = cx.config().appendfsync;
        let now = cx.monotonic();
        assert_eq!(file.buffer.is_empty(), file.postponed_since.is_none(), "a delay is timed");
        if let Some(since) = file.postponed_since {
            assert!(
                policy == AppendFsync::Everysec && file.syncing.is_some(),
                "a delay has a cause"
            );
            assert!(now.since(since) < POSTPONEMENT_MAX, "a delay ends in time");
        }
        if let (Some(since), None) = (file.unsynced_since, file.syncing) {
            assert!(policy == AppendFsync::No && now.since(since) < WRITEBACK, "a due sync runs");
        }
    }

    pub(super) fn on_append_only_synced(&mut self, cx: &Cx<'_>, ticket: Ticket, out: &mut Out) {
        if let Some(file) = &mut self.append_only
            && file.syncing.take_if(|syncing| *syncing == ticket).is_some()
        {
            file.has_failed = false;
            self.flush_append_only(cx, false, out);
        }
    }

    pub(super) fn on_append_only_failed(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(file) = &mut self.append_only else { return };
        let was_syncing = file.syncing.take().is_some();
        if cx.mutant(IGNORE_APPEND_ERROR) {
            return;
        }
        if file.unsynced_since.take().is_none() && !was_syncing {
            return;
        }
        if cx.config().appendfsync == AppendFsync::Always {
            out.emit_now(ProcessFact::DiskErrorExit { file: "appendonly.aof" }.into());
            out.halt();
        } else if !std::mem::replace(&mut file.has_failed, true) {
            out.emit(ProcessFact::WritesStopped { file: "appendonly.aof" }.into());
        }
    }
}
