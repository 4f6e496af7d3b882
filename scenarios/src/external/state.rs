//! The state of Raft that a program may report, in a message to `sim-state`.

use std::hash::Hash;
use std::sync::Arc;

use protocols::kit::to_u64;
use serde_json::Value;
use sim_engine::{Cell, DigestHasher, NodeId, NodeList, NodeView, RoleClass, Row, Standing};

use super::config::{Role, servers};
use super::message::excerpt;

/// The receiver of reports.
pub(super) const SIM_STATE: &str = "sim-state";
/// A view has the first entry of a log, and this many of its last ones.
const CELLS_MAX: usize = 12;
const LABEL_MAX: usize = 16;

/// The state of a server, as in Figure 2 of the Raft paper.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct State {
    pub(super) role: RaftRole,
    pub(super) term: u64,
    pub(super) vote: Option<NodeId>,
    pub(super) log: Log,
    pub(super) commit: usize,
}

/// The role of a server in its term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum RaftRole {
    #[default]
    Follower,
    Candidate,
    Leader,
}

/// A log. Its indexes begin at 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Log(Arc<Vec<Entry>>);

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Entry {
    pub(super) term: u64,
    /// Its command in a few characters.
    pub(super) label: Arc<str>,
    /// A hash of this entry and all before it, so that logs are compared in one step.
    pub(super) prefix: u64,
}

impl State {
    /// Reads the body of a report. `earlier` is the log in the last report of the same process.
    pub(super) fn parse(
        body: &Value,
        earlier: &Log,
        nodes: &NodeList<Role>,
    ) -> Result<Self, String> {
        let role = match body["role"].as_str().map(str::to_lowercase).as_deref() {
            Some("follower") => RaftRole::Follower,
            Some("candidate") => RaftRole::Candidate,
            Some("leader") => RaftRole::Leader,
            _ => return Err(wrong(body, "role", "`follower`, `candidate` or `leader`")),
        };
        Ok(Self {
            role,
            term: number(body, "term")?,
            vote: vote(body, nodes)?,
            log: earlier.updated(body)?,
            commit: number(body, "commit_index")?,
        })
    }

    pub(super) fn leads(&self) -> bool {
        self.role == RaftRole::Leader
    }

    /// Returns `true` if the server has led this term in an earlier state, too.
    pub(super) fn still_leads(&self, earlier: &Self) -> bool {
        self.leads() && earlier.leads() && self.term == earlier.term
    }

    /// Returns the vote that the server has cast since an earlier state.
    pub(super) fn vote_since(&self, earlier: &Self) -> Option<NodeId> {
        if self.term == earlier.term && self.vote == earlier.vote { None } else { self.vote }
    }

    pub(super) fn standing(&self) -> Standing {
        let (role, class) = match self.role {
            RaftRole::Follower => ("follower", RoleClass::Follower),
            RaftRole::Candidate => ("candidate", RoleClass::Candidate),
            RaftRole::Leader => ("leader", RoleClass::Leader),
        };
        Standing { role, class, leads: self.leads(), epoch: self.term }
    }

    pub(super) fn view(&self) -> NodeView {
        let last = self.log.last_index();
        let latest = last.saturating_sub(CELLS_MAX - 1).max(2);
        let mut cells = Vec::new();
        for index in std::iter::once(1).chain(latest..=last) {
            cells.extend(self.log.entry(index).map(|entry| Cell {
                index: to_u64(index),
                value: entry.label.to_string(),
                epoch: entry.term,
                committed: index <= self.commit,
            }));
        }

        let no_name = if self.vote.is_some() { "" } else { "–" };
        let rows = vec![
            Row::plain("term", self.term.to_string()),
            Row { of: self.vote, ..Row::plain("votedFor", no_name) },
            Row::plain("commit", self.commit.to_string()),
        ];
        NodeView { cells, rows }
    }
}

impl Log {
    pub(super) fn last_index(&self) -> usize {
        self.0.len()
    }

    pub(super) fn entry(&self, index: usize) -> Option<&Entry> {
        self.0.get(index.checked_sub(1)?)
    }

    /// The term of an entry; 0 if there is none.
    pub(super) fn term_at(&self, index: usize) -> u64 {
        self.entry(index).map_or(0, |entry| entry.term)
    }

    /// The index up to which two logs are identical.
    pub(super) fn shared_with(&self, other: &Self) -> usize {
        let mut pairs = self.0.iter().zip(other.0.iter());
        pairs.rposition(|(own, theirs)| own.prefix == theirs.prefix).map_or(0, |at| at + 1)
    }

    /// Returns the log of a report, whose entries replace all from `log_from` on.
    fn updated(&self, body: &Value) -> Result<Self, String> {
        let first = if body["log_from"].is_null() { 1 } else { number(body, "log_from")? };
        let next = self.last_index() + 1;
        if !(1..=next).contains(&first) {
            let accepted = format!("1 to {next}, the index after the entries reported so far");
            return Err(wrong(body, "log_from", &accepted));
        }
        let listed = match body.get("log") {
            Some(Value::Array(listed)) if listed.iter().all(|it| it["term"].is_u64()) => {
                &listed[..]
            }
            // Go writes an empty slice like this.
            Some(Value::Null) => &[],
            _ => return Err(wrong(body, "log", "a list of objects with `term` and `command`")),
        };
        if first == next && listed.is_empty() {
            return Ok(self.clone());
        }

        let mut entries = self.0[..first - 1].to_vec();
        for entry in listed {
            let term = number(entry, "term")?;
            if term == 0 {
                return Err("`log` has an entry of term 0; leave out a placeholder".to_owned());
            }
            let command = &entry["command"];
            let mut hasher = DigestHasher::default();
            (entries.last().map(|last| last.prefix), term, command).hash(&mut hasher);
            entries.push(Entry { term, label: label(command).into(), prefix: hasher.digest().0 });
        }
        Ok(Self(Arc::new(entries)))
    }
}

fn number<T: TryFrom<u64>>(body: &Value, field: &str) -> Result<T, String> {
    let number = body[field].as_u64().and_then(|number| T::try_from(number).ok());
    number.ok_or_else(|| wrong(body, field, "a whole number from 0 on"))
}

fn vote(body: &Value, nodes: &NodeList<Role>) -> Result<Option<NodeId>, String> {
    let server = match body.get("voted_for") {
        Some(Value::Null) => return Ok(None),
        Some(Value::String(name)) if name.is_empty() => return Ok(None),
        Some(Value::String(name)) => nodes.find(name).filter(|id| servers(nodes).contains(id)),
        _ => None,
    };
    server.map(Some).ok_or_else(|| wrong(body, "voted_for", "the name of a server, or null"))
}

fn wrong(body: &Value, field: &str, accepted: &str) -> String {
    match body.get(field) {
        Some(found) => {
            format!("`{field}` must be {accepted}; found `{}`", excerpt(&found.to_string(), 60))
        }
        None => format!("`{field}` is missing; it must be {accepted}"),
    }
}

/// Returns a command as figures show it. The request of a client becomes `x=1` or `read x`.
fn label(command: &Value) -> String {
    let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let key = plain(&command["key"]);
    let label = match command["type"].as_str() {
        _ if command.is_null() || *command == serde_json::json!({}) => "no-op".to_owned(),
        Some("write") => format!("{key}={}", command["value"]),
        Some(kind) if !command["key"].is_null() => format!("{kind} {key}"),
        Some(kind) => kind.to_owned(),
        None => plain(command),
    };
    excerpt(&label, LABEL_MAX)
}
