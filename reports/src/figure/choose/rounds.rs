//! Groups messages into rounds, and routine rounds into one that stands for all.

use std::collections::BTreeMap;

use sim_engine::{EventId, Instant, NodeId};

use super::bursts::HIDDEN;
use crate::sort::Sort;
use crate::story::{Fate, Message, Scene, Window};

/// The score that a round needs to be drawn.
pub(super) const SCORE_MIN: i32 = 35;
/// The score of a round that should still be drawn on a crowded page.
pub(super) const SCORE_HIGH: i32 = 2 * SCORE_MIN;

/// A routine round that represents the later ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fold {
    pub(crate) sender: NodeId,
    pub(crate) at: Instant,
    pub(crate) kind: &'static str,
    pub(crate) word: String,
    /// The time of each round, including the first.
    pub(crate) rounds: Vec<Instant>,
    /// The messages of the first round.
    pub(crate) messages: Vec<usize>,
}

/// Messages of one kind that a node sends at the same time.
#[derive(Clone, Debug)]
pub(super) struct Round {
    pub(super) sender: NodeId,
    pub(super) at: Instant,
    pub(super) kind: &'static str,
    pub(super) epoch: Option<u64>,
    pub(super) is_routine: bool,
    pub(super) messages: Vec<usize>,
    pub(super) score: i32,
    /// True if it shows the loss of messages that a step describes.
    pub(super) is_told_loss: bool,
}

impl Round {
    pub(super) fn first<'s, 'a>(&self, scene: &'s Scene<'a>) -> &'s Message<'a> {
        &scene.messages[self.messages[0]]
    }

    pub(super) fn all<'s, 'a>(
        &self,
        scene: &'s Scene<'a>,
    ) -> impl Iterator<Item = &'s Message<'a>> {
        self.messages.iter().map(|index| &scene.messages[*index])
    }

    pub(super) fn is_with_client(&self, scene: &Scene<'_>) -> bool {
        scene.is_client(self.sender) || scene.is_client(self.first(scene).to)
    }

    pub(super) fn raise_to(&mut self, score: i32) {
        self.score = self.score.max(score);
    }

    pub(super) const fn hide(&mut self) {
        self.score = 0;
    }
}

/// The times at which the message with this index is sent, and arrives or is lost.
pub(crate) fn moments_of(scene: &Scene<'_>, i: usize) -> impl Iterator<Item = Instant> + use<> {
    let message = &scene.messages[i];
    [Some(message.sent_at), message.fate.at()].into_iter().flatten()
}

/// Groups the messages in a window into rounds, in the order of time.
pub(super) fn rounds_of(
    scene: &Scene<'_>,
    window: Window,
    bursts: &BTreeMap<EventId, usize>,
) -> Vec<Round> {
    let messages = scene.messages.iter().enumerate();
    // If the figure ends before the run, messages that arrive later are not drawn.
    let is_cut = window.to < scene.trace.end;
    let is_shown = |i: usize| moments_of(scene, i).all(|at| window.holds(at) || !is_cut);
    let messages = messages.filter(|(i, message)| {
        window.holds(message.sent_at) && is_shown(*i) && bursts.get(&message.id) != Some(&HIDDEN)
    });

    let key = |i: &usize| {
        let message = &scene.messages[*i];
        (message.sent_at, message.from, message.kind, message.routine)
    };
    let mut indices: Vec<usize> = messages.map(|(i, _)| i).collect();
    // A run is almost in the order of time, so only simultaneous messages need a full sort.
    indices.order_by(|i| scene.messages[*i].sent_at);
    let is_together =
        |a: &usize, b: &usize| scene.messages[*a].sent_at == scene.messages[*b].sent_at;
    for together in indices.chunk_by_mut(is_together).filter(|together| together.len() > 1) {
        together.order_by(key);
    }

    let mut rounds = Vec::new();
    for round in indices.chunk_by(|a, b| key(a) == key(b)) {
        let message = &scene.messages[round[0]];
        rounds.push(Round {
            sender: message.from,
            at: message.sent_at,
            kind: message.kind,
            epoch: message.epoch,
            is_routine: message.routine,
            messages: round.to_vec(),
            score: 0,
            is_told_loss: false,
        });
    }

    // Simultaneous rounds are not ordered by the names of their kinds: those with an epoch come
    // first, then those that were sent first.
    rounds.order_by(|round| (round.at, round.sender, round.epoch.is_none(), round.messages[0]));
    rounds
}

/// The first routine round of each sender, kind and epoch, with the number of rounds.
pub(super) fn fold_routine(scene: &Scene<'_>, rounds: &[Round]) -> Vec<Fold> {
    let mut folds: Vec<(Option<u64>, Fold)> = Vec::new();
    for round in rounds.iter().filter(|round| round.is_routine && round.messages.len() >= 2) {
        let known = folds.iter_mut().find(|(epoch, fold)| {
            *epoch == round.epoch && fold.sender == round.sender && fold.kind == round.kind
        });
        let arrived = round.all(scene).all(|message| matches!(message.fate, Fate::Arrived { .. }));

        if let Some((_, fold)) = known {
            fold.rounds.push(round.at);
        } else if arrived {
            let label = round.first(scene).label;
            let word = if label.is_empty() { round.kind } else { label };
            let fold = Fold {
                sender: round.sender,
                at: round.at,
                kind: round.kind,
                word: word.to_owned(),
                rounds: vec![round.at],
                messages: round.messages.clone(),
            };
            folds.push((round.epoch, fold));
        }
    }
    folds.into_iter().map(|(_, fold)| fold).filter(|fold| fold.rounds.len() >= 2).collect()
}
