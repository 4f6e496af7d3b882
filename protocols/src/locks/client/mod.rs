//! A client: for each job it acquires the lock, writes, works, writes again and releases the lock.

mod connections;
mod expiring;
mod queue;

use sim_engine::{Duration, Event, Instant, Meaning, NodeId, RoleClass, Row, Standing};

use self::expiring::ExpiringLock;
use self::queue::QueuedLock;
use super::config::Design;
use super::durable::Disk;
use super::facts::Fact;
use super::message::Message;
use super::mutants::ENDLESS_JOB;
use super::roles::{Alarm, Jobs, Timer, hue, of_kind};
use super::{Cx, LockNode, Out};
use crate::term::Term;

/// A client of the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Client {
    id: NodeId,
    jobs: Jobs,
    lock: Lock,
    state: State,
    /// The number of the current job, unique in a run.
    job: u64,
    hue: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Lock {
    Expiring(ExpiringLock),
    Queued(QueuedLock),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum State {
    Idle,
    Waiting,
    Holder { token: Option<u64> },
    Releasing,
}

/// What a lock reports to its client.
#[derive(Clone, Copy, Debug)]
enum Progress {
    Acquired { token: u64 },
    Lost { reason: &'static str },
    Released,
}

impl Client {
    pub(super) fn boot(cx: &Cx<'_>, jobs: Jobs, disk: &Disk) -> Self {
        let lock = match cx.config().design {
            Design::Zookeeper => Lock::Queued(QueuedLock::boot(cx, disk)),
            _ => Lock::Expiring(ExpiringLock::boot(cx)),
        };
        let id = cx.id();
        Self { id, jobs, lock, state: State::Idle, job: 0, hue: hue(cx.node_list(), id) }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event<LockNode>, out: &mut Out) {
        if matches!(event, Event::Started) {
            self.schedule_job(cx, out);
        }
        match event {
            Event::Timer(Timer::Client(Alarm::Job)) if self.state == State::Idle => {
                (self.state, self.job) = (State::Waiting, cx.nonce());
                out.emit(Fact::LockRequested);
                match &mut self.lock {
                    Lock::Expiring(lock) => lock.acquire(cx, self.job, out),
                    Lock::Queued(lock) => lock.acquire(cx, out),
                }
            }
            // The validity is not checked again: a pause can also begin between check and write.
            Event::Timer(Timer::Client(Alarm::Work)) => {
                if self.write(cx, true, out) {
                    out.set_timer(Timer::Client(Alarm::Work), cx.config().timeout);
                } else {
                    self.release(cx, Fact::LockReleased, out);
                }
            }
            Event::Message {
                message: Message::WriteReply { job, is_last, is_accepted }, ..
            } => {
                if job == self.job && !is_accepted {
                    self.release(cx, Fact::LockLost { reason: "its token is refused" }, out);
                } else if job == self.job && is_last && !cx.mutant(ENDLESS_JOB) {
                    self.release(cx, Fact::LockReleased, out);
                }
            }
            event => self.step_lock(cx, event, out),
        }
    }

    fn step_lock(&mut self, cx: &mut Cx<'_>, event: Event<LockNode>, out: &mut Out) {
        let progress = match &mut self.lock {
            Lock::Expiring(lock) => lock.step(cx, &event, out),
            Lock::Queued(lock) => lock.step(cx, event, out),
        };
        match progress {
            Some(Progress::Acquired { token }) => {
                let token = cx.config().fencing.then_some(token);
                self.state = State::Holder { token };
                out.emit(Fact::LockAcquired { token });
                self.write(cx, false, out);
                out.set_timer(Timer::Client(Alarm::Work), self.jobs.work);
            }
            Some(Progress::Lost { reason }) if cx.config().stops_when_lost => {
                self.release(cx, Fact::LockLost { reason }, out);
            }
            Some(Progress::Released) => {
                self.state = State::Idle;
                self.schedule_job(cx, out);
            }
            Some(Progress::Lost { .. }) | None => {}
        }
    }

    fn schedule_job(&self, cx: &Cx<'_>, out: &mut Out) {
        let first = Instant::ZERO + self.jobs.at;
        let now = cx.monotonic();
        let wait = match self.jobs.every.map(Duration::as_nanos) {
            _ if self.job == 0 && now <= first => first.since(now),
            Some(every) => Duration::nanos(every - now.since(first).as_nanos() % every),
            None => return,
        };
        out.set_timer(Timer::Client(Alarm::Job), wait);
    }

    /// Sends a write of the holder. Returns `false` if there is no store.
    fn write(&self, cx: &Cx<'_>, is_last: bool, out: &mut Out) -> bool {
        let store = of_kind(cx.node_list(), "store").next();
        let (State::Holder { token }, Some(store)) = (self.state, store) else { return false };
        out.send(store, Message::Write { job: self.job, token, is_last });
        true
    }

    /// Ends the job of a holder with this fact.
    fn release(&mut self, cx: &mut Cx<'_>, fact: Fact, out: &mut Out) {
        if !self.holds() {
            return;
        }
        self.state = State::Releasing;
        out.cancel_timer(Timer::Client(Alarm::Work));
        out.emit(fact);
        match &mut self.lock {
            Lock::Expiring(lock) => lock.release(cx, out),
            Lock::Queued(lock) => lock.release(cx, out),
        }
    }

    /// Returns `true` while the client believes that it may act.
    pub(super) const fn holds(&self) -> bool {
        matches!(self.state, State::Holder { .. })
    }

    pub(super) fn standing(&self) -> Standing {
        let (role, class) = match self.state {
            State::Idle | State::Releasing => ("idle", RoleClass::Client),
            State::Waiting => ("waiting", RoleClass::Candidate),
            State::Holder { .. } => ("holder", RoleClass::Leader),
        };
        Standing { role, class, leads: self.holds(), epoch: self.hue }
    }

    pub(super) fn meanings(&self) -> Vec<Meaning> {
        match self.state {
            State::Idle | State::Releasing => Vec::new(),
            State::Waiting => vec![Meaning::WaitsForLock],
            State::Holder { .. } => {
                let term = self.validity().map(|term| term.meaning("validity", Some(self.id)));
                vec![Meaning::HoldsLock, term.unwrap_or(Term::endless("holder", self.id))]
            }
        }
    }

    /// The time in which a holder can rely on a lock that expires.
    fn validity(&self) -> Option<Term> {
        match &self.lock {
            Lock::Expiring(lock) if self.holds() => lock.valid,
            Lock::Expiring(_) | Lock::Queued(_) => None,
        }
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        let mut rows = vec![Row::plain("state", self.standing().role)];
        if let State::Holder { token: Some(token) } = self.state {
            rows.push(Row::plain("token", token.to_string()));
        }
        rows.extend(self.validity().map(|term| term.row("expires")));
        rows
    }
}
