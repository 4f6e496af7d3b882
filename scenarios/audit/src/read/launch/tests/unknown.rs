//! What the readers do not understand is refused, and ordinary files are still read.

use super::*;

/// Three members of etcd; `@` stands for the name of each.
const ETCD: &str = "image: quay.io/coreos/etcd:v3.5.9
    command: etcd --name @ --listen-peer-urls http://0.0.0.0:2380 \
    --initial-advertise-peer-urls http://@:2380 --listen-client-urls http://0.0.0.0:2379 \
    --advertise-client-urls http://@:2379 --initial-cluster-token one \
    --initial-cluster n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380";
const ZOOKEEPER: &str = "image: zookeeper:3.8
    environment:
      ZOO_MY_ID: #
      ZOO_SERVERS: server.1=n1:1:2;2181 server.2=n2:1:2;2181 server.3=n3:1:2;2181";
const BITNAMI: &str = "services:
  main:
    image: bitnami/redis:7.2
    environment: [ALLOW_EMPTY_PASSWORD=yes, REDIS_REPLICATION_MODE=master]
  copy:
    image: bitnami/redis:7.2
    environment: [ALLOW_EMPTY_PASSWORD=yes, REDIS_REPLICATION_MODE=slave, REDIS_MASTER_HOST=main]
  watch:
    image: bitnami/redis-sentinel:7.2
    environment: [REDIS_MASTER_HOST=main, REDIS_SENTINEL_QUORUM=1]
";
const UNIT: &str = "[Unit]\nAfter=network.target\n[Service]\nRestart=always
Environment=ETCD_ELECTION_TIMEOUT=9000\nEnvironmentFile=/etc/etcd.env\nExecStart=/usr/bin/etcd\n";

/// The services `n1` to `n3`. In each, `@` stands for its name and `#` for its number.
fn trio(service: &str) -> String {
    let numbered = ["1", "2", "3"]
        .map(|number| format!("  @:\n    {service}\n").replace('@', "n#").replace('#', number));
    format!("services:\n{}", numbered.concat())
}

fn read(compose: &str) -> Deployment {
    of_texts(&[("compose.yaml", compose)]).unwrap_or_else(|problem| panic!("{compose}\n{problem}"))
}

/// Each case replaces a text once, and has a part of the refusal.
fn assert_refused(compose: &str, cases: &[(&str, &str, &str)]) {
    read(compose);
    for &(old, new, expected) in cases {
        assert!(compose.contains(old), "{old}");
        let message = error(&[("compose.yaml", compose.replacen(old, new, 1).as_str())]);
        assert!(message.starts_with("compose.yaml:") && message.contains(expected), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
}

fn environment_file() -> String {
    format!(
        "ETCD_NAME=a\nETCD_INITIAL_CLUSTER={MEMBERS}\nETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\n\
         ETCD_INITIAL_ADVERTISE_PEER_URLS=http://192.0.2.1:2380\n"
    )
}

#[test]
fn etcd_that_cannot_start_or_be_reached_is_refused() {
    let variable = "environment: [ETCD_NAME=n1]\n    command:";
    assert_refused(
        &trio(ETCD),
        &[
            ("--listen-peer-urls http://0.0.0.0:2380", "", "`listen-peer-urls` is unset"),
            ("0.0.0.0:2380", "0.0.0.0:2390", "`listen-peer-urls` lacks n1:2380"),
            ("0.0.0.0:2380", "n1:2380", "a name in `listen-peer-urls`"),
            ("0.0.0.0:2380", "192.0.2.9:2380", "do not give to its container"),
            ("0.0.0.0:2379", "127.0.0.1:2379", "`listen-client-urls` is unset or only loopback"),
            ("--advertise-client-urls http://n1:2379", "", "`advertise-client-urls`"),
            ("peer-urls http://n1:2380", "peer-urls http://n2:2380", "own entry"),
            ("--initial-advertise-peer-urls http://n1:2380", "", "own entry"),
            ("token one", "token hunter2", "`initial-cluster-token` differs"),
            ("--initial-cluster-token one", "", "`initial-cluster-token` differs"),
            ("--name n1", "--name n1 --heartbeat-interval 500", "5 times"),
            ("--name n1", "--name n1 --novelty hunter2", "`novelty`"),
            ("command:", variable, "`ETCD_NAME` is set"),
        ],
    );
}

#[test]
fn zookeeper_that_cannot_join_or_serve_is_refused() {
    assert_refused(
        &trio(ZOOKEEPER),
        &[
            ("n1:1:2;2181", "n1:1:2", "no client port"),
            ("ZOO_MY_ID: 2", "TZ: UTC", "the same id"),
            ("ZOO_MY_ID: 3", "ZOO_MY_ID: 5", "lacks the id of n3"),
            ("ZOO_MY_ID: 1", "ZOO_MY_ID: 2", "that of another member"),
            ("ZOO_MY_ID: 1", "ZOO_NOVELTY: hunter2", "`ZOO_NOVELTY`"),
            ("server.1=n1", "n1", "`server.ID=HOST"),
            ("ZOO_SERVERS", "SERVERS", "`n1` has no list of servers"),
            ("zookeeper:3.8", "zookeeper:3.4", "before ZooKeeper 3.5"),
            ("zookeeper:3.8", "bitnami/zookeeper", "`ALLOW_ANONYMOUS_LOGIN`"),
            ("zookeeper:3.8", "someone/zookeeper", "how this image configures"),
            ("zookeeper:3.8", "someone/server", "a server names `n1`"),
        ],
    );
    let bitnami = ZOOKEEPER.replace("zookeeper:", "bitnami/zookeeper:");
    let compose = trio(&bitnami.replace("ZOO_MY_ID: #", "ALLOW_ANONYMOUS_LOGIN: 'yes'"));
    assert!(error(&[("compose.yaml", compose.as_str())]).contains("must be `HOST:PORT:PORT`"));
}

#[test]
fn variables_of_bitnami_are_followed_or_refused() {
    assert_refused(
        BITNAMI,
        &[
            ("=master", "=primary", "`REDIS_REPLICATION_MODE` must be"),
            ("=slave", "=slave, REDIS_PORT_NUMBER=6380", "`replica-announce-port`"),
            ("QUORUM=1", "ANNOUNCE_PORT=26400", "`announce-port`"),
            ("=master", "=master, REDIS_TLS_ENABLED=yes", "`REDIS_TLS_ENABLED`"),
            ("=master", "=master, REDIS_NOVELTY=hunter2", "`REDIS_NOVELTY`"),
        ],
    );
    let found = read(&BITNAMI.replace("=slave", "=slave, REDIS_DISABLE_COMMANDS=KEYS CONFIG"));
    assert!(found.systems[0].processes[0].rejects_promotion);
}

#[test]
fn keys_and_tags_of_compose_are_followed_or_refused() {
    let key = "container_name: cache-main";
    let client = "  setup: {image: redis, command: redis-cli -h copy replicaof no one}\n  copy:";
    assert_refused(
        SERVERS,
        &[
            (key, "volumes_from: [hunter2]", "`volumes_from`"),
            (key, "network_mode: 'container:hunter2'", "`network_mode`"),
            (key, "tmpfs: [/data]", "`tmpfs`"),
            (key, "volumes: [{type: tmpfs, target: /data}]", "`tmpfs`"),
            (key, "command: --daemonize yes", "`daemonize yes`"),
            (key, "extra_hosts: ['copy:192.0.2.9']", "`extra_hosts`"),
            (key, "hostname: !hunter2 a", "YAML tag"),
            ("  copy:", client, "changes the servers"),
        ],
    );
    read(&format!("{SERVERS}    restart: always\n    tmpfs: [/tmp]\n    x-note: a"));

    let patched = |change: &str| {
        let patch = format!("services:\n  copy:\n    {change}");
        of_texts(&[("c.yml", SERVERS), ("c.override.yml", patch.as_str())])
    };
    assert!(values(&patched("command: !reset null").unwrap(), "replica-priority").is_empty());
    let problem = patched("networks: !override [front]").unwrap_err();
    assert!(problem.what.contains("share no network"), "{problem}");
}

#[test]
fn servers_do_not_share_what_they_write() {
    let with = |volume: &str| {
        let sentinel = "image: redis, command: redis-sentinel /c/s.conf, scale: 2";
        let compose = format!("{SERVERS}  watch: {{{sentinel}, volumes: ['{volume}']}}");
        let conf = "sentinel monitor shop 192.0.2.7 6379 2";
        of_texts(&[("compose.yaml", compose.as_str()), ("s.conf", conf)])
    };
    assert!(with(".:/c").unwrap_err().what.contains("the same sentinel.conf"));
    assert!(with("./s.conf:/c/s.conf").unwrap().warnings[0].contains("the same sentinel.conf"));
    let compose = trio(&format!("{ZOOKEEPER}\n    volumes: ['@:/data']"));
    assert_refused(&compose, &[("n2:/data", "n1:/data", "several servers write")]);
}

#[test]
fn sentinel_that_monitors_a_name_has_a_warning() {
    assert!(read(BITNAMI).warnings[0].contains("`main`"));
    let fixed = "\n    networks: {default: {ipv4_address: 192.0.2.7}}\n  copy:";
    let compose = BITNAMI.replace("\n  copy:", fixed).replace("=main", "=192.0.2.7");
    assert!(read(&compose).warnings.is_empty());
}

#[test]
fn other_services_are_named_and_refuse_nothing() {
    let others = "  kafka: {image: confluentinc/cp-kafka}\n  shell: {image: etcd, command: /bin/sh}\
                  \n  metrics: {image: someone/etcd-exporter}";
    let compose = trio(ETCD) + others;
    let runner = "services:\n  redis-tests: {build: ./absent}";
    let found = of_texts(&[("compose.yaml", compose.as_str()), ("t/c.yaml", runner)]).unwrap();
    assert_eq!(found.not_judged.into_iter().collect::<Vec<_>>(), ["kafka", "metrics", "shell"]);
}

#[test]
fn only_a_bridge_network_is_one_machine() {
    for (rest, expected) in [
        ("", true),
        ("networks: {default: {driver: bridge}}", true),
        ("networks: {default: {driver: overlay}}", false),
        ("networks: {default: {external: true}}", false),
        ("    deploy: {placement: {constraints: [node.role == worker]}}", false),
    ] {
        assert_eq!(read(&format!("{SERVERS}{rest}")).share_machine, expected, "{rest}");
    }
}

#[test]
fn service_runs_the_image_that_another_one_builds() {
    let compose = "services:\n  a: {image: shop/node, build: .}\
                   \n  b: {image: shop/node, command: redis-server --replicaof a 6379}";
    let found = of_texts(&[("compose.yaml", compose), ("Dockerfile", "FROM redis:7")]).unwrap();
    assert_eq!(addresses(&found), "a:6379 b:6379");
}

#[test]
fn profile_of_a_spare_node_is_no_condition() {
    let rest = "  spare: {image: redis, command: --cluster-enabled yes, profiles: [spare]}\
                \n  init: {image: redis, command: \
                'redis-cli --cluster create n1:6379 n2:6379 n3:6379'}";
    let found = read(&(trio("{image: redis, command: --cluster-enabled yes}") + rest));
    assert!(matches!(found.conditions[..], [Condition::Containers { .. }]));
    assert!(found.not_judged.is_empty());
}

#[test]
fn unit_is_not_read_as_a_shell() {
    for (unit, line, expected) in [
        ("", "export ETCD_DATA_DIR=/hunter2", "ignores a line with `export`"),
        ("", "ETCD_DATA_DIR=/${ETCD_NAME}", "expands no variable"),
        ("", "ETCD_DATA_DIR=/a # hunter2", "a comment"),
        ("PrivateNetwork=yes", "", "`PrivateNetwork`"),
        ("ExecStartPre=/hunter2.sh", "", "`ExecStartPre`"),
        ("EnvironmentFile=-/etc/hunter2", "", "not among the files"),
        ("ExecStart=/usr/bin/etcd --name=${ETCD_NAME}", "", "`ETCD_NAME` is set"),
        ("ExecStart=/usr/bin/etcd --data-dir=/$ETCD_NAME", "", "no shell"),
        ("ExecStart=/usr/bin/wrapper", "", "the audit does not know"),
    ] {
        let unit = format!("{UNIT}{unit}");
        let file = environment_file() + line;
        let message = error(&[("etcd.service", unit.as_str()), ("etcd.env", file.as_str())]);
        assert!(message.contains(expected) && !message.contains("hunter2"), "{message}");
    }
}

#[test]
fn empty_environment_resets_the_variables_of_a_unit() {
    let file = environment_file();
    let files = [
        ("etcd.service", UNIT),
        ("etcd.env", file.as_str()),
        ("etcd.service.d/reset.conf", "[Service]\nEnvironment="),
    ];
    assert_eq!(values(&of_texts(&files[..2]).unwrap(), "election-timeout"), [9000; 3]);
    assert!(values(&of_texts(&files).unwrap(), "election-timeout").is_empty());
}

#[test]
fn unread_file_that_can_change_a_server_is_refused() {
    let manifest = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: zookeeper}";
    let message = error(&[("zoo.cfg", "clientPort=2181\nsyncLimit=5"), ("zk.yaml", manifest)]);
    assert!(message.starts_with("zk.yaml: the members are unknown"), "{message}");
    let message = error(&[("r.conf", "port 6379\nappendonly yes\ninclude /etc/hunter2.conf")]);
    assert!(message.starts_with("r.conf:3:") && !message.contains("hunter2"), "{message}");
}

#[test]
fn what_can_change_or_prevent_a_server_is_refused() {
    let compose = "services:
  main:
    image: redis:7
    command: redis-server /conf/redis.conf
    volumes: [./redis.conf:/conf/redis.conf]
  helper:
    image: alpine:3
    command: sh -c 'sed -i s/yes/no/ /work/redis.conf'
    volumes: ['.:/work:ro']
";
    let conf = "appendonly yes\n";
    of_texts(&[("compose.yaml", compose), ("redis.conf", conf)]).unwrap();
    let health = "healthcheck: {test: redis-cli config set appendonly no}\n    image: redis:7";
    let asleep = "sh -c 'sleep infinity; redis-server /conf/redis.conf'";
    for (old, new, expected) in [
        (":ro", "", "can rewrite the configuration"),
        (
            "sh -c 'sed -i s/yes/no/ /work/redis.conf'\n    volumes: ['.:/work:ro']",
            "python fix.py\n    volumes: ['./redis.conf:/redis.conf']",
            "can rewrite the configuration",
        ),
        ("image: redis:7", health, "health check changes the servers"),
        ("redis-server /conf/redis.conf", asleep, "never ends"),
    ] {
        let changed = compose.replacen(old, new, 1);
        let message = error(&[("compose.yaml", changed.as_str()), ("redis.conf", conf)]);
        assert!(message.contains(expected), "{message}");
    }
    let of_sentinel = "sentinel monitor shop main 6379 1\n";
    let message = error(&[("compose.yaml", compose), ("redis.conf", of_sentinel)]);
    assert!(message.contains("unless it is a Sentinel"), "{message}");
}
