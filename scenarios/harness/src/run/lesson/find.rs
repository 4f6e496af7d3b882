//! Finds the decisive events in a trace, and fills in their captions.

use sim_engine::{
    Detail, Ending, EventId, EventKind, FactView, Instant, Meaning, NodeId, Trace, TraceEvent,
    VecMap,
};

use super::{Entry, Wanted, values};

/// A meaning, with the index of its event.
type Marked = (usize, Meaning);

/// The events of all entries.
pub(super) struct Found<'e> {
    pub(super) marked: Vec<Marked>,
    /// The positions of the entries that the trace lacks.
    pub(super) missing: Vec<usize>,
    /// Each entry with the index of its last event.
    last_events: Vec<(&'e Entry, usize)>,
}

impl Found<'_> {
    /// The index of the last event of the entry at this position of the file.
    pub(super) fn last_event(&self, position: usize) -> Option<usize> {
        let (_, last) = self.last_events.iter().find(|(entry, _)| entry.index == position)?;
        Some(*last)
    }

    /// The result with the values of this run; `None` if a placeholder has none.
    pub(super) fn result(&self, template: &str, trace: &Trace) -> Option<String> {
        values::fill(template, |name| {
            let Some((position, name)) = values::of_entry(name) else {
                return trace.node_list.find(name).map(|_| name.to_owned());
            };
            let (entry, last) = self.last_events.iter().find(|(it, _)| it.index == position)?;
            value(name, entry, &trace.events[*last], trace)
        })
    }
}

/// Finds the entries that a trace has.
pub(super) fn all<'e>(entries: &'e [Entry], trace: &Trace) -> Found<'e> {
    let mut all = Found { marked: Vec::new(), missing: Vec::new(), last_events: Vec::new() };
    let mut previous = Instant::ZERO;
    let mut times: VecMap<usize, Instant> = VecMap::new();
    for entry in entries {
        let mut now = previous.max(entry.not_before);
        let Some(found) = events(entry, trace, now, &all.marked) else {
            all.missing.push(entry.index);
            continue;
        };

        if let Some(last) = found.last() {
            let Some(marked) = decisive(entry, &found, trace) else {
                all.missing.push(entry.index);
                continue;
            };
            now = trace.events[*last].at;
            all.last_events.push((entry, *last));
            all.marked.extend(marked);

            // A bracket needs the entry at which it begins.
            let has_previous = all.missing.last() <= times.keys().next_back();
            if let Some(measure) = &entry.measure
                && let Some(&since) = measure
                    .since
                    .map_or(has_previous.then_some(&previous), |index| times.get(&index))
            {
                let text = measure.text.replace("{length}", &now.since(since).tabular());
                all.marked.push((*last, Meaning::Measures { since, text }));
            }
        }

        times.insert(entry.index, now);
        let table = entry.table.clone().map(|title| Meaning::Table { at: now, title });
        all.marked.extend(table.map(|table| (0, table)));
        previous = now;
    }
    all
}

/// What a changed run has of a lesson.
pub(super) struct Occurring {
    pub(super) events: Vec<EventId>,
    /// The times of the tables.
    pub(super) tables: Vec<Instant>,
}

/// The entries that occur in a changed run. After a missing one, a message counts only if the next
/// fact of the lesson follows it: a later one belongs to another exchange.
pub(super) fn occurring(entries: &[Entry], trace: &Trace) -> Occurring {
    let mut marked: Vec<Marked> = Vec::new();
    let mut tables = Vec::new();
    let mut now = Instant::ZERO;
    let mut is_on_course = true;
    for (position, entry) in entries.iter().enumerate() {
        let find = |entry: &Entry| events(entry, trace, now.max(entry.not_before), &marked);
        let is_message =
            matches!(entry.wanted, Wanted::Sent(_) | Wanted::Delivered(_) | Wanted::Lost(_));
        let precedes_next_fact = |found: &Vec<usize>| {
            let next = entries[position..].iter().find(|it| matches!(it.wanted, Wanted::Fact(_)));
            next.and_then(find).is_some_and(|next| found.last() < next.last())
        };
        let found =
            find(entry).filter(|found| is_on_course || !is_message || precedes_next_fact(found));
        let Some(mut found) = found else {
            is_on_course = false;
            continue;
        };

        if let Some(&last) = found.last() {
            now = trace.events[last].at;
            found.extend(rest_of_round(entry, trace, last));
        }
        if entry.table.is_some() {
            tables.push(now.max(entry.not_before));
        }
        marked.extend(found.into_iter().map(|index| (index, Meaning::Decisive { caption: None })));
    }
    Occurring { events: marked.iter().map(|(index, _)| trace.events[*index].id).collect(), tables }
}

/// Marks the events of an entry; `None` if a placeholder has no value.
fn decisive(entry: &Entry, found: &[usize], trace: &Trace) -> Option<Vec<Marked>> {
    let last = *found.last()?;
    let mut marked = Vec::new();
    for index in found.iter().copied().chain(rest_of_round(entry, trace, last)) {
        let event = &trace.events[index];
        let caption = match &entry.say {
            Some(say) if index == last => Some(fill(say, entry, event, trace)?),
            Some(_) | None => None,
        };
        marked.push((index, Meaning::Decisive { caption }));
        if let Some(label) = &entry.label {
            marked.push((index, Meaning::Labeled(fill(label, entry, event, trace)?)));
        }
    }
    Some(marked)
}

/// The indexes of the events of an entry. An event serves only one entry.
fn events(entry: &Entry, trace: &Trace, from: Instant, taken: &[Marked]) -> Option<Vec<usize>> {
    if matches!(entry.wanted, Wanted::Moment) {
        return (from <= trace.end && !trace.events.is_empty()).then(Vec::new);
    }
    let fitting = trace.events.iter().enumerate().filter(|(index, event)| {
        from <= event.at
            && fits(entry, event, trace)
            && taken.iter().all(|(other, _)| other != index)
    });
    let found = fitting.map(|(index, _)| index).skip(entry.skip).take(entry.count);
    let found: Vec<usize> = found.collect();
    (found.len() == entry.count).then_some(found)
}

/// The messages that are sent together with this one, if the entry names no receiver.
fn rest_of_round(entry: &Entry, trace: &Trace, first: usize) -> Vec<usize> {
    if !matches!(entry.wanted, Wanted::Sent(_)) || entry.receivers.is_some() {
        return Vec::new();
    }
    let sent = &trace.events[first];
    let later = trace.events.iter().enumerate().skip(first + 1);
    let together = later.take_while(|(_, event)| event.at == sent.at);
    let round = together.filter(|(_, event)| event.node == sent.node && fits(entry, event, trace));
    round.map(|(index, _)| index).collect()
}

fn fits(entry: &Entry, event: &TraceEvent, trace: &Trace) -> bool {
    let is_among = |nodes: &Option<Vec<NodeId>>, node: Option<NodeId>| {
        nodes.as_ref().is_none_or(|nodes| node.is_some_and(|node| nodes.contains(&node)))
    };
    let is_message = |kind: &str| {
        message_of(event, trace).is_some_and(|message| {
            message.kind == kind
                && message.label.starts_with(&entry.begins)
                && is_among(&entry.nodes, Some(message.from))
                && is_among(&entry.receivers, Some(message.to))
        })
    };
    let is_own = is_among(&entry.nodes, event.node);
    match (&entry.wanted, &event.what) {
        (Wanted::Fact(name), EventKind::Fact(fact)) => {
            let has = |(name, text): (&String, &String)| {
                detail(fact, name).is_some_and(|found| found.text(&trace.node_list) == *text)
            };
            is_own && fact.name == name && entry.details.iter().all(has)
        }
        (Wanted::Role(role), EventKind::StateChanged(standing)) => is_own && standing.role == role,
        (Wanted::Timer(name), EventKind::TimerFired { timer, .. }) => is_own && timer == name,
        (Wanted::Sent(kind), EventKind::Sent { .. })
        | (Wanted::Delivered(kind), EventKind::Delivered { .. })
        | (Wanted::Lost(kind), EventKind::Dropped { .. }) => is_message(kind),
        (Wanted::Reply, EventKind::Finished { .. }) => is_own,
        (Wanted::Step(Some(wanted)), EventKind::Step { step, .. }) => {
            usize::try_from(*step) == Ok(wanted.position)
        }
        _ => false,
    }
}

struct Message<'t> {
    kind: &'static str,
    label: &'t str,
    from: NodeId,
    to: NodeId,
}

/// The message that is sent, duplicated, delivered or lost in an event.
fn message_of<'t>(event: &'t TraceEvent, trace: &'t Trace) -> Option<Message<'t>> {
    match &event.what {
        EventKind::Sent { to, kind, label, .. } => {
            Some(Message { kind, label, from: event.node?, to: *to })
        }
        EventKind::Delivered { message, .. }
        | EventKind::Dropped { message, .. }
        | EventKind::Duplicated { message } => message_of(with_id(trace, *message)?, trace),
        _ => None,
    }
}

/// A snapshot has the id of its cause, so ids are only almost in order.
fn with_id(trace: &Trace, id: EventId) -> Option<&TraceEvent> {
    let is_numbered = |event: &&TraceEvent| !matches!(event.what, EventKind::Viewed(_));
    let mut rest = &trace.events[..];
    while !rest.is_empty() {
        let (before, after) = rest.split_at(rest.len() / 2);
        match after.iter().find(is_numbered) {
            Some(event) if event.id == id => return Some(event),
            Some(event) if event.id < id => rest = &after[1..],
            Some(_) | None => rest = before,
        }
    }
    None
}

fn detail<'f>(fact: &'f FactView, name: &str) -> Option<&'f Detail> {
    let of_caption = fact.caption.iter().flat_map(|caption| &caption.values);
    let (_, detail) = of_caption.chain(&fact.details).find(|(own, _)| *own == name)?;
    Some(detail)
}

/// The caption with the values of this run; `None` if a placeholder has none.
fn fill(say: &str, entry: &Entry, event: &TraceEvent, trace: &Trace) -> Option<String> {
    values::fill(say, |name| value(name, entry, event, trace))
}

fn value(name: &str, entry: &Entry, event: &TraceEvent, trace: &Trace) -> Option<String> {
    if let Wanted::Step(Some(step)) = &entry.wanted
        && let EventKind::Step { say: Some(caption), .. } = &event.what
        && let Some(found) = values::value_in(caption, &step.template, name)
    {
        return Some(found.to_owned());
    }
    placeholder(name, event, trace)
}

fn placeholder(name: &str, event: &TraceEvent, trace: &Trace) -> Option<String> {
    let name_of = |node| trace.node_list.name(node).to_owned();
    let of_event = match (name, &event.what) {
        ("node", _) => event.node.map(name_of),
        (_, EventKind::Fact(fact)) => detail(fact, name).map(|detail| match detail {
            // Settings stay as they are written.
            Detail::Time(time) if !time.as_nanos().is_multiple_of(1_000_000) => time.tabular(),
            _ => detail.text(&trace.node_list),
        }),
        ("from", _) => message_of(event, trace).map(|message| name_of(message.from)),
        ("to", _) => message_of(event, trace).map(|message| name_of(message.to)),
        ("waited", EventKind::TimerFired { waited, .. }) => Some(waited.tabular()),
        ("result", EventKind::Finished { ending, .. }) => Some(match ending {
            Ending::Ok(reply) => reply.to_string(),
            Ending::Failed(why) | Ending::Unknown(why) => (*why).to_owned(),
        }),
        ("operation", EventKind::Finished { op: finished, .. }) => {
            trace.events.iter().find_map(|invoked| match &invoked.what {
                EventKind::Invoked { op, operation }
                    if op == finished && invoked.node == event.node =>
                {
                    Some(operation.to_string())
                }
                _ => None,
            })
        }
        _ => None,
    };
    of_event.or_else(|| trace.node_list.find(name).map(name_of))
}
