//! The README and the generated pages in `docs/` are correct.

use std::path::Path;
use std::sync::LazyLock;

use scenarios::{Scenario, cli, prepare, run};
use sim_engine::Recording;

static README: LazyLock<String> = LazyLock::new(|| read("README.md"));

/// Reads a file of the workspace, which is not part of this package.
fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path))
        .unwrap_or_else(|error| panic!("{path}: {error}"))
}

#[test]
fn the_scenarios_in_the_pages_meet_their_expectations() {
    for (page, seeds) in [("README.md", 20), ("docs/expectations.md", 2)] {
        let text = read(page);
        let start = text.find("```json\n").unwrap() + 8;
        let end = start + text[start..].find("```").unwrap();
        let scenario =
            Scenario::parse(page, &text[start..end]).unwrap_or_else(|problem| panic!("{problem}"));
        let prepared = prepare(&scenario, scenario.systems()[0], None)
            .unwrap_or_else(|problem| panic!("{problem}"));
        for seed in 0..seeds {
            assert_eq!(run(&prepared, seed, Recording::Nothing).unmet, [""; 0], "{page} {seed}");
        }
    }
}

#[test]
fn scenarios_in_the_readme_exist_and_represent_every_family() {
    let rows = README.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    let named: Vec<&str> = rows.collect();
    for name in &named {
        assert!(scenarios::catalog::find(name).is_some(), "unknown scenario `{name}`");
    }
    for family in scenarios::catalog::ALL.iter().map(|entry| entry.family) {
        let is_named = |name: &&str| scenarios::catalog::find(name).unwrap().family == family;
        assert!(named.iter().any(is_named), "no scenario of the family {family}");
    }
}

#[test]
fn the_readme_is_short_and_its_links_exist() {
    assert!(README.lines().count() < 250);
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let links = README.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    for link in links.filter(|link| !link.starts_with("http")) {
        match link.strip_prefix('#') {
            Some(heading) => {
                let is_meant = |line: &str| {
                    line.starts_with("## ") && line[3..].to_lowercase().replace(' ', "-") == heading
                };
                assert!(README.lines().any(is_meant), "{link}");
            }
            None => assert!(root.join(link).exists(), "{link}"),
        }
    }
}

#[test]
fn the_guide_quotes_the_example() {
    let guide = read("protocols/GUIDE.md");
    let example = include_str!("../../examples/store/protocol.rs");
    let program = include_str!("../../examples/store/main.rs");
    let quotes = guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next());
    for quote in quotes {
        assert!(example.contains(quote) || program.contains(quote), "not in the example:\n{quote}");
    }
    let lines = example.lines().count() + include_str!("../../examples/store.json").lines().count();
    assert!(lines <= 150, "{lines} lines");
}

/// `REWRITE=1` writes the pages.
#[test]
#[expect(clippy::disallowed_methods, reason = "the variable selects between writing and checking")]
fn generated_pages_are_up_to_date() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    for (name, text) in cli::pages() {
        let file = folder.join(name);
        if std::env::var("REWRITE").is_ok() {
            std::fs::create_dir_all(&folder).unwrap();
            std::fs::write(&file, &text).unwrap();
        }
        let kept = std::fs::read_to_string(&file).unwrap_or_default();
        assert!(
            kept == text,
            "docs/{name} is outdated; run `REWRITE=1 cargo test -p scenarios readme`"
        );
    }
}
