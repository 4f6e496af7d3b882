//! A run in the Trace Event Format, for Perfetto. Each node is a process with tracks for its
//! events, its state and its operations; each delivered message is a flow.

use std::collections::BTreeMap;

use serde_json::{Number, Value, json};
use sim_engine::{EventKind, NodeId, Trace, VecMap};

use crate::report::Report;
use crate::timeline::{Item, Kind, items};

/// The process of faults and other events without a node.
const SCENARIO: usize = 1;

/// A process and one of its threads. Slices of a track must not overlap.
type Track = (usize, String);

#[derive(Default)]
struct Writer {
    events: Vec<Value>,
    threads: BTreeMap<Track, usize>,
}

/// The trace as JSON.
pub(super) fn perfetto(report: &Report) -> String {
    let trace = &report.trace;
    let nodes = trace.node_list.iter().map(|(id, node)| (process(Some(id)), node.name.as_str()));
    let mut writer = Writer::default();
    for (pid, name) in [(SCENARIO, "scenario")].into_iter().chain(nodes) {
        let args = json!({ "name": name });
        writer.events.push(json!({ "ph": "M", "name": "process_name", "pid": pid, "args": args }));
    }
    let items = items(trace);
    writer.add_periods(&items, trace);
    writer.add_events(&items, trace);
    let lines: Vec<String> = writer.events.iter().map(Value::to_string).collect();
    format!("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{}\n]}}\n", lines.join(",\n"))
}

fn process(node: Option<NodeId>) -> usize {
    node.map_or(SCENARIO, |node| SCENARIO + 1 + node.index())
}

fn micros(nanos: u64) -> Value {
    json!(format!("{}.{:03}", nanos / 1_000, nanos % 1_000).parse::<Number>().ok())
}

impl Writer {
    fn add(&mut self, track: Track, nanos: u64, mut event: Value) {
        // Threads and processes share one range of numbers.
        let pid = track.0;
        let next = 100_000 + self.threads.len();
        let tid = *self.threads.entry(track).or_insert_with_key(|(_, name)| {
            self.events.push(json!({
                "ph": "M", "name": "thread_name", "pid": pid, "tid": next, "args": { "name": name },
            }));
            next
        });
        (event["pid"], event["tid"], event["ts"]) = (json!(pid), json!(tid), micros(nanos));
        self.events.push(event);
    }

    /// Adds states, operations and faults, each until the event that ends it.
    fn add_periods(&mut self, items: &[Item<'_>], run: &Trace) {
        let mut open = VecMap::<Track, &Item<'_>>::new();
        let mut periods = Vec::new();
        for item in items {
            let own = |name: &str| Some((process(item.event.node), name.to_owned()));
            let (track, begins) = match item.event.what {
                EventKind::StateChanged(_) | EventKind::Crashed { .. } => (own("state"), true),
                EventKind::Invoked { .. } => (own("operations"), true),
                EventKind::Finished { .. } => (own("operations"), false),
                EventKind::FaultBegan(_) => {
                    let mut all = (0..=open.len()).filter_map(|n| own(&format!("faults {n}")));
                    (all.find(|track| !open.contains_key(track)), true)
                }
                EventKind::FaultEnded { began, .. } => {
                    let found = open.iter().find(|(_, first)| first.event.id == began);
                    (found.map(|(track, _)| track.clone()), false)
                }
                _ => continue,
            };
            let Some(track) = track else { continue };
            if let Some(first) = open.remove(&track) {
                periods.push(((track.clone(), first), item.event.at));
            }
            open.extend(begins.then_some((track, item)));
        }
        periods.extend(open.into_iter().map(|first| (first, run.end)));
        for ((track, Item { event, text, .. }), end) in periods {
            let name = if matches!(event.what, EventKind::Crashed { .. }) { "down" } else { text };
            let length = micros(end.since(event.at).as_nanos());
            self.add(track, event.at.nanos(), json!({ "ph": "X", "name": name, "dur": length }));
        }
    }

    /// A flow needs a slice at both ends. Each event therefore lasts 1 ns, and simultaneous events
    /// of a node follow each other.
    fn add_events(&mut self, items: &[Item<'_>], run: &Trace) {
        let track = |node| (process(node), "events".to_owned());
        let mut free = VecMap::<Option<NodeId>, u64>::new();
        let mut starts: Vec<u64> = Vec::new();
        for item in items {
            let node = item.event.node;
            let id = item.event.id.0;
            let message = if let Kind::Delivered(it) = item.kind { Some(it) } else { None };
            let free = free.entry(node).or_default();
            let earliest = message.map_or(0, |it| starts[it.sent] + 1).max(*free);
            let start = item.event.at.nanos().max(earliest);
            *free = start + 1;
            starts.push(start);
            let name = item.words(&run.node_list);
            let args = json!({ "id": id });
            let slice = json!({ "ph": "X", "name": name, "dur": micros(1), "args": args });
            self.add(track(node), start, slice);
            if let Some(message) = message {
                let name = "message";
                let flow = |ph| json!({ "ph": ph, "bp": "e", "id": id, "name": name, "cat": name });
                self.add(track(Some(message.from)), starts[message.sent], flow("s"));
                self.add(track(node), start, flow("f"));
            }
        }
    }
}
