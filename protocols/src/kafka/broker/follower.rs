//! A follower fetches from the leader, and truncates what the leader does not have
//! (`ReplicaFetcherThread`).

use super::Turn;
use super::replica::ReplicaState;
use crate::kafka::Event;
use crate::kafka::channel::{Channel, Heard};
use crate::kafka::disk::{Delta, labels};
use crate::kafka::epochs::EpochEnd;
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Batch, Fetch};
use crate::kafka::mutants::{REPLY_WITHOUT_EPOCH, TRUNCATE_TO_HW};
use crate::kafka::roles::Line;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Follower {
    pub(super) local: ReplicaState,
    channel: Channel,
    /// Its fetches name the epoch of its last record. Only mutants stop that.
    compares_epochs: bool,
    /// Its next fetch waits for a flush.
    is_blocked: bool,
}

impl Follower {
    pub(super) const fn new(local: ReplicaState) -> Self {
        let channel = Channel::new(Line::Leader(local.partition));
        Self { local, channel, compares_epochs: true, is_blocked: false }
    }

    pub(super) fn start(turn: &mut Turn<'_, '_>, local: ReplicaState) -> Self {
        let mut follower = Self::new(local);
        let ReplicaState { partition, ref state, high_watermark } = follower.local;
        let Some(leader) = state.leader.filter(|leader| *leader != turn.cx.id()) else {
            return follower;
        };
        turn.out.emit_now(Fact::BecameFollower {
            partition,
            leader,
            leader_epoch: state.leader_epoch,
        });
        if turn.cx.mutant(TRUNCATE_TO_HW) {
            follower.truncate(turn, high_watermark);
            follower.compares_epochs = false;
        }
        follower.fetch(turn);
        follower
    }

    pub(super) fn stop(&mut self, turn: &mut Turn<'_, '_>) {
        self.channel.close(turn.out);
    }

    pub(super) fn resume(&mut self, turn: &mut Turn<'_, '_>) {
        if self.is_blocked {
            self.fetch(turn);
        }
    }

    fn fetch(&mut self, turn: &mut Turn<'_, '_>) {
        self.is_blocked = turn.host.flushes.blocks(self.local.partition);
        if self.is_blocked {
            return;
        }
        let Some(leader) = self.local.state.leader else { return };
        let log = turn.host.log(self.local.partition);
        let fetch = Fetch {
            partition: self.local.partition,
            leader_epoch: self.local.state.leader_epoch,
            broker_epoch: turn.host.broker_epoch,
            offset: log.last_index(),
            last_epoch: (self.compares_epochs && log.last_index() > 0).then(|| log.last_term()),
        };
        let config = turn.cx.config();
        let timeout = config.broker_request_timeout;
        self.channel.request(turn.cx, leader, Api::Fetch(fetch), timeout, turn.out);
        self.channel.limit_setup(config.setup_limit(config.replica_socket_timeout), turn.out);
    }

    pub(super) fn on_leader(&mut self, turn: &mut Turn<'_, '_>, event: Event) {
        match self.channel.step(turn.cx, event, turn.out) {
            Some(Heard::Response(Api::FetchResponse(batch))) => self.append(turn, batch),
            Some(Heard::Response(Api::DivergingEpoch(end))) => self.on_divergence(turn, end),
            Some(Heard::Due) => {}
            Some(Heard::Response(_) | Heard::Failure { .. }) => {
                return self.channel.pause(turn.cx.config().replica_fetch_backoff, turn.out);
            }
            Some(Heard::Sent | Heard::Closed) | None => return,
        }
        self.fetch(turn);
    }

    fn append(&mut self, turn: &mut Turn<'_, '_>, batch: Batch) {
        let partition = self.local.partition;
        assert_eq!(batch.offset, turn.host.log(partition).last_index(), "one fetch is in flight");
        let has_records = !batch.records.is_empty();
        if has_records {
            turn.append(partition, batch.records);
        }
        let end = turn.host.log(partition).last_index();
        if has_records {
            turn.out.emit_now(Fact::Fetched { partition, end });
        }
        self.local.high_watermark = batch.high_watermark.min(end);
    }

    fn on_divergence(&mut self, turn: &mut Turn<'_, '_>, end: EpochEnd) {
        if turn.cx.mutant(REPLY_WITHOUT_EPOCH) {
            self.compares_epochs = false;
        }
        let log = turn.host.log(self.local.partition);
        let offset = if self.compares_epochs { end.truncation(log) } else { end.offset };
        self.truncate(turn, offset);
    }

    fn truncate(&mut self, turn: &mut Turn<'_, '_>, offset: u64) {
        let partition = self.local.partition;
        let discarded = turn.host.log(partition).entries_after(offset, u32::MAX);
        if discarded.is_empty() {
            return;
        }
        let records = labels(discarded);
        turn.out.persist_lazily(&mut turn.host.disk, Delta::Truncate(partition, offset));
        turn.out.emit_now(Fact::Truncated { partition, offset, records });
        self.local.high_watermark = self.local.high_watermark.min(offset);
    }
}
