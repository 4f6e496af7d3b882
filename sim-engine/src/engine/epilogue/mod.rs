//! The epilogue: after its last step, a script goes on to show whether the system recovers.
//!
//! The epilogue is a recovery of all nodes except the servers that the script has lost. Only the
//! verdicts of liveness properties and the `RunEnd` come from it. The rest of the outcome is settled
//! before it begins, and so is the trace, unless a caller asks for more.

mod survivors;
mod verdicts;

use std::ops::Range;

use super::Simulation;
use super::overtime::write_new_values;
use crate::id::EventId;
use crate::protocol::node::{Epilogue, EpilogueNotes, Node};
use crate::scenario::faults::{Cut, Fault, Recover};
use crate::time::Instant;
use crate::trace::{Outcome, RunEnd, Stopped, Trace};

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
            EpilogueNotes { period: period.clone(), events: self.events, history: None };
        let (outcome, mut trace) = if let Some((mut outcome, trace)) = script {
            verdicts::add(&mut outcome, self.invariants.results(), &properties);
            outcome.end = Some(RunEnd {
                period,
                lost: self.plan.lost.take().unwrap_or_default(),
                history: Some(std::mem::take(&mut self.history)),
                is_cut_short: !self.has_reached_end() && !self.has_failed_assertion(),
            });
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

        let lost = self.lost_servers();
        let core: Vec<_> = self.node_list.ids().filter(|id| !lost.contains(id)).collect();
        let cause = EventId(self.last_id);

        // A client may be on the side of a lost server, which must not go on answering it.
        let mut cut_off = lost.clone();
        cut_off.retain(|id| self.is_running(*id));
        if !cut_off.is_empty() {
            let cut = Fault::Cut(Cut { from: Some(cut_off), to: Some(core.clone()), both: true });
            cut.apply(&mut self.network);
            self.add_network_fault(cut, cause);
        }

        self.end_filters();
        self.plan.lost = Some(lost);
        self.invariants.begin_epilogue(&properties);
        self.recover(&Recover { nodes: core, within: Some(length) }, cause);
    }
}
