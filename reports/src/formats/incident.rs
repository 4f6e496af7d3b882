//! The story in the terminal: the captions of a figure, all faults, and what else decides.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, Meaning, NodeId, Trace, TraceEvent, VecMap};

use super::remarks::Settings;
use crate::lang::translate;
use crate::preset::Detail;
use crate::report::{Report, violations};
use crate::sort::{IntoSet, Sort};
use crate::story::{Scene, Story, StoryStep, cycles, returns};
use crate::words;
use crate::words::faults;

/// The most further faults without `--detail full`. Random faults cause many.
const FAULTS_MAX: usize = 20;
/// The same for captions beyond those of the figure.
const FURTHER_MAX: usize = 11;
/// The number of further lines from which on only faults are added.
const LINES_MAX: usize = 14;
/// The reply of a server with this weight is a refusal.
const REFUSAL_MIN: u8 = 70;
/// The commands that are told if there are too many.
const EXAMPLES: usize = 3;

pub(super) fn most(report: &Report, usually: usize) -> usize {
    if report.detail == Detail::Full { usize::MAX } else { usually }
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
    /// True if the sentence tells how often the like of its event occurs.
    has_count: bool,
    /// True if an author has worded it, so that it gets no count and no remark.
    is_authored: bool,
}

/// The captions of the figure, and those for which it has no room.
pub(super) fn lines(
    report: &Report,
    scene: &Scene<'_>,
    story: &Story,
    is_incident: bool,
) -> Vec<Line> {
    let mut lines = if is_incident {
        let mut lines = further_faults(report, scene, story);
        // Faults come first, and other events take the room that they leave. Among many faults,
        // the reasons of the longest outage need a part of it.
        let taken = lines.len() + usize::from(super::clients::is_brief(report));
        let room = most(report, FURTHER_MAX.min(LINES_MAX.saturating_sub(taken)));
        lines.extend(further_events(report, scene, story, room));
        lines.extend(further_commands(report, story));
        lines.extend(further_replies(report, story));
        lines
    } else {
        further_of_lesson(report, scene, story)
    };
    lines.extend(
        story.steps.iter().map(|step| Line { number: Some(step.number), ..Line::of(step) }),
    );
    lines.order_by(|line| (line.at, line.event, line.number.is_some()));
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
        drop_contained(&mut lines);
        fold_cycles(&report.trace, &mut lines);
        add_remarks(report, scene, &mut lines);
    }
    lines
}

/// Among many faults there is no room for remarks.
fn add_remarks(report: &Report, scene: &Scene<'_>, lines: &mut Vec<Line>) {
    if super::clients::is_brief(report) {
        return;
    }
    // The captions of a scenario already say what matters.
    if scene.has_captions() {
        return;
    }
    let mut settings = Settings::of_outages(scene);
    for line in lines.iter_mut().filter(|line| !line.is_authored) {
        if let Some(remark) = settings.behind(scene, line.event) {
            line.sentence = format!("{} {remark}", words::full_stop(&line.sentence));
        }
    }
    let effects = scene
        .events()
        .filter_map(|event| Some((event, crate::story::script::effect(scene, event)?)));
    for (event, sentence) in effects.take(most(report, FAULTS_MAX)) {
        if lines.iter().any(|line| line.at == event.at && line.sentence.contains(&sentence)) {
            continue;
        }
        let previous = lines.iter().rposition(|line| (line.at, line.event) <= (event.at, event.id));
        let place = previous.map_or(0, |place| place + 1);
        lines.insert(place, Line::new(event.at, event.id, sentence));
    }
    // The story of a script ends with these sentences itself.
    let Some(last) = report.trace.events.last().filter(|_| scene.script.is_none()) else { return };
    let line = |sentence| Line::new(report.trace.end, last.id, sentence);
    lines.extend(crate::story::ending::lasting_harm(scene).into_iter().map(line));
}

/// Removes the further lines that a caption of the same time has as one of its sentences.
fn drop_contained(lines: &mut Vec<Line>) {
    let texts: Vec<(Instant, String)> =
        lines.iter().map(|line| (line.at, translate(&line.sentence).into_owned())).collect();
    let mut positions = 0..;
    lines.retain(|line| {
        let position = positions.next().unwrap_or(0);
        let own = &texts[position].1;
        let has_it = |(other, (at, text)): (usize, &(Instant, String))| {
            *at == line.at && text.contains(own.as_str()) && (text != own || other < position)
        };
        line.number.is_some() || !texts.iter().enumerate().any(has_it)
    });
}

/// The further captions of a lesson, and the commands at whose time it has no caption.
fn further_of_lesson(report: &Report, scene: &Scene<'_>, story: &Story) -> Vec<Line> {
    let further = story.further(report, scene);
    let has_caption = |at: Instant| story.steps.iter().chain(&further).any(|step| step.at == at);
    let mut lines = further_commands(report, story);
    lines.retain(|command| !has_caption(command.at));
    lines.extend(further.iter().map(Line::of));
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
        if !line.has_count && !line.is_authored {
            line.sentence = format!("{} {count}", line.sentence);
        }
        true
    });
}

impl Line {
    const fn new(at: Instant, event: EventId, sentence: String) -> Self {
        Self {
            number: None,
            at,
            event,
            sole_event: None,
            sentence,
            has_count: false,
            is_authored: false,
        }
    }

    fn of(step: &StoryStep) -> Self {
        let line = Self::new(step.at, step.first_event(), step.sentence.clone());
        Self {
            sole_event: step.sole_event(),
            has_count: step.has_count,
            is_authored: step.is_authored,
            ..line
        }
    }
}

fn further_faults(report: &Report, scene: &Scene<'_>, story: &Story) -> Vec<Line> {
    let mut omitted = faults::all(&report.trace);
    omitted.retain(|fault| !story.steps.iter().any(|step| step.tells(fault)));
    let mut omitted = with_their_ends(&report.trace, &omitted);
    if omitted.len() <= most(report, FAULTS_MAX) {
        add_roles(scene, &mut omitted);
    }
    match omitted.last() {
        Some(last) if omitted.len() > most(report, FAULTS_MAX) => {
            let count = omitted.len();
            let hint = "`--detail full` lists them";
            vec![Line::new(last.at, last.events[0], format!("Further faults: {count}; {hint}."))]
        }
        _ => omitted
            .into_iter()
            .map(|fault| Line::new(fault.at, fault.events[0], fault.sentence))
            .collect(),
    }
}

/// Tells the roles in which nodes return.
fn add_roles(scene: &Scene<'_>, faults: &mut [faults::Told]) {
    for fault in faults {
        for restart in fault.events.iter().filter_map(|id| scene.causes.get(id)) {
            if let Some((node, role)) = restart.node.zip(returns::role_after(scene, restart)) {
                let is_alone = fault.events.len() == 1;
                let name =
                    if is_alone { "It".into() } else { words::name(&scene.trace.node_list, node) };
                fault.sentence = format!("{} {name} returns as {role}.", fault.sentence);
            }
        }
    }
}

/// The commands of administrators that no caption tells. A client tells its command with the reply.
fn further_commands(report: &Report, story: &Story) -> Vec<Line> {
    let trace = &report.trace;
    let is_reply = |meaning: &Meaning| matches!(meaning, Meaning::Replies { .. });
    let replies = trace.events.iter().filter(|event| trace.meanings(event).iter().any(is_reply));
    let mut replying: BTreeSet<NodeId> = replies.filter_map(|event| event.node).into_set();
    replying.retain(|node| trace.node_list.node_spec(*node).is_client);
    let line = |step: &TraceEvent| {
        let (nodes, command) = trace.meanings(step).iter().find_map(|meaning| match meaning {
            Meaning::Commands { nodes, command } => Some((nodes, command)),
            _ => None,
        })?;
        let is_told = nodes.iter().all(|node| replying.contains(node))
            || story.steps.iter().any(|told| told.tells(step));
        (!is_told).then(|| Line::new(step.at, step.id, faults::command(trace, nodes, command)))
    };
    let mut lines: Vec<Line> = trace.events.iter().filter_map(line).collect();
    // So many commands are a workload, of which the first ones give an idea.
    let told = if lines.len() > most(report, FAULTS_MAX) { EXAMPLES } else { lines.len() };
    let omitted = lines.split_off(told);
    lines.extend(omitted.last().map(|last| {
        let sentence = format!("Further commands: {}; `--detail full` lists them.", omitted.len());
        Line::new(last.at, last.event, sentence)
    }));
    lines
}

/// The replies to the commands of a scenario, if they are few.
fn further_replies(report: &Report, story: &Story) -> Vec<Line> {
    let trace = &report.trace;
    let is_reply = |meaning: &Meaning| matches!(meaning, Meaning::Replies { .. });
    let is_of_client = |event: &TraceEvent| {
        event.node.is_some_and(|node| trace.node_list.node_spec(node).is_client)
    };
    let line = |event: &TraceEvent| {
        let EventKind::Fact(fact) = &event.what else { return None };
        let sentence = words::fill(fact.caption.as_ref()?, event.node?, &trace.node_list);
        let matters = is_of_client(event) || fact.weight >= REFUSAL_MIN;
        matters.then(|| Line::new(event.at, event.id, sentence))
    };
    let replies = trace.events.iter().filter(|event| trace.meanings(event).iter().any(is_reply));
    // The caption of a command to a server does not have its reply.
    let is_told = |event: &TraceEvent| story.steps.iter().any(|step| step.tells(event));
    let untold = replies.filter(|event| !is_of_client(event) || !is_told(event));
    let lines: Vec<Line> = untold.filter_map(line).collect();
    if lines.len() <= most(report, FURTHER_MAX) { lines } else { Vec::new() }
}

/// New leaders, and then the most important other events of servers.
fn further_events(report: &Report, scene: &Scene<'_>, story: &Story, room: usize) -> Vec<Line> {
    let mut further = story.further(report, scene);
    // The outages tell which operations of a workload got no result.
    let is_client = |node| report.trace.node_list.node_spec(node).is_client;
    further.retain(|step| report.script().is_some() || !step.node.is_some_and(is_client));
    let is_at =
        |step: &StoryStep, event: &TraceEvent| (step.at, step.node) == (event.at, event.node);
    let mut lines = Vec::new();

    // After the closing caption, the system only repeats its routine.
    let closing = story.steps.last().filter(|step| step.is_ending());
    let until = closing.map_or(Instant::NEVER, |step| step.at);
    for (event, sentence) in new_leaders(report).take_while(|(event, _)| event.at <= until) {
        let is_violation =
            |step: &StoryStep| violations(&report.trace).any(|(own, _)| step.tells(own));
        if story.steps.iter().all(|step| !is_at(step, event) || is_violation(step)) {
            let caption = further.iter().position(|step| is_at(step, event));
            let sentence = caption.map_or(sentence, |place| further.remove(place).sentence);

            // A lock's holder takes it again and again. The line precedes a violation of its step.
            if lines.last().is_none_or(|last: &Line| last.sentence != sentence) {
                lines.push(Line::new(event.at, event.cause.unwrap_or(event.id), sentence));
            }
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
    let ends: VecMap<_, _> =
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
    let mut starts = VecMap::new();
    trace.events.iter().filter_map(move |event| {
        let node = event.node.filter(|node| !trace.node_list.node_spec(*node).is_client)?;
        let role = match &event.what {
            EventKind::StateChanged(standing) => standing.leads.then_some(standing.role),
            EventKind::Crashed { .. } => None,
            EventKind::Started { .. } => return starts.insert(node, event.at).and(None),
            _ => return None,
        };
        let Some(role) = role else {
            leaders.remove(&node);
            return None;
        };
        let is_new = leaders.insert(node) && first_fault.is_some_and(|fault| fault < event.id);
        // Its restart tells that.
        let returns = starts.get(&node) == Some(&event.at);
        (is_new && !returns)
            .then(|| (event, format!("{} is now {role}.", words::name(&trace.node_list, node))))
    })
}
