//! Recovery: ends the faults of the core nodes, then checks liveness within a time window.
//!
//! Each protocol states what it needs for progress. A remaining fault suspends a property, and a
//! short time limit leads to `overtime`.
//! `Protocol::recovery_time` derives from the same bounds the time that `--randomize` allows.

use super::selectors::Untyped;
use crate::engine::Simulation;
use crate::engine::overtime::repeated_operations;
use crate::id::{EventId, NodeId};
use crate::network::Scope;
use crate::protocol::invariants::{Declarations, Links, Phase, Recovery, Window};
use crate::protocol::node::Node;
use crate::scenario::faults::{Cut, Fault, Recover};

impl dyn Untyped + '_ {
    /// These nodes and all clients, in order.
    fn with_clients(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        self.ids().filter(|id| self.is_client(*id) || nodes.contains(id)).collect()
    }

    /// The cuts that separate each node outside the core from the other sides of the partition.
    fn cuts_outside(&self, core: &[NodeId]) -> Vec<Fault> {
        let mut cuts = Vec::new();
        for id in self.ids().filter(|id| !core.contains(id)) {
            let side = self.network().side_of(id, self.ids());
            let others: Vec<NodeId> = self.ids().filter(|other| !side.contains(other)).collect();
            if !others.is_empty() {
                cuts.push(Fault::Cut(Cut { from: Some(vec![id]), to: Some(others), both: true }));
            }
        }
        cuts
    }
}

impl<N: Node> Simulation<N> {
    /// Ends all faults of the core nodes. Returns how many changes it made.
    pub(in crate::engine) fn recover(&mut self, fault: &Recover<NodeId>, cause: EventId) -> u64 {
        let core = self.untyped().with_clients(&fault.nodes);
        let mut changed = if core.len() == self.node_list.len() {
            let ended = self.end_network_faults(cause, &|_, _| true);
            self.rebuild_network();
            ended
        } else {
            self.recover_links(&core, cause)
        };
        for id in &core {
            changed += self.end_disk_conditions(*id, cause, &|_, _| true);
            changed += u64::from(self.cancel_crash_in_step(*id, &|_| true));
            changed += self.end_node_faults(*id, cause, &|_| true);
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
        let cuts = self.untyped().cuts_outside(core);
        let ended = self.end_network_faults(cause, &|_, open| matches!(open, Fault::Partition(_)));
        if ended == 0 {
            return 0;
        }
        self.rebuild_network();
        for cut in cuts {
            cut.apply(&mut self.network);
            self.add_network_fault(cut, cause);
        }
        ended
    }

    fn start_recovery_window(&mut self, window: Window) {
        let until = window.until;
        self.plan.recovered_at = Some(window.since);
        self.plan.recovery = Some(window);
        self.plan.is_extended = false;
        self.invariants.overtime.begin_recovery();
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
        let Some(ended) = self.plan.recovery.take() else { return };
        if !self.plan.is_extended
            && let Some(extension) = self.invariants.extension()
        {
            self.extend_recovery(Window { until: self.now + extension, ..ended });
        } else if self.invariants.overtime.is_waiting() {
            return self.double_recovery(ended);
        }

        if N::drops_backlog(&self.config) {
            self.drop_backlog();
        }
    }

    fn extend_recovery(&mut self, window: Window) {
        self.schedule_deadline(window.until);
        self.plan.recovery = Some(window);
        self.plan.is_extended = true;
    }

    /// Lets a recovery go on for as long again, and with it the run and its clients.
    fn double_recovery(&mut self, ended: Window) {
        let until = self.now + ended.length();
        if until > self.end {
            self.end = until;
            self.until = until.min(self.pause);
            self.events_max = self.events_max.saturating_add(self.planned_events_max);
        }
        let planned = self.planned_operations();
        for operation in repeated_operations(&self.history, &planned, &ended, until) {
            self.plan_operation(operation);
        }
        self.invariants.overtime.doublings += 1;
        self.extend_recovery(Window { until, ..ended });
        self.check_recovery(Phase::Changed);
    }

    /// The nodes outside the core with a message in flight that a fault has delayed, so that it
    /// arrives later than a message that is sent now.
    fn late_senders(&self, core: &[NodeId]) -> Vec<NodeId> {
        if core.len() == self.node_list.len() {
            return Vec::new();
        }

        let usual_arrival = self.now + Links::usual_link(&self.network).delay.longest();
        let late_mail = self.queue.mail_after(usual_arrival);
        let senders = late_mail.filter_map(|index| Some(self.mail.get(index)?.from));
        senders.filter(|sender| !core.contains(sender)).collect()
    }

    /// Checks every invariant not yet violated against the recovery.
    #[cold]
    fn check_recovery(&mut self, phase: Phase) {
        let Some(window) = &self.plan.recovery else { return };
        let event = EventId(self.last_id);
        let mut retransmissions = Vec::new();
        if let Some(connections) = &self.connections {
            retransmissions.extend(connections.retransmissions());
        }
        retransmissions.extend(self.stalls.retransmissions());
        let recovery = Recovery {
            at: self.now,
            event,
            phase,
            window,
            history: &self.history,
            declarations: &Declarations::default(),
            doublings: self.invariants.overtime.doublings,
            lost: self.plan.lost.as_deref(),
            links: &self.network,
            link: Links::usual_link(&self.network),
            retransmissions: &retransmissions,
            late_senders: &self.late_senders(&window.core),
            disk: self.disk_spec,
            nodes: &self.hosts,
            node_list: &self.node_list,
            config: &self.config,
        };
        for index in self.invariants.check_recovery(&recovery, self.plan.is_extended) {
            self.record_violation(None, Some(event), index);
        }
    }
}
