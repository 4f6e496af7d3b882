//! The most plausible process for a source without evidence, as with `bind 0.0.0.0`.

use std::collections::BTreeSet;

use super::owner::Known;
use super::source::Source;
use super::{SENTINEL_PORT, SERVER_PORT};
use crate::deployment::{Address, Condition};
use crate::read::layers::Origin;
use crate::read::notes::Notes;

const BY_ROLE: &str = "A file without an address belongs to a process with its role and port.";
const BESIDE_SERVER: &str =
    "A Sentinel whose address no file shows is on a server's host that has no other.";

/// `None` leaves the source without an owner: its settings then apply to several processes.
pub(super) fn owner(
    source: &Source<'_>,
    sources: &[Source<'_>],
    known: &Known,
    notes: &mut Notes,
) -> Option<Address> {
    let alike: Vec<&Source<'_>> = sources
        .iter()
        .filter(|other| other.origin == source.origin && other.is_sentinel == source.is_sentinel)
        .filter(|other| other.is_sentinel || other.upstream.is_some())
        .collect();
    if source.is_sentinel {
        let is_conf = source.origin == Origin::File && !source.monitors.is_empty();
        return is_conf.then(|| sentinel(source, &alike, known, notes));
    }
    // Beside a cluster, the `INFO` of one of its nodes must not become a system of its own.
    let is_in_cluster = source.is_cluster
        || (source.origin == Origin::Status && sources.iter().any(|other| other.is_cluster));
    if is_in_cluster {
        return None;
    }
    match &source.upstream.as_ref()?.master {
        Some(upstream) => replica(source, upstream, &alike, known, notes),
        None => master(source, &alike, known, notes),
    }
}

fn is_free(address: &Address, source: &Source<'_>, alike: &[&Source<'_>]) -> bool {
    source.fits(address) && alike.iter().all(|other| other.owner.as_ref() != Some(address))
}

fn master(
    source: &Source<'_>,
    alike: &[&Source<'_>],
    known: &Known,
    notes: &mut Notes,
) -> Option<Address> {
    let port = source.port.unwrap_or(SERVER_PORT);
    if known.servers.is_empty() {
        return Some(notes.own_host(port));
    }
    // Unless other files have `replicaof`, its absence does not show a master.
    if source.origin == Origin::File && alike.iter().all(|other| other.master().is_none()) {
        return None;
    }
    let by_replicas = known.replicas.iter().find(|(master, replicas)| {
        source.fits(master) && source.replicas.iter().any(|peer| replicas.contains(&peer.address))
    });
    if let Some((master, _)) = by_replicas {
        return Some(master.clone());
    }
    if let Some(master) = known.replicas.keys().find(|master| is_free(master, source, alike)) {
        notes.assume(BY_ROLE);
        return Some(master.clone());
    }
    (!source.replicas.is_empty()).then(|| notes.own_host(port))
}

fn replica(
    source: &Source<'_>,
    master: &Address,
    alike: &[&Source<'_>],
    known: &Known,
    notes: &mut Notes,
) -> Option<Address> {
    let replicas = known.replicas.get(master)?;
    let free: Vec<&Address> =
        replicas.iter().filter(|replica| is_free(replica, source, alike)).collect();
    let Some(&first) = free.first() else {
        // After a failover, the file names a server that Sentinels list as a replica.
        let is_outdated = !known.sentinels.is_empty()
            && known.replicas.values().any(|listed| listed.contains(master));
        // The same reply is often given in two forms.
        let is_new = !is_outdated && (source.origin != Origin::Running || replicas.is_empty());
        return is_new.then(|| notes.own_host(source.port.unwrap_or(SERVER_PORT)));
    };
    let files = alike.iter().filter(|other| other.master() == Some(master)).count();
    if files == 1 && free.len() > 1 {
        return None;
    }
    notes.assume(BY_ROLE);
    Some(first.clone())
}

fn sentinel(
    source: &Source<'_>,
    alike: &[&Source<'_>],
    known: &Known,
    notes: &mut Notes,
) -> Address {
    // A Sentinel does not list itself, and its id would have matched in the list of another.
    if alike.len() > 1
        && source.id.is_none()
        && let Some(free) = known.sentinels.iter().find(|other| is_free(other, source, alike))
    {
        notes.assume(BY_ROLE);
        return free.clone();
    }
    let mut servers = BTreeSet::new();
    for monitor in &source.monitors {
        servers.insert(&monitor.master.address);
        servers.extend(known.replicas.get(&monitor.master.address).into_iter().flatten());
    }
    let missing = alike.iter().filter(|other| other.owner.is_none()).count();
    let port = source.port.unwrap_or(SENTINEL_PORT);
    unlisted_sentinel(servers.into_iter(), &known.sentinels, missing, port, notes)
}

/// An address on the host of a server, if as many of them lack a Sentinel as Sentinels a host, or
/// else on a host of its own. The verdict states the guess.
pub(super) fn unlisted_sentinel<'s>(
    servers: impl Iterator<Item = &'s Address>,
    sentinels: &BTreeSet<Address>,
    missing: usize,
    port: u16,
    notes: &mut Notes,
) -> Address {
    let mut hosts: BTreeSet<String> = servers.map(|server| server.host.clone()).collect();
    for sentinel in sentinels {
        hosts.remove(&sentinel.host);
    }
    let host = if hosts.len() == missing { hosts.first().cloned() } else { None };
    let has_own_host = host.is_none();
    let address = if let Some(host) = host {
        notes.assume(BESIDE_SERVER);
        Address { host, port }
    } else {
        notes.own_host(port)
    };
    notes.conditions.push(Condition::SentinelHost { sentinel: address.clone(), has_own_host });
    address
}
