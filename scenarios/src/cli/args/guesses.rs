//! What people type first: an option that does not exist, stands too early, or means another thing.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use partitura::internal::document::Problem;
use reports::program::{PROGRAM, quoted};

use super::has_option;
use crate::cli::input;

/// Flags that do not exist, each with an example of the change that is meant.
const FLAGS: [(&str, &str); 6] = [
    ("--nodes", "nodes=7"),
    ("--chaos", "chaos.kinds=crash,partition"),
    ("--faults", "chaos.kinds=crash,partition"),
    ("--delay", "network.delay=50ms"),
    ("--loss", "network.loss=1%"),
    ("--duration", "duration=30s"),
];

const PICTURE_ENDINGS: [&str; 4] = ["svg", "png", "pdf", "html"];

/// A better message for a flag that stands for another one. `command` is the one that was called.
pub(in crate::cli) fn explain_flag(
    command: &clap::Command,
    error: &clap::Error,
) -> Option<clap::Error> {
    if error.kind() != ErrorKind::UnknownArgument {
        return None;
    }
    let ContextValue::String(typed) = error.get(ContextKind::InvalidArg)? else { return None };

    let hint = hint_for_flag(command, typed)?;
    let text = format!("unexpected argument `{typed}`\nhint: {hint}\n");
    Some(clap::Error::raw(ErrorKind::UnknownArgument, text))
}

/// Says what to write instead of an unknown flag.
fn hint_for_flag(command: &clap::Command, typed: &str) -> Option<String> {
    let name = typed.strip_prefix("--")?;
    if PICTURE_ENDINGS.contains(&name) && has_option(command, "export") {
        return Some(format!("write `--export {name}`, or `--export FILE.{name}`"));
    }
    if name == "protocol" && has_option(command, "family") {
        return Some("write `--family NAME`".to_owned());
    }
    if name == "protocol" && has_option(command, "system") {
        return Some(format!("name the protocol in place of a scenario, as in `{PROGRAM} zab`"));
    }
    if !has_option(command, "set") {
        return None;
    }

    let (_, change) = FLAGS.into_iter().find(|(flag, _)| *flag == typed)?;
    Some(format!("change the scenario, for example with `--set {change}`"))
}

/// Turns `--lang zh list` into `list --lang zh`. The parser would take `list` for a scenario.
pub(in crate::cli) fn move_command_first(arguments: &mut [OsString]) {
    let position = match arguments.get(1).and_then(|word| word.to_str()) {
        Some("--lang") => 3,
        Some(word) if word.starts_with("--lang=") => 2,
        Some(_) | None => return,
    };
    let Some(word) = arguments.get(position).and_then(|word| word.to_str()) else { return };

    if crate::cli::commands().iter().any(|name| name == word) {
        arguments[1..=position].rotate_right(1);
    }
}

/// Warns of an output directory that is named like a picture, such as `--out a.png`.
pub(in crate::cli) fn check_out(command: &clap::Command, matches: &clap::ArgMatches) {
    if let Some((name, own_matches)) = matches.subcommand()
        && let Some(subcommand) = command.find_subcommand(name)
    {
        return check_out(subcommand, own_matches);
    }
    if !command.get_arguments().any(is_output_directory) {
        return;
    }
    let Some(out) = matches.get_one::<PathBuf>("out") else { return };

    let ending = out.extension().unwrap_or_default();
    if !PICTURE_ENDINGS.iter().any(|known| ending.eq_ignore_ascii_case(known)) {
        return;
    }

    let file = quoted(&out.display().to_string());
    let hint = if has_option(command, "export") {
        format!("for a picture, remove that directory and write `--export {file}`")
    } else {
        "`run` and `replay` write a picture with `--export FILE`".to_owned()
    };
    input::warn(&Problem::new(format!("`--out {file}` names a directory")).hint(hint));
}

/// Returns `true` for `--out DIR`. Some commands have `--out FILE` instead.
fn is_output_directory(option: &clap::Arg) -> bool {
    let values = option.get_value_names().unwrap_or_default();
    option.get_long() == Some("out") && values.iter().any(|value| value.as_str() == "DIR")
}

/// The hint for a word that other tools have as a command.
pub(in crate::cli) fn command_for(word: &str) -> String {
    match word {
        "validate" | "check" | "lint" => format!("`{PROGRAM} show FILE` checks a file"),
        "fuzz" | "chaos" => format!("`{PROGRAM} sweep` runs a scenario with many seeds"),
        "search" | "find" => format!("`{PROGRAM} list WORD` finds scenarios"),
        _ => format!("`{PROGRAM} --help` lists the commands"),
    }
}
