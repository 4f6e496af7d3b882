//! Reads client histories: what Jepsen writes as EDN and as lines, and JSON.
//!
//! The EDN parser is our own because error messages need the positions of values.
//!
//! `source.rs` and `log.rs` read files as events, `pairs.rs` joins them, and `infer.rs` infers the
//! model. The pairs then become operations or transactions.

mod drains;
mod edn;
mod events;
mod infer;
mod json;
mod keys;
mod log;
mod number;
mod pairs;
#[cfg(test)]
mod properties;
mod source;
#[cfg(test)]
mod tests;
mod times;
mod transactions;

use std::borrow::Cow;

use history_checkers::{ClientHistory, Model, Value};
use partitura::document::{Position, Problem, plain_json};
use reports::history::Remarks;

use edn::Fault;
use source::Event;
pub use transactions::Transactions;

/// The format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputFormat {
    /// Maps with `:process`, `:type`, `:f` and `:value`, in a vector or one per line.
    Edn,
    /// Events as lines: Jepsen's `history.txt` and `jepsen.log`.
    JepsenLog,
    /// Maps of `get`, `put` and `append` with a `:key`, one per line.
    KvText,
    /// The maps of Jepsen as JSON, or
    /// `{"operations": [{"process", "call", "key", "value", "invoked", ...}]}`.
    Json,
}

impl InputFormat {
    /// All formats.
    pub const ALL: [Self; 4] = [Self::Edn, Self::JepsenLog, Self::KvText, Self::Json];

    /// Its name: `jepsen-log`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Edn => "edn",
            Self::JepsenLog => "jepsen-log",
            Self::KvText => "kv-text",
            Self::Json => "json",
        }
    }

    /// The format with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name() == name)
    }
}

/// The content of a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recorded {
    /// The operations of the clients.
    pub history: ClientHistory,
    /// Other events, such as faults injected by a nemesis.
    pub annotations: Vec<Annotation>,
    /// The original events in order; empty if the file contains operations instead.
    pub events: Vec<Written>,
}

/// An event in its original form.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Written {
    /// The index of the operation that it begins or ends.
    pub operation: Option<usize>,
    /// The whole event as an EDN map on one line.
    pub text: String,
    /// The unknown keys with their original values, in order.
    pub others: Vec<(String, String)>,
}

impl Recorded {
    /// The history as EDN with one event per line, including unknown keys. `None` if the file
    /// contains operations instead of events.
    pub fn edn(&self) -> Option<String> {
        let lines = self.events.iter().flat_map(|event| [event.text.as_str(), "\n"]);
        (!self.events.is_empty()).then(|| lines.collect())
    }

    /// The unknown keys and their values for each operation.
    pub fn others(&self) -> Vec<Vec<(String, String)>> {
        let mut others = vec![Vec::new(); self.history.operations.len()];
        for Written { operation, others: beside, .. } in &self.events {
            if let Some(operation) = operation {
                others[*operation].extend_from_slice(beside);
            }
        }
        others
    }
}

/// An event that is not an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Annotation {
    /// Its time, comparable with those of the operations.
    pub at: u64,
    /// Its description.
    pub text: String,
}

/// What a history is checked against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// Single operations on objects.
    Objects(Model),
    /// The lock of Knossos: it is not reentrant, and any process can release it. It is checked as a
    /// compare-and-set register.
    Mutex,
    /// Transactions that read lists and append to them.
    ListAppend,
    /// Transactions that read and write registers.
    RwRegister,
}

impl Workload {
    /// All workloads.
    pub fn all() -> impl Iterator<Item = Self> {
        Model::ALL.map(Self::Objects).into_iter().chain([
            Self::Mutex,
            Self::ListAppend,
            Self::RwRegister,
        ])
    }

    /// Its name: `list-append`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Objects(model) => model.name(),
            Self::Mutex => "mutex",
            Self::ListAppend => "list-append",
            Self::RwRegister => "rw-register",
        }
    }

    /// The model that checks it; `None` for transactions.
    pub const fn model(self) -> Option<Model> {
        match self {
            Self::Objects(model) => Some(model),
            Self::Mutex => Some(Model::CasRegister),
            Self::ListAppend | Self::RwRegister => None,
        }
    }
}

/// How a history is read. What is `None` is inferred.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The format.
    pub format: Option<InputFormat>,
    /// The model.
    pub workload: Option<Workload>,
    /// The value that every key has at first.
    pub initial: Option<Value>,
    /// Whether values are pairs of a key and a value.
    pub is_keyed: Option<bool>,
    /// True if a read of nil says nothing about the state.
    pub ignores_nil_reads: bool,
    /// True if the balances of a bank can be negative.
    pub allows_overdrafts: bool,
    /// The names of operations that are left out.
    pub ignored: Vec<String>,
}

/// A history with what was found out while reading it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reading {
    /// The given or inferred model.
    pub workload: Workload,
    /// The events, and the operations unless they are transactions.
    pub recorded: Recorded,
    /// The transactions, if the workload has them.
    pub transactions: Transactions,
    /// What was ignored, and what is doubtful.
    pub remarks: Remarks,
}

/// Reads a history of a `model`. Detects the format if none is given.
pub fn read(text: &str, format: Option<InputFormat>, model: Model) -> Result<Recorded, Problem> {
    let options =
        Options { format, workload: Some(Workload::Objects(model)), ..Options::default() };
    Ok(read_with(text, &options)?.recorded)
}

/// Reads a history of any workload.
pub fn read_with(text: &str, options: &Options) -> Result<Reading, Problem> {
    let text = &with_newlines(text.trim_start_matches('\u{feff}'));
    let located = |fault: Fault| Problem {
        position: Some(position(text, fault.at)),
        hint: fault.hint.map(str::to_owned),
        ..Problem::new(fault.what)
    };
    let mut remarks = Remarks::default();
    let events = match options.format.unwrap_or_else(|| source::detect(text)) {
        InputFormat::Json => {
            let text = plain_json(text);
            let nodes = edn::read_json(&text).map_err(located)?;
            if let Some(operations) = nodes.first().and_then(|file| file.get("operations")) {
                return finish(json::read(&text, operations.items(), options)?, options);
            }
            source::events(nodes, &text, true, &mut remarks)
        }
        InputFormat::JepsenLog => log::events(text, &mut remarks),
        InputFormat::Edn | InputFormat::KvText => {
            edn::read_all(text).and_then(|nodes| source::events(nodes, text, false, &mut remarks))
        }
    };
    let reading = events.and_then(|events| of_events(text, &events, options, remarks));
    finish(reading.map_err(located)?, options)
}

/// Replaces the carriage returns that end lines by themselves.
fn with_newlines(text: &str) -> Cow<'_, str> {
    let is_alone = |(at, _): (usize, &str)| !text[at + 1..].starts_with('\n');
    if !text.match_indices('\r').any(is_alone) {
        return text.into();
    }
    text.replace("\r\n", "\n").replace('\r', "\n").into()
}

/// Reads one value in EDN or JSON, such as `0` or `[1 2]`.
pub fn read_value(text: &str) -> Result<Value, Problem> {
    let nodes = edn::read_json(text).or_else(|_| edn::read_all(text));
    match nodes.map_err(|fault| Problem::new(fault.what))?.as_slice() {
        [node] => Ok(node.value()),
        _ => Err(Problem::new("expected one value, such as `0`")),
    }
}

fn of_events(
    text: &str,
    events: &[Event],
    options: &Options,
    mut remarks: Remarks,
) -> Result<Reading, Fault> {
    let mut recorded = Recorded::default();
    let pairs = pairs::pairs(events, options, &mut recorded, &mut remarks)?;
    let mut transactions = Transactions::default();
    let workload = match options.workload.or_else(|| transactions::workload(&pairs)) {
        Some(workload) if workload.model().is_none() => {
            transactions =
                transactions::read(text, &pairs, workload, (options, &recorded.history))?;
            workload
        }
        _ => events::operations(&pairs, options, &mut recorded, &mut remarks)?,
    };
    let has_answer = |pair: &pairs::Pair<'_>| pair.result().is_some();
    if !pairs.iter().any(has_answer) {
        remarks.warn_of_no_success();
    }
    Ok(Reading { workload, recorded, transactions, remarks })
}

/// Applies the options that do not depend on the format.
fn finish(mut reading: Reading, options: &Options) -> Result<Reading, Problem> {
    let Reading { workload, recorded, transactions, remarks } = &mut reading;
    if recorded.history.operations.is_empty() && transactions.history.is_empty() {
        let may_be_misread = recorded.events.is_empty() && options.format.is_none();
        let hint = may_be_misread.then(|| "set the format with `--input-format`".to_owned());
        return Err(Problem::new("the file contains no client operation").hint(hint));
    }
    remarks.model = Some(workload.name());
    remarks.is_model_inferred = options.workload.is_none();
    events::discount(&mut recorded.history, options.ignores_nil_reads, remarks);
    if options.allows_overdrafts {
        recorded.history.allow_overdrafts();
    }
    if let Some(initial) = &options.initial {
        let fits = match workload {
            Workload::Objects(Model::Register | Model::CasRegister | Model::Kv)
            | Workload::RwRegister => true,
            Workload::Objects(Model::Counter) => matches!(initial, Value::Int(_)),
            Workload::Objects(Model::Bank) => matches!(initial, Value::Int(_) | Value::Map(_)),
            Workload::Objects(Model::Set | Model::Queue | Model::Log) => {
                matches!(initial, Value::List(_))
            }
            Workload::Objects(Model::Lock | Model::Store)
            | Workload::Mutex
            | Workload::ListAppend => false,
        };
        if !fits {
            return Err(Problem::new(format!(
                "the model `{}` cannot begin with {initial}",
                workload.name()
            )));
        }
        recorded.history.set_initial(initial.clone());
    }
    Ok(reading)
}

fn position(text: &str, at: usize) -> Position {
    let before = text.get(..at.min(text.len())).unwrap_or(text);
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    Position {
        line: before.matches('\n').count() + 1,
        column: before[line_start..].chars().count() + 1,
    }
}
