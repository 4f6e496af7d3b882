//! An index of a trace by messages, states, faults and operations.
//!
//! Events with an unknown node or message are skipped.

use std::collections::BTreeMap;

use sim_engine::{
    CauseGraph, Chain, ChainLink, DropCause, Duration, Ending, EventId, EventKind, FaultView, How,
    Instant, NodeId, NodeView, OpId, Operation, Standing, Trace, TraceEvent,
};

use crate::report::Report;

/// A message with its end.
#[derive(Clone, Debug)]
pub(crate) struct Message<'a> {
    pub(crate) id: EventId,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) sent_at: Instant,
    pub(crate) kind: &'static str,
    pub(crate) label: &'a str,
    pub(crate) epoch: Option<u64>,
    pub(crate) routine: bool,
    pub(crate) cause: Option<EventId>,
    pub(crate) fate: Fate,
    /// The original, if this is a duplicate.
    pub(crate) copy_of: Option<EventId>,
}

/// How a message ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Arrived { at: Instant, event: EventId },
    Lost { at: Instant, why: DropCause },
    InFlight,
}

/// An interval in which the state of a node does not change.
#[derive(Clone, Debug)]
pub(crate) struct StateSpan {
    pub(crate) node: NodeId,
    pub(crate) from: Instant,
    pub(crate) to: Instant,
    pub(crate) standing: Standing,
}

/// An interval in which a node is down.
#[derive(Clone, Debug)]
pub(crate) struct Down<'a> {
    pub(crate) node: NodeId,
    pub(crate) from: Instant,
    /// `None` if it does not restart.
    pub(crate) to: Option<Instant>,
    /// False before the first start.
    pub(crate) is_crash: bool,
    /// The contents of its disk, if the protocol shows them.
    pub(crate) disk_view: Option<&'a NodeView>,
}

/// A client operation.
#[derive(Clone, Debug)]
pub(crate) struct Op<'a> {
    pub(crate) id: OpId,
    pub(crate) client: NodeId,
    pub(crate) operation: &'a Operation,
    pub(crate) from: Instant,
    pub(crate) invoked: EventId,
    pub(crate) end: Option<(Instant, EventId, &'a Ending)>,
}

/// A fault with a duration.
#[derive(Clone, Debug)]
pub(crate) struct Condition<'a> {
    pub(crate) event: EventId,
    pub(crate) from: Instant,
    pub(crate) to: Option<Instant>,
    pub(crate) view: &'a FaultView,
}

/// A timer that fired.
#[derive(Clone, Debug)]
pub(crate) struct Fired {
    pub(crate) event: EventId,
    pub(crate) node: NodeId,
    pub(crate) timer: &'static str,
    pub(crate) at: Instant,
    pub(crate) waited: Duration,
}

/// An indexed trace.
#[derive(Clone, Debug)]
pub(crate) struct Scene<'a> {
    pub(crate) trace: &'a Trace,
    pub(crate) messages: Vec<Message<'a>>,
    pub(crate) states: Vec<StateSpan>,
    pub(crate) downs: Vec<Down<'a>>,
    pub(crate) ops: Vec<Op<'a>>,
    pub(crate) conditions: Vec<Condition<'a>>,
    pub(crate) fired: Vec<Fired>,
    pub(crate) views: Vec<(NodeId, Instant, &'a NodeView)>,
    /// All events but views, by id.
    pub(crate) causes: BTreeMap<EventId, &'a TraceEvent>,
    /// The violation that is explained.
    pub(crate) violation: Option<&'a TraceEvent>,
    /// Its causal chain.
    pub(crate) chain: Chain,
}

impl<'a> Scene<'a> {
    /// Indexes the trace of a run.
    pub(crate) fn of(report: &'a Report) -> Self {
        let trace = &report.trace;
        let mut scene = Self {
            trace,
            messages: Vec::new(),
            states: Vec::new(),
            downs: Vec::new(),
            ops: Vec::new(),
            conditions: Vec::new(),
            fired: Vec::new(),
            views: Vec::new(),
            causes: BTreeMap::new(),
            violation: report.explained_violation().map(|(event, _)| event),
            chain: Chain::default(),
        };
        if let Some(violation) = scene.violation {
            scene.chain = Chain::of(trace, &CauseGraph::of(trace), violation.id);
        }
        let mut builder = Builder { scene: &mut scene, by_id: BTreeMap::new() };
        for event in &trace.events {
            builder.add(event);
        }
        builder.close();
        scene
    }

    /// All events, without those of unknown nodes.
    pub(crate) fn events(&self) -> impl Iterator<Item = &'a TraceEvent> + use<'a> {
        let n = self.trace.node_list.len();
        self.trace.events.iter().filter(move |event| event.node.is_none_or(|id| id.index() < n))
    }

    /// The time of the first fault or crash.
    pub(crate) fn first_fault(&self) -> Option<Instant> {
        let begins = self.conditions.iter().map(|condition| condition.from);
        let crashes = self.downs.iter().filter(|down| down.is_crash).map(|down| down.from);
        begins.chain(crashes).min()
    }

    /// The message of a link of the causal chain.
    pub(crate) fn message_of(&self, link: &ChainLink) -> Option<EventId> {
        match link.how {
            How::Message => Some(link.from),
            How::Lost => {
                let EventKind::Dropped { message, .. } = self.causes.get(&link.to)?.what else {
                    return None;
                };
                Some(message)
            }
            How::Timer | How::Kept | How::Missed => None,
        }
    }

    /// The message with this id.
    pub(crate) fn message(&self, id: EventId) -> Option<&Message<'a>> {
        self.messages
            .binary_search_by_key(&id, |message| message.id)
            .ok()
            .map(|i| &self.messages[i])
    }

    /// The message whose delivery is this event or, on the same node, led to it.
    pub(crate) fn received(&self, event: EventId) -> Option<&Message<'a>> {
        const HOPS_MAX: usize = 4;
        let causes = std::iter::successors(self.causes.get(&event), |e| self.causes.get(&e.cause?));
        let causes = causes.take_while(|e| !matches!(e.what, EventKind::TimerFired { .. }));
        causes.take(HOPS_MAX).find_map(|event| {
            let EventKind::Delivered { message, .. } = event.what else { return None };
            self.message(message)
        })
    }

    /// The message to which this one replies.
    pub(crate) fn request_of(&self, reply: &Message<'_>) -> Option<&Message<'a>> {
        self.received(reply.cause?).filter(|request| request.from == reply.to)
    }

    /// The sender and the time of a request: the same for a round and all replies to it.
    pub(crate) fn exchange_of(&self, message: &Message<'a>) -> (NodeId, Instant) {
        let request = self.request_of(message).unwrap_or(message);
        (request.from, request.sent_at)
    }

    /// True if the node is a client.
    pub(crate) fn is_client(&self, id: NodeId) -> bool {
        id.index() < self.trace.node_list.len() && self.trace.node_list.node_spec(id).is_client
    }

    /// The state of a node at a time.
    pub(crate) fn standing(&self, node: NodeId, at: Instant) -> Option<Standing> {
        self.states
            .iter()
            .rfind(|state| state.node == node && state.from <= at && at <= state.to)
            .map(|state| state.standing)
    }

    /// True if a node is down at a time.
    pub(crate) fn is_down(&self, node: NodeId, at: Instant) -> bool {
        self.downs
            .iter()
            .any(|down| down.node == node && down.from <= at && down.to.is_none_or(|to| at < to))
    }

    /// The disk contents of a node that is down at a time, if the protocol shows them.
    pub(crate) fn disk_view(&self, node: NodeId, at: Instant) -> Option<&'a NodeView> {
        let is_it = |down: &&Down<'_>| {
            down.node == node && down.from <= at && down.to.is_none_or(|to| at < to)
        };
        self.downs.iter().rfind(is_it)?.disk_view
    }

    /// The last view of a node up to a time, since its last start.
    pub(crate) fn view(&self, node: NodeId, at: Instant) -> Option<&'a NodeView> {
        self.views
            .iter()
            .rfind(|(of, when, _)| *of == node && *when <= at)
            .map(|(_, _, view)| *view)
    }
}

struct Builder<'s, 'a> {
    scene: &'s mut Scene<'a>,
    by_id: BTreeMap<EventId, usize>,
}

impl<'a> Builder<'_, 'a> {
    fn add(&mut self, event: &'a TraceEvent) {
        let n = self.scene.trace.node_list.len();
        if !matches!(event.what, EventKind::Viewed(_)) {
            self.scene.causes.entry(event.id).or_insert(event);
        }
        match (event.node, &event.what) {
            (_, EventKind::FaultBegan(view)) => self.scene.conditions.push(Condition {
                event: event.id,
                from: event.at,
                to: None,
                view,
            }),
            (_, EventKind::FaultEnded { began, .. }) => {
                if let Some(open) = self.scene.conditions.iter_mut().find(|t| t.event == *began) {
                    open.to = Some(event.at.max(open.from));
                }
            }
            (Some(node), what) if node.index() < n => {
                self.add_message(event, node, what);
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
            self.by_id.insert(event.id, self.scene.messages.len());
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
            });
        } else if let EventKind::Duplicated { message } = what
            && let Some(original) = self.by_id.get(message).map(|i| self.scene.messages[*i].clone())
        {
            self.by_id.insert(event.id, self.scene.messages.len());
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
        self.by_id.get(message).is_some_and(|i| !self.scene.messages[*i].routine)
    }

    fn end(&mut self, message: EventId, fate: impl Fn(Instant) -> Fate) {
        if let Some(i) = self.by_id.get(&message) {
            let sent = &mut self.scene.messages[*i];
            sent.fate = fate(sent.sent_at);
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
                let (from, to) = (Instant::ZERO, Some(event.at));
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
            let (at, waited) = (event.at, *waited);
            self.scene.fired.push(Fired { event: event.id, node, timer, at, waited });
        } else if let EventKind::Viewed(view) = what
            && let Some(down) = self.scene.downs.iter_mut().rfind(|down| down.node == node)
            && down.to.is_none()
        {
            down.disk_view = Some(view);
        } else if let EventKind::Viewed(view) = what {
            self.scene.views.push((node, event.at, view));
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
        for state in &mut self.scene.states {
            if state.to == Instant::NEVER {
                state.to = end.max(state.from);
            }
        }
    }
}
