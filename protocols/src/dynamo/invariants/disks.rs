//! Lost updates on disks: a server need not report a version that it drops.

use std::collections::BTreeMap;

use sim_engine::{Invariant, Key, Look, Moment, NodeId, Reads, Violation};

use super::versions::NoLostUpdates;
use crate::dynamo::DynamoNode;
use crate::dynamo::config::DynamoConfig;
use crate::dynamo::state::{Change, Siblings};
use crate::kit::{FactInvariant, each_fact};

/// [`NoLostUpdates`], which also covers versions that are never stored, and a comparison of each
/// write of a home with what it replaces.
#[derive(Debug)]
pub(super) struct VersionsStayOnDisk {
    reported: Box<dyn Invariant<DynamoNode>>,
    /// The keys on the disk of each home.
    stored: BTreeMap<NodeId, BTreeMap<Key, Siblings>>,
}

impl Default for VersionsStayOnDisk {
    fn default() -> Self {
        Self { reported: each_fact::<_, NoLostUpdates>(), stored: BTreeMap::new() }
    }
}

impl Invariant<DynamoNode> for VersionsStayOnDisk {
    fn name(&self) -> &'static str {
        NoLostUpdates::INFO.name
    }

    fn reads(&self, _: &DynamoConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS)
    }

    fn look(&mut self, look: &Look<'_, DynamoNode>) -> Result<(), Violation> {
        self.reported.look(look)?;
        let stored = self.stored.entry(look.node).or_default();
        for change in look.synced {
            let Change::Key(key, new) = change else { continue };
            let old = match new {
                Some(new) => stored.insert(*key, new.clone()),
                None => stored.remove(key).filter(|old| !old.is_deleted()),
            };
            let is_kept = |dot| new.as_ref().is_some_and(|new| new.covers(dot));
            let mut versions = old.iter().flat_map(Siblings::iter);
            if let Some(lost) = versions.find(|version| !is_kept(version.dot)) {
                let name = look.node_list().name(look.node);
                let why = format!("{name} overwrote {key}={lost}, which no later put had seen");
                return Err(Violation::new(why, [look.event]));
            }
        }
        // What a fault of the disk removes is no decision of the server.
        if look.moment == Moment::Boot {
            stored.clone_from(&look.durable(look.node).keys);
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.reported.exercised()
    }
}
