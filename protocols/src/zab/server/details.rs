//! What figures and captions show of a server: its history, and named values such as `{n1.zxid}`.

use sim_engine::{Cell, Detail, Meaning, NodeView, Row};

use super::{Role, Server};
use crate::zab::state::{Durable, Log};

/// Maximum number of transactions in a view.
const VIEW_CELLS: u64 = 24;

fn cells(log: &Log, committed: u64) -> Vec<Cell> {
    let last = log.last_index();
    let first = (log.start().index + 1).max((last + 1).saturating_sub(VIEW_CELLS));
    let cell = |index| {
        let txn = log.entry(index)?.payload();
        let value = txn.zxid.to_string();
        Some(Cell { index, value, epoch: txn.zxid.epoch, committed: index <= committed })
    };
    (first..=last).filter_map(cell).collect()
}

fn rows(durable: &Durable) -> Vec<Row> {
    vec![
        Row::plain("accepted epoch", durable.accepted_epoch.to_string()),
        Row::plain("current epoch", durable.current_epoch.to_string()),
        Row::plain("last zxid", durable.last_zxid().to_string()),
    ]
}

impl Server {
    pub(in crate::zab) fn details(&self) -> Vec<(&'static str, Detail)> {
        vec![
            ("epoch", Detail::Number(self.durable.current_epoch)),
            ("accepted", Detail::Number(self.durable.accepted_epoch)),
            ("zxid", Detail::Text(self.durable.last_zxid().to_string())),
            ("applied", Detail::Text(self.applied_txn().to_string())),
            ("vote", Detail::Node(self.election.vote.leader)),
        ]
    }

    pub(in crate::zab) fn view(&self) -> NodeView {
        // Until a received snapshot is stored, the index is about that history, not about the log.
        let is_replaced =
            matches!(&self.role, Role::Learner(learner) if learner.snapshot.is_some());
        let committed = if is_replaced { 0 } else { self.committed };
        NodeView { cells: cells(&self.durable.log, committed), rows: rows(&self.durable) }
    }

    pub(in crate::zab) fn meanings(&self) -> Vec<Meaning> {
        // A zxid contains its epoch.
        let mut meanings = vec![Meaning::EntriesShowEpoch];
        meanings.extend(matches!(self.role, Role::Looking).then_some(Meaning::Campaigns));
        let snapshot = self.durable.log.start().index;
        meanings.extend((snapshot > 0).then_some(Meaning::SnapshotUpTo(snapshot)));
        meanings
    }

    pub(in crate::zab) fn disk_view(durable: &Durable) -> NodeView {
        NodeView { cells: cells(&durable.log, 0), rows: rows(durable) }
    }
}
