//! Turns the arguments and the variables of Redis and etcd into lines of a configuration.

use partitura::Problem;

use super::machine::{COPY_OUT, Machine};
use super::script::UNKNOWN;
use super::snippet::{Snippet, joined};
use super::variables::is_variable;
use super::yaml::{self, Node};
use super::{Draft, images};
use crate::read::format::{self, Format, REDIS_PROGRAMS, is_etcd_flag};
use crate::read::line::is_among;
use crate::read::paths::file_name;

/// Reads the configuration of a server. Returns whether the program is one.
pub(super) fn start(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<bool, Problem> {
    let name = file_name(&program.text);
    let has_etcd_flags =
        arguments.iter().filter_map(|word| flag(&word.text)).any(|(flag, _)| is_etcd_flag(flag));
    let is_redis = is_among(name, REDIS_PROGRAMS);
    let is_zookeeper = is_among(name, "zkServer.sh") && machine.image.is_some();
    let is_etcd = name == "etcd" || (has_etcd_flags && !is_among(name, "etcdctl etcdutl"));
    if !is_redis && !is_zookeeper && !is_etcd {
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
        images::zookeeper(machine, program)?;
    } else if name == "etcd" {
        etcd(machine, program, arguments)?;
    } else {
        let (own, passed) = arguments.split_at(wrapped_start(arguments));
        machine.variables.assign(own);
        etcd(machine, program, passed)?;
    }
    Ok(true)
}

/// Where the arguments of etcd begin among those of a wrapper such as `docker run`.
fn wrapped_start(words: &[Snippet]) -> usize {
    let is_program = |pair: &[Snippet]| {
        let is_value = pair[0].text.starts_with('-') && !pair[0].text.contains('=');
        !is_value && file_name(&pair[1].text).split(':').next() == Some("etcd")
    };
    words.windows(2).rposition(is_program).map_or(0, |index| index + 2)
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
    let draft = Draft { format: Format::Conf, path, host: None, lines };
    if is_sentinel && !draft.has("sentinel") {
        return Err(program.problem("no file names the master of this Sentinel", COPY_OUT));
    }
    machine.drafts.push(draft);
    Ok(())
}

/// Redis would take the name of a variable for the password.
fn check_literal(line: &Snippet) -> Result<(), Problem> {
    let words = line.line().words();
    let names = "requirepass masterauth primaryauth auth-pass sentinel-pass";
    let has_password = words.iter().take(2).any(|word| is_among(word, names));
    if has_password && words.last().is_some_and(|word| word.starts_with("${")) {
        let what = "nothing expands the variable in this line: Redis reads the file as it is";
        return Err(line.problem(what, "fill it in before the start, as `envsubst` does"));
    }
    Ok(())
}

fn missing(file: &Snippet) -> Problem {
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
            let is_password = is_among(&line.text, "requirepass masterauth primaryauth");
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

/// The name of a flag with one dash or two, and the value after its `=`.
fn flag(word: &str) -> Option<(&str, Option<&str>)> {
    let flag = word.trim().strip_prefix('-')?.trim_start_matches('-');
    Some(flag.split_once(['=', ' ']).map_or((flag, None), |(name, value)| (name, Some(value))))
}

pub(super) fn etcd(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let mut lines = Vec::new();
    for (name, value) in &machine.variables.0 {
        if let Some(name) = name.strip_prefix("ETCD_") {
            let name = name.to_ascii_lowercase().replace('_', "-");
            lines.push(value.with(format!("{name}={}", value.text)));
        }
    }
    let mut words = arguments.iter().filter(|word| !word.text.trim().is_empty()).peekable();
    while let Some(word) = words.next() {
        let Some((name, value)) = flag(&word.text) else {
            // Units have a variable for further flags, which is mostly unset.
            if is_variable(&word.text) && word.text != UNKNOWN {
                continue;
            }
            return Err(word.line().invalid("each argument of etcd must be a flag or its value"));
        };
        let next = words.next_if(|next| value.is_none() && flag(&next.text).is_none());
        let value = value.or(next.map(|next| next.text.as_str())).unwrap_or("true");
        lines.push(word.with(format!("{name}={value}")));
    }
    machine.store.spend_on(&lines)?;
    // With a file, etcd ignores all flags and variables.
    let file = lines
        .iter()
        .rev()
        .find_map(|line| Some(line.with(line.text.strip_prefix("config-file=")?)));
    let draft = match file.filter(|file| !file.text.is_empty()) {
        Some(_) if machine.image.is_none() => return Ok(()),
        Some(file) => {
            let source = joined(&machine.read(&file)?.ok_or_else(|| missing(&file))?, "\n");
            of_yaml(&yaml::documents(&source)?.pop().ok_or_else(|| missing(&file))?)
        }
        None => Draft { format: Format::EtcdConf, path: program.path.clone(), host: None, lines },
    };
    if draft.lines.is_empty() && machine.image.is_some() {
        machine.drafts.push(Draft { lines: vec![program.with("name=default")], ..draft });
    } else if machine.image.is_some() || is_telling(&draft) {
        machine.drafts.push(draft);
    }
    Ok(())
}

/// The configuration file of etcd.
pub(super) fn of_yaml(document: &Node) -> Draft {
    let line = |(name, value): (&String, &Node)| {
        // `{{ name }}` is a map in YAML.
        let is_collection = !value.entries.is_empty() || !value.items.is_empty();
        value.at.with(format!("{name}={}", if is_collection { "{{}}" } else { &value.at.text }))
    };
    let mut lines: Vec<Snippet> = document.entries.iter().map(line).collect();
    lines.sort_by_key(|line| line.number);
    Draft { format: Format::EtcdConf, path: document.at.path.clone(), host: None, lines }
}

/// Whether a draft has a setting that only etcd has.
pub(super) fn is_telling(draft: &Draft) -> bool {
    let mut settings = draft.lines.iter().filter_map(|line| line.text.split_once('='));
    settings.any(|(name, _)| is_etcd_flag(name))
}
