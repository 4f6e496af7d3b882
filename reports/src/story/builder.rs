//! Fills a scene from the events of a trace.

use std::collections::BTreeSet;

use sim_engine::{EventId, EventKind, Instant, Meaning, NodeId, RoleClass, TraceEvent};

use super::holdings::Holding;
use super::lookup::ByNode;
use super::scene::{Condition, Down, Fate, Fired, Message, Op, Scene, StateSpan};
use super::sides::blocks;
use crate::sort::{IntoSet, Sort};

/// Adds all events of its trace to an empty scene.
pub(super) fn fill(scene: &mut Scene<'_>) {
    let trace = scene.trace;
    let mut builder = Builder { scene };
    for event in &trace.events {
        builder.add(event);
    }
    builder.close();
    add_unstarted(scene);
    end_at_cuts(scene);
    index(scene);
}

fn index(scene: &mut Scene<'_>) {
    scene.states_by_node = ByNode::of(scene.states.iter().map(|state| (state.node, state.from)));
    scene.views_by_node = ByNode::of(scene.views.iter().map(|(node, at, _)| (*node, *at)));
    if !scene.by_time.is_sorted_by_key(|event| event.at) {
        scene.by_time.order_by(|event| event.at);
    }
    let begins = scene.conditions.iter().map(|condition| condition.from);
    let crashes = scene.downs.iter().filter(|down| down.is_crash).map(|down| down.from);
    scene.first_fault = begins.chain(crashes).min();
}

/// A late node that no step starts is down for the whole run.
fn add_unstarted(scene: &mut Scene<'_>) {
    let starts = scene.events().filter(|event| matches!(event.what, EventKind::Started { .. }));
    let started: BTreeSet<NodeId> = starts.filter_map(|event| event.node).into_set();
    if started.is_empty() || scene.trace.forgotten > 0 {
        return;
    }
    let has_state = scene.states.iter().map(|state| state.node).into_set();
    let never = scene.trace.node_list.ids().filter(|id| !started.contains(id));
    for node in never.filter(|id| !has_state.contains(id)) {
        let from = Instant::ZERO;
        scene.downs.push(Down { node, from, to: None, is_crash: false, disk_view: None });
    }
}

/// A link repeats a message that meets a cut or a dead machine. If it never arrives, it is lost
/// there.
fn end_at_cuts(scene: &mut Scene<'_>) {
    for message in &mut scene.messages {
        let at = message.sent_at;
        let has_waited = match message.fate {
            Fate::Arrived { .. } => false,
            Fate::Lost { at: dropped, .. } => at < dropped,
            Fate::InFlight => true,
        };
        let began = scene.conditions.iter().filter(|it| it.event < message.id);
        let mut active = began.filter(|it| it.to.is_none_or(|to| at < to));
        let mut downs = scene.downs.iter().filter(|down| down.node == message.to);
        let is_down = |down: &Down<'_>| down.from <= at && down.to.is_none_or(|to| at < to);
        let meets_dead_machine = matches!(message.fate, Fate::InFlight) && downs.any(is_down);
        if meets_dead_machine {
            message.fate = Fate::Lost { at, why: sim_engine::DropCause::Down };
        } else if has_waited
            && let Some(why) = active.find_map(|it| blocks(it.view, message.from, message.to))
        {
            message.fate = Fate::Lost { at, why };
        }
    }
}

struct Builder<'s, 'a> {
    scene: &'s mut Scene<'a>,
}

impl<'a> Builder<'_, 'a> {
    fn add(&mut self, event: &'a TraceEvent) {
        let n = self.scene.trace.node_list.len();
        if !matches!(event.what, EventKind::Viewed(_)) {
            self.scene.causes.get_or_insert(event.id, event);
            if event.node.is_none_or(|node| node.index() < n) {
                self.scene.by_time.push(event);
                self.scene.has_captions |=
                    matches!(event.what, EventKind::Step { say: Some(_), .. });
            }
        }
        match (event.node, &event.what) {
            (_, EventKind::FaultBegan(view)) => self.scene.conditions.push(Condition {
                event: event.id,
                from: event.at,
                to: None,
                view,
            }),
            (_, EventKind::FaultEnded { began, .. }) => {
                if let Some(open) = self.scene.conditions.iter_mut().rfind(|t| t.event == *began) {
                    open.to = Some(event.at.max(open.from));
                }
            }
            (Some(node), what) if node.index() < n => {
                self.add_message(event, node, what);
                self.add_new_master(event, node);
                self.add_state(event, node, what);
            }
            (Some(_) | None, _) => {}
        }
    }

    fn add_message(&mut self, event: &'a TraceEvent, node: NodeId, what: &'a EventKind) {
        let n = self.scene.trace.node_list.len();
        if let EventKind::Sent { to, kind, label, epoch, routine, .. } = what
            && to.index() < n
        {
            let routine = *routine && !self.is_reply_to_event(event);
            self.scene.message_indexes.insert(event.id, self.scene.messages.len());
            self.scene.messages.push(Message {
                id: event.id,
                from: node,
                to: *to,
                sent_at: event.at,
                kind,
                label,
                epoch: *epoch,
                routine,
                cause: event.cause,
                fate: Fate::InFlight,
                copy_of: None,
                meanings: self.scene.trace.meanings(event),
            });
        } else if let EventKind::Duplicated { message } = what
            && let Some(original) = self.scene.message(*message).cloned()
        {
            self.scene.message_indexes.insert(event.id, self.scene.messages.len());
            self.scene.messages.push(Message {
                id: event.id,
                copy_of: Some(*message),
                fate: Fate::InFlight,
                ..original
            });
        } else if let EventKind::Delivered { message, .. } = what {
            self.end(*message, |sent| Fate::Arrived { at: event.at.max(sent), event: event.id });
        } else if let EventKind::Dropped { message, why, .. } = what {
            self.end(*message, |sent| Fate::Lost { at: event.at.max(sent), why: *why });
        }
    }

    /// True if a message is a reply to one that is not routine: then neither is the reply.
    fn is_reply_to_event(&self, event: &TraceEvent) -> bool {
        let cause = event.cause.and_then(|cause| self.scene.causes.get(&cause));
        let Some(EventKind::Delivered { message, .. }) = cause.map(|cause| &cause.what) else {
            return false;
        };
        self.scene.message(*message).is_some_and(|request| !request.routine)
    }

    fn end(&mut self, message: EventId, fate: impl Fn(Instant) -> Fate) {
        if let Some(i) = self.scene.message_indexes.get(&message) {
            let sent = &mut self.scene.messages[*i];
            sent.fate = fate(sent.sent_at);
        }
    }

    /// A replica that turns to another leader begins a new state, although its role stays.
    fn add_new_master(&mut self, step: &TraceEvent, node: NodeId) {
        let is_master = |meaning: &&Meaning| matches!(meaning, Meaning::Replicates { .. });
        let Some(master) = self.scene.trace.meanings(step).iter().find(is_master) else { return };
        let open = self.scene.states.iter().rfind(|state| state.node == node);
        let Some(mut state) = open.filter(|state| state.to == Instant::NEVER).cloned() else {
            return;
        };
        let is_state = matches!(step.what, EventKind::StateChanged(_));
        let old = state.meanings.iter_mut().find(|meaning| is_master(&&**meaning));
        if let Some(old) = old.filter(|old| *old != master && !is_state) {
            *old = master.clone();
            self.leave(node, step.at);
            self.scene.states.push(StateSpan { from: step.at, ..state });
        }
    }

    fn add_state(&mut self, event: &'a TraceEvent, node: NodeId, what: &'a EventKind) {
        if let EventKind::StateChanged(standing) = what {
            self.leave(node, event.at);
            self.scene.states.push(StateSpan {
                node,
                from: event.at,
                to: Instant::NEVER,
                standing: *standing,
                meanings: self.scene.trace.meanings(event).to_vec(),
            });
        } else if let EventKind::Crashed { .. } = what {
            self.leave(node, event.at);
            self.scene.downs.push(Down {
                node,
                from: event.at,
                to: None,
                is_crash: true,
                disk_view: None,
            });
        } else if let EventKind::Started { incarnation } = what {
            let is_late = *incarnation == 0 && event.at > Instant::ZERO;
            if is_late && self.scene.trace.forgotten == 0 {
                let from = Instant::ZERO;
                let to = Some(event.at);
                let disk_view = None;
                self.scene.downs.push(Down { node, from, to, is_crash: false, disk_view });
            }
            let open = self.scene.downs.iter_mut().rfind(|down| down.node == node);
            if let Some(down) = open
                && down.to.is_none()
            {
                down.to = Some(event.at.max(down.from));
            }
        } else if let EventKind::Invoked { op, operation } = what {
            self.scene.ops.push(Op {
                id: *op,
                client: node,
                operation,
                from: event.at,
                invoked: event.id,
                end: None,
            });
        } else if let EventKind::Finished { op, ending } = what {
            if let Some(open) = self.scene.ops.iter_mut().rfind(|open| open.id == *op) {
                open.end = Some((event.at.max(open.from), event.id, ending));
            }
        } else if let EventKind::TimerFired { timer, waited } = what {
            let at = event.at;
            let waited = *waited;
            self.scene.fired.push(Fired { event: event.id, node, timer, at, waited });
        } else if let EventKind::Viewed(view) = what
            && let Some(down) = self.scene.downs.iter_mut().rfind(|down| down.node == node)
            && down.to.is_none()
        {
            down.disk_view = Some(view);
        } else if let EventKind::Viewed(view) = what {
            self.scene.views.push((node, event.at, view));
            let meanings = self.scene.trace.meanings(event);
            self.scene.holdings.push(Holding { node, at: event.at, meanings });
        }
    }

    /// Ends the current state of a node.
    fn leave(&mut self, node: NodeId, at: Instant) {
        let open = self.scene.states.iter_mut().rfind(|state| state.node == node);
        if let Some(state) = open
            && state.to == Instant::NEVER
        {
            state.to = at.max(state.from);
        }
    }

    fn close(self) {
        let end = self.scene.trace.end;
        // The judgments of a node that only observes have no hue: it never competes for a role.
        let of_class = |class| {
            let states = self.scene.states.iter().filter(|state| state.standing.class == class);
            states.map(|state| state.node).into_set()
        };
        let members = &of_class(RoleClass::Follower) | &of_class(RoleClass::Leader);
        let observers = &of_class(RoleClass::Observer) - &members;
        let has_epochs = !self.scene.trace.lexicon.epoch_sign.is_empty();
        let first =
            self.scene.states.iter().filter(|s| s.standing.leads && s.from == Instant::ZERO);
        let epochs: BTreeSet<u64> = first.map(|state| state.standing.epoch).into_set();
        self.scene.first_epochs =
            if has_epochs && epochs.len() > 1 { epochs.last().copied() } else { None };
        for state in &mut self.scene.states {
            if !has_epochs
                && state.standing.class == RoleClass::Candidate
                && observers.contains(&state.node)
            {
                state.standing.epoch = 0;
            }
            if state.to == Instant::NEVER {
                state.to = end.max(state.from);
            }
        }
    }
}
