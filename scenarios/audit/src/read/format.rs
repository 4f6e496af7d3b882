//! Recognizes the format of a single line.

use super::line::{Line, is_digits, is_hex, is_name};
use super::options::{canonical, is_relevant};
use super::paths::file_name;
use crate::deployment::Kind;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    /// `redis.conf` or `sentinel.conf`.
    Conf,
    /// `nodes.conf` or `CLUSTER NODES`.
    Nodes,
    /// `redis-cli --cluster check`: all lines from the first `M:` or `S:` on.
    ClusterCheck,
    /// `INFO` or `CLUSTER INFO`.
    Info,
    /// `CONFIG GET` or `SENTINEL`: names and values on alternating lines.
    Reply,
    ZooKeeper,
    MyId,
    /// A Compose file, a manifest, or the file of etcd.
    Yaml,
    /// A unit of systemd.
    Unit,
    /// Command lines, and the variables of etcd.
    Command,
    /// The lines `flag=value` that `launch` makes of the three formats above.
    EtcdConf,
    EtcdMembers,
    EtcdJson,
}

/// Directives of Redis that other programs, or sentences, also begin with.
#[rustfmt::skip]
const COMMON: &[&str] = &[
    "bind", "port", "include", "dir", "pidfile", "logfile", "loglevel", "save", "hz", "daemonize",
    "databases",
];
#[rustfmt::skip]
const REDIS: &[&str] = &[
    "replicaof", "cluster-enabled", "cluster-config-file", "protected-mode", "dbfilename",
    "requirepass", "masterauth", "tls-port", "tls-replication", "tls-cluster", "tcp-backlog",
    "maxmemory-policy", "replica-announce-ip", "replica-announce-port", "cluster-announce-ip",
    "cluster-announce-port",
];
pub(super) const REDIS_PROGRAMS: &[&str] =
    &["redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"];
const SENTINEL: &[&str] =
    &["monitor", "myid", "announce-ip", "announce-port", "known-replica", "known-sentinel"];
const INFO: &[&str] =
    &["redis_version", "role", "connected_replicas", "sentinel_masters", "cluster_slots_assigned"];
const ZOOKEEPER: &[&str] =
    &["ticktime", "initlimit", "synclimit", "clientport", "dynamicconfigfile", "peertype"];
#[rustfmt::skip]
const ETCD: &[&str] = &[
    "initial-cluster", "initial-advertise-peer-urls", "advertise-client-urls", "listen-peer-urls",
    "listen-client-urls", "discovery-srv", "election-timeout",
];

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
        .or_else(|| of_launch(line))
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
    if let ["M:" | "S:", id, ..] = line.words().as_slice()
        && is_hex(id)
    {
        // `--cluster create` prints each node twice, and they are still one list.
        return found(Format::ClusterCheck, "");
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
    let is_known = INFO.contains(&key.as_str()) && is_name(value);
    is_known.then_some(Clue { format: Format::Info, key, is_distinctive: true })
}

fn of_zookeeper(line: Line<'_>) -> Option<Clue> {
    let (key, value) = line.property()?;
    let key = key.to_ascii_lowercase();
    // Without `=`, a property looks like a sentence.
    let is_prose =
        value.is_empty() || value.contains(' ') || matches!(key.as_str(), "group" | "weight");
    if is_prose && !line.text.contains('=') {
        return None;
    }
    let is_distinctive =
        ZOOKEEPER.contains(&key.as_str()) || key.strip_prefix("server.").is_some_and(is_digits);
    let is_known = is_distinctive
        || matches!(key.as_str(), "clientportaddress" | "secureclientport")
        || is_relevant(Kind::ZooKeeper, &key);
    is_known.then_some(Clue { format: Format::ZooKeeper, key, is_distinctive })
}

/// Whether only etcd has a flag of this name.
pub(super) fn is_etcd_flag(name: &str) -> bool {
    ETCD.contains(&name)
}

/// Whether a word, which can be quoted, begins like `--name` or `-name`.
pub(super) fn is_flag(text: &str) -> bool {
    let name = text.trim_start_matches(['"', '\'']).strip_prefix('-');
    name.is_some_and(|name| name.trim_start_matches('-').starts_with(char::is_lowercase))
}

pub(super) fn mentions_product(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    ["redis", "valkey", "sentinel", "zookeeper", "etcd"].into_iter().any(|name| text.contains(name))
}

/// The command that starts a server, without the columns of `ps` or `systemctl status` before it.
pub(super) fn command(line: Line<'_>) -> Option<&str> {
    // Where the command would begin: after a number or a time, and before `NAME=VALUE` or `sudo`.
    let mut start = Some(0);
    let mut end = 0;
    for piece in line.text.split_inclusive(char::is_whitespace) {
        let word = piece.trim_end();
        end += piece.len();
        let is_program = file_name(word) == "etcd" || REDIS_PROGRAMS.contains(&file_name(word));
        let mut following = line.text[end..].split_whitespace().take(2);
        if is_program && !word.contains('=') && following.any(|next| next == "\\" || is_flag(next))
        {
            return Some(&line.text[start?..]);
        }
        if !word.is_empty()
            && !word.contains('=')
            && !matches!(word, "sudo" | "exec" | "nohup" | "env")
        {
            start = (!word.contains(char::is_alphabetic)).then_some(end);
        }
    }
    None
}

/// A command, or a setting of etcd: `name: a`, `ETCD_NAME=a`, `--name=a` or `--name a`.
fn of_launch(line: Line<'_>) -> Option<Clue> {
    if command(line).is_some() {
        return Some(Clue { format: Format::Command, key: "--".to_owned(), is_distinctive: true });
    }
    let text = line.text.trim_start_matches("export ").trim_start_matches("- ");
    let (format, name) = if let Some(variable) = text.strip_prefix("ETCD_") {
        (Format::Command, variable.split_once('=')?.0)
    } else if is_flag(text) {
        (Format::Command, text.trim_start_matches(['"', '\'', '-']).split(['=', ' ']).next()?)
    } else {
        (Format::Yaml, line.assignment(':').filter(|(name, _)| !name.contains('_'))?.0)
    };
    let key = Some(name).filter(|name| is_name(name))?.to_ascii_lowercase().replace('_', "-");
    let is_distinctive =
        is_etcd_flag(&key) || (format == Format::Command && text.contains("-initial-cluster"));
    let is_known = is_distinctive
        || matches!(key.as_str(), "name" | "discovery" | "initial-cluster-state")
        || is_relevant(Kind::Etcd, &key);
    is_known.then_some(Clue { format, key, is_distinctive })
}

fn of_conf(line: Line<'_>) -> Option<Clue> {
    let words = line.words();
    let key = canonical(words.first()?);
    let argument = canonical(words.get(1).filter(|word| !word.starts_with('='))?);
    let is_distinctive = if key == "sentinel" {
        SENTINEL.contains(&argument.as_str()) || is_relevant(Kind::Sentinel, &argument)
    } else {
        is_redis_directive(&key)
    };
    let is_known = is_distinctive || COMMON.contains(&key.as_str());
    is_known.then_some(Clue { format: Format::Conf, key, is_distinctive })
}

/// Whether a canonical name is a directive that only Redis has.
pub(super) fn is_redis_directive(name: &str) -> bool {
    REDIS.contains(&name)
        || (is_name(name) && !COMMON.contains(&name) && is_relevant(Kind::Cluster, name))
}

/// Whether a line is a prompt of a shell or of `redis-cli`, or a heading of `tail`.
pub(super) fn is_prompt(line: Line<'_>) -> bool {
    let word = line.first_word();
    if word.contains('=') || word.starts_with(['#', '{', '<']) {
        return word == "==>";
    }
    // `redis-cli --cluster check` begins its headings so.
    if line.text.strip_prefix(">>> ").is_some_and(|rest| rest.starts_with(char::is_uppercase)) {
        return false;
    }
    // A value of `INFO`, after its colon, can have `@` or end with `%`.
    let head = word.split(':').next().unwrap_or_default();
    word.ends_with(['$', '#', '>', '❯'])
        || head.ends_with('%')
        || head.contains('@')
        || matches!(word, "redis-cli" | "valkey-cli" | "etcdctl")
}
