//! Finds the sentinel.conf files that only started a deployment, beside those rewritten since.

use std::collections::BTreeSet;

use super::source::{Monitor, Source};
use crate::read::address::is_ip;
use crate::read::layers::Origin;
use crate::read::notes::Notes;

pub(super) fn remove_seeds(sources: &mut Vec<Source<'_>>, notes: &mut Notes) {
    let seeds: Vec<bool> = sources.iter().map(|source| is_seed(source, sources)).collect();
    let mut seeds = seeds.into_iter();
    sources.retain(|source| {
        let is_seed = seeds.next() == Some(true);
        if is_seed {
            let path = source.path;
            notes.assume(format!("{path} is left out: Sentinels have rewritten the other files."));
        }
        !is_seed
    });
}

fn is_seed(source: &Source<'_>, sources: &[Source<'_>]) -> bool {
    source.origin == Origin::File
        && source.container.is_none()
        && !source.has_run()
        && !source.monitors.is_empty()
        && source.monitors.iter().all(|monitor| is_outdated(source, monitor, sources))
}

/// Whether the rewritten files have another master, or leave no Sentinel for this file.
fn is_outdated(source: &Source<'_>, initial: &Monitor<'_>, sources: &[Source<'_>]) -> bool {
    let mut ids = BTreeSet::new();
    let mut peers = 0;
    let mut is_replaced = false;
    for file in sources.iter().filter(|file| file.origin == Origin::File && file.id.is_some()) {
        for monitor in file.monitors.iter().filter(|monitor| monitor.name == initial.name) {
            ids.insert(file.id);
            peers = peers.max(monitor.sentinels.len());
            // Sentinel also replaces a name by its address. Any other master contradicts.
            let first = &initial.master.address;
            is_replaced |= monitor.has_replica(first)
                || (!is_ip(&first.host) && is_ip(&monitor.master.address.host));
        }
    }
    is_replaced || (source.hosts.is_empty() && peers > 0 && ids.len() > peers)
}
