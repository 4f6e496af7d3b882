//! The story of a run with an outage tells what has decided it.

use serde_json::json;

use crate::support::folder::Folder;

fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_story_tells_what_has_decided() {
    let folder = Folder::new("outages");
    for (name, line) in [
        ("hdfs-name-node-hangs", "An administrator sends `hang the NameNode` to nn1."),
        ("hdfs-journals-restart", "nn1 skips jn1 until the next segment."),
        ("hdfs-journals-restart", "JournalNodes, and lacks jn1, jn2"),
        ("../regressions/hdfs-journals-refuse", "ipc.client.connect.max.retries 10"),
        ("sentinel-old-master-returns", "selects a:"),
        ("sentinel-old-master-returns", "a server without the write can take over"),
        ("kafka-quorum-down", "q3 needs a majority of the voters q1, q2, q3, and finds q3"),
    ] {
        let file = format!("{}/tests/testdata/outages/{name}.json", env!("CARGO_MANIFEST_DIR"));
        folder.file("incident.json", &std::fs::read_to_string(file).unwrap());
        let (_, out, _) = folder.texts("incident.json --no-files");
        assert!(unwrapped(&out).contains(line), "{line}: {out}");
    }
}

#[test]
fn a_lesson_tells_the_commands_that_have_no_caption() {
    let folder = Folder::new("outages");
    for (lesson, untold) in [("rcl-ask-during-migration", 4), ("sen-manual-failover", 0)] {
        let (_, out, _) = folder.texts(&format!("{lesson} --no-files"));
        assert_eq!(out.matches("An administrator sends `").count(), untold, "{out}");
    }
}

#[test]
fn a_leader_that_is_elected_again_does_not_return_as_leader() {
    let folder = Folder::new("outages");
    folder.file("down.json", include_str!("../../testdata/outages/zookeeper-majority-down.json"));
    let (_, out, _) = folder.texts("down.json --no-files");
    assert!(out.contains("s3 leads epoch 2"), "{out}");
    assert!(!unwrapped(&out).contains("returns as leader"), "{out}");
}

#[test]
fn a_broker_that_its_controller_elects_later_does_not_return_as_leader() {
    let words = "kafka-last-replica-standing@elr --set config.min.insync.replicas=1 --no-files";
    let (_, out, _) = Folder::new("outages").texts(words);
    assert!(out.contains("A restarts") && out.contains("A leads p0 in leader epoch 3"), "{out}");
    assert!(!unwrapped(&out).contains("returns as leader"), "{out}");
}

#[test]
fn a_coordinator_does_not_return_in_the_phase_of_a_later_transaction() {
    let folder = Folder::new("outages");
    let write = |at: &str| json!({"at": at, "do": {"write": {"key": "x", "value": 1}}});
    let crash = json!({"at": "1s", "do": {"crash": "co"}, "lasts": "300ms"});
    let with_empty_log = json!([crash, write("1400ms"), write("1500ms")]);
    let with_decision = json!([write("500ms"), crash, write("1400ms")]);

    for steps in [with_empty_log, with_decision] {
        folder.file("co.json", &json!({"protocol": "2pc", "steps": steps}).to_string());
        let (_, out, _) = folder.texts("co.json --no-files");
        assert!(out.contains("co restarts") && out.contains("co starts T2"), "{out}");
        assert!(!unwrapped(&out).contains("returns as"), "{out}");
    }
}

#[test]
fn a_command_that_is_described_in_words_is_translated() {
    let folder = Folder::new("outages");
    folder.file("weight.json", include_str!("../../testdata/outages/vrrp-weight-too-small.json"));
    let (_, out, _) = folder.texts("weight.json --no-files --lang zh");
    assert!(out.contains("使服务失效") && !out.contains("fail the service"), "{out}");
}

#[test]
fn a_lesson_prints_the_split_that_the_manual_shows() {
    let command = "sen-failover-end-to-end --no-files";
    let (_, out, _) = Folder::new("outages").texts(command);
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/outages.md");
    let text = std::fs::read_to_string(path).unwrap();
    let (_, after) = text.split_once(&format!("partitura {command}\n```")).unwrap();
    let (_, block) = after.split_once("```text\n").unwrap();
    let (split, _) = block.split_once("```").unwrap();
    assert!(unwrapped(&out).contains(&unwrapped(split)), "{out}");
}
