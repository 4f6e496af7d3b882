//! The configuration manager: issues the lease, replaces a silent primary and stores the in-sync
//! set.

use sim_engine::{
    Duration, Event, Instant, Meaning, NodeId, NodeView, RoleClass, Row, Standing, VecMap,
};
use std::cmp::Reverse;

use super::{Cx, Out, Server};
use crate::kit::{Answer, EventOf, LeaseTerm, of_kind};
use crate::primary_backup::config::{Acknowledgment, Promotion};
use crate::primary_backup::facts::Fact;
use crate::primary_backup::message::{Alarm, Message, Status};
use crate::primary_backup::mutants::ANY_PROMOTE;
use crate::primary_backup::state::{Change, Disk, InSync, View};
use crate::term::Term;

/// The configuration manager.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Manager {
    disk: Disk,
    /// During a failover, the in-sync servers that have entered the new epoch.
    reports: VecMap<NodeId, Status>,
    /// The backups whose reports can still improve the choice.
    awaited: Vec<NodeId>,
    /// The time from the last heartbeat of the primary until the failover.
    wait: Option<Term>,
}

/// The time without a heartbeat until a failover.
fn timeout(cx: &Cx<'_>) -> Duration {
    let config = cx.config();
    if config.leases { config.term().issuer_wait(cx) } else { config.lease_term }
}

impl Manager {
    pub(super) fn new(cx: &Cx<'_>, mut disk: Disk) -> Self {
        if disk.view.epoch == 0 {
            let servers: Vec<NodeId> = of_kind(cx.node_list(), "server").collect();
            let primary = servers.first().copied();
            disk.view = View { epoch: 1, primary, in_sync: InSync { version: 0, servers } };
        }
        Self { disk, reports: VecMap::new(), awaited: Vec::new(), wait: None }
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: EventOf<Server>, out: &mut Out) {
        let primary = self.disk.view.primary;
        let forgets = cx.mutant(LeaseTerm::RESTART_FORGET) && cx.incarnation() > 0;
        match event {
            Event::Started if primary.is_none() || forgets => self.begin_failover(cx, out),
            // Grants are not stored: the last one may have been sent just before the restart.
            Event::Started => self.postpone_failover(cx, out),
            Event::Timer(Alarm::Failover) => {
                let Some(primary) = primary else { return };
                out.emit(Fact::PrimaryTimedOut { primary, waited: timeout(cx) });
                self.begin_failover(cx, out);
            }
            Event::Timer(Alarm::Promotion) => {
                self.awaited.clear();
                self.promote(cx, out);
            }
            Event::Message { from, message: Message::Request(request) } => {
                out.send(from, Message::Response(request.respond(Answer::Redirect(primary))));
            }
            Event::Message {
                from,
                message: Message::Heartbeat(it) | Message::Renew(it) | Message::Report(it),
            } => self.on_status(cx, from, it, out),
            _ => {}
        }
    }

    fn on_status(&mut self, cx: &Cx<'_>, from: NodeId, status: Status, out: &mut Out) {
        let view = &self.disk.view;
        let is_current = status.epoch == view.epoch;
        match view.primary {
            None if !is_current => out.send(from, Message::NewEpoch { epoch: view.epoch }),
            None if view.in_sync.servers.contains(&from) => {
                self.awaited.retain(|id| *id != from);
                self.reports.insert(from, status);
                self.promote(cx, out);
            }
            None => {}
            Some(primary) if primary != from => out.send(from, Message::View(view.clone())),
            Some(_) if is_current && status.has_resigned => self.begin_failover(cx, out),
            Some(_) => {
                let is_next = |it: &InSync| is_current && it.version == view.in_sync.version + 1;
                if let Some(in_sync) = status.proposal.filter(is_next) {
                    let view = View { in_sync, ..*view };
                    out.persist(&mut self.disk, Change::View(view));
                }
                let reply = self.grant(cx, status.sent, Message::View, out);
                out.send(from, reply);
            }
        }
    }

    fn postpone_failover(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.wait = Some(Term { since: cx.monotonic(), length: timeout(cx) });
        out.set_timer(Alarm::Failover, timeout(cx));
    }

    /// Postpones the failover and returns the grant, or the message `without_lease`.
    fn grant(
        &mut self,
        cx: &Cx<'_>,
        requested: Instant,
        without_lease: fn(View) -> Message,
        out: &mut Out,
    ) -> Message {
        self.postpone_failover(cx, out);
        let view = self.disk.view.clone();
        if cx.config().leases { Message::Grant { view, requested } } else { without_lease(view) }
    }

    /// A server that has entered the new epoch accepts no more entries, so its report stays true.
    fn begin_failover(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let View { epoch, primary, in_sync } = self.disk.view.clone();
        let epoch = epoch + 1;
        self.awaited = in_sync.servers.iter().copied().filter(|id| Some(*id) != primary).collect();
        out.persist(&mut self.disk, Change::View(View { epoch, primary: None, in_sync }));
        for server in of_kind(cx.node_list(), "server") {
            out.send(server, Message::NewEpoch { epoch });
        }
        out.set_timer(Alarm::Promotion, cx.config().heartbeat_interval());
    }

    /// Selects the most advanced server, once there are enough reports.
    fn promote(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let config = cx.config();
        let needed = match (config.acknowledgment, config.promotion) {
            (Acknowledgment::SemiSync, Promotion::Quorum) => {
                self.disk.view.in_sync.servers.len() - usize::from(config.wait_count)
            }
            _ => 1,
        };
        if self.reports.len() < needed || !self.awaited.is_empty() {
            return;
        }
        let reports = std::mem::take(&mut self.reports);
        let end = |status: &Status| (!cx.mutant(ANY_PROMOTE)).then_some(status.end);
        let best = reports.iter().min_by_key(|(_, status)| Reverse(end(status)));
        let Some((&primary, status)) = best else { return };
        let view = View { primary: Some(primary), ..self.disk.view.clone() };
        out.persist(&mut self.disk, Change::View(view.clone()));
        out.cancel_timer(Alarm::Promotion);
        let servers = reports.keys().copied().collect();
        out.emit(Fact::Promoted { primary, epoch: view.epoch, servers });
        let grant = self.grant(cx, status.sent, Message::Promote, out);
        out.send(primary, grant);
    }

    /// Returns `true` during the failover to this epoch.
    pub(in crate::primary_backup) fn is_choosing(&self, epoch: u64) -> bool {
        self.disk.view.epoch == epoch && self.disk.view.primary.is_none()
    }

    pub(super) fn standing(&self) -> Standing {
        let epoch = self.disk.view.epoch;
        Standing { role: "manager", class: RoleClass::Observer, leads: false, epoch }
    }

    pub(super) fn meanings(&self) -> Vec<Meaning> {
        let wait = self.wait.zip(self.disk.view.primary);
        Vec::from_iter(wait.map(|(wait, primary)| wait.meaning("wait", Some(primary))))
    }

    pub(super) fn view(&self) -> NodeView {
        let primary = self.disk.view.primary.map(|id| Row::of_node("primary", id, ""));
        let failover = self.disk.view.primary.and(self.wait).map(|wait| wait.row("failover"));
        NodeView { cells: Vec::new(), rows: primary.into_iter().chain(failover).collect() }
    }
}
