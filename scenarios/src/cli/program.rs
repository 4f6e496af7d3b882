//! Determines how the program was called, for the commands that it prints.

use std::ffi::OsString;
use std::path::Path;

use reports::program::{NAME, PROGRAM, first_word};

use super::command::quoted;

/// Records how the program was called. Returns its name.
pub(super) fn set_called(program: Option<OsString>) -> &'static str {
    let program = program.and_then(|program| program.into_string().ok());
    let program = program.filter(|program| !program.is_empty());
    let program = program.unwrap_or_else(|| NAME.to_owned());
    let called = if is_run_by_cargo(&program) {
        cargo_run(&program)
    } else if cfg!(windows) {
        on_windows(&program)
    } else {
        quoted(&program)
    };
    PROGRAM.set(called)
}

/// The first word of a command on Windows, where a shell may call a program by its whole path.
fn on_windows(program: &str) -> String {
    if is_on_path() {
        return NAME.to_owned();
    }
    let folder = std::env::current_dir().unwrap_or_default();
    let path = match Path::new(program).strip_prefix(folder) {
        Ok(relative) => Path::new(".").join(relative).display().to_string(),
        Err(_) => program.to_owned(),
    };
    first_word(&path)
}

/// True if the plain name finds this very program.
fn is_on_path() -> bool {
    let file = format!("{NAME}{}", std::env::consts::EXE_SUFFIX);
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&folders).find_map(|it| it.join(&file).canonicalize().ok());
    found.is_some() && found == std::env::current_exe().and_then(std::fs::canonicalize).ok()
}

/// Drops a comment at the end of a pasted command: `cmd` and zsh pass it on as arguments.
pub(super) fn without_comment(mut arguments: Vec<OsString>) -> Vec<OsString> {
    // A password, or the argument of another program, can be any text.
    let takes_any_text = arguments.get(1).is_some_and(|name| name == "audit" || name == "node");
    let is_comment = |words: &[OsString]| {
        let is_value = takes_any_text && words[0].as_encoded_bytes().starts_with(b"-");
        words[1] == "#" && !is_value && !words[2].as_encoded_bytes().starts_with(b"-")
    };
    let own = arguments.split(|word| word == "--").next().unwrap_or_default();
    if let Some(last) = own.windows(3).position(is_comment) {
        arguments.truncate(last + 1);
    }
    arguments
}

/// Fills that name into a help text or a label, in which `partitura` always begins a command.
/// The template must not contain a text of the user.
pub(super) fn fill_name(template: &str) -> String {
    template.replace(&format!("{NAME} "), &format!("{PROGRAM} "))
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
    match program.file_stem() {
        Some(name) if is_example => format!(" --example {}", quoted(&name.to_string_lossy())),
        Some(_) | None => String::new(),
    }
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
    fn a_pasted_comment_is_no_argument() {
        let count =
            |line: &str| without_comment(line.split(' ').map(OsString::from).collect()).len();
        assert_eq!(count("partitura raft --rows # exits 1"), 3);
        assert_eq!(count("partitura audit --password # address"), 5);
        assert_eq!(count("partitura node -- a # b"), 6);
    }

    #[test]
    fn cargo_run_keeps_the_profile() {
        assert_eq!(cargo_run("target/debug/partitura"), "cargo run --");
        assert_eq!(cargo_run("/t/release/partitura"), "cargo run --release --");
        assert_eq!(cargo_run("target/quick/partitura"), "cargo run --profile quick --");
        assert_eq!(cargo_run("target/debug/examples/store"), "cargo run --example store --");
    }
}
