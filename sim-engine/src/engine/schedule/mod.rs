//! Execution of scenario steps: triggers, selectors, directives.
//!
//! A step without `at` or `when` follows the previous one, and a `when` waits only once the
//! previous step has been executed: a scenario reads from top to bottom.

mod captions;
mod conditions;
mod faults;
mod interceptions;
mod lasting;
mod late;
mod matches;
mod network_faults;
mod recovery;
mod selectors;
mod shortening;
mod watch;

use std::collections::BTreeMap;

use super::Simulation;
use crate::engine::code;
use crate::engine::queue::Kind;
use crate::id::{EventId, NodeId};
use crate::network::{Filter, FilterAction};
use crate::protocol::invariants::Window;
use crate::protocol::node::{Interception, Node, Payload, Timer};
use crate::scenario::faults::Fault;
use crate::scenario::{
    Action, Direct, PlannedOperation, Release, Selector, Step, TimerLimit, Trigger,
};
use crate::time::Instant;
use crate::trace::EventKind;
use captions::TriggerDetails;
use conditions::WaitingSteps;
use faults::InjectedFaults;
use interceptions::Interceptions;
use lasting::Lasting;
use late::LateMessages;
pub(super) use watch::CrashPoint;

/// The progress of the schedule.
#[derive(Clone, Debug)]
pub(super) struct Plan<A> {
    steps: Vec<Step<A>>,
    executed: Vec<bool>,
    idle: Vec<u32>,
    /// The operations that steps have given to clients, each with its step.
    requests: Vec<(u32, PlannedOperation)>,
    pub(super) waiting: WaitingSteps,
    /// The nodes at which the conditions of steps were met, by step.
    triggered_at: BTreeMap<u32, NodeId>,
    pub(super) bound: BTreeMap<String, NodeId>,
    /// Details of the events that triggered steps, by step.
    pub(super) trigger_details: BTreeMap<u32, TriggerDetails>,
    pub(super) injected_faults: InjectedFaults,
    pub(super) interceptions: Interceptions,
    pub(super) lasting: Lasting,
    late: LateMessages,
    /// The recovery window, if faults have ended.
    pub(super) recovery: Option<Window>,
    /// The start of the latest such window.
    pub(super) recovered_at: Option<Instant>,
    /// True if the window lasts only for the invariants that have extended it.
    is_extended: bool,
    /// The servers that the script has left behind. `None` until the epilogue begins.
    pub(super) lost: Option<Vec<NodeId>>,
    /// The limits of the steps that were executed.
    pub(super) timer_limits: Vec<TimerLimit>,
}

impl<A> Plan<A> {
    pub(super) fn new(steps: Vec<Step<A>>) -> Self {
        Self {
            executed: vec![false; steps.len()],
            idle: Vec::new(),
            requests: Vec::new(),
            waiting: WaitingSteps::default(),
            triggered_at: BTreeMap::new(),
            bound: BTreeMap::new(),
            trigger_details: BTreeMap::new(),
            injected_faults: InjectedFaults::default(),
            interceptions: Interceptions::default(),
            lasting: Lasting::default(),
            late: LateMessages::default(),
            recovery: None,
            recovered_at: None,
            is_extended: false,
            lost: None,
            timer_limits: Vec::new(),
            steps,
        }
    }

    /// The faults of the `intercept` steps. Each names its step, if that must have an effect.
    fn interceptions_of_steps(&self) -> Vec<Interception> {
        let mut interceptions = Vec::new();
        for (index, step) in (0_u32..).zip(&self.steps) {
            if let Action::Intercept(interception) = step.action {
                let step = (!step.may_miss).then_some(index);
                interceptions.push(Interception { step, ..interception });
            }
        }
        interceptions
    }

    /// The number of steps. Greater indexes refer to scheduled ends.
    pub(super) fn len(&self) -> usize {
        self.steps.len()
    }

    /// Steps that were not executed, and steps that were executed without effect.
    pub(super) fn missed_and_idle(&self) -> (Vec<u32>, Vec<u32>) {
        let idle = self.idle.iter().copied().chain(self.interceptions.unmet_steps());
        (missed_steps(&self.executed), idle.collect())
    }
}

impl<N: Node> Simulation<N> {
    /// Schedules the steps with a fixed time, and the first step.
    pub(super) fn schedule_first_steps(&mut self) {
        for (step_index, step) in (0_u32..).zip(&self.plan.steps) {
            if let Trigger::At(at) = step.trigger {
                self.queue.push(at + step.after, Kind::Step, step_index);
            }
        }
        self.schedule_following(0);
    }

    /// Schedules a step that follows the previous one.
    fn schedule_following(&mut self, step_index: u32) {
        let Some(step) = self.plan.steps.get(usize::try_from(step_index).unwrap_or(usize::MAX))
        else {
            return;
        };
        match &step.trigger {
            Trigger::At(_) => {}
            Trigger::Previous => self.queue.push(self.now + step.after, Kind::Step, step_index),
            Trigger::When(_) => {
                self.wait_for_condition(step_index);
                self.count_current_roles(step_index);
            }
        }
    }

    pub(super) fn execute_step(&mut self, step_index: u32) {
        let index = usize::try_from(step_index).unwrap_or(0);
        let mut step = self.plan.steps[index].clone();
        let event = self.next_id();
        self.count(NodeId::new(0), code::STEP);
        self.digest.word(u64::from(step_index));
        let is_first = !std::mem::replace(&mut self.plan.executed[index], true);
        if let Some(node) = self.plan.triggered_at.get(&step_index) {
            self.plan.bound.insert(Selector::THAT_NODE.to_owned(), *node);
        }
        let no_node_is_bound = self.bind(&step.bind);
        let is_complete = self.name_nodes_of_command(&mut step.action);
        let say = if is_first { step.say.clone() } else { None };
        record!(
            self,
            event,
            None,
            None,
            EventKind::Step {
                step: step_index,
                say: say.and_then(|say| self.fill_caption(step_index, &say)),
                did: step.action.kind().to_owned(),
                meant: self.meant(&step.action),
            }
        );
        if is_complete {
            declare!(self, event, self.meanings_of_action(&step.action));
        }
        if let Action::Fault(Fault::Restart(restart)) = &step.action
            && step.changes_addresses
        {
            self.change_addresses(&restart.nodes);
        }
        let changed = if is_complete { self.apply_action(&step.action, event) } else { 0 };
        if let Action::Direct(rule) = &step.action
            && rule.action == FilterAction::Hold
        {
            self.note_hold(rule.until);
        }
        if is_first {
            self.note_requests(step_index, &step);
            self.note_filter(step_index, &step);
        }
        if (changed == 0 || no_node_is_bound)
            && !step.may_miss
            && !self.plan.idle.contains(&step_index)
        {
            self.plan.idle.push(step_index);
        }
        if matches!(step.action, Action::Fault(_) | Action::Direct(_) | Action::Release(_)) {
            self.report_fault_in_recovery();
        }
        if let Some(length) = step.lasts {
            // A crash in a step is only armed, and may never happen.
            if changed > 0 && step.action.kind() != "crash-in-step" {
                self.meter.note_fault(self.now, length);
            }
            self.schedule_end(event, length);
        }
        self.view_all(event);
        if !self.repeat_step(step_index, &step) {
            self.schedule_following(step_index + 1);
        }
    }

    /// Records the filter that a step has just added, if it must stop a message.
    fn note_filter(&mut self, step_index: u32, step: &Step<N::Admin>) {
        if let Action::Direct(rule) = &step.action
            && rule.action != FilterAction::Deliver
            && !step.may_miss
        {
            self.network.unmatched.push((step_index, self.network.filters[0].clone()));
        }
    }

    /// Records the operations that a step has given to clients, if they must be sent.
    fn note_requests(&mut self, step_index: u32, step: &Step<N::Admin>) {
        if let Action::Client { client, operation } = &step.action
            && !step.may_miss
        {
            for client in self.find(client) {
                let request = PlannedOperation { at: self.now, client, operation: *operation };
                self.plan.requests.push((step_index, request));
            }
        }
    }

    /// Marks a step as not executed if its operation was never sent, because the client was down or
    /// still waited for an earlier one.
    pub(super) fn note_unsent_requests(&mut self) {
        for (step, request) in &self.plan.requests {
            let due = &self.hosts[request.client.index()].operations.due;
            if due.contains(&(request.at, request.operation)) {
                self.plan.executed[usize::try_from(*step).unwrap_or(0)] = false;
            }
        }
    }

    /// Binds names to nodes. Returns true if a selector matches no node: its name is then unbound,
    /// even if it was bound before.
    fn bind(&mut self, bind: &[(String, Selector)]) -> bool {
        let mut is_idle = false;
        for (name, selector) in bind {
            if let Some(id) = self.find(selector).first() {
                self.plan.bound.insert(name.clone(), *id);
            } else {
                self.plan.bound.remove(name);
                is_idle = true;
            }
        }
        is_idle
    }

    /// Applies the action of a step. Returns how many changes it made.
    fn apply_action(&mut self, action: &Action<N::Admin>, event: EventId) -> u64 {
        match action {
            Action::Fault(fault) => self.apply_fault(fault, event),
            Action::Client { client, operation } => {
                let clients = self.find(client);
                for client in &clients {
                    let operation = *operation;
                    self.plan_operation(PlannedOperation {
                        at: self.now,
                        client: *client,
                        operation,
                    });
                }
                length(&clients)
            }
            Action::Admin { nodes, command } => {
                for node in self.find(nodes) {
                    self.invariants.note_command(self.now, node, command);
                }
                let nodes = self.untyped().up_nodes(nodes);
                for node in &nodes {
                    self.deliver_admin_command(*node, command.clone(), event);
                }
                length(&nodes)
            }
            Action::Direct(direct) => self.direct(direct),
            Action::Release(release) => self.release_held(release),
            Action::Fire { nodes, timer } => {
                let nodes = self.untyped().up_nodes(nodes);
                if let Some(timer) = N::Timer::named(timer) {
                    for node in &nodes {
                        self.timers.cancel(*node, timer);
                        self.fire(*node, timer, self.now, Some(event));
                    }
                }
                length(&nodes)
            }
            Action::Start { nodes } => {
                let mut started = 0;
                for node in self.find(nodes) {
                    if !self.hosts[node.index()].has_started {
                        self.boot(node, Some(event));
                        started += 1;
                    }
                }
                started
            }
            Action::Shorten(limit) => {
                self.shorten_timers(limit.clone(), event);
                1
            }
            // An interception is armed when the run begins.
            Action::Intercept(_) | Action::Mark => 1,
        }
    }

    fn apply_fault(&mut self, fault: &Fault<Selector>, event: EventId) -> u64 {
        let mut named = Vec::new();
        let mut names_no_node = false;
        let found = fault.resolve(&mut |selector| {
            // Followers cannot recover without their monitors, and without the other shards.
            let ids = if matches!((fault, selector), (Fault::Recover(_), Selector::Followers)) {
                self.untyped().all_but_leader().collect()
            } else {
                self.untyped().find(selector, &named)
            };
            // `rest` may be empty if the other selectors name all nodes.
            names_no_node |= ids.is_empty() && *selector != Selector::Rest;
            named.extend(&ids);
            Ok::<_, std::convert::Infallible>(ids)
        });
        let Ok(fault) = found;
        let takes_effect_later = fault.view().is_some() || fault.takes_effect_later();
        // Network faults take effect on messages, disk faults on syncs: they are counted at the
        // end. A fault with a selector that matches no node is reported, although it applies to the
        // others.
        let counts_now = takes_effect_later && !names_no_node;
        self.inject(fault, event) + u64::from(counts_now)
    }

    fn direct(&mut self, direct: &Direct) -> u64 {
        let filter = Filter {
            action: direct.action,
            kind: direct.kind.clone(),
            from: direct.from.as_ref().map(|nodes| self.find(nodes)),
            to: direct.to.as_ref().map(|nodes| self.find(nodes)),
            left: direct.count,
        };
        // The newest directive comes first: it may be an exception to an older one.
        self.network.filters.insert(0, filter);
        self.network.update_flags();
        1
    }

    /// Delivers all held messages, and stops holding or dropping any.
    pub(super) fn end_filters(&mut self) {
        self.network.filters.clear();
        self.release_held(&Release { kind: None, from: None, to: None, count: None, drop: false });
    }

    fn release_held(&mut self, release: &Release) -> u64 {
        let from = release.from.as_ref().map(|nodes| self.find(nodes));
        let to = release.to.as_ref().map(|nodes| self.find(nodes));
        let fits = |_, envelope: crate::engine::in_flight::Envelope<&N::Message>| {
            release.kind.as_ref().is_none_or(|kind| kind == envelope.message.kind())
                && from.as_ref().is_none_or(|nodes| nodes.contains(&envelope.from))
                && to.as_ref().is_none_or(|nodes| nodes.contains(&envelope.to))
        };
        let mut n = 0;
        while release.count.is_none_or(|count| n < u64::from(count))
            && let Some(index) = self.mail.find_held(fits)
        {
            self.mail.unhold(index);
            n += 1;
            self.release_message(index, release.drop);
        }
        // Later messages are not held, either.
        if release.count.is_none() {
            let kind = release.kind.as_deref();
            let from = from.as_deref();
            let to = to.as_deref();
            n += self.network.end_holds(kind, from, to);
            self.plan.late.keep_rules_of(&self.network.filters);
        }
        n
    }
}

fn missed_steps(executed: &[bool]) -> Vec<u32> {
    (0_u32..).zip(executed).filter(|(_, executed)| !**executed).map(|(step, _)| step).collect()
}

fn length<T>(list: &[T]) -> u64 {
    u64::try_from(list.len()).unwrap_or(u64::MAX)
}
