//! What figures and captions show of a server: its log, and named values such as `{old.copies}`.

use sim_engine::{Cell, Detail, Meaning, NodeList, NodeView, Row};

use super::progress::Progress;
use super::{Role, Server};
use crate::raft::RaftRole;
use crate::raft::state::{Durable, Payload};

/// Maximum number of log entries in a view, in addition to the first one.
const VIEW_CELLS: u64 = 24;
/// The player lists the progress of at most this many followers.
const FOLLOWERS_SHOWN: usize = 16;

impl Server {
    /// The last entry of the log, on how many servers the leader knows it to be, and the majority.
    pub(in crate::raft) fn details(&self) -> Vec<(&'static str, Detail)> {
        use Detail::{Number, Text};
        let last = self.durable.log.last_index();
        let value = self
            .durable
            .log
            .entry(last)
            .map_or_else(|| "no entry".to_owned(), |e| e.payload().to_string());
        let [copies, servers] = match &self.role {
            Role::Leader(leader) => {
                self.members.count_voters(|id| leader.matched(self.id, id) >= last).current
            }
            Role::Follower | Role::PreCandidate(_) | Role::Candidate(_) => {
                self.members.count_voters(|id| id == self.id).current
            }
        };
        vec![
            ("term", Number(self.durable.term)),
            ("index", Number(last)),
            ("value", Text(value)),
            ("commit", Number(self.commit)),
            ("copies", Number(copies)),
            ("servers", Number(servers)),
            ("majority", Number(servers / 2 + 1)),
        ]
    }

    pub(in crate::raft) fn view(&self) -> NodeView {
        let mut rows = vec![
            Row::plain("term", self.durable.term.to_string()),
            Row::plain("commit", self.commit.to_string()),
            Row::plain("applied", self.applied.to_string()),
        ];
        if let Some(snapshot) = &self.durable.snapshot {
            rows.push(Row::plain("snapshot", snapshot.last.index.to_string()));
        }
        if self.configs.has_changed() {
            rows.push(Row::plain("members", self.members.to_string()));
        }
        NodeView { cells: cells(&self.durable, self.commit), rows }
    }

    /// The state of Figure 2 in the Raft paper that the view lacks, and a candidate's votes.
    pub(in crate::raft) fn variables(&self, nodes: &NodeList<RaftRole>) -> Vec<Row> {
        let mut rows = Vec::new();
        if let Some(candidate) = self.durable.vote {
            rows.push(Row::plain("votedFor", nodes.name(candidate)));
        }
        match &self.role {
            Role::Follower => {}
            Role::PreCandidate(votes) | Role::Candidate(votes) => {
                let names: Vec<&str> = votes.granted.iter().map(|id| nodes.name(*id)).collect();
                rows.push(Row::plain("votes from", names.join(" ")));
            }
            Role::Leader(leader) => {
                rows.push(Row::plain("nextIndex", by_peer(&leader.progress, nodes, |it| it.next)));
                let matched = by_peer(&leader.progress, nodes, |it| it.matched);
                rows.push(Row::plain("matchIndex", matched));
            }
        }
        rows
    }

    pub(in crate::raft) fn meanings(&self) -> Vec<Meaning> {
        let mut meanings = vec![Meaning::CommittedUpTo(self.commit)];
        meanings.extend(matches!(self.role, Role::Candidate(_)).then_some(Meaning::Campaigns));
        let snapshot = self.durable.log.start().index;
        meanings.extend((snapshot > 0).then_some(Meaning::SnapshotUpTo(snapshot)));
        for index in shown(&self.durable) {
            let entry = self.durable.log.entry(index);
            let no_op = entry.filter(|entry| *entry.payload() == Payload::Noop);
            meanings.extend(no_op.map(|entry| Meaning::NoOp { index, epoch: entry.term() }));
        }
        meanings
    }

    pub(in crate::raft) fn disk_view(durable: &Durable) -> NodeView {
        NodeView { cells: cells(durable, 0), rows: Vec::new() }
    }
}

/// One index for each follower: `n2=5 n3=4`.
fn by_peer(all: &[Progress], nodes: &NodeList<RaftRole>, index: fn(&Progress) -> u64) -> String {
    let mut pairs = Vec::new();
    for progress in all.iter().take(FOLLOWERS_SHOWN) {
        pairs.push(format!("{}={}", nodes.name(progress.peer), index(progress)));
    }
    if all.len() > FOLLOWERS_SHOWN {
        pairs.push("…".to_owned());
    }
    pairs.join(" ")
}

/// The indices of the entries in a view: the first one, and the latest ones.
fn shown(durable: &Durable) -> impl Iterator<Item = u64> {
    let last = durable.log.last_index();
    let first = durable.log.start().index + 1;
    let latest = last.saturating_sub(VIEW_CELLS - 1).max(first + 1);
    (first..=last).take(1).chain(latest..=last)
}

fn cells(durable: &Durable, commit: u64) -> Vec<Cell> {
    let cell = |index| {
        let entry = durable.log.entry(index)?;
        Some(Cell {
            index,
            value: entry.payload().to_string(),
            epoch: entry.term(),
            committed: index <= commit,
        })
    };
    shown(durable).filter_map(cell).collect()
}
