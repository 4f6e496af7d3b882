//! The invariants of a run: when each is checked, and the results.

use std::collections::BTreeMap;

use super::Simulation;
use super::overtime::Overtime;
use super::readers::Readers;
use crate::id::{EventId, NodeId};
use crate::protocol::Limit;
use crate::protocol::invariants::{
    Bits, Delivery, Excuse, Invariant, Look, Moment, Phase, Reads, Recovery, Violation, known,
    there_is,
};
use crate::protocol::node::{History, Meaning, Node, NodeList, OperationRecord, Payload};
use crate::scenario::RunOptions;
use crate::time::{Duration, Instant};
use crate::trace::{EventKind, InvariantResult, ViolationRecord};

/// The maximum number of invariants of a run.
const INVARIANTS_MAX: usize = 64;

/// The invariants of a run.
#[derive(Debug)]
pub(super) struct InvariantChecks<N: Node> {
    invariants: Vec<Box<dyn Invariant<N>>>,
    /// The violation of each invariant, by index.
    violated: Vec<Option<ViolationRecord>>,
    /// The invariants that a step can affect, without those already violated.
    readers: Readers,
    /// `None` if no invariant reads deliveries.
    delivery_readers: Option<Readers>,
    /// For each node, the invariants that read its role.
    node_readers: Vec<u64>,
    /// The known limits and the weak settings that can excuse a violation.
    limits: std::sync::Arc<[Limit]>,
    /// The invariants that a loss of synced writes suspends.
    rely_on_disks: &'static [&'static str],
    /// The first such loss, as the reason for the suspension.
    disk_loss: Option<String>,
    /// The invariants that the epilogue doesn't check, as a bit set. `None` until it begins.
    retired: Option<u64>,
    pub(super) overtime: Overtime,
    /// The assertion of a node that has ended the run.
    pub(super) failed_assertion: Option<ViolationRecord>,
}

impl<N: Node> InvariantChecks<N> {
    pub(super) fn new(
        invariants: Vec<Box<dyn Invariant<N>>>,
        config: &N::Config,
        node_list: &NodeList<N::Role>,
        options: &RunOptions,
    ) -> Self {
        assert!(
            invariants.len() <= INVARIANTS_MAX,
            "a run has at most {INVARIANTS_MAX} invariants"
        );
        let mut readers = Readers::default();
        let mut delivery_readers: Option<Readers> = None;
        let mut node_readers = vec![0; node_list.len()];
        let is_shown_all = options.checks_every_step;
        for (index, invariant) in invariants.iter().enumerate() {
            if invariant.reads_deliveries() {
                let reads =
                    if is_shown_all { Reads::MESSAGES } else { invariant.deliveries(config) };
                delivery_readers.get_or_insert_default().add(index, reads);
            }
            let mut reads = invariant.reads(config);
            if is_shown_all && reads != Reads::NOTHING {
                reads = Reads::STEPS;
            }
            readers.add(index, reads);
            for (id, node) in node_list.iter() {
                if is_shown_all || invariant.reads_role(&node.role) {
                    node_readers[id.index()] |= 1 << index;
                }
            }
        }
        Self {
            violated: vec![None; invariants.len()],
            invariants,
            readers,
            delivery_readers,
            node_readers,
            disk_loss: None,
            rely_on_disks: options.rely_on_disks,
            limits: options.limits.clone(),
            retired: None,
            overtime: Overtime::default(),
            failed_assertion: None,
        }
    }

    pub(super) fn duplicate(&self) -> Option<Self> {
        let mut invariants = Vec::with_capacity(self.invariants.len());
        for invariant in &self.invariants {
            invariants.push(invariant.duplicate()?);
        }
        Some(Self {
            invariants,
            violated: self.violated.clone(),
            readers: self.readers.clone(),
            delivery_readers: self.delivery_readers.clone(),
            node_readers: self.node_readers.clone(),
            disk_loss: self.disk_loss.clone(),
            rely_on_disks: self.rely_on_disks,
            limits: self.limits.clone(),
            retired: self.retired,
            overtime: self.overtime.clone(),
            failed_assertion: self.failed_assertion.clone(),
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.invariants.is_empty()
    }

    /// Checks only these properties from now on.
    pub(super) fn begin_epilogue(&mut self, properties: &[&str]) {
        let mut retired = 0;
        for (index, invariant) in self.invariants.iter().enumerate() {
            if !properties.contains(&invariant.name()) {
                retired |= 1 << index;
            }
        }

        for readers in &mut self.node_readers {
            *readers &= !retired;
        }
        self.retired = Some(retired);
    }

    /// The longest time by which an invariant extends the recovery.
    pub(super) fn extension(&self) -> Option<Duration> {
        self.invariants.iter().filter_map(|invariant| invariant.extension()).max()
    }

    #[inline]
    pub(super) fn read_deliveries(&self) -> bool {
        self.delivery_readers.is_some()
    }

    /// The invariants that read any of these parts of a step of this node.
    #[inline]
    fn readers(&self, node: NodeId, there_is: Reads) -> Bits {
        Bits(self.readers.of(there_is) & self.node_readers[node.index()])
    }

    /// Checks these invariants after a step. Returns those now violated.
    #[inline]
    fn check(&mut self, readers: Bits, look: &Look<'_, N>) -> Bits {
        let mut violated = Bits::default();
        for index in readers {
            if let Err(violation) = self.invariants[index].look(look)
                && self.mark_violated(index, look.at, look.event, violation)
            {
                violated.set(index);
            }
        }
        violated
    }

    /// Records a violation. The invariant is checked again only after an exempt one, which must not
    /// hide a bug or a weak setting. Returns `false` if the earlier violation stays.
    #[cold]
    fn mark_violated(
        &mut self,
        index: usize,
        at: Instant,
        event: EventId,
        violation: Violation,
    ) -> bool {
        // An invariant refers to a limit by its reason. From here on, the name identifies it.
        let limit = self.limits.iter().find(|limit| Some(limit.reason) == violation.exemption);
        let limit = limit.map(|limit| limit.name);

        if violation.exemption.is_none() {
            self.readers.remove(index);
        } else if let Some(earlier) = &self.violated[index]
            // A known limit must not hide a weak setting.
            && (self.is_of_setting(earlier.limit) || !self.is_of_setting(limit))
        {
            return false;
        }

        let Violation { why, witness, exemption } = violation;
        let meanings = self.invariants[index].meanings();
        let earlier = meanings.iter().find_map(|meaning| {
            if let Meaning::ViolatedAt(earlier) = meaning { Some(*earlier) } else { None }
        });
        // The judge recognizes a violation of the epilogue by its time, so that isn't moved.
        let at = earlier.filter(|_| self.retired.is_none()).map_or(at, |earlier| earlier.min(at));
        self.violated[index] = Some(ViolationRecord { at, event, why, witness, exemption, limit });
        true
    }

    /// Returns `true` if other values of the settings avoid the limit with this name.
    fn is_of_setting(&self, name: Option<&str>) -> bool {
        self.limits.iter().any(|limit| Some(limit.name) == name && !limit.settings.is_empty())
    }

    /// Applies `check` to every invariant that is still checked. Returns those now violated.
    pub(super) fn check_all(
        &mut self,
        (at, event): (Instant, EventId),
        mut check: impl FnMut(&mut dyn Invariant<N>) -> Result<(), Violation>,
    ) -> Bits {
        let mut violated = Bits::default();
        for index in 0..self.invariants.len() {
            if self.is_checked(index)
                && let Err(violation) = check(&mut *self.invariants[index])
                && self.mark_violated(index, at, event, violation)
            {
                violated.set(index);
            }
        }
        violated
    }

    fn is_checked(&self, index: usize) -> bool {
        let is_retired = self.retired.is_some_and(|retired| retired & (1 << index) != 0);
        !is_retired && self.violated[index].as_ref().is_none_or(|it| it.exemption.is_some())
    }

    /// Checks a recovery. Beyond its time limit, that concerns only the invariants that wait for
    /// its end. Returns those now violated.
    pub(super) fn check_recovery(&mut self, recovery: &Recovery<'_, N>, is_extended: bool) -> Bits {
        let mut violated = Bits::default();
        for index in 0..self.invariants.len() {
            let waits =
                self.overtime.is_open(index) || self.invariants[index].extension().is_some();
            if !self.is_checked(index) {
                self.overtime.note_verdict(index, recovery.window.length(), false);
            } else if (waits || !is_extended)
                && let Err(violation) = self.judge_recovery(index, recovery)
                && self.mark_violated(index, recovery.at, recovery.event, violation)
            {
                violated.set(index);
            }
        }
        violated
    }

    /// Returns the violation of one invariant, unless it has an excuse.
    fn judge_recovery(
        &mut self,
        index: usize,
        recovery: &Recovery<'_, N>,
    ) -> Result<(), Violation> {
        let invariant = &mut self.invariants[index];
        let exercised = invariant.exercised();
        let result = invariant.recovery(recovery);
        let excuse = recovery.declarations.excuse.take();
        let is_repeatable = recovery.declarations.is_repeatable.take();
        if recovery.phase != Phase::Ends {
            if invariant.suspension_reason().is_some() {
                self.overtime.give_up(index);
            }
            return result;
        }
        let length = recovery.window.length();
        if let (Err(violation), Some(excuse)) = (&result, excuse)
            // A known limit is a better explanation than a slow network.
            && (violation.exemption.is_none() || !matches!(excuse, Excuse::Loss(_) | Excuse::NoBound(_)))
        {
            self.overtime.note_excuse(index, length, &violation.why, excuse);
            return Ok(());
        }
        let is_unjudged = result.is_ok() && invariant.exercised() == exercised;
        self.overtime.note_verdict(index, length, is_repeatable && is_unjudged);
        result
    }

    /// Dates a violation that the end of the run has found by the operation that completes it.
    pub(super) fn date_by_history(&mut self, index: usize, history: &History) {
        let Some(violation) = &mut self.violated[index] else { return };
        let meanings = self.invariants[index].meanings();
        let declared = meanings.iter().find_map(|meaning| {
            if let Meaning::ShowsAt(event) = meaning { Some(event) } else { None }
        });
        let is_of_history = meanings.contains(&Meaning::InconsistentHistory);
        let witnessed = if is_of_history { violation.witness.last() } else { None };
        let Some(last) = declared.or(witnessed) else {
            return;
        };
        let time = |record: &OperationRecord| match &record.ended {
            Some(ended) if ended.event == *last => Some(ended.at),
            _ => (record.invoked == *last).then_some(record.invoked_at),
        };
        violation.at = history.operations.iter().find_map(time).unwrap_or(violation.at);
    }

    /// `what` is what the node has lost.
    pub(super) fn note_disk_loss(
        &mut self,
        node: NodeId,
        what: &str,
        node_list: &NodeList<N::Role>,
    ) {
        self.disk_loss.get_or_insert_with(|| format!("{} has lost {what}", node_list.name(node)));
    }

    fn suspension_reason(&self, invariant: &dyn Invariant<N>) -> Option<String> {
        let relies_on_disks = || self.rely_on_disks.contains(&invariant.name());
        let of_loss = self.disk_loss.as_deref().filter(|_| relies_on_disks());
        invariant.suspension_reason().or(of_loss).map(str::to_owned)
    }

    /// Shows the command of an administrator to every invariant.
    pub(super) fn note_command(&mut self, at: Instant, node: NodeId, command: &N::Admin) {
        for invariant in &mut self.invariants {
            invariant.commanded(at, node, command);
        }
    }

    /// The numbers that invariants measured.
    pub(super) fn counts(&self) -> BTreeMap<&'static str, u64> {
        let mut counts = BTreeMap::new();
        counts.extend(self.invariants.iter().filter_map(|invariant| invariant.measured()));
        counts
    }

    /// The current result of each invariant.
    pub(super) fn results(&self) -> Vec<InvariantResult> {
        let mut results = Vec::with_capacity(self.invariants.len());
        for (index, invariant) in self.invariants.iter().enumerate() {
            let mut result = InvariantResult {
                name: invariant.name(),
                exercised: invariant.exercised(),
                violation: self.violated[index].clone(),
                suspended: self.suspension_reason(invariant.as_ref()),
                is_undecided: invariant.is_undecided(),
                overtime: None,
                is_due_to_loss: false,
            };
            self.overtime.correct(index, &mut result);
            results.push(result);
        }
        if self.failed_assertion.is_some() {
            results.push(InvariantResult {
                name: InvariantResult::ASSERTIONS,
                exercised: 1,
                violation: self.failed_assertion.clone(),
                suspended: None,
                is_undecided: false,
                overtime: None,
                is_due_to_loss: false,
            });
        }
        results
    }
}

impl<N: Node> Simulation<N> {
    /// Checks the invariants after an event.
    #[inline(never)]
    pub(super) fn check_invariants(&mut self, id: NodeId, event: EventId, moment: Moment) {
        // The content of the disk may have changed since the last check.
        let known = known(moment, !self.synced.is_empty(), std::mem::take(&mut self.has_written));
        let there_is = there_is(known, self.effects.released());
        let readers = self.invariants.readers(id, there_is);
        if readers.is_empty() {
            return;
        }
        let look = Look {
            at: self.now,
            event,
            node: id,
            moment,
            released: self.effects.released(),
            synced: &self.synced,
            own: self.hosts[id.index()].memory(),
            nodes: &self.hosts,
            node_list: &self.node_list,
            config: &self.config,
            embedded_nodes: &std::cell::OnceCell::new(),
            there_is,
        };
        for index in self.invariants.check(readers, &look) {
            self.record_violation(Some(id), Some(event), index);
        }
    }

    /// Shows a message to the invariants that read deliveries.
    #[inline(never)]
    pub(super) fn show_delivery(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &N::Message,
        event: EventId,
    ) {
        let Some(readers) = &self.invariants.delivery_readers else { return };
        let of_message = readers.of_message(message.topics());
        let readers = Bits(of_message & self.invariants.node_readers[to.index()]);
        if readers.is_empty() {
            return;
        }
        let delivery = Delivery {
            at: self.now,
            event,
            from,
            to,
            message,
            nodes: &self.hosts,
            node_list: &self.node_list,
            config: &self.config,
        };
        for index in readers {
            self.invariants.invariants[index].delivered(&delivery);
        }
    }

    /// Records the violation of an invariant in the trace.
    pub(super) fn record_violation(
        &mut self,
        id: Option<NodeId>,
        cause: Option<EventId>,
        index: usize,
    ) {
        let event = self.next_id();
        record!(self, event, id, cause, {
            let InvariantChecks { invariants, violated, .. } = &self.invariants;
            let (why, witness) = violated[index]
                .as_ref()
                .map(|violated| (violated.why.clone(), violated.witness.clone()))
                .unwrap_or_default();
            EventKind::Violated { invariant: invariants[index].name(), why, witness }
        });
        declare!(self, event, self.invariants.invariants[index].meanings());
    }
}
