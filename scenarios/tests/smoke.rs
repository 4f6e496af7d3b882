//! The tests of the program that are fast without optimization: each command once, and the first
//! scenario of each family. `it/` has all others.

#[path = "it/support/folder.rs"]
#[expect(dead_code, reason = "the other tests use the rest")]
mod folder;

use std::collections::BTreeSet;
use std::path::Path;

use folder::Folder;
use scenarios::catalog;
use scenarios::registry::shipped;

/// A run that violates `current-term-commit`.
const FAILING: &str = "raft-figure8-indirect-commit --mutant commit-old-term";

/// A command, its exit code, and a part of what it prints. Some read what others have written.
const COMMANDS: &[(&str, i32, &str)] = &[
    ("run split-brain", 0, "figure.svg"),
    ("list deadlock", 0, "txn2-deadlock"),
    ("show raft-elect", 0, "Raft election"),
    ("explain quorum", 0, "(term)"),
    ("lab sentinel", 0, "laboratory.html"),
    ("gallery site txn2-deadlock raft-elect", 0, "index.html"),
    ("new raft", 0, "my-raft.json"),
    ("schema", 0, "\"$defs\""),
    ("upgrade old.json", 0, "old.json"),
    ("untranslated my-raft.json --lang zh", 1, "untranslated texts: 2"),
    ("test my-raft.json --seeds 2", 0, "1 passed, 0 failed"),
    ("sweep raft-elect --seeds 2 --shard 1/2 --out shards", 0, "seeds 0..1"),
    ("merge shards/summary-1-of-2.json --allow-missing", 3, "seeds 1..2 are missing"),
    ("explore election.json --faults 1", 0, "runs"),
    ("shrink FAILING --seed 0 --out failure.json", 0, "failure.json"),
    ("replay failure.json", 1, "`current-term-commit` is violated again"),
    ("why failure.json --runs 1", 0, "why.svg"),
    ("mutants election.json --seeds 1", 1, "caught"),
    ("audit sentinel.conf --seeds 1 --no-files", 1, "Sentinel"),
    ("check-history stale-read.edn --model register", 1, "illegal"),
    ("conform recording.json --seeds 20", 0, "etcd"),
    ("verify raft-elect --seeds 1", 0, "1 seed"),
    ("bench raft-elect --seconds 1", 0, "raft-elect"),
    ("completions bash", 0, "_partitura"),
    ("man pages", 0, "pages"),
    #[cfg(unix)]
    ("node --bin echo.sh -w echo --nodes 1 --duration 1s --convergence 1s", 0, "echo"),
    #[cfg(unix)]
    ("assignment own", 0, "raft.py"),
    #[cfg(unix)]
    ("grade own --stage 1 --seeds 1", 1, "election-liveness"),
];

/// The inputs of the commands: their names, and their paths in this package.
const INPUTS: [(&str, &str); 6] = [
    ("old.json", "tests/testdata/releases/3bef29a/scenarios/split-brain.json"),
    ("election.json", "examples/explore/election.json"),
    ("sentinel.conf", "examples/deployment/sentinel.conf"),
    ("stale-read.edn", "tests/testdata/histories/stale-read.edn"),
    ("recording.json", "tests/testdata/releases/e04fd88/recording.json"),
    ("echo.sh", "examples/nodes/echo.sh"),
];

#[test]
fn each_command_answers() {
    let folder = Folder::new("smoke");
    for (name, path) in INPUTS {
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
        std::fs::copy(source, folder.0.join(name)).unwrap();
    }
    for (words, expected_code, part) in COMMANDS {
        let (code, out, notes) = folder.texts(&words.replace("FAILING", FAILING));
        let printed = out + &notes;
        assert!(code == *expected_code && printed.contains(part), "{words}: {code}: {printed}");
    }
}

#[test]
fn no_command_lacks_a_test() {
    let folder = Folder::new("smoke-commands");
    assert_eq!(folder.texts("man pages").0, 0);
    let pages = folder.names("pages");
    let commands = pages.iter().filter_map(|it| it.strip_prefix("partitura-")?.strip_suffix(".1"));
    let tested = COMMANDS.iter().filter_map(|(words, ..)| words.split(' ').next());
    assert_eq!(commands.collect::<BTreeSet<_>>(), tested.collect());
}

#[test]
fn the_first_scenario_of_each_family_has_its_digest_and_a_figure() {
    let digests = include_str!("golden-digests.txt");
    let folder = Folder::new("smoke-families");
    let mut families = BTreeSet::new();
    for entry in catalog::ALL {
        let scenario = shipped().load(entry.name).unwrap();
        if scenario.is_slow() || !families.insert(entry.family) {
            continue;
        }
        let name = entry.name;
        let system = scenario.systems()[0];
        let words = format!("{name} --system {system} --no-files --format json --export svg=f.svg");
        let (code, out, notes) = folder.texts(&words);
        assert_eq!(code, 0, "{words}: {out}{notes}");
        let outcomes: serde_json::Value = serde_json::from_str(&out).unwrap();
        let digest = outcomes[0]["digest"].as_str().unwrap();
        let line = format!("{name} {system} {} {digest}", scenario.seed());
        assert!(digests.lines().any(|golden| golden == line), "{line}: run `.ci/generate`");
        assert!(std::fs::read_to_string(folder.0.join("f.svg")).unwrap().starts_with("<svg"));
    }
}

#[test]
fn only_an_unoptimized_long_search_prints_the_optimized_command() {
    let folder = Folder::new("smoke-advice");
    let long = "sweep raft-elect --seeds 900000 --no-files --budget 10ms";
    let notes = folder.texts(long).2;
    let is_command =
        |line: &str| line.starts_with("  cargo run --release ") && line.ends_with(long);
    assert_eq!(notes.lines().any(is_command), cfg!(unoptimized), "{notes}");
    assert!(!folder.texts("sweep raft-elect --seeds 2 --no-files").2.contains("optimized"));
}

/// Plain `cargo test` compiles `it/` to nothing, so this line of its output says what is missing.
#[cfg(unoptimized)]
#[test]
#[ignore = "the tests of scenarios and commands need `cargo test --profile quick`"]
fn the_integration_tests_are_skipped() {
    panic!("this build has no integration tests; run `cargo test --profile quick`");
}
