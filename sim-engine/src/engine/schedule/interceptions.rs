//! Faults at exact inputs of nodes, and the search for the inputs that could have one.

use super::watch::Watch;
use crate::engine::Simulation;
use crate::engine::code;
use crate::engine::in_flight::Envelope;
use crate::engine::queue::Kind;
use crate::engine::timers::Queue as TimerQueue;
use crate::id::{EventId, NodeId};
use crate::network::{Fate, Filter, FilterAction};
use crate::protocol::node::{
    Input, Interception, Interference, Node, Occasion, OccasionKind, Payload, Timer,
};
use crate::time::{Duration, Instant};
use crate::trace::{DropCause, EventKind};

/// The kind of these faults in outcomes.
const KIND: &str = "intercept";

/// The time by which an early timer precedes its message.
const HEAD_START: Duration = Duration::micros(1);

/// The faults that wait for their inputs.
#[derive(Clone, Debug, Default)]
pub(in crate::engine) struct Interceptions {
    /// True while inputs must be counted.
    pub(in crate::engine) is_active: bool,
    pending: Vec<Interception>,
    /// The datagrams that were held.
    held: Vec<EventId>,
    watch: Option<Box<Watch>>,
}

impl Interceptions {
    /// Counts an input. Returns its fault, if it has one.
    fn count(&mut self, now: Instant, node: NodeId, input: Input) -> Option<Interference> {
        let mut due = None;
        self.pending.retain_mut(|pending| {
            if pending.node != node || now < pending.at || pending.with.input() != input {
                return true;
            }
            // A second fault for the same input takes the next one.
            if pending.skip > 0 || due.is_some() {
                pending.skip = pending.skip.saturating_sub(1);
                return true;
            }
            due = Some(pending.with);
            false
        });
        self.is_active = !self.pending.is_empty() || self.watch.is_some();
        due
    }

    /// Counts an input for the watch, before its fault is counted. Returns its occasion, unless the
    /// input is not after the last fault.
    fn observe(&mut self, occasion: Occasion, input: Input) -> Option<(&mut Watch, Occasion)> {
        let watch = self.watch.as_deref_mut()?;
        let skip = watch.count(occasion.at, occasion.node, input);
        self.pending.is_empty().then_some((watch, Occasion { skip, ..occasion }))
    }

    /// The steps of the scenario whose input has not come.
    pub(super) fn unmet_steps(&self) -> impl Iterator<Item = u32> {
        self.pending.iter().filter_map(|pending| pending.step)
    }

    pub(in crate::engine) fn take_occasions(&mut self) -> Vec<Occasion> {
        self.watch.take().map(|watch| watch.into_occasions()).unwrap_or_default()
    }

    /// The watch, if the effects of the current step are to be listed.
    pub(in crate::engine) fn watch_of_step(&mut self) -> Option<&mut Watch> {
        self.watch.as_deref_mut().filter(|watch| watch.awaits_effects())
    }
}

impl<N: Node> Simulation<N> {
    /// Takes over the faults that a new run is given.
    pub(in crate::engine) fn begin_interceptions(&mut self) {
        let added = std::mem::take(&mut self.options.interceptions);
        for interception in self.plan.interceptions_of_steps().into_iter().chain(added) {
            self.intercept(interception);
        }
        if self.options.is_watched {
            self.watch();
        }
    }

    /// Adds a fault. Its time must not have begun.
    pub(in crate::engine) fn intercept(&mut self, interception: Interception) {
        if interception.with.counts_steps() {
            self.fault_state(interception.node);
        }
        self.plan.injected_faults.record_injection(KIND, 0);
        self.plan.interceptions.pending.push(interception);
        self.plan.interceptions.is_active = true;
    }

    /// Lists the occasions that follow the faults.
    pub(in crate::engine) fn watch(&mut self) {
        // Only the steps of nodes with a fault state are counted, so that other runs need no check.
        for id in self.node_list.ids() {
            self.fault_state(id);
        }
        self.plan.interceptions.watch = Some(Box::default());
        self.plan.interceptions.is_active = true;
    }

    fn occasion(&self, node: NodeId, name: &'static str, kind: OccasionKind) -> Occasion {
        Occasion { at: self.now, node, skip: 0, name, kind, next_input: None }
    }

    /// Counts a step that begins. Returns its crash, with the event that stands for the fault.
    pub(in crate::engine) fn intercept_step(
        &mut self,
        node: NodeId,
        name: &'static str,
    ) -> Option<(Interference, EventId)> {
        let kind = if self.node_list.node_spec(node).is_client {
            OccasionKind::ClientEffects { after: 0, is_last: false, is_independent: false }
        } else {
            OccasionKind::Effects {
                after: 0,
                is_visible: true,
                is_last: false,
                kill_differs: false,
            }
        };
        let occasion = self.occasion(node, name, kind);
        if let Some((watch, step)) = self.plan.interceptions.observe(occasion, Input::Step) {
            watch.begin_step(step);
        }
        let interference = self.plan.interceptions.count(self.now, node, Input::Step)?;
        self.plan.injected_faults.record_effect(KIND);
        let began = self.next_id();
        if let Interference::Crash { lasts: Some(lasts), .. } = interference {
            self.schedule_end(began, lasts);
        }
        Some((interference, began))
    }

    /// Counts a timer that expires. Returns true if it is postponed.
    #[cold]
    pub(in crate::engine) fn intercept_timer(
        &mut self,
        node: NodeId,
        timer: N::Timer,
        set_at: Instant,
    ) -> bool {
        let occasion = self.occasion(node, timer.name(), OccasionKind::Timer);
        if let Some((watch, expiry)) = self.plan.interceptions.observe(occasion, Input::Timer) {
            watch.add(expiry);
        }
        let interference = self.plan.interceptions.count(self.now, node, Input::Timer);
        let Some(Interference::LateTimer { by }) = interference else { return false };
        self.plan.injected_faults.record_effect(KIND);
        self.move_timer(node, timer, set_at, self.now + by);
        true
    }

    /// Counts a message that arrives. Returns its loss or its delay, if it has a fault.
    pub(in crate::engine) fn intercept_arrival(
        &mut self,
        envelope: Envelope<&'static str>,
        is_on_link: bool,
    ) -> Option<Interference> {
        let Envelope { from, to, id, .. } = envelope;
        if from == to {
            return None;
        }
        self.observe_arrival(&envelope, is_on_link);
        let interference = self.plan.interceptions.count(self.now, to, Input::Arrival)?;
        if let Interference::EarlyTimer { skip } = interference {
            return self.expire_early(to, skip);
        }
        self.plan.injected_faults.record_effect(KIND);
        self.meter.note_change(self.now);
        self.report_lossy_link(from, to);
        let is_held = matches!(interference, Interference::Hold { .. });
        if is_held && !is_on_link {
            self.plan.interceptions.held.push(id);
        }
        // A link delivers a lost message later.
        if is_held || is_on_link {
            let event = self.next_id();
            record!(self, event, from, Some(id), EventKind::Held { message: id, to });
        }
        Some(interference)
    }

    fn observe_arrival(&mut self, envelope: &Envelope<&'static str>, is_on_link: bool) {
        let Envelope { from, to, id, message } = *envelope;
        let was_held = self.plan.interceptions.held.contains(&id);
        let occasion =
            self.occasion(to, message, OccasionKind::Arrival { from, is_on_link, was_held });
        let Some((watch, arrival)) = self.plan.interceptions.observe(occasion, Input::Arrival)
        else {
            return;
        };
        watch.add(arrival);
        for (earlier, (timer, _)) in (0..).zip(self.timers.could_expire(to, self.now)) {
            let kind = OccasionKind::Race { from, timer: timer.name(), earlier };
            watch.add(Occasion { kind, ..arrival });
        }
    }

    /// Makes a timer expire now. Returns the delay of the message that arrives, if there is such a
    /// timer.
    fn expire_early(&mut self, node: NodeId, skip: u32) -> Option<Interference> {
        let possible = self.timers.could_expire(node, self.now);
        let (timer, set_at) = *possible.get(usize::try_from(skip).ok()?)?;
        self.plan.injected_faults.record_effect(KIND);
        self.move_timer(node, timer, set_at, self.now);
        Some(Interference::Hold { lasts: HEAD_START })
    }

    fn move_timer(&mut self, node: NodeId, timer: N::Timer, set_at: Instant, due: Instant) {
        if let TimerQueue::Push(index, at) = self.timers.set(node, timer, set_at, due..=due) {
            self.queue.push(at, Kind::Timer, index);
        }
    }

    /// Returns true if a datagram that arrives is lost or held.
    #[cold]
    pub(in crate::engine) fn intercept_datagram(
        &mut self,
        envelope: &Envelope<N::Message>,
    ) -> bool {
        let Envelope { from, to, id, .. } = *envelope;
        let header = Envelope { from, to, id, message: envelope.message.kind() };
        let Some(interference) = self.intercept_arrival(header, false) else { return false };
        self.count(to, code::DROP);
        if let Interference::Hold { lasts } = interference {
            self.apply_fate(envelope.clone(), Fate::Arrives(lasts));
        } else {
            self.drop_message(from, to, id, DropCause::Directed);
        }
        true
    }

    /// The time limits of a recovery assume that no message is lost or late. Liveness properties
    /// see this fault as they see a step that drops messages.
    fn report_lossy_link(&mut self, from: NodeId, to: NodeId) {
        if self.plan.recovery.is_none() {
            return;
        }
        self.network.filters.push(Filter {
            action: FilterAction::Drop,
            kind: None,
            from: Some(vec![from]),
            to: Some(vec![to]),
            left: None,
        });
        self.network.update_flags();
        self.report_fault_in_recovery();
        self.network.filters.pop();
        self.network.update_flags();
    }
}
