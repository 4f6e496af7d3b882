//! State snapshots for the trace, and the outcome of a run.

use super::Simulation;
use super::leaders::LeaderTimes;
use crate::id::{EventId, NodeId};
use crate::protocol::invariants::End;
use crate::protocol::node::{Meaning, Node, RunNotes};
use crate::time::{Duration, Instant};
use crate::trace::{EventKind, Measurements, Outcome, Recording, RunEnd, Sink, Stopped, Trace};

impl<N: Node> Simulation<N> {
    /// Records the state of a node if it has changed and everything is recorded.
    #[inline]
    pub(super) fn view_if_changed(&mut self, id: NodeId, cause: EventId) {
        if self.sink.is_full() {
            self.view(id, cause);
        }
    }

    #[inline(never)]
    fn view(&mut self, id: NodeId, cause: EventId) {
        self.sink.declare_more(cause, self.effects.take_meanings());
        self.note_ended_timers(id, cause);
        let host = &mut self.hosts[id.index()];
        let Some(node) = host.memory() else { return };
        self.sink.internals.set_variables(id, cause, node.variables(&self.node_list));
        let view = EventKind::Viewed(node.view().with_names(&self.node_list));
        if host.last_view.is_some_and(|index| self.sink.get(index).what == view) {
            return;
        }
        host.last_view = Some(self.sink.len());
        // A snapshot is not an event of its own: it has the id of the event that led to it.
        record!(self, cause, id, Some(cause), view);
        self.sink.declare_snapshot(cause, id, self.meanings_of(id));
    }

    /// What the state of a node means.
    pub(super) fn meanings_of(&self, id: NodeId) -> Vec<Meaning> {
        self.hosts[id.index()].memory().map_or_else(Vec::new, Node::meanings)
    }

    /// Records the disk of a crashed node if everything is recorded.
    pub(super) fn view_disk(&mut self, id: NodeId, cause: EventId) {
        // A step that the crash has cut short explains nothing.
        self.effects.take_meanings();
        if self.sink.is_full()
            && let Some(view) = N::disk_view(&self.hosts[id.index()].disk.seen())
        {
            // After a restart, even the state from before the crash is a change.
            self.hosts[id.index()].last_view = None;
            record!(self, cause, id, Some(cause), EventKind::Viewed(view));
        }
    }

    /// Records the state of all nodes.
    pub(super) fn view_all(&mut self, cause: EventId) {
        if self.sink.is_full() {
            for id in self.node_list.ids() {
                self.view(id, cause);
            }
        }
    }

    pub(super) fn check_at_end(&mut self) {
        // The state of a node is half changed, and the others had no time to recover.
        if self.has_failed_assertion() {
            self.stopped = Stopped::Time;
            self.until = self.now;
            return;
        }
        let last = EventId(self.last_id);
        let end = End {
            at: self.now,
            history: &self.history,
            links: &self.network,
            nodes: &self.hosts,
            node_list: &self.node_list,
            config: &self.config,
        };
        let now = (self.now, last);
        for index in self.invariants.check_all(now, |invariant| invariant.at_end(&end)) {
            self.invariants.date_by_history(index, &self.history);
            self.record_violation(None, None, index);
        }
    }

    /// Runs the final checks and returns the outcome.
    pub fn finish(mut self) -> (Outcome, Trace) {
        self.check_at_end();
        self.conclude()
    }

    /// Returns the outcome and the trace so far. That uses up the history and the recording.
    pub(super) fn conclude(&mut self) -> (Outcome, Trace) {
        // After a run has gone quiet, its states last for the rest of its duration.
        let until = if self.stopped == Stopped::Quiet { self.until } else { self.now };
        let leaders = std::mem::take(&mut self.leaders).finish(until);
        let changes = self.meter.take_changes();
        let turmoil = self.meter.turmoil;
        let mut outcome = self.outcome(until, &leaders);
        let shards = outcome.history.shards(&|key| {
            self.hosts.iter().find_map(|host| host.node.as_ref()?.shard_of(&self.config, key))
        });
        let declared = self.sink.take_declared();
        let internals = std::mem::take(&mut self.sink.internals).into();
        let two_leaders = leaders.overlaps;
        let omitted = self.sink.outline.take_omitted();
        let notes = RunNotes {
            stall: self.stall,
            shards,
            changes,
            until,
            two_leaders,
            turmoil,
            epilogue: None,
            omitted,
            internals,
        };
        let (events, forgotten) =
            std::mem::replace(&mut self.sink, Sink::new(Recording::Nothing)).into_parts();
        self.effects.drop_meanings();
        let trace = Trace {
            node_list: self.node_list.anonymous(),
            lexicon: self.lexicon,
            end: self.now,
            events,
            forgotten,
            declared,
            run: Some(Box::new(notes)),
        };
        outcome.measurements.unavailable = outcome.longest_outage(&trace, &[]);
        (outcome, trace)
    }

    fn outcome(&mut self, measured_until: Instant, leaders: &LeaderTimes) -> Outcome {
        self.note_unsent_requests();
        let (steps_not_executed, mut steps_without_effect) = self.plan.missed_and_idle();
        steps_without_effect.extend(self.network.unmatched.iter().map(|(step, _)| *step));
        let mut messages = self.messages;
        messages.in_flight = u64::try_from(self.mail.len()).unwrap_or(u64::MAX);
        let simulated = simulated(self.stopped, self.now, self.until);
        let overlaps = leaders.overlaps.iter().map(|time| time.end - time.start);
        let end = self.plan.recovered_at.map(|start| RunEnd {
            period: start..Instant::ZERO + simulated,
            lost: self.lost_servers(),
            history: None,
            is_cut_short: false,
        });
        Outcome {
            end,
            inconclusive: None,
            seed: self.seed,
            digest: self.digest.digest(),
            events: self.events,
            messages,
            simulated,
            stopped: self.stopped,
            invariants: self.invariants.results(),
            milestones: self.milestones.sums(),
            faults: self.plan.injected_faults.counts(&self.network, self.default_link),
            steps_not_executed,
            steps_without_effect,
            history: std::mem::take(&mut self.history),
            measurements: Measurements {
                two_leaders: overlaps.fold(Duration::ZERO, |sum, length| sum + length),
                leaderless: leaders.leaderless,
                counts: self.invariants.counts(),
                ..std::mem::take(&mut self.meter).finish(measured_until)
            },
        }
    }
}

fn simulated(stopped: Stopped, now: Instant, until: Instant) -> Duration {
    match stopped {
        Stopped::Time => until - Instant::ZERO,
        Stopped::Quiet | Stopped::EventLimit | Stopped::MailLimit => now - Instant::ZERO,
    }
}
