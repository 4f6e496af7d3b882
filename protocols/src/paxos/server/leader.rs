//! Multi-Paxos: a proposer that has completed phase 1 for all slots is the leader.

use std::collections::BTreeMap;

use sim_engine::{NodeId, Role};

use super::{BATCH, Cx, Out, Phase, Server, broadcast};
use crate::kit::to_u64;
use crate::kit::{Answer, Request};
use crate::paxos::facts::Fact;
use crate::paxos::message::{Alarm, Message};
use crate::paxos::mutants::NO_GAP_FILL;
use crate::paxos::roles::PaxosRole;
use crate::paxos::state::{Ballot, Proposal, Slot, Value};

impl Server {
    /// Proposes the adopted values again, and no-ops in the gaps between them.
    pub(super) fn take_over_log(
        &mut self,
        cx: &Cx<'_>,
        adopted: &BTreeMap<Slot, Proposal>,
        out: &mut Out,
    ) {
        out.cancel_timer(Alarm::Ballot);
        self.requests.clear();
        self.send_heartbeats(cx, out);
        for slot in self.applied + 1..=last_slot(adopted).max(last_slot(&self.disk.chosen)) {
            let (value, fact) = match adopted.get(&slot) {
                _ if self.disk.chosen.contains_key(&slot) => continue,
                Some(&Proposal { value, .. }) => (value, Fact::Reproposed { slot, value }),
                None if cx.mutant(NO_GAP_FILL) => continue,
                // No earlier ballot has chosen a value here, and a gap blocks all later slots.
                None => (Value::NoOp, Fact::GapFilled { slot }),
            };
            out.emit_now(fact);
            self.propose(cx, Proposal { slot, ballot: self.disk.tried, value }, out);
        }
        self.fill_window(cx, out);
    }

    /// Proposes waiting values in the free slots of the window.
    pub(super) fn fill_window(&mut self, cx: &Cx<'_>, out: &mut Out) {
        while let Phase::Proposing { last, .. } = self.phase
            && let slot = last.max(last_slot(&self.disk.chosen)) + 1
            && slot <= self.applied + u64::from(cx.config().window)
            && let Some(value) = self.queue.pop_front()
        {
            self.propose(cx, Proposal { slot, ballot: self.disk.tried, value }, out);
        }
    }

    /// The number of waiting values that are no commands of clients.
    pub(in crate::paxos) fn own_values(&self) -> u64 {
        to_u64(self.queue.iter().filter(|value| !matches!(value, Value::Command(_))).count())
    }

    /// Reads take a slot, too: a preempted leader must not answer from its own state.
    pub(super) fn on_request(
        &mut self,
        cx: &Cx<'_>,
        client: NodeId,
        request: Request,
        out: &mut Out,
    ) {
        let response = |answer| Message::Response(request.respond(answer));
        if let Some(answer) = self.machine.answered(&request) {
            out.send_now(client, response(answer.clone()));
        } else if !matches!(self.phase, Phase::Proposing { .. }) {
            out.send_now(client, response(Answer::Redirect(self.leader)));
        } else if self.requests.get(&request.session).is_none_or(|it| it.seq < request.seq) {
            self.requests.insert(request.session, request.id(client));
            // The client has given up its earlier request.
            self.queue
                .retain(|it| !matches!(it, Value::Command(it) if it.session == request.session));
            self.queue.push_back(Value::Command(request));
            self.fill_window(cx, out);
        }
    }

    /// Also repeats the proposals that have been open since the previous heartbeat.
    pub(super) fn send_heartbeats(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Phase::Proposing { open, last, overdue } = &mut self.phase else { return };
        for (_, proposal) in open.range(..=*overdue).take(BATCH) {
            broadcast(cx, PaxosRole::accepts, &Message::Accept(*proposal), out);
        }
        *overdue = *last;
        let heartbeat = Message::Heartbeat { ballot: self.disk.tried, applied: self.applied };
        broadcast(cx, |role| !role.is_client(), &heartbeat, out);
        out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval);
    }

    pub(super) fn on_heartbeat(
        &mut self,
        cx: &Cx<'_>,
        from: NodeId,
        ballot: Ballot,
        applied: Slot,
        out: &mut Out,
    ) {
        if ballot < self.disk.promised {
            return self.reject(from, ballot, out);
        }
        self.follow(cx, from, ballot, out);
        if self.role.learns() && self.applied < applied {
            out.send_now(from, Message::Query { first: self.applied + 1 });
        }
    }

    /// Records a message of a proposer in phase 2.
    pub(super) fn follow(&mut self, cx: &Cx<'_>, proposer: NodeId, ballot: Ballot, out: &mut Out) {
        self.observe_ballot(cx, ballot, out);
        if ballot == self.highest && proposer != cx.id() {
            self.leader = Some(proposer);
            self.await_leader(cx, out);
        }
    }

    /// Restarts the time after which a proposer replaces the leader.
    pub(super) fn await_leader(&self, cx: &Cx<'_>, out: &mut Out) {
        if self.is_multi && self.role.proposes() {
            out.set_timer(Alarm::Ballot, cx.config().ballot_timeout());
        }
    }
}

fn last_slot(proposals: &BTreeMap<Slot, Proposal>) -> Slot {
    proposals.last_key_value().map_or(0, |(slot, _)| *slot)
}
