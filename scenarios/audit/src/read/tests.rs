//! What the readers make of configuration files and replies.

use partitura::Problem;

use super::{Input, of_inputs, paths, setting};
use crate::deployment::{Condition, Deployment, Kind, Role};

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

pub(super) fn of_texts(files: &[(&str, &str)]) -> Result<Deployment, Problem> {
    let inputs: Vec<Input> = files
        .iter()
        .map(|&(path, text)| Input {
            path: path.to_owned(),
            text: text.to_owned(),
            ..Input::default()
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
    assert_eq!((deployment.files_read, deployment.files_skipped.len()), (3, 1));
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

/// The value of an option for each server, by address.
fn values(deployment: &Deployment, option: &str) -> Vec<Option<u64>> {
    let processes = deployment.systems[0].processes.iter();
    let servers = processes.filter(|process| process.role != Role::Sentinel);
    servers.map(|server| server.number(option)).collect()
}

#[test]
fn guessed_host_of_a_sentinel_is_a_condition() {
    let guessed = piped(SENTINEL).conditions;
    assert_eq!(guessed.len(), 1);
    let Condition::SentinelHost { sentinel, .. } = &guessed[0] else { panic!("{guessed:?}") };
    assert_eq!(sentinel.to_string(), "192.0.2.2:26379");
    assert!(piped(&format!("bind 192.0.2.2\n{SENTINEL}")).conditions.is_empty());
}

#[test]
fn renamed_command_prevents_a_promotion_unless_sentinels_have_its_name() {
    for (of_server, of_sentinel, is_rejected) in [
        ("CONFIG \"\"", "", true),
        ("slaveof hunter2", "", true),
        ("slaveof hunter2", "sentinel rename-command shop SLAVEOF hunter2", false),
        ("REPLICAOF \"\"", "", false),
        ("FLUSHALL \"\"", "", false),
    ] {
        let server =
            format!("bind 192.0.2.2\nreplicaof 192.0.2.1 6379\nrename-command {of_server}");
        let sentinel = format!("{SENTINEL}{of_sentinel}");
        let deployment = of_texts(&[("r.conf", server.as_str()), ("s.conf", sentinel.as_str())]);
        let deployment = deployment.unwrap();
        let replica = &deployment.systems[0].processes[2];
        assert_eq!(replica.rejects_promotion, is_rejected, "{of_server}");
        assert!(!format!("{deployment:?}").contains("hunter2"));
    }
}

#[test]
fn suspected_node_is_up() {
    let deployment = piped(&nodes().replace("slave,fail", "slave,fail?"));
    assert!(!deployment.systems[0].processes[2].is_down);
    assert!(deployment.assumed.concat().contains("`fail?`"));
}

#[test]
fn quoted_reply_has_the_same_nodes() {
    let quoted = format!("\"{}\"", nodes().replace('\n', "\\n"));
    assert_eq!(piped(&quoted), piped(&nodes()));
}

#[test]
fn priority_without_an_address_applies_to_one_replica() {
    let sentinel = format!("{SENTINEL}sentinel known-replica shop 192.0.2.3 6379");
    let server = "replicaof 192.0.2.1 6379\nreplica-priority 0";
    let deployment = of_texts(&[("r.conf", server), ("s.conf", sentinel.as_str())]).unwrap();
    assert_eq!(values(&deployment, "replica-priority"), [None, Some(0), None]);
}

#[test]
fn weights_and_groups_are_refused() {
    for (lines, start) in [("weight.1=3", "-:7:1"), ("group.1=1\ngroup.2=2", "-:8:1")] {
        let message = error(&[("-", format!("{ZOO}{lines}").as_str())]);
        assert!(message.starts_with(start) && message.contains("not modeled"), "{message}");
    }
    assert_eq!(addresses(&piped(&format!("{ZOO}group.1=1:2\nweight.1=1"))).len(), 3);
}

#[test]
fn long_reply_without_the_usual_options_is_truncated() {
    let options: Vec<String> = (0..50).map(|number| format!("option-{number}\n1")).collect();
    let head = format!("appendonly\nno\n{}", options.join("\n"));
    assert!(error(&[("-", head.as_str())]).contains("truncated"));
    let whole = format!("{head}\nport\n6379\nsave\n\nmin-slaves-to-write\n1\n");
    let deployment = of_texts(&[("get.txt", whole.as_str()), ("s.conf", SENTINEL)]).unwrap();
    assert_eq!(values(&deployment, "min-replicas-to-write"), [Some(1); 2]);
}

#[test]
fn include_takes_the_longest_suffix_and_then_the_nearest_folder() {
    let includes = "include /etc/common.conf\ninclude /etc/conf.d/*.conf";
    let master = format!("bind 192.0.2.1\nport 6379\n{includes}");
    let replica = format!("bind 192.0.2.2\nreplicaof 192.0.2.1 6379\n{includes}");
    let deployment = of_texts(&[
        ("x/common.conf", "min-replicas-to-write 1"),
        ("x/a/redis.conf", master.as_str()),
        ("x/b/redis.conf", replica.as_str()),
        ("x/b/conf.d/local.conf", "replica-priority 7"),
    ])
    .unwrap();
    assert_eq!(values(&deployment, "min-replicas-to-write"), [Some(1); 2]);
    assert_eq!(values(&deployment, "replica-priority"), [None, Some(7)]);
}

#[test]
fn fragment_beside_a_configuration_is_no_server() {
    let deployment = of_texts(&[
        ("192.0.2.2/extra.conf", "min-replicas-to-write 1"),
        ("192.0.2.2/redis.conf", "bind 192.0.2.2\nreplicaof 192.0.2.1 6379"),
    ])
    .unwrap();
    assert_eq!(values(&deployment, "min-replicas-to-write"), [None; 2]);
}

#[test]
fn backups_are_recognized() {
    let names = ["a.conf.bak", "a.orig", "a.conf.dpkg-dist", "a.rpmnew", "a.rpmsave", "a.conf~"];
    assert!(names.into_iter().all(paths::is_backup));
    assert!(!paths::is_backup("bak.conf"));
}

#[test]
fn arguments_of_etcd_are_read() {
    let manifest = "metadata:\n  name: etcd\nspec:\n  - command:\n    - etcd\n    \
        - --initial-cluster=one=http://192.0.2.1:2380\n    - --name=one\n    \
        - --election-timeout=2500\n    name: etcd\n";
    let command = "--name=one \\\n  --election-timeout=2500 \\\n  \
        --initial-cluster=one=http://192.0.2.1:2380";
    assert_eq!(values(&piped(manifest), "election-timeout"), [Some(2500)]);
    assert_eq!(piped(command), piped(manifest));
}

#[test]
fn separators_of_properties_agree() {
    for separator in [": ", ":", " ", " = "] {
        assert_eq!(piped(&ZOO.replace('=', separator)), piped(ZOO), "{separator}");
    }
}

#[test]
fn incomplete_sentinel_files_are_refused() {
    assert!(error(&[("-", SENTINEL.replace("26379 cc", "263").as_str())]).contains("truncated"));
    let message = error(&[("-", "port 26379\nsentinel monitor shop 192.0.2.1 6379 2")]);
    assert!(message.starts_with("-:2:1") && message.contains("`SENTINEL sentinels"), "{message}");
}

#[test]
fn loopback_is_one_host() {
    let zoo =
        "clientPort=2181\nserver.1=127.0.0.1:1:2\nserver.2=127.0.0.2:1:2\nserver.3=localhost:1:2";
    assert_eq!(addresses(&piped(zoo)), ["127.0.0.1:2181", "127.0.0.1:2182", "127.0.0.1:2183"]);
}

#[test]
fn pods_and_lists_that_can_have_grown_are_conditions() {
    let pods = piped("server.1=zk-0.zk.shop.svc:1:2\nserver.2=zk-1.zk.shop.svc:1:2").conditions;
    assert!(matches!(pods[..], [Condition::Containers { are_pods: true, .. }]));
    let first = piped("etcd --name a --initial-cluster a=https://192.0.2.1:2380").conditions;
    assert!(
        matches!(&first[..], [Condition::Unshown { cure, .. }] if cure.contains("member list"))
    );
}

#[test]
fn template_is_skipped_only_beside_a_filled_file() {
    let template = ("zoo.cfg.j2", "tickTime={{ tick }}");
    let deployment = of_texts(&[("zoo.cfg", ZOO), template]).unwrap();
    assert!(deployment.assumed.concat().contains("zoo.cfg.j2"));
    assert!(error(&[("s.conf", SENTINEL), template]).contains("unfilled template"));
}

#[test]
fn refusal_names_the_tool_and_what_to_give() {
    for (path, text, tool) in [
        ("values.yaml", "sentinel:\n  quorum: 2", "Helm"),
        ("site.yml", "- hosts: all\n  roles: [redis]", "Ansible"),
        ("redis.yaml", "apiVersion: apps/v1\nkind: StatefulSet", "Kubernetes"),
    ] {
        let message = error(&[(path, text)]);
        assert!(message.starts_with(path) && message.contains(tool), "{message}");
        assert!(message.contains("as they are on the servers"));
    }
}
