//! `partitura verify`, and that the output of a run depends only on scenario and seed.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Output};

const PARTITURA: &str = env!("CARGO_BIN_EXE_partitura");

fn run(words: &str) -> Output {
    let mut command = Command::new(PARTITURA);
    command.args(words.split_whitespace()).env("PARTITURA", PARTITURA).output().unwrap()
}

/// Runs `partitura`; returns the exit code, stdout and stderr.
fn partitura(words: &str) -> (i32, String, String) {
    let Output { status, stdout, stderr } = run(words);
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (status.code().unwrap(), text(stdout), text(stderr))
}

#[test]
fn repeated_runs_are_equal() {
    let (code, out, notes) = partitura("verify raft-chaos --seeds 3..6");
    assert_eq!((code, notes.as_str()), (0, ""));
    insta::assert_snapshot!(out, @r"
    raft-chaos (raft): seeds 3..6, each run twice, in separate processes
    equal: 3 of 3 seeds
    ");
    let (code, out, _) = partitura("verify txn3-steady --seeds 2 --format json");
    let verified: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(code, 0);
    assert_eq!(verified["format"], "partitura-verify/1");
    assert_eq!(verified["seeds"], serde_json::json!({"from": "0", "to": "2", "run": 2}));
    assert_eq!(verified["differing"], serde_json::json!([]));
    assert_eq!(verified["first"], serde_json::Value::Null);
}

/// Shell scripts replace other builds.
#[cfg(unix)]
mod against {
    use super::*;

    fn verify(build: &str, options: &str) -> (i32, String, String) {
        let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/testdata");
        let (code, out, notes) = partitura(&format!(
            "verify split-brain --seeds 1..4 --against {directory}/{build} {options}"
        ));
        (code, out.replace(directory, "FOLDER"), notes.replace(directory, "FOLDER"))
    }

    #[test]
    fn the_first_event_that_differs_is_reported() {
        let (code, out, _) = verify("other-events.sh", "");
        assert_eq!(code, 1);
        for line in [
            "\ndifferent: 1 of 3 seeds; the first is seed 2, system raft\n",
            "\n  first event that differs: 6.310915 ms, n2, delivered (line 45 of the trace)\n",
            r#""t_ms":7.0,"what":"delivered"}"#,
        ] {
            assert!(out.contains(line), "{out}");
        }
        let (code, out, _) = verify("other-events.sh", "--format json");
        let verified: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!(code, 1);
        assert_eq!(verified["differing"], serde_json::json!(["2"]));
        assert_eq!(verified["first"]["seed"], "2");
        let event = &verified["first"]["event"];
        assert!(event["at_ms"].is_number() && event["what"].is_string(), "{event}");
        assert_ne!(event["records"][0], event["records"][1]);
    }

    #[test]
    fn a_difference_only_in_the_digest_is_reported() {
        let (code, out, _) = verify("other-digest.sh", "");
        assert_eq!(code, 1);
        assert!(out.contains("different: 3 of 3 seeds; the first is seed 1, system raft"), "{out}");
        assert!(out.ends_with("the traces are equal: the difference is not recorded\n"), "{out}");
    }

    #[test]
    fn a_panic_of_the_other_build_is_passed_on() {
        let (code, out, notes) = verify("panics.sh", "");
        assert_eq!((code, out.as_str(), notes.as_str()), (101, "", "a panic of mine\n"));
    }

    #[test]
    fn other_programs_are_refused() {
        let (code, _, notes) = verify("nothing.sh", "");
        assert_eq!(code, 2);
        assert!(notes.starts_with("error: FOLDER/nothing.sh: No such file"), "{notes}");
        let (code, _, notes) = partitura("verify split-brain --seeds 1 --against true");
        assert_eq!(code, 2);
        assert!(notes.contains("hint: it must be a build of `partitura`"), "{notes}");
    }
}

#[test]
fn invalid_input_is_refused_before_the_first_run() {
    for (words, expected) in [
        ("verify split-brian --seeds 2", "no scenario is called `split-brian`"),
        ("verify split-brain --seeds 2 --system zab", "`split-brain` has no system `zab`"),
        ("verify split-brain --seeds 2 --mutant none", "has no mutant called `none`"),
        ("verify split-brain --seeds 2 --set x=1", "--set x=1"),
        ("verify split-brain --seeds 5..5", "the range 5..5 is empty"),
        ("verify split-brain", "--seeds"),
        ("show split-brain --source --seed 1", "cannot be used with"),
    ] {
        let (code, out, notes) = partitura(words);
        assert_eq!((code, out.as_str()), (2, ""), "{words}");
        assert!(notes.contains(expected), "{notes}");
    }
}

#[test]
fn the_output_depends_on_neither_environment_nor_directory() {
    let commands = [
        "raft-chaos --seed 3 --no-files --format json",
        "split-brain --no-files",
        "split-brain --no-files --export trace=-",
        "split-brain --no-files --export svg=-",
        "list",
        "show raft-chaos --seed 3",
    ];
    let directory = std::env::temp_dir();
    for words in commands {
        let expected = run(words);
        assert_eq!(expected.status.code(), Some(0), "{words}");
        let output_after = |change: &dyn Fn(&mut Command)| {
            let mut command = Command::new(PARTITURA);
            change(command.args(words.split_whitespace()));
            command.output().unwrap()
        };
        let change = |name: &str, value: &str| {
            let changed = output_after(&|command| {
                command.env(name, value);
            });
            assert_eq!(changed, expected, "{words} with {name}={value}");
        };
        for locale in ["C", "de_DE.UTF-8", "tr_TR.UTF-8", "ar_EG.UTF-8"] {
            change("LANG", locale);
            change("LC_ALL", locale);
        }
        for (name, value) in [
            ("TZ", "Pacific/Apia"),
            ("COLUMNS", "20"),
            ("TERM", "dumb"),
            ("RAYON_NUM_THREADS", "1"),
            ("RUST_BACKTRACE", "full"),
            ("HOME", "/nowhere"),
        ] {
            change(name, value);
        }
        let in_other_directory = output_after(&|command| {
            command.current_dir(&directory);
        });
        assert_eq!(in_other_directory, expected, "{words} in another directory");
        if cfg!(unix) {
            let without_environment = output_after(&|command| {
                command.env_clear();
            });
            assert_eq!(without_environment, expected, "{words} without an environment");
        }
    }
}
