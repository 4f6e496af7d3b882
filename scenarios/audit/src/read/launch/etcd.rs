//! Turns the flags, the variables and the file of etcd into lines `flag=value`.

use partitura::Problem;
use reports::sort::Sort;

use super::Draft;
use super::images::Image;
use super::machine::Machine;
use super::programs::missing;
use super::script::UNKNOWN;
use super::snippet::{Snippet, joined};
use super::variables::is_variable;
use super::yaml::{self, Node};
use crate::read::format::{Format, is_etcd_flag};
use crate::read::line::shown;

const DEFAULTS: &[(&str, &str)] = &[
    ("name", "default"),
    ("listen-peer-urls", "http://localhost:2380"),
    ("listen-client-urls", "http://localhost:2379"),
    ("initial-advertise-peer-urls", "http://localhost:2380"),
    ("initial-cluster-token", "etcd-cluster"),
];
const BITNAMI_DEFAULTS: &[(&str, &str)] =
    &[("listen-client-urls", "http://0.0.0.0:2379"), ("data-dir", "/bitnami/etcd/data")];

/// The name of a flag with one dash or two, and the value after its `=`.
fn flag(word: &str) -> Option<(&str, Option<&str>)> {
    let flag = word.trim().strip_prefix('-')?.trim_start_matches('-');
    Some(flag.split_once(['=', ' ']).map_or((flag, None), |(name, value)| (name, Some(value))))
}

/// Whether an argument is a flag that only etcd has.
pub(super) fn has_own_flag(arguments: &[Snippet]) -> bool {
    arguments.iter().filter_map(|word| flag(&word.text)).any(|(name, _)| is_etcd_flag(name))
}

pub(super) fn start(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let mut draft = Draft::new(Format::EtcdConf, &program.path, Vec::new());
    for (name, value) in &machine.variables.0 {
        if let Some(name) = name.strip_prefix("ETCD_") {
            let name = name.to_ascii_lowercase().replace('_', "-");
            draft.lines.push(value.with(format!("{name}={}", value.text)));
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
        let variable = format!("ETCD_{}", name.to_ascii_uppercase().replace('-', "_"));
        if machine.variables.get(&variable).is_some() {
            let what = format!("`{}` is set, and its flag too", shown(&variable));
            return Err(word.problem(what, "remove one of them: etcd 3.4 exits if it gets both"));
        }
        let next = words.next_if(|next| value.is_none() && flag(&next.text).is_none());
        let value = value.or(next.map(|next| next.text.as_str())).unwrap_or("true");
        draft.lines.push(word.with(format!("{name}={value}")));
    }
    machine.store.spend_on(&draft.lines)?;
    // With a file, etcd ignores all flags and variables.
    if let Some(file) = draft.setting("config-file").map(|(line, path)| line.with(path)) {
        if machine.image.is_none() {
            return Ok(());
        }
        let source = joined(&machine.read(&file)?.ok_or_else(|| missing(&file))?, "\n");
        draft = of_yaml(&yaml::documents(&source)?.pop().ok_or_else(|| missing(&file))?);
    } else if machine.image == Some(Image::BitnamiEtcd) {
        add_unset(&mut draft, program, BITNAMI_DEFAULTS);
    } else if machine.image.is_some() {
        check_advertised(&draft)?;
    }
    if machine.image.is_some() {
        add_unset(&mut draft, program, DEFAULTS);
    }
    if is_telling(&draft) {
        machine.drafts.push(draft);
    }
    Ok(())
}

/// Adds the defaults to flags and variables that are the whole configuration.
pub(super) fn complete(draft: &mut Draft, at: &Snippet) -> Result<(), Problem> {
    check_advertised(draft)?;
    add_unset(draft, at, DEFAULTS);
    Ok(())
}

fn check_advertised(draft: &Draft) -> Result<(), Problem> {
    if let Some((line, _)) = draft.setting("listen-client-urls")
        && draft.value("advertise-client-urls").is_none()
    {
        let what = "etcd does not start with `listen-client-urls` alone";
        return Err(line.problem(what, "set `advertise-client-urls` too"));
    }
    Ok(())
}

fn add_unset(draft: &mut Draft, at: &Snippet, defaults: &[(&str, &str)]) {
    for (name, value) in defaults {
        if draft.value(name).is_none() {
            draft.lines.push(at.with(format!("{name}={value}")));
        }
    }
}

/// The configuration file of etcd.
pub(super) fn of_yaml(document: &Node) -> Draft {
    let line = |(name, value): (&String, &Node)| {
        // `{{ name }}` is a map in YAML.
        let is_collection = !value.entries.is_empty() || !value.items.is_empty();
        value.at.with(format!("{name}={}", if is_collection { "{{}}" } else { &value.at.text }))
    };
    let mut lines: Vec<Snippet> = document.entries.iter().map(line).collect();
    lines.order_by(|line| line.number);
    Draft::new(Format::EtcdConf, &document.at.path, lines)
}

/// Whether a draft has a setting that only etcd has.
pub(super) fn is_telling(draft: &Draft) -> bool {
    let mut settings = draft.lines.iter().filter_map(|line| line.text.split_once('='));
    settings.any(|(name, _)| is_etcd_flag(name))
}
