//! Reads a deployment from configuration files and the output of commands.
//!
//! A text is split into sections of one format each. A section is parsed and attributed to a
//! process, and the processes are grouped into systems. The input can contain passwords, so no
//! message quotes a line or a value that was not validated.

mod address;
mod ensemble;
mod files;
mod format;
mod layers;
mod line;
mod notes;
mod options;
mod paths;
mod redis;
mod sections;
#[cfg(test)]
mod tests;
mod version;

use std::collections::BTreeSet;

use partitura::Problem;

pub(super) use self::address::{valid_address, valid_host};
use self::files::Input;
use self::notes::Notes;
pub(super) use self::options::{is_of_sentinel, setting};
use self::version::Versions;
use super::deployment::{Deployment, Kind, Process, System};

const PROCESSES_MAX: usize = 1_000;
const SECTIONS_MAX: usize = 10 * PROCESSES_MAX;

const EXPECTED: &str = "give a sentinel.conf, redis.conf, nodes.conf, zoo.cfg or etcd's YAML file, \
    or the output of `CLUSTER NODES`, `SENTINEL masters`, `INFO replication` or \
    `etcdctl member list`";

/// A system, with one of the files that describe it.
struct Found<'a> {
    path: &'a str,
    kind: Kind,
    name: String,
    processes: Vec<Process>,
}

/// Reads files, folders, and standard input for `-`.
pub(crate) fn read(paths: &[String]) -> Result<Deployment, Problem> {
    of_inputs(&files::collect(paths)?)
}

fn of_inputs(inputs: &[Input]) -> Result<Deployment, Problem> {
    let mut notes = Notes::default();
    let mut sections: Vec<sections::Section<'_>> = Vec::new();
    for input in inputs {
        sections.extend(sections::split(input));
        if sections.len() > SECTIONS_MAX {
            return Err(too_large());
        }
    }
    let versions = Versions::of(inputs);
    let mut used = redis::follow_includes(&mut sections, inputs, &mut notes)?;
    used.extend(sections.iter().map(|section| section.path));
    used.extend(versions.paths());
    if let Some(input) =
        inputs.iter().find(|input| input.is_named && !used.contains(input.path.as_str()))
    {
        let problem = Problem::new("this is no known configuration or output of a command");
        return Err(
            Problem { origin: Some(input.path.clone()), ..problem }.hint(EXPECTED.to_owned())
        );
    }

    let mut found = redis::systems(&sections, &mut notes)?;
    found.extend(ensemble::systems(&sections, &mut notes)?);
    if found.is_empty() {
        return Err(Problem::new("the input describes no deployment").hint(EXPECTED.to_owned()));
    }
    let processes = found.iter().flat_map(|system| &system.processes);
    let addresses: BTreeSet<_> = processes.map(|process| &process.address).collect();
    if addresses.len() > PROCESSES_MAX {
        return Err(too_large());
    }
    let mut systems = Vec::new();
    for Found { path, kind, name, processes } in found {
        notes.missing_timeouts(kind, &processes);
        systems.push(System { kind, name, processes, version: versions.nearest(kind, path) });
    }
    Ok(Deployment {
        systems,
        assumed: notes.sentences(),
        conditions: notes.conditions,
        not_modeled: notes.not_modeled,
        files_read: used.len(),
        files_skipped: inputs.len().saturating_sub(used.len()),
    })
}

fn too_large() -> Problem {
    Problem::new(format!("the input is too large: an audit has at most {PROCESSES_MAX} processes"))
        .hint("give the files of one deployment at a time".to_owned())
}

/// Groups the items that are related, directly or through others.
fn connected<T>(items: Vec<T>, is_related: impl Fn(&T, &T) -> bool) -> Vec<Vec<T>> {
    let mut groups: Vec<Vec<T>> = Vec::new();
    for item in items {
        let related =
            groups.extract_if(.., |group| group.iter().any(|other| is_related(&item, other)));
        let mut joined: Vec<T> = related.flatten().collect();
        joined.push(item);
        groups.push(joined);
    }
    groups
}

/// The first item, if all others are equal to it.
fn only<T: PartialEq>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.all(|item| item == first).then_some(first)
}
