//! A server with a copy of the log: its epoch, its lease, and what it does as a backup.

use sim_engine::{Event, Instant, Meaning, NodeId, NodeView, RoleClass, Row, Standing};

use super::primary::Primary;
use super::{Cx, Out, Server};
use crate::kit::{Answer, EventOf, only_node};
use crate::primary_backup::config::Shipping;
use crate::primary_backup::facts::Fact;
use crate::primary_backup::message::{Alarm, Batch, Message, Status};
use crate::primary_backup::mutants::{
    ACCEPT_OLD_TERM, IGNORE_EXPIRY, IGNORE_SUCCESSOR, NO_TRUNCATION, TIMER_ONLY,
};
use crate::primary_backup::state::{Change, Disk, View, label, number};
use crate::term::Term;

const UNLIMITED: Instant = Instant::from_nanos(u64::MAX);

/// A primary or backup.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    id: NodeId,
    disk: Disk,
    manager: NodeId,
    /// The primary of the epoch, if known.
    source: Option<NodeId>,
    /// The commit index of the primary, as far as it is known.
    commit: u64,
    /// Outlasts the lease, which can be renewed until the next epoch.
    primary: Option<Box<Primary>>,
    /// The monotonic clock in the latest step.
    pub(in crate::primary_backup) clock: Instant,
    /// The time on that clock until which the server accepts requests.
    pub(in crate::primary_backup) serves_until: Option<Instant>,
    /// The last lease; `None` if there are no leases.
    lease: Option<Term>,
    /// False for a mutant that can serve after its lease.
    obeys_lease: bool,
}

impl Replica {
    pub(super) fn new(cx: &Cx<'_>, disk: Disk) -> Self {
        let manager = only_node(cx.node_list(), "manager").expect("the nodes were checked");
        Self {
            id: cx.id(),
            disk,
            manager,
            source: None,
            commit: 0,
            primary: None,
            clock: cx.monotonic(),
            serves_until: None,
            lease: None,
            obeys_lease: !cx.mutant(TIMER_ONLY) && !cx.mutant(IGNORE_EXPIRY),
        }
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: EventOf<Server>, out: &mut Out) {
        let config = cx.config();
        // After a pause, requests can precede the timer, so each step checks the clock.
        self.clock = cx.monotonic();
        let is_due = matches!(event, Event::Timer(Alarm::Lease));
        let is_past = |until| until <= self.clock && !cx.mutant(TIMER_ONLY);
        if self.serves_until.take_if(|until| is_due || is_past(*until)).is_some() {
            out.emit_now(Fact::LeaseExpired { term: config.lease_term });
        }
        match event {
            Event::Started => {
                out.set_timer(Alarm::Shipping, config.shipping_interval);
                self.send_heartbeat(cx, out);
            }
            Event::Timer(Alarm::Heartbeat) => self.send_heartbeat(cx, out),
            Event::Timer(Alarm::Renew) => self.send_status(cx, out),
            Event::Timer(Alarm::Shipping) => self.on_interval(cx, out),
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            _ => {}
        }
        if let Some(primary) = &mut self.primary {
            primary.advance(cx, &self.disk, out);
            self.commit = primary.commit;
        }
    }

    fn on_message(&mut self, cx: &Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        let epoch = sim_engine::Payload::epoch(&message).unwrap_or(self.disk.epoch);
        if cx.mutant(IGNORE_SUCCESSOR)
            && self.primary.is_some()
            && epoch > self.disk.epoch
            && matches!(message, Message::Rejection { .. } | Message::View(_))
        {
            return;
        }
        if epoch > self.disk.epoch {
            self.enter(epoch, out);
        }
        let is_old = epoch < self.disk.epoch;
        let serves = self.serves_until.is_some() || cx.mutant(IGNORE_EXPIRY);
        match (message, &mut self.primary) {
            (Message::Replicate(batch), None) if !is_old || cx.mutant(ACCEPT_OLD_TERM) => {
                self.on_batch(cx, from, batch, out);
            }
            (Message::Replicate(_), _) => {
                out.emit(Fact::Rejected { from, epoch: self.disk.epoch });
                out.send(from, Message::Rejection { epoch: self.disk.epoch });
            }
            _ if is_old => {}
            (Message::Request(request), Some(primary)) if serves => {
                primary.on_request(cx, &mut self.disk, (from, request), out);
            }
            (Message::Request(request), _) => {
                out.send(from, Message::Response(request.respond(Answer::Redirect(self.source))));
            }
            (Message::NewEpoch { .. }, _) => out.send(from, Message::Report(self.status())),
            (Message::View(view) | Message::Promote(view), _) => {
                self.on_view(cx, view, UNLIMITED, out);
            }
            (Message::Grant { view, requested }, _) => {
                out.cancel_timer(Alarm::Renew);
                self.on_view(cx, view, cx.config().term().expiry(cx, requested), out);
            }
            (Message::Ack { index, .. }, Some(primary)) => primary.confirm(cx, from, index, out),
            (Message::Fetch { after, .. }, Some(primary)) => {
                primary.on_fetch(cx, &self.disk, (from, after), out);
            }
            _ => {}
        }
    }

    fn enter(&mut self, epoch: u64, out: &mut Out) {
        out.persist(&mut self.disk, Change::Epoch(epoch));
        (self.source, self.serves_until) = (None, None);
        if self.primary.take().is_some() {
            out.cancel_timer(Alarm::Lease);
            out.emit_now(Fact::Deposed { epoch });
        }
    }

    /// A restarted primary needs a new epoch: a proposal that it has lost can still be in flight.
    fn has_resigned(&self) -> bool {
        self.primary.is_none() && self.disk.led == self.disk.epoch
    }

    /// The number of requests that the server has accepted as primary of its epoch.
    pub(in crate::primary_backup) fn requests(&self) -> u64 {
        self.primary.as_ref().map_or(0, |primary| primary.requests)
    }

    /// The epoch and the last index of the log, while the server is primary of that epoch.
    pub(in crate::primary_backup) fn led_log(&self) -> Option<(u64, u64)> {
        self.primary.is_some().then(|| (self.disk.epoch, self.disk.log.last_index()))
    }

    fn status(&self) -> Status {
        Status {
            epoch: self.disk.epoch,
            sent: self.clock,
            end: self.disk.end(),
            has_resigned: self.has_resigned(),
            proposal: self.primary.as_ref().and_then(|primary| primary.proposal.clone()),
        }
    }

    fn send_heartbeat(&self, cx: &Cx<'_>, out: &mut Out) {
        self.send_status(cx, out);
        out.set_timer(Alarm::Heartbeat, cx.config().heartbeat_interval());
    }

    fn send_status(&self, cx: &Cx<'_>, out: &mut Out) {
        let renews = self.primary.is_some() && cx.config().leases;
        let message = if renews { Message::Renew } else { Message::Heartbeat };
        out.send(self.manager, message(self.status()));
        if renews && let Some(retry) = cx.config().renewal_retry {
            out.set_timer(Alarm::Renew, retry);
        }
    }

    /// If the view names this server, it may serve `until` that time.
    fn on_view(&mut self, cx: &Cx<'_>, view: View, until: Instant, out: &mut Out) {
        self.source = view.primary;
        if view.primary != Some(cx.id()) || self.has_resigned() || until <= self.clock {
            return;
        }
        if self.serves_until.is_none() {
            out.emit_now(Fact::BecamePrimary { epoch: view.epoch });
        }
        if Some(until) > self.serves_until {
            self.serves_until = Some(until);
            if until != UNLIMITED {
                self.lease = Some(Term::ending(until, cx.config().lease_term));
                out.set_timer(Alarm::Lease, until - self.clock);
            }
        }
        match &mut self.primary {
            Some(primary) => primary.adopt(view.in_sync, out),
            none => *none = Some(Box::new(Primary::new(cx, &mut self.disk, view.in_sync, out))),
        }
    }

    fn on_interval(&mut self, cx: &Cx<'_>, out: &mut Out) {
        out.set_timer(Alarm::Shipping, cx.config().shipping_interval);
        let pulls = cx.config().shipping == Shipping::Pull;
        if let Some(primary) = &mut self.primary {
            if !pulls {
                primary.ship(&self.disk, out);
            }
            primary.check_backups(cx, out);
            if primary.proposal.is_some() {
                self.send_heartbeat(cx, out);
            }
        } else if let Some(source) = self.source.filter(|id| pulls && *id != cx.id()) {
            out.send(source, Message::Fetch { epoch: self.disk.epoch, after: self.disk.end() });
        }
    }

    fn on_batch(&mut self, cx: &Cx<'_>, primary: NodeId, batch: Batch, out: &mut Out) {
        let Batch { epoch, after, mut entries, commit } = batch;
        self.source = Some(primary);
        let log = &self.disk.log;
        if !log.matches(after.index, after.epoch) {
            let after = self.disk.position(log.last_at_most(after.index, after.epoch));
            return out.send(primary, Message::Fetch { epoch, after });
        }
        let known = entries.drain(..log.known_prefix(after.index, &entries));
        let mut index = after.index + number(known);
        if !entries.is_empty() {
            let divergent = log.entries_after(index, u32::MAX);
            if !divergent.is_empty() {
                if cx.mutant(NO_TRUNCATION) {
                    return;
                }
                out.emit(Fact::Truncated { entries: label(divergent), primary });
                self.commit = self.commit.min(index);
            }
            out.persist(&mut self.disk, Change::Entries(index, entries));
            index = self.disk.log.last_index();
        }
        self.commit = self.commit.max(commit.min(index));
        out.send(primary, Message::Ack { epoch, index });
    }

    pub(super) fn standing(&self) -> Standing {
        let (role, class) = match (self.serves_until, &self.primary) {
            (Some(_), _) => ("primary", RoleClass::Leader),
            (None, Some(_)) => ("expired", RoleClass::Candidate),
            (None, None) => ("backup", RoleClass::Follower),
        };
        Standing { role, class, leads: class == RoleClass::Leader, epoch: self.disk.epoch }
    }

    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let mut meanings = self.disk.no_ops();
        if self.serves_until.is_some() {
            let lease = self.lease.map(|lease| lease.meaning("lease", Some(self.id)));
            meanings.push(lease.unwrap_or(Term::endless("primary without a lease", self.id)));
            meanings.extend(self.obeys_lease.then_some(Meaning::EndsWithTerm));
        }
        meanings
    }

    pub(super) fn view(&self) -> NodeView {
        let primary = self.source.map(|id| Row::of_node("primary", id, ""));
        let lease = self.serves_until.and(self.lease).map(|lease| lease.row("lease ends"));
        let rows = primary.into_iter().chain(lease).collect();
        NodeView { cells: self.disk.cells(self.commit), rows }
    }
}
