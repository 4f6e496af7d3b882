//! Reads a unit of systemd: `Environment`, `EnvironmentFile` and `ExecStart`.

use partitura::Problem;

use super::machine::Machine;
use super::snippet::{Snippet, statements};
use super::store::Store;
use super::variables::{SHELL_SEPARATORS, Variables, is_variable};
use super::{Draft, etcd};
use crate::read::line::{is_listed, shown};
use crate::read::paths::{file_name, folder};
use crate::read::sections::Section;
use crate::read::{PROCESSES_MAX, too_large};

/// The directives of `[Service]` that change neither a setting nor a connection.
#[rustfmt::skip]
const HARMLESS: &[&str] = &[
    "Type", "User", "Group", "DynamicUser", "SupplementaryGroups", "Restart*", "Timeout*", "Start*",
    "Watchdog*", "Limit*", "WorkingDirectory", "Standard*", "Syslog*", "Log*", "Kill*", "Send*",
    "PIDFile", "UMask", "NotifyAccess", "RemainAfterExit", "SuccessExitStatus",
    "PermissionsStartOnly", "ExecStop*", "ExecReload", "OOM*", "Nice", "IO*", "CPU*", "Memory*",
    "Tasks*", "Slice", "RuntimeDirectory*", "StateDirectory*", "Configuration*", "Protect*",
    "Restrict*", "PrivateTmp", "PrivateDevices", "PrivateUsers", "ReadWrite*", "ReadOnly*",
    "SystemCall*", "NoNewPrivileges", "Capability*", "AmbientCapabilities", "LockPersonality",
    "RemoveIPC", "ExecPaths", "NoExecPaths",
];
const PREPARATIONS: &[&str] = &["mkdir", "chown", "chmod", "sleep"];

/// The section `[Service]` of a unit, after its drop-ins.
#[derive(Default)]
struct Service {
    variables: Variables,
    files: Vec<Snippet>,
    command: Option<Snippet>,
    /// What is not understood. It counts only if the unit runs a server.
    problems: Vec<Problem>,
}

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
    let mut service = Service::of(&lines)?;
    let name = file_name(&start.path).trim_end_matches(".service");
    let mut drafts = Vec::new();
    for environment in service.environments(name, store)? {
        let mut machine = Machine::new(store);
        machine.variables = environment;
        if let Some(command) = &service.command {
            machine.run(command)?;
            for draft in machine.drafts.iter_mut().filter(|draft| draft.is_of_etcd()) {
                service.problems.extend(etcd::complete(draft, command).err());
            }
        }
        // A drop-in, or a unit that starts a wrapper, can still have the variables of etcd.
        if !machine.has_started && !machine.has_client {
            etcd::start(&mut machine, start, &[])?;
            let what = "the audit does not know the program that starts etcd here";
            let refusal = |at: &Snippet| at.problem(what, "give the command of etcd itself");
            service.problems.extend(service.command.as_ref().map(refusal));
        }
        drafts.append(&mut machine.drafts);
    }
    match service.problems.into_iter().next() {
        Some(problem) if !drafts.is_empty() => Err(problem),
        _ => Ok(drafts),
    }
}

impl Service {
    fn of(lines: &[Snippet]) -> Result<Self, Problem> {
        let mut service = Self::default();
        let mut is_inside = false;
        for statement in statements(lines) {
            if statement.text.starts_with('[') {
                is_inside = statement.text == "[Service]";
            }
            let Some((key, value)) = statement.text.split_once('=') else { continue };
            let value = statement.with(value.trim().trim_start_matches(['-', '+', '!']));
            let program = file_name(value.line().first_word());
            // An empty value resets a list.
            let is_reset = value.text.is_empty();
            match key.trim() {
                _ if !is_inside => {}
                "Environment" if is_reset => service.variables = Variables::default(),
                "Environment" => service.variables.assign(&value.split()?),
                "EnvironmentFile" if is_reset => service.files.clear(),
                "EnvironmentFile" => service.files.push(value),
                "ExecStart" => service.command = (!is_reset).then_some(value),
                "ExecStartPre" | "ExecStartPost" if PREPARATIONS.contains(&program) => {}
                other if is_listed(other, HARMLESS) => {}
                other => {
                    let what = format!("the audit does not know what `{}` changes", shown(other));
                    service.problems.push(statement.problem(what, "remove the directive"));
                }
            }
        }
        if let Some(command) = &service.command
            && needs_shell(command)?
        {
            let what = "systemd is no shell: within a word, it expands only `${NAME}`";
            service.problems.push(command.problem(what, "correct the command"));
        }
        Ok(service)
    }

    /// One unit can serve several hosts, each with its own copy of a file.
    fn environments(
        &mut self,
        name: &str,
        store: &mut Store<'_>,
    ) -> Result<Vec<Variables>, Problem> {
        let mut environments = vec![self.variables.clone()];
        for file in &self.files {
            let copies = store.copies(file, &file.text.replace("%p", name).replace("%N", name))?;
            if copies.is_empty() {
                let what = "this `EnvironmentFile` is not among the files";
                self.problems.push(file.problem(what, "give it too, or an empty file of its name"));
                continue;
            }
            if environments.len() * copies.len() > PROCESSES_MAX {
                return Err(too_large());
            }
            let mut extended = Vec::new();
            for copy in copies {
                let assignments = store.take(&copy.path, &copy.text)?;
                self.problems.extend(statements(&assignments).iter().find_map(misread));
                for environment in &environments {
                    let mut environment = environment.clone();
                    environment.load(&assignments, SHELL_SEPARATORS, store)?;
                    extended.push(environment);
                }
            }
            environments = extended;
        }
        Ok(environments)
    }
}

/// Whether a command has syntax that only a shell follows, and starts none.
fn needs_shell(command: &Snippet) -> Result<bool, Problem> {
    if matches!(file_name(command.line().first_word()), "sh" | "bash") {
        return Ok(false);
    }
    let is_of_shell = |word: &Snippet| {
        let has_bare_variable = word.text.replace("${", "").contains('$');
        let has_operator = word.text.contains(['`', '|', ';', '>', '&']) || word.text == "#";
        has_operator || word.text.contains(":-") || (has_bare_variable && !is_variable(&word.text))
    };
    Ok(command.split()?.iter().any(is_of_shell))
}

/// The problem with a line of an `EnvironmentFile` that a shell would read differently.
fn misread(line: &Snippet) -> Option<Problem> {
    let (name, value) = line.text.split_once('=')?;
    let what = if name.starts_with(';') || name.contains("PASS") {
        return None;
    } else if line.line().first_word() == "export" {
        "systemd ignores a line with `export` in an `EnvironmentFile`"
    } else if value.contains('$') {
        "systemd expands no variable in an `EnvironmentFile`"
    } else if value.contains(" #") {
        "systemd takes a comment after a value for a part of it"
    } else {
        return None;
    };
    Some(line.problem(what, "write only `NAME=VALUE`, with the value filled in"))
}
