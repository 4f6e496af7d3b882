//! Conventions of the source code that the compiler does not check: first lines, dependencies
//! and the sizes of hashed types.
#![expect(clippy::unwrap_used, reason = "the test fails if a source file cannot be read")]

use std::fs;
use std::path::{Path, PathBuf};

/// The folders of the crates. Files of `history-checkers` are also found in `sim-engine`.
const CRATES: [&str; 4] = ["sim-engine", "protocols", "reports", "scenarios"];

/// A source file: its path from the root, with `/` as separator, and its text.
pub(super) struct File {
    pub(super) path: String,
    pub(super) text: String,
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

/// Returns all files of the four crates with this ending.
pub(super) fn files(ending: &str) -> Vec<File> {
    let mut found = Vec::new();
    for name in CRATES {
        walk(&root().join(name), ending, &mut found);
    }
    assert!(!found.is_empty(), "no {ending} files");
    found
}

fn walk(folder: &Path, ending: &str, found: &mut Vec<File>) {
    let mut paths: Vec<_> =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if path.is_dir() {
            if name != "target" && name != "node_modules" && !name.starts_with('.') {
                walk(&path, ending, found);
            }
        } else if name.ends_with(ending) {
            let inside = path.strip_prefix(root()).unwrap();
            let parts: Vec<_> =
                inside.iter().map(|part| part.to_string_lossy().into_owned()).collect();
            found.push(File { path: parts.join("/"), text: fs::read_to_string(&path).unwrap() });
        }
    }
}

/// Fails with a list of all breaches.
pub(super) fn assert_none(breaches: &[String], rule: &str) {
    assert!(breaches.is_empty(), "{rule}:\n  {}", breaches.join("\n  "));
}

/// Returns the lines of a file without comments and unit tests.
pub(super) fn code(file: &File) -> impl Iterator<Item = (usize, &str)> {
    let begins_tests = |at: &usize| {
        let mut rest = file.text[*at..].lines().skip_while(|line| line.starts_with("#["));
        rest.next().is_some_and(|line| line.contains("mod ") && line.ends_with('{'))
    };
    let tests = file.text.match_indices("#[cfg(test)]\n").map(|(at, _)| at).find(begins_tests);
    let product = &file.text[..tests.unwrap_or(file.text.len())];
    (1..).zip(product.lines()).filter(|(_, line)| !line.trim_start().starts_with("//"))
}

#[test]
fn rust_files_begin_with_a_module_comment() {
    let missing = files(".rs").into_iter().filter(|file| !file.text.starts_with("//! "));
    let missing: Vec<_> = missing.map(|file| file.path).collect();
    assert_none(&missing, "begin with a `//!` comment that describes the file");
}

/// Returns the names of all protocols, which are the folders of the crate.
pub(super) fn protocol_names() -> Vec<String> {
    let entries = fs::read_dir(root().join("protocols/src")).unwrap().map(|entry| entry.unwrap());
    let folders = entries.filter(|entry| entry.path().is_dir());
    folders.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}

#[test]
fn manifests_follow_the_dependencies_of_the_crates() {
    let allowed = [
        ("sim-engine", &[][..]),
        ("protocols", &["sim-engine"]),
        ("reports", &["sim-engine"]),
        ("scenarios", &["sim-engine", "protocols", "reports"]),
    ];
    for (name, may) in allowed {
        let manifest = fs::read_to_string(root().join(name).join("Cargo.toml")).unwrap();
        for other in CRATES.iter().filter(|other| **other != name && !may.contains(other)) {
            let named = manifest.lines().any(|line| {
                line.strip_prefix(other).is_some_and(|rest| rest.starts_with([' ', '.', '=']))
            });
            assert!(!named, "{name} must not depend on {other}");
        }
    }
}

#[test]
fn history_checkers_need_no_simulator() {
    let manifest = root().join("sim-engine/history-checkers/Cargo.toml");
    let manifest = fs::read_to_string(manifest).unwrap();
    let dependencies = manifest.split("[dev-dependencies]").next().unwrap();
    for name in CRATES {
        assert!(!dependencies.contains(&format!("{name}.")), "history-checkers uses {name}");
    }
    let engine = fs::read_to_string(root().join("sim-engine/Cargo.toml")).unwrap();
    assert!(!engine.contains("history-checkers"), "the engine needs no checkers");
}

#[test]
fn harness_compiles_no_shipped_protocol() {
    for package in ["scenarios/harness", "protocols/kit"] {
        let manifest = fs::read_to_string(root().join(package).join("Cargo.toml")).unwrap();
        let dependencies = manifest.split("[dev-dependencies]").next().unwrap();
        for name in ["protocols", "scenarios"] {
            assert!(!dependencies.contains(&format!("\n{name}.")), "{package} uses {name}");
        }
    }
}

#[test]
fn lock_file_has_no_crates_for_variable_fonts() {
    let lock = fs::read_to_string(root().join("Cargo.lock")).unwrap();
    let hint = "they slow the first build; run `cargo update subsetter --precise 0.2.2`";
    assert!(!lock.contains("name = \"write-fonts\""), "{hint}");
}

#[test]
fn engine_and_reports_are_independent_of_protocols() {
    let mut breaches = Vec::new();
    let names = protocol_names();
    for file in files(".rs") {
        if !(file.path.starts_with("sim-engine/src/") || file.path.starts_with("reports/src/")) {
            continue;
        }
        for (number, line) in code(&file) {
            let lower = line.to_lowercase();
            let words: Vec<_> =
                lower.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').collect();
            if let Some(name) = names.iter().find(|name| words.contains(&name.as_str())) {
                breaches.push(format!("{}:{number} names `{name}`", file.path));
            }
        }
    }
    assert_none(&breaches, "engine and reports must not name a protocol");
}

#[test]
fn hashed_types_contain_no_usize() {
    let hashed = ["message", "durable", "fact", "facts", "log"];
    let folders = ["protocols/src/", "protocols/kit/src/"];
    let is_of_protocols = |file: &&File| folders.iter().any(|folder| file.path.starts_with(folder));
    let mut breaches = Vec::new();
    for file in files(".rs").iter().filter(is_of_protocols) {
        let stem = file.path.rsplit('/').next().unwrap_or_default().trim_end_matches(".rs");
        if !hashed.contains(&stem) {
            continue;
        }
        for (number, line) in fields_with_usize(file) {
            breaches.push(format!("{}:{number} {}", file.path, line.trim()));
        }
    }
    assert_none(&breaches, "no `usize` in messages, durable states, facts and logs");
}

/// Returns the lines of `struct` and `enum` items that contain `usize`.
fn fields_with_usize(file: &File) -> Vec<(usize, &str)> {
    let mut inside = false;
    let mut found = Vec::new();
    for (number, line) in code(file) {
        let item = line.trim_start_matches("pub ").trim_start_matches("pub(super) ");
        if item.starts_with("struct ") || item.starts_with("enum ") {
            inside = true;
        }
        if inside && line.split(|c: char| !c.is_ascii_alphanumeric()).any(|word| word == "usize") {
            found.push((number, line));
        }
        if inside && (line == "}" || line.ends_with(';')) {
            inside = false;
        }
    }
    found
}

#[test]
fn scripts_begin_with_a_comment() {
    let scripts = files(".txt").into_iter().filter(|file| file.path.contains("/testdata/"));
    let missing = scripts.filter(|file| !file.text.starts_with("# "));
    let missing: Vec<_> = missing.map(|file| file.path).collect();
    assert_none(&missing, "begin with a `#` comment that describes the script");
}

#[test]
fn checks_detect_breaches() {
    let file = |text: &str| File { path: "x.rs".into(), text: text.into() };
    let hashed = file("//! X.\npub struct Log {\n    places: Vec<usize>,\n}\nfn f(n: usize) {}\n");
    assert_eq!(fields_with_usize(&hashed), [(3, "    places: Vec<usize>,")]);
    let tuple = file("struct Place(usize);\nfn f(n: usize) {}\n");
    assert_eq!(fields_with_usize(&tuple).len(), 1);
    let tested = file("use a::b;\n// use c::d;\n#[cfg(test)]\nmod tests {\n    use e::f;\n}\n");
    assert_eq!(code(&tested).collect::<Vec<_>>(), [(1, "use a::b;"), (2, "")][..1]);
}
