//! Recovery: ends the faults of the core nodes, then checks liveness within a time window.
//!
//! Each protocol states what it needs for progress; with less, a property is suspended.
//! `Protocol::recovery_time` derives from the same bounds the time that `--randomize` allows.

use crate::engine::Simulation;
use crate::id::{EventId, NodeId};
use crate::network::Scope;
use crate::protocol::invariants::{Phase, Recovery, Window};
use crate::protocol::node::Node;
use crate::scenario::faults::{Cut, Fault, Recover};

impl<N: Node> Simulation<N> {
    /// Ends all faults of the core nodes. Returns how many changes it made.
    pub(super) fn recover(&mut self, fault: &Recover<NodeId>, cause: EventId) -> u64 {
        let clients =
            self.node_list.iter().filter(|(_, node_spec)| node_spec.is_client).map(|(id, _)| id);
        let mut core: Vec<NodeId> = clients.chain(fault.nodes.iter().copied()).collect();
        core.sort_unstable();
        core.dedup();
        let mut changed = if core.len() == self.node_list.len() {
            let ended = self.end_network_faults(cause, &|_, _| true);
            self.rebuild_network();
            ended
        } else {
            self.recover_links(&core, cause)
        };
        for id in &core {
            changed += self.end_disk_conditions(*id, cause, &|_, _| true);
            changed += u64::from(self.cancel_crash_in_step(*id, |_| true));
            changed += self.end_node_faults(*id, cause, |_| true);
            changed += u64::from(self.restart(*id, cause));
        }
        if let Some(within) = fault.within {
            self.start_recovery_window(Window { since: self.now, until: self.now + within, core });
            changed += 1;
        }
        changed
    }

    /// Ends the faults of links between core nodes; those of other links stay.
    fn recover_links(&mut self, core: &[NodeId], cause: EventId) -> u64 {
        let mut ended = self.replace_partition_by_cuts(core, cause);
        let core_only = Recover { nodes: core.to_vec(), within: None };
        self.network.recover(core);
        let among: Vec<_> = Scope::among(core).links(0);
        let nodes = self.network.node_count();
        let cuts = self.network.cuts.clone();
        let rooms = self.network.rooms.clone();
        ended += self.end_network_faults(cause, &|_, open| {
            let is_inside =
                |scope: Scope| scope.links(nodes).iter().all(|link| among.contains(link));
            match open {
                Fault::Cut(cut) => !cuts.has_any_of(&cut.scope(), cut.both),
                Fault::CutRooms(cut) => {
                    rooms.as_ref().is_none_or(|rooms| !rooms.has_cut_any_of(cut))
                }
                _ => open.scope().is_some_and(is_inside),
            }
        });
        self.add_network_fault(Fault::Recover(core_only), cause);
        ended
    }

    /// Replaces a partition by cuts: nodes outside the core stay separated from the nodes that were
    /// not on their side.
    fn replace_partition_by_cuts(&mut self, core: &[NodeId], cause: EventId) -> u64 {
        let sides: Vec<(Vec<NodeId>, Vec<NodeId>)> = self
            .node_list
            .ids()
            .filter(|id| !core.contains(id))
            .map(|id| {
                let side = self.network.side_of(id, self.node_list.ids());
                let others = self.node_list.ids().filter(|other| !side.contains(other)).collect();
                (vec![id], others)
            })
            .collect();
        let ended = self.end_network_faults(cause, &|_, open| matches!(open, Fault::Partition(_)));
        if ended == 0 {
            return 0;
        }
        self.rebuild_network();
        for (from, to) in sides.into_iter().filter(|(_, others)| !others.is_empty()) {
            let cut = Fault::Cut(Cut { from: Some(from), to: Some(to), both: true });
            cut.apply(&mut self.network);
            self.add_network_fault(cut, cause);
        }
        ended
    }

    fn start_recovery_window(&mut self, window: Window) {
        let until = window.until;
        self.plan.recovery = Some(window);
        self.plan.is_extended = false;
        self.schedule_deadline(until);
        self.check_recovery(Phase::Begins);
    }

    /// Notifies the liveness properties of a fault within the recovery window.
    #[inline]
    pub(super) fn report_fault_in_recovery(&mut self) {
        if self.plan.recovery.is_some() {
            self.check_recovery(Phase::Changed);
        }
    }

    /// Ends the recovery window, unless another recovery has begun since.
    pub(super) fn end_recovery_window(&mut self) {
        if self.plan.recovery.as_ref().is_none_or(|window| window.until != self.now) {
            return;
        }
        self.check_recovery(Phase::Ends);
        let ended = self.plan.recovery.take();
        if !self.plan.is_extended
            && let Some(extension) = self.invariants.extension()
        {
            let until = self.now + extension;
            self.plan.recovery = ended.map(|window| Window { until, ..window });
            self.plan.is_extended = true;
            self.schedule_deadline(until);
        }
    }

    /// Checks every invariant not yet violated against the recovery.
    #[cold]
    fn check_recovery(&mut self, phase: Phase) {
        let Some(window) = &self.plan.recovery else { return };
        let event = EventId(self.last_id);
        let on_links = self.connections.iter().flat_map(|all| all.retransmissions());
        let retransmissions: Vec<_> = on_links.chain(self.stalls.retransmissions()).collect();
        let recovery = Recovery {
            at: self.now,
            event,
            phase,
            window,
            history: &self.history,
            links: &self.network,
            retransmissions: &retransmissions,
            disk: self.disk_spec,
            nodes: &self.hosts,
            node_list: &self.node_list,
            config: &self.config,
        };
        let now = (self.now, event);
        let is_extended = self.plan.is_extended;
        let violated = self.invariants.check_all(now, |invariant| {
            if is_extended && invariant.extension().is_none() {
                return Ok(());
            }
            invariant.recovery(&recovery)
        });
        for index in violated {
            self.record_violation(None, Some(event), index);
        }
    }
}
