//! Each server that serves does its work. A client leaves a server that does not, so its
//! operations can succeed nevertheless.
//!
//! `servers-answer` judges only the second half of a recovery, from the last time that a server
//! began or ceased to serve. It is exempt for all servers once a TRUNC to an earlier zxid has
//! reached any of them after a SNAP.

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, InvariantInfo, Look, NodeId, Phase, Recovery,
    Violation,
};

use crate::kit::{RecoveryWatch, liveness, round_trip};
use crate::zab::ZabNode;
use crate::zab::facts::Fact;
use crate::zab::known_limits;
use crate::zab::known_limits::dirty::DirtyServers;
use crate::zab::message::Message;

/// A read can wait for a `sync`, and that for a proposal.
const ROUND_TRIPS_MAX: u64 = 4;

#[derive(Debug, Default)]
pub(super) struct ServersAnswer {
    watch: RecoveryWatch,
    /// From this time on, no message or write from the time of the faults is on its way.
    settled: Instant,
    patience: Duration,
    calm: Calm,
    dirty_servers: DirtyServers,
    /// A server has been dirty, so that its log no longer fits the commits.
    has_dirty_snapshot: bool,
    exercised: u64,
}

/// What has happened since `settled`, and since a server last began or ceased to serve.
#[derive(Debug, Default)]
struct Calm {
    /// The first request on each connection since its last reply.
    waiting: Vec<Request>,
    /// Those whose connection has ended without a reply, although there was time for one.
    ignored: Vec<Request>,
    first_commit: Option<Commit>,
}

#[derive(Clone, Copy, Debug)]
struct Request {
    server: NodeId,
    client: NodeId,
    at: Instant,
    event: EventId,
}

#[derive(Clone, Copy, Debug)]
struct Commit {
    index: u64,
    at: Instant,
    event: EventId,
}

impl ServersAnswer {
    pub(super) const INFO: InvariantInfo = liveness(
        "servers-answer",
        "each server answers after recovery",
        "after faults end, every server that serves answers its clients and applies new commits",
    );

    fn is_settled(&self, at: Instant) -> bool {
        self.watch.is_on() && at >= self.settled
    }

    fn note_replies(&mut self, look: &Look<'_, ZabNode>) {
        let Some(server) = look.memory(look.node).and_then(ZabNode::server) else { return };
        let Calm { waiting, ignored, .. } = &mut self.calm;
        for (_, to, message) in look.sent() {
            if let Message::Connected { .. } | Message::ClientReply { .. } = message {
                waiting.retain(|request| request.server != look.node || request.client != to);
            }
        }
        waiting.retain(|request| {
            let is_open =
                request.server != look.node || server.session_of(request.client).is_some();
            if !is_open && look.at.since(request.at) > self.patience {
                ignored.push(*request);
            }
            is_open
        });
    }

    fn check(&self, id: NodeId, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        let name = recovery.node_list().name(id);
        if let Some(request) = self.calm.ignored.iter().find(|request| request.server == id) {
            let client = recovery.node_list().name(request.client);
            let why = format!("{name} serves clients, but did not answer a request of {client}");
            return Err(Violation::new(why, [request.event, recovery.event]));
        }
        if let Some(Commit { index, at, event }) = self.calm.first_commit
            && let Some(server) = recovery.memory(id).and_then(ZabNode::server)
            && server.is_serving()
            && server.applied < index
            && recovery.at.since(at) > self.patience
        {
            let why = format!("{name} serves clients, but has not applied the commit at {at}");
            return Err(Violation::new(why, [event, recovery.event]));
        }
        Ok(())
    }
}

impl Invariant<ZabNode> for ServersAnswer {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        let Delivery { from, to, at, event, .. } = *delivery;
        match delivery.message {
            Message::Connect { .. } | Message::ClientRequest { .. } if self.is_settled(at) => {
                let waiting = &mut self.calm.waiting;
                if !waiting.iter().any(|request| request.server == to && request.client == from) {
                    waiting.push(Request { server: to, client: from, at, event });
                }
            }
            _ => self.dirty_servers.note_delivery(delivery),
        }
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        self.dirty_servers.note_step(look);
        self.has_dirty_snapshot |= !self.dirty_servers.is_empty();

        if !self.is_settled(look.at) {
            return Ok(());
        }
        for (event, fact) in look.facts() {
            match *fact {
                Fact::Looking { .. } | Fact::Serving { .. } => self.calm = Calm::default(),
                Fact::Committed { index, .. } => {
                    self.calm.first_commit.get_or_insert(Commit { index, at: look.at, event });
                }
                _ => {}
            }
        }
        if !self.calm.waiting.is_empty() {
            self.note_replies(look);
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        if recovery.phase != Phase::Ends {
            // A recovery that goes on beyond its limit has just reached its second half.
            let goes_on = recovery.phase == Phase::Changed && !self.watch.is_on();
            let half = Duration::nanos(recovery.window.length().as_nanos() / 2);
            self.settled = if goes_on { recovery.at } else { recovery.at + half };
            self.patience = round_trip(recovery).times(ROUND_TRIPS_MAX);
            self.calm = Calm::default();
        }
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        let result = recovery.window.core.iter().try_for_each(|id| self.check(*id, recovery));
        self.exercised += u64::from(result.is_err() || self.calm.first_commit.is_some());
        result.map_err(|violation| {
            violation.exempt_if(self.has_dirty_snapshot, known_limits::DIRTY_SNAPSHOT.reason)
        })
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
