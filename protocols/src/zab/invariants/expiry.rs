//! The end of a session: only at the request of its client, or after its timeout of silence.

use sim_engine::{Delivery, EventId, Instant, Invariant, Look, NodeId, Reads, VecMap, Violation};

use super::sessions::EphemeralLifetime;
use crate::kit::FactInvariant;
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::state::{Call, Session};
use crate::zab::topics::{REPLIES, ROLES, SESSIONS};

/// [`EphemeralLifetime`], and the reason for each end of a session in the delivered messages.
#[derive(Debug, Default)]
pub(super) struct SessionLifetime {
    ephemerals: EphemeralLifetime,
    /// What each server has received since it last began to lead.
    leaders: VecMap<NodeId, Signs>,
    /// The sessions whose clients have called `close`.
    closed: Vec<Session>,
    /// The sessions that each learner has heard from since its last reply to a ping.
    heard: VecMap<NodeId, Vec<Session>>,
    /// Those that it has left out of that reply. The leader should have had them.
    omitted: VecMap<NodeId, Vec<Session>>,
    exercised: u64,
}

/// The signs of life that have reached a leader. Times are those of its monotonic clock.
#[derive(Debug)]
struct Signs {
    /// The begin of its epoch, at which every session gets its whole timeout.
    began: Sign,
    latest: VecMap<Session, Sign>,
    /// The server to which each client has last connected.
    owners: VecMap<NodeId, NodeId>,
}

#[derive(Clone, Copy, Debug)]
struct Sign {
    at: Instant,
    event: EventId,
}

/// The session on the connection that carries a message of a client.
pub(super) fn session_of(delivery: &Delivery<'_, ZabNode>) -> Option<Session> {
    delivery.memory(delivery.to)?.server()?.session_of(delivery.from)
}

impl Signs {
    fn touch(&mut self, session: Session, delivery: &Delivery<'_, ZabNode>) {
        let at = delivery.machine(delivery.to).monotonic;
        self.latest.insert(session, Sign { at, event: delivery.event });
    }

    fn record(&mut self, delivery: &Delivery<'_, ZabNode>) {
        match delivery.message {
            Message::PingReply { sessions } => {
                for session in sessions {
                    self.touch(*session, delivery);
                }
            }
            Message::ClientPing | Message::ClientRequest { .. } | Message::ClientSync => {
                if let Some(session) = session_of(delivery) {
                    self.touch(session, delivery);
                }
            }
            // A server that the client has left does not speak for it.
            Message::Forward { session, .. }
                if self.owners.get(&session.client).is_none_or(|owner| *owner == delivery.from) =>
            {
                self.touch(*session, delivery);
            }
            Message::CreateSession { session, .. } | Message::Revalidate { session } => {
                self.touch(*session, delivery);
                self.owners.insert(session.client, delivery.from);
            }
            Message::Connect { .. } => {
                self.owners.insert(delivery.from, delivery.to);
            }
            _ => {}
        }
    }
}

impl SessionLifetime {
    fn check_expiry(
        &mut self,
        session: Session,
        event: EventId,
        look: &Look<'_, ZabNode>,
    ) -> Result<(), Violation> {
        let Some(signs) = self.leaders.get_mut(&look.node) else { return Ok(()) };
        let sign = signs.latest.remove(&session).unwrap_or(signs.began);
        let config = look.config();
        let role = &look.node_list().node_spec(session.client).role;
        let timeout = config.granted(role.wanted_timeout(config));
        let silence = look.machine(look.node).monotonic.since(sign.at);
        self.exercised += 1;
        if silence >= timeout {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let client = look.node_list().name(session.client);
        let why = format!(
            "{name} expired the session of {client} after {silence} of silence, but its timeout \
             is {timeout}"
        );
        Err(Violation::new(why, [sign.event, event]))
    }

    fn check(
        &mut self,
        fact: &Fact,
        event: EventId,
        look: &Look<'_, ZabNode>,
    ) -> Result<(), Violation> {
        let result = self.ephemerals.check(fact, event, look);
        self.exercised += u64::from(result != Ok(false));
        result?;
        match *fact {
            Fact::NewEpoch { .. } => {
                let began = Sign { at: look.machine(look.node).monotonic, event };
                let signs = Signs { began, latest: VecMap::new(), owners: VecMap::new() };
                self.leaders.insert(look.node, signs);
            }
            Fact::Looking { .. } => {
                self.leaders.remove(&look.node);
                self.heard.remove(&look.node);
                self.omitted.remove(&look.node);
            }
            Fact::SessionExpired { client, session: number, .. } => {
                return self.check_expiry(Session { client, number }, event, look);
            }
            Fact::SessionClosed { client, session: number }
                if !self.closed.contains(&Session { client, number }) =>
            {
                let name = look.node_list().name(look.node);
                let client = look.node_list().name(client);
                let why = format!("{name} closed the session of {client} without its request");
                return Err(Violation::new(why, [event]));
            }
            _ => {}
        }
        Ok(())
    }
}

impl Invariant<ZabNode> for SessionLifetime {
    fn name(&self) -> &'static str {
        EphemeralLifetime::INFO.name
    }

    fn reads(&self, _: &ZabConfig) -> Reads {
        Reads::facts(SESSIONS.and(ROLES).and(REPLIES)).and(Reads::messages(SESSIONS))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        if let Message::ClientRequest { call: Call::Close, .. } = delivery.message {
            self.closed.extend(session_of(delivery));
        }
        if let Some(signs) = self.leaders.get_mut(&delivery.to) {
            signs.record(delivery);
            if let Message::PingReply { .. } = delivery.message {
                let omitted = self.omitted.remove(&delivery.from).unwrap_or_default();
                for session in omitted {
                    signs.touch(session, delivery);
                }
            }
        } else if let Message::ClientPing | Message::ClientRequest { .. } = delivery.message {
            self.heard.entry(delivery.to).or_default().extend(session_of(delivery));
        }
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        for (_, _, message) in look.sent() {
            if let Message::PingReply { sessions } = message
                && let Some(heard) = self.heard.get_mut(&look.node)
            {
                let omitted = heard.drain(..).filter(|session| !sessions.contains(session));
                self.omitted.entry(look.node).or_default().extend(omitted);
            }
        }
        look.facts().try_for_each(|(event, fact)| self.check(fact, event, look))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
