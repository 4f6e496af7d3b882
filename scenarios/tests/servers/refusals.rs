//! Addresses at which no server of the right kind listens, and damaged files of `--save`.

use std::io::{Read, Write};
use std::net::TcpListener;

use serde_json::json;

use crate::lab::{Lab, SECRET, free_port};

#[test]
fn a_refused_connection_and_a_silent_server_have_their_messages() {
    let lab = Lab::new("refused");
    let closed = free_port();
    for scheme in ["redis", "etcd", "zookeeper"] {
        let refusal = lab.refusal(&format!("{scheme}://127.0.0.1:{closed}"));
        assert!(refusal.contains("cannot connect: connection refused"), "{refusal}");
    }
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let refusal = lab.refusal(&format!("redis://{}", silent.local_addr().unwrap()));
    assert!(refusal.contains("does not reply within 3 s"), "{refusal}");
}

#[test]
fn an_endless_reply_is_cut() {
    let lab = Lab::new("endless");
    for (scheme, begin, repeated) in [
        ("redis", "", "*1\r\n"),
        ("redis", "$999999999\r\n", "x"),
        ("etcd", "HTTP/1.0 200 OK\r\n\r\n", "["),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        #[expect(clippy::disallowed_methods, reason = "the mock is a real server")]
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.write_all(begin.as_bytes()).unwrap();
            let chunk = repeated.repeat(10_000);
            while stream.write_all(chunk.as_bytes()).is_ok() {}
        });
        let refusal = lab.refusal(&format!("{scheme}://{address}"));
        assert!(refusal.contains("check the port and the kind of server"), "{refusal}");
        server.join().unwrap();
    }
}

#[test]
fn a_saved_file_with_impossible_roles_is_refused() {
    let lab = Lab::new("saved");
    let member = |address: &str, master: &str| {
        json!({
            "address": address, "role": {"replica": {"master": master, "has_link": true}},
            "state": "up", "settings": {}, "not_modeled": [], "unreached": [],
            "is_in_container": false, "has_renamed_commands": false,
        })
    };
    let system = json!({
        "kind": "replication", "name": "a:1", "product": "Redis", "version": [7, 0, 15],
        "is_stopped": false, "may_have_sentinels": false,
        "members": [member("a:1", "b:1"), member("b:1", "a:1")],
    });
    let file = json!({"format": "partitura-servers/1", "is_in_pod": false, "systems": [system]});
    lab.write("saved.json", &file.to_string());
    let refusal = lab.refusal("saved.json");
    assert!(refusal.contains("saved.json: the role of a:1 does not fit"), "{refusal}");
}

/// A server that answers one request on each connection. Returns its address.
#[expect(clippy::disallowed_methods, reason = "the mock is a real server")]
fn mock(reply: impl Fn(&str) -> String + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let mut request = [0; 1_000];
            let length = stream.read(&mut request).unwrap();
            let text = reply(&String::from_utf8_lossy(&request[..length]));
            stream.write_all(text.as_bytes()).unwrap();
        }
    });
    address
}

/// An etcd with an alarm and without a status, which gives this response for its list.
fn mock_etcd(list: &'static str) -> String {
    mock(move |request| {
        let response = match request.split(' ').nth(1).unwrap() {
            "/version" => r#"200 {"etcdserver": "3.5.30"}"#,
            "/health" => r#"503 {"health": "false", "reason": "ALARM NOSPACE"}"#,
            "/v3/cluster/member/list" => list,
            _ => "403 {}",
        };
        let (status, body) = response.split_once(' ').unwrap();
        format!("HTTP/1.0 {status} Status\r\n\r\n{body}")
    })
}

#[test]
fn a_server_that_serves_no_client_is_refused_with_its_state() {
    let lab = Lab::new("states");
    let redis = |error: &'static str| mock(move |_| format!("-{error}\r\n"));
    for (scheme, address, expected) in [
        ("redis", redis("ERR max number of clients reached"), "`maxclients`"),
        ("redis", redis("BUSY Redis is busy running a script."), "`BUSY`"),
        ("etcd", mock_etcd("400 CommonName of client sending a request"), "common name"),
        ("etcd", mock_etcd(r#"503 {"message": "etcdserver: request timed out"}"#), "no quorum"),
    ] {
        let refusal = lab.refusal(&format!("{scheme}://{address}"));
        assert!(refusal.contains(expected), "{refusal}");
    }
}

#[test]
fn an_etcd_that_hides_its_status_shows_an_alarm_in_its_health() {
    let list = r#"200 {"header": {"member_id": "1"},
        "members": [{"ID": "1", "peerURLs": ["http://127.0.0.1:2380"]}]}"#;
    let audit = Lab::new("health").audit_as_is(&format!("etcd://{}", mock_etcd(list)));
    assert!(audit.verdict().starts_with("✕ writes are already stopped"), "{}", audit.verdict());
}

/// A healthy etcd that lists the others from the id 9 on, and has a connection to the id 10.
fn mock_leader(others: &[String]) -> String {
    let mut members = vec![json!({"ID": "1", "peerURLs": ["http://127.0.0.1:2380"]})];
    for (address, id) in others.iter().zip(9_u8..) {
        members.push(json!({
            "ID": id.to_string(), "peerURLs": [format!("http://127.0.0.{id}:2380")],
            "clientURLs": [format!("http://{address}")],
        }));
    }
    let all = json!({
        "etcdserver": "3.5.30", "header": {"member_id": "1"}, "leader": "1", "members": members,
    });
    mock(move |request| {
        let metric = r#"etcd_network_active_peers{Local="1",Remote="a"} 1"#;
        let body = if request.contains("/metrics") { metric.to_owned() } else { all.to_string() };
        format!("HTTP/1.0 200 OK\r\n\r\n{body}")
    })
}

#[test]
fn an_etcd_that_only_its_peers_reach_is_disputed() {
    let lab = Lab::new("active-peer");
    let leader = mock_leader(&[mock_etcd("403 {}"), format!("127.0.0.1:{}", free_port())]);
    lab.audit_as_is(&format!("etcd://{leader} --save saved.json"));
    assert!(lab.read("saved.json").contains("\"disputed\""));
}

#[test]
fn a_learner_that_serves_no_login_does_not_end_the_audit() {
    let learner = mock(|request| {
        let (status, message) = if request.contains("/authenticate") {
            (503, "etcdserver: rpc not supported for learner")
        } else {
            (400, "etcdserver: user name is empty")
        };
        let body = json!({"etcdserver": "3.5.30", "message": message});
        format!("HTTP/1.0 {status} Status\r\n\r\n{body}")
    });
    let address = format!("etcd://root:{SECRET}@{}", mock_leader(&[learner]));
    assert_eq!(Lab::new("learner").audit_as_is(&address).processes().len(), 2);
}

/// A ZooKeeper with the id 1, which lists itself and the others.
fn mock_zookeeper(mode: &'static str, mntr: &'static str, others: &[&str]) -> String {
    let own = format!("tickTime=2000\nserverId=1\nserver.1=127.0.0.1:1:2;{}", free_port());
    let mut conf = vec![own];
    for (address, id) in others.iter().zip(2_u8..) {
        conf.push(format!("server.{id}=127.0.0.1:1:2;{address}"));
    }
    let shows_conf = !others.is_empty();
    mock(move |request| match request.trim() {
        "srvr" => format!("Zookeeper version: 3.8.0\nMode: {mode}\n"),
        "conf" if shows_conf => conf.join("\n"),
        "mntr" => mntr.to_owned(),
        _ => String::new(),
    })
}

#[test]
fn the_others_tell_whether_a_zookeeper_without_an_answer_is_up() {
    let lab = Lab::new("silent-voter");
    let follower = mock_zookeeper("follower", "", &[]);
    let refusing = format!("127.0.0.1:{}", free_port());
    let closing = mock(|_| String::new());
    for (mode, mntr, second, third, expected) in [
        ("leader", "zk_synced_followers\t2", &follower, &refusing, "up"),
        ("leader", "zk_synced_followers\t2", &follower, &closing, "up"),
        ("leader", "zk_synced_followers\t1", &follower, &refusing, "down"),
        ("leader", "zk_synced_followers\t1", &closing, &refusing, "disputed"),
        ("leader", "mntr is not in the whitelist", &follower, &refusing, "disputed"),
        ("follower", "", &follower, &refusing, "up"),
    ] {
        let first = mock_zookeeper(mode, mntr, &[second.as_str(), third.as_str()]);
        lab.audit_as_is(&format!("zookeeper://{first} --save saved.json"));
        let saved: serde_json::Value = lab.read("saved.json").parse().unwrap();
        assert_eq!(saved["systems"][0]["members"][2]["state"], expected, "{mode}: {mntr}");
    }
}

#[test]
fn a_saved_file_omits_later_fields_that_have_their_default() {
    let lab = Lab::new("later-fields");
    lab.audit_as_is(&format!("etcd://{} --save saved.json", mock_leader(&[])));
    let saved = lab.read("saved.json");
    for key in ["aliases", "needs_replicas", "shows_sentinel_rights", "obstacle"] {
        assert!(!saved.contains(key), "{saved}");
    }
}

#[test]
fn a_mistyped_address_is_not_repeated() {
    let lab = Lab::new("mistyped");
    for address in [
        "db:6379".to_owned(),
        format!("db:6379,password={SECRET}"),
        format!("redis://db:6379@{SECRET}"),
        format!("db,{SECRET}"),
        format!(". db,{SECRET}"),
        format!("{SECRET}@db/0"),
        format!("redis://db?password=a@{SECRET}"),
        format!("redis://db:6379;password=a@{SECRET}"),
        format!("redis://db/?auth=a@{SECRET}"),
    ] {
        assert!(lab.refusal(&address).contains("`redis://HOST:PORT`"), "{address}");
    }
}

#[test]
fn options_within_one_argument_are_not_repeated() {
    let lab = Lab::new("joined");
    for argument in [format!("--host db1 -a {SECRET}"), format!("--seeds=3 -a {SECRET}")] {
        let output = lab.command("partitura audit saved.json").arg(argument).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2));
        assert!(message.contains("remove its quotes") && !message.contains(SECRET), "{message}");
    }
}
