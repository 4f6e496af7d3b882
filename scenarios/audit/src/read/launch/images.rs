//! What the start scripts of the official, the bitnami and the confluent images make of variables.

use partitura::Problem;

use super::creation::Creation;
use super::machine::{COPY_OUT, Machine};
use super::snippet::Snippet;
use super::variables::Variables;
use super::{Draft, programs};
use crate::deployment::Version;
use crate::read::format::Format;
use crate::read::line::is_among;
use crate::read::paths::{file_name, folder};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Image {
    Redis,
    /// With the name of its folder in `/opt/bitnami`.
    BitnamiRedis(&'static str),
    ZooKeeper,
    BitnamiZooKeeper,
    ConfluentZooKeeper,
    Etcd,
    Other,
}

const BITNAMI: [&str; 6] =
    ["redis", "redis-sentinel", "redis-cluster", "valkey", "valkey-sentinel", "valkey-cluster"];

// In these templates, a line is left out if its variable is unset and has no default.
const SERVER: &str = "protected-mode no
    port ${REDIS_PORT_NUMBER:-6379}
    appendonly ${REDIS_AOF_ENABLED:-yes}
    save \"\"
    save ${REDIS_RDB_POLICY}
    requirepass \"${REDIS_PASSWORD}\"";
const MASTER: &str = "masterauth \"${REDIS_PASSWORD}\"";
const REPLICA: &str = "replicaof ${REDIS_MASTER_HOST} ${REDIS_MASTER_PORT_NUMBER:-6379}
    masterauth \"${REDIS_MASTER_PASSWORD}\"
    replica-announce-ip ${REDIS_REPLICA_IP}";
const SENTINEL: &str = "protected-mode no
    port ${REDIS_SENTINEL_PORT_NUMBER:-26379}
    requirepass \"${REDIS_SENTINEL_PASSWORD}\"
    sentinel resolve-hostnames ${REDIS_SENTINEL_RESOLVE_HOSTNAMES}
    sentinel monitor ${REDIS_MASTER_SET} ${REDIS_MASTER_HOST:-redis} \
        ${REDIS_MASTER_PORT_NUMBER:-6379} ${REDIS_SENTINEL_QUORUM:-2}
    sentinel down-after-milliseconds ${REDIS_MASTER_SET} \
        ${REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS:-60000}
    sentinel failover-timeout ${REDIS_MASTER_SET} ${REDIS_SENTINEL_FAILOVER_TIMEOUT:-180000}
    sentinel auth-pass ${REDIS_MASTER_SET} \"${REDIS_MASTER_PASSWORD}\"
    sentinel announce-ip ${REDIS_SENTINEL_ANNOUNCE_IP}";
const ZOOKEEPER: &str = "clientPort=${ZOO_PORT:-2181}
    tickTime=${ZOO_TICK_TIME:-2000}
    initLimit=${ZOO_INIT_LIMIT:-5}
    syncLimit=${ZOO_SYNC_LIMIT:-2}";
const BITNAMI_ZOOKEEPER: &str = "clientPort=${ZOO_PORT_NUMBER:-2181}
    tickTime=${ZOO_TICK_TIME:-2000}
    initLimit=${ZOO_INIT_LIMIT:-10}
    syncLimit=${ZOO_SYNC_LIMIT:-5}
    maxSessionTimeout=${ZOO_MAX_SESSION_TIMEOUT:-40000}
    peerType=${ZOO_PEER_TYPE}";
/// Groups and weights are not modeled: their lines exist to be refused.
const CONFLUENT_ZOOKEEPER: &str = "clientPort=${ZOOKEEPER_CLIENT_PORT:-2181}
    tickTime=${ZOOKEEPER_TICK_TIME}
    initLimit=${ZOOKEEPER_INIT_LIMIT:-10}
    syncLimit=${ZOOKEEPER_SYNC_LIMIT:-5}
    minSessionTimeout=${ZOOKEEPER_MIN_SESSION_TIMEOUT}
    maxSessionTimeout=${ZOOKEEPER_MAX_SESSION_TIMEOUT}
    peerType=${ZOOKEEPER_PEER_TYPE}
    weight.0=${ZOOKEEPER_GROUPS}
    weight.1=${ZOOKEEPER_WEIGHTS}";

impl Image {
    pub(super) fn of(reference: &str) -> Self {
        let path = reference.split('@').next().unwrap_or_default();
        let name = file_name(path).split(':').next().unwrap_or_default();
        let is_bitnami = path.contains("bitnami");
        let folder = BITNAMI.into_iter().find(|&known| is_bitnami && known == name);
        match (name, folder) {
            (_, Some(folder)) => Self::BitnamiRedis(folder),
            ("redis" | "valkey", _) => Self::Redis,
            ("zookeeper", _) if is_bitnami => Self::BitnamiZooKeeper,
            ("zookeeper", _) => Self::ZooKeeper,
            ("cp-zookeeper", _) => Self::ConfluentZooKeeper,
            ("etcd", _) => Self::Etcd,
            _ => Self::Other,
        }
    }

    /// The command of a container without an entry point of its own.
    pub(super) fn command(self, at: &Snippet, mut words: Vec<Snippet>) -> Vec<Snippet> {
        let program = match self {
            Self::Redis => "redis-server",
            Self::BitnamiRedis(_) => "run.sh",
            Self::ZooKeeper | Self::BitnamiZooKeeper | Self::ConfluentZooKeeper => "zkServer.sh",
            Self::Etcd => "etcd",
            Self::Other => return words,
        };
        let is_argument = |word: &Snippet| {
            word.text.starts_with('-') || word.text.rsplit('.').next() == Some("conf")
        };
        if words.first().is_none_or(is_argument) {
            words.insert(0, at.with(program));
        }
        words
    }
}

/// The version in the tag of an image of Redis or Valkey. Third parties number theirs as they like.
pub(super) fn version(reference: &str) -> Option<Version> {
    let path = reference.split('@').next()?;
    let is_official = match Image::of(path) {
        Image::Redis => matches!(file_name(folder(path)), "" | "docker.io" | "library" | "valkey"),
        image => matches!(image, Image::BitnamiRedis(_)),
    };
    let (name, tag) = file_name(path).split_once(':').filter(|_| is_official)?;
    let parts = tag.split('-').next()?.split('.');
    let number = parts.map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>()?;
    Some(Version { product: if name.starts_with("valkey") { "Valkey" } else { "Redis" }, number })
}

/// Follows a script that is a part of the image.
pub(super) fn run_own_script(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let Some(image) = machine.image else { return Ok(()) };
    let words = match (file_name(&program.text), image) {
        ("run.sh", Image::BitnamiRedis(folder)) => {
            return bitnami_redis(machine, program, folder, arguments);
        }
        ("run.sh" | "run" | "docker-entrypoint.sh" | "entrypoint.sh", _) => {
            image.command(program, arguments.to_vec())
        }
        _ => return Ok(()),
    };
    machine.execute(&words, Vec::new())?;
    Ok(())
}

/// The lines of a template, each at the place of its last variable that is set.
fn filled(template: &str, variables: &Variables, at: &Snippet) -> Vec<Snippet> {
    let fill = |line: &str| {
        let mut place = at;
        for reference in line.split("${").skip(1) {
            let (name, rule) = reference.split_at(reference.find([':', '}'])?);
            match variables.get(name) {
                Some(value) => place = value,
                None if rule.starts_with('}') => return None,
                None => {}
            }
        }
        Some(place.with(variables.expand(line)))
    };
    template.lines().filter_map(fill).collect()
}

/// The variables under the names that they have for Redis, and as the templates need them.
fn bitnami_variables(given: &Variables, at: &Snippet, product: &str) -> Variables {
    let mut variables = Variables::default();
    variables.set(
        "REDIS_MASTER_SET",
        at.with(if product == "redis" { "mymaster" } else { "myprimary" }),
    );
    for (name, value) in &given.0 {
        let name = name.replace("VALKEY_", "REDIS_").replace("PRIMARY", "MASTER");
        let text = value.text.as_str();
        let (name, text) = match name.strip_suffix("_FILE") {
            // The content of the file replaces the variable, which is earlier in this loop.
            Some(stem) if !text.is_empty() => (stem, format!("${{{}}}", programs::escaped(text))),
            _ if name.ends_with("_PASSWORD") => (name.as_str(), programs::escaped(text)),
            _ if name == "REDIS_RDB_POLICY" => (name.as_str(), text.replace('#', " ")),
            _ => (name.as_str(), text.to_owned()),
        };
        variables.set(name, value.with(text));
    }
    variables
}

/// `redis_validate` in the script of the image.
fn check_passwords(variables: &Variables, at: &Snippet, is_replica: bool) -> Result<(), Problem> {
    let allowance = variables.get("ALLOW_EMPTY_PASSWORD");
    let is_allowed = allowance.is_some_and(|value| !is_among(&value.text, "no false 0"));
    let lacks = |name: &str| variables.get(name).is_none();
    if !is_allowed && (lacks("REDIS_PASSWORD") || (is_replica && lacks("REDIS_MASTER_PASSWORD"))) {
        let hint = "set `REDIS_PASSWORD`, and on a replica `REDIS_MASTER_PASSWORD`; or set \
                    `ALLOW_EMPTY_PASSWORD=yes`";
        return Err(at.problem("this image does not start without a password", hint));
    }
    Ok(())
}

fn bitnami_redis(
    machine: &mut Machine<'_, '_>,
    at: &Snippet,
    folder: &str,
    arguments: &[Snippet],
) -> Result<(), Problem> {
    let (product, variant) = folder.split_once('-').unwrap_or((folder, ""));
    let variables = bitnami_variables(&machine.variables, at, product);
    let is = |name: &str, values: &str| {
        variables.get(name).is_some_and(|value| is_among(&value.text, values))
    };
    let (home, file) = if variant == "sentinel" { (folder, variant) } else { (product, product) };
    let mut mounted =
        |name: &str| machine.configuration(&at.with(format!("/opt/bitnami/{home}/{name}.conf")));
    let whole = mounted(&format!("mounted-etc/{file}"))?;
    // The script writes the variables into this file.
    let edited = mounted(&format!("etc/{file}"))?.filter(|_| whole.is_none());
    let overrides = mounted("mounted-etc/overrides")?;
    let is_replica = variant.is_empty() && is("REDIS_REPLICATION_MODE", "slave replica");
    if variant != "sentinel" {
        check_passwords(&variables, at, is_replica)?;
    } else if edited.is_some() {
        return Err(at.problem("this image rewrites the mounted `etc/sentinel.conf`", COPY_OUT));
    }
    let templates: &[&str] = match variant {
        "sentinel" => &[SENTINEL],
        "cluster" => &[SERVER, MASTER, "cluster-enabled yes"],
        _ if is_replica => &[SERVER, REPLICA],
        _ if is("REDIS_REPLICATION_MODE", "master primary") => &[SERVER, MASTER],
        _ => &[SERVER],
    };
    let resolves = whole.is_none() && variables.get("REDIS_SENTINEL_RESOLVE_HOSTNAMES").is_none();
    let mut lines = edited.unwrap_or_default();
    lines.extend(whole.unwrap_or_else(|| filled(&templates.join("\n"), &variables, at)));
    // At the place of `monitor`, the default of the image is not reported as a line of a file.
    let monitor = lines.iter().find(|line| resolves && line.text.contains("sentinel monitor"));
    let implied = monitor.map(|monitor| monitor.with("sentinel resolve-hostnames yes"));
    lines.extend(implied);
    lines.extend(overrides.into_iter().flatten());
    if let Some(commands) = variables.get("REDIS_DISABLE_COMMANDS") {
        let disable = |command: &str| commands.with(format!("rename-command {command} \"\""));
        lines.extend(commands.text.split(',').map(disable));
    }
    if let Some(nodes) = variables.get("REDIS_NODES")
        && is("REDIS_CLUSTER_CREATOR", "yes true")
    {
        let port = variables.expand("${REDIS_PORT_NUMBER:-6379}");
        let replicas = nodes.with(variables.expand("${REDIS_CLUSTER_REPLICAS:-1}"));
        let address = |node: &str| {
            if node.contains(':') { node.to_owned() } else { format!("{node}:{port}") }
        };
        let addresses =
            nodes.text.split([' ', ',', ';']).filter(|node| !node.is_empty()).map(address);
        machine.creation = Some(Creation::new(nodes, addresses.collect(), Some(&replicas))?);
    }
    let mut flags = variables.get("REDIS_EXTRA_FLAGS").map_or(Ok(Vec::new()), Snippet::split)?;
    flags.extend_from_slice(arguments);
    programs::redis(machine, &at.with(folder), lines, &flags)
}

pub(super) fn zookeeper(machine: &mut Machine<'_, '_>, at: &Snippet) -> Result<(), Problem> {
    let (file, template, id, list) = match machine.image {
        Some(Image::BitnamiZooKeeper) => (
            "/opt/bitnami/zookeeper/conf/zoo.cfg",
            BITNAMI_ZOOKEEPER,
            "ZOO_SERVER_ID",
            "ZOO_SERVERS",
        ),
        Some(Image::ConfluentZooKeeper) => (
            "/etc/kafka/zookeeper.properties",
            CONFLUENT_ZOOKEEPER,
            "ZOOKEEPER_SERVER_ID",
            "ZOOKEEPER_SERVERS",
        ),
        _ => ("/conf/zoo.cfg", ZOOKEEPER, "ZOO_MY_ID", "ZOO_SERVERS"),
    };
    let mut mounted = machine.configuration(&at.with(file))?;
    // The images of third parties have the file where the archive of ZooKeeper has it.
    if mounted.is_none()
        && let Some(other) = machine.in_conf_folder("zoo.cfg")
    {
        mounted = machine.configuration(&at.with(other))?;
    }
    let variables = &machine.variables;
    let mut lines = mounted.unwrap_or_else(|| {
        let mut lines = filled(template, variables, at);
        lines.extend(variables.get(list).into_iter().flat_map(servers));
        if let Some(extra) = variables.get("ZOO_CFG_EXTRA") {
            lines.extend(extra.text.split_whitespace().map(|entry| extra.with(entry)));
        }
        lines
    });
    lines.extend(variables.get(id).map(|id| id.with(format!("myid={}", id.text))));
    machine.drafts.push(Draft {
        format: Format::ZooKeeper,
        path: at.path.clone(),
        host: None,
        lines,
    });
    Ok(())
}

/// `server.1=a:2888:3888 ...`, or a list of `a:2888:3888` that is numbered or has `::ID`.
fn servers(list: &Snippet) -> Vec<Snippet> {
    if list.text.contains("server.") && list.text.contains('=') {
        return list.text.split_whitespace().map(|entry| list.with(entry)).collect();
    }
    let entries = list.text.split([' ', '\n', ',', ';']).filter(|entry| !entry.is_empty());
    let line = |(entry, number): (&str, usize)| match entry.rsplit_once("::") {
        Some((server, id)) => list.with(format!("server.{id}={server}")),
        None => list.with(format!("server.{number}={entry}")),
    };
    entries.zip(1..).map(line).collect()
}
