//! Hides the messages that a lesson does not need, by setting their score to 0.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{DropCause, EventKind, Meaning, RoleClass};

use super::fold::SCORE_MIN;
use super::pick::{causes_of, is_mentioned, lost_in};
use super::rounds::Round;
use crate::report::violations;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message, Scene, Story, episode};

pub(super) fn hide(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    prefer_resent(scene, rounds);
    hide_acknowledgments(scene, story, rounds);
    hide_first_election(scene, rounds);
    thin_replies(scene, story, rounds);
    hide_echoes(scene, story, rounds);
    if scene.violation.is_some() {
        // What has not arrived did not cause the violation.
        let is_in_flight = |i: &usize| scene.messages[*i].fate == Fate::InFlight;
        for round in rounds.iter_mut().filter(|round| round.messages.iter().all(is_in_flight)) {
            round.score = 0;
        }
    }
    if is_crowded(scene) || episode::is_needed(scene) {
        hide_all_but_causes(scene, story, rounds);
    }
}

/// True if a violation would not stand out among its consequences.
pub(super) fn is_crowded(scene: &Scene<'_>) -> bool {
    scene.failure.is_none() && violations(scene.trace).count() >= 3
}

/// Beside the usual stories, a script draws the exchange that causes each caption, and then the
/// messages of its clients.
pub(super) fn add_to_stories(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    let causes = direct_causes(scene, story);
    for round in rounds {
        round.score = if is_among(scene, round, &causes) {
            2 * SCORE_MIN
        } else if is_of_client(scene, round) && !round.is_routine {
            SCORE_MIN
        } else {
            0
        };
    }
}

/// Keeps the exchanges that cause a step directly, and the messages of clients.
fn hide_all_but_causes(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    let causes = direct_causes(scene, story);
    for round in rounds {
        if !is_among(scene, round, &causes) && !is_of_client(scene, round) {
            round.score = 0;
        }
    }
}

fn direct_causes<'s, 'a>(scene: &'s Scene<'a>, story: &Story) -> Vec<&'s Message<'a>> {
    let steps = story.steps.iter().filter(|step| step.sign.is_none() && !step.is_ending());
    steps.filter_map(|step| scene.received(step.event)).collect()
}

/// True if a round belongs to the exchange of one of these messages.
fn is_among(scene: &Scene<'_>, round: &Round, causes: &[&Message<'_>]) -> bool {
    let first = &scene.messages[round.messages[0]];
    causes.iter().any(|cause| {
        let is_like =
            (cause.label, scene.exchange_of(cause)) == (first.label, scene.exchange_of(first));
        let is_request =
            round.messages.len() > 1 && scene.exchange_of(cause) == (round.sender, round.at);
        is_like || is_request || (cause.from, cause.sent_at) == (round.sender, round.at)
    })
}

fn is_of_client(scene: &Scene<'_>, round: &Round) -> bool {
    let first = &scene.messages[round.messages[0]];
    scene.is_client(first.from) || scene.is_client(first.to)
}

/// A message that is lost without a fault, because its connection is replaced, yields to the one
/// that is sent again on the new connection. A cross would look like a fault.
fn prefer_resent(scene: &Scene<'_>, rounds: &mut [Round]) {
    for index in 0..rounds.len() {
        let (round, later) = rounds[index..].split_first_mut().expect("the index is in range");
        let [only] = round.messages[..] else { continue };
        let lost = &scene.messages[only];
        let is_replaced = matches!(lost.fate, Fate::Lost { why: DropCause::Superseded, .. });
        if !is_replaced || lost_in(scene, round).is_some() {
            continue;
        }
        let is_resent = |other: &Message<'_>| {
            (other.from, other.to, other.kind) == (lost.from, lost.to, lost.kind)
                && matches!(other.fate, Fate::Arrived { .. })
        };
        let has_resent =
            |other: &&mut Round| other.messages.iter().any(|i| is_resent(&scene.messages[*i]));
        if let Some(resent) = later.iter_mut().find(has_resent) {
            resent.score = resent.score.max(round.score);
            round.score = 0;
        }
    }
}

/// Hides an election that only prepares the run: one before all faults, operations and captions.
fn hide_first_election(scene: &Scene<'_>, rounds: &mut [Round]) {
    let elected = scene.states.iter().find(|state| state.standing.leads).map(|state| state.from);
    let Some((elected, fault)) = elected.zip(scene.first_fault()) else { return };
    let is_told = scene.events().take_while(|event| event.at <= elected).any(|event| {
        matches!(event.what, EventKind::Step { say: Some(_), .. } | EventKind::Invoked { .. })
    });
    if elected < fault && !is_told {
        for round in rounds.iter_mut().filter(|round| {
            round.at < elected || scene.exchange_of(&scene.messages[round.messages[0]]).1 < elected
        }) {
            round.score = 0;
        }
    }
}

/// Hides the acknowledgments of a request unless one of them leads to a step or is lost.
fn hide_acknowledgments(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const HOPS: usize = 4;
    let causes =
        story.steps.iter().flat_map(|step| causes_of(scene, step.event).into_iter().take(HOPS));
    let told = causes.filter_map(|(id, _)| Some(scene.exchange_of(scene.message(id)?))).into_set();
    for round in rounds {
        let message = &scene.messages[round.messages[0]];
        let is_ack = message.means(&Meaning::Acknowledgment);
        let Fate::Arrived { at, .. } = message.fate else { continue };
        // Nothing follows from an acknowledgment that the last step only sends.
        let is_at_step = story.steps.iter().any(|step| {
            let is_relevant = step.number < story.steps.len() || step.is_about(scene, message);
            step.at == at || (step.at == round.at && is_relevant)
        });
        if is_ack
            && !is_at_step
            && !is_mentioned(scene, story, round)
            && !told.contains(&scene.exchange_of(message))
        {
            round.score = 0;
        }
    }
}

/// Hides a broadcast if a step describes the same one of another node. Rival candidates stay.
fn hide_echoes(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const APART_NANOS_MAX: u64 = 5_000_000;
    let content = |round: &Round| (round.kind, scene.messages[round.messages[0]].label);
    let broadcasts = rounds.iter_mut().filter(|round| round.messages.len() >= 3);
    let (told, others): (Vec<_>, Vec<_>) = broadcasts.partition(|round| {
        story.steps.iter().any(|step| (step.at, step.node) == (round.at, Some(round.sender)))
    });
    for round in others {
        let is_echo = told.iter().any(|first| {
            first.sender != round.sender
                && content(first) == content(round)
                && first.at.nanos().abs_diff(round.at.nanos()) <= APART_NANOS_MAX
        });
        let is_rival = |it: sim_engine::Standing| it.class == RoleClass::Candidate;
        if is_echo && !scene.standing(round.sender, round.at).is_some_and(is_rival) {
            round.score = 0;
        }
    }
}

/// Of many replies to one round, keeps those at a step, and one for each other label.
fn thin_replies(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const REPLIES_MAX: usize = 5;
    let mut exchanges: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for round in rounds.iter_mut().filter(|round| round.score >= SCORE_MIN) {
        let reply = &scene.messages[round.messages[0]];
        let Fate::Arrived { at, .. } = reply.fate else { continue };
        if round.messages.len() == 1 && scene.request_of(reply).is_some() {
            let ends = [(reply.sent_at, Some(reply.from)), (at, Some(reply.to))];
            let is_told = story.steps.iter().any(|step| ends.contains(&(step.at, step.node)));
            exchanges.entry(scene.exchange_of(reply)).or_default().push((
                is_told,
                reply.label,
                round,
            ));
        }
    }
    for mut replies in exchanges.into_values().filter(|replies| replies.len() > REPLIES_MAX) {
        replies.order_by(|(is_told, ..)| !is_told);
        let mut labels = BTreeSet::new();
        for (is_told, label, round) in replies {
            if !labels.insert(label) && !is_told {
                round.score = 0;
            }
        }
    }
}

/// Of consecutive messages between the same two nodes, the last two.
pub(super) fn last_exchanges(scene: &Scene<'_>, messages: &[usize]) -> Vec<usize> {
    let ends = |i: &usize| BTreeSet::from([scene.messages[*i].from, scene.messages[*i].to]);
    let dialogs = messages.chunk_by(|a, b| ends(a) == ends(b));
    dialogs.flat_map(|dialog| &dialog[dialog.len().saturating_sub(2)..]).copied().collect()
}
