//! Lost updates on disks: a server need not report a version that it drops.

use std::collections::BTreeMap;

use sim_engine::{Delivery, Invariant, Key, Look, Moment, NodeId, Reads, VecMap, Violation};

use super::versions::NoLostUpdates;
use crate::dynamo::DynamoNode;
use crate::dynamo::config::{DynamoConfig, Versions};
use crate::dynamo::facts::Fact;
use crate::dynamo::message::Message;
use crate::dynamo::state::{Change, Siblings, Version};
use crate::kit::{FactInvariant, RequestId};

/// [`NoLostUpdates`], which also covers versions that are never stored, and a comparison of each
/// write of a home with what it replaces.
#[derive(Debug, Default)]
pub(super) struct VersionsStayOnDisk {
    exercised: u64,
    /// With `last-writer-wins`, the last request for each value of a key.
    requests: BTreeMap<(Key, i64), RequestId>,
    /// The keys on the disk of each home.
    stored: VecMap<NodeId, BTreeMap<Key, Siblings>>,
}

impl VersionsStayOnDisk {
    /// True if a client has repeated or overwritten its own put. It knows that put, although its
    /// context lacks it without a reply.
    fn is_superseded(&self, key: Key, old: &Version, new: &Version) -> bool {
        let request = |version: &Version| self.requests.get(&(key, version.value?)).copied();
        request(old).zip(request(new)).is_some_and(|(old, new)| {
            (old.client, old.session) == (new.client, new.session) && old.seq <= new.seq
        })
    }

    fn check_reports(&mut self, look: &Look<'_, DynamoNode>) -> Result<(), Violation> {
        for (event, fact) in look.facts() {
            let Fact::Replaced { key, old, new } = fact else { continue };
            self.exercised += 1;
            if !self.is_superseded(*key, old, new) {
                NoLostUpdates.check(fact, event, look)?;
            }
        }
        Ok(())
    }
}

impl Invariant<DynamoNode> for VersionsStayOnDisk {
    fn name(&self) -> &'static str {
        NoLostUpdates::INFO.name
    }

    fn reads(&self, _: &DynamoConfig) -> Reads {
        Reads::FACTS.and(Reads::DISKS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, DynamoNode>) {
        if let Message::Put { id, key, value, .. } = delivery.message
            && delivery.config().versions == Versions::LastWriterWins
        {
            self.requests.insert((*key, *value), *id);
        }
    }

    fn look(&mut self, look: &Look<'_, DynamoNode>) -> Result<(), Violation> {
        self.check_reports(look)?;
        for change in look.synced {
            let Change::Key(key, new) = change else { continue };
            let stored = self.stored.entry(look.node).or_default();
            let old = match new {
                Some(new) => stored.insert(*key, new.clone()),
                None => stored.remove(key).filter(|old| !old.is_deleted()),
            };
            let is_kept = |old: &Version| {
                new.as_ref().is_some_and(|new| {
                    new.covers(old.dot) || new.iter().any(|it| self.is_superseded(*key, old, it))
                })
            };
            let mut versions = old.iter().flat_map(Siblings::iter);
            if let Some(lost) = versions.find(|version| !is_kept(version)) {
                let name = look.node_list().name(look.node);
                let why = format!("{name} overwrote {key}={lost}, which no later put had seen");
                return Err(Violation::new(why, [look.event]));
            }
        }
        // What a fault of the disk removes is no decision of the server.
        if look.moment == Moment::Boot {
            self.stored.insert(look.node, look.durable(look.node).keys.clone());
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
