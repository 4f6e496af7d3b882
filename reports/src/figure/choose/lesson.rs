//! Thins out the messages of a figure that is meant to teach, which is the default level of detail.
//!
//! `scores` rates each round by itself. The rules here hide the rounds that would only distract a
//! reader, whatever their scores are.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::{DropCause, EventKind, Meaning, RoleClass};

use super::rounds::{Round, SCORE_HIGH, SCORE_MIN};
use super::scores::{causes_of, is_mentioned, lost_in};
use crate::report::violations;
use crate::sort::{IntoSet, Sort};
use crate::story::{Fate, Message, Scene, Story, episode};

/// With this many violations, the first one would not stand out among its consequences.
const MANY_VIOLATIONS: usize = 3;
/// A round with this many messages counts as a broadcast.
const BROADCAST_MIN: usize = 3;

/// Applies all rules. Their order matters, because some of them skip rounds that are hidden.
pub(super) fn hide_distractions(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    prefer_resent(scene, rounds);
    hide_acknowledgments(scene, story, rounds);
    hide_first_election(scene, rounds);
    thin_replies(scene, story, rounds);
    hide_echoes(scene, story, rounds);

    // A message that is still on its way can't have caused the violation.
    for round in rounds.iter_mut().filter(|_| scene.violation.is_some()) {
        if round.all(scene).all(|message| message.fate == Fate::InFlight) {
            round.hide();
        }
    }
    if has_many_violations(scene) || episode::is_needed(scene) {
        hide_all_but_causes(scene, story, rounds);
    }
}

/// Returns `true` if a run that passes has so many expected violations that they crowd its figure.
pub(super) fn has_many_violations(scene: &Scene<'_>) -> bool {
    scene.failure.is_none() && violations(scene.trace).count() >= MANY_VIOLATIONS
}

/// Scores the rounds of a script, whose decisive messages already show most of what happens. It
/// only adds the exchange that causes each step, and then the messages of clients.
pub(super) fn score_for_script(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    let causes = direct_causes(scene, story);
    for round in rounds {
        round.score = if is_among(scene, round, &causes) {
            SCORE_HIGH
        } else if round.is_with_client(scene) && !round.is_routine {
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
        if !is_among(scene, round, &causes) && !round.is_with_client(scene) {
            round.hide();
        }
    }
}

/// The message that has triggered each step, other than a fault or the end of the run.
fn direct_causes<'s, 'a>(scene: &'s Scene<'a>, story: &Story) -> Vec<&'s Message<'a>> {
    let steps = story.steps.iter().filter(|step| step.sign.is_none() && !step.is_ending());
    steps.filter_map(|step| scene.received(step.event)).collect()
}

/// True if a round belongs to the exchange of one of these messages.
fn is_among(scene: &Scene<'_>, round: &Round, causes: &[&Message<'_>]) -> bool {
    let first = round.first(scene);
    causes.iter().any(|cause| {
        let exchange = scene.exchange_of(cause);
        let is_same_reply = cause.label == first.label && exchange == scene.exchange_of(first);
        let is_its_request = round.messages.len() > 1 && exchange == (round.sender, round.at);
        let is_sent_with_it = cause.from == round.sender && cause.sent_at == round.at;

        is_same_reply || is_its_request || is_sent_with_it
    })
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

        let resent = later.iter_mut().find(|other| {
            other.all(scene).any(|message| {
                (message.from, message.to, message.kind) == (lost.from, lost.to, lost.kind)
                    && matches!(message.fate, Fate::Arrived { .. })
            })
        });
        if let Some(resent) = resent {
            resent.raise_to(round.score);
            round.hide();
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
    if elected >= fault || is_told {
        return;
    }

    for round in rounds {
        let (_, requested_at) = scene.exchange_of(round.first(scene));
        if round.at < elected || requested_at < elected {
            round.hide();
        }
    }
}

/// Hides the acknowledgments of a request unless one of them leads to a step or is lost.
fn hide_acknowledgments(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const NEAR_CAUSES: usize = 4;
    let causes = story.steps.iter().flat_map(|step| causes_of(scene, step.event).take(NEAR_CAUSES));
    let told = causes.filter_map(|id| Some(scene.exchange_of(scene.message(id)?))).into_set();

    for round in rounds {
        let message = round.first(scene);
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
            round.hide();
        }
    }
}

/// Hides a broadcast if a step describes the same one of another node. Rival candidates stay.
fn hide_echoes(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const APART_NANOS_MAX: u64 = 5_000_000;
    let content = |round: &Round| (round.kind, round.first(scene).label);
    let broadcasts = rounds.iter_mut().filter(|round| round.messages.len() >= BROADCAST_MIN);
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
            round.hide();
        }
    }
}

/// Of many replies to one round, keeps those at a step, and one for each other label.
fn thin_replies(scene: &Scene<'_>, story: &Story, rounds: &mut [Round]) {
    const REPLIES_MAX: usize = 5;
    let mut exchanges: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for round in rounds.iter_mut().filter(|round| round.score >= SCORE_MIN) {
        let reply = round.first(scene);
        let Fate::Arrived { at, .. } = reply.fate else { continue };
        if round.messages.len() == 1 && scene.request_of(reply).is_some() {
            let ends = [(reply.sent_at, Some(reply.from)), (at, Some(reply.to))];
            let is_told = story.steps.iter().any(|step| ends.contains(&(step.at, step.node)));
            let replies = exchanges.entry(scene.exchange_of(reply)).or_default();
            replies.push((is_told, reply.label, round));
        }
    }

    for mut replies in exchanges.into_values().filter(|replies| replies.len() > REPLIES_MAX) {
        replies.order_by(|(is_told, ..)| !is_told);
        let mut labels = BTreeSet::new();
        for (is_told, label, round) in replies {
            if !labels.insert(label) && !is_told {
                round.hide();
            }
        }
    }
}

/// Shortens each dialog between the same two nodes to its last request and reply.
pub(super) fn last_exchanges(scene: &Scene<'_>, messages: &[usize]) -> Vec<usize> {
    let ends = |i: &usize| BTreeSet::from([scene.messages[*i].from, scene.messages[*i].to]);
    let dialogs = messages.chunk_by(|a, b| ends(a) == ends(b));
    dialogs.flat_map(|dialog| &dialog[dialog.len().saturating_sub(2)..]).copied().collect()
}
