//! The epilogue: after its last step, a script goes on to show whether the system recovers.
//!
//! The epilogue is a recovery that repairs nothing, so its core consists of the nodes that the
//! script has left without a fault. Only the verdicts of liveness properties come from it. The rest
//! of the outcome is settled before it begins, and so is the trace, unless a caller asks for more.

mod survivors;
mod verdicts;

use std::ops::Range;

use super::Simulation;
use super::overtime::write_new_values;
use crate::protocol::invariants::{Nodes, Window};
use crate::protocol::node::{Epilogue, EpilogueNotes, Node};
use crate::time::Instant;
use crate::trace::{Outcome, Stopped, Trace};
use survivors::{Condition, Survivors};

impl<N: Node> Simulation<N> {
    /// Returns `false` if a limit or the panic of a node has cut the run short.
    pub(super) fn has_reached_end(&self) -> bool {
        matches!(self.stopped, Stopped::Time | Stopped::Quiet) && !self.has_failed_assertion()
    }

    /// Ends the script, runs the epilogue, and returns the result of both. With `detailed`, the
    /// epilogue is recorded in full only during those periods.
    pub(super) fn finish_with_epilogue(
        &mut self,
        epilogue: Epilogue,
        detailed: Option<&[Range<Instant>]>,
    ) -> (Outcome, Trace) {
        self.check_at_end();
        let script = (!epilogue.is_recorded).then(|| self.conclude_script());

        let start = self.end;
        let properties = epilogue.properties.clone();
        self.begin_epilogue(epilogue);
        match detailed.filter(|_| script.is_none()) {
            Some(detailed) => self.continue_in_outline(detailed),
            None => self.process_events(),
        }

        let period = start..self.now;
        let mut notes =
            EpilogueNotes { period, events: self.events, why_unchecked: None, history: None };
        let (outcome, mut trace) = if let Some((mut outcome, trace)) = script {
            let ending = verdicts::Ending {
                results: self.invariants.results(),
                properties: &properties,
                is_cut_short: !self.has_reached_end() && !self.has_failed_assertion(),
                history: &self.history,
                start,
            };
            notes.why_unchecked = ending.add_to(&mut outcome);
            (outcome, trace)
        } else {
            notes.history = Some(self.history.clone());
            self.conclude()
        };
        trace.run.get_or_insert_default().epilogue = Some(notes);
        (outcome, trace)
    }

    /// Returns the outcome and the trace of the script, and keeps what the run needs to go on.
    fn conclude_script(&mut self) -> (Outcome, Trace) {
        let leaders = self.leaders.clone();
        let (outcome, trace) = self.conclude();

        self.leaders = leaders;
        self.history.clone_from(&outcome.history);
        (outcome, trace)
    }

    /// Moves the end of the run, gives the clients their work, and starts the recovery.
    fn begin_epilogue(&mut self, epilogue: Epilogue) {
        let Epilogue { length, properties, mut operations, .. } = epilogue;

        // A script that has gone quiet has stopped before its end.
        self.now = self.end;
        self.end = self.now + length;
        self.until = self.end;
        self.stopped = Stopped::Quiet;
        self.events_max = self.events.saturating_add(self.planned_events_max);

        // `shorten` only saves a script time, so the epilogue runs with the configured timers.
        self.plan.timer_limits.clear();

        write_new_values(&mut operations, &self.history, &self.planned_operations());
        for mut operation in operations {
            operation.at = self.now + (operation.at - Instant::ZERO);
            self.plan_operation(operation);
        }

        let Survivors { core, lost } = Survivors::find(&self.conditions(), &self.network);
        self.plan.lost = Some(lost);
        self.invariants.begin_epilogue(&properties);
        self.start_recovery_window(Window { since: self.now, until: self.end, core });
    }

    /// The condition of each node, in the order of ids.
    fn conditions(&self) -> Vec<Condition> {
        let mut conditions = Vec::new();
        for (id, node) in self.node_list.iter() {
            let host = &self.hosts[id.index()];
            let faults = host.fault_state.as_ref();
            let is_paused = faults.is_some_and(|faults| faults.is_paused());

            conditions.push(if node.is_client && !is_paused {
                Condition::Client
            } else if !host.is_up() || is_paused {
                Condition::Stopped
            } else if self.hosts.is_well(id) {
                Condition::Well
            } else {
                Condition::Impaired
            });
        }
        conditions
    }
}
