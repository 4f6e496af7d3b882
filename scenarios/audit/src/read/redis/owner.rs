//! Attributes each source to a process: by its content, its siblings, or its path.

use std::collections::{BTreeMap, BTreeSet};
use std::path::is_separator;

use partitura::Problem;
use reports::sort::Sort;
use sim_engine::VecMap;

use super::guess;
use super::source::{Peer, Source};
use crate::deployment::Address;
use crate::read::address::{is_ip, is_loopback};
use crate::read::layers::Origin;
use crate::read::notes::Notes;
use crate::read::{PROCESSES_MAX, only, paths, too_large};

/// The processes that the sources name.
#[derive(Default)]
pub(super) struct Known {
    pub(super) servers: BTreeSet<Address>,
    pub(super) sentinels: BTreeSet<Address>,
    /// The replicas of each master, outside clusters.
    pub(super) replicas: BTreeMap<Address, BTreeSet<Address>>,
    ids: VecMap<String, Address>,
}

impl Known {
    fn of(sources: &[Source<'_>]) -> Self {
        let mut known = Self::default();
        for source in sources {
            known.add_source(source);
        }
        known.servers.extend(known.replicas.keys().cloned());
        known
    }

    fn add_source(&mut self, source: &Source<'_>) {
        for monitor in &source.monitors {
            self.add_server(&monitor.master, None);
            self.replicas.entry(monitor.master.address.clone()).or_default();
            for replica in &monitor.replicas {
                self.add_server(replica, Some(&monitor.master.address));
            }
        }
        let as_master = if source.is_sentinel { None } else { source.owner.as_ref() };
        for replica in &source.replicas {
            self.add_server(replica, replica.master.as_ref().or(as_master));
        }
        for peer in source.other_sentinels() {
            self.sentinels.insert(peer.address.clone());
            self.ids.extend(peer.id.map(|id| (id.to_owned(), peer.address.clone())));
        }
        if let Some(master) = source.master() {
            self.replicas.entry(master.clone()).or_default().extend(source.owner.clone());
        }
        for (&id, node) in source.table.iter().flat_map(|table| &table.nodes) {
            let Some(address) = node.address() else { continue };
            if !node.has("myself") {
                self.ids.insert(id.to_owned(), address.clone());
            }
            self.servers.insert(address);
        }
        let class = if source.is_sentinel { &mut self.sentinels } else { &mut self.servers };
        class.extend(source.owner.clone());
    }

    fn add_server(&mut self, peer: &Peer<'_>, master: Option<&Address>) {
        self.servers.insert(peer.address.clone());
        self.ids.extend(peer.id.map(|id| (id.to_owned(), peer.address.clone())));
        if let Some(master) = master {
            self.replicas.entry(master.clone()).or_default().insert(peer.address.clone());
        }
    }

    fn like(&self, source: &Source<'_>) -> &BTreeSet<Address> {
        if source.is_sentinel { &self.sentinels } else { &self.servers }
    }

    fn hosts(&self) -> impl Iterator<Item = &str> {
        self.servers.iter().chain(&self.sentinels).map(|address| address.host.as_str())
    }
}

type Rule = fn(&Source<'_>, &[Source<'_>], &Known) -> Option<Address>;

pub(super) fn attribute(sources: &mut [Source<'_>], notes: &mut Notes) -> Result<(), Problem> {
    let mut known = Known::of(sources);
    // A host in the name of a file shows that its folder has the files of several processes.
    let rules: [Rule; 7] =
        [by_loopback, by_content, by_name, by_siblings, by_path, by_siblings, by_neighbors];
    for rule in rules {
        if known.servers.len() + known.sentinels.len() > PROCESSES_MAX {
            return Err(too_large());
        }
        for index in unowned(sources) {
            let owner = rule(&sources[index], sources, &known);
            sources[index].owner = owner;
        }
        known = Known::of(sources);
    }
    // Masters show where the replicas are, and servers where the Sentinels can be.
    let mut pending = unowned(sources);
    pending.order_by(|&index| {
        let source = &sources[index];
        (source.is_sentinel, source.master().is_some(), source.origin)
    });
    for index in pending {
        let source = &sources[index];
        let owner = by_siblings(source, sources, &known)
            .or_else(|| guess::owner(source, sources, &known, notes));
        sources[index].owner = owner;
        known.add_source(&sources[index]);
        if known.servers.len() + known.sentinels.len() > PROCESSES_MAX {
            return Err(too_large());
        }
    }
    Ok(())
}

fn unowned(sources: &[Source<'_>]) -> Vec<usize> {
    (0..sources.len()).filter(|&index| sources[index].owner.is_none()).collect()
}

/// A process that reaches its master by loopback is on the host of that master.
fn by_loopback(source: &Source<'_>, sources: &[Source<'_>], known: &Known) -> Option<Address> {
    let monitored = source.monitors.iter().map(|monitor| &monitor.master.address);
    let master = monitored.chain(source.master()).find(|master| master.is_loopback())?;
    let host = source.hosts.iter().find(|host| is_loopback(host)).unwrap_or(&master.host);
    let address = Address { host: host.clone(), port: source.port? };
    let is_listed = by_content(source, sources, known)
        .is_some_and(|listed| known.like(source).contains(&listed));
    // Copies of one file are several processes, whose ports come from their command lines.
    let is_taken = sources
        .iter()
        .any(|other| other.origin == source.origin && other.owner.as_ref() == Some(&address));
    (!is_listed && !is_taken && source.fits(&address)).then_some(address)
}

fn by_content(source: &Source<'_>, _: &[Source<'_>], known: &Known) -> Option<Address> {
    let port = source.port;
    let mut bound: Vec<Address> = source
        .hosts
        .iter()
        .filter_map(|host| Some(Address { host: host.clone(), port: port? }))
        .collect();
    bound.order_by(|address| is_loopback(&address.host));
    let named = bound.iter().find(|&address| known.like(source).contains(address));
    let by_id = source.id.and_then(|id| known.ids.get(id));
    let certain = if source.table.is_some() { by_id.or(named) } else { named.or(by_id) };
    if certain.is_some() {
        return certain.cloned();
    }
    if known.hosts().next().is_none() {
        return bound.into_iter().next();
    }
    // Where the others use names, a bound IP address would make two hosts of one.
    let has_ips = known.hosts().any(is_ip);
    let on_known = bound.iter().find(|address| known.hosts().any(|host| host == address.host));
    let on_new = bound
        .iter()
        .find(|address| !is_loopback(&address.host) && (has_ips || !is_ip(&address.host)));
    on_known.or(on_new).cloned()
}

fn by_name(source: &Source<'_>, _: &[Source<'_>], known: &Known) -> Option<Address> {
    let name = paths::file_name(source.path).to_ascii_lowercase();
    // Containers are often named after the program, as every file of it is.
    let hosts = known.hosts().filter(|host| !["redis", "valkey", "sentinel"].contains(host));
    let address = on_host(source, paths::last_mentioned(&name, hosts)?, known)?;
    // `sentinel-replicas-NAME.txt` can have a master that is named after its host.
    (source.origin == Origin::File || !source.is_sentinel || is_ip(&address.host))
        .then_some(address)
}

fn by_path(source: &Source<'_>, _: &[Source<'_>], known: &Known) -> Option<Address> {
    let folder = source.folder.to_ascii_lowercase();
    let host = folder.rsplit(is_separator).find_map(|part| {
        let ips = known.hosts().filter(|host| is_ip(host));
        let is_named = |host: &str| !is_ip(host) && host.split('.').next() == Some(part);
        let is_usable = known.hosts().next().is_none() || known.hosts().any(is_ip);
        only(known.hosts().filter(|&host| host == part || is_named(host)))
            .or_else(|| paths::last_mentioned(part, ips))
            .or_else(|| (is_usable && is_ip(part)).then_some(part))
    })?;
    on_host(source, host, known)
}

/// The process on a host that a source can come from.
fn on_host(source: &Source<'_>, host: &str, known: &Known) -> Option<Address> {
    let port = source.port.or_else(|| {
        let fitting =
            known.like(source).iter().filter(|other| other.host == host && source.fits(other));
        let ports: Vec<u16> = fitting.map(|other| other.port).collect();
        let is_in_path = |port: &u16| paths::mention(source.path, &port.to_string()).is_some();
        // The layout `HOST/PORT/`.
        let of_folder = paths::file_name(source.folder).parse::<u16>().ok();
        only(ports.iter().copied().filter(is_in_path))
            .or(of_folder.filter(|&port| port > 1023))
            .or_else(|| only(ports.iter().copied()))
    })?;
    Some(Address { host: host.to_owned(), port }).filter(|address| source.fits(address))
}

/// The sources in the folder, with this one, that can be of the same process; none if they are of
/// several processes.
fn siblings<'s, 'a>(source: &Source<'_>, sources: &'s [Source<'a>]) -> Vec<&'s Source<'a>> {
    let siblings: Vec<&Source<'a>> = sources
        .iter()
        .filter(|other| other.folder == source.folder && other.is_sentinel == source.is_sentinel)
        .filter(|other| source.port.is_none() || other.port.is_none() || other.port == source.port)
        .collect();
    let files = siblings.iter().filter(|other| other.origin == Origin::File);
    let roles =
        siblings.iter().filter(|other| other.origin == Origin::Status && other.upstream.is_some());
    if files.count() > 1 || roles.count() > 1 { Vec::new() } else { siblings }
}

fn by_siblings(source: &Source<'_>, sources: &[Source<'_>], _: &Known) -> Option<Address> {
    let owners = siblings(source, sources).into_iter().filter_map(|other| other.owner.as_ref());
    only(owners).filter(|owner| source.fits(owner)).cloned()
}

/// A folder with the files of one host, such as a copy of `/etc/redis`.
fn by_neighbors(source: &Source<'_>, sources: &[Source<'_>], known: &Known) -> Option<Address> {
    if siblings(source, sources).is_empty() {
        return None;
    }
    let neighbors = sources.iter().filter(|other| other.folder == source.folder);
    let host = only(neighbors.filter_map(|other| Some(other.owner.as_ref()?.host.as_str())))?;
    on_host(source, host, known).filter(|address| known.like(source).contains(address))
}
