//! The part of a server in a map, for figures.

use sim_engine::{Key, Meaning, NodeId};

use super::Map;
use crate::kit::to_u64;
use crate::sharding::config::Scheme;

/// No figure has room for as many keys, so further ones are left out.
const KEYS_NAMED: usize = 64;

impl Map {
    /// Returns the positions that a server owns, and those of its keys.
    pub(crate) fn meanings(&self, id: NodeId, keys: impl Iterator<Item = Key>) -> Vec<Meaning> {
        let is_ring = !self.ring.is_empty();
        let last = if is_ring { self.last_on_ring() } else { to_u64(self.shards()) - 1 };
        let mut meanings = vec![Meaning::KeySpace { last, label: self.label() }];
        meanings.extend(if is_ring { self.arcs(id, last) } else { self.blocks(id) });
        let position =
            |key| if is_ring { self.hash(key).min(last) } else { to_u64(self.shard(key)) };
        let stores = |key: Key| Meaning::Stores { key: key.to_string(), position: position(key) };
        meanings.extend(keys.take(KEYS_NAMED).map(stores));
        meanings
    }

    fn label(&self) -> String {
        let shards = self.shards();
        match self.config.scheme {
            Scheme::Modulo => format!("hash mod {shards}"),
            Scheme::Buckets => format!("{shards} buckets"),
            Scheme::Slots => "16,384 slots".to_owned(),
            Scheme::Ring | Scheme::RingPredecessor => "ring".to_owned(),
            Scheme::Ranges if shards == 1 => "1 range".to_owned(),
            Scheme::Ranges => format!("{shards} ranges"),
            Scheme::Chunks => format!("{shards} replica groups"),
        }
    }

    /// A ring of numbered keys has as many bits as its numbers need, as in a textbook.
    fn last_on_ring(&self) -> u64 {
        let positions = self.ring.iter().map(|(at, _)| *at);
        let greatest = positions.fold(u64::from(self.config.keys).max(1), u64::max);
        if self.config.identity_hash { u64::MAX >> greatest.leading_zeros() } else { u64::MAX }
    }

    /// The positions of a server on the ring with their arcs. One that passes 0 has two parts.
    fn arcs(&self, id: NodeId, last: u64) -> Vec<Meaning> {
        let count = self.ring.len();
        let mut meanings = Vec::new();
        for (index, (at, _)) in self.ring.iter().enumerate().filter(|(_, (_, node))| *node == id) {
            let (first, end) = if self.config.scheme == Scheme::Ring {
                (self.ring[(index + count - 1) % count].0.wrapping_add(1) & last, *at)
            } else {
                (*at, self.ring[(index + 1) % count].0.wrapping_sub(1) & last)
            };
            meanings.push(Meaning::OnRing(*at));
            if first <= end {
                meanings.push(Meaning::Owns { first, last: end });
            } else {
                meanings.push(Meaning::Owns { first, last });
                meanings.push(Meaning::Owns { first: 0, last: end });
            }
        }
        meanings
    }

    /// The consecutive shards of which a server is the first owner.
    fn blocks(&self, id: NodeId) -> Vec<Meaning> {
        let own = (0..self.shards()).filter(|shard| self.table.owners(*shard)[0] == id);
        let own: Vec<u64> = own.map(to_u64).collect();
        let blocks = own.chunk_by(|shard, next| shard + 1 == *next);
        blocks
            .map(|block| Meaning::Owns { first: block[0], last: block[block.len() - 1] })
            .collect()
    }
}
