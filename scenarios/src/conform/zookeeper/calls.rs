//! Converts the words in which a recording names calls and results to those of the simulator.

use protocols::zab::{Command, Watched};

use crate::conform::micros::Micros;
use crate::conform::observed::Seen;

/// The subjects of lines that are not results of commands.
pub(super) const CONNECTION: &str = "connection";
pub(super) const WATCHES: &str = "watch events";
/// The path of the lock recipe, which recordings do not name in its calls.
pub(super) const LOCK: &str = "/lock";
/// The duration of a call if the recording contains none.
const USUAL: Micros = Micros::millis(5);

/// Something that a client has reported.
#[derive(Clone, Debug)]
pub(super) struct Line {
    pub(super) seen: Seen,
    /// The commands that lead to it.
    pub(super) commands: Vec<String>,
    /// The last of them as the client names it, or one of the other subjects.
    pub(super) subject: String,
    /// `None` if a call only begins.
    pub(super) result: Option<String>,
}

/// The data of nodes is a number: the position of the recorded word in this list.
#[derive(Debug, Default)]
pub(super) struct Values(Vec<String>);

impl Values {
    fn number(&mut self, word: &str) -> usize {
        self.0.iter().position(|other| other == word).unwrap_or_else(|| {
            self.0.push(word.to_owned());
            self.0.len() - 1
        })
    }

    /// The calls in a sentence: `create /a and create -s /q/n- at z1`. None if one is unsupported.
    pub(super) fn commands(&mut self, text: &str) -> Vec<String> {
        let text = text.replace("sync+", "sync / and ").replace(", ", " and ");
        let flag = if text.contains("ephemeral") { "-e " } else { "" };
        let all = text.split(" and ").filter_map(|part| {
            let words: Vec<&str> = part.split(' ').filter(|word| *word != "-s").collect();
            let path = words.get(1).filter(|path| path.starts_with('/'));
            Some(match (*words.first()?, path) {
                ("sync", _) => "sync".to_owned(),
                ("ephemeral", _) => format!("create -e {}", path.unwrap_or(&"/ephemeral")),
                ("create", Some(path)) => match path.rsplit_once('/') {
                    Some(("", name)) if name.ends_with('-') => format!("create {flag}-s {path}"),
                    Some((parent, name)) if name.ends_with('-') => {
                        format!("create {flag}-s {parent}")
                    }
                    _ => format!("create {flag}{path}"),
                },
                ("set", Some(path)) => {
                    format!("set {path} {}", self.number(words.get(2).unwrap_or(&"")))
                }
                (verb, path) => format!("{verb} {}", path?),
            })
        });
        let valid = all.map(|command| subject_of(&command).map(|_| command));
        valid.collect::<Option<_>>().unwrap_or_default()
    }

    /// Reads `get /v => new via=z3 took_ms=23.2`; `None` if it cannot be played.
    pub(super) fn line(&mut self, seen: &Seen) -> Option<Line> {
        let text = seen.details.replace("closed by the server", "state => Disconnected");
        let (call, answer) = text.split_once(" => ")?;
        let words: Vec<&str> = answer.split(' ').filter(|word| !word.contains('=')).collect();
        let answer = words.join(" ");
        let line = |commands, subject: &str, result| {
            Some(Line { seen: seen.clone(), commands, subject: subject.to_owned(), result })
        };
        let lock = format!("lock {LOCK}");
        let commands = match call {
            "connection state" => return line(vec![], CONNECTION, Some(state(&answer)?.into())),
            "lock" if answer == "waiting" => {
                return line(vec![lock.clone()], &lock, None);
            }
            "lock" => {
                let result = format!("{answer} {LOCK}/{}", seen.detail("node")?);
                return line(vec![], &lock, Some(result));
            }
            "reconnect" | "open a session" => vec![format!("connect -k {}", seen.detail("via")?)],
            _ if call.starts_with("watch (") => {
                let kind = call.trim_start_matches("watch (").trim_end_matches(')');
                let (what, path) = answer.split_once(' ')?;
                return line(vec![], WATCHES, Some(format!("{kind} {path} {}", watched(what)?)));
            }
            _ => self.commands(call),
        };
        let subject = subject_of(commands.last()?)?;
        let result = self.result(&subject, &answer);
        line(commands, &subject, Some(result))
    }

    fn result(&mut self, subject: &str, answer: &str) -> String {
        let answer = answer.trim_start_matches("sync ok, then get ").trim_end_matches("Error");
        let answer = answer.split(',').next().unwrap_or_default();
        match (subject.strip_prefix("create -s "), answer.rsplit_once('-')) {
            _ if answer.starts_with(char::is_uppercase) => answer.to_owned(),
            _ if answer.contains("expired") => "SessionExpired".to_owned(),
            (Some(parent), Some((_, number))) => format!("{parent}/{number}"),
            // Drivers print the result of `exists` in different words.
            _ if subject.starts_with("exists") && answer == "none" => "false".to_owned(),
            _ if subject.starts_with("exists") && answer == "ok" => "true".to_owned(),
            _ if subject.starts_with("get") => self.number(answer).to_string(),
            _ => answer.to_owned(),
        }
    }
}

/// How a client names a command; `None` if it is invalid.
pub(super) fn subject_of(command: &str) -> Option<String> {
    Command::try_from(command.to_owned()).ok().map(|command| command.to_string())
}

/// The fact for a state of the Java client or of kazoo.
fn state(word: &str) -> Option<&'static str> {
    match word {
        "SyncConnected" | "CONNECTED" => Some("connected"),
        "Disconnected" | "SUSPENDED" => Some("disconnected"),
        "Expired" | "LOST" => Some("session-lost"),
        _ => None,
    }
}

fn watched(event: &str) -> Option<Watched> {
    match event {
        "NodeCreated" => Some(Watched::Created),
        "NodeDataChanged" => Some(Watched::Changed),
        "NodeDeleted" => Some(Watched::Deleted),
        "NodeChildrenChanged" => Some(Watched::Children),
        _ => None,
    }
}

impl Line {
    /// When the call began.
    pub(super) fn began(&self) -> Micros {
        self.seen.at - self.seen.detail("took_ms").and_then(|it| it.parse().ok()).unwrap_or(USUAL)
    }

    /// True if both have the same client and subject.
    pub(super) fn continues(&self, other: &Self) -> bool {
        (&self.seen.source, &self.subject) == (&other.seen.source, &other.subject)
    }

    pub(super) fn is_read(&self) -> bool {
        ["get ", "exists "].iter().any(|verb| self.subject.starts_with(verb))
    }

    pub(super) fn has_result(&self, result: &str) -> bool {
        self.result.as_deref() == Some(result)
    }
}

/// The subject and the result in a fact of a simulated client.
pub(super) fn reported(seen: &Seen) -> Option<(&str, String)> {
    match seen.kind {
        "connected" | "disconnected" | "session-lost" => Some((CONNECTION, seen.kind.to_owned())),
        "watch-triggered" => {
            let what = seen.details.split_once("what=")?.1.split_once(" zxid=")?.0;
            Some((WATCHES, format!("{} {} {what}", seen.detail("kind")?, seen.detail("key")?)))
        }
        _ => {
            let (call, result) = seen.details.strip_prefix("call=")?.split_once(" result=")?;
            Some((call, result.to_owned()))
        }
    }
}
