//! What the terminal tells beyond the captions of a figure: outages, losses, all faults, and
//! the rules that blocked recovery.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{
    Duration, EventId, EventKind, Instant, Meaning, NodeId, Outage, Trace, TraceEvent,
};

use crate::lang::{fragment, template, translate};
use crate::preset::Detail;
use crate::report::{Report, violations};
use crate::sort::Sort;
use crate::story::outages::{self, Explained};
use crate::story::{Story, StoryStep, cycles, faults, words};

/// The most outages and further faults without `--detail full`. Random faults cause many.
const OUTAGES_MAX: usize = 8;
const FAULTS_MAX: usize = 20;
/// The same for captions beyond those of the figure.
const FURTHER_MAX: usize = 11;
/// The number of further lines from which on only faults are added.
const LINES_MAX: usize = 14;
/// The most reasons for one outage, and the share of it below which one is not told.
const CAUSES_MAX: usize = 5;
const SHARE_DIVISOR: u64 = 50;
/// A client that has waited less has received an error, or has lost its connection.
const PROMPT: Duration = Duration::millis(100);

fn most(report: &Report, usually: usize) -> usize {
    if report.detail == Detail::Full { usize::MAX } else { usually }
}

/// What a client has seen.
pub(super) struct Seen {
    pub(super) sentence: String,
    /// For an outage, the reasons that matter.
    pub(super) causes: Vec<Cause>,
}

/// The time of an outage that has one reason.
pub(super) struct Cause {
    pub(super) length: String,
    pub(super) clause: String,
    pub(super) setting: Option<String>,
}

impl Seen {
    const fn plain(sentence: String) -> Self {
        Self { sentence, causes: Vec::new() }
    }
}

/// The outages, and the lost writes.
pub(super) fn seen_by_clients(report: &Report) -> Vec<Seen> {
    let mut outages = outages::of(report);
    outages.order_by(|found| Reverse(found.outage.length()));
    let shorter = outages.split_off(outages.len().min(most(report, OUTAGES_MAX)));
    outages.order_by(|found| found.outage.time.start);
    let seen = |found: &Explained| Seen {
        sentence: tell(report, &found.outage),
        causes: causes(report, found),
    };
    let mut all: Vec<Seen> = outages.iter().map(seen).collect();
    let mut sentences = Vec::new();
    sentences.extend((!shorter.is_empty()).then(|| format!("shorter outages: {}", shorter.len())));
    let meanings = violations(&report.trace).flat_map(|(event, _)| report.trace.meanings(event));
    sentences.extend(meanings.filter_map(|meaning| match meaning {
        Meaning::LostWrites(count) => Some(format!("acknowledged writes lost: {count}")),
        _ => None,
    }));
    all.extend(sentences.into_iter().map(Seen::plain));
    all
}

/// The largest shares of an outage in the order of time, and then the sum of the others.
fn causes(report: &Report, explained: &Explained) -> Vec<Cause> {
    let whole = explained.outage.length();
    if whole < PROMPT {
        return Vec::new();
    }
    let mut shares = explained.shares();
    let mut lengths: Vec<u64> = shares.iter().map(|share| share.nanos).collect();
    lengths.order_by(|nanos| Reverse(*nanos));
    let smallest = lengths.get(most(report, CAUSES_MAX)).map_or(0, |nanos| nanos + 1);
    let least = if report.detail == Detail::Full { 0 } else { whole.as_nanos() / SHARE_DIVISOR };
    shares.retain(|share| share.nanos >= smallest.max(least));
    let rest = whole.as_nanos() - shares.iter().map(|share| share.nanos).sum::<u64>();
    let told = shares.into_iter().map(|share| Cause {
        length: words::length(share.nanos),
        clause: share.reason.clause.clone(),
        setting: share.reason.setting.clone(),
    });
    let others = (rest > least).then(|| Cause {
        length: words::length(rest),
        clause: "shorter waits".to_owned(),
        setting: None,
    });
    told.chain(others).collect()
}

fn tell(report: &Report, outage: &Outage) -> String {
    let client = words::name(&report.trace.node_list, outage.client);
    let length = words::short_ms(outage.length().as_nanos());
    let from = words::moment(outage.time.start);
    // One error says nothing about how long the system was unavailable.
    let operations = report.outcome.history.operations.iter();
    let own = operations.filter(|operation| operation.client == outage.client);
    let tries = own.filter(|operation| outage.time.contains(&operation.invoked_at)).count();
    let error = outage.error.map(|error| format!(": {error}")).unwrap_or_default();
    if tries == 1 && outage.length() < PROMPT {
        return format!("one operation of {client} is not served, at {from}{error}");
    }
    let until = match (outage.has_ended, outage.time.end >= report.trace.end) {
        (true, _) => "",
        (false, true) => " until the end",
        (false, false) => " until its last attempt",
    };
    format!("{client} is not served for {length}, from {from}{until}{error}")
}

/// A line of the story.
#[derive(Clone)]
pub(super) struct Line {
    /// That of its caption in the figure, if it has one.
    pub(super) number: Option<usize>,
    pub(super) at: Instant,
    /// Orders the lines of one instant.
    event: EventId,
    /// That event, unless the line tells several.
    sole_event: Option<EventId>,
    pub(super) sentence: String,
}

/// The captions of the figure, and those for which it has no room.
pub(super) fn lines(report: &Report, story: &Story, is_incident: bool) -> Vec<Line> {
    let mut lines = if is_incident {
        let mut lines = further_faults(report, story);
        // Faults come first, and other events take the room that they leave.
        let room = most(report, FURTHER_MAX.min(LINES_MAX.saturating_sub(lines.len())));
        lines.extend(further_events(report, story, room));
        lines
    } else {
        story.further(report).iter().map(Line::of).collect()
    };
    lines.extend(
        story.steps.iter().map(|step| Line { number: Some(step.number), ..Line::of(step) }),
    );
    lines.order_by(|line| (line.at, line.event));
    // A violation is dated by an earlier event, and follows the other captions of that time.
    for instant in lines.chunk_by_mut(|one, two| one.at == two.at) {
        let places: Vec<usize> =
            (0..instant.len()).filter(|i| instant[*i].number.is_some()).collect();
        let mut numbered: Vec<Line> = places.iter().map(|place| instant[*place].clone()).collect();
        numbered.order_by(|line| line.number);
        for (place, line) in places.into_iter().zip(numbered) {
            instant[place] = line;
        }
    }
    if is_incident {
        fold_cycles(&report.trace, &mut lines);
    }
    lines
}

/// The first line about something that happens often has its count, and replaces later ones that
/// have no number in the figure.
fn fold_cycles(trace: &Trace, lines: &mut Vec<Line>) {
    let mut counted: Vec<&TraceEvent> = Vec::new();
    lines.retain_mut(|line| {
        let Some((fact, count)) = line.sole_event.and_then(|id| cycles::of(trace, id)) else {
            return true;
        };
        if counted.iter().any(|earlier| cycles::are_alike(earlier, fact)) {
            return line.number.is_some();
        }
        counted.push(fact);
        line.sentence = format!("{} {count}", line.sentence);
        true
    });
}

impl Line {
    const fn new(at: Instant, event: EventId, sentence: String) -> Self {
        Self { number: None, at, event, sole_event: None, sentence }
    }

    fn of(step: &StoryStep) -> Self {
        let line = Self::new(step.at, step.first_event(), step.sentence.clone());
        Self { sole_event: step.sole_event(), ..line }
    }
}

fn further_faults(report: &Report, story: &Story) -> Vec<Line> {
    let mut omitted = faults::all(&report.trace);
    omitted.retain(|fault| !story.steps.iter().any(|step| step.tells(fault)));
    let omitted = with_their_ends(&report.trace, &omitted);
    match omitted.last().filter(|_| omitted.len() > most(report, FAULTS_MAX)) {
        Some(last) => {
            let (count, hint) = (omitted.len(), "`--detail full` lists them");
            vec![Line::new(last.at, last.events[0], format!("Further faults: {count}; {hint}."))]
        }
        None => omitted
            .into_iter()
            .map(|fault| Line::new(fault.at, fault.events[0], fault.sentence))
            .collect(),
    }
}

/// New leaders, and then the most important other events of servers.
fn further_events(report: &Report, story: &Story, room: usize) -> Vec<Line> {
    let mut further = story.further(report);
    // The outages tell which operations got no result.
    let is_client = |node| report.trace.node_list.node_spec(node).is_client;
    further.retain(|step| !step.node.is_some_and(is_client));
    let is_at =
        |step: &StoryStep, event: &TraceEvent| (step.at, step.node) == (event.at, event.node);
    let mut lines = Vec::new();
    for (event, sentence) in new_leaders(report) {
        if story.steps.iter().all(|step| !is_at(step, event)) {
            let caption = further.iter().position(|step| is_at(step, event));
            let sentence = caption.map_or(sentence, |place| further.remove(place).sentence);
            lines.push(Line::new(event.at, event.id, sentence));
        }
    }
    lines.extend(further.iter().map(Line::of));
    lines.truncate(room);
    lines
}

/// Describes faults. One whose end is among them takes one line.
fn with_their_ends(trace: &Trace, events: &[&TraceEvent]) -> Vec<faults::Told> {
    let begin_of = |event: &TraceEvent| match event.what {
        EventKind::FaultEnded { began, .. } => {
            events.binary_search_by_key(&began, |other| other.id).is_ok().then_some(began)
        }
        _ => None,
    };
    let ends: BTreeMap<_, _> =
        events.iter().filter_map(|end| Some((begin_of(end)?, end.at))).collect();
    let others: Vec<&TraceEvent> =
        events.iter().copied().filter(|event| begin_of(event).is_none()).collect();
    let mut told = faults::told(trace, &others);
    for fault in &mut told {
        if let Some(end) = ends.get(&fault.events[0]) {
            fault.sentence = format!("{} This ends at {}.", fault.sentence, words::moment(*end));
        }
    }
    told
}

/// Each time after the first fault that a server begins to lead, with a sentence.
fn new_leaders(report: &Report) -> impl Iterator<Item = (&TraceEvent, String)> {
    let trace = &report.trace;
    let first_fault = faults::all(trace).first().map(|fault| fault.id);
    let mut leaders = BTreeSet::new();
    trace.events.iter().filter_map(move |event| {
        let node = event.node.filter(|node| !trace.node_list.node_spec(*node).is_client)?;
        let role = match &event.what {
            EventKind::StateChanged(standing) => standing.leads.then_some(standing.role),
            EventKind::Crashed { .. } => None,
            _ => return None,
        };
        let Some(role) = role else {
            leaders.remove(&node);
            return None;
        };
        let is_new = leaders.insert(node) && first_fault.is_some_and(|fault| fault < event.id);
        is_new.then(|| (event, format!("{} is now {role}.", words::name(&trace.node_list, node))))
    })
}

/// A rule that nodes have applied.
pub(super) struct Obstacle<'r> {
    rule: &'r str,
    /// The settings of the real system, with their values.
    pub(super) setting: &'r str,
    first_at: Instant,
    nodes: Vec<NodeId>,
}

impl Obstacle<'_> {
    pub(super) fn sentence(&self, report: &Report) -> String {
        const NAMED_MAX: usize = 4;
        let name = |node: &NodeId| words::name(&report.trace.node_list, *node);
        let nodes = match self.nodes.len() {
            0..=NAMED_MAX => self.nodes.iter().map(name).collect::<Vec<_>>().join(", "),
            count => format!("{count} nodes"),
        };
        // A rule can have commas, at which the whole sentence would be taken apart.
        let sentence = template("at {nodes}, first at {time}: {rule}")
            .replace("{time}", &words::moment(self.first_at))
            .replace("{rule}", &translate(self.rule))
            .replace("{nodes}", &translate(&nodes));
        fragment(sentence)
    }
}

/// The rules that blocked recovery, oldest first. While all clients are served and all invariants
/// hold, nothing is blocked.
pub(super) fn obstacles(report: &Report) -> Vec<Obstacle<'_>> {
    let trace = &report.trace;
    let outages = report.outcome.outages(trace, report.refusals);
    let has_violation = violations(trace).next().is_some();
    let until = if has_violation || report.outcome.history.operations.is_empty() {
        Some(Instant::NEVER)
    } else {
        outages.iter().map(|outage| outage.time.end).max()
    };
    let Some(until) = until else { return Vec::new() };
    // Nodes that are starting are not blocked.
    let first_fault = faults::all(trace).first().map(|fault| fault.at);
    let first_outage = outages.iter().map(|outage| outage.time.start).min();
    let Some(from) = first_fault.into_iter().chain(first_outage).min() else { return Vec::new() };
    let mut obstacles: Vec<Obstacle<'_>> = Vec::new();
    for event in trace.events.iter().filter(|event| (from..=until).contains(&event.at)) {
        for meaning in trace.meanings(event) {
            let (Meaning::BlockedBy { rule, setting }, Some(node)) = (meaning, event.node) else {
                continue;
            };
            match obstacles.iter_mut().find(|known| known.rule == rule && known.setting == setting)
            {
                Some(known) if known.nodes.contains(&node) => {}
                Some(known) => known.nodes.push(node),
                None => {
                    obstacles.push(Obstacle {
                        rule,
                        setting,
                        first_at: event.at,
                        nodes: vec![node],
                    });
                }
            }
        }
    }
    for obstacle in &mut obstacles {
        obstacle.nodes.order();
    }
    obstacles
}
