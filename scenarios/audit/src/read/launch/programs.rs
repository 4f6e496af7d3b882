//! Recognizes the programs of servers, and turns the arguments of Redis into a configuration.

use partitura::Problem;

use super::machine::{COPY_OUT, Machine};
use super::snippet::{Snippet, joined};
use super::{Draft, etcd, zookeeper};
use crate::read::format::{self, Format, REDIS_PROGRAMS};
use crate::read::paths::file_name;

/// Commands of clients after which the servers differ from their files.
const CHANGES: &str = "replicaof,slaveof,config set,sentinel set,sentinel monitor,sentinel remove,\
    cluster meet,cluster replicate,add-node,member add,member remove";

/// Reads the configuration of a server. Returns whether the program is one.
pub(super) fn start(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<bool, Problem> {
    let name = file_name(&program.text);
    let is_redis = REDIS_PROGRAMS.contains(&name);
    let is_zookeeper = name == "zkServer.sh" && machine.image.is_some();
    if !is_redis && !is_zookeeper && name != "etcd" {
        check_other(machine, program, arguments)?;
        return Ok(false);
    }
    if machine.is_unsure {
        return Err(program.problem("the files do not show whether this command runs", COPY_OUT));
    }
    machine.has_started = true;
    if is_redis {
        // The images are built with this default.
        let defaults = machine.image.map(|_| program.with("protected-mode no"));
        redis(machine, program, defaults.into_iter().collect(), arguments)?;
    } else if is_zookeeper {
        zookeeper::start(machine, program, arguments)?;
    } else {
        etcd::start(machine, program, arguments)?;
    }
    Ok(true)
}

pub(super) fn changes_servers(words: &[Snippet]) -> bool {
    let text = joined(words, " ").text.to_ascii_lowercase();
    CHANGES.split(',').any(|change| text.contains(change))
}

/// Refuses a client that changes the servers, and a wrapper of etcd such as `docker run`.
fn check_other(
    machine: &Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let is_client =
        matches!(file_name(&program.text), "redis-cli" | "valkey-cli" | "etcdctl" | "etcdutl");
    let is_in_container = machine.image.is_some();
    if is_client && is_in_container && changes_servers(arguments) {
        return Err(program.problem("this command changes the servers while they run", COPY_OUT));
    }
    if !is_client && !is_in_container && etcd::has_own_flag(arguments) {
        let what = "the audit does not know the program that starts etcd here";
        return Err(program.problem(what, "give the command of etcd itself"));
    }
    Ok(())
}

/// `redis-server [FILE] [--directive value ...]`, after the lines that the image sets.
pub(super) fn redis(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    mut lines: Vec<Snippet>,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let file = arguments.first().filter(|word| !word.text.trim().starts_with('-'));
    let mut options = directives(arguments);
    let is_sentinel = file_name(&program.text).contains("sentinel")
        || options.iter().any(|line| line.text == "sentinel");
    options.retain(|line| line.text != "sentinel");
    // The usual unit only names a file, which is then read on its own.
    let is_telling =
        |line: &Snippet| format::clue(line.line()).is_some() && !line.text.starts_with("daemonize");
    if machine.image.is_none() && !options.iter().any(is_telling) {
        return Ok(());
    }
    let mut path = program.path.clone();
    if let Some(file) = file {
        let own = machine.configuration(file)?.ok_or_else(|| missing(file))?;
        if is_sentinel && let Some(mount) = machine.read_only_mount(&file.text) {
            let what = "Sentinel does not start with a configuration that is mounted read-only";
            return Err(mount.problem(what, "mount its folder writable, or start it with a copy"));
        }
        if machine.image.is_some() && !machine.is_written(&file.text) {
            own.iter().try_for_each(check_literal)?;
        }
        if machine.image.is_none()
            && let Some(first) = own.first()
        {
            path.clone_from(&first.path);
        }
        lines.extend(own);
    }
    lines.extend(options);
    let lines = with_includes(machine, lines)?;
    let rewritten = if is_sentinel { file.map(|file| file.text.clone()) } else { None };
    let draft = Draft { rewritten, ..Draft::new(Format::Conf, &path, lines) };
    if is_sentinel && !draft.has("sentinel") {
        return Err(program.problem("no file names the master of this Sentinel", COPY_OUT));
    }
    if !is_sentinel && machine.image.is_some() && draft.has("sentinel") {
        let what = "Redis does not start with `sentinel` directives unless it is a Sentinel";
        return Err(program.problem(what, "add `--sentinel`, or run `redis-sentinel`"));
    }
    machine.drafts.push(draft);
    Ok(())
}

/// Redis would take the name of a variable for the password.
fn check_literal(line: &Snippet) -> Result<(), Problem> {
    let words = line.line().words();
    let names = ["requirepass", "masterauth", "primaryauth", "auth-pass", "sentinel-pass"];
    let has_password = words.iter().take(2).any(|word| names.contains(word));
    if has_password && words.last().is_some_and(|word| word.starts_with("${")) {
        let what = "nothing expands the variable in this line: Redis reads the file as it is";
        return Err(line.problem(what, "fill it in before the start, as `sed` does"));
    }
    Ok(())
}

pub(super) fn missing(file: &Snippet) -> Problem {
    let hint = "give the folder with that file; for a file of the image, mount a copy of it";
    file.problem("the configuration that this command names is not among the files", hint)
}

fn directives(arguments: &[Snippet]) -> Vec<Snippet> {
    let mut lines: Vec<Snippet> = Vec::new();
    for word in arguments {
        let text = word.text.trim();
        if let Some(directive) = text.strip_prefix("--") {
            lines.push(word.with(directive));
        } else if let Some(line) = lines.last_mut() {
            let is_password =
                matches!(line.text.as_str(), "requirepass" | "masterauth" | "primaryauth");
            line.text = if is_password || text.is_empty() {
                format!("{} \"{}\"", line.text, escaped(text))
            } else {
                std::mem::take(&mut line.text) + " " + text
            };
        }
    }
    lines
}

/// A text as it stands between double quotes.
pub(super) fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"")
}

/// Replaces each `include` of a file that a container has.
fn with_includes(
    machine: &mut Machine<'_, '_>,
    mut pending: Vec<Snippet>,
) -> Result<Vec<Snippet>, Problem> {
    let mut lines = Vec::new();
    pending.reverse();
    while let Some(line) = pending.pop() {
        let included = match *line.line().words().as_slice() {
            ["include", path] if machine.image.is_some() => {
                machine.configuration(&line.with(path))?
            }
            _ => None,
        };
        match included {
            Some(included) => pending.extend(included.into_iter().rev()),
            None => lines.push(line),
        }
    }
    Ok(lines)
}
