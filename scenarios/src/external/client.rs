//! Clients. Each sends one request at a time to its server, and never repeats it.

use std::collections::{BTreeMap, VecDeque};

use history_checkers::KafkaCall;
use sim_engine::{
    Action, Duration, Ending, Fault, Instant, Never, NodeId, NodeList, OpId, Operation,
    PlannedOperation, Selector,
};

use super::call::{Call, Positions};
use super::config::{Role, servers};
use super::drain::Drain;
use super::facts::Fact;
use super::keys::Keys;
use super::message::{Message, excerpt};
use super::node::{Step, Timer};
use super::record::UNSENT;

/// How often a client with a request checks whether the servers are initialized.
const READINESS_INTERVAL: Duration = Duration::millis(5);

/// A reply within this time is no outage.
const PROMPT: Duration = Duration::millis(100);

/// A client.
#[derive(Debug, Default)]
pub(super) struct Client {
    /// The requests of its operations, with their results. Only a poll has several.
    pub(super) calls: BTreeMap<OpId, Vec<Call>>,
    /// Its operations, with the keys and values that they got.
    pub(super) as_sent: BTreeMap<OpId, Operation>,
    /// The operations that it has not begun, in order.
    pub(super) planned: VecDeque<PlannedOperation>,
    /// For a final poll, the time up to which each of its requests was answered promptly.
    pub(super) served_until: BTreeMap<OpId, Instant>,
    open: Option<Open>,
    /// The number of its requests.
    sent: u64,
    positions: Positions,
    drain: Option<Drain>,
    has_begun_finals: bool,
}

/// An operation without a result.
#[derive(Clone, Copy, Debug)]
struct Open {
    op: OpId,
    operation: Operation,
    /// It counts for the messages per operation.
    is_measured: bool,
    is_sent: bool,
    /// The time of the invocation, or of the last reply in a series of prompt ones.
    served_until: Instant,
}

/// Returns the number of a client: 0 for `c1`.
pub(super) fn number(name: &str) -> Option<usize> {
    name.strip_prefix('c')?.parse::<usize>().ok()?.checked_sub(1)
}

/// Returns the server of a client.
pub(super) fn contact(nodes: &NodeList<Role>, client: NodeId) -> NodeId {
    let servers = servers(nodes);
    servers[number(nodes.name(client)).unwrap_or(0) % servers.len()]
}

/// Moves each client to its server's side of a partition. On the other side it would test nothing.
pub(crate) fn keep_clients_connected(action: &mut Action<Never>, nodes: &NodeList<Role>) {
    let Action::Fault(Fault::Partition(partition)) = action else { return };
    let anchor = |id| if nodes.node_spec(id).is_client { contact(nodes, id) } else { id };
    let is_in = |group: &[Selector], id| group.contains(&Selector::Node(id));
    let side = |has: &dyn Fn(NodeId) -> bool| -> Vec<_> {
        nodes.ids().filter(|id| has(anchor(*id))).map(Selector::Node).collect()
    };
    let mut groups: Vec<_> = partition.groups.iter().map(|it| side(&|id| is_in(it, id))).collect();
    // A group that had only clients isolates the server of its first one instead.
    if let Some(empty) = groups.iter().position(Vec::is_empty) {
        let server = nodes.ids().find(|id| is_in(&partition.groups[empty], *id)).map(anchor);
        groups = vec![side(&|id| Some(id) == server), side(&|id| Some(id) != server)];
    }
    // A single server can only be separated from its clients.
    if !groups.iter().any(Vec::is_empty) {
        partition.groups = groups;
    }
}

impl Client {
    /// Returns `true` if it has ended all its operations.
    pub(super) fn is_done(&self) -> bool {
        self.planned.is_empty() && self.open.is_none()
    }

    pub(super) fn invoke(
        &mut self,
        step: &mut Step<'_, '_>,
        keys: &mut Keys,
        op: OpId,
        operation: Operation,
    ) {
        let config = step.cx.config();
        let now = step.cx.monotonic();
        let is_final = config.is_final(now);
        let is_planned = self.planned.front().is_some_and(|next| next.operation == operation);
        let planned = if is_planned { self.planned.pop_front() } else { None };
        if is_final && planned.is_some_and(|planned| !config.is_final(planned.at)) {
            step.tally.dropped += 1;
            return step.out.finish(op, UNSENT);
        }
        let Some(mut call) = Call::new(config.workload, operation) else {
            return step.out.finish(op, Ending::Failed("not-supported"));
        };
        keys.assign(&mut call, config, &self.positions);
        if matches!(&call, Call::Kafka(KafkaCall::CommitOffsets(offsets)) if offsets.is_empty()) {
            return step.out.finish(op, UNSENT);
        }
        if is_final && matches!(call, Call::Kafka(KafkaCall::Poll { .. })) {
            let client = number(step.name()).unwrap_or(0);
            let begin = || Drain::new(keys.logs.iter().cloned(), client, now);
            call = self.drain.get_or_insert_with(begin).next(now).unwrap_or(call);
        }
        // Maelstrom has one final read of a set for each client. More would lower its cost.
        let is_extra = self.has_begun_finals && config.workload.is_set();
        self.has_begun_finals = is_final;
        let is_measured = config.is_measured(now) && !is_extra;
        let operation = call.as_sent().unwrap_or(operation);
        self.as_sent.insert(op, operation);
        self.calls.insert(op, vec![call]);
        self.open = Some(Open { op, operation, is_measured, is_sent: false, served_until: now });
        self.send(step);
    }

    /// Sends the last request of the open operation, once all servers are initialized.
    pub(super) fn send(&mut self, step: &mut Step<'_, '_>) {
        let Some(open) = &mut self.open else { return };
        let Some(call) = self.calls.get(&open.op).and_then(|calls| calls.last()) else { return };
        if !step.is_ready {
            return step.out.set_timer(Timer::Init, READINESS_INTERVAL);
        }
        let is_commit_of_poll =
            open.is_sent && matches!(call, Call::Kafka(KafkaCall::CommitOffsets(_)));
        open.is_sent = true;
        step.tally.operations += u64::from(open.is_measured && !is_commit_of_poll);
        step.tally.client_messages += u64::from(open.is_measured);
        // Ids begin at 1: for the Go library, 0 is the absence of an id.
        self.sent += 1;
        let mut body = call.body();
        body["msg_id"] = self.sent.into();
        let nodes = step.cx.node_list();
        let server = contact(nodes, step.cx.id());
        step.send(server, Message::new(step.name(), nodes.name(server), body));
        step.out.set_timer(Timer::Timeout, step.cx.config().client_give_up);
    }

    pub(super) fn give_up(&mut self, step: &mut Step<'_, '_>) {
        if let Some(open) = self.open.take() {
            step.out.finish(open.op, Ending::Unknown("timeout"));
        }
    }

    /// Completes the open request if the message is its reply.
    pub(super) fn receive(
        &mut self,
        step: &mut Step<'_, '_>,
        reply: &Message,
    ) -> Result<(), String> {
        let is_awaited = reply.body["in_reply_to"] == self.sent;
        let Some(mut open) = self.open.take_if(|open| open.is_sent && is_awaited) else {
            return Ok(());
        };
        let Open { op, operation, .. } = open;
        let Some(call) = self.calls.get_mut(&op).and_then(|calls| calls.last_mut()) else {
            return Ok(());
        };
        let server = excerpt(&reply.src, 20);
        let ending = call.complete(call.type_name(), reply).map_err(|rule| {
            let body = excerpt(&reply.body.to_string(), 200);
            format!("received `{body}` from {server} in reply to `{operation}`: {rule}")
        })?;
        step.tally.client_messages += u64::from(open.is_measured);
        step.check_fields(reply, call.result_field());
        if let Call::Kafka(KafkaCall::Poll { messages, .. }) = call {
            let last = messages.iter().filter_map(|(key, log)| Some((key.clone(), log.last()?.0)));
            let last: Positions = last.collect();
            let after = last.iter().map(|(key, offset)| (key.clone(), offset.saturating_add(1)));
            self.positions.extend(after);
            let next = match &mut self.drain {
                _ if !matches!(ending, Ending::Ok(_)) => None,
                Some(drain) => {
                    drain.advance(call);
                    drain.next(step.cx.monotonic())
                }
                None => (step.cx.config().commits_polls && !last.is_empty())
                    .then_some(Call::Kafka(KafkaCall::CommitOffsets(last))),
            };
            if let Some(next) = next {
                let now = step.cx.monotonic();
                if self.drain.is_some() && now < open.served_until + PROMPT {
                    open.served_until = now;
                    self.served_until.insert(op, now);
                }
                self.calls.entry(op).or_default().push(next);
                self.open = Some(open);
                self.send(step);
                return Ok(());
            }
        }
        step.out.cancel_timer(Timer::Timeout);
        let request = operation.to_string();
        let reply = reply.to_string();
        step.out.emit(Fact::Answered { server, request, reply });
        step.out.finish(op, ending);
        Ok(())
    }
}
