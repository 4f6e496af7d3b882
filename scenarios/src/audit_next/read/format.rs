//! Recognizes the format of a single line.

use super::line::{Line, is_among, is_digits, is_hex, is_name, unquoted};
use super::options::{canonical, is_relevant};
use crate::audit::deployment::Kind;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    /// `redis.conf` or `sentinel.conf`.
    Conf,
    /// `nodes.conf` or `CLUSTER NODES`.
    Nodes,
    /// `INFO` or `CLUSTER INFO`.
    Info,
    /// `CONFIG GET` or `SENTINEL`: names and values on alternating lines.
    Reply,
    ZooKeeper,
    MyId,
    EtcdConf,
    EtcdMembers,
    EtcdJson,
}

/// Directives of Redis that other programs, or sentences, also begin with.
const COMMON: &str = "bind port include dir pidfile logfile loglevel save hz daemonize databases";
const REDIS: &str = "replicaof cluster-enabled cluster-config-file protected-mode dbfilename \
    requirepass masterauth tls-port tls-replication tls-cluster tcp-backlog maxmemory-policy \
    replica-announce-ip replica-announce-port cluster-announce-ip cluster-announce-port";
const SENTINEL: &str = "monitor myid announce-ip announce-port known-replica known-sentinel";
const INFO: &str = "redis_version role connected_replicas sentinel_masters cluster_slots_assigned";
const ZOOKEEPER: &str = "ticktime initlimit synclimit clientport dynamicconfigfile peertype";
const ETCD: &str = "initial-cluster initial-advertise-peer-urls advertise-client-urls \
    listen-peer-urls listen-client-urls discovery-srv election-timeout";

/// A line that belongs to a format.
pub(super) struct Clue {
    pub(super) format: Format,
    /// The directive, or the id of the member.
    pub(super) key: String,
    /// Whether unrelated files are unlikely to have such a line.
    pub(super) is_distinctive: bool,
}

pub(super) fn clue(line: Line<'_>) -> Option<Clue> {
    of_member(line)
        .or_else(|| of_info(line))
        .or_else(|| of_zookeeper(line))
        .or_else(|| of_etcd(line))
        .or_else(|| of_conf(line))
}

fn of_member(line: Line<'_>) -> Option<Clue> {
    let found = |format, id: &str| Some(Clue { format, key: id.to_owned(), is_distinctive: true });
    if let [id, endpoint, rest @ ..] = line.words().as_slice()
        && is_hex(id)
        && endpoint.contains(':')
        && (id.len() == 40 || rest.contains(&"connected"))
    {
        return found(Format::Nodes, id);
    }
    match cells(line).as_slice() {
        [id, "started" | "unstarted", ..] if is_hex(id) => found(Format::EtcdMembers, id),
        _ => None,
    }
}

/// The cells of a line of `etcdctl`, in its simple form or in a table.
pub(super) fn cells(line: Line<'_>) -> Vec<&str> {
    match line.text.strip_prefix('|') {
        Some(row) => row.trim_end_matches('|').split('|').map(str::trim).collect(),
        None => line.text.split(", ").map(|cell| cell.trim().trim_end_matches(',')).collect(),
    }
}

fn of_info(line: Line<'_>) -> Option<Clue> {
    let (name, value) = line.text.split_once(':')?;
    let key = canonical(name);
    let is_known = is_among(&key, INFO) && is_name(value);
    is_known.then_some(Clue { format: Format::Info, key, is_distinctive: true })
}

fn of_zookeeper(line: Line<'_>) -> Option<Clue> {
    let (key, value) = line.property()?;
    let key = key.to_ascii_lowercase();
    // Without `=`, a property looks like a sentence, or like a line of YAML.
    let is_yaml = matches!(line.path.rsplit('.').next(), Some("yaml" | "yml"));
    let is_prose = value.is_empty() || value.contains(' ') || is_among(&key, "group weight");
    if (is_yaml || is_prose) && !line.text.contains('=') {
        return None;
    }
    let is_distinctive =
        is_among(&key, ZOOKEEPER) || key.strip_prefix("server.").is_some_and(is_digits);
    let is_known = is_distinctive
        || is_among(&key, "clientportaddress secureclientport")
        || is_relevant(Kind::ZooKeeper, &key);
    is_known.then_some(Clue { format: Format::ZooKeeper, key, is_distinctive })
}

/// What follows the dashes of `--flag=value`, in a command of several lines or in a list of YAML.
pub(super) fn argument(line: Line<'_>) -> Option<&str> {
    let text = line.text.strip_prefix("- ").unwrap_or(line.text);
    unquoted(text.trim_end_matches('\\')).strip_prefix("--").filter(|rest| rest.contains('='))
}

/// The flag and its value in `name: a`, `ETCD_NAME=a` or `--name=a`.
pub(super) fn etcd_flag(line: Line<'_>) -> Option<(String, &str)> {
    let variable = line.text.trim_start_matches("export ").strip_prefix("ETCD_");
    let (name, value) = match variable.or_else(|| argument(line)) {
        Some(text) => Line { text, ..line }.assignment('=')?,
        None => line.assignment(':').filter(|(name, _)| !name.contains('_'))?,
    };
    is_name(name).then(|| (name.to_ascii_lowercase().replace('_', "-"), value))
}

fn of_etcd(line: Line<'_>) -> Option<Clue> {
    let (key, _) = etcd_flag(line)?;
    let is_distinctive = is_among(&key, ETCD);
    let is_known = is_distinctive
        || is_among(&key, "name discovery initial-cluster-state")
        || is_relevant(Kind::Etcd, &key);
    // A manifest has other things with a `name`.
    let key = if argument(line).is_some() { format!("--{key}") } else { key };
    is_known.then_some(Clue { format: Format::EtcdConf, key, is_distinctive })
}

fn of_conf(line: Line<'_>) -> Option<Clue> {
    let words = line.words();
    let key = canonical(words.first()?);
    let argument = canonical(words.get(1).filter(|word| !word.starts_with('='))?);
    let is_distinctive = if key == "sentinel" {
        is_among(&argument, SENTINEL) || is_relevant(Kind::Sentinel, &argument)
    } else {
        is_redis_directive(&key)
    };
    let is_known = is_distinctive || is_among(&key, COMMON);
    is_known.then_some(Clue { format: Format::Conf, key, is_distinctive })
}

/// Whether a canonical name is a directive that only Redis has.
pub(super) fn is_redis_directive(name: &str) -> bool {
    is_among(name, REDIS)
        || (is_name(name) && !is_among(name, COMMON) && is_relevant(Kind::Cluster, name))
}

/// Whether a line is a prompt of a shell or of `redis-cli`, or a heading of `tail`.
pub(super) fn is_prompt(line: Line<'_>) -> bool {
    let word = line.first_word();
    if word.contains('=') || word.starts_with(['#', '{', '<']) {
        return word == "==>";
    }
    // A value of `INFO`, after its colon, can have `@` or end with `%`.
    let head = word.split(':').next().unwrap_or_default();
    word.ends_with(['$', '#', '>', '❯'])
        || head.ends_with('%')
        || head.contains('@')
        || is_among(word, "redis-cli valkey-cli etcdctl")
}
