//! SWIM: probes (section 3.1), piggybacking (4.1), suspicion (4.2) and round-robin targets (4.3).

use std::collections::BTreeMap;

use sim_engine::{Event, NodeId, Row, VecMap};

use super::{Cx, Member, Out, peers};
use crate::gossip::config::Admin;
use crate::gossip::facts::Fact;
use crate::gossip::message::{Alarm, Health, Message, Piggyback, Probe, Status};
use crate::gossip::mutants::{KEEP_TIMER, NO_INCARNATION, NO_REFUTATION};
use crate::kit::sample;

/// The largest number of changes in a message, as in section 5.
const PIGGYBACK_MAX: usize = 6;

/// The failure detector of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Swim {
    incarnation: u64,
    /// The other members, unless they are alive in incarnation 0.
    members: VecMap<NodeId, Status>,
    /// How often the status of each recently changed member was sent.
    recent: BTreeMap<NodeId, u32>,
    /// The next targets, from the last to the first.
    targets: Vec<NodeId>,
    /// The probe of this round, until it is acknowledged.
    open: Option<Probe>,
    round: u64,
}

impl Swim {
    pub(crate) fn status(&self, member: NodeId) -> Status {
        self.members.get(&member).copied().unwrap_or_default()
    }

    pub(super) fn admit(&mut self, member: NodeId) {
        if let Some(status) =
            self.members.get_mut(&member).filter(|status| status.health == Health::Dead)
        {
            status.health = Health::Alive;
        }
    }

    fn members_with(&self, health: Health) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(move |(_, it)| it.health == health).map(|(id, _)| *id)
    }

    pub(super) fn suspects(&self) -> bool {
        self.members_with(Health::Suspect).next().is_some()
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        let row = |name, health| {
            let mut members = self.members_with(health);
            match (members.next(), members.count()) {
                (None, _) => Row::plain(name, "–"),
                (Some(first), 0) => Row::of_node(name, first, ""),
                (Some(first), more) => Row::of_node(name, first, format!(" +{more}")),
            }
        };
        let own = Row::plain("incarnation", self.incarnation.to_string());
        vec![own, row("suspects", Health::Suspect), row("dead", Health::Dead)]
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: &Event<Member>, out: &mut Out) {
        match event {
            Event::Timer(Alarm::Round) => self.begin_round(cx, out),
            Event::Timer(Alarm::Ping) => self.probe_indirectly(cx, out),
            Event::Timer(Alarm::Suspicion(number)) => {
                self.mark(cx, NodeId::new(*number), Health::Dead, out);
            }
            Event::Admin(Admin::Probe { member }) => {
                match cx.node_list().find(member).filter(|id| *id != cx.id()) {
                    Some(target) => self.targets.push(target),
                    None => out.emit(Fact::UnknownMember { member: member.clone() }),
                }
            }
            Event::Message { from, message } => self.receive(cx, *from, message, out),
            _ => {}
        }
    }

    fn begin_round(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if let Some(Probe { target: member, .. }) = self.open.take() {
            let was_alive = self.status(member).health == Health::Alive;
            out.emit(Fact::ProbeFailed { member, was_alive });
            self.mark(cx, member, Health::Suspect, out);
        }
        self.round += 1;
        if self.targets.is_empty() {
            self.targets = sample(cx, peers(cx), usize::MAX);
        }
        // A dead member gets a ping, so that it can rejoin, but does not use up the round.
        while let Some(target) = self.targets.pop() {
            let probe = Probe { origin: cx.id(), target, round: self.round, is_indirect: false };
            out.send_now(target, Message::Ping { probe, news: self.piggyback(cx, target) });
            if self.status(target).health != Health::Dead {
                self.open = Some(probe);
                return out.set_timer(Alarm::Ping, cx.config().ping_timeout);
            }
        }
    }

    fn probe_indirectly(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(open) = self.open else { return };
        let probe = Probe { is_indirect: true, ..open };
        let mut others = peers(cx);
        others.retain(|id| *id != probe.target && self.status(*id).health != Health::Dead);
        let helpers = sample(cx, others, cx.config().indirect_probes.into());
        for helper in &helpers {
            out.send_now(*helper, Message::PingReq { probe, news: self.piggyback(cx, *helper) });
        }
        if !helpers.is_empty() {
            out.emit(Fact::ProbedIndirectly { member: probe.target, helpers });
        }
    }

    fn receive(&mut self, cx: &Cx<'_>, from: NodeId, message: &Message, out: &mut Out) {
        let (Message::Ping { probe, ref news }
        | Message::PingReq { probe, ref news }
        | Message::Ack { probe, ref news }) = *message
        else {
            return;
        };
        for (member, status) in news {
            if *member == cx.id() {
                self.refute(cx, *status, out);
            } else {
                self.merge(cx, *member, *status, out);
            }
        }
        let Probe { origin, target, .. } = probe;
        if target == cx.id() {
            out.send_now(from, Message::Ack { probe, news: self.piggyback(cx, from) });
        } else if from == origin {
            out.send_now(target, Message::Ping { probe, news: self.piggyback(cx, target) });
        } else if origin != cx.id() {
            out.send_now(origin, Message::Ack { probe, news: self.piggyback(cx, origin) });
        } else if self.open == Some(Probe { is_indirect: false, ..probe }) {
            self.open = None;
            out.cancel_timer(Alarm::Ping);
            if probe.is_indirect {
                out.emit(Fact::AckRelayed { member: target, helper: from });
            }
        }
    }

    /// Returns the changes that were sent least often, and the status of sender and receiver.
    fn piggyback(&mut self, cx: &Cx<'_>, to: NodeId) -> Piggyback {
        let limit = u32::from(cx.config().retransmit_factor) * (cx.node_list().len().ilog2() + 1);
        let mut changes: Vec<_> = self.recent.iter_mut().collect();
        changes.sort_by_key(|(_, sent)| **sent);
        let own = Status { incarnation: self.incarnation, health: Health::Alive };
        let mut news = vec![(cx.id(), own)];
        for (member, sent) in changes.into_iter().take(PIGGYBACK_MAX) {
            *sent += 1;
            news.push((*member, self.members[member]));
        }
        news.push((to, self.status(to)));
        self.recent.retain(|_, sent| *sent < limit);
        news
    }

    fn refute(&mut self, cx: &Cx<'_>, status: Status, out: &mut Out) {
        let own = Status { incarnation: self.incarnation, health: Health::Alive };
        if status > own && !cx.mutant(NO_REFUTATION) {
            self.incarnation = status.incarnation + 1;
            out.emit(Fact::Refuted { incarnation: self.incarnation });
        }
    }

    fn mark(&mut self, cx: &Cx<'_>, member: NodeId, health: Health, out: &mut Out) {
        self.merge(cx, member, Status { health, ..self.status(member) }, out);
    }

    fn merge(&mut self, cx: &Cx<'_>, member: NodeId, status: Status, out: &mut Out) {
        let known = self.status(member);
        let Status { incarnation, health } = status;
        let is_tie =
            health == Health::Alive && known == Status { health: Health::Suspect, ..status };
        if status <= known && !(is_tie && cx.mutant(NO_INCARNATION)) {
            return;
        }
        self.members.insert(member, status);
        self.recent.insert(member, 0);
        let timer = Alarm::Suspicion(member.number());
        let config = cx.config();
        if health == Health::Suspect {
            out.set_timer(timer, config.round.times(config.suspicion_rounds.into()));
        } else if !cx.mutant(KEEP_TIMER) {
            out.cancel_timer(timer);
        }
        out.emit(match health {
            Health::Alive => Fact::MemberAlive { member, incarnation },
            Health::Suspect => Fact::MemberSuspected { member, incarnation },
            Health::Dead => Fact::MemberDead { member, incarnation },
        });
    }
}
