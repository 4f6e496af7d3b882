//! Anti-entropy: two homes compare their hash trees level by level and exchange the keys in leaves
//! that differ.

use sim_engine::{Key, NodeId};

use super::Server;
use crate::dynamo::facts::Fact;
use crate::dynamo::message::{Alarm, Message};
use crate::dynamo::mutants;
use crate::dynamo::state::tree::{self, NodeHash};
use crate::dynamo::state::{Change, Siblings};
use crate::kit::{Cx, Out};

/// Returns `true` if anti-entropy includes a key with these versions.
fn is_included(cx: &Cx<'_, Server>, siblings: &Siblings) -> bool {
    !(siblings.is_deleted() && cx.mutant(mutants::IGNORE_TOMBSTONES))
}

/// Returns `true` for tombstones whose grace time is over.
fn is_expired(cx: &Cx<'_, Server>, siblings: &Siblings) -> bool {
    let grace = cx.config().tombstone_grace.as_millis();
    let grace = if cx.mutant(mutants::NO_GRACE) { 0 } else { grace };
    let now = || cx.local_now().nanos() / 1_000_000;
    siblings.is_deleted() && siblings.iter().all(|it| it.written_at + grace <= now())
}

impl Server {
    /// Sets the timer for the next comparison.
    pub(super) fn schedule_comparison(&self, cx: &Cx<'_, Self>, out: &mut Out<Self>) {
        if let Some(interval) = cx.config().anti_entropy_interval
            && self.homes.contains(&self.id)
        {
            // Not at the same time as the other homes.
            out.set_timer_between(Alarm::AntiEntropy, interval, interval.times(2));
        }
    }

    /// Sends the root of the hash tree to a random home. Old tombstones are removed before.
    pub(super) fn compare_keys(&mut self, cx: &mut Cx<'_, Self>, out: &mut Out<Self>) {
        self.remove_tombstones(cx, out);
        let peers: Vec<NodeId> = self.homes.iter().copied().filter(|id| *id != self.id).collect();
        let n = u64::try_from(peers.len()).unwrap_or(0);
        if n > 0 {
            let peer = usize::try_from(cx.choose(n)).unwrap_or(0);
            let hashes = self.hashes(cx, 0, None);
            out.send(peers[peer], Message::Compare { level: 0, hashes });
        }
        self.schedule_comparison(cx, out);
    }

    fn hashes(&self, cx: &Cx<'_, Self>, level: u32, parents: Option<&[u64]>) -> Vec<NodeHash> {
        tree::hashes(&self.disk.keys, level, parents, |siblings| is_included(cx, siblings))
    }

    /// Compares hashes of another home with the own ones and descends where they differ.
    pub(super) fn on_hashes(
        &self,
        cx: &Cx<'_, Self>,
        (peer, level): (NodeId, u32),
        hashes: &[NodeHash],
        out: &mut Out<Self>,
    ) {
        let own = self.hashes(cx, level, None);
        let different = hashes.iter().filter(|hash| !own.contains(hash));
        let different: Vec<u64> = different.map(|(node, _)| *node).collect();
        if different.is_empty() {
            return;
        }
        if level < tree::LEAVES {
            let hashes = self.hashes(cx, level + 1, Some(&different));
            out.send(peer, Message::Compare { level: level + 1, hashes });
            return;
        }
        let ranges = u64::try_from(different.len()).unwrap_or(u64::MAX);
        out.emit(Fact::TreesDiffered { peer, ranges });
        let entries = self.entries(cx, &different);
        out.send(peer, Message::Exchange { leaves: different, entries, is_reply: false });
    }

    /// Returns the keys in these leaves.
    fn entries(&self, cx: &Cx<'_, Self>, leaves: &[u64]) -> Vec<(Key, Siblings)> {
        let keys = self.disk.keys.iter();
        let keys = keys.filter(|(key, siblings)| {
            leaves.contains(&tree::leaf(**key)) && is_included(cx, siblings)
        });
        keys.map(|(key, siblings)| (*key, siblings.clone())).collect()
    }

    /// Stores the keys of another home, and replies with the own versions where they differ.
    pub(super) fn on_exchange(
        &mut self,
        cx: &Cx<'_, Self>,
        (peer, leaves): (NodeId, &[u64]),
        (entries, is_reply): (Vec<(Key, Siblings)>, bool),
        out: &mut Out<Self>,
    ) {
        for (key, siblings) in &entries {
            // Homes would otherwise keep returning removed tombstones to each other.
            if self.disk.keys.contains_key(key) || !is_expired(cx, siblings) {
                self.store(cx, (None, *key), siblings, out);
            }
        }
        let mut own = self.entries(cx, leaves);
        own.retain(|entry| !entries.contains(entry));
        if !is_reply && !own.is_empty() {
            let leaves = leaves.to_vec();
            out.send(peer, Message::Exchange { leaves, entries: own, is_reply: true });
        }
    }

    /// Removes the tombstones whose grace time is over.
    fn remove_tombstones(&mut self, cx: &Cx<'_, Self>, out: &mut Out<Self>) {
        let old = self.disk.keys.iter().filter(|(_, siblings)| is_expired(cx, siblings));
        for key in old.map(|(key, _)| *key).collect::<Vec<_>>() {
            out.persist(&mut self.disk, Change::Key(key, None));
            out.emit(Fact::TombstoneRemoved { key });
        }
    }
}
