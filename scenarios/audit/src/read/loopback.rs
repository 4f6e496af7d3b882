//! Puts the processes on loopback, in all its spellings, on one host.

use std::collections::BTreeSet;

use reports::sort::Sort;
use sim_engine::VecMap;

use super::Found;
use super::address::LOOPBACK;
use super::notes::Notes;
use crate::deployment::{Address, Kind, Process, Role};

const SAME_PORT: &str =
    "All loopback addresses are one host. Processes with the same port there get the next ones.";

pub(super) fn join(systems: &mut [Found<'_>], notes: &mut Notes) {
    let mut local = BTreeSet::new();
    for system in &*systems {
        let is_master = |process: &&Process| matches!(process.role, Role::Master { .. });
        let mut masters = system.processes.iter().filter(is_master);
        // A process that reaches its master by loopback is on the host of that master.
        let has_local_master = masters.any(|master| master.address.is_loopback());
        let addresses = system.processes.iter().map(|process| &process.address);
        let is_local = |address: &&Address| {
            address.is_loopback() || (has_local_master && notes.is_invented(address))
        };
        local.extend(addresses.filter(is_local).cloned());
    }
    let (kept, moving): (Vec<Address>, Vec<Address>) =
        local.into_iter().partition(|address| address.host == LOOPBACK);
    let mut ports: BTreeSet<u16> = kept.iter().map(|address| address.port).collect();
    let mut moved = VecMap::new();
    for old in moving {
        let mut candidates = (old.port..=u16::MAX).chain(1..old.port);
        let port = candidates.find(|port| !ports.contains(port)).unwrap_or(old.port);
        if port != old.port {
            notes.assume(SAME_PORT);
        }
        ports.insert(port);
        notes.withdraw_guess(&old);
        moved.insert(old, Address { host: LOOPBACK.to_owned(), port });
    }
    let relocate = |address: &mut Address| {
        if let Some(new) = moved.get(address) {
            address.clone_from(new);
        }
    };
    for system in systems {
        for process in &mut system.processes {
            relocate(&mut process.address);
            if let Role::Replica { master } = &mut process.role {
                relocate(master);
            }
        }
        if system.kind != Kind::ZooKeeper {
            system.processes.order_by_cached(|it| it.address.clone());
        }
    }
}
