use partitura::Problem;

use super::{Input, of_inputs, setting};
use crate::audit::deployment::{Deployment, Kind, Role};

const SENTINEL: &str = "port 26379
sentinel monitor shop 192.0.2.1 6379 2
sentinel down-after-milliseconds shop 4000
sentinel auth-pass shop hunter2
sentinel known-slave shop 192.0.2.2 6379
sentinel known-sentinel shop 192.0.2.1 26379 aa
sentinel known-sentinel shop 192.0.2.3 26379 cc
";

const MASTERS: &str = "name shop ip 192.0.2.1 port 6379 flags master down-after-milliseconds 3000 \
    num-slaves 1 num-other-sentinels 2 quorum 2 failover-timeout 9000 parallel-syncs 1";

const ZOO: &str = "tickTime=1000
clientPort=2181
minSessionTimeout=-1
server.10=[2001:db8::1]:2888:3888:observer;2182
server.1=192.0.2.1:2888:3888
server.2=ZK2.example:2888:3888
";

fn of_texts(files: &[(&str, &str)]) -> Result<Deployment, Problem> {
    let inputs: Vec<Input> = files
        .iter()
        .map(|&(path, text)| Input {
            path: path.to_owned(),
            text: text.to_owned(),
            is_named: false,
        })
        .collect();
    of_inputs(&inputs)
}

fn piped(text: &str) -> Deployment {
    of_texts(&[("-", text)]).unwrap()
}

fn error(files: &[(&str, &str)]) -> String {
    of_texts(files).unwrap_err().to_string()
}

fn addresses(deployment: &Deployment) -> Vec<String> {
    deployment.systems[0].processes.iter().map(|process| process.address.to_string()).collect()
}

fn nodes() -> String {
    let [first, second, third] = ["a", "b", "c"].map(|digit| digit.repeat(40));
    format!(
        "{first} 192.0.2.1:7000@17000 myself,master - 0 0 1 connected 0-99 100 [5->-{second}]\n\
         {third} 192.0.2.3:7000 slave,fail {first} 0 0 1 disconnected\n\
         {second} 192.0.2.2:7000@17000,db2 master - 0 0 2 connected 101-16383\n"
    )
}

#[test]
fn lone_sentinel_is_on_the_server_host_without_one() {
    let deployment = piped(SENTINEL);
    let expected = ["1:6379", "1:26379", "2:6379", "2:26379", "3:26379"];
    assert_eq!(addresses(&deployment), expected.map(|end| format!("192.0.2.{end}")));
    assert_eq!(deployment.systems[0].processes[4].settings["down-after-milliseconds"], "4000");
    assert!(!format!("{deployment:?}").contains("hunter2"));
}

#[test]
fn form_of_a_paste_does_not_matter() {
    let text = SENTINEL.replace('\n', "\r\n  ").replace("monitor shop", "MONITOR \"shop\"");
    assert_eq!(piped(&format!("me@box:~$ cat sentinel.conf\n{text}$")), piped(SENTINEL));
}

#[test]
fn forms_of_a_reply_agree() {
    let words: Vec<&str> = MASTERS.split(' ').collect();
    let terminal: Vec<String> = words.iter().map(|word| format!(" 1) \"{word}\"")).collect();
    let map: Vec<String> =
        words.chunks(2).map(|pair| format!("1# \"{}\" => \"{}\"", pair[0], pair[1])).collect();
    let deployment = piped(&words.join("\n"));
    assert_eq!(addresses(&deployment).len(), 5);
    assert_eq!(piped(&terminal.join("\n")), deployment);
    assert_eq!(piped(&map.join("\n")), deployment);
}

#[test]
fn running_state_overrides_the_file_and_its_includes() {
    let deployment = of_texts(&[
        ("a/base.conf", "appendonly no\nsave 900 1\nmaxmemory 1gb"),
        ("a/get.txt", "appendonly\nyes\n"),
        ("a/notes.txt", "save the date"),
        ("a/redis.conf", "include /etc/base.conf\nbind 192.0.2.1\nport 6379\nsave 60 5"),
    ])
    .unwrap();
    let settings = &deployment.systems[0].processes[0].settings;
    assert_eq!(settings["appendonly"], "yes");
    assert_eq!(settings["save"], "900 1 60 5");
    assert!(deployment.assumed.concat().contains("`appendonly`"));
    assert!(deployment.not_modeled.contains("maxmemory"));
    assert_eq!((deployment.files_read, deployment.files_skipped), (3, 1));
}

#[test]
fn peers_do_not_inherit_a_priority() {
    let conf = "slaveof 192.0.2.1 6379\nslave-priority 0\nappendonly yes";
    let deployment = of_texts(&[("192.0.2.2/redis.conf", conf)]).unwrap();
    let processes = &deployment.systems[0].processes;
    assert_eq!(processes[0].settings.len(), 1);
    assert_eq!(processes[1].settings["replica-priority"], "0");
}

#[test]
fn concatenated_outputs_describe_one_cluster() {
    let deployment = piped(&format!("{0}{0}cluster-node-timeout\n3000\n", nodes()));
    let processes = &deployment.systems[0].processes;
    let slots = std::iter::once(0..=100).collect();
    assert_eq!(processes[0].role, Role::Master { slots });
    assert_eq!(processes[1].settings["cluster-node-timeout"], "3000");
    assert!(processes[2].is_down);
}

#[test]
fn truncated_outputs_are_refused() {
    let nodes = nodes();
    for text in [
        &nodes[..nodes.len() - 2],
        &nodes[..nodes.len() - 30],
        nodes.split_once('\n').unwrap().1,
        "role:master\nconnected_slaves:2\nslave0:ip=192.0.2.2,port=6379,state=online",
        "appendonly\nyes\nrequirepass",
    ] {
        assert!(error(&[("-", text)]).contains("truncated"), "{text}");
    }
}

#[test]
fn contradiction_names_both_lines() {
    let other = SENTINEL.replace("192.0.2.1 6379", "192.0.2.9 6379");
    let message = error(&[("a/s.conf", SENTINEL), ("b/s.conf", other.as_str())]);
    assert!(message.starts_with("b/s.conf:2:1: this contradicts a/s.conf:2"), "{message}");
    let message = error(&[
        ("a", "bind 192.0.2.1\nreplicaof 192.0.2.2 6379"),
        ("b", "bind 192.0.2.2\nreplicaof 192.0.2.1 6379"),
    ]);
    assert!(message.contains("cycle"), "{message}");
}

#[test]
fn templates_are_refused_without_quoting_them() {
    for value in ["{{ hunter2 }}", "${hunter2}", "<hunter2>", "%hunter2%"] {
        let message = error(&[("-", SENTINEL.replace("4000", value).as_str())]);
        assert!(message.starts_with("-:3:1: this line is an unfilled template"), "{message}");
        assert!(!message.contains("hunter2"));
    }
}

#[test]
fn zookeeper_servers_are_sorted_by_id() {
    let unbound = ZOO.replace("192.0.2.1", "0.0.0.0");
    let deployment = of_texts(&[("a/zoo.cfg", ZOO), ("b/zoo.cfg", unbound.as_str())]).unwrap();
    assert_eq!(
        addresses(&deployment),
        ["192.0.2.1:2181", "zk2.example:2181", "[2001:db8::1]:2182"]
    );
    let observer = &deployment.systems[0].processes[2];
    assert_eq!(observer.role, Role::Observer);
    assert_eq!(observer.settings.len(), 1);
}

#[test]
fn etcd_member_list_overrides_the_initial_cluster() {
    let yaml = "name: one\nelection-timeout: 2500 # ms\ninitial-cluster: one=http://192.0.2.1:2380";
    let list = "1f, started, one, http://192.0.2.1:2380, http://192.0.2.1:2379, false\n\
        2f, started, two, http://192.0.2.2:2380, http://192.0.2.2:2379, true";
    let deployment = of_texts(&[("etcd.yml", yaml), ("list", list)]).unwrap();
    let learner = &deployment.systems[0].processes[1];
    assert_eq!(learner.role, Role::Observer);
    assert_eq!(learner.settings["election-timeout"], "2500");
}

#[test]
fn settings_are_canonical_and_valid() {
    let limits = setting(Kind::Cluster, "client-output-buffer-limit", "normal 0 0 0 slave 2MB 1 9");
    assert_eq!(limits.unwrap().unwrap().1, "replica 2mb 1 9");
    let alias = setting(Kind::Sentinel, "primary-reboot-down-after-period", "0");
    assert_eq!(alias.unwrap().unwrap().0, "master-reboot-down-after-period");
    assert_eq!(setting(Kind::Sentinel, "cluster-node-timeout", "5000"), Ok(None));
    assert!(setting(Kind::Replication, "appendfsync", "often").is_err());
}

#[test]
fn every_prefix_is_read_or_has_a_hint() {
    for text in [SENTINEL.to_owned(), ZOO.to_owned(), nodes(), MASTERS.replace(' ', "\n")] {
        for end in 0..text.len() {
            let problem = of_texts(&[("-", &text[..end])]).err();
            assert!(problem.is_none_or(|problem| problem.hint.is_some()));
        }
    }
}
