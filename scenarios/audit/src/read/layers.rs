//! The settings of each process, from its file, its running state, or its peers.

use std::collections::BTreeSet;

use partitura::Problem;
use reports::sort::Sort;

use super::line::Line;
use super::notes::Notes;
use super::options;
use crate::deployment::{Address, Kind, Process, Role, Settings};

/// Options that exist to set one replica apart from the others.
const INDIVIDUAL: &[&str] = &["replica-priority", "cluster-replica-no-failover"];
const INDIVIDUAL_DEFAULTS: &[&str] = &["100", "no"];

/// The individual options that a replica has taken, each with the port of its configuration.
type Taken = BTreeSet<(&'static str, Option<u16>)>;

/// Where a statement about a process comes from. A later origin overrides an earlier one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Origin {
    #[default]
    File,
    /// State without the configuration: `INFO`, `CLUSTER NODES`.
    Status,
    /// The configuration in effect: `CONFIG GET`, `SENTINEL masters`, `conf`.
    Running,
    /// What a Sentinel lists about another process.
    Listing,
}

/// The settings in one file or output.
pub(super) struct Layer<'a> {
    pub(super) at: Line<'a>,
    pub(super) origin: Origin,
    pub(super) owner: Option<&'a Address>,
    pub(super) port: Option<u16>,
    pub(super) settings: &'a Settings,
}

/// Fills in the settings of processes that run the same program in one system.
pub(super) fn configure(
    kind: Kind,
    processes: &mut [Process],
    layers: &[Layer<'_>],
    notes: &mut Notes,
) -> Result<(), Problem> {
    let mut of_peer: Option<Settings> = None;
    let mut without_file = Vec::new();
    let mut taken = Taken::new();
    for process in processes {
        let applying = applying(&process.address, layers, notes);
        process.settings = merged(kind, &process.address, &applying, notes)?;
        limit_individual(process, &applying, &mut taken, notes);
        if applying.iter().any(|layer| matches!(layer.origin, Origin::File | Origin::Running)) {
            of_peer.get_or_insert_with(|| process.settings.clone());
        } else {
            without_file.push(process);
        }
    }
    for process in without_file {
        let Some(settings) = &of_peer else {
            if process.role != Role::Sentinel {
                notes.assume("Servers for which no configuration was given have the defaults.");
            }
            continue;
        };
        notes.assume("A process without a file has the settings of its peers.");
        for (&name, value) in settings {
            if !INDIVIDUAL.contains(&name) {
                process.settings.entry(name).or_insert_with(|| value.clone());
            }
        }
    }
    Ok(())
}

/// Leaves an individual option of a layer without an owner to the first replica.
fn limit_individual(
    process: &mut Process,
    layers: &[&Layer<'_>],
    taken: &mut Taken,
    notes: &mut Notes,
) {
    for &name in INDIVIDUAL {
        let deciding = layers.iter().rfind(|layer| layer.settings.contains_key(name));
        let Some(layer) = deciding.filter(|layer| layer.owner.is_none()) else { continue };
        let value = process.settings.get(name);
        if value.is_none_or(|value| INDIVIDUAL_DEFAULTS.contains(&value.as_str())) {
            continue;
        }
        notes.assume(
            "`replica-priority` and `cluster-replica-no-failover` in a configuration that names \
             no process apply to the first replica only.",
        );
        if process.master().is_none() || !taken.insert((name, layer.port)) {
            process.settings.remove(name);
        }
    }
}

/// The layers of a process, weakest first. Those without an owner stand in for missing ones.
fn applying<'l, 'a>(
    address: &Address,
    layers: &'l [Layer<'a>],
    notes: &mut Notes,
) -> Vec<&'l Layer<'a>> {
    let mut applying: Vec<_> = layers.iter().filter(|layer| layer.owner == Some(address)).collect();
    for origin in [Origin::File, Origin::Running] {
        if applying.iter().any(|layer| layer.origin == origin) {
            continue;
        }
        let mut shared: Vec<_> =
            layers.iter().filter(|layer| layer.owner.is_none() && layer.origin == origin).collect();
        if shared.iter().any(|layer| layer.port == Some(address.port)) {
            shared.retain(|layer| layer.port.is_none_or(|port| port == address.port));
        }
        let Some(&first) = shared.first() else { continue };
        notes.assume("A configuration that names no process applies to all without their own.");
        if origin == Origin::File {
            if shared.iter().any(|layer| layer.settings != first.settings) {
                notes.assume("Of differing files that name no process, the first is used.");
            }
            shared.truncate(1);
        }
        applying.extend(shared);
    }
    applying.order_by(|layer| layer.origin);
    applying
}

fn merged(
    kind: Kind,
    address: &Address,
    layers: &[&Layer<'_>],
    notes: &mut Notes,
) -> Result<Settings, Problem> {
    let mut settings: Settings = layers.iter().flat_map(|layer| layer.settings.clone()).collect();
    settings.retain(|name, _| kind == Kind::Cluster || !name.starts_with("cluster-"));
    let mut files = layers.iter().filter(|layer| layer.origin == Origin::File);
    let Some(file) = files.next() else { return Ok(settings) };
    if let Some(other) = files.find(|other| other.settings != file.settings) {
        return Err(other.at.contradicts(file.at, &format!("two files configure {address}")));
    }
    for (&name, value) in file.settings {
        if settings.get(name).is_some_and(|used| !options::is_same(kind, name, used, value)) {
            notes.outdated(name);
        }
    }
    Ok(settings)
}
