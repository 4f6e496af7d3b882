//! The commands that a scenario gives a client, written as in ZooKeeper's `zkCli`.

use std::fmt;

use serde::Deserialize;

use super::state::{Call, Path, WatchKind};

const USAGE: &str = "`create [-e] [-s] PATH [VALUE]`, `set [-v VERSION] PATH VALUE`, \
    `delete [-v VERSION] PATH`, `get [-w] PATH`, `stat [-w] PATH`, `ls [-w] PATH`, \
    `addWatch [-m MODE] PATH`, `sync [PATH]`, `close`, `lock PATH`, `connect [-k] SERVER` \
    or `mute`";

/// A command for a client, such as `create -e /service`. The fact `client-reply` has its result.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, schemars::JsonSchema)]
#[serde(try_from = "String")]
#[schemars(with = "String")]
#[schemars(rename = "ZabCommand")]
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

impl sim_engine::Admin for Command {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        if let Self::Connect(server, _) = self {
            rename(server);
        }
    }
}

fn number<T: std::str::FromStr>(word: &str) -> Result<T, String> {
    word.parse().map_err(|_| format!("expected a whole number; found `{word}`"))
}

/// The expected version of a node; -1 matches any.
fn version(word: Option<&str>) -> Result<Option<u64>, String> {
    word.filter(|word| *word != "-1").map(number).transpose()
}

/// Removes an option such as `-v VERSION` from the words, and returns its value.
fn take_option<'w>(words: &mut Vec<&'w str>, flag: &str) -> Option<&'w str> {
    let at = words.iter().position(|word| *word == flag).filter(|at| at + 1 < words.len())?;
    words.drain(at..=at + 1).next_back()
}

fn watch_kind(mode: Option<&str>) -> Result<WatchKind, String> {
    match mode {
        None | Some("PERSISTENT_RECURSIVE") => Ok(WatchKind::Recursive),
        Some("PERSISTENT") => Ok(WatchKind::Persistent),
        Some(other) => {
            Err(format!("expected `PERSISTENT` or `PERSISTENT_RECURSIVE`; found `{other}`"))
        }
    }
}

fn is_sequential(path: &str) -> bool {
    path.trim_end_matches('/').parse::<Path>().is_ok_and(|path| path.child.is_some())
}

impl TryFrom<String> for Command {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let known: &[&str] = match text.split_whitespace().next() {
            Some("create") => &["-e", "-s"],
            Some("get" | "exists" | "stat" | "ls") => &["-w"],
            Some("connect") => &["-k"],
            _ => &[],
        };
        let is_flag = |word: &&str| known.contains(word);
        let (flags, mut words): (Vec<&str>, Vec<&str>) = text.split_whitespace().partition(is_flag);
        let has = |flag| flags.contains(&flag);
        let option = match words.first() {
            Some(&("set" | "delete")) => take_option(&mut words, "-v"),
            Some(&"addWatch") => take_option(&mut words, "-m"),
            _ => None,
        };
        // Older versions of `zkCli` expect the version at the end.
        let version = |at: usize| version(option.or(words.get(at).copied()));
        let unknown = || format!("unknown command `{text}`; expected {USAGE}");
        if words.get(1).is_some_and(|word| word.starts_with('-')) {
            return Err(unknown());
        }
        let read = |path: &str, kind: WatchKind| {
            let watch = has("-w") || kind.stays();
            path.parse().map(|path| Call::Read { path, kind, watch })
        };
        Ok(Self::Call(match words[..] {
            ["create", path] | ["create", path, _] if has("-s") && is_sequential(path) => {
                return Err(format!("a sequential node cannot have children here; found `{path}`"));
            }
            ["create", path] | ["create", path, _] => Call::Create {
                // `zkCli` needs the slash for a sequential child.
                path: match path.strip_suffix('/') {
                    Some(parent) if has("-s") => parent.parse()?,
                    _ => path.parse()?,
                },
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
            ["exists" | "stat", path] => read(path, WatchKind::Exists)?,
            ["ls", path] => read(path, WatchKind::Children)?,
            ["addWatch", path] => read(path, watch_kind(option)?)?,
            ["sync"] | ["sync", _] => Call::Sync,
            ["close"] => Call::Close,
            ["lock", path] => return path.parse().map(Self::Lock),
            ["connect", server] => return Ok(Self::Connect(server.to_owned(), has("-k"))),
            ["mute"] => return Ok(Self::Mute),
            _ => return Err(unknown()),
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

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Command, String> {
        Command::try_from(text.to_owned())
    }

    #[test]
    fn a_printed_command_is_accepted() {
        let all = "create -e /a 1,create -s /a,set /a 1,set /a 1 2,delete /a/0000000001 3,\
                   get -w /a,exists /a,ls /a,addWatch /a,sync,close,lock /a,connect -k n1,mute,\
                   addWatch -m PERSISTENT /a";
        for text in all.split(',') {
            let printed = parse(text).unwrap().to_string();
            assert_eq!(parse(&printed).unwrap().to_string(), printed);
        }
    }

    #[test]
    fn the_spellings_of_the_real_client_are_accepted() {
        for (real, own) in [
            ("set -v 2 /a 1", "set /a 1 2"),
            ("set /a 1 -v 2", "set /a 1 2"),
            ("delete -v -1 /a", "delete /a"),
            ("create -s /a/", "create -s /a"),
            ("sync /a", "sync"),
            ("stat -w /a", "exists -w /a"),
            ("addWatch -m PERSISTENT_RECURSIVE /a", "addWatch /a"),
        ] {
            assert_eq!(parse(real), Ok(parse(own).unwrap()));
        }
    }

    #[test]
    fn an_unsupported_command_is_answered_with_the_supported_ones() {
        for text in
            ["reconfig -add 4", "deleteall /a", "create -c /a", "ls -R /a", "set -v 2 /a", ""]
        {
            assert!(parse(text).unwrap_err().ends_with(USAGE), "{text}");
        }
    }
}
