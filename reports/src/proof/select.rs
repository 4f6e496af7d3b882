//! Which steps of a run get a row.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{EventId, EventKind, Instant, Meaning, NodeId, TraceEvent, VecMap};

use super::claim::Claim;
use super::index::{Index, Shape, is_decision, is_input, is_routine};
use super::paths::Paths;
use super::{faults, own_code, stuck};
use crate::report::shows_at;
use crate::sort::Sort;

/// The paths have the first of these numbers of hops with which they stay within their limit.
const HOPS: [usize; 6] = [8, 6, 4, 3, 2, 1];
const PATHS_MAX: usize = 12;
/// Counted replies and earlier states are added while there are fewer steps than this.
const STEPS_MAX: usize = 20;
/// Other decisions are added while there are fewer rows than this, but at least a few of them.
const ROWS_USUAL: usize = 20;
const DECISIONS_MIN: usize = 2;
/// With so many rows, an earlier command gets no second one for its effect.
const ROWS_CROWDED: usize = 2 * ROWS_USUAL;
/// The different steps of a node that is stuck.
const HABITS_MAX: usize = 5;
/// With more held messages than this, they are the noise of a random run.
const HELD_MAX: usize = 3;

/// The steps, faults and commands of an account.
#[derive(Debug)]
pub(super) struct Selection<'t> {
    pub(super) paths: Paths<'t>,
    pub(super) faults: Vec<&'t TraceEvent>,
    /// How often the like of a step has occurred, if more than once, and since when.
    pub(super) repeats: VecMap<EventId, (usize, Instant)>,
    /// The nodes that wait in vain.
    pub(super) stuck: Vec<NodeId>,
    /// No later event can be a cause.
    pub(super) last: EventId,
}

impl<'t> Selection<'t> {
    fn new(index: &Index<'t>, paths: Paths<'t>, violated: &TraceEvent) -> Self {
        let last = shows_at(index.trace, violated).unwrap_or(violated).id;
        Self { paths, faults: Vec::new(), repeats: VecMap::new(), stuck: Vec::new(), last }
    }

    /// The rows that lead to two things that cannot both be right, or to one that is wrong.
    pub(super) fn of_contradiction(
        index: &Index<'t>,
        claim: &Claim<'t>,
        violated: &TraceEvent,
    ) -> Self {
        let mut paths = Paths::default();
        for hops in HOPS {
            paths = Paths::of(index, claim, hops);
            if paths.steps.len() <= PATHS_MAX {
                break;
            }
        }
        let mut selection = Self::new(index, paths, violated);
        if index.is_own_code {
            for sent in own_code::losses(index, claim) {
                selection.paths.add_event(index, sent);
                selection.add_if_room(|paths| paths.follow_triggers(index, sent, HOPS[0]));
            }
        }
        let sides = claim.sides.iter().rev().map(|side| index.step_of(side.event));
        let others = selection.paths.steps.values().rev().copied();
        let sides = sides.filter(|step| !is_heartbeat(index, step));
        let deciding: Vec<&TraceEvent> =
            sides.chain(others.filter(|step| weight(index, step).is_some())).collect();
        for step in deciding {
            selection.add_if_room(|paths| paths.add_counted(index, step));
        }
        for side in &claim.sides {
            let step = index.step_of(side.event);
            if matches!(step.what, EventKind::TimerFired { .. }) && weight(index, step).is_some() {
                selection.add_if_room(|paths| paths.add_last_heard(index, step));
            }
        }
        selection.complete(index, violated);
        selection
    }

    /// The rows of a node that waits in vain: its last change, and what it has done since.
    pub(super) fn of_wait(index: &Index<'t>, claim: &Claim<'t>, violated: &TraceEvent) -> Self {
        let mut selection = Self::new(index, Paths::default(), violated);
        for event in &claim.others {
            selection.paths.add_event(index, event);
        }
        if let Some(side) = claim.sides.first() {
            selection.paths.add_event(index, side.event);
            selection.stuck = stuck::add_attempts(index, side, &mut selection.paths);
            let invoked = index.operation(side.event).map(|call| call.invoked);
            for node in selection.stuck.clone() {
                let change =
                    if index.is_client(node) { None } else { stuck::last_change(index, node) };
                if let Some(change) = change {
                    selection.paths.add_event(index, change);
                    selection.paths.follow_triggers(index, change, 1);
                }
                let since = [change, invoked].into_iter().flatten().map(|event| event.id).max();
                selection.add_habits(index, node, since.unwrap_or(EventId(0)));
            }
        }
        selection.complete(index, violated);
        selection
    }

    fn complete(&mut self, index: &Index<'t>, violated: &TraceEvent) {
        if index.is_own_code {
            for step in own_code::last_changes(index, violated) {
                if step.id <= self.last {
                    self.paths.add_step(step);
                    self.add_if_room(|paths| paths.follow_triggers(index, step, 1));
                }
            }
        }
        self.faults = faults::of(index, &self.paths, violated, self.last);
        for node in self.paths.nodes().into_iter().filter(|node| !index.is_client(*node)) {
            for step in self.origins(index, node) {
                self.add_if_room(|paths| paths.add_step(step));
                // Another node can have decided its role.
                let sender = index.sent(step).map(|sent| index.step_of(sent));
                let decision = sender.filter(|sender| weight(index, sender).is_some());
                if let Some(decision) = decision
                    && new_role(index, step).is_some()
                {
                    self.add_if_room(|paths| paths.add_step(decision));
                }
            }
        }
        self.add_consequences(index);
        self.add_decisions(index);
    }

    /// Adds all faults, and every step that is no mere heartbeat.
    pub(super) fn add_all(&mut self, index: &Index<'t>, violated: &TraceEvent) {
        self.faults.extend(faults::all(index, violated.id));
        self.faults.order_by(|event| event.id);
        self.faults.dedup_by_key(|event| event.id);
        self.repeats.clear();
        for step in index.steps_back_from(self.last).filter(|step| !is_heartbeat(index, step)) {
            self.paths.add_step(step);
        }
    }

    fn add_if_room(&mut self, add: impl FnOnce(&mut Paths<'t>)) {
        let mut more = self.paths.clone();
        add(&mut more);
        if more.steps.len() <= STEPS_MAX {
            self.paths = more;
        }
    }

    /// The steps in which a server has got the state that it acts on: the last change of its role
    /// before its last row, and of its memory before its first and its last row.
    fn origins(&self, index: &Index<'t>, node: NodeId) -> Vec<&'t TraceEvent> {
        let mut own = self.paths.steps.values().filter(|step| step.node == Some(node));
        let Some(first) = own.next() else { return Vec::new() };
        let last = own.next_back().unwrap_or(first);
        let start = end_of_start(index, self.last);
        let before = |step: &TraceEvent| {
            let earlier = index.steps_back_from(step.id).skip(1);
            earlier.filter(move |earlier| earlier.node == Some(node))
        };
        let role = before(last).find_map(|step| Some((step, new_role(index, step)?)));
        // A node that leads is never routine.
        let role = role.filter(|(step, leads)| step.id > start || (*leads && !is_start(step)));
        let acts = self.stuck.is_empty() || self.stuck.contains(&node);
        let mut origins = Vec::from_iter(role.map(|(step, _)| step));
        if acts {
            for step in [last, first] {
                let mut recent = before(step).take_while(|step| step.id > start);
                let change =
                    recent.find(|step| has_changed(index, step) && !is_routine_step(index, step));
                origins.extend(change);
            }
        }
        origins
    }

    /// Adds what commands and held messages have done, and the first step of a mutant.
    fn add_consequences(&mut self, index: &Index<'t>) {
        for command in self.faults.iter().rev().filter(|event| faults::is_command(event)) {
            if self.paths.steps.len() + self.faults.len() >= ROWS_CROWDED {
                break;
            }
            let mut effects = index.consequences_of(command.id);
            if let Some(effect) = effects.find(|effect| effect.node.is_some()) {
                self.paths.add_event(index, effect);
            }
        }
        let held = index.back_from(self.last).filter_map(|event| match event.what {
            EventKind::Held { message, .. } => index.get(message),
            _ => None,
        });
        let held: Vec<&TraceEvent> = held.take(HELD_MAX + 1).collect();
        if held.len() <= HELD_MAX {
            for sent in held {
                self.paths.add_event(index, sent);
                if let Some(end) = index.end_of(sent).filter(|end| end.id <= self.last) {
                    self.paths.add_message(index, end);
                }
            }
        }
        let is_first_effect = |event: &&TraceEvent| {
            let mut meanings = index.trace.meanings(event).iter();
            meanings.any(|meaning| matches!(meaning, Meaning::Diverges(_)))
        };
        if let Some(step) = index.events.iter().copied().find(is_first_effect) {
            self.paths.add_step(step);
        }
    }

    /// Adds the last step of each shape that a node has taken since an event.
    fn add_habits(&mut self, index: &Index<'t>, node: NodeId, since: EventId) {
        let recent = index.steps_back_from(self.last).take_while(|step| step.id > since);
        let mut habits = folded(index, recent.filter(|step| step.node == Some(node)));
        let has_row = |steps: &[&TraceEvent]| {
            steps.iter().position(|step| self.paths.steps.contains_key(&step.id))
        };
        habits.order_by(|steps| (is_heartbeat(index, steps[0]), Reverse(steps[0].id)));
        let chosen: Vec<(usize, &Vec<&TraceEvent>)> = habits
            .iter()
            .take(HABITS_MAX)
            .map(|steps| (has_row(steps).unwrap_or(0), steps))
            .collect();
        for (position, steps) in chosen {
            self.add_folded(steps[position], steps);
        }
    }

    /// Fills the room that is left with the most important decisions, such as those of a failover.
    fn add_decisions(&mut self, index: &Index<'t>) {
        let start = end_of_start(index, self.last);
        let nodes = self.paths.nodes();
        let recent = index.steps_back_from(self.last).take_while(|step| step.id > start);
        let mut decisions = folded(index, recent.filter(|step| weight(index, step).is_some()));
        decisions.retain(|steps| steps.iter().all(|step| !self.paths.steps.contains_key(&step.id)));
        decisions.order_by(|steps| Reverse((weight(index, steps[0]), steps[0].id)));
        let taken = self.paths.steps.len() + self.faults.len();
        let mut room = ROWS_USUAL.saturating_sub(taken).max(DECISIONS_MIN);
        // The peers of a node that has decided follow it, which tells nothing new.
        let mut told: BTreeSet<_> =
            self.paths.steps.values().filter_map(|step| main_fact(index, step)).collect();
        for steps in decisions {
            let step = steps[0];
            let is_news = main_fact(index, step).is_none_or(|name| told.insert(name));
            let is_on_paths = step.node.is_some_and(|node| nodes.contains(&node));
            if room > 0 && (is_news || (is_on_paths && new_role(index, step).is_some())) {
                self.add_folded(step, &steps);
                room -= 1;
            }
        }
    }

    /// `alike` has the latest step first.
    fn add_folded(&mut self, step: &'t TraceEvent, alike: &[&'t TraceEvent]) {
        self.paths.add_step(step);
        if let [_, .., first] = alike {
            self.repeats.insert(step.id, (alike.len(), first.at));
        }
    }
}

/// Groups steps by their shapes, and keeps their order within each group.
fn folded<'t>(
    index: &Index<'t>,
    steps: impl Iterator<Item = &'t TraceEvent>,
) -> Vec<Vec<&'t TraceEvent>> {
    let mut groups: BTreeMap<Shape, Vec<&TraceEvent>> = BTreeMap::new();
    for step in steps {
        groups.entry(index.shape(step)).or_default().push(step);
    }
    groups.into_values().collect()
}

/// The first fault, command or operation. What comes before it is the start of the system.
fn end_of_start(index: &Index<'_>, last: EventId) -> EventId {
    let mut events = index.events.iter().take_while(|event| event.id <= last);
    let first = events.find(|event| {
        matches!(event.what, EventKind::Step { .. } | EventKind::Invoked { .. })
            || faults::is_begin(event)
    });
    first.map_or(EventId(0), |event| event.id)
}

const fn is_start(step: &TraceEvent) -> bool {
    matches!(step.what, EventKind::Started { incarnation: 0 })
}

/// Whether the node leads, if a step changes its role or epoch.
fn new_role<'t>(index: &Index<'t>, step: &'t TraceEvent) -> Option<bool> {
    let roles = index.effects(step).filter_map(|effect| match effect.what {
        EventKind::StateChanged(standing) => Some(standing.leads),
        _ => None,
    });
    roles.last()
}

fn has_changed(index: &Index<'_>, step: &TraceEvent) -> bool {
    index.views_around(step).is_some_and(|[before, after]| before != after)
}

/// The weight of a step that decides something: a fact for stories, or a new leader.
fn weight<'t>(index: &Index<'t>, step: &'t TraceEvent) -> Option<u8> {
    const OF_LEADER: u8 = 90;
    if is_start(step) {
        return None;
    }
    let weights = index.effects(step).filter_map(|effect| match &effect.what {
        EventKind::Fact(fact) if is_decision(effect) => Some(fact.weight),
        EventKind::StateChanged(standing) if standing.leads => Some(OF_LEADER),
        _ => None,
    });
    weights.max()
}

fn main_fact<'t>(index: &Index<'t>, step: &'t TraceEvent) -> Option<&'static str> {
    let facts = index.effects(step).filter_map(|effect| match &effect.what {
        EventKind::Fact(fact) if is_decision(effect) => Some((fact.weight, fact.name)),
        _ => None,
    });
    facts.max().map(|(_, name)| name)
}

fn is_heartbeat<'t>(index: &Index<'t>, step: &'t TraceEvent) -> bool {
    is_routine_step(index, step) && !has_changed(index, step)
}

/// True if a step has only routine messages, and neither decides nor writes anything.
fn is_routine_step<'t>(index: &Index<'t>, step: &'t TraceEvent) -> bool {
    let is_routine_input = match step.what {
        EventKind::Delivered { .. } => index.sent(step).is_some_and(is_routine),
        EventKind::TimerFired { .. } | EventKind::Synced { .. } => true,
        _ => is_start(step) || !is_input(step),
    };
    let is_quiet = index.effects(step).all(|effect| match &effect.what {
        EventKind::Fact(fact) => fact.weight == 0,
        EventKind::TimerSet { .. } => true,
        _ => is_routine(effect),
    });
    is_routine_input && is_quiet
}
