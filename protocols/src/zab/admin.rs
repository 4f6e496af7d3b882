//! The commands that a scenario gives a client, written as in ZooKeeper's `zkCli`.

use std::fmt;

use serde::Deserialize;

use super::state::{Call, Path, WatchKind};

const USAGE: &str = "`create [-e] [-s] PATH [VALUE]`, `set PATH VALUE [VERSION]`, \
    `delete PATH [VERSION]`, `get [-w] PATH`, `exists [-w] PATH`, `ls [-w] PATH`, \
    `addWatch PATH`, `sync`, `close`, `lock PATH`, `connect [-k] SERVER` or `mute`";

/// A command for a client, such as `create -e /service`. The fact `client-reply` has its result.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, schemars::JsonSchema)]
#[serde(try_from = "String")]
#[schemars(with = "String")]
pub enum Command {
    /// A call of the API.
    Call(Call),
    /// The lock recipe: an ephemeral sequential child, and a watch on the one before it.
    Lock(Path),
    /// Moves the session to this server. With `-k` the old connection stays open for a later
    /// `connect`, which then has no handshake: the session can see older data.
    Connect(String, bool),
    /// Sends no more pings.
    Mute,
}

impl sim_engine::Admin for Command {}

fn number<T: std::str::FromStr>(word: &str) -> Result<T, String> {
    word.parse().map_err(|_| format!("expected a whole number; found `{word}`"))
}

impl TryFrom<String> for Command {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let known: &[&str] = match text.split_whitespace().next() {
            Some("create") => &["-e", "-s"],
            Some("get" | "exists" | "ls") => &["-w"],
            Some("connect") => &["-k"],
            _ => &[],
        };
        let is_flag = |word: &&str| known.contains(word);
        let (flags, words): (Vec<&str>, Vec<&str>) = text.split_whitespace().partition(is_flag);
        let has = |flag| flags.contains(&flag);
        let version = |at: usize| words.get(at).map(|word| number(word)).transpose();
        let read = |path: &str, kind| {
            let watch = has("-w") || kind == WatchKind::Persistent;
            path.parse().map(|path| Call::Read { path, kind, watch })
        };
        Ok(Self::Call(match words[..] {
            ["create", path] | ["create", path, _] => Call::Create {
                path: path.parse()?,
                value: number(words.get(2).unwrap_or(&"0"))?,
                is_ephemeral: has("-e"),
                is_sequential: has("-s"),
            },
            ["set", path, value] | ["set", path, value, _] => {
                Call::Set { path: path.parse()?, value: number(value)?, version: version(3)? }
            }
            ["delete", path] | ["delete", path, _] => {
                Call::Delete { path: path.parse()?, version: version(2)? }
            }
            ["get", path] => read(path, WatchKind::Data)?,
            ["exists", path] => read(path, WatchKind::Exists)?,
            ["ls", path] => read(path, WatchKind::Children)?,
            ["addWatch", path] => read(path, WatchKind::Persistent)?,
            ["sync"] => Call::Sync,
            ["close"] => Call::Close,
            ["lock", path] => return path.parse().map(Self::Lock),
            ["connect", server] => return Ok(Self::Connect(server.to_owned(), has("-k"))),
            ["mute"] => return Ok(Self::Mute),
            _ => return Err(format!("unknown command `{text}`; expected {USAGE}")),
        }))
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Call(call) => call.fmt(f),
            Self::Lock(path) => write!(f, "lock {path}"),
            Self::Connect(server, _) => write!(f, "connect {server}"),
            Self::Mute => f.write_str("mute"),
        }
    }
}
