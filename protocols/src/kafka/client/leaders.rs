//! What a client knows about the leaders, and when it asks again (`Metadata`).

use sim_engine::{Instant, NodeId};

use crate::kafka::Cx;
use crate::kafka::metadata::Metadata;
use crate::kafka::mutants::NO_REFRESH;
use crate::kafka::topic::{Partition, Topic};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leaders {
    /// By partition.
    known: Vec<Known>,
    /// The broker whose response is awaited.
    pub(super) asked: Option<NodeId>,
    is_wanted: bool,
    /// The end of the last request, and of the last one with a response.
    ended_at: Option<Instant>,
    answered_at: Option<Instant>,
    /// The requests since the last one that has named another leader.
    fruitless: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Known {
    leader: Option<NodeId>,
    leader_epoch: u64,
}

impl Leaders {
    pub(super) fn new(topic: &Topic) -> Self {
        Self {
            known: topic.partitions().map(|_| Known::default()).collect(),
            asked: None,
            is_wanted: false,
            ended_at: None,
            answered_at: None,
            fruitless: 0,
        }
    }

    pub(super) fn of(&self, partition: Partition) -> Option<NodeId> {
        self.known[partition.index()].leader
    }

    pub(super) const fn is_bootstrapping(&self) -> bool {
        self.answered_at.is_none()
    }

    pub(super) const fn want(&mut self) {
        self.is_wanted = true;
    }

    /// A known leader may be wrong. It stays in use until a broker names another one.
    pub(super) fn doubt(&mut self, cx: &Cx<'_>) {
        if cx.mutant(NO_REFRESH) {
            return;
        }
        self.want();
    }

    /// `timeToNextUpdate`
    pub(super) fn due(&self, cx: &Cx<'_>) -> Option<Instant> {
        if self.asked.is_some() {
            return None;
        }
        let pause = cx.config().backoff_after(self.fruitless);
        let allowed = self.ended_at.map_or(cx.monotonic(), |at| at + pause);
        if self.is_wanted {
            return Some(allowed);
        }
        if cx.mutant(NO_REFRESH) {
            return None;
        }
        Some(allowed.max(self.answered_at? + cx.config().metadata_max_age))
    }

    pub(super) fn note_failure(&mut self, cx: &Cx<'_>) {
        self.asked = None;
        self.ended_at = Some(cx.monotonic());
        self.fruitless += 1;
    }

    pub(super) fn update(&mut self, cx: &Cx<'_>, topic: &Topic, image: &Metadata) {
        let now = cx.monotonic();
        let had_expired =
            self.answered_at.is_none_or(|at| at + cx.config().metadata_max_age <= now);
        self.fruitless = if had_expired { 0 } else { self.fruitless + 1 };
        for partition in topic.partitions() {
            let state = image.partition(partition);
            let known = &mut self.known[partition.index()];
            // A broker with older metadata must not lead the client back (KIP-320).
            if state.leader_epoch < known.leader_epoch {
                continue;
            }
            let news = Known { leader: state.leader, leader_epoch: state.leader_epoch };
            if std::mem::replace(known, news) != news {
                self.fruitless = 0;
            }
        }
        self.asked = None;
        self.is_wanted = false;
        self.ended_at = Some(now);
        self.answered_at = Some(now);
    }
}
