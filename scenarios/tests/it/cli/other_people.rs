//! Files and values as other people write them, and output that they can use.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::fs::File;
use std::process::Stdio;

use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

fn small() -> Value {
    json!({
        "format": 2, "name": "small", "family": "raft", "title": "小", "lesson": "One crash.",
        "systems": [{"name": "raft", "protocol": "raft"}],
        "nodes": [{"count": 3, "prefix": "n", "role": {"server": {}}}],
        "duration": "1s",
        "steps": [{
            "when": {"fact": {"name": "became-leader"}},
            "bind": {"victim": "a follower"},
            "do": {"crash": {"node": "victim"}},
            "say": "{victim} loses power."
        }]
    })
}

fn folder_with(scenario: &Value) -> Folder {
    let folder = Folder::new("other-people");
    folder.file("s.json", &format!("{scenario:#}"));
    folder
}

fn digest(folder: &Folder, words: &str) -> Value {
    let (_, out, notes) = folder.texts(&format!("{words} --no-files --format json"));
    out.parse::<Value>().expect(&notes)[0]["digest"].take()
}

/// The text with comments, trailing commas and CRLF, in UTF-16 with a byte order mark.
fn from_an_editor(text: &str) -> Vec<u8> {
    let text = text.trim_end().strip_suffix('}').unwrap().to_owned() + ", /* 完 */ }";
    let text = format!("\u{feff}// \"mine\"\n{text}").replace('\n', "\r\n");
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn a_scenario_from_an_editor_or_a_pipe_gives_the_same_run() {
    let folder = folder_with(&small());
    std::fs::write(folder.0.join("e.JSONC"), from_an_editor(&small().to_string())).unwrap();
    let expected = digest(&folder, "s.json");
    assert_eq!(digest(&folder, "e.JSONC"), expected);
    let piped = Stdio::from(File::open(folder.0.join("e.JSONC")).unwrap());
    let out = folder.command("- --format json").stdin(piped).output().unwrap().stdout;
    assert_eq!(serde_json::from_slice::<Value>(&out).unwrap()[0]["digest"], expected);
    assert_eq!(folder.names("partitura-out"), ["stdin-42"]);
}

/// Writes `a/f.json`, a failure file, and `sweep/summary.json`.
fn with_failure() -> Folder {
    let folder = Folder::new("other-people");
    folder.run("sweep raft-figure8-indirect-commit --mutant commit-old-term --seeds 1 --out sweep");
    let name = folder.names("sweep/failures").into_iter().find(|name| name.contains(".json"));
    std::fs::create_dir(folder.0.join("a")).unwrap();
    let from = folder.0.join("sweep/failures").join(name.unwrap());
    std::fs::copy(from, folder.0.join("a/f.json")).unwrap();
    folder
}

#[test]
fn failures_and_summaries_from_an_editor_are_read() {
    let folder = with_failure();
    for (file, command) in [("a/f.json", "replay --no-files"), ("sweep/summary.json", "merge")] {
        let before = folder.texts(&format!("{command} {file}"));
        let text = std::fs::read_to_string(folder.0.join(file)).unwrap();
        std::fs::write(folder.0.join(file), from_an_editor(&text)).unwrap();
        assert_eq!(folder.texts(&format!("{command} {file}")), before);
        assert_ne!(before.0, 2, "{before:?}");
    }
}

#[test]
fn an_upgrade_keeps_comments() {
    let old = include_str!("../../testdata/releases/3bef29a/scenarios/split-brain.json");
    let folder = Folder::new("other-people");
    folder
        .file("s.json", &old.replacen("\"cast\"", "/* 角色 */ \"cast\"", 1))
        .run("upgrade s.json");
    let new = std::fs::read_to_string(folder.0.join("s.json")).unwrap();
    assert!(new.contains("/* 角色 */ \"nodes\""), "{new}");
}

#[test]
fn what_is_ambiguous_is_named() {
    let folder = folder_with(&small());
    for (set, part) in [
        ("duration=900", "`900` lacks a unit; write `900ms` or `900s`"),
        ("duration=1,5s", "can separate decimals or thousands"),
        ("network.loss=0.05", "write `5%`, or `0.05%`"),
        ("network.loss=5", "lacks a unit; write `5%`"),
    ] {
        assert_result(&folder, &format!("s.json --set {set}"), 2, part);
    }
    let mut scenario = small();
    scenario["format"] = json!("2");
    assert_result(&folder_with(&scenario), "s.json", 2, "`format` must be a number");
    for format in [json!(2.0), json!("N/A")] {
        scenario["format"] = format;
        assert_result(&folder_with(&scenario), "s.json", 2, "`format` must be a whole number");
    }
}

#[test]
fn nodes_can_have_chinese_names() {
    let mut scenario = small();
    scenario["nodes"][0]["prefix"] = json!("节点");
    scenario["steps"][0]["say"] = json!("{节点3} is {节点3.state}.");
    assert_result(&folder_with(&scenario), "s.json", 0, "节点3 is leader.");
    scenario["nodes"][0]["prefix"] = json!("a b");
    assert_result(&folder_with(&scenario), "s.json", 2, "`nodes[0].prefix`: invalid node name");
}

#[test]
fn a_caption_is_never_replaced_silently() {
    for (say, code, part) in [
        ("{victm} loses power.", 2, "did you mean `victim`?"),
        ("The quorum {n1, n2} remains.", 2, "`{n1, n2}` is not a placeholder"),
        ("An open { brace.", 2, "is not a placeholder"),
        ("{victim.color} fades.", 0, "`steps[0].say` is left out"),
        ("{weather} changes.", 0, "`steps[0].say` is left out"),
    ] {
        let mut scenario = small();
        scenario["steps"][0]["say"] = json!(say);
        assert_result(&folder_with(&scenario), "s.json", code, part);
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_stdout_is_an_error() {
    let folder = folder_with(&small());
    for words in ["s.json --no-files --format json", "list", "--help"] {
        let full = File::options().write(true).open("/dev/full").unwrap();
        let output = folder.command(words).stdout(full).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{words}");
        let notes = String::from_utf8_lossy(&output.stderr);
        assert!(notes.contains("error: cannot write to stdout"), "{words}: {notes}");
    }
}

#[test]
fn an_export_replaces_neither_an_input_nor_another_export() {
    let folder = with_failure();
    folder.file("s.json", &small().to_string());
    for words in [
        "s.json --export outcome=./s.json",
        "replay a/f.json --export svg=a/../a/f.json",
        "sweep s.json --seeds 1 --junit s.json",
    ] {
        assert_result(&folder, words, 2, "is an input of this command");
    }
    let redirected = File::open(folder.0.join("s.json")).unwrap();
    let output = folder.command("- --export svg=s.json").stdin(redirected).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert_result(&folder, "s.json --export svg=x --export html=x", 2, "two exports go to `x`");
    assert_eq!(std::fs::read_to_string(folder.0.join("s.json")).unwrap(), small().to_string());
}

#[test]
#[cfg(unix)]
fn an_export_can_go_to_a_pipe() {
    let (code, out, _) = folder_with(&small()).texts("s.json --no-files --export svg=/dev/stdout");
    assert!(code == 0 && out.starts_with("<svg"), "{out}");
}

#[test]
fn a_long_command_stays_on_one_line() {
    let words = "split-brain --seed 9 --set config.check_quorum=true --set config.pre_vote=true \
                 --set nodes=7";
    let (_, out, _) = Folder::new("other-people").texts(&format!("{words} --no-files"));
    assert!(out.ends_with(&format!("partitura {words}\n✓ passed\n")), "{out}");
}

#[test]
fn markup_and_control_characters_in_a_title_stay_text() {
    let folder = folder_with(&small());
    let title = "--set title=a]]>b<i>&\u{1}\u{ffff}";
    folder.run(&format!("sweep s.json --seeds 1 {title} --out out"));
    folder.run(&format!("s.json {title} --out out"));
    for file in ["small-raft.svg", "report.html", "raft/figure.svg"] {
        let text = std::fs::read_to_string(folder.0.join("out").join(file)).unwrap();
        assert!(text.contains("a]]&gt;b&lt;i&gt;&amp;"), "{file}");
        assert!(!text.contains("]]>") && !text.contains(['\u{1}', '\u{ffff}']), "{file}");
    }
}

#[test]
fn a_file_of_the_same_name_gets_a_free_folder() {
    let folder = with_failure();
    std::fs::copy(folder.0.join("a/f.json"), folder.0.join("f.json")).unwrap();
    for file in ["a/f.json", "f.json", "a/f.json", "f.json"] {
        assert_eq!(folder.texts(&format!("replay {file}")).0, 1);
    }
    assert_eq!(folder.names("partitura-out"), ["f", "f-2"]);
}

#[test]
fn the_brain_splits_with_any_number_of_servers() {
    let folder = Folder::new("other-people");
    for nodes in [3, 4, 6, 7, 9] {
        let words = format!("split-brain --set nodes={nodes}");
        assert_result(&folder, &words, 0, &format!("of {nodes} servers have acknowledged"));
    }
}
