//! Which server replicates which, and the systems that have no automatic failover.

use std::collections::BTreeSet;

use partitura::Problem;
use reports::sort::Sort;
use sim_engine::VecMap;

use super::configure_servers;
use super::source::Source;
use crate::deployment::{Address, Kind, Process, Role, Settings};
use crate::read::Found;
use crate::read::layers::Origin;
use crate::read::line::Line;
use crate::read::notes::Notes;

pub(super) struct Link<'a> {
    pub(super) at: Line<'a>,
    /// `None` for a master.
    pub(super) master: Option<Address>,
    pub(super) is_running: bool,
}

/// The roles that the servers outside clusters have by their own files and outputs.
pub(super) struct Links<'a>(VecMap<Address, Link<'a>>);

impl<'a> Links<'a> {
    pub(super) fn of(
        sources: &[Source<'a>],
        clustered: &BTreeSet<Address>,
        notes: &mut Notes,
    ) -> Result<Self, Problem> {
        let mut links = Self(VecMap::new());
        let mut servers: Vec<&Source<'a>> =
            sources.iter().filter(|source| !source.is_cluster).collect();
        servers.order_by(|source| source.origin);
        let mut listed = Vec::new();
        for source in servers {
            let Some(upstream) = &source.upstream else { continue };
            let Some(owner) = &source.owner else { continue };
            if clustered.contains(owner) {
                continue;
            }
            let at = upstream.at;
            let is_running = source.origin != Origin::File;
            links.add(owner, Link { at, master: upstream.master.clone(), is_running }, notes)?;
            for replica in &source.replicas {
                listed
                    .push((&replica.address, Link { at, master: Some(owner.clone()), is_running }));
            }
        }
        for (replica, link) in listed {
            // The replica can have another name for the same master.
            let named = links.get(replica).and_then(|own| own.master.as_ref());
            if named.is_some_and(|master| links.get(master).is_none()) {
                links.0.remove(replica);
            }
            links.add(replica, link, notes)?;
        }
        links.check_cycles()?;
        Ok(links)
    }

    fn add(&mut self, server: &Address, link: Link<'a>, notes: &mut Notes) -> Result<(), Problem> {
        if let Some(earlier) = self.get(server)
            && earlier.master != link.master
        {
            if earlier.is_running == link.is_running {
                let what = format!("{server} has two roles, or two masters");
                return Err(link.at.contradicts(earlier.at, &what));
            }
            notes.outdated("replicaof");
        }
        self.0.insert(server.clone(), link);
        Ok(())
    }

    pub(super) fn get(&self, server: &Address) -> Option<&Link<'a>> {
        self.0.get(server)
    }

    fn check_cycles(&self) -> Result<(), Problem> {
        for start in self.0.values() {
            let chain = std::iter::successors(Some(start), |link| self.get(link.master.as_ref()?));
            let mut cycle = chain.skip(self.0.len());
            if let Some(one) = cycle.next()
                && let Some(other) = cycle.next()
            {
                return Err(one.at.contradicts(other.at, "replication forms a cycle"));
            }
        }
        Ok(())
    }

    /// Adds the replicas of the servers, and theirs in turn.
    pub(super) fn add_replicas(&self, servers: &mut Vec<Process>) {
        let mut pending: Vec<Address> =
            servers.iter().map(|server| server.address.clone()).collect();
        while let Some(master) = pending.pop() {
            for (address, link) in &self.0 {
                if link.master.as_ref() == Some(&master)
                    && servers.iter().all(|server| server.address != *address)
                {
                    servers
                        .push(process(address.clone(), Role::Replica { master: master.clone() }));
                    pending.push(address.clone());
                }
            }
        }
    }

    /// A system for each master that is not `taken` by a cluster or by Sentinels.
    pub(super) fn systems(
        &self,
        sources: &[Source<'a>],
        taken: &BTreeSet<Address>,
        notes: &mut Notes,
    ) -> Result<Vec<Found<'a>>, Problem> {
        let mut masters = VecMap::new();
        for (server, link) in &self.0 {
            let master = link.master.as_ref().unwrap_or(server);
            let is_root = self.get(master).is_none_or(|above| above.master.is_none());
            if is_root && !taken.contains(server) && !taken.contains(master) {
                masters.insert(master, link.at.path);
            }
        }
        let kind = Kind::Replication;
        let mut systems = Vec::new();
        for (master, path) in masters {
            notes.assume("A master that no given Sentinel monitors has no automatic failover.");
            let mut processes = vec![process(master.clone(), Role::Master { slots: Vec::new() })];
            self.add_replicas(&mut processes);
            configure_servers(kind, &mut processes, sources, notes)?;
            systems.push(Found { path, kind, name: master.to_string(), processes });
        }
        Ok(systems)
    }
}

pub(super) fn process(address: Address, role: Role) -> Process {
    Process::new(address, role, Settings::new())
}
