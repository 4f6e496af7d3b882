//! Leads from the operations of a history back to its text.

use std::collections::{BTreeMap, BTreeSet};

use super::source::{self, Parsed};
use super::table::{to_offset, to_position};
use super::{InputFormat, Written, edn, log};

/// The positions of the events in a text.
#[derive(Debug, Default)]
pub(super) struct Places {
    /// The position of each event, with the operation that it begins or ends.
    events: Vec<(u32, Option<u32>)>,
    /// The operations that are parts of another one, such as the dequeues of a drain.
    pub(super) parts: BTreeMap<usize, usize>,
    /// True if the file has one entry for each operation instead of events.
    pub(super) has_no_events: bool,
}

impl Places {
    pub(super) const fn is_empty(&self) -> bool {
        self.events.is_empty()
    }

    pub(super) fn add(&mut self, at: usize, operation: Option<usize>) {
        self.events.push((to_position(at), operation.map(to_position)));
    }
}

/// A text with the positions of its operations.
#[derive(Debug)]
pub(crate) struct Origins {
    pub(super) text: String,
    pub(super) format: InputFormat,
    pub(super) places: Places,
}

/// What a file says about one operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origin {
    /// The line on which it ends, from 1.
    pub(crate) line: usize,
    /// The positions of its events.
    events: Vec<usize>,
}

impl Origins {
    pub(crate) const fn has_events(&self) -> bool {
        !self.places.has_no_events
    }

    /// All events in their original form.
    pub(crate) fn events(&self) -> impl Iterator<Item = Written> {
        let events = if self.has_events() { self.places.events.as_slice() } else { &[] };
        events.iter().map(|(at, operation)| Written {
            operation: operation.map(to_offset),
            ..self.written(to_offset(*at))
        })
    }

    /// The history as EDN, with one event per line.
    pub(crate) fn edn(&self) -> String {
        self.events().map(|event| event.text + "\n").collect()
    }

    /// The origins of some operations.
    pub(crate) fn of(&self, operations: &[usize]) -> BTreeMap<usize, Origin> {
        let whole = |operation: usize| *self.places.parts.get(&operation).unwrap_or(&operation);
        let wanted: BTreeSet<usize> = operations.iter().copied().map(whole).collect();
        let mut found = BTreeMap::<usize, Origin>::new();
        let mut line = 1;
        let mut counted = 0;
        for (at, operation) in &self.places.events {
            let operation = operation.map(to_offset).filter(|it| wanted.contains(it));
            let Some(operation) = operation else { continue };
            let at = to_offset(*at);
            line += self.text[counted..at].matches('\n').count();
            counted = at;
            let origin = found.entry(operation).or_default();
            origin.line = line;
            origin.events.push(at);
        }
        operations.iter().filter_map(|at| Some((*at, found.get(&whole(*at))?.clone()))).collect()
    }

    /// The unknown keys of an operation, with their values.
    pub(crate) fn others(&self, origin: &Origin) -> Vec<(String, String)> {
        if !self.has_events() {
            return Vec::new();
        }
        origin.events.iter().flat_map(|at| self.written(*at).others).collect()
    }

    /// An operation as it is written: `process 0 (line 2): read -> [7]`.
    pub(crate) fn describe(&self, origin: &Origin) -> String {
        let events: Vec<Parsed> = origin.events.iter().filter_map(|at| self.parsed(*at)).collect();
        let Some(invocation) = events.first() else { return String::new() };
        let asked = invocation.value.value();
        let outcome = match events.get(1) {
            Some(end) if end.head.kind == "ok" && end.value.value() != asked => {
                end.value.value().to_string()
            }
            Some(end) if end.head.kind == "ok" => "ok".to_owned(),
            Some(end) if end.head.kind == "fail" => "failed".to_owned(),
            Some(_) | None => "unknown".to_owned(),
        };
        let process = invocation.process.as_ref().map(|process| process.value().to_string());
        let process = process.unwrap_or_else(|| "0".to_owned());
        let call = format!("{} {asked}", invocation.head.f);
        let call = call.strip_suffix(" nil").unwrap_or(&call);
        format!("process {process} (line {}): {call} -> {outcome}", origin.line)
    }

    fn parsed(&self, at: usize) -> Option<Parsed> {
        let parsed = match self.format {
            InputFormat::JepsenLog => log::event(&self.text, at),
            InputFormat::Json => edn::read_one_json(&self.text, at).and_then(source::event),
            InputFormat::Edn | InputFormat::KvText => {
                edn::read_one(&self.text, at).and_then(source::event)
            }
        };
        parsed.ok()
    }

    fn written(&self, at: usize) -> Written {
        let text = &self.text;
        let written = match self.format {
            InputFormat::JepsenLog => log::written(text, at),
            InputFormat::Json => {
                edn::read_one_json(text, at).map(|node| source::written(&node, text, true))
            }
            InputFormat::Edn | InputFormat::KvText => {
                edn::read_one(text, at).map(|node| source::written(&node, text, false))
            }
        };
        written.unwrap_or_else(|fault| unreachable!("it was parsed before: {fault:?}"))
    }
}
