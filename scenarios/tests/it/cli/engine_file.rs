//! The engine of "What if?" is written once for each output folder.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::support::folder::Folder;

/// Begins the script that contains the engine.
const ENGINE: &str = "var ENGINE = \"";

/// The files below a folder, in order.
fn files(folder: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut all: Vec<_> =
        paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect();
    all.sort();
    all
}

/// The files of an output folder that contain or load the engine.
#[derive(Debug, Default)]
struct Engines {
    copies: Vec<String>,
    /// The number of pages that load it.
    links: usize,
}

/// Runs a command that writes to `out`, and checks that each link leads to an engine.
fn engines(words: &str) -> Engines {
    let folder = Folder::new("engine");
    let mut scenario: Value =
        serde_json::from_str(scenarios::catalog::find("raft-elect").unwrap().text).unwrap();
    scenario["systems"][0]["name"] = json!("one");
    let mut second = scenario["systems"][0].clone();
    second["name"] = json!("two");
    scenario["systems"].as_array_mut().unwrap().push(second);
    let output = folder.file("two.json", &scenario.to_string()).run(words);
    assert!(output.status.success(), "{words}: {}", String::from_utf8_lossy(&output.stderr));
    let out = folder.0.join("out");
    let mut engines = Engines::default();
    for path in files(&out) {
        let text = std::fs::read_to_string(&path).unwrap();
        if text.contains(ENGINE) {
            engines.copies.push(path.strip_prefix(&out).unwrap().display().to_string());
        }
        if let Some((_, rest)) = text.split_once("<script id=\"engine\" data-src=\"") {
            let url = rest.split('"').next().unwrap();
            let script = std::fs::read_to_string(path.with_file_name(url)).unwrap();
            assert!(script.starts_with(ENGINE), "{}", path.display());
            engines.links += 1;
        }
    }
    engines
}

#[test]
fn pages_of_one_folder_share_one_engine() {
    for words in [
        "two.json --out out",
        "sweep raft-pause-and-lease --seeds 1 --out out",
        "gallery out txn2-deadlock",
    ] {
        let Engines { copies, links } = engines(words);
        assert_eq!(copies, ["engine.js"], "{words}");
        assert_eq!(links, 2, "{words}");
    }
}

#[test]
fn page_of_one_system_contains_the_engine() {
    let Engines { copies, links } = engines("two.json --system two --out out");
    assert_eq!(copies, ["two/report.html"]);
    assert_eq!(links, 0);
}

#[test]
fn exported_page_contains_the_engine() {
    let output = Folder::new("engine").run("raft-elect --out out --export html=-");
    let page = String::from_utf8(output.stdout).unwrap();
    assert!(page.contains(ENGINE) && !reports::player::links_engine(&page));
}
