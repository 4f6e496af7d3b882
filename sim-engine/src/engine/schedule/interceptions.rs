//! Faults at exact inputs of nodes, and the search for the inputs that could have one.

use std::collections::BTreeMap;

use crate::engine::Simulation;
use crate::engine::in_flight::Envelope;
use crate::engine::step::code;
use crate::id::{EventId, NodeId};
use crate::network::{Fate, Filter, FilterAction};
use crate::protocol::node::{Interception, Interference, Node, Occasion, OccasionKind, Payload};
use crate::time::Instant;
use crate::trace::{DropCause, EventKind};

/// The kind of these faults in outcomes.
const KIND: &str = "intercept";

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

/// Lists the occasions after the last fault.
#[derive(Clone, Debug, Default)]
struct Watch {
    occasions: Vec<Occasion>,
    /// The inputs at the time `now`, by node and by whether they are steps.
    counts: BTreeMap<(NodeId, bool), u32>,
    now: Instant,
    /// The step whose effects are not listed yet.
    step: Option<Occasion>,
}

impl Interceptions {
    /// Counts an input. Returns its fault, if it has one.
    fn count(&mut self, now: Instant, node: NodeId, is_step: bool) -> Option<Interference> {
        let mut due = None;
        self.pending.retain_mut(|pending| {
            if pending.node != node || now < pending.at || pending.with.counts_steps() != is_step {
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

    /// Counts an input for the watch, before its fault is counted. Returns the number of earlier
    /// ones at this time, unless the input is not after the last fault.
    fn observe(&mut self, now: Instant, node: NodeId, is_step: bool) -> Option<u32> {
        let watch = self.watch.as_mut()?;
        if std::mem::replace(&mut watch.now, now) != now {
            watch.counts.clear();
        }
        let count = watch.counts.entry((node, is_step)).or_default();
        *count += 1;
        self.pending.is_empty().then_some(*count - 1)
    }

    /// The steps of the scenario whose input has not come.
    pub(super) fn unmet_steps(&self) -> impl Iterator<Item = u32> {
        self.pending.iter().filter_map(|pending| pending.step)
    }

    pub(in crate::engine) fn take_occasions(&mut self) -> Vec<Occasion> {
        self.watch.take().map(|watch| watch.occasions).unwrap_or_default()
    }

    /// True if the effects of the current step are to be listed.
    pub(in crate::engine) fn awaits_effects(&self) -> bool {
        self.watch.as_ref().is_some_and(|watch| watch.step.is_some())
    }

    /// Lists the crashes in the current step: before its effects, and after each one.
    pub(in crate::engine) fn list_effects(&mut self, are_visible: &[bool]) {
        let Some(watch) = &mut self.watch else { return };
        let Some(step) = watch.step.take() else { return };
        watch.occasions.push(step);
        let occasion = |(after, is_visible): (u32, &bool)| Occasion {
            kind: OccasionKind::Effects { after, is_visible: *is_visible },
            ..step
        };
        watch.occasions.extend((1..).zip(are_visible).map(occasion));
    }
}

impl<N: Node> Simulation<N> {
    /// Takes over the faults that a new run is given.
    pub(in crate::engine) fn begin_interceptions(&mut self) {
        for interception in std::mem::take(&mut self.node_list.interceptions) {
            self.intercept(interception);
        }
        if self.node_list.is_watched {
            self.watch();
        }
    }

    /// Adds a fault. Its time must not have begun.
    pub(in crate::engine) fn intercept(&mut self, interception: Interception) {
        if interception.with.counts_steps() {
            self.rare(interception.node);
        }
        self.plan.injected_faults.record_injection(KIND, 0);
        self.plan.interceptions.pending.push(interception);
        self.plan.interceptions.is_active = true;
    }

    /// Lists the occasions that follow the faults.
    pub(in crate::engine) fn watch(&mut self) {
        // Only the steps of nodes with rare state are counted, so that other runs need no check.
        for id in self.node_list.ids() {
            if !self.node_list.node_spec(id).is_client {
                self.rare(id);
            }
        }
        self.plan.interceptions.watch = Some(Box::default());
        self.plan.interceptions.is_active = true;
    }

    /// Counts a step that begins. Returns the number of effects before its crash, with the event
    /// that stands for the fault.
    pub(in crate::engine) fn intercept_step(
        &mut self,
        node: NodeId,
        name: &'static str,
    ) -> Option<(u32, EventId)> {
        let at = self.now;
        let interceptions = &mut self.plan.interceptions;
        if !self.node_list.node_spec(node).is_client
            && let Some(skip) = interceptions.observe(at, node, true)
            && let Some(watch) = &mut interceptions.watch
        {
            let kind = OccasionKind::Effects { after: 0, is_visible: true };
            watch.step = Some(Occasion { at, node, skip, name, kind });
        }
        let Interference::Crash { after, lasts } = interceptions.count(at, node, true)? else {
            unreachable!("only crashes count steps")
        };
        self.plan.injected_faults.record_effect(KIND);
        let began = self.next_id();
        if let Some(lasts) = lasts {
            self.schedule_end(began, lasts);
        }
        Some((after, began))
    }

    /// Counts a message that arrives. Returns its fault, if it has one.
    pub(in crate::engine) fn intercept_arrival(
        &mut self,
        Envelope { from, to, id, message: name }: Envelope<&'static str>,
        is_on_link: bool,
    ) -> Option<Interference> {
        if from == to {
            return None;
        }
        let at = self.now;
        let interceptions = &mut self.plan.interceptions;
        if let Some(skip) = interceptions.observe(at, to, false)
            && let Some(watch) = &mut interceptions.watch
        {
            let was_held = interceptions.held.contains(&id);
            let kind = OccasionKind::Arrival { from, is_on_link, was_held };
            watch.occasions.push(Occasion { at, node: to, skip, name, kind });
        }
        let interference = interceptions.count(at, to, false)?;
        self.plan.injected_faults.record_effect(KIND);
        self.meter.note_change(at);
        self.report_lossy_link(from, to);
        // A link delivers a lost message later.
        if is_on_link || matches!(interference, Interference::Hold { .. }) {
            let event = self.next_id();
            self.record(event, from, Some(id), |_| EventKind::Held { message: id, to });
        }
        Some(interference)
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
            self.plan.interceptions.held.push(id);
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
