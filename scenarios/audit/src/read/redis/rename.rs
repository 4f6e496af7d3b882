//! Finds the servers on which `rename-command` breaks a failover.

use std::collections::{BTreeMap, BTreeSet};

use super::source::Source;
use crate::deployment::{Address, Process};
use crate::read::notes::Notes;

/// New names by the command in upper case. An empty one disables it; the others are secrets.
pub(super) type Renames<'a> = BTreeMap<String, &'a str>;

const REJECTED: &str = "A replica that has renamed `SLAVEOF`, `CONFIG`, `CLIENT` or `EXEC`, \
    without a matching `sentinel rename-command`, cannot be promoted. It runs with \
    `replica-priority 0`.";

/// `sentinels` has the names in each sentinel.conf; the output of commands does not show them.
pub(super) fn mark_servers(
    servers: &mut [Process],
    sentinels: &[&Renames<'_>],
    sources: &[Source<'_>],
    notes: &mut Notes,
) {
    let peers: BTreeSet<Address> = servers.iter().map(|server| server.address.clone()).collect();
    let files = || sources.iter().filter(|source| source.is_server_file() && !source.is_cluster);
    let is_peer = |owner: &Address| peers.contains(owner);
    for server in servers {
        // The same order as for settings.
        let file = files()
            .find(|file| file.owner.as_ref() == Some(&server.address))
            .or_else(|| files().find(|file| file.owner.is_none()))
            .or_else(|| files().find(|file| file.owner.as_ref().is_some_and(is_peer)));
        let Some(file) = file.filter(|file| !file.renames.is_empty()) else { continue };
        let is_promotable = if sentinels.is_empty() {
            notes.assume("Without a sentinel.conf, Sentinels have the names of `rename-command`.");
            accepts(&file.renames, &file.renames)
        } else {
            sentinels.iter().any(|sentinel| accepts(&file.renames, sentinel))
        };
        server.rejects_promotion = !is_promotable;
        if server.rejects_promotion && server.master().is_some() {
            notes.assume(REJECTED);
        }
    }
}

/// `sentinelSendSlaveOf` sends a transaction, which one unknown command aborts. If `MULTI` itself
/// is unknown, the others run one by one.
fn accepts(server: &Renames<'_>, sentinel: &Renames<'_>) -> bool {
    let is_known = |command: &str| {
        let sent = name_of(command, sentinel);
        let runs = |own: &str| !sent.is_empty() && name_of(own, server).eq_ignore_ascii_case(sent);
        !server.contains_key(command)
            || runs(command)
            || (command == "SLAVEOF" && runs("REPLICAOF"))
    };
    let is_whole = ["CONFIG", "CLIENT", "EXEC"].into_iter().all(is_known);
    is_known("SLAVEOF") && (is_whole || !is_known("MULTI"))
}

fn name_of<'a>(command: &'a str, renames: &Renames<'a>) -> &'a str {
    renames.get(command).copied().unwrap_or(command)
}
