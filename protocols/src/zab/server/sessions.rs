//! The sessions at the leader, which alone decides when one expires.

use sim_engine::{Duration, Instant, NodeId, VecMap};

use super::{Cx, Out, Role, Server};
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::mutants::EXPIRES_EARLY;
use crate::zab::obstacles;
use crate::zab::roles::Alarm;
use crate::zab::state::{Change, Session, Tree};
use crate::zab::waits;

/// The open sessions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sessions {
    open: VecMap<Session, Entry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Entry {
    timeout: Duration,
    expires: Instant,
    /// The server that the client is connected to; `None` if a new leader does not know it yet.
    owner: Option<NodeId>,
}

impl Sessions {
    /// A new leader grants every session its whole timeout.
    pub(super) fn restart(&mut self, cx: &Cx<'_>, tree: &Tree) {
        self.open.clear();
        for (session, timeout) in tree.sessions() {
            self.add(cx, *session, *timeout, None);
        }
    }

    pub(super) fn add(
        &mut self,
        cx: &Cx<'_>,
        session: Session,
        timeout: Duration,
        owner: Option<NodeId>,
    ) {
        self.open.insert(session, Entry { timeout, expires: expiry(cx, timeout), owner });
    }

    /// The client has connected to this server. Returns `false` if its session is closed.
    pub(super) fn move_to(&mut self, cx: &Cx<'_>, session: Session, owner: NodeId) -> bool {
        if let Some(entry) = self.open.get_mut(&session) {
            entry.owner = Some(owner);
        }
        self.touch(cx, session)
    }

    /// Returns `true` if the client has moved from this server to another one.
    pub(super) fn has_left(&self, session: Session, server: NodeId) -> bool {
        let owner = self.open.get(&session).and_then(|entry| entry.owner);
        owner.is_some_and(|owner| owner != server)
    }

    fn has_client(&self, client: NodeId) -> bool {
        self.open.keys().any(|session| session.client == client)
    }

    pub(super) fn is_open(&self, session: Session) -> bool {
        self.open.contains_key(&session)
    }

    /// The client has been heard from. Returns `false` if its session is closed.
    pub(super) fn touch(&mut self, cx: &Cx<'_>, session: Session) -> bool {
        let Some(entry) = self.open.get_mut(&session) else { return false };
        entry.expires = expiry(cx, entry.timeout);
        true
    }

    pub(super) fn remove(&mut self, session: Session) {
        self.open.remove(&session);
    }

    /// Removes and returns the sessions that have expired.
    pub(super) fn take_expired(&mut self, now: Instant) -> Vec<Session> {
        let over = self.open.iter().filter(|(_, entry)| entry.expires <= now);
        let expired: Vec<Session> = over.map(|(session, _)| *session).collect();
        for session in &expired {
            self.open.remove(session);
        }
        expired
    }
}

/// Sessions expire at the end of a tick.
fn expiry(cx: &Cx<'_>, timeout: Duration) -> Instant {
    let tick = cx.config().tick_time.as_nanos();
    let end = (cx.monotonic() + timeout).nanos();
    Instant::from_nanos((end / tick + 1) * tick)
}

/// The latest expiry that is due.
fn due(cx: &Cx<'_>) -> Instant {
    if cx.mutant(EXPIRES_EARLY) {
        return cx.monotonic() + cx.config().tick_time;
    }
    cx.monotonic()
}

/// Sets the timer for the end of the current tick.
pub(super) fn set_expiry_timer(cx: &Cx<'_>, out: &mut Out) {
    let rest = expiry(cx, Duration::ZERO).since(cx.monotonic());
    // With a drifting clock the timer can be early by a rounding error.
    out.set_timer(Alarm::Expiry, rest.max(Duration::micros(1)));
}

/// Reports the bound that has changed the session timeout of a client, if one has.
fn report_bound(cx: &Cx<'_>, client: NodeId, has_expired: bool, out: &mut Out) {
    let config = cx.config();
    let asked = cx.node_list().node_spec(client).role.wanted_timeout(config);
    if let Some(bound) = config.session_bound(asked) {
        let granted = config.granted(asked);
        if has_expired && granted < asked {
            out.explain(|| obstacles::capped_session(config));
        }
        out.emit_now(Fact::SessionTimeoutBounded { client, asked, granted, bound, has_expired });
    }
}

impl Server {
    /// Proposes the end of each session whose client has been silent for its timeout. Runs once a
    /// tick (`SessionTrackerImpl.run`).
    ///
    /// Only the leader does this: a client that is silent at one follower may have moved to
    /// another, and all followers report their clients to the leader.
    pub(super) fn expire_sessions(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Role::Leader(leader) = &mut self.role else { return };
        set_expiry_timer(cx, out);

        for session in leader.sessions.take_expired(due(cx)) {
            self.report_expiry(cx, session, out);
            // The expiry is a transaction, so all servers delete ephemeral nodes at the same zxid.
            // No call of the client has caused it, so its sequence number is 0.
            self.propose(cx, (session, 0), Change::CloseSession, out);
        }
    }

    /// Reports that a session has expired, and after which timeout.
    fn report_expiry(&self, cx: &Cx<'_>, session: Session, out: &mut Out) {
        let Session { client, number } = session;
        out.explain_wait(|| {
            let asked = cx.node_list().node_spec(client).role.wanted_timeout(cx.config());
            Some(waits::for_session(cx.config().granted(asked)))
        });
        report_bound(cx, client, true, out);

        let is_earlier = self.leader().is_some_and(|own| own.sessions.has_client(client));
        out.emit_now(Fact::SessionExpired { client, session: number, is_earlier });
    }

    pub(super) fn create_session(
        &mut self,
        cx: &mut Cx<'_>,
        (session, timeout): (Session, Duration),
        owner: NodeId,
        out: &mut Out,
    ) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.sessions.add(cx, session, timeout, Some(owner));
        report_bound(cx, session.client, false, out);
        self.propose(cx, (session, 0), Change::CreateSession { timeout }, out);
    }

    /// A `sync` of a learner waits for the proposals before it. Without any it is answered at once,
    /// which needs no quorum.
    pub(super) fn on_sync_request(&mut self, from: NodeId, client: NodeId, out: &mut Out) {
        let last = self.durable.log.last_index();
        let committed = self.committed;
        let Role::Leader(leader) = &mut self.role else { return };
        if last > committed {
            leader.syncs.push_back((last, from, client));
        } else {
            leader.send(from, Message::SyncReply { client }, out);
        }
    }

    /// Answers the calls of `sync` whose proposals are committed.
    pub(super) fn answer_syncs(&mut self, out: &mut Out) {
        let committed = self.committed;
        let Role::Leader(leader) = &mut self.role else { return };
        while let Some((index, learner, client)) = leader.syncs.front().copied()
            && index <= committed
        {
            leader.syncs.pop_front();
            leader.send(learner, Message::SyncReply { client }, out);
        }
    }
}
