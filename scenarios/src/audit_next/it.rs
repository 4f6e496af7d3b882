//! `partitura audit`: verdicts that follow from the rules of the real systems, the gate, and files.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use serde_json::Value;

use crate::folder::{Folder, assert_result};

/// Two of its three Sentinels are on the host of the master, 192.0.2.1.
const SENTINEL: &str = include_str!("../../examples/deployment/sentinel.conf");
const SECRET: &str = "hunter2-is-secret";

fn folder(name: &str, text: &str) -> Folder {
    let folder = Folder::new("audit");
    folder.file(name, text);
    folder
}

/// The exit code and the JSON of an audit.
fn audit(folder: &Folder, words: &str) -> (i32, Value) {
    let (code, out, notes) = folder.texts(&format!("audit {words} --seeds 2 --format json"));
    (code, out.parse().unwrap_or_else(|_| panic!("{out}{notes}")))
}

fn rows<'a>(audit: &'a Value, fault: &str, target: &str) -> Vec<&'a Value> {
    let all = audit["results"].as_array().unwrap().iter();
    all.filter(|row| row["fault"] == fault && row["target"] == target).collect()
}

/// What happens to the writes of each group if a host goes down.
fn writes<'a>(audit: &'a Value, host: &str) -> Vec<&'a str> {
    rows(audit, "host-down", host).iter().map(|row| row["writes"].as_str().unwrap()).collect()
}

/// `CLUSTER NODES` of three shards, each with the hosts of its master and its replica.
fn cluster_nodes(shards: [(u8, u8); 3]) -> String {
    let slots = ["0-5460", "5461-10922", "10923-16383"];
    let mut lines = Vec::new();
    for (number, ((master, replica), slots)) in (1..).zip(shards.into_iter().zip(slots)) {
        let id = format!("{number}").repeat(40);
        let other = format!("{}", number + 3).repeat(40);
        let flags = if number == 1 { "myself,master" } else { "master" };
        let state = format!("0 0 {number} connected");
        lines.push(format!(
            "{id} 192.0.2.{master}:700{number}@1700{number} {flags} - {state} {slots}"
        ));
        lines
            .push(format!("{other} 192.0.2.{replica}:701{number}@1701{number} slave {id} {state}"));
    }
    lines.join("\n") + "\n"
}

#[test]
#[cfg_attr(unoptimized, ignore = "many runs: cargo test --release")]
fn sentinels_beside_their_master_cannot_replace_it_until_the_advice_is_taken() {
    let folder = folder("sentinel.conf", SENTINEL);
    let (code, before) = audit(&folder, "sentinel.conf --no-files");
    assert_eq!((code, writes(&before, "192.0.2.1")), (1, vec!["stop"]));
    assert_eq!(writes(&before, "192.0.2.3"), ["unaffected"]);
    let why = rows(&before, "host-down", "192.0.2.1")[0]["why"].as_str().unwrap();
    assert!(why.contains("quorum 2"), "{why}");

    let change = before["advice"][0]["set"][0].as_str().unwrap();
    let (code, after) = audit(&folder, &format!("sentinel.conf --no-files --set {change}"));
    assert_eq!((code, writes(&after, "192.0.2.1")), (0, vec!["resume"]));
    let times = &rows(&after, "host-down", "192.0.2.1")[0]["accepted_again_ms"];
    // `down-after-milliseconds`, and a failover.
    assert!((5_000..9_000).contains(&times["p50"].as_u64().unwrap()), "{times}");
}

#[test]
#[cfg_attr(unoptimized, ignore = "many runs: cargo test --release")]
fn limits_fail_a_deployment_that_survives_each_host() {
    let folder = folder("sentinel.conf", &SENTINEL.replace("192.0.2.1 26380", "192.0.2.3 26379"));
    let words = "audit sentinel.conf --seeds 2";
    assert_result(&folder, words, 0, "writes survive the loss of any one host");
    assert_result(&folder, &format!("{words} --max-outage 3s"), 1, "exceeds `--max-outage`");
    assert_result(&folder, &format!("{words} --max-loss 1s"), 1, "exceeds `--max-loss`");

    let (_, zones) = audit(&folder, "sentinel.conf --no-files --zone a=192.0.2.1,192.0.2.2");
    assert_eq!(rows(&zones, "zone-down", "a")[0]["writes"], "stop");
    let (_, pairs) = audit(&folder, "sentinel.conf --no-files --failures 2");
    let both = rows(&pairs, "host-down-together", "192.0.2.1,192.0.2.2");
    assert_eq!(both[0]["writes"], "stop");
}

#[test]
#[cfg_attr(unoptimized, ignore = "many runs: cargo test --release")]
fn a_cluster_needs_a_majority_of_its_masters_and_a_server_for_each_slot() {
    let of = |shards, words: &str| {
        let folder = folder("nodes.txt", &cluster_nodes(shards));
        audit(&folder, &format!("nodes.txt --no-files --set cluster-node-timeout=2000 {words}")).1
    };
    assert_eq!(writes(&of([(1, 2), (2, 3), (3, 1)], ""), "192.0.2.1"), ["resume"; 3]);
    assert_eq!(writes(&of([(1, 2), (1, 3), (3, 2)], ""), "192.0.2.1"), ["stop"; 3]);
    let pair = [(1, 1), (2, 3), (3, 2)];
    assert_eq!(writes(&of(pair, ""), "192.0.2.1"), ["stop"; 3]);
    let partial = of(pair, "--set cluster-require-full-coverage=no");
    assert_eq!(writes(&partial, "192.0.2.1"), ["stop", "unaffected", "unaffected"]);
}

#[test]
#[cfg_attr(unoptimized, ignore = "many runs: cargo test --release")]
fn an_ensemble_needs_a_majority_of_its_voters() {
    let zookeeper = "tickTime=500\ninitLimit=10\nsyncLimit=4\nclientPort=2181\n\
        server.1=a:2888:3888\nserver.2=a:2889:3889\nserver.3=b:2888:3888\n\
        server.4=c:2888:3888:observer\n";
    let (code, found) = audit(&folder("zoo.cfg", zookeeper), "zoo.cfg --no-files");
    assert_eq!(code, 1);
    assert_eq!(
        ["a", "b", "c"].map(|host| writes(&found, host)[0]),
        ["stop", "resume", "unaffected"]
    );

    let etcd = "name: a\ninitial-cluster: a=http://a:2380,b=http://b:2380,c=http://c:2380\n";
    let (code, found) = audit(&folder("etcd.yml", etcd), "etcd.yml --no-files");
    assert_eq!((code, writes(&found, "b")), (0, vec!["resume"]));
}

#[test]
#[cfg_attr(unoptimized, ignore = "many runs: cargo test --release")]
fn each_row_has_a_scenario_and_no_output_has_a_password() {
    let secrets = format!("sentinel auth-pass orders {SECRET}\nuser default on >{SECRET} ~*\n");
    let folder = folder("sentinel.conf", &format!("{SENTINEL}{secrets}"));
    let (_, found) = audit(&folder, "sentinel.conf --out out --junit audit.xml");
    let command = rows(&found, "host-down", "192.0.2.1")[0]["command"].as_str().unwrap();
    assert_result(&folder, command.strip_prefix("partitura ").unwrap(), 1, "is not served");
    assert_eq!(folder.read("audit.xml").matches("<failure").count(), 1);

    let scenarios =
        folder.names("out/scenarios").into_iter().map(|name| format!("scenarios/{name}"));
    for file in scenarios.chain(["report.html", "audit.json", "../audit.xml"].map(str::to_owned)) {
        assert!(!folder.read(&format!("out/{file}")).contains(SECRET), "{file}");
    }
}

#[test]
fn an_error_has_its_line_but_not_its_text() {
    let folder = folder("sentinel.conf", &format!("sentinel monitor orders a {SECRET} 2\n"));
    let (code, out, notes) = folder.texts("audit sentinel.conf");
    assert!(code == 2 && notes.contains("sentinel.conf:1"), "{notes}");
    assert!(!(out + &notes).contains(SECRET), "{notes}");
    assert_eq!(folder.names("."), ["sentinel.conf"]);
}
