//! The phases of a change of leader: the states through which the new leader passes.

use sim_engine::{Instant, NodeId, RoleClass};

use super::fan::{Fan, arrival};
use super::histories::log;
use crate::story::{Message, Scene};

/// The maximum number of phases, and of messages in one.
const PHASES_MAX: usize = 4;
const FANS_MAX: usize = 2;

/// A state of the new leader, with the messages that are drawn for it.
pub(super) struct Phase<'s> {
    pub(super) name: &'static str,
    pub(super) from: Instant,
    pub(super) fans: Vec<Fan<'s>>,
}

/// How a node became the new leader.
pub(super) struct Election<'s> {
    pub(super) leader: NodeId,
    pub(super) phases: Vec<Phase<'s>>,
}

impl Election<'_> {
    pub(super) fn has_same_phases_as(&self, other: &Self) -> bool {
        let names = self.phases.iter().map(|phase| phase.name);
        names.eq(other.phases.iter().map(|phase| phase.name))
    }
}

/// Returns how a node has become leader `after` a time. The `holders` are the nodes that have the
/// entry about which the two runs differ.
///
/// Returns `None` unless there is exactly one new leader, and it has passed through a suitable
/// number of phases.
pub(super) fn of<'s>(
    scene: &'s Scene<'s>,
    after: Instant,
    holders: &[NodeId],
) -> Option<Election<'s>> {
    let later = scene.states.iter().filter(|state| state.from >= after);
    let mut leaders = later.clone().filter(|state| state.standing.leads);
    let (Some(leader), None) = (leaders.next(), leaders.next()) else { return None };

    // Each role of the winner is a phase. The first one begins when any node becomes a candidate.
    let mut candidacies = later.filter(|state| state.standing.class == RoleClass::Candidate);
    let of_winner =
        candidacies.clone().filter(|it| it.node == leader.node && it.from <= leader.from);
    let mut phases: Vec<_> = of_winner
        .chain([leader])
        .map(|state| Phase { name: state.standing.role, from: state.from, fans: Vec::new() })
        .collect();
    phases.dedup_by_key(|phase| phase.name);
    phases[0].from = candidacies.next()?.from;
    if !(2..=PHASES_MAX).contains(&phases.len()) {
        return None;
    }

    // The last phase shows the messages that change logs, and the others show the winner's first
    // message. In the first phase, a message from one of the holders is even more telling.
    let last = phases.len() - 1;
    phases[last].fans = replication(scene, phases[last].from, Instant::NEVER);
    for index in 0..last {
        let during = (phases[index].from, phases[index + 1].from);
        let of_holder = if index == 0 { first_campaign(scene, holders, during) } else { None };
        let fan = of_holder.or_else(|| first_campaign(scene, &[leader.node], during));
        phases[index].fans.extend(fan);
    }
    Some(Election { leader: leader.node, phases })
}

/// The first broadcast that one of the `senders` makes as a candidate between two times.
fn first_campaign<'s>(
    scene: &'s Scene<'s>,
    senders: &[NodeId],
    during: (Instant, Instant),
) -> Option<Fan<'s>> {
    let fans = Fan::all(scene, |it| senders.contains(&it.from) && is_campaign(scene, it, during));
    fans.into_iter().next()
}

/// True if a candidate sends a message between two times.
pub(super) fn is_campaign(
    scene: &Scene<'_>,
    sent: &Message<'_>,
    (from, to): (Instant, Instant),
) -> bool {
    (from..to).contains(&sent.sent_at)
        && scene
            .standing(sent.from, sent.sent_at)
            .is_some_and(|it| it.class == RoleClass::Candidate)
}

/// The first messages of leaders between two times that change a log.
pub(super) fn replication<'s>(scene: &'s Scene<'s>, from: Instant, to: Instant) -> Vec<Fan<'s>> {
    let mut fans = Fan::all(scene, |sent| {
        (from..to).contains(&sent.sent_at)
            && scene.standing(sent.from, sent.sent_at).is_some_and(|standing| standing.leads)
    });
    fans.retain(|fan| fan.0.iter().any(|message| changes_log(scene, message)));
    fans.dedup_by_key(|fan| fan.first().sent_at);
    fans.truncate(FANS_MAX);
    fans
}

/// True if the receiver has another log once it has all that was sent to it at the same time.
fn changes_log(scene: &Scene<'_>, message: &Message<'_>) -> bool {
    let batch = |it: &Message<'_>| (it.from, it.to, it.sent_at);
    let together = scene.messages.iter().filter(|other| batch(other) == batch(message));
    let last = together.filter_map(|other| arrival(scene, other)).max();
    last.is_some_and(|(at, _)| {
        log(scene, message.to, message.sent_at) != log(scene, message.to, at)
    })
}
