//! A lock that is a key or a row on a majority of the masters. Only Redlock has more than one.

use sim_engine::{Duration, Event, Instant, NodeId, VecMap};

use super::Progress;
use super::connections::Connections;
use crate::kit::quorum::{Tally, tally};
use crate::locks::config::{Design, OwnerId, Release};
use crate::locks::facts::Fact;
use crate::locks::mutants::{
    BLIND_DEL, NO_ELAPSED, NO_EXPIRE, NO_UNLOCK, RENEW_UNCHECKED, ROW_NOT_DELETED, TWO_STEP,
};
use crate::locks::roles::{Alarm, Timer};
use crate::locks::state::{Granted, Owner, Request};
use crate::locks::{Cx, LockNode, Out};
use crate::term::Term;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ExpiringLock {
    connections: Connections,
    owner: Owner,
    phase: Phase,
    /// The request that waits for a majority, and the replies so far.
    request: Option<Request>,
    replies: VecMap<NodeId, Granted>,
    /// The time at which the attempt or the renewal began.
    began: Instant,
    /// The validity after the last attempt or renewal that succeeded.
    pub(super) valid: Option<Term>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Acquire,
    Hold,
    Release,
}

impl ExpiringLock {
    pub(super) fn boot(cx: &Cx<'_>) -> Self {
        Self {
            connections: Connections::boot(cx),
            owner: Owner::THREAD,
            phase: Phase::Release,
            request: None,
            replies: VecMap::new(),
            began: Instant::ZERO,
            valid: None,
        }
    }

    pub(super) fn acquire(&mut self, cx: &Cx<'_>, job: u64, out: &mut Out) {
        if cx.config().owner_id == OwnerId::Unique {
            self.owner = Owner(job);
        }
        self.phase = Phase::Acquire;
        self.attempt(cx, out);
    }

    pub(super) fn release(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.phase = Phase::Release;
        out.cancel_timer(Timer::Client(Alarm::Watchdog));
        out.cancel_timer(Timer::Client(Alarm::Validity));
        let request = match cx.config().release {
            _ if cx.mutant(BLIND_DEL) => Request::Delete,
            _ if cx.mutant(ROW_NOT_DELETED) && cx.config().design == Design::Database => {
                Request::Token
            }
            Release::CompareAndDelete => Request::DeleteOwn,
            Release::GetThenDelete => Request::Get,
            Release::Delete => Request::Delete,
        };
        self.send(cx, request, out);
    }

    pub(super) fn step(
        &mut self,
        cx: &mut Cx<'_>,
        event: &Event<LockNode>,
        out: &mut Out,
    ) -> Option<Progress> {
        let Event::Timer(Timer::Client(alarm)) = event else {
            let (from, result) = self.connections.step(cx, event, self.owner, out)?;
            self.replies.insert(from, result);
            let vote = |id| self.replies.get(&id).map(Option::is_some);
            let result = tally(&self.connections.masters, vote);
            if result == Tally::Pending {
                return None;
            }
            return self.conclude(cx, result, out);
        };
        match (alarm, self.phase) {
            (Alarm::Retry, Phase::Acquire) => self.retry(cx, out),
            (Alarm::Watchdog, Phase::Hold) => self.renew(cx, out),
            (Alarm::Validity, _) => {
                return Some(Progress::Lost { reason: "the validity has ended" });
            }
            (Alarm::Reply, _) => {
                self.connections.find_master(cx, out);
                return self.conclude(cx, Tally::Pending, out);
            }
            _ => {}
        }
        None
    }

    fn send(&mut self, cx: &Cx<'_>, request: Request, out: &mut Out) {
        self.request = Some(request);
        self.replies.clear();
        self.connections.broadcast(cx, request, self.owner, out);
        out.set_timer(Timer::Client(Alarm::Reply), cx.config().timeout);
    }

    fn attempt(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let config = cx.config();
        let is_atomic = config.design != Design::SetnxExpire && !cx.mutant(TWO_STEP);
        self.began = cx.monotonic();
        self.send(cx, Request::Create((is_atomic && config.expires()).then_some(config.ttl)), out);
    }

    /// The `DEL` of a failed attempt can arrive late, so the next one has another value. A client
    /// of the database deletes nothing, and recognizes its row by the same value.
    fn retry(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if cx.config().owner_id == OwnerId::Unique && cx.config().design != Design::Database {
            self.owner = Owner(cx.nonce());
        }
        self.attempt(cx, out);
    }

    fn renew(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Some(renewals) = cx.config().renewals() else { return };
        let expire = if cx.mutant(RENEW_UNCHECKED) { Request::Expire } else { Request::ExpireOwn };
        self.began = cx.monotonic();
        self.send(cx, expire(renewals.ttl), out);
        out.set_timer(Timer::Client(Alarm::Watchdog), renewals.every);
    }

    /// Continues after a request. A result that is still pending has timed out.
    fn conclude(&mut self, cx: &Cx<'_>, result: Tally, out: &mut Out) -> Option<Progress> {
        let request = self.request.take()?;
        out.cancel_timer(Timer::Client(Alarm::Reply));
        match (self.phase, result, request) {
            (Phase::Acquire, Tally::Won, _) => return self.on_granted(cx, request, out),
            (Phase::Acquire, ..) => self.fail_attempt(cx, out),
            (Phase::Hold, Tally::Won, Request::Expire(ttl) | Request::ExpireOwn(ttl)) => {
                self.valid = Some(self.term(cx, ttl));
                out.set_timer(Timer::Client(Alarm::Validity), self.validity(cx, ttl));
            }
            (Phase::Hold, Tally::Lost, _) => {
                return Some(Progress::Lost { reason: "its renewal is refused" });
            }
            (Phase::Hold, ..) => {}
            (Phase::Release, Tally::Won, Request::Get) => self.send(cx, Request::Delete, out),
            (Phase::Release, Tally::Pending, _) if !cx.config().expires() => self.release(cx, out),
            (Phase::Release, ..) => return Some(Progress::Released),
        }
        None
    }

    fn on_granted(&mut self, cx: &Cx<'_>, request: Request, out: &mut Out) -> Option<Progress> {
        let config = cx.config();
        let token = self.replies.values().flatten().copied().max().unwrap_or(0);
        let validity = config.expires().then(|| self.validity(cx, config.ttl));
        if request == Request::Create(None) && config.expires() && !cx.mutant(NO_EXPIRE) {
            self.send(cx, Request::Expire(config.ttl), out);
        } else if config.fencing && token == 0 {
            self.send(cx, Request::Token, out);
        } else if validity == Some(Duration::ZERO) {
            self.fail_attempt(cx, out);
        } else {
            self.phase = Phase::Hold;
            self.valid = config.expires().then(|| self.term(cx, config.ttl));
            if config.stops_when_lost
                && let Some(validity) = validity
            {
                out.set_timer(Timer::Client(Alarm::Validity), validity);
            }
            if let Some(renewals) = config.renewals() {
                out.set_timer(Timer::Client(Alarm::Watchdog), renewals.first);
            }
            return Some(Progress::Acquired { token });
        }
        None
    }

    /// The time to live from the request on, without Redlock's margin for drift: 1 % and 2 ms.
    fn term(&self, cx: &Cx<'_>, ttl: Duration) -> Term {
        let since = if cx.mutant(NO_ELAPSED) { cx.monotonic() } else { self.began };
        let drift = Duration::nanos(ttl.as_nanos() / 100) + Duration::millis(2);
        Term { since, length: (since + ttl).since(since + drift) }
    }

    /// What is left of that term.
    fn validity(&self, cx: &Cx<'_>, ttl: Duration) -> Duration {
        self.term(cx, ttl).until().since(cx.monotonic())
    }

    /// Deletes the keys of the attempt, also at masters that have not replied, and waits.
    fn fail_attempt(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let masters = &self.connections.masters;
        let granted = self.replies.values().map(|it| u64::from(it.is_some())).sum();
        let may_have_keys = granted > 0 || self.replies.len() < masters.len();
        out.emit(Fact::AttemptFailed { granted, servers: masters.iter().map(|_| 1).sum() });
        if may_have_keys && cx.config().design != Design::Database && !cx.mutant(NO_UNLOCK) {
            self.connections.broadcast(cx, Request::DeleteOwn, self.owner, out);
        }
        let half = Duration::nanos(cx.config().retry.as_nanos() / 2);
        out.set_timer_between(Timer::Client(Alarm::Retry), half, half.times(3));
    }
}
