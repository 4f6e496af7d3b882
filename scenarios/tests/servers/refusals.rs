//! Addresses at which no server of the right kind listens, and damaged files of `--save`.

use std::io::Write;
use std::net::TcpListener;

use serde_json::json;

use crate::lab::{Lab, free_port};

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
