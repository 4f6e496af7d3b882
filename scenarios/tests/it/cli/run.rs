//! Runs the binary and checks its output.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Output};

use insta::assert_snapshot;
use scenarios::registry::shipped;

use crate::support::folder::Folder;

impl Folder {
    /// The exit code, stdout and stderr.
    fn answer(&self, words: &str) -> String {
        let Output { status, stdout, stderr } = self.run(words);
        let out = String::from_utf8(stdout).unwrap();
        let notes = String::from_utf8(stderr).unwrap();
        format!("exit {}\n{out}{notes}", status.code().unwrap())
    }
}

/// A valid scenario.
const VALID: &str = r#"{
  "format": 2, "name": "mine", "family": "raft", "title": "Mine", "lesson": "A test.",
  "systems": [{"name": "raft", "protocol": "raft"}],
  "nodes": [{"count": 3, "role": {"server": {}}}, {"name": "c1", "role": {"client": {}}}],
  "duration": "1s",
  "steps": [
    {"when": {"fact": {"name": "became-leader"}}, "do": {"crash": {"node": "leader"}}},
    {"after": "10ms", "do": {"restart": {"node": "n1"}}, "may_miss": true}
  ]
}"#;

/// The answer to `VALID` with one change.
fn changed(from: &str, to: &str) -> String {
    assert_eq!(VALID.matches(from).count(), 1, "{from}");
    let folder = Folder::new("wrong");
    let answer = folder.file("mine.json", &VALID.replace(from, to)).answer("mine.json");
    assert_eq!(folder.names("."), ["mine.json"], "no files are left behind");
    answer
}

#[test]
fn a_scenario_file_runs_and_its_output_is_written() {
    let folder = Folder::new("right");
    let output = folder.file("mine.json", VALID).run("mine.json --seed 5");
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(folder.names("."), ["mine.json", "partitura-out"]);
    assert_eq!(folder.names("partitura-out"), ["mine-5"]);
    let files = folder.names("partitura-out/mine-5/raft");
    assert_eq!(files, ["figure.svg", "outcome.json", "report.html", "trace.jsonl"]);
    assert!(!output.stdout.contains(&0x1b), "no colors where there is no terminal");
    let again = folder.run("run --scenario mine.json --seed 5");
    assert_eq!(again.stdout, output.stdout, "the same words give the same bytes");
}

#[test]
fn the_outcome_is_an_array_with_one_object_per_system() {
    let folder = Folder::new("json");
    let output = folder.run("split-brain --no-files --format json");
    let outcomes: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(outcomes[0]["format"], "partitura-outcome/2");
    assert_eq!(outcomes[0]["scenario"], "split-brain");
    assert_eq!(outcomes[0]["seed"], "42");
    assert_eq!(outcomes[0]["expectation"], "met");
    assert!(folder.names(".").is_empty(), "`--no-files` writes nothing");
}

#[test]
fn the_json_list_contains_variants() {
    let folder = Folder::new("list-json");
    let output = folder.run("list --family raft --format json");
    let list: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(list["format"], "partitura-list/1");
    let scenarios = list["scenarios"].as_array().unwrap();
    let named = |name: &str| scenarios.iter().find(|scenario| scenario["name"] == name);
    assert_eq!(named("split-brain").unwrap()["systems"], serde_json::json!(["raft"]));
    assert!(named("split-brain@check-quorum").is_some());
}

#[test]
fn a_violation_by_a_mutant_exits_with_1() {
    let folder = Folder::new("mutant");
    let words = "raft-figure8-indirect-commit --no-files --mutant commit-old-term";
    assert_eq!(folder.run(words).status.code(), Some(1));
    let variant = "raft-figure8-indirect-commit@without-the-rule --no-files";
    assert_eq!(folder.run(variant).status.code(), Some(0), "the variant expects the violation");
}

#[test]
fn exports_go_to_a_file_or_replace_the_report_on_stdout() {
    let folder = Folder::new("exports");
    let output = folder.run("split-brain --no-files --export facts=- --export svg=a.svg");
    assert_eq!(output.status.code(), Some(0));
    let facts = String::from_utf8(output.stdout).unwrap();
    assert!(facts.lines().all(|line| line.starts_with("{\"t_ms\":")), "{facts}");
    assert!(facts.contains("became-leader"));
    assert!(std::fs::read_to_string(folder.0.join("a.svg")).unwrap().starts_with("<svg"));
    assert_eq!(folder.names("."), ["a.svg"]);
}

#[test]
fn several_systems_run_side_by_side() {
    let folder = Folder::new("several");
    let two = r#"{"name": "raft", "protocol": "raft"},
        {"name": "raft+pre-vote", "protocol": "raft", "config": {"pre_vote": true}}"#;
    let text = VALID.replace(r#"{"name": "raft", "protocol": "raft"}"#, two);
    let output = folder.file("mine.json", &text).run("mine.json --format json --out here");
    let outcomes: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(outcomes.as_array().unwrap().len(), 2);
    assert_ne!(outcomes[0]["digest"], outcomes[1]["digest"]);
    let names =
        "charts comparison-small.svg comparison.json comparison.svg engine.js raft raft+pre-vote";
    assert_eq!(folder.names("here").join(" "), names);
    assert_eq!(
        folder.names("here/raft"),
        ["figure.svg", "outcome.json", "report.html", "trace.jsonl"]
    );
    assert_eq!(outcomes[1]["files"][2], "here/raft+pre-vote/outcome.json");
    let kept = std::fs::read(folder.0.join("here/raft/outcome.json")).unwrap();
    let kept: serde_json::Value = serde_json::from_slice(&kept).unwrap();
    assert_eq!(kept["digest"], outcomes[0]["digest"]);
    assert_snapshot!(folder.answer("mine.json --export svg=a.svg"), @"
    exit 2
    error: `--export` writes one system, and this scenario has several
    hint: choose one with `--system raft`
    ");
}

#[test]
fn a_directory_that_cannot_be_written_is_reported() {
    let folder = Folder::new("unwritable");
    folder.file("taken", "a file");
    let output = folder.run("split-brain --out taken/here");
    assert_eq!(output.status.code(), Some(2));
    let notes = String::from_utf8(output.stderr).unwrap();
    assert_eq!(notes, "error: `taken` is not a directory\n");
    assert_eq!(folder.names("."), ["taken"], "no files are left behind");
    assert_snapshot!(folder.answer("split-brain --export svg=no/a.svg"), @r#"
    exit 2
    error: directory `no` does not exist
    "#);
}

#[test]
fn an_unmet_expectation_is_reported_and_exits_with_1() {
    let folder = Folder::new("unmet");
    let words = "split-brain --no-files --set expect.operations.unknown=3";
    let text = folder.answer(words);
    assert!(text.starts_with("exit 1\n"), "{text}");
    let sentence = "expected 3 operations with outcome unknown; found 1";
    assert!(text.contains(sentence), "{text}");
    let output = folder.run(&format!("{words} --format json"));
    assert_eq!(String::from_utf8(output.stderr).unwrap(), format!("raft: {sentence}\n"));
}

#[test]
fn a_closed_pipe_is_no_error() {
    let folder = Folder::new("pipe");
    let mut child = Command::new(env!("CARGO_BIN_EXE_partitura"))
        .args(["show", "split-brain", "--source"])
        .current_dir(&folder.0)
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    drop(child.stdout.take());
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(0));
    assert!(output.stderr.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn bench_prints_its_measurements() {
    let folder = Folder::new("bench");
    let output = folder.run("bench split-brain --seconds 1 --format json");
    let bench: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(bench["format"], "partitura-bench/2");
    assert_eq!((&bench["scenario"], &bench["system"]), (&"split-brain".into(), &"raft".into()));
    for field in ["messages_per_cpu_s", "events_per_cpu_s", "seeds_per_cpu_s", "invariants"] {
        assert!(bench[field].as_u64().unwrap() > 0, "{field}");
    }
}

#[test]
fn unknown_names_have_suggestions() {
    let folder = Folder::new("unknown-name");
    assert_snapshot!(folder.answer("split-brian"), @r#"
    exit 2
    error: no scenario is called `split-brian`
    hint: did you mean `split-brain`?
    "#);
    assert_snapshot!(folder.answer("lst"), @r#"
    exit 2
    error: no scenario is called `lst`
    hint: did you mean the command `list`?
    "#);
    assert_snapshot!(folder.answer("swep raft-chaos --seeds 9"), @r#"
    exit 2
    error: unknown command `swep`
    hint: did you mean `sweep`?
    "#);
    assert_snapshot!(folder.answer("split-brain@check-quorom"), @r#"
    exit 2
    error: `split-brain` has no variant `check-quorom`
    hint: did you mean `check-quorum`?
    "#);
    assert_snapshot!(folder.answer("split-brain --mutant commit-old"), @r#"
    exit 2
    error: `raft` has no mutant called `commit-old`
    hint: did you mean `commit-old-term`?
    "#);
    assert_snapshot!(folder.answer("split-brain --system zab"), @r#"
    exit 2
    error: `split-brain` has no system `zab`
    hint: there is `raft`
    "#);
    assert_snapshot!(folder.answer("split-brain --export svgs=a.svg"), @r#"
    exit 2
    error: unknown export kind `svgs`
    hint: did you mean `svg`?
    "#);
    assert_snapshot!(folder.answer("no-such-file.json"), @"
    exit 2
    error: no-such-file.json: no such file
    ");
    assert_snapshot!(folder.answer("list --family rafts"), @r#"
    exit 2
    error: unknown protocol `rafts`
    hint: did you mean `raft`?
    "#);
    assert_snapshot!(folder.answer("--no-files"), @r#"
    exit 2
    error: no scenario is given
    hint: `partitura list` lists scenarios; `partitura split-brain` runs one
    "#);
    assert!(folder.names(".").is_empty(), "no files are left behind");
}

#[test]
fn errors_in_options_name_the_option() {
    let folder = Folder::new("wrong-flags-");
    assert_snapshot!(folder.answer("split-brain --set durations=3s"), @r#"
    exit 2
    error: --set durations=3s: `durations`: a scenario has no field `durations`
    hint: did you mean `duration`?
    "#);
    assert_snapshot!(folder.answer("split-brain --set duration=3"), @r#"
    exit 2
    error: --set duration=3: `duration`: `3` lacks a unit; write `3ms` or `3s`
    "#);
    assert_snapshot!(folder.answer("split-brain --set config.pre_votes=true"), @r#"
    exit 2
    error: --set config.pre_votes=true: `systems[0].config.pre_votes`: unknown field `pre_votes`
    hint: did you mean `pre_vote`?
    "#);
    assert_snapshot!(folder.answer("split-brain --set steps.20.at=3ms"), @r#"
    exit 2
    error: --set steps.20.at=3ms: `steps`: this list has no entry `20`
    hint: its entries are 0 to 8
    "#);
    assert_snapshot!(folder.answer("split-brain --set duration=200ms"), @"
    exit 2
    error: split-brain.json:21:13: `steps[2].at`: this is at 210 ms, but the run ends at 200 ms
    hint: increase `duration`
    ");
    assert_snapshot!(folder.answer("split-brain --seed many"), @r#"
    exit 2
    error: invalid value 'many' for '--seed <N>': a seed is a whole number from 0 to 18446744073709551615

    For more information, try '--help'.
    "#);
    assert_snapshot!(folder.answer("split-brain --export svg="), @r#"
    exit 2
    error: `--export svg=` is not KIND=FILE
    hint: for example `--export svg=a.svg`
    "#);
    assert_snapshot!(folder.answer("split-brain --export facts=- --format json"), @r#"
    exit 2
    error: only one output can go to stdout
    hint: write the others to files
    "#);
    assert!(folder.names(".").is_empty(), "no files are left behind");
}

#[test]
fn malformed_files_are_refused() {
    assert_snapshot!(changed(
        r#""duration": "1s","#,
        r#""duration": "1s""#,
    ), @r#"
    exit 2
    error: mine.json:6:3: not JSON: expected `,` or `}`
    hint: check the commas, quotes and brackets here and just before
    "#);
    assert_snapshot!(changed(
        r#""title": "Mine""#,
        r#""title": "Mine", "title": "Yours""#,
    ), @"
    exit 2
    error: mine.json:2:67: `title`: duplicate key
    ");
    assert_snapshot!(changed(
        r#""lesson": "A test.""#,
        r#""lesons": "A test.""#,
    ), @"
    exit 2
    error: mine.json:2:67: `lesons`: unknown field `lesons`
    hint: did you mean `lesson`?
    ");
    assert_snapshot!(changed(
        r#""1s""#,
        r#""1 week""#,
    ), @r#"
    exit 2
    error: mine.json:5:15: `duration`: `1 week` is not a duration; write a number and ns, us, ms, s, min or h, such as `150ms`
    "#);
    assert_snapshot!(changed(
        r#""1s""#,
        r#""2000""#,
    ), @r#"
    exit 2
    error: mine.json:5:15: `duration`: `2000` lacks a unit; write `2000ms` or `2000s`
    "#);
    assert_snapshot!(changed(
        r#"{"crash": {"node": "leader"}}"#,
        r#"{"crush": {"node": "leader"}}"#,
    ), @"
    exit 2
    error: mine.json:7:58: `steps[0].do.crush`: unknown name `crush`
    hint: did you mean `crash`?
    ");
}

#[test]
fn unknown_names_in_files_are_refused() {
    assert_snapshot!(changed(
        r#""protocol": "raft""#,
        r#""protocol": "rafft""#,
    ), @r#"
    exit 2
    error: mine.json:3:44: `systems[0].protocol`: no protocol is called `rafft`
    hint: did you mean `raft`?
    "#);
    assert_snapshot!(changed(
        r#""became-leader""#,
        r#""become-leader""#,
    ), @r#"
    exit 2
    error: mine.json:7:32: `steps[0].when.fact.name`: no fact is called `become-leader`
    hint: did you mean `became-leader`?
    "#);
    assert_snapshot!(changed(
        r#""node": "n1""#,
        r#""node": "n9""#,
    ), @"
    exit 2
    error: mine.json:8:50: `steps[1].do.restart.node`: no node, role, place or bound name is called `n9`
    hint: did you mean `n1`?
    ");
    assert_snapshot!(changed(
        r#"{"server": {}}"#,
        r#"{"sever": {}}"#,
    ), @"
    exit 2
    error: mine.json:4:35: `nodes[0].role.sever`: unknown name `sever`
    hint: did you mean `server`?
    ");
    assert_snapshot!(changed(
        r#""count": 3"#,
        r#""count": 5000"#,
    ), @"
    exit 2
    error: mine.json:4:23: `nodes[0].count`: `count` must be between 1 and 4000; found 5000
    ");
    assert_snapshot!(changed(
        r#""name": "c1""#,
        r#""name": "n2""#,
    ), @"
    exit 2
    error: mine.json:4:60: `nodes[1].name`: duplicate node `n2`
    ");
}

#[test]
fn unknown_names_of_the_protocol_are_refused() {
    assert_snapshot!(changed(
        r#"{"restart": {"node": "n1"}}"#,
        r#"{"fire": {"node": "n1", "timer": "elections"}}"#,
    ), @r#"
    exit 2
    error: mine.json:8:62: `steps[1].do.fire.timer`: no timer is called `elections`
    hint: did you mean `election`?
    "#);
    assert_snapshot!(changed(
        r#"{"restart": {"node": "n1"}}"#,
        r#"{"client": {"client": "n1", "operation": {"read": {"key": "x"}}}}"#,
    ), @r#"
    exit 2
    error: mine.json:8:51: `steps[1].do.client.client`: `n1` is a server, not a client
    hint: did you mean `c1`?
    "#);
    assert_snapshot!(changed(
        r#"{"restart": {"node": "n1"}}"#,
        r#"{"hold": {"kind": "AppendEntry"}}"#,
    ), @r#"
    exit 2
    error: mine.json:8:47: `steps[1].do.hold.kind`: no message is called `AppendEntry`
    hint: did you mean `AppendEntries`?
    "#);
    assert_snapshot!(changed(
        r#"{"restart": {"node": "n1"}}"#,
        r#"{"loss": {"rate": "200%"}}"#,
    ), @r#"
    exit 2
    error: mine.json:8:47: `steps[1].do.loss.rate`: `200%` is not a rate; write 0% to 100% with at most four decimals, such as `0.05%`
    "#);
}

#[test]
fn help_lists_commands_options_and_examples() {
    let folder = Folder::new("help");
    assert_snapshot!(folder.answer("--help-all"));
}

#[test]
fn list_prints_all_scenarios() {
    let folder = Folder::new("list");
    let listed = folder.answer("list");
    assert!(listed.starts_with("exit 0\nraft\n  "), "{listed}");
    for entry in scenarios::catalog::ALL {
        let scenario = shipped().load(entry.name).unwrap();
        let line = listed.lines().find(|line| line.trim().split(' ').next() == Some(entry.name));
        let line = line.unwrap_or_else(|| panic!("`{}` is not listed", entry.name));
        assert!(line.contains(scenario.title()), "{line}");
    }
}

#[test]
fn show_describes_a_scenario() {
    let folder = Folder::new("show");
    assert_snapshot!(folder.answer("show split-brain"), @r#"
    exit 0
    Raft split brain: an isolated leader accepts writes but cannot commit them

    Two servers can be leader at the same time, in different terms. Only the one with a majority can
    commit. The entries of the other one are never committed and are overwritten when the network
    heals.

      name      split-brain
      systems   raft
      nodes     c1 (client); n1 to n5 (server); c2 (client)
      network   delay 5–12 ms
      duration  2000 ms, seed 42
      expects   holds election-safety, leader-append-only, log-matching, leader-completeness,
                state-machine-safety, vote-uniqueness, monotonicity, durability,
                committed-log-append-only, current-term-commit, exactly-once; reaches became-leader,
                stepped-down, log-truncated

    Steps
       0  at 0 ms: the election timer of n1 fires
       1  at 60 ms: c1: write x=1
       2  at 210 ms, old is leader: partition c1, a minority with the leader | rest
          "The network splits. {old} is on the side of the minority."
       3  at 220 ms: c1: write x=2
       4  old emits entry-appended: mark
          "{node} leads term {term}, accepts {value} and appends it at index {index}."
       5  25 ms after that: mark
          "{old.copies} of {old.servers} servers have acknowledged {old.value}. A commit needs
           {old.majority}."
       6  a node emits became-leader, new is leader: mark
          "{node} has {votes} of {of} votes and becomes leader of term {term}. {old} is in term
           {old.term}."
       7  20 ms after that: c2: write x=3
       8  80 ms after that: heal
          "The partition heals: what {new} sends reaches {old} again."

    Variants
      split-brain@check-quorum  CheckQuorum: an isolated leader steps down because no majority replies
    "#);
}

#[test]
fn show_prints_the_random_faults_of_a_seed() {
    let folder = Folder::new("drawn");
    let answer = folder.answer("show raft-chaos@pre-vote --seed 3");
    let drawn = answer.split_once("\nRandom").unwrap().1;
    assert_snapshot!(drawn, @r#"
     faults of seed 3
          at 542.009 ms: crash n3, for 850.562 ms
          at 906.662 ms: crash n2, for 660.543 ms
          at 1461.362 ms: loss 3.2612 % of messages, for 506.827 ms
          at 1646.757 ms: crash n1, for 375.609 ms
          at 2176.456 ms: crash n5, for 349.295 ms
          at 2282.489 ms: loss 3.8845 % of messages, for 272.042 ms
          at 2552.69 ms: crash n5, for 216.411 ms
          at 2831.426 ms: loss 26.6037 % of messages, for 849.301 ms
          at 3427.389 ms: crash n1, for 802.044 ms
          at 3715.483 ms: crash n3, for 821.64 ms
          at 4116.805 ms: loss 17.1708 % of messages, for 640.291 ms
          at 4301.786 ms: crash n2, for 721.419 ms
          at 4782.114 ms: crash n4, for 724.132 ms
          at 5202.462 ms: loss 16.4032 % of messages, for 309.592 ms
          at 5361.114 ms: crash n2, for 762.961 ms
          at 5558.097 ms: crash n5, for 806.451 ms
          at 5755.816 ms: loss 28.5809 % of messages, for 53.215 ms
          at 6106.761 ms: loss 26.8905 % of messages, for 589.626 ms
          at 6306.789 ms: crash n1, for 563.332 ms
          at 6760.556 ms: crash n2, for 486.759 ms
          at 6921.85 ms: loss 23.1137 % of messages, for 203.312 ms
          at 7074.556 ms: crash n4, for 118.926 ms
          at 7301.913 ms: crash n1, for 596.344 ms
          at 7634.276 ms: loss 29.9925 % of messages, for 365.723 ms
          at 8000 ms: recover all nodes, liveness within 1900 ms
    "#);
    let none = folder.answer("show split-brain --seed 3");
    assert!(none.ends_with("\n\nRandom faults of seed 3\n      none\n"), "{none}");
}

#[test]
fn list_finds_words_and_aliases() {
    let folder = Folder::new("find");
    let names = |words: &str| {
        let answer = folder.answer(words);
        assert!(answer.starts_with("exit 0"), "{answer}");
        let lines = answer.lines().filter_map(|line| line.strip_prefix("  "));
        lines.map(|line| line.split(' ').next().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let two_phase = names("list 2pc");
    assert!(two_phase.iter().any(|name| name == "txn2-deadlock"), "{two_phase:?}");
    assert_eq!(two_phase, names("list two-phase-commit"));
    assert!(names("list --family 2pc").iter().all(|name| name.starts_with("txn2-")));
    assert!(names("list majority").contains(&"split-brain".to_owned()));
    assert_eq!(folder.run("list no-such-word").status.code(), Some(2));
}

#[test]
fn explain_finds_every_kind_of_name() {
    let folder = Folder::new("explain");
    for (name, expected) in [
        ("election-safety", "election-safety (invariant of raft"),
        ("no-log-check", "no-log-check (mutant of raft"),
        ("partition", "partition (fault)"),
        ("in doubt", "in doubt, blocked, uncertain (term)"),
        ("2pc", "two-phase commit, 2pc (term)"),
        ("multi-raft", "multi-raft (protocol)"),
    ] {
        let answer = folder.answer(&format!("explain {name}"));
        assert!(answer.starts_with("exit 0") && answer.contains(expected), "{answer}");
        assert!(answer.contains(": partitura "), "a scenario shows it: {answer}");
    }
    assert_snapshot!(folder.answer("explain quorom"), @r#"
    exit 2
    error: unknown name `quorom`
    hint: did you mean `quorum`?
    "#);
}

#[test]
fn the_same_run_replaces_its_folder_and_another_one_does_not() {
    let folder = Folder::new("again");
    folder.run("split-brain");
    folder.run("split-brain --set nodes=7");
    assert_eq!(folder.names("partitura-out"), ["split-brain-42", "split-brain-42+nodes=7"]);
    assert_eq!(folder.run("split-brain --out here").status.code(), Some(0));
    assert_eq!(folder.run("split-brain --out here").status.code(), Some(0));
    assert_snapshot!(folder.answer("split-brain --out here --seed 7"), @r#"
    exit 2
    error: `here` contains another run: partitura split-brain --seed 42
    hint: choose another directory with `--out DIR`, or delete this one
    "#);
}

#[test]
fn a_long_trace_is_cut_with_a_hint() {
    let folder = Folder::new("long");
    assert_eq!(
        folder.run("raft-steady --set duration=5s --detail full --out here").status.code(),
        Some(0)
    );
    let trace = std::fs::read_to_string(folder.0.join("here/raft/trace.jsonl")).unwrap();
    assert!(trace.len() < 20_000_000, "{}", trace.len());
    let last: serde_json::Value = serde_json::from_str(trace.lines().last().unwrap()).unwrap();
    assert_eq!(last["what"], "cut");
    let command = last["command"].as_str().unwrap().strip_prefix("partitura ").unwrap();
    let all = folder.run(&command.replace("=FILE", "=-")).stdout;
    let all = String::from_utf8(all).unwrap();
    let missing = usize::try_from(last["lines_missing"].as_u64().unwrap()).unwrap();
    assert_eq!(all.lines().count(), trace.lines().count() - 1 + missing);
}
