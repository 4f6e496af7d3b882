//! The coordinator: it announces one map at a time, and commits it when all keys are copied.

use std::sync::Arc;

use sim_engine::{Event, NodeId, VecMap};

use super::admin::Admin;
use super::facts::Fact;
use super::message::{Alarm, Message};
use super::mutants::{COMMIT_EARLY, NO_RESEND, REBUILD_TABLE};
use super::node::{Cx, Host, Out};
use super::roles::{Role, first_members};
use super::state::{Change, Disk, Map, Plan, Stage};
use crate::kit::{EventOf, to_u64};

/// The coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Coordinator {
    pub(super) disk: Disk,
    /// The servers that have completed the stage, with their numbers of keys.
    pub(super) done: VecMap<NodeId, u64>,
}

fn position(cx: &Cx<'_>, id: NodeId) -> Option<u64> {
    let Role::Server { position, .. } = cx.node_list().node_spec(id).role else { return None };
    position
}

fn percent(part: u64, whole: u64) -> u64 {
    (part * 100 + whole / 2) / whole.max(1)
}

impl Coordinator {
    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Host>, out: &mut Out) {
        let Some(plan) = self.disk.plan.clone() else { return self.create_map(cx, out) };
        match event {
            Event::Started => self.adopt(cx, &plan, out),
            Event::Timer(_) if !cx.mutant(NO_RESEND) => self.send(cx, &plan, out),
            Event::Admin(command)
            | Event::Message { message: Message::Command { command }, .. } => {
                if let Err(reason) = self.execute(cx, &plan, &command, out) {
                    out.emit(Fact::CommandRefused { command: command.to_string(), reason });
                }
            }
            Event::Message { from, message } => match message {
                Message::GetMap => out.send(from, Message::Map { plan }),
                Message::Done { stage, keys } if stage == plan.stage && !self.is_idle() => {
                    self.done.insert(from, keys);
                    self.advance(cx, plan, out);
                }
                Message::Split { stage, key } if stage == plan.stage && self.is_idle() => {
                    let map = plan.new.split(key);
                    out.emit(Fact::RangeSplit { key, owners: map.owners(key) });
                    self.adopt(cx, &next(&plan, map), out);
                }
                _ => {}
            },
            _ => {}
        }
    }

    /// Returns `true` if all servers have completed the stage.
    pub(super) fn is_idle(&self) -> bool {
        self.disk.plan.as_ref().is_some_and(|plan| plan.participants().len() == self.done.len())
    }

    fn create_map(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let salt = cx.choose(u64::MAX);
        let members = first_members(cx.node_list());
        let new = Arc::new(Map::new(cx.config(), salt, members, &|id| position(cx, id)));
        let stage = Stage { version: 1, is_committed: true };
        let plan = Plan { stage, old: new.clone(), new, failed: Vec::new(), sent: Vec::new() };
        self.adopt(cx, &plan, out);
    }

    fn adopt(&mut self, cx: &Cx<'_>, plan: &Plan, out: &mut Out) {
        self.done.clear();
        out.persist(&mut self.disk, Change::Adopt(cx.id(), plan.clone()));
        self.send(cx, plan, out);
    }

    fn send(&self, cx: &Cx<'_>, plan: &Plan, out: &mut Out) {
        for server in plan.participants().into_iter().filter(|id| !self.done.contains_key(id)) {
            out.send(server, Message::Install { plan: plan.clone() });
        }
        out.set_timer(Alarm::Resend, cx.config().resend_after);
    }

    /// Announces the map for a command. A failure replaces an unfinished change, which could wait
    /// for the failed server.
    fn execute(
        &mut self,
        cx: &Cx<'_>,
        plan: &Plan,
        command: &Admin,
        out: &mut Out,
    ) -> Result<(), &'static str> {
        let (Admin::Add(names) | Admin::Remove(names) | Admin::WriteOff(names)) = command;
        let nodes = cx.node_list();
        let is_failure = matches!(command, Admin::WriteOff(_));
        let is_server = |id: &NodeId| matches!(nodes.node_spec(*id).role, Role::Server { .. });
        let servers: Option<Vec<_>> =
            names.iter().map(|it| nodes.find(it).filter(is_server)).collect();
        let servers = servers.ok_or("there is no such server")?;
        let is_added = matches!(command, Admin::Add(_));
        let stays =
            |id: &_| if servers.contains(id) { is_added } else { plan.new.members.contains(id) };
        let members: Vec<_> = nodes.ids().filter(stays).collect();
        if members.len() < cx.config().replicas.into() {
            return Err("too few servers would remain");
        } else if !is_failure && !self.is_idle() {
            return Err("another change is in progress");
        } else if self.is_idle() && members == plan.new.members {
            return Err("the members would not change");
        }
        let change = if cx.mutant(REBUILD_TABLE) { Map::rebuilt } else { Map::with_members };
        // The keys are still where the committed map has them, whatever was announced since.
        let mut plan = next(plan, change(plan.committed(), members, &|id| position(cx, id)));
        if is_failure {
            plan.failed.extend(servers.iter());
        }
        out.emit(Fact::MapAnnounced { version: plan.stage.version, command: command.to_string() });
        self.adopt(cx, &plan, out);
        Ok(())
    }

    fn advance(&mut self, cx: &Cx<'_>, mut plan: Plan, out: &mut Out) {
        if !plan.stage.is_committed && (self.is_idle() || cx.mutant(COMMIT_EARLY)) {
            plan.stage.is_committed = true;
            plan.sent = self.done.values().copied().filter(|keys| *keys > 0).collect();
            out.emit(Fact::MapCommitted { version: plan.stage.version });
            self.adopt(cx, &plan, out);
        } else if self.is_idle() {
            out.cancel_timer(Alarm::Resend);
            let keys = self.done.values().sum();
            let most = self.done.values().max().unwrap_or(&0);
            let peak = percent(most * to_u64(plan.new.members.len()), keys);
            out.emit(Fact::MapInstalled { shards: to_u64(plan.new.shards()), peak });
            if plan.old.members != plan.new.members {
                let moved = plan.sent.iter().sum();
                let donors = to_u64(plan.sent.len());
                out.emit(Fact::Rebalanced { moved, keys, percent: percent(moved, keys), donors });
            }
        }
    }
}

/// Returns the plan that leads from the last committed map to `map`.
fn next(plan: &Plan, map: Map) -> Plan {
    Plan {
        stage: Stage { version: plan.stage.version + 1, is_committed: false },
        old: plan.committed().clone(),
        new: Arc::new(map),
        failed: if plan.stage.is_committed { Vec::new() } else { plan.failed.clone() },
        sent: Vec::new(),
    }
}
