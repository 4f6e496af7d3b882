//! Recordings of real systems in the format `partitura-recording/1`.

use partitura::Entry;
use partitura::internal::check::read;
use partitura::internal::document::{Complaint, Document, Path, Problem, quoted};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};
use sim_engine::{Recorded, Spellings};

use super::micros::Micros;
use crate::registry;

/// The supported format.
const FORMAT: &str = "partitura-recording/1";
/// The most nodes of a recording.
const NODES_MAX: usize = 100;
/// The most faults and events of a recording.
const LINES_MAX: usize = 100_000;
/// The longest time before or after the first fault.
const LENGTH_MAX: Micros = Micros::secs(3_600);

/// The fields of a recording that are compared.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RecordingFile {
    pub(crate) case: String,
    pub(crate) run: u64,
    pub(crate) system: String,
    pub(crate) config: Map<String, Value>,
    pub(crate) nodes: Vec<MemberFile>,
    pub(crate) faults: Vec<DriverActionFile>,
    pub(crate) events: Vec<EventFile>,
    #[serde(default)]
    pub(crate) observations: Map<String, Value>,
}

/// A node with its role at the first fault.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct MemberFile {
    pub(crate) name: String,
    #[serde(default)]
    pub(crate) role: Option<String>,
    #[serde(default)]
    pub(crate) id: Value,
    #[serde(default)]
    pub(crate) replica_of: Option<String>,
}

/// An action of the driver.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct DriverActionFile {
    #[serde(rename = "t_ms", deserialize_with = "micros")]
    pub(crate) at: Micros,
    pub(crate) action: String,
    pub(crate) target: String,
    #[serde(default)]
    pub(crate) details: String,
}

/// A log line of a process, or a reply to a client.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct EventFile {
    #[serde(rename = "t_ms", deserialize_with = "micros")]
    pub(crate) at: Micros,
    pub(crate) source: String,
    pub(crate) event: String,
    #[serde(default)]
    pub(crate) details: String,
}

/// A valid recording with its protocol.
#[derive(Clone, Debug)]
pub(crate) struct Recording {
    pub(crate) document: Document,
    pub(crate) file: RecordingFile,
    pub(crate) protocol: &'static str,
    pub(crate) table: &'static Recorded,
    pub(crate) spellings: Spellings,
}

fn micros<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Micros, D::Error> {
    let number = serde_json::Number::deserialize(deserializer)?;
    number.to_string().parse().map_err(serde::de::Error::custom)
}

impl Recording {
    /// Loads a recording from a file.
    pub(crate) fn load(path: &str) -> Result<Self, Problem> {
        Self::parse(path, &read(path)?)
    }

    /// Reads a recording from a text; `origin` is what errors call it.
    pub(crate) fn parse(origin: &str, text: &str) -> Result<Self, Problem> {
        let document = Document::parse(origin, text)?;
        check_format(&document)?;
        let file: RecordingFile = document.typed()?;
        let (entry, table) = table(&file).map_err(|complaint| document.problem(complaint))?;
        check(&file).map_err(|complaint| document.problem(complaint))?;
        Ok(Self { document, file, protocol: entry.name, table, spellings: entry.spellings })
    }

    /// The node that led just before the first fault.
    pub(crate) fn leader(&self) -> Option<&str> {
        let leads = |node: &&MemberFile| node.role.as_deref() == Some("leader");
        self.file.nodes.iter().find(leads).map(|node| node.name.as_str())
    }

    /// True if a node ran before the first fault: it had a role other than `looking`, a start or an
    /// event.
    pub(crate) fn is_there(&self, name: &str) -> bool {
        let has_role = |node: &MemberFile| {
            node.name == name && node.role.as_deref().is_some_and(|role| role != "looking")
        };
        let mut starts = self.file.faults.iter().filter(|action| action.action == "start");
        let mut events = self.file.events.iter();
        self.file.nodes.iter().any(has_role)
            || starts.any(|action| action.target == name && action.at < Micros::ZERO)
            || events.any(|event| event.source == name && event.at < Micros::ZERO)
    }

    /// The names of the nodes.
    pub(crate) fn names(&self) -> Vec<&str> {
        self.file.nodes.iter().map(|node| node.name.as_str()).collect()
    }
}

/// Checked first: other errors are meaningless in another format.
fn check_format(document: &Document) -> Result<(), Problem> {
    let path = Path::root().key("format");
    let what = match document.value.get("format").and_then(Value::as_str) {
        Some(FORMAT) => return Ok(()),
        Some(other) => format!("unsupported format `{other}`; expected `{FORMAT}`"),
        None => "not a recording: the field `format` is missing".to_owned(),
    };
    let hint = format!("a recording begins with {{\"format\": \"{FORMAT}\", ...}}");
    Err(document.problem(Complaint::new(&path, what).hint(hint)))
}

/// The protocol that stands in for the system, with its table.
fn table(file: &RecordingFile) -> Result<(&'static Entry, &'static Recorded), Complaint> {
    let all = || {
        registry::ALL
            .iter()
            .flat_map(|entry| entry.recorded.iter().map(move |table| (entry, table)))
    };
    let system = file.system.split_whitespace().next().unwrap_or_default();
    let roles: Vec<&str> = file.nodes.iter().filter_map(|node| node.role.as_deref()).collect();
    let options: Vec<&str> = file.config.keys().map(String::as_str).collect();
    let fits = |table: &Recorded| {
        table.system.eq_ignore_ascii_case(system)
            && table.replay.is_none_or(|replay| (replay.fits)(&roles, &options))
    };
    all().find(|(_, table)| fits(table)).ok_or_else(|| {
        let mut known: Vec<&str> = all().map(|(_, table)| table.system).collect();
        known.dedup();
        let what = format!("no protocol stands in for `{}` yet", file.system);
        let hint = format!("recordings of these systems can be compared: {}", quoted(&known));
        Complaint::new(&Path::root().key("system"), what).hint(hint)
    })
}

fn check(file: &RecordingFile) -> Result<(), Complaint> {
    let nodes = Path::root().key("nodes");
    let is_run = !file.observations.contains_key("vectors");
    if is_run && file.nodes.is_empty() || file.nodes.len() > NODES_MAX {
        let what = format!("found {} nodes; expected 1 to {NODES_MAX}", file.nodes.len());
        return Err(Complaint::new(&nodes, what));
    }
    for (index, node) in file.nodes.iter().enumerate() {
        if file.nodes[..index].iter().any(|earlier| earlier.name == node.name) {
            let what = format!("duplicate node name `{}`", node.name);
            return Err(Complaint::new(&nodes.index(index).key("name"), what));
        }
    }
    for (key, length) in [("faults", file.faults.len()), ("events", file.events.len())] {
        if length > LINES_MAX {
            let what = format!("found {length} entries; at most {LINES_MAX} are allowed");
            return Err(Complaint::new(&Path::root().key(key), what));
        }
    }
    check_times(file)
}

/// Checks the order and the range of the times.
fn check_times(file: &RecordingFile) -> Result<(), Complaint> {
    let faults = file.faults.iter().map(|fault| fault.at).enumerate();
    let events = file.events.iter().map(|event| event.at).enumerate();
    for (list, (index, at)) in faults.map(|at| ("faults", at)).chain(events.map(|e| ("events", e)))
    {
        if at > LENGTH_MAX || at < -LENGTH_MAX {
            let what = format!("{at} is more than an hour from the first fault");
            let path = Path::root().key(list).index(index).key("t_ms");
            return Err(Complaint::new(&path, what));
        }
    }
    let late = file.events.windows(2).position(|pair| pair[1].at < pair[0].at);
    if let Some(index) = late {
        let path = Path::root().key("events").index(index + 1).key("t_ms");
        let what = "this event is earlier than the one before it";
        let hint = "events are sorted by time".to_owned();
        return Err(Complaint::new(&path, what).hint(hint));
    }
    Ok(())
}
