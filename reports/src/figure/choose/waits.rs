//! Finds the *waits* that a figure draws as a labeled line, such as "1.2 s until n3 is leader".
//!
//! Most waits begin when a fault begins or ends, and last until a node changes its role.

use std::collections::BTreeSet;

use sim_engine::{
    Action, EventKind, FaultView, Instant, Meaning, NodeId, RoleClass, Selector, Standing,
    TraceEvent, VecMap,
};

use super::Chosen;
use crate::sort::IntoSet;
use crate::story::{Scene, StateSpan, Window};
use crate::words;

/// The minimum length of a wait in nanoseconds.
const NANOS_MIN: u64 = 400_000_000;
/// Two waits end almost together if their lengths differ by less than a twentieth.
const LENGTH_PER_TOLERANCE: u64 = 20;

/// The changes of role that end a wait, the most important one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Promotion,
    Demotion,
    CandidacyOrDecision,
}

impl Change {
    fn between(old: Standing, new: Standing) -> Option<Self> {
        // The work of a client begins and ends independently of faults.
        if old.role == new.role || [old.class, new.class].contains(&RoleClass::Client) {
            return None;
        }

        match (old.leads, new.leads, new.class) {
            (false, true, _) => Some(Self::Promotion),
            (true, false, _) => Some(Self::Demotion),
            (.., RoleClass::Candidate | RoleClass::Decided) => Some(Self::CandidacyOrDecision),
            _ => None,
        }
    }
}

/// An interval with its label, on the lane of a node.
pub(crate) struct Wait {
    pub(crate) node: NodeId,
    pub(crate) span: Window,
    pub(crate) words: String,
    /// The label if `words` is too wide.
    pub(crate) short: String,
    /// True if the scenario has asked for it.
    pub(crate) is_decisive: bool,
}

/// The waits within a figure, the most important one first.
pub(crate) fn find(scene: &Scene<'_>, chosen: &Chosen) -> Vec<Wait> {
    let mut waits: Vec<Wait> = two_leaders(scene).into_iter().chain(after_faults(scene)).collect();
    waits.retain(|Wait { span, .. }| span.nanos() >= NANOS_MIN && !scene.lesson.omits("waits"));

    // The waits that a lesson asks for come first, however short they are.
    let decisive = scene.lesson.measures.iter().filter_map(|measure| {
        let span = Window { from: measure.since, to: measure.event.at };
        let words = measure.text.to_owned();
        let short = measure.text.to_owned();
        Some(Wait { node: measure.event.node?, span, words, short, is_decisive: true })
    });
    waits.splice(..0, decisive);

    waits.retain(|Wait { span, .. }| chosen.shows(span.from) && chosen.shows(span.to));
    waits
}

fn wait(state: &StateSpan, span: Window, what: &str, short: Option<&str>) -> Wait {
    let label = |what: &str| format!("{} {what}", words::length(span.nanos()));
    let words = label(what);
    let short = label(short.unwrap_or(what));
    Wait { node: state.node, span, words, short, is_decisive: false }
}

/// Describes the change of role that ends a wait, with a short form if there is one.
fn words_of_change(
    scene: &Scene<'_>,
    old: &StateSpan,
    new: &StateSpan,
) -> (String, Option<&'static str>) {
    let name = words::name(&scene.trace.node_list, new.node);

    // A lock is acquired and released, not taken over.
    let is_leader = |state: &StateSpan| state.is_leader() && !state.means(&Meaning::HoldsLock);
    if is_leader(new) {
        (format!("until {name} is {}", new.standing.role), Some("to take over"))
    } else if new.standing.leads && !old.standing.leads && !new.means(&Meaning::HoldsLock) {
        (format!("until {name} takes over"), Some("to take over"))
    } else if new.standing.class == RoleClass::Decided {
        (format!("until {name} decides"), Some("to decide"))
    } else if is_leader(old) && !new.standing.leads {
        (format!("until {name} steps down"), Some("to step down"))
    } else if new.means(&Meaning::Campaigns) {
        ("until the election".to_owned(), None)
    } else {
        (format!("until {}", new.label()), None)
    }
}

/// The first time after a fault during which a new leader exists beside the only earlier one.
fn two_leaders(scene: &Scene<'_>) -> Option<Wait> {
    let fault = scene.first_fault()?;
    let has_leader_per_shard = scene.first_epochs.is_some();
    if has_leader_per_shard {
        return None;
    }

    let leaders = scene.states.iter().filter(|state| state.standing.leads);
    let mut new_leaders =
        leaders.clone().filter(|new| new.from > fault && new.standing.class == RoleClass::Leader);
    new_leaders.find_map(|new| {
        let mut others = leaders.clone().filter(|old| old.from < new.from && new.from < old.to);
        let (Some(old), None) = (others.next(), others.next()) else { return None };

        let gives_way = old.standing.role == new.standing.role && old.to < new.to;
        let span = Window { from: new.from, to: old.to };
        gives_way.then(|| wait(new, span, &format!("with {}", words::two(new.standing.role)), None))
    })
}

/// True if the causes of a state lead back to an operation that a client began after `fault`.
fn follows_later_operation(scene: &Scene<'_>, state: &StateSpan, fault: Instant) -> bool {
    let is_change = |event: &&TraceEvent| {
        event.node == Some(state.node) && matches!(event.what, EventKind::StateChanged(_))
    };
    let mut next = scene.events_between(state.from, state.from).find(is_change);
    while let Some(event) = next.filter(|event| event.at > fault) {
        if matches!(event.what, EventKind::Invoked { .. }) {
            return true;
        }
        next = event.cause.and_then(|cause| scene.causes.get(&cause).copied());
    }
    false
}

/// The waits from the start or end of each fault until the first [`Change`] of each kind.
fn after_faults(scene: &Scene<'_>) -> Vec<Wait> {
    let edges = edges_of_faults(scene);
    // `steps_with` only compares the kind of action, so any node will do.
    let any_command = Action::Admin { nodes: Selector::Node(NodeId::new(0)), command: () };
    let command_times = scene.steps_with(&any_command).map(|event| event.at).into_set();

    let mut previous_states = VecMap::new();
    let mut waits = VecMap::new();
    for new in scene.states.iter().filter(|state| state.from < state.to) {
        let Some(old) = previous_states.insert(new.node, new) else { continue };
        let Some(change) = Change::between(old.standing, new.standing) else { continue };
        let Some(&from) = edges.range(..=new.from).next_back() else { continue };

        // A change that follows a later command hasn't waited since the fault.
        let last_command = command_times.range(..=new.from).next_back();
        if last_command.is_none_or(|at| *at <= from) {
            // An entry without a wait also keeps out the later changes of this kind.
            waits
                .entry((change, from))
                .or_insert_with(|| wait_for(scene, change, from, [old, new]));
        }
    }
    without_near_duplicates(waits.into_values().flatten())
}

/// The times at which a fault begins or ends. Faults of clients only count if clients hold locks,
/// because otherwise no server waits for them.
fn edges_of_faults(scene: &Scene<'_>) -> BTreeSet<Instant> {
    let has_locks = scene.states.iter().any(|state| state.means(&Meaning::HoldsLock));
    let faults = scene.conditions.iter().filter(|fault| match fault.view {
        FaultView::Node { node, .. } => has_locks || !scene.is_client(*node),
        _ => true,
    });
    let crashes = scene.downs.iter().filter(|down| has_locks || !scene.is_client(down.node));

    let edges = faults.flat_map(|fault| [Some(fault.from), fault.to]);
    edges.chain(crashes.flat_map(|down| [Some(down.from), down.to])).flatten().into_set()
}

/// The wait from a fault until a node changes from one state to another.
fn wait_for(
    scene: &Scene<'_>,
    change: Change,
    fault: Instant,
    [old, new]: [&StateSpan; 2],
) -> Option<Wait> {
    // A transaction that a client begins after the fault hasn't waited since then.
    let is_about_leader = change != Change::CandidacyOrDecision || new.means(&Meaning::Campaigns);
    if !is_about_leader && [new, old].iter().any(|it| follows_later_operation(scene, it, fault)) {
        return None;
    }

    let (what, short) = words_of_change(scene, old, new);
    Some(wait(new, Window { from: fault, to: new.from }, &what, short))
}

/// Of two waits that begin together and end almost together, keeps only the first.
fn without_near_duplicates(waits: impl Iterator<Item = Wait>) -> Vec<Wait> {
    let mut distinct: Vec<Wait> = Vec::new();
    for wait in waits {
        let length = wait.span.nanos();
        let is_duplicate = distinct.iter().any(|Wait { span, .. }| {
            span.from == wait.span.from
                && span.nanos().abs_diff(length) < length / LENGTH_PER_TOLERANCE
        });
        if !is_duplicate {
            distinct.push(wait);
        }
    }
    distinct
}
