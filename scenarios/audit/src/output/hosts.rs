//! The deployment as it was understood: its machines with their processes.

use std::collections::BTreeSet;

use reports::lang::translate;
use reports::sort::Sort;
use serde::Serialize;

use super::counted;
use crate::Audit;
use crate::deployment::{Kind, Process, System};

#[derive(Debug, Serialize)]
pub(super) struct Host<'a> {
    pub(super) name: String,
    /// `host`, or `container` or `pod` unless `--set` has put it on a machine.
    pub(super) kind: &'static str,
    pub(super) zones: Vec<&'a str>,
    pub(super) processes: Vec<Resident>,
}

/// A process in one system.
#[derive(Debug, Serialize)]
pub(super) struct Resident {
    address: String,
    role: &'static str,
    group: String,
    is_down: bool,
    /// Its port, or its address if it runs in a container on the host.
    #[serde(skip)]
    label: String,
}

impl Resident {
    fn of(system: &System, process: &Process, machine: &str) -> Self {
        let master = process.master().and_then(|master| system.find(master)).unwrap_or(process);
        let group = match system.kind {
            Kind::Cluster if master.slots().is_empty() => "no slots".to_owned(),
            Kind::Cluster => master.slots_text(),
            Kind::ZooKeeper | Kind::Etcd => system.kind.title().to_owned(),
            Kind::Replication | Kind::Sentinel => system.name.clone(),
        };
        let address = &process.address;
        let label =
            if address.host == machine { address.port.to_string() } else { address.to_string() };
        Self {
            address: address.to_string(),
            role: process.role.word(),
            group,
            is_down: process.is_down,
            label,
        }
    }
}

impl Host<'_> {
    /// `6379 replica of orders`, once for a Sentinel of several masters.
    pub(super) fn described(&self) -> Vec<String> {
        let is_same = |one: &Resident, next: &Resident| {
            (&one.address, one.role, one.is_down) == (&next.address, next.role, next.is_down)
        };
        let describe = |same: &[Resident]| {
            let Resident { label, role, group, is_down, .. } = &same[0];
            let group = match same.len() {
                1 => super::table::cut_group(group),
                count => counted(count, "master"),
            };
            format!("{label} {role} of {group}{}", if *is_down { " (down)" } else { "" })
        };
        self.processes.chunk_by(is_same).map(describe).collect()
    }

    /// Its name with its zones, in the current language.
    pub(super) fn title(&self) -> String {
        match self.zones.as_slice() {
            [] => self.name.clone(),
            zones => translate(&format!("{} (zone {})", self.name, zones.join(", "))).into_owned(),
        }
    }
}

impl Audit {
    pub(super) fn hosts(&self) -> Vec<Host<'_>> {
        let setup = &self.setup;
        let host = |(name, members): (String, BTreeSet<String>)| {
            let all = setup
                .systems()
                .iter()
                .flat_map(|system| system.processes.iter().map(move |process| (system, process)));
            let mut own: Vec<(&System, &Process)> =
                all.filter(|(_, process)| members.contains(&process.address.host)).collect();
            own.order_by_cached(|(_, process)| process.address.clone());
            let residents =
                own.iter().map(|(system, process)| Resident::of(system, process, &name));
            let processes = residents.collect();
            let zones = setup.zones.iter().filter(|(_, hosts)| hosts.contains(&name));
            let zones = zones.map(|(zone, _)| zone.as_str()).collect();
            let kind = setup.contained.get(&name).copied().unwrap_or("host");
            Host { name, kind, zones, processes }
        };
        setup.machines().into_iter().map(host).collect()
    }

    /// `Redis Sentinel: 6 processes on 3 hosts`.
    pub(super) fn headline(&self) -> String {
        let systems = self.setup.systems();
        let titles: BTreeSet<&str> = systems.iter().map(|system| system.kind.title()).collect();
        let titles = Vec::from_iter(titles).join(", ");
        let processes = systems.iter().flat_map(|system| &system.processes);
        let addresses: BTreeSet<_> = processes.map(|process| &process.address).collect();
        let noun = if addresses.len() == 1 { "process" } else { "processes" };
        let hosts = self.hosts();
        let place = |(preposition, kind): (&str, &str)| {
            let count = hosts.iter().filter(|host| host.kind == kind).count();
            (count > 0).then(|| format!("{preposition} {}", counted(count, kind)))
        };
        let places = [("on", "host"), ("in", "container"), ("in", "pod")];
        let places: Vec<String> = places.into_iter().filter_map(place).collect();
        format!("{titles}: {} {noun} {}", addresses.len(), places.join(" and "))
    }
}
