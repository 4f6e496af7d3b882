//! Reads a unit of systemd: `Environment`, `EnvironmentFile` and `ExecStart`.

use partitura::Problem;

use super::machine::Machine;
use super::snippet::{Snippet, statements};
use super::store::Store;
use super::variables::{SHELL_SEPARATORS, Variables};
use super::{Draft, programs};
use crate::read::paths::{file_name, folder};
use crate::read::sections::Section;
use crate::read::{PROCESSES_MAX, too_large};

/// Whether a file is in the folder of a unit's drop-ins.
pub(super) fn is_drop_in(path: &str, unit: &str) -> bool {
    folder(path).strip_suffix(".d") == Some(unit)
}

/// `parts` are a unit and its drop-ins.
pub(super) fn read(parts: &[&Section<'_>], store: &mut Store<'_>) -> Result<Vec<Draft>, Problem> {
    let lines =
        parts.iter().flat_map(|part| &part.lines).filter(|line| !line.text.starts_with(';'));
    let lines: Vec<Snippet> = lines.copied().map(Snippet::of).collect();
    let Some(start) = lines.first() else { return Ok(Vec::new()) };
    let mut own = Variables::default();
    let mut files = Vec::new();
    let mut command = None;
    for statement in statements(&lines) {
        let Some((key, value)) = statement.text.split_once('=') else { continue };
        let value = statement.with(value.trim().trim_start_matches(['-', '+', '!']));
        match key.trim() {
            "Environment" => own.assign(&value.split()?),
            "EnvironmentFile" => files.push(value),
            "ExecStart" => command = Some(value),
            _ => {}
        }
    }
    let name = file_name(&start.path).trim_end_matches(".service");
    // One unit can serve several hosts, each with its own copy of a file.
    let mut environments = vec![own];
    for file in files {
        let copies = store.copies(&file, &file.text.replace("%p", name).replace("%N", name))?;
        if environments.len() * copies.len() > PROCESSES_MAX {
            return Err(too_large());
        }
        let mut extended = Vec::new();
        for copy in copies {
            for environment in &environments {
                let mut environment = environment.clone();
                let assignments = store.take(&copy.path, &copy.text)?;
                environment.load(&assignments, SHELL_SEPARATORS, store)?;
                extended.push(environment);
            }
        }
        if !extended.is_empty() {
            environments = extended;
        }
    }
    let mut drafts = Vec::new();
    for environment in environments {
        let mut machine = Machine::new(store);
        machine.variables = environment;
        if let Some(command) = &command {
            machine.run(command)?;
        }
        // A drop-in, or a unit that starts a wrapper, can still have the variables of etcd.
        if !machine.has_started {
            programs::etcd(&mut machine, start, &[])?;
        }
        drafts.append(&mut machine.drafts);
    }
    Ok(drafts)
}
