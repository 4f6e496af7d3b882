//! A table from shards to servers. A shard is a bucket, a slot, a range or a replica group.

use sim_engine::{NodeId, VecMap};

use crate::kit::{to_u64, uniform_hash};

/// The owners of all shards, `replicas` for each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Table {
    owners: Vec<NodeId>,
    replicas: usize,
}

/// The number of shards of each server.
type Loads = VecMap<NodeId, usize>;

/// The entries of a member while a new one receives its share.
#[derive(Default)]
struct Holding {
    load: usize,
    /// The positions in the table that have not been tried.
    candidates: Vec<usize>,
}

/// Assigns a shard to the least loaded server that does not have it. `salt` breaks ties.
fn assign(loads: &mut Loads, owners: &[NodeId], salt: u64) -> NodeId {
    let others = loads.iter_mut().filter(|(id, _)| !owners.contains(id));
    let least = others.min_by_key(|(id, load)| (**load, uniform_hash((salt, **id))));
    let (id, load) = least.expect("there are as many members as replicas");
    *load += 1;
    *id
}

impl Table {
    /// Each member gets a block of consecutive shards, and copies of the blocks before it.
    pub(super) fn in_blocks(shards: usize, replicas: usize, members: &[NodeId]) -> Self {
        let n = members.len();
        let owner = |at| members[(at / replicas * n / shards + at % replicas) % n];
        Self { owners: (0..shards * replicas).map(owner).collect(), replicas }
    }

    /// Each shard gets random members; all members get the same number.
    pub(super) fn scattered(shards: usize, replicas: usize, members: &[NodeId], salt: u64) -> Self {
        let mut table = Self { owners: Vec::new(), replicas };
        let mut loads = table.loads(members);
        for at in 0..shards * replicas {
            let owner = assign(&mut loads, &table.owners[at - at % replicas..], salt ^ to_u64(at));
            table.owners.push(owner);
        }
        table
    }

    pub(super) fn shards(&self) -> usize {
        self.owners.len() / self.replicas
    }

    pub(super) fn owners(&self, shard: usize) -> &[NodeId] {
        &self.owners[shard * self.replicas..][..self.replicas]
    }

    fn loads(&self, members: &[NodeId]) -> Loads {
        members.iter().map(|id| (*id, self.owners.iter().filter(|it| *it == id).count())).collect()
    }

    /// Moves an equal share of whole shards from the most loaded members to a new one.
    pub(super) fn add(&mut self, new: NodeId, members: &[NodeId]) {
        let mut held = VecMap::<_, Holding>::new();
        for (at, owner) in self.owners.iter().enumerate() {
            let holding = held.entry(*owner).or_default();
            holding.load += 1;
            holding.candidates.push(at);
        }
        for _ in 0..self.owners.len() / members.len() {
            let Some(most) = held.values_mut().max_by_key(|holding| holding.load) else { return };
            // A shard that the new member has stays there, so each entry is tried once.
            while let Some(at) = most.candidates.pop() {
                if !self.owners(at / self.replicas).contains(&new) {
                    self.owners[at] = new;
                    most.load -= 1;
                    break;
                }
            }
        }
    }

    /// Moves the shards of former members to the least loaded members.
    pub(super) fn retain(&mut self, members: &[NodeId]) {
        let mut loads = self.loads(members);
        for at in 0..self.owners.len() {
            if !loads.contains_key(&self.owners[at]) {
                self.owners[at] = assign(&mut loads, self.owners(at / self.replicas), to_u64(at));
            }
        }
    }

    /// Inserts a shard on the least loaded members.
    pub(super) fn insert(&mut self, shard: usize, members: &[NodeId]) {
        let loads = self.loads(members);
        let mut members = members.to_vec();
        members.sort_by_key(|id| loads[id]);
        let at = shard * self.replicas;
        self.owners.splice(at..at, members.into_iter().take(self.replicas));
    }
}
