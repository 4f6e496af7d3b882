//! The examples of the manual work, and its generated pages are up to date.

use std::path::Path;

use scenarios::registry::shipped;
use scenarios::{cli, prepare, run};
use sim_engine::Recording;

/// Reads a file of the workspace, which is not part of this package.
fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path))
        .unwrap_or_else(|error| panic!("{path}: {error}"))
}

#[test]
fn the_scenarios_in_the_pages_meet_their_expectations() {
    for (page, seeds) in [("docs/writing-scenarios.md", 20), ("docs/expectations.md", 2)] {
        let text = read(page);
        let start = text.find("```json\n").unwrap() + 8;
        let end = start + text[start..].find("```").unwrap();
        let scenario =
            shipped().parse(page, &text[start..end]).unwrap_or_else(|problem| panic!("{problem}"));
        let prepared = prepare(&scenario, scenario.systems()[0], None)
            .unwrap_or_else(|problem| panic!("{problem}"));
        for seed in 0..seeds {
            assert_eq!(run(&prepared, seed, Recording::Nothing).unmet(), [""; 0], "{page} {seed}");
        }
    }
}

#[test]
fn the_guide_quotes_the_example() {
    let guide = read("protocols/GUIDE.md") + &read("docs/modeling.md");
    let example = include_str!("../../../examples/store/protocol.rs");
    let program = include_str!("../../../examples/store/main.rs");
    let replicated = include_str!("../../../examples/store/replicated.rs");
    let gossip = read("scenarios/harness/tests/gossip.rs");
    let chain = read("scenarios/harness/tests/chain.rs");
    for test in [&gossip, &chain] {
        assert!(guide.contains(test.as_str()) && test.lines().count() <= 60);
    }
    let quotes = guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next());
    for quote in quotes {
        let files = [example, program, replicated, &gossip, &chain];
        let is_quoted = files.iter().any(|file| file.contains(quote));
        assert!(is_quoted, "not in an example:\n{quote}");
    }
    let lines =
        example.lines().count() + include_str!("../../../examples/store.json").lines().count();
    assert!(lines <= 150, "{lines} lines");
}

#[test]
fn the_page_on_async_code_quotes_its_first_test() {
    let test = read("scenarios/tokio/tests/first.rs");
    assert!(read("docs/async.md").contains(&test) && test.lines().count() < 50);
}

/// `REWRITE=1` writes the pages.
#[test]
#[expect(clippy::disallowed_methods, reason = "the variable selects between writing and checking")]
fn generated_pages_are_up_to_date() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let lists = cli::pages().map(|(name, text)| (name.to_owned(), text));
    let reference =
        cli::reference_pages().into_iter().map(|(name, text)| (format!("reference/{name}"), text));
    for (name, text) in reference.chain(lists) {
        let file = folder.join(&name);
        if std::env::var("REWRITE").is_ok() {
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(&file, &text).unwrap();
        }
        let kept = std::fs::read_to_string(&file).unwrap_or_default();
        assert!(kept == text, "docs/{name} is outdated; run `.ci/generate`");
    }
}

/// `REWRITE=1` renews them.
#[test]
#[expect(clippy::disallowed_methods, reason = "the variable selects between writing and checking")]
fn generated_digests_of_the_findings_are_current() {
    let folder = crate::support::folder::Folder::new("findings");
    let findings = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/findings");
    for entry in std::fs::read_dir(findings).unwrap() {
        let file = entry.unwrap().path();
        let text = std::fs::read_to_string(&file).unwrap();
        let failure: serde_json::Value = text.parse().unwrap_or_default();
        let Some(kept) = failure["digest"].as_str() else { continue };

        let (_, out, _) =
            folder.file("f.json", &text).texts("replay f.json --no-files --format json");
        let outcomes: serde_json::Value = out.parse().unwrap();
        let current = outcomes[0]["digest"].as_str().unwrap();
        if std::env::var("REWRITE").is_err() {
            assert_eq!(kept, current, "{} is outdated; run `.ci/generate`", file.display());
        } else if kept != current {
            std::fs::write(&file, text.replace(kept, current)).unwrap();
        }
    }
}
