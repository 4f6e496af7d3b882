//! etcd and ZooKeeper.

use std::fmt::Write as _;
use std::io::{Read, Write};
use std::net::TcpStream;

use crate::lab::{HOSTS, Lab, SECRET, free_port, wait_until};

#[test]
fn etcd_survives_one_loss_and_not_a_second() {
    let mut lab = Lab::new("etcd");
    lab.write_certificates();
    let (port, peer) = (free_port(), free_port());
    let members = HOSTS.map(|host| format!("{host}=http://{host}:{peer}")).join(",");
    for host in HOSTS {
        let line = format!(
            "etcd --name {host} --initial-cluster {members} --election-timeout 1500 \
             --listen-peer-urls http://{host}:{peer} \
             --initial-advertise-peer-urls http://{host}:{peer} \
             --listen-client-urls https://{host}:{port} \
             --advertise-client-urls https://{host}:{port} \
             --cert-file own.crt --key-file own.key --trusted-ca-file ca.crt --client-cert-auth"
        );
        lab.start(host, &line);
    }
    let [first, second, third] = HOSTS.map(|host| format!("{host}:{port}"));
    let tls = "--cacert ca.crt --cert own.crt --key own.key";
    let takes_writes = |lab: &Lab, member: &str| {
        lab.run(&format!("etcdctl --endpoints https://{member} {tls} put x 1")).status.success()
    };
    for member in [&first, &second, &third] {
        wait_until("etcd takes writes", || takes_writes(&lab, member));
    }
    let address = format!("etcd://{first} {tls}");
    let before = lab.audit(&address);
    assert_eq!(before.processes(), [&first, &second, &third].map(|it| format!("{it} voter")));
    assert!(before.verdict().starts_with('✓') && !before.stops_without(&third));
    assert!(!before.verdict().contains("provided"), "{}", before.verdict());
    let limited = lab.audit(&format!("{address} --max-outage 60s"));
    assert!(
        limited.verdict().contains("default of `heartbeat-interval` ("),
        "{}",
        limited.verdict()
    );
    let refusal = lab.refusal(&format!("redis://:{SECRET}@{first} {tls}"));
    assert!(refusal.contains("as Redis does") || refusal.contains("within 3 s"), "{refusal}");

    lab.kill(HOSTS[2]);
    wait_until("writes resume", || takes_writes(&lab, &first));
    let after = lab.audit(&address);
    assert!(after.processes().contains(&format!("{third} voter down")));
    assert!(
        after.verdict().starts_with("✕ writes to ensemble stop") && after.stops_without(&second)
    );

    lab.kill(HOSTS[1]);
    assert!(!takes_writes(&lab, &first));
    assert!(lab.audit(&address).verdict().starts_with("✕ writes are already stopped"));
}

#[test]
fn the_gateway_of_etcd_needs_a_certificate_that_is_valid_for_a_client() {
    let mut lab = Lab::new("gateway");
    lab.write_certificates();
    lab.write("usage", "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth\n");
    lab.run("openssl x509 -req -in own.csr -CA ca.crt -CAkey ca.key -extfile usage -out only.crt");
    let member = format!("127.0.0.1:{}", free_port());
    let peer = format!("http://127.0.0.1:{}", free_port());
    let line = format!(
        "etcd --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} \
         --initial-cluster default={peer} \
         --listen-client-urls https://{member} --advertise-client-urls https://{member} \
         --cert-file only.crt --key-file own.key --trusted-ca-file ca.crt --client-cert-auth"
    );
    lab.start("etcd", &line);
    let tls = "--cacert ca.crt --cert own.crt --key own.key";
    let put = format!("etcdctl --endpoints https://{member} {tls} put x 1");
    wait_until("etcd takes writes", || lab.run(&put).status.success());
    let refusal = lab.refusal(&format!("etcd://{member} {tls}"));
    assert!(refusal.contains("`clientAuth`") && refusal.contains("`trusted-ca-file`"), "{refusal}");
}

fn serves(host: &str, port: u16) -> bool {
    let Ok(mut stream) = TcpStream::connect((host, port)) else { return false };
    let mut reply = String::new();
    let _closed = stream.write_all(b"srvr").and_then(|()| stream.read_to_string(&mut reply));
    reply.contains("Mode: ")
}

#[test]
fn zookeeper_survives_one_loss_and_not_a_second() {
    let mut lab = Lab::new("zookeeper");
    let [port, peer, election] = [free_port(), free_port(), free_port()];
    let mut servers = String::new();
    for (host, id) in HOSTS.iter().zip(1..) {
        writeln!(servers, "server.{id}={host}:{peer}:{election}").unwrap();
    }
    for (host, id) in HOSTS.iter().zip(1..) {
        // By default, `conf` is refused.
        let words = if id == 2 { "srvr,mntr,conf" } else { "srvr,mntr" };
        let file = format!(
            "tickTime=1000\ninitLimit=20\nsyncLimit=4\ndataDir={host}\nclientPort={port}\n\
             clientPortAddress={host}\nadmin.enableServer=false\n\
             4lw.commands.whitelist={words}\n{servers}"
        );
        lab.write(&format!("{host}/zoo.cfg"), &file);
        lab.write(&format!("{host}/myid"), &id.to_string());
        let java = "java -Xmx128m -XX:TieredStopAtLevel=1 -cp /usr/share/java/zookeeper.jar";
        let main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
        lab.start(host, &format!("{java} {main} {host}/zoo.cfg"));
    }
    wait_until("ZooKeeper serves", || HOSTS.iter().all(|host| serves(host, port)));
    let [first, second, third] = HOSTS.map(|host| format!("{host}:{port}"));
    let address = format!("zookeeper://{first}");
    let before = lab.audit(&format!("{address} --save saved.json"));
    assert_eq!(before.processes(), [&first, &second, &third].map(|it| format!("{it} voter")));
    assert!(before.verdict().starts_with('✓') && !before.stops_without(&third));
    assert!(before.0["remarks"].to_string().contains("as the others (`conf` is refused)"));
    assert!(lab.read("saved.json").contains("\"syncLimit\": \"4\""));

    lab.kill(HOSTS[2]);
    // The others may first have to elect a leader.
    wait_until("the audit sees two members", || {
        let saving = format!("partitura audit {address} --save saved.json --no-files --seeds 1");
        lab.run(&saving).status.code() == Some(1)
            && lab.read("saved.json").matches("\"up\"").count() == 2
    });
    let after = lab.audit("saved.json");
    assert!(after.processes().contains(&format!("{third} voter down")));
    assert!(
        after.verdict().starts_with("✕ writes to ensemble stop") && after.stops_without(&second)
    );

    // The leader counts only one follower.
    let silent = std::net::TcpListener::bind(&third).unwrap();
    assert!(lab.audit(&address).verdict().starts_with("✕ writes to ensemble stop"));
    drop(silent);

    lab.kill(HOSTS[1]);
    wait_until("ZooKeeper stops", || !serves(HOSTS[0], port));
    assert!(lab.refusal(&address).contains("belongs to no quorum"));
}
