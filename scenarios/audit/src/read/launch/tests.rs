//! What becomes of Compose files, units and command lines.

mod scripts;
mod services;
mod unknown;

use crate::access::{barriers, conditions};
use crate::deployment::{Condition, Deployment, Process, Role};
use crate::read::tests::of_texts;

const MEMBERS: &str = "a=http://192.0.2.1:2380,b=http://192.0.2.2:2380,c=http://192.0.2.3:2380";

const SERVERS: &str = "services:
  main:
    image: redis:7
    container_name: cache-main
    networks: {default: {ipv4_address: 192.0.2.7}}
  copy:
    image: redis:7
    command: [--slaveof, cache-main, '6379', --replica-priority, '${PRIORITY:-9}']
";

fn addresses(deployment: &Deployment) -> String {
    let processes = deployment.systems[0].processes.iter();
    processes.map(|process| process.address.to_string()).collect::<Vec<_>>().join(" ")
}

fn values(deployment: &Deployment, option: &str) -> Vec<u64> {
    deployment.systems[0].processes.iter().filter_map(|process| process.number(option)).collect()
}

fn error(files: &[(&str, &str)]) -> String {
    of_texts(files).unwrap_err().to_string()
}

/// The ways to give etcd its settings, as the name and the text of a file.
fn spellings(settings: &[(&str, &str)]) -> Vec<(&'static str, String)> {
    let each = |pattern: &str| {
        let fill = |&(flag, value): &(&str, &str)| {
            let variable = format!("ETCD_{}", flag.to_ascii_uppercase().replace('-', "_"));
            pattern.replace("FLAG", flag).replace("VALUE", value).replace("VARIABLE", &variable)
        };
        settings.iter().map(fill).collect::<String>()
    };
    let service = "services:\n  one:\n    image: etcd\n    network_mode: host\n   ";
    let pod = "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - command:\n    - etcd\n";
    let unit = "[Service]\nExecStart=/usr/bin/etcd";
    let mut spellings = vec![
        ("etcd.yml", each("FLAG: 'VALUE' # why\n")),
        ("etcd.yml", format!("{{{}}}", each("\"FLAG\": \"VALUE\", "))),
        ("-", each("FLAG: >-\n  VALUE\n")),
        ("etcd.env", each("VARIABLE=\"VALUE\"\n")),
        ("-", each("export VARIABLE=VALUE\n")),
        ("etcd.yaml", format!("{pod}{}", each("    - --FLAG=VALUE\n"))),
        ("etcd.service", format!("{unit}\n{}", each("Environment=\"VARIABLE=VALUE\"\n"))),
        ("-", format!("  [Service]\n  ExecStart=etcd\n{}", each("  Environment=VARIABLE=VALUE\n"))),
        ("compose.yaml", format!("{service} environment:\n{}", each("      VARIABLE: VALUE\n"))),
        ("compose.yaml", format!("{service} environment:\n{}", each("    - VARIABLE=VALUE\n"))),
    ];
    for flag in ["--FLAG=VALUE", "--FLAG VALUE", "-FLAG 'VALUE'", "-FLAG=\"VALUE\""] {
        let line = each(&format!(" {flag}"));
        let lines = each(&format!(" \\\n  {flag}"));
        spellings.extend([
            ("-", format!("etcd{line}")),
            ("-", format!("etcd{lines}")),
            ("ps.txt", format!("etcd  812  1.0  0.4 ?  Ssl  09:14  3:07 /usr/bin/etcd{line}")),
            ("etcd.service", format!("{unit}{line}")),
            ("etcd.service", format!("{unit}{lines}")),
            ("compose.yaml", format!("{service} command: etcd{line}")),
        ]);
    }
    spellings
}

#[test]
fn each_setting_of_etcd_is_read_in_all_its_forms() {
    let options = [
        ("election-timeout", "5000"),
        ("heartbeat-interval", "500"),
        ("pre-vote", "true"),
        ("snapshot-count", "77"),
        ("strict-reconfig-check", "false"),
    ];
    let member = [
        ("name", "a"),
        ("initial-cluster", MEMBERS),
        ("listen-peer-urls", "http://0.0.0.0:2380"),
        ("initial-advertise-peer-urls", "http://192.0.2.1:2380"),
    ];
    let settings = [member.as_slice(), options.as_slice()].concat();
    for (path, text) in spellings(&settings) {
        let deployment = of_texts(&[(path, text.as_str())])
            .unwrap_or_else(|problem| panic!("{text}\n{problem}"));
        assert_eq!(
            addresses(&deployment),
            "192.0.2.1:2379 192.0.2.2:2379 192.0.2.3:2379",
            "{text}"
        );
        for (option, value) in options {
            assert_eq!(deployment.systems[0].processes[0].settings[option], value, "{text}");
        }
    }
}

#[test]
fn unit_takes_values_from_its_environment_file() {
    let unit = "[Service]\nEnvironmentFile=-/etc/default/%p\n\
        ExecStart=/usr/bin/etcd --initial-cluster ${PEERS} --election-timeout=${WAIT} $MORE";
    let file = format!(
        "PEERS={MEMBERS}\nWAIT=3000\nETCD_NAME=a\nETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380\n\
         ETCD_INITIAL_ADVERTISE_PEER_URLS=http://192.0.2.1:2380"
    );
    let deployment = of_texts(&[("etcd.service", unit), ("default/etcd", file.as_str())]).unwrap();
    assert_eq!(values(&deployment, "election-timeout"), [3000; 3]);
    assert!(of_texts(&[("etcd.service", unit)]).is_err());
}

#[test]
fn sentinels_of_compose_are_read_in_all_their_forms() {
    let conf = "sentinel monitor shop 192.0.2.7 6379 2\nsentinel down-after-milliseconds shop 700";
    let template = conf.replace("700", "$WAIT");
    let dockerfile = "FROM redis\nENV WAIT 700\nCOPY s.conf /etc/\nCOPY go.sh /\nCMD [\"/go.sh\"]";
    let script = "sed -i \"s/\\$WAIT/$WAIT/g\" /etc/s.conf\nexec redis-sentinel /etc/s.conf";
    for form in [
        "image: redis\n    command: redis-sentinel /c/s.conf\n    volumes: [./s.conf:/c/s.conf:z]",
        "image: redis\n    command: /c/s.conf --sentinel\n    volumes: ['./s.conf:/c/s.conf']",
        "build: ./image",
        "image: redis\n    command: |\n      sh -c 'sh -s <<END\
         \n      echo sentinel monitor shop main 6379 2 > s\
         \n      echo sentinel down-after-milliseconds shop 700 >> s\
         \n      redis-sentinel s\n      END'",
        "image: bitnami/redis-sentinel\n    environment: [REDIS_MASTER_HOST=main, \
            REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS=700]",
        "image: redis\n    command: >\n      sh -c 'echo sentinel monitor shop main 6379 2 > s &&\
            \n      printf \"%s\\n\" \"sentinel down-after-milliseconds shop 700\" >> s;\
            \n      redis-sentinel s'",
        "image: redis\n    entrypoint:\n    - sh\n    - -c\n    - |\
            \n      until getent hosts main; do sleep 1; done\
            \n      IP=$$(getent hosts main | awk '{print $$1}')\
            \n      cat > s <<END\n      sentinel monitor shop $$IP 6379 2\
            \n      sentinel down-after-milliseconds shop 700\n      END\n      redis-sentinel s",
    ] {
        let compose = format!("{SERVERS}  watch:\n    deploy: {{replicas: 2}}\n    {form}\n");
        let deployment = of_texts(&[
            ("compose.yaml", compose.as_str()),
            ("s.conf", conf),
            ("image/Dockerfile", dockerfile),
            ("image/go.sh", script),
            ("image/s.conf", template.as_str()),
        ])
        .unwrap_or_else(|problem| panic!("{form}\n{problem}"));
        assert_eq!(addresses(&deployment), "copy:6379 main:6379 watch-1:26379 watch-2:26379");
        assert_eq!(values(&deployment, "down-after-milliseconds"), [700; 2], "{form}");
        assert_eq!(values(&deployment, "replica-priority"), [9]);
        assert!(matches!(
            deployment.conditions[..],
            [.., Condition::Containers { are_pods: false, .. }]
        ));
    }
}

#[test]
fn dot_env_overrides_a_default() {
    for text in [
        "PRIORITY=4",
        "PRIORITY: 4",
        "export\tPRIORITY = '4' # why",
        "PRIORITY=\"4\"\t# why",
        "OTHER=\"a #b\"\nPRIORITY=4",
        "OTHER=\"a\\\"b\"\nPRIORITY=4",
        "PRIORITY=4\nOTHER=\"a\nPRIORITY=5\n\"",
    ] {
        let deployment = of_texts(&[("compose.yaml", SERVERS), (".env", text)]).unwrap();
        assert_eq!(values(&deployment, "replica-priority"), [4], "{text}");
    }
}

#[test]
fn an_override_changes_a_variable_in_either_form() {
    let compose = |environment: &str| {
        format!("services:\n  a: {{image: zookeeper, environment: {environment}}}")
    };
    let forms =
        |limit: u64| [format!("[ZOO_SYNC_LIMIT={limit}]"), format!("{{ZOO_SYNC_LIMIT: {limit}}}")];
    for base in forms(3) {
        for change in forms(7) {
            let files = [("compose.yaml", &base), ("compose.override.yaml", &change)];
            let texts = files.map(|(name, environment)| (name, compose(environment)));
            let files = texts.each_ref().map(|(name, text)| (*name, text.as_str()));
            assert_eq!(values(&of_texts(&files).unwrap(), "syncLimit"), [7], "{base} {change}");
        }
    }
}

#[test]
fn images_of_zookeeper_have_their_own_variables() {
    for (image, id, list, sync_limit) in [
        ("zookeeper", "ZOO_MY_ID", "ZOO_SERVERS: server.1=a:1:2;2181 server.2=b:1:2;2181", 2),
        ("bitnami/zookeeper", "ZOO_SERVER_ID", "ZOO_SERVERS: a:1:2,b:1:2", 5),
        ("confluentinc/cp-zookeeper", "ZOOKEEPER_SERVER_ID", "ZOOKEEPER_SERVERS: a:1:2;b:1:2", 5),
    ] {
        let compose = format!(
            "x-list: &list\n  {list}\n  ALLOW_ANONYMOUS_LOGIN: 'yes'\
             \n  ZOOKEEPER_CLIENT_PORT: 2181\nservices:\
             \n  a: {{image: {image}, environment: {{<<: *list, {id}: 1}}}}\
             \n  b: {{image: {image}, environment: {{<<: *list, {id}: 2}}}}"
        );
        let deployment = of_texts(&[("compose.yaml", compose.as_str())]).unwrap();
        assert_eq!(addresses(&deployment), "a:2181 b:2181");
        assert_eq!(values(&deployment, "syncLimit"), [sync_limit; 2]);
    }
}

#[test]
fn init_service_creates_the_cluster() {
    let node = |name: char| format!("  {name}: *node\n");
    let compose = format!(
        "services:\n  a: &node\n    image: redis\
         \n    command: --cluster-enabled yes --cluster-node-timeout 900\n{}  init:\
         \n    image: redis\n    command: redis-cli --cluster create a:6379 b:6379 c:6379 d:6379 \
         e:6379 f:6379 --cluster-replicas 1",
        ('b'..='f').map(node).collect::<String>()
    );
    let deployment = of_texts(&[("compose.yaml", compose.as_str())]).unwrap();
    let processes = &deployment.systems[0].processes;
    let slots: Vec<String> = processes[..3].iter().map(Process::slots_text).collect();
    assert_eq!(slots, ["0-5460", "5461-10922", "10923-16383"]);
    assert_eq!(processes[4].role, Role::Replica { master: processes[0].address.clone() });
    assert_eq!(values(&deployment, "cluster-node-timeout"), [900; 6]);
}

#[test]
fn services_on_the_network_of_the_host_share_it() {
    let compose = "services:\n  a: {image: redis, network_mode: host}\n  b: {image: redis, \
        network_mode: host, command: --port 6380 --replicaof 192.0.2.1 6379}";
    assert_eq!(
        addresses(&of_texts(&[("c.yml", compose)]).unwrap()),
        "192.0.2.1:6379 192.0.2.1:6380"
    );
}

#[test]
fn what_the_files_do_not_show_is_refused() {
    for (service, expected) in [
        ("command: /c/r.conf, volumes: ['/srv/hunter2:/c']", "outside the given folder"),
        ("command: /c/r.conf", "not among the files"),
        ("command: 'sh -c \"make-conf > r; redis-server r\"'", "what this command writes"),
        ("command: /start-hunter2.sh", "how this service starts"),
        ("command: '--replicaof ${hunter2} 6379'", "unfilled template"),
    ] {
        let compose = format!("services:\n  a: {{image: redis, {service}}}");
        let message = error(&[("compose.yaml", compose.as_str())]);
        assert!(message.starts_with("compose.yaml:2:") && message.contains(expected), "{message}");
        assert!(!message.contains("hunter2"));
    }
}

#[test]
fn aliases_expand_within_a_bound() {
    let level = |number: usize| format!("x{number}: &x{number} [*x{0}, *x{0}]\n", number - 1);
    let compose = format!("x0: &x0 a\n{}{SERVERS}", (1..60).map(level).collect::<String>());
    assert!(error(&[("compose.yaml", compose.as_str())]).contains("with its aliases"));
}

#[test]
fn several_deployments_are_listed() {
    let message = error(&[("one/compose.yaml", SERVERS), ("two/compose.yaml", SERVERS)]);
    assert!(
        message.contains("audit one/compose.yaml\n  partitura audit two/compose.yaml"),
        "{message}"
    );
}

#[test]
fn command_line_of_redis_overrides_its_file() {
    let command = "redis-server /etc/r.conf --min-replicas-to-write 2";
    let conf = "bind 192.0.2.1\nmin-replicas-to-write 1";
    let deployment = of_texts(&[("-", command), ("r.conf", conf)]).unwrap();
    assert_eq!(values(&deployment, "min-replicas-to-write"), [2]);
}
