//! The fences hold: HDFS takes the edits of a region from one server at a time.

use sim_engine::{EventId, Evidence, Invariant, Look, Meaning, NodeId, Reads, VecMap, Violation};

use super::ONE_WRITER_PER_REGION;
use crate::hbase::HbaseNode;
use crate::hbase::config::HbaseConfig;
use crate::hbase::disk::Delta;
use crate::hbase::message::{Call, Invocation};
use crate::hbase::state::{Change, Edit, Region, ServerName};

/// The edits that have reached a WAL in this step, with their writers.
pub(super) fn logged<'a>(
    look: &Look<'a, HbaseNode>,
) -> impl Iterator<Item = (ServerName, &'a Edit)> {
    let appends = look.synced.iter().filter_map(|delta| match delta {
        Delta::Executed(Invocation { caller, call: Call::Append(edits), .. }) => {
            Some((caller, edits))
        }
        _ => None,
    });
    appends.flat_map(|(caller, edits)| edits.iter().map(|edit| (*caller, edit)))
}

#[derive(Debug, Default)]
pub(super) struct OneWriterPerRegion {
    owners: VecMap<Region, Owner>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// The open marker of the latest assignment.
#[derive(Clone, Copy, Debug)]
struct Owner {
    server: ServerName,
    version: u64,
    /// The node that has stored the marker, in `event`.
    storage: NodeId,
    event: EventId,
}

impl Invariant<HbaseNode> for OneWriterPerRegion {
    fn name(&self) -> &'static str {
        ONE_WRITER_PER_REGION.name
    }

    fn reads(&self, _: &HbaseConfig) -> Reads {
        Reads::DISKS
    }

    fn look(&mut self, look: &Look<'_, HbaseNode>) -> Result<(), Violation> {
        for (server, &Edit { region, change, .. }) in logged(look) {
            if let Change::OpenMarker { version } = change
                && self.owners.get(&region).is_none_or(|owner| owner.version < version)
            {
                let owner = Owner { server, version, storage: look.node, event: look.event };
                self.owners.insert(region, owner);
                continue;
            }
            let Some(owner) = self.owners.get(&region) else { continue };
            self.exercised += 1;
            if owner.server != server {
                let former = look.node_list().name(server.node());
                let current = look.node_list().name(owner.server.node());
                let why =
                    format!("{former} logs an edit of {region} after {current} has opened it");
                let opens = format!("logs that {current} opens {region}");
                let edits = format!("logs that {former} edits {region}");
                let marker = Evidence::new(owner.storage, owner.event, opens);
                let late = Evidence::new(look.node, look.event, edits);
                self.evidence = vec![marker.into(), late.into()];
                return Err(Violation::new(why, [owner.event, look.event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
