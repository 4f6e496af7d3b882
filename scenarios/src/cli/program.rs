//! The name that printed commands begin with, so that they work when copied.
//!
//! Files always contain `partitura`: their bytes do not depend on how the program was called.

use std::ffi::OsString;
use std::path::Path;
use std::sync::{Mutex, OnceLock, PoisonError};

use super::command::quoted;

/// The program in commands, before they are printed.
const NAME: &str = "partitura";

static CALLED: OnceLock<String> = OnceLock::new();

/// The words that follow the name of the program in the user's own texts.
static OF_USER: Mutex<Vec<Vec<String>>> = Mutex::new(Vec::new());

/// Records a text of the user, such as a title, so that it is printed as it was given.
pub(super) fn keep_as_written(text: &str) {
    let sequels = text.match_indices(NAME).map(|(at, _)| first_words(&text[at + NAME.len()..]));
    let sequels = sequels.filter(|words| !words.is_empty());
    OF_USER.lock().unwrap_or_else(PoisonError::into_inner).extend(sequels);
}

/// Up to three words after a space, without their punctuation.
fn first_words(text: &str) -> Vec<String> {
    if !text.starts_with(char::is_whitespace) {
        return Vec::new();
    }
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.take(3).map(str::to_owned).collect()
}

fn is_of_user(after: &str) -> bool {
    let words = first_words(after);
    let of_user = OF_USER.lock().unwrap_or_else(PoisonError::into_inner);
    of_user.iter().any(|own| words.starts_with(own))
}

/// Records how the program was called. Returns its name.
pub(super) fn set_called(program: Option<OsString>) -> &'static str {
    CALLED.get_or_init(|| {
        let program = program.and_then(|program| program.into_string().ok());
        let program = program.filter(|program| !program.is_empty());
        let program = program.unwrap_or_else(|| NAME.to_owned());
        if is_run_by_cargo(&program) { cargo_run(&program) } else { quoted(&program) }
    })
}

/// Replaces `partitura` in the commands of a text by the name that the program was called by.
pub(super) fn localize(text: &str) -> String {
    CALLED.get().map_or_else(|| text.to_owned(), |called| replace(text, called))
}

fn replace(text: &str, called: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(NAME) {
        let before = &rest[..at];
        let after = &rest[at + NAME.len()..];
        let is_command = after.starts_with(char::is_whitespace)
            && can_precede_command(before)
            && !is_of_user(after);
        out.push_str(before);
        out.push_str(if is_command { called } else { NAME });
        rest = after;
    }
    out.push_str(rest);
    out
}

/// A command is a line, a column or a quotation, or follows a label. It is no part of a sentence.
fn can_precede_command(before: &str) -> bool {
    let plain = anstream::adapter::strip_str(before).to_string();
    plain.is_empty() || ["\n", "  ", "`", ": ", "："].iter().any(|end| plain.ends_with(end))
}

/// In the workspace, `cargo run` calls the program by a relative path. The variable is also set in
/// tests, which use the absolute path.
fn is_run_by_cargo(program: &str) -> bool {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let is_cargo = std::env::var_os("CARGO_MANIFEST_DIR").is_some_and(|folder| folder == *package);
    let workspace = package.parent().unwrap_or(package);
    is_cargo
        && Path::new(program).is_relative()
        && program.contains(std::path::is_separator)
        && std::env::current_dir().is_ok_and(|folder| folder.starts_with(workspace))
}

fn cargo_run(program: &str) -> String {
    let program = Path::new(program);
    let example = example_option(program);
    let folder = program.ancestors().nth(if example.is_empty() { 1 } else { 2 });
    let profile = match folder.and_then(Path::file_name).and_then(|name| name.to_str()) {
        Some("debug") | None => String::new(),
        Some("release") => " --release".to_owned(),
        Some(other) => format!(" --profile {}", quoted(other)),
    };
    format!("cargo run{profile}{example} --")
}

/// The option of Cargo that selects the program if it is an example; otherwise empty.
fn example_option(program: &Path) -> String {
    let is_example = program.parent().is_some_and(|folder| folder.ends_with("examples"));
    let name = program.file_stem().filter(|_| is_example);
    name.map(|name| format!(" --example {}", quoted(&name.to_string_lossy()))).unwrap_or_default()
}

/// The command that builds this program with optimization, and runs it with the same arguments.
pub(super) fn optimized_command() -> String {
    let mut words = std::env::args_os();
    let example = example_option(Path::new(&words.next().unwrap_or_default()));
    let arguments: Vec<String> = words.map(|word| quoted(&word.to_string_lossy())).collect();
    let manifest = manifest_option().unwrap_or_default();
    format!("cargo run --release{manifest}{example} -- {}", arguments.join(" "))
}

/// The option of Cargo that finds the source of this program, if the current folder is outside it.
fn manifest_option() -> Option<String> {
    let program = std::env::current_exe().ok()?;
    let project = program.ancestors().find(|folder| folder.join("Cargo.toml").is_file())?;
    let is_outside = !std::env::current_dir().ok()?.starts_with(project);
    let manifest = project.join("Cargo.toml");
    is_outside.then(|| format!(" --manifest-path {}", quoted(&manifest.to_string_lossy())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_are_replaced() {
        let text =
            "hint: `partitura list`, not partitura-out/a or my-partitura b\npartitura x.json";
        assert_eq!(
            replace(text, "cargo run --"),
            "hint: `cargo run -- list`, not partitura-out/a or my-partitura b\ncargo run -- x.json"
        );
        for title in ["What partitura shows", "A: partitura why", "partitura 2.0 finds it"] {
            keep_as_written(title);
            assert_eq!(replace(title, "./p"), title);
        }
        assert_eq!(replace("a build of `partitura`", "./p"), "a build of `partitura`");
    }

    #[test]
    fn cargo_run_keeps_the_profile() {
        assert_eq!(cargo_run("target/debug/partitura"), "cargo run --");
        assert_eq!(cargo_run("/t/release/partitura"), "cargo run --release --");
        assert_eq!(cargo_run("target/quick/partitura"), "cargo run --profile quick --");
        assert_eq!(cargo_run("target/debug/examples/store"), "cargo run --example store --");
    }
}
