//! The events of a run for the player: each is an input of a node with all its effects.
//!
//! Of a longer run, the 20,000 events nearest to the story are kept; each gap is one event with the
//! state at its end. The fields of messages, the settings of timers and the variables of nodes
//! are no events; only a recording of everything has them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasherDefault, Hash};

use indexmap::IndexSet;
use serde::{Serialize, Serializer};
use sim_engine::{
    CauseEdge, CauseGraph, DigestHasher, EventId, EventKind, Instant, NodeId, NodeList, NodeView,
    Trace, TraceEvent, VecMap,
};

use super::parts::{self, Part};
use crate::story::EventMap;
use crate::words;

/// Distinct values in the order of their first use.
#[derive(Debug, Default)]
struct Table<T>(IndexSet<T, BuildHasherDefault<DigestHasher>>);

impl<T: Eq + Hash> Table<T> {
    fn index(&mut self, value: T) -> usize {
        self.0.insert_full(value).0
    }
}

impl<T: Serialize> Serialize for Table<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.0)
    }
}

/// What a message contains.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Body {
    fields: Option<String>,
    epoch: u64,
    routine: bool,
}

/// A part with the node and the name of a timer, the event that sets it, how many events later it
/// ends, its duration in microseconds, and how many of them have passed at the first event.
#[derive(Debug, Serialize)]
struct RunningTimer(usize, usize, Option<usize>, u64, u64);

/// The events of a run, as columns. Strings and parts are stored once.
#[derive(Debug, Default, Serialize)]
pub(super) struct Events {
    strings: Table<String>,
    parts: Table<Vec<usize>>,
    /// For each event: the nanoseconds since the previous one.
    waits: Vec<u64>,
    /// For each event: its parts.
    contents: Vec<Vec<usize>>,
    /// For each event: how many events earlier its causes are.
    causes: Vec<BTreeSet<usize>>,
    /// For each message: its id, its part, the event that sends it, how many events later it is
    /// delivered or lost, and its body.
    messages: Vec<(u64, usize, usize, Option<usize>, usize)>,
    bodies: Table<Body>,
    timers: Vec<RunningTimer>,
    /// The ids of lost messages.
    lost: Vec<u64>,
    /// Of omitted records, it has only the first of each gap.
    #[serde(skip)]
    of_record: BTreeMap<EventId, usize>,
}

impl Events {
    /// Groups the records of a trace. Of more than `most` inputs only those around `anchors` are
    /// kept; each gap becomes one event that has the state at its end.
    pub(super) fn of(
        trace: &Trace,
        graph: Option<&CauseGraph>,
        anchors: &BTreeSet<EventId>,
        most: usize,
    ) -> Self {
        let inputs: Vec<&[TraceEvent]> = trace.events.chunk_by(|_, next| !is_input(next)).collect();
        let mut rest = trace.events.as_slice();
        let inputs: Vec<_> = inputs.iter().zip(kept(&inputs, anchors, most)).collect();
        let smaller;
        let graph = if let Some(graph) = graph {
            graph
        } else {
            smaller = graph_of_kept(trace, &inputs);
            &smaller
        };
        let mut builder = Builder::new(trace, graph);
        for stretch in inputs.chunk_by(|a, b| a.1 == b.1) {
            let records;
            (records, rest) = rest.split_at(stretch.iter().map(|(input, _)| input.len()).sum());
            if stretch[0].1 {
                for record in records {
                    builder.add(record);
                }
            } else {
                builder.omit(records, stretch.len());
            }
        }
        builder.add_timers();
        builder.add_variables();
        builder.events
    }

    /// The number of events; a gap is one.
    pub(super) const fn count(&self) -> usize {
        self.waits.len()
    }

    /// The event that contains a record of the trace.
    pub(super) fn containing(&self, record: EventId) -> Option<usize> {
        self.of_record.get(&record).copied()
    }

    /// The same, or the gap of an omitted record.
    pub(super) fn at_or_before(&self, record: EventId) -> usize {
        self.of_record.range(..=record).next_back().map_or(0, |(_, event)| *event)
    }
}

/// A graph with the direct causes of the kept inputs. Of the others, only records that are causes
/// without being named as such are needed.
fn graph_of_kept(trace: &Trace, inputs: &[(&&[TraceEvent], bool)]) -> CauseGraph {
    let is_needed = |record: &TraceEvent, is_kept: bool| match record.what {
        EventKind::Viewed(_) => false,
        EventKind::TimerSet { .. }
        | EventKind::Written { .. }
        | EventKind::Crashed { .. }
        | EventKind::Started { .. }
        | EventKind::FaultBegan(_)
        | EventKind::FaultEnded { .. } => true,
        _ => is_kept,
    };
    let end = inputs.iter().rposition(|(_, is_kept)| *is_kept).map_or(0, |last| last + 1);
    let mut events = Vec::new();
    for (records, is_kept) in &inputs[..end] {
        events.extend(records.iter().filter(|record| is_needed(record, *is_kept)).cloned());
    }
    CauseGraph::of(&Trace::new(NodeList::default(), trace.lexicon, trace.end, events))
}

/// True if the record begins a step of a node or of the scenario.
fn is_input(record: &TraceEvent) -> bool {
    matches!(
        record.what,
        EventKind::Delivered { .. }
            | EventKind::TimerFired { .. }
            | EventKind::Synced { .. }
            | EventKind::DiskFailed { .. }
            | EventKind::LinkUp { .. }
            | EventKind::LinkDown { .. }
            | EventKind::Invoked { .. }
            | EventKind::Step { .. }
    )
}

/// Selects the inputs that are nearest to the first one or to an anchor, about `most` of them.
fn kept(inputs: &[&[TraceEvent]], anchors: &BTreeSet<EventId>, most: usize) -> Vec<bool> {
    let mut distances = vec![0; inputs.len()];
    for (i, input) in inputs.iter().enumerate().skip(1) {
        if !input.iter().any(|record| anchors.contains(&record.id)) {
            distances[i] = distances[i - 1] + 1;
        }
    }
    for i in (1..inputs.len()).rev() {
        distances[i - 1] = distances[i - 1].min(distances[i] + 1);
    }
    let mut sorted = distances.clone();
    sorted.sort_unstable();
    let limit = sorted.get(most).map_or(usize::MAX, |limit: &usize| (*limit).max(1));
    distances.into_iter().map(|distance| distance < limit).collect()
}

struct Builder<'t> {
    trace: &'t Trace,
    graph: &'t CauseGraph,
    events: Events,
    now: Instant,
    /// The latest event of each node at this time.
    open: VecMap<Option<NodeId>, usize>,
    views: VecMap<Option<NodeId>, &'t NodeView>,
    /// The labels of messages.
    labels: EventMap<&'t str>,
}

impl<'t> Builder<'t> {
    fn new(trace: &'t Trace, graph: &'t CauseGraph) -> Self {
        let events = Events::default();
        let now = Instant::ZERO;
        let (open, views) = Default::default();
        let labels = EventMap::new(trace);
        let mut builder = Self { trace, graph, events, now, open, views, labels };
        let first = builder.begin(now);
        builder.put(first, None, ("begin", Vec::new()));
        builder
    }

    fn begin(&mut self, at: Instant) -> usize {
        if at > self.now {
            self.open.clear();
        }
        self.events.waits.push(at.nanos().saturating_sub(self.now.nanos()));
        self.events.contents.push(Vec::new());
        self.events.causes.push(BTreeSet::new());
        self.now = self.now.max(at);
        self.events.waits.len() - 1
    }

    /// The event that a record is an effect of; `None` if it is an event of its own.
    fn owner(&self, record: &TraceEvent) -> Option<usize> {
        let last = self.events.waits.len() - 1;
        let cause = record.cause.and_then(|cause| self.events.containing(cause));
        let of_node = self.open.get(&record.node).copied();
        match record.what {
            _ if record.at > self.now || is_input(record) => None,
            EventKind::Violated { .. } => None,
            _ if cause == Some(last) => cause,
            EventKind::Started { .. } => (last == 0).then_some(last),
            EventKind::Crashed { .. } | EventKind::FaultBegan(_) | EventKind::FaultEnded { .. } => {
                None
            }
            EventKind::Dropped { .. } if cause != of_node => None,
            EventKind::Viewed(_) | EventKind::TimerSet { .. } => of_node.or(Some(last)),
            _ => of_node,
        }
    }

    fn add(&mut self, record: &'t TraceEvent) {
        let owner = self.owner(record);
        let event = owner.unwrap_or_else(|| self.begin(record.at));
        let part = self.describe(event, record);
        if matches!(record.what, EventKind::Viewed(_)) {
            return;
        }
        self.events.of_record.insert(record.id, event);
        // A fault that drops a message is not a cause of the event that sends it.
        let counts = |edge| match edge {
            CauseEdge::Suppressed => owner.is_none(),
            _ => edge != CauseEdge::Order,
        };
        let causes = self.graph.causes_of(record.id).into_iter();
        let mut causes: Vec<EventId> =
            causes.filter(|(_, edge)| counts(*edge)).map(|(id, _)| id).collect();
        if let EventKind::Violated { witness, .. } = &record.what {
            causes.extend(witness);
        } else {
            self.open.insert(record.node, event);
        }
        for cause in causes {
            let earlier = self.events.containing(cause).filter(|cause| *cause < event);
            self.events.causes[event].extend(earlier.map(|cause| event - cause));
        }
        self.track_message(event, record, part);
    }

    fn track_message(&mut self, event: usize, record: &TraceEvent, part: Option<usize>) {
        let Events { messages, bodies, lost, .. } = &mut self.events;
        let find = |id: EventId| messages.binary_search_by_key(&id.0, |message| message.0).ok();
        let sent = match record.what {
            EventKind::Sent { epoch, routine, .. } => part.map(|part| {
                let fields = self.trace.fields(record.id).map(str::to_owned);
                (part, bodies.index(Body { fields, epoch: epoch.unwrap_or(0), routine }))
            }),
            EventKind::Duplicated { message } => {
                find(message).map(|index| (messages[index].1, messages[index].4))
            }
            EventKind::Delivered { message, .. } | EventKind::Dropped { message, .. } => {
                let Some(index) = find(message) else { return };
                messages[index].3 = Some(event.saturating_sub(messages[index].2));
                lost.extend(matches!(record.what, EventKind::Dropped { .. }).then_some(message.0));
                None
            }
            _ => None,
        };
        if let Some((part, body)) = sent {
            messages.push((record.id.0, part, event, None, body));
        }
    }

    /// Adds the timers that outlast the event in which they are set.
    fn add_timers(&mut self) {
        let times = self.events.waits.iter().scan(0, |now, wait| {
            *now += wait;
            Some(Instant::from_nanos(*now))
        });
        let times: Vec<Instant> = times.collect();
        for timer in self.trace.timers() {
            let set = self.events.at_or_before(timer.set);
            let ended = timer.ended.map(|record| self.events.at_or_before(record));
            if ended.is_some_and(|ended| ended <= set) {
                continue;
            }
            let label = crate::lang::timer_title(timer.timer);
            let arguments = vec![timer.timer.to_owned(), timer.can_fire.to_string(), label];
            let part = self.part(Some(timer.node), ("timerSet", arguments));
            let micros = |at: Instant| at.since(timer.set_at).as_nanos() / 1_000;
            let lasts = ended.map(|ended| ended - set);
            let running = RunningTimer(part, set, lasts, micros(timer.due), micros(times[set]));
            self.events.timers.push(running);
        }
    }

    /// Adds the variables of nodes as rows of their states. A gap has only the last ones.
    fn add_variables(&mut self) {
        let mut last_in_event = BTreeMap::new();
        for variables in self.trace.variables() {
            let event = self.events.at_or_before(variables.step);
            last_in_event.insert((variables.node, event), &variables.rows);
        }
        let mut shown: VecMap<NodeId, NodeView> = VecMap::new();
        for ((node, event), rows) in last_in_event {
            let new = NodeView { rows: rows.clone(), cells: Vec::new() };
            let old = shown.entry(node).or_default();
            for change in parts::changes(old, &new) {
                self.put(event, Some(node), change);
            }
            *old = new;
        }
    }

    /// Adds one event for `count` inputs, with the last change of each part of the state.
    fn omit(&mut self, records: &'t [TraceEvent], count: usize) {
        let event = self.begin(records.last().map_or(self.now, |record| record.at));
        self.put(event, None, ("omitted", vec![count.to_string()]));
        self.events.of_record.extend(records.first().map(|record| (record.id, event)));
        let mut latest = VecMap::new();
        for (index, record) in records.iter().enumerate() {
            self.label(record);
            self.track_message(event, record, None);
            let subject = match record.what {
                EventKind::Started { .. } | EventKind::Crashed { .. } => ("process", None),
                EventKind::StateChanged(_) => ("role", None),
                EventKind::Viewed(_) => ("view", None),
                EventKind::FaultBegan(_) => ("fault", Some(record.id)),
                EventKind::FaultEnded { began, .. } => ("fault", Some(began)),
                _ => continue,
            };
            latest.insert((record.node, subject), index);
        }
        for index in latest.into_values().collect::<BTreeSet<_>>() {
            self.describe(event, &records[index]);
        }
    }

    /// Adds the parts of a record to an event. Returns the part that describes it.
    fn describe(&mut self, event: usize, record: &'t TraceEvent) -> Option<usize> {
        if let EventKind::Viewed(view) = &record.what {
            let old = self.views.insert(record.node, view);
            for change in parts::changes(old.unwrap_or(&NodeView::default()), view) {
                self.put(event, record.node, change);
            }
        }
        let label = self.label(record).unwrap_or("?");
        let part = parts::describe(record, self.trace, label)?;
        Some(self.put(event, record.node, part))
    }

    /// The label of the message that a record refers to.
    fn label(&mut self, record: &'t TraceEvent) -> Option<&'t str> {
        let label = match &record.what {
            EventKind::Sent { kind, label, .. } if label.is_empty() => kind,
            EventKind::Sent { label, .. } => label.as_str(),
            EventKind::Duplicated { message } => self.labels.get(message)?,
            EventKind::Mutated { message, label } => return self.labels.insert(*message, label),
            EventKind::Held { message, .. }
            | EventKind::Delivered { message, .. }
            | EventKind::Dropped { message, .. } => return self.labels.get(message).copied(),
            _ => return None,
        };
        self.labels.insert(record.id, label);
        Some(label)
    }

    fn put(&mut self, event: usize, node: Option<NodeId>, part: Part) -> usize {
        let part = self.part(node, part);
        self.events.contents[event].push(part);
        part
    }

    fn part(&mut self, node: Option<NodeId>, (kind, arguments): Part) -> usize {
        let node = node.map(|node| words::name(&self.trace.node_list, node)).unwrap_or_default();
        let strings = [kind.to_owned(), node].into_iter().chain(parts::translated(kind, arguments));
        let strings = strings.map(|string| self.events.strings.index(string)).collect();
        self.events.parts.index(strings)
    }
}
