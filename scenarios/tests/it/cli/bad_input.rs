//! Invalid input on the command line: one message, exit code 2, no partial files.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Output};

use crate::support::folder::Folder;

impl Folder {
    /// The text on standard error. The exit code must be 2, and standard output empty.
    fn refused(&self, words: &str) -> String {
        let Output { status, stdout, stderr } = self.run(words);
        let notes = String::from_utf8(stderr).unwrap();
        assert_eq!((status.code(), stdout.len()), (Some(2), 0), "{notes}");
        notes
    }
}

/// A valid scenario with these nodes.
fn with_nodes(node_list: &str) -> String {
    format!(
        r#"{{
  "format": 2, "name": "mine", "family": "raft", "title": "Mine", "lesson": "A test.",
  "systems": [{{"name": "raft", "protocol": "raft"}}],
  "nodes": [{node_list}],
  "duration": "1s"
}}"#
    )
}

const SERVERS: &str = r#"{"count": 3, "role": {"server": {}}}"#;

#[test]
fn invalid_nodes_of_raft_are_rejected() {
    for (name, node_list, expected) in [
        (
            "no-server",
            r#"{"name": "c1", "role": {"client": {}}}"#.to_owned(),
            "error: mine.json:4:12: `nodes`: at least one node must have the role `server`\n",
        ),
        (
            "contact",
            format!(r#"{SERVERS}, {{"name": "c1", "role": {{"client": {{"contact": "n7"}}}}}}"#),
            "error: mine.json:4:74: `nodes[1].role`: `contact`: unknown server `n7`; the \
             servers are n1, n2, n3\n\
             hint: did you mean `n1`?\n",
        ),
        (
            "contact-client",
            format!(r#"{SERVERS}, {{"name": "c1", "role": {{"client": {{"contact": "c1"}}}}}}"#),
            "error: mine.json:4:74: `nodes[1].role`: `contact`: unknown server `c1`; the \
             servers are n1, n2, n3\n\
             hint: did you mean `n1`?\n",
        ),
        (
            "retry",
            format!(r#"{SERVERS}, {{"name": "c1", "role": {{"client": {{"retry": "0ms"}}}}}}"#),
            "error: mine.json:4:74: `nodes[1].role`: `retry` and `give_up` must be greater than \
             0\n",
        ),
        (
            "term",
            r#"{"name": "n1", "role": {"server": {}}, "durable": {"term": 18446744073709551615}}"#
                .to_owned(),
            "error: mine.json:4:63: `nodes[0].durable`: `term` must be at most 1000000000; found \
             18446744073709551615\n",
        ),
        (
            "vote",
            format!(
                r#"{SERVERS}, {{"name": "c1", "role": {{"client": {{}}}}}},
    {{"name": "s1", "role": {{"server": {{}}}}, "durable": {{"term": 1, "vote": "c1"}}}}"#
            ),
            "error: mine.json:5:55: `nodes[2].durable`: `vote`: unknown server `c1`; the \
             servers are n1, n2, n3, s1\n\
             hint: did you mean `n1`?\n",
        ),
        (
            "client-disk",
            format!(
                r#"{SERVERS},
    {{"name": "c1", "role": {{"client": {{}}}}, "durable": {{"term": 1}}}}"#
            ),
            "error: mine.json:5:55: `nodes[1].durable`: a client has no initial disk\n",
        ),
    ] {
        let folder = Folder::new(name);
        assert_eq!(
            folder.file("mine.json", &with_nodes(&node_list)).refused("mine.json"),
            expected
        );
        assert_eq!(folder.names("."), ["mine.json"]);
    }
}

#[test]
fn failed_export_leaves_no_files() {
    let folder = Folder::new("export");
    std::fs::create_dir(folder.0.join("taken")).unwrap();
    assert_eq!(
        folder.refused("split-brain --export svg=a.svg --export facts=taken"),
        "error: `taken` is a directory\n\
         hint: add a file name, such as `--export facts=taken/facts`\n"
    );
    // The system rejects a long name only when the file is written.
    let long = "a".repeat(300);
    folder.refused(&format!("split-brain --export svg=a.svg --export facts={long}"));
    assert_eq!(folder.names("."), ["taken"], "neither the run's files nor the other export");
}

#[test]
fn invalid_seed_is_rejected() {
    let folder = Folder::new("seed");
    for word in ["-1", "18446744073709551616", "4.2", "x"] {
        let said = folder.refused(&format!("split-brain --seed {word}"));
        let expected = format!(
            "error: invalid value '{word}' for '--seed <N>': a seed is a whole number from 0 to \
             18446744073709551615\n"
        );
        assert!(said.starts_with(&expected), "{said}");
    }
}

#[test]
fn change_without_path_is_rejected() {
    let folder = Folder::new("set");
    assert_eq!(
        folder.refused("split-brain --set =3"),
        "error: --set =3: expected PATH=VALUE\nhint: for example `--set duration=2s`\n"
    );
}

#[test]
fn empty_file_is_rejected_with_a_position() {
    let folder = Folder::new("empty");
    let said = folder.file("mine.json", "").refused("mine.json");
    assert!(said.starts_with("error: mine.json:1:1: not JSON: "), "{said}");
}

#[cfg(unix)]
#[test]
fn endless_file_is_read_up_to_the_limit() {
    let folder = Folder::new("endless");
    let said = folder.refused("/dev/zero");
    assert_eq!(said, "error: /dev/zero: a file can have at most 4194304 bytes\n");
}

/// A valid scenario with a client and one step.
const RIGHT: &str = r#"{
  "format": 2, "name": "mine", "family": "raft", "title": "Mine", "lesson": "A test.",
  "systems": [{"name": "raft", "protocol": "raft"}],
  "nodes": [{"count": 3, "role": {"server": {}}}, {"name": "c1", "role": {"client": {}}}],
  "duration": "1s",
  "steps": [{"at": "10ms", "do": {"crash": {"node": "n1"}}}]
}"#;

/// The problem of a file with these bytes.
fn said_of(name: &str, bytes: &[u8]) -> String {
    let folder = Folder::new(name);
    std::fs::write(folder.0.join("mine.json"), bytes).unwrap();
    let said = folder.refused("mine.json");
    assert_eq!(folder.names("."), ["mine.json"], "no other files");
    said
}

/// The problem of the valid file with a part replaced.
fn said_with(from: &str, to: &str) -> String {
    assert_eq!(RIGHT.matches(from).count(), 1, "{from}");
    said_of("changed", RIGHT.replace(from, to).as_bytes())
}

/// The valid file with more fields.
fn right_and(rest: &str) -> String {
    format!("{}, {rest}\n}}", RIGHT.trim_end_matches(['}', '\n']))
}

/// The valid file with this many steps.
fn with_steps(n: usize) -> String {
    let step = r#"{"at": "1ms"}"#;
    RIGHT.replace(r#"{"at": "10ms", "do": {"crash": {"node": "n1"}}}"#, &vec![step; n].join(","))
}

#[test]
fn texts_that_are_no_scenario_are_rejected() {
    let cases: [(&str, Vec<u8>); 9] = [
        ("cut off", RIGHT.as_bytes()[..100].to_vec()),
        ("not UTF-8", b"{\"name\": \"\xff\"}".to_vec()),
        ("compressed", vec![0x1f, 0x8b, 8, 0]),
        ("UTF-32", [0xfeff, 0x7b, 0x7d].into_iter().flat_map(u32::to_le_bytes).collect()),
        ("a list", b"[]".to_vec()),
        ("a number", b"42".to_vec()),
        ("null", b"null".to_vec()),
        ("deep nesting", "[".repeat(100_000).into_bytes()),
        ("another language", b"name: mine\n".to_vec()),
    ];
    let said: Vec<String> =
        cases.iter().map(|(name, bytes)| format!("{name}\n{}", said_of("text", bytes))).collect();
    insta::assert_snapshot!(said.join("\n"));
}

#[test]
fn invalid_values_are_rejected() {
    let cases = [
        (r#""steps": ["#, r#""stesp": ["#),
        (r#""1s""#, "null"),
        (r#""1s""#, r#""99999999999999999999s""#),
        (r#""1s""#, r#""86401s""#),
        (r#""1s""#, r#""0ms""#),
        (r#""count": 3"#, r#""count": 99999999999"#),
        (r#""count": 3"#, r#""count": -3"#),
        (r#""count": 3"#, r#""count": 3.5"#),
        (r#""count": 3"#, r#""count": 1e400"#),
        (r#""name": "mine""#, r#""name": "../mine""#),
        (r#""n1"}"#, r#""the side with n9"}"#),
        (r#""n1"}"#, "[]}"),
        (r#""at": "10ms""#, r#""at": "10ms", "when": {"role": {"role": "leader"}}"#),
        (r#""at": "10ms""#, r#""at": "10ms", "lasts": "2s""#),
        (r#""at": "10ms""#, r#""at": "10ms", "repeat": {"times": 1000001, "every": "1ns"}"#),
        (r#"{"name": "raft", "protocol": "raft"}"#, ""),
    ];
    let said: Vec<String> =
        cases.iter().map(|(from, to)| format!("{to}\n{}", said_with(from, to))).collect();
    insta::assert_snapshot!(said.join("\n"));
}

#[test]
fn scenario_beyond_a_limit_is_rejected() {
    let cases = [
        ("events", right_and(r#""events_max": 1000000001"#)),
        ("no events", right_and(r#""events_max": 0"#)),
        ("steps", with_steps(10_001)),
        (
            "operations",
            right_and(
                r#""workload": [{"clients": "c1", "every": "1ns", "keys": ["x"],
    "mix": {"read": 1}}]"#,
            ),
        ),
        (
            "faults",
            right_and(
                r#""chaos": {"from": "0ms", "until": "1s", "every": {"min": "1ns", "max": "1s"},
    "lasts": {"min": "1ms", "max": "1ms"}}"#,
            ),
        ),
        ("variants", {
            let variants: Vec<String> =
                (0..1_001).map(|n| format!(r#"{{"name": "v{n}"}}"#)).collect();
            right_and(&format!(r#""variants": [{}]"#, variants.join(",")))
        }),
        ("systems", {
            let systems: Vec<String> =
                (0..101).map(|n| format!(r#"{{"name": "s{n}", "protocol": "raft"}}"#)).collect();
            RIGHT.replace(r#"{"name": "raft", "protocol": "raft"}"#, &systems.join(","))
        }),
    ];
    let said: Vec<String> = cases
        .iter()
        .map(|(name, text)| format!("{name}\n{}", said_of("much", text.as_bytes())))
        .collect();
    insta::assert_snapshot!(said.join("\n"));
}

#[test]
fn largest_number_of_steps_is_accepted() {
    let folder = Folder::new("steps");
    folder.file("mine.json", &with_steps(10_000));
    let mut command = Command::new(env!("CARGO_BIN_EXE_partitura"));
    let output = command.args(["show", "mine.json"]).current_dir(&folder.0).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn large_file_is_rejected_without_reading_it() {
    let folder = Folder::new("huge");
    let file = std::fs::File::create(folder.0.join("huge.json")).unwrap();
    file.set_len(100 * 1024 * 1024).unwrap();
    assert_eq!(
        folder.refused("huge.json"),
        "error: huge.json: a file can have at most 4194304 bytes; found 104857600\n"
    );
}

#[test]
fn directory_is_rejected() {
    let folder = Folder::new("folder");
    std::fs::create_dir(folder.0.join("mine.json")).unwrap();
    let said = folder.refused("mine.json");
    assert_eq!(said, "error: mine.json: this is a directory, not a file\n");
}

#[cfg(unix)]
#[test]
fn named_pipe_without_writer_does_not_block() {
    let folder = Folder::new("pipe");
    let made = Command::new("mkfifo").arg(folder.0.join("mine.json")).status().unwrap();
    assert!(made.success());
    assert_eq!(
        folder.refused("mine.json"),
        "error: mine.json: this is a named pipe, not a file\n\
         hint: use `-` to read from standard input\n"
    );
}

#[cfg(target_os = "linux")]
#[test]
fn unreadable_file_is_reported() {
    // Not even root can read the beginning of this file.
    let said = Folder::new("unreadable").refused("/proc/self/mem");
    assert_eq!(said, "error: /proc/self/mem: Input/output error (os error 5)\n");
}

#[test]
fn quorums_that_need_not_intersect_are_refused() {
    let folder = Folder::new("quorums");
    let notes = folder
        .refused("txn3-chaos --no-files --set config.commit_quorum=1 --set config.abort_quorum=1");
    let expected = "`systems[0].config`: `commit_quorum` + `abort_quorum` must be 4, one more \
                    than the number of participants; found 1 + 1";
    assert!(notes.contains(expected), "{notes}");
}

#[test]
fn a_set_outside_of_its_range_is_named_as_it_was_typed() {
    let folder = Folder::new("ranges");
    let cases = [
        (
            "redis-cluster",
            "cluster-node-timeout=0",
            "`cluster-node-timeout` must be between 1 ms and 3600000 ms",
        ),
        ("sentinel", "repl-timeout=0", "`repl-timeout` must be at least 1 s"),
        ("zab", "syncLimit=0", "`syncLimit` must be greater than 0"),
        ("kafka", "min.insync.replicas=0", "`min.insync.replicas` must be at least 1"),
        ("zab", "tick_time=1ms", "`systems[2].config`: `tick_time` must be at least 2ms"),
    ];
    for (system, set, what) in cases {
        // The changes before and after it are valid.
        let sets = format!("--set seed=1 --set config.{set} --set seed=2");
        let said = folder.refused(&format!("crash-the-leader --no-files --system {system} {sets}"));
        assert_eq!(said, format!("error: --set config.{set}: {what}\n"));
    }
}

/// The valid scenario in format 1.
fn old_scenario() -> String {
    RIGHT.replace("\"format\": 2, ", "").replace("\"nodes\"", "\"cast\"")
}

#[test]
fn mixed_and_newer_formats_are_rejected() {
    let old = "error: mine.json: this file has format 1; run partitura upgrade mine.json\n";
    assert_eq!(said_with(r#""nodes": ["#, r#""cast": ["#), old);
    assert_eq!(said_with(r#"{"crash": {"node": "n1"}}"#, r#"{"look": {}}"#), old);
    let new = "error: mine.json: this file has format 3, written for a newer version\n\
               hint: this version reads format 2\n";
    assert_eq!(said_with(r#""format": 2"#, r#""format": 3"#), new);
}

#[test]
fn upgrade_rewrites_all_files_or_none() {
    let folder = Folder::new("upgrade");
    folder.file("old.json", &old_scenario()).file("new.json", RIGHT).file("other.json", "{}");
    let said = folder.refused("upgrade old.json other.json");
    assert_eq!(said, "error: other.json: this is neither a scenario nor a failure file\n");
    let text = |name| std::fs::read_to_string(folder.0.join(name)).unwrap();
    assert_eq!(text("old.json"), old_scenario());
    let output = folder.run("upgrade old.json new.json");
    assert_eq!(output.status.code(), Some(0));
    let printed = String::from_utf8(output.stdout).unwrap();
    assert_eq!(printed, "old.json: upgraded\nnew.json: up to date\n");
    let upgraded = RIGHT.replace("\"format\": 2, ", "\"format\": 2,\n  ");
    assert_eq!((text("old.json"), text("new.json")), (upgraded, RIGHT.to_owned()));
    assert_eq!(folder.names("."), ["new.json", "old.json", "other.json"]);
}
