//! Scores each round of messages by its relevance to the story.
//!
//! A round is drawn if it reaches [`SCORE_MIN`], which is 35, so read the constants against that.
//! For example, an ordinary round passes if it makes a node change its role, but a heartbeat needs
//! a further reason.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{
    Action, Direct, DropCause, Ending, EventId, EventKind, FilterAction, Instant, RoleClass,
};

use super::lens::becomes;
use super::rounds::{Round, SCORE_HIGH, SCORE_MIN};
use super::{Chosen, is_open, lesson};
use crate::figure_options::Script;
use crate::preset::Detail;
use crate::story::{EventMap, Fate, Message, Scene, Sign, Story};

/// How far back the causes of an event are followed.
const HOPS_MAX: usize = 10;

// The score of a message for leading to a step, which falls with each event in between.
const CAUSES_STEP: i32 = 60;
const LESS_PER_HOP: i32 = 4;
/// For a message that a node sends in the same reaction as a step.
const ACCOMPANIES_STEP: i32 = 35;

// The score of a message for what its delivery causes. A fact counts half of its weight.
const CHANGES_ROLE: i32 = 40;
const FINISHES_OPERATION: i32 = 30;
const CHANGES_DATA: i32 = 8;
const EFFECTS_MAX: i32 = 60;

// The score of a message for belonging to a drawn operation.
const OF_UNSUCCESSFUL_OPERATION: i32 = 48;
const OF_SUCCESSFUL_OPERATION: i32 = 30;
const OF_CLIENT_WITH_BOX: i32 = 10;
const OF_CLIENT_WITHOUT_BOX: i32 = -60;

// A round has the score of its best message, plus these.
const ORDINARY: i32 = 15;
const ROUTINE: i32 = -20;
const MENTIONED_IN_CAPTION: i32 = 30;
const FIRST_ORDINARY_LOSS: i32 = 45;
const FIRST_ROUTINE_LOSS: i32 = 20;
const PER_REPETITION: i32 = -10;
const REPETITIONS_MAX: i32 = 5;

// A reply is raised to this far below the best similar reply, or below its request.
const BELOW_BEST_REPLY: i32 = 15;
const BELOW_REQUEST_MAX: i32 = 25;
const BELOW_REQUEST_MIN: i32 = 5;

/// Scores all rounds.
pub(super) fn score(scene: &Scene<'_>, story: &Story, chosen: &Chosen, rounds: &mut [Round]) {
    let is_lesson = chosen.detail == Detail::Lesson;
    if is_lesson && scene.script.is_some_and(Script::chooses_messages) {
        lesson::score_for_script(scene, story, rounds);
    } else {
        estimate(scene, story, chosen, rounds);
        raise_replies(scene, rounds);
        raise_first_votes(scene, story, rounds);
    }

    if is_lesson {
        lesson::hide_distractions(scene, story, rounds);
    }
    if !is_lesson || !lesson::has_many_violations(scene) {
        raise_one_loss_per_fault(scene, story, rounds);
    }
}

/// The causes of an event, the most direct one first.
pub(super) fn causes_of(scene: &Scene<'_>, event: EventId) -> impl Iterator<Item = EventId> {
    let first = scene.causes.get(&event).and_then(|event| event.cause);
    // A cause is always older. The filter guards against a trace in which it isn't.
    std::iter::successors(first, |id| scene.causes.get(id)?.cause.filter(|cause| cause < id))
        .take(HOPS_MAX)
}

/// How the events of a run are connected to the story and to the drawn operations.
struct Connections {
    /// The score of each event for what it has caused directly.
    effects: EventMap<i32>,
    /// The score of each event that has led to a step.
    toward_steps: BTreeMap<EventId, i32>,
    direct_causes_of_steps: BTreeSet<EventId>,
    /// The index of the drawn operation that each event belongs to.
    operations: BTreeMap<EventId, usize>,
}

impl Connections {
    fn of(scene: &Scene<'_>, story: &Story, ops: &[usize]) -> Self {
        let mut effects = EventMap::new(scene.trace);
        let mut operations = BTreeMap::new();
        for op in ops {
            operations.insert(scene.ops[*op].invoked, *op);
        }
        for event in scene.events() {
            // A retry belongs to the same operation, although a timer causes it.
            if let (Some(node), EventKind::Sent { .. }) = (event.node, &event.what)
                && let Some(op) = ops.iter().find(|op| is_open(&scene.ops[**op], node, event.at))
            {
                operations.insert(event.id, *op);
            }

            let Some(cause) = event.cause else { continue };
            if let Some(&op) = operations.get(&cause) {
                operations.entry(event.id).or_insert(op);
            }
            *effects.get_or_insert(cause, 0) += score_of_effect(&event.what);
        }

        let mut toward_steps = BTreeMap::new();
        let mut direct_causes_of_steps = BTreeSet::new();
        for step in story.steps.iter().filter(|step| !step.is_ending()) {
            direct_causes_of_steps.extend(causes_of(scene, step.event).next());
            for (cause, hops) in causes_of(scene, step.event).zip(0..) {
                let score: &mut i32 = toward_steps.entry(cause).or_default();
                *score = (*score).max(CAUSES_STEP - LESS_PER_HOP * hops);
            }
        }

        Self { effects, toward_steps, direct_causes_of_steps, operations }
    }

    fn score_of(&self, scene: &Scene<'_>, message: &Message<'_>) -> i32 {
        let mut score = self.toward_steps.get(&message.id).copied().unwrap_or(0);
        if let Fate::Arrived { event, .. } = message.fate {
            score += self.effects.get(&event).copied().unwrap_or(0).min(EFFECTS_MAX);
        }
        if message.cause.is_some_and(|cause| self.direct_causes_of_steps.contains(&cause)) {
            score += ACCOMPANIES_STEP;
        }

        let op = self.operations.get(&message.id).map(|op| &scene.ops[*op]);
        if let Some(op) = op.filter(|_| !message.routine) {
            let is_success = matches!(op.end, Some((.., Ending::Ok(_))));
            score += if is_success { OF_SUCCESSFUL_OPERATION } else { OF_UNSUCCESSFUL_OPERATION };
        }
        if scene.is_client(message.from) || scene.is_client(message.to) {
            score += if op.is_some() { OF_CLIENT_WITH_BOX } else { OF_CLIENT_WITHOUT_BOX };
        }
        score
    }
}

fn score_of_effect(effect: &EventKind) -> i32 {
    match effect {
        EventKind::Fact(fact) => i32::from(fact.weight) / 2,
        EventKind::StateChanged(_) => CHANGES_ROLE,
        EventKind::Finished { .. } => FINISHES_OPERATION,
        EventKind::Viewed(_) => CHANGES_DATA,
        _ => 0,
    }
}

/// Gives each round a score from its own messages, and from the rounds before it.
fn estimate(scene: &Scene<'_>, story: &Story, chosen: &Chosen, rounds: &mut [Round]) {
    let connections = Connections::of(scene, story, &chosen.ops);
    let mut repetitions = BTreeMap::new();
    let mut earlier_losses = BTreeSet::new();

    for round in rounds {
        let of_messages = round.all(scene).map(|message| connections.score_of(scene, message));
        let mut score = of_messages.fold(0, i32::max);
        score += if round.is_routine { ROUTINE } else { ORDINARY };
        if is_mentioned(scene, story, round) {
            score += MENTIONED_IN_CAPTION;
        }

        let content = (round.sender, round.kind, round.first(scene).label, round.is_routine);
        let count: &mut i32 = repetitions.entry(content).or_default();
        score += PER_REPETITION * (*count).min(REPETITIONS_MAX);
        *count += 1;

        // The first round that a sender loses in a fault shows the effect of that fault.
        if let Some(fault) = lost_in(scene, round)
            && earlier_losses.insert((round.sender, fault, round.is_routine))
        {
            score += if round.is_routine { FIRST_ROUTINE_LOSS } else { FIRST_ORDINARY_LOSS };
        }
        round.score = score;
    }
}

/// Returns `true` if the next step happens at a receiver of this round, and is about its message.
pub(super) fn is_mentioned(scene: &Scene<'_>, story: &Story, round: &Round) -> bool {
    let Some(step) = story.steps.iter().find(|step| step.at > round.at) else { return false };
    let mut received = round.all(scene).filter(|it| step.node.is_none_or(|node| node == it.to));
    !round.is_routine && received.any(|message| step.is_about(scene, message))
}

/// Raises the replies to a relevant request, because even a reply without an effect shows that the
/// request has arrived. This never lifts a reply as high as its request.
fn raise_replies(scene: &Scene<'_>, rounds: &mut [Round]) {
    let mut round_by_delivery = EventMap::new(scene.trace);
    for (index, round) in rounds.iter().enumerate() {
        for message in round.all(scene) {
            if let Fate::Arrived { event, .. } = message.fate {
                round_by_delivery.insert(event, index);
            }
        }
    }

    // Pairs of indices, and the best score of each kind of reply to each request.
    let mut requests_and_replies = Vec::new();
    let mut best_replies: BTreeMap<(usize, &str), i32> = BTreeMap::new();
    for (index, reply) in rounds.iter().enumerate().filter(|(_, round)| !round.is_routine) {
        let cause = reply.first(scene).cause;
        let Some(&request) = cause.and_then(|id| round_by_delivery.get(&id)) else { continue };
        let best = best_replies.entry((request, reply.kind)).or_default();
        *best = (*best).max(reply.score);
        requests_and_replies.push((request, index));
    }

    for (request, reply) in requests_and_replies {
        let wanted = best_replies[&(request, rounds[reply].kind)] - BELOW_BEST_REPLY;
        let of_request = rounds[request].score;
        let score = wanted.clamp(of_request - BELOW_REQUEST_MAX, of_request - BELOW_REQUEST_MIN);
        rounds[reply].raise_to(score);
    }
}

/// A node that becomes a candidate in a step shows the first vote that it sends.
fn raise_first_votes(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    for step in story.steps.iter().filter(|step| becomes(scene, step, RoleClass::Candidate)) {
        let next = rounds.iter_mut().find(|it| Some(it.sender) == step.node && it.at >= step.at);
        if let Some(round) = next.filter(|round| round.first(scene).is_nomination()) {
            round.raise_to(SCORE_HIGH);
        }
    }
}

/// Makes sure that each fault shows at least one lost message: the one with the highest score.
fn raise_one_loss_per_fault(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    // The index of the best round, by the time at which its fault began.
    let mut best_rounds: BTreeMap<Instant, usize> = BTreeMap::new();
    for (index, round) in rounds.iter().enumerate() {
        let among_servers = if round.is_with_client(scene) { None } else { lost_in(scene, round) };
        let Some(fault) = dropped_by_step(scene, round).or(among_servers) else { continue };

        let best = best_rounds.entry(fault).or_insert(index);
        if round.score > rounds[*best].score {
            *best = index;
        }
    }

    for (fault, index) in best_rounds {
        let mut steps = story.steps.iter();
        let is_told = steps.any(|step| step.at == fault && step.sign_kind != Some(Sign::Crash));
        rounds[index].is_told_loss = is_told;
        rounds[index].raise_to(if is_told { SCORE_HIGH } else { SCORE_MIN });
    }
}

/// If a step of the scenario drops a message of this round, returns the time of that step.
fn dropped_by_step(scene: &Scene<'_>, round: &Round) -> Option<Instant> {
    round.all(scene).find(|it| matches!(it.fate, Fate::Lost { why: DropCause::Directed, .. }))?;

    // `steps_with` only compares the kind of action, so the rule's fields don't matter.
    let rule = Direct {
        action: FilterAction::Drop,
        kind: None,
        from: None,
        to: None,
        count: None,
        until: None,
    };
    let times = scene.steps_with(&Action::Direct(rule)).map(|step| step.at);
    times.take_while(|at| *at <= round.at).last()
}

/// If a round loses a message during a crash of its receiver or another fault, returns the time at
/// which that began.
pub(super) fn lost_in(scene: &Scene<'_>, round: &Round) -> Option<Instant> {
    let (receiver, lost_at) = round.all(scene).find_map(|message| match message.fate {
        Fate::Lost { at, .. } => Some((message.to, at)),
        Fate::Arrived { .. } | Fate::InFlight => None,
    })?;

    // The latest fault comes first, and a crash before any other.
    let crashes = scene.downs.iter().rev().filter(|down| down.node == receiver);
    let faults = scene.conditions.iter().rev().map(|fault| (fault.from, fault.to));
    let mut spans = crashes.map(|down| (down.from, down.to)).chain(faults);
    let (from, _) =
        spans.find(|(from, to)| *from <= lost_at && to.is_none_or(|to| lost_at <= to))?;
    Some(from)
}
