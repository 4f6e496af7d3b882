//! Clients. Each sends one request at a time to its server, and never repeats it.

use std::collections::BTreeMap;

use history_checkers::KafkaCall;
use sim_engine::{Action, Ending, Fault, Never, NodeId, NodeList, OpId, Operation, Selector};

use super::call::{Call, Positions};
use super::config::{Role, servers};
use super::facts::Fact;
use super::message::{Message, excerpt};
use super::node::{Step, Timer};

/// A client.
#[derive(Debug, Default)]
pub(super) struct Client {
    /// All its requests, with their results.
    pub(super) calls: BTreeMap<OpId, Call>,
    open: Option<(OpId, Operation, Message)>,
    positions: Positions,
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
    pub(super) fn invoke(&mut self, step: &mut Step<'_, '_>, op: OpId, operation: Operation) {
        let (config, nodes) = (step.cx.config(), step.cx.node_list());
        let Some(call) = Call::new(config.workload, operation, &self.positions) else {
            return step.out.finish(op, Ending::Failed("not-supported"));
        };
        if matches!(&call, Call::Kafka(KafkaCall::CommitOffsets(offsets)) if offsets.is_empty()) {
            return step.out.finish(op, Ending::Failed("nothing polled"));
        }
        let mut body = call.body();
        self.calls.insert(op, call);
        // Ids begin at 1: for the Go library, 0 is the absence of an id.
        body["msg_id"] = self.calls.len().into();
        let server = contact(nodes, step.cx.id());
        let request = Message::new(step.name(), nodes.name(server), body);
        self.open = Some((op, operation, request.clone()));
        step.send(server, request);
        step.out.set_timer(Timer::Timeout, config.client_give_up);
    }

    pub(super) fn give_up(&mut self, step: &mut Step<'_, '_>) {
        if let Some((op, ..)) = self.open.take() {
            step.out.finish(op, Ending::Unknown("timeout"));
        }
    }

    /// Completes the open operation if the message is its reply.
    pub(super) fn receive(
        &mut self,
        step: &mut Step<'_, '_>,
        reply: &Message,
    ) -> Result<(), String> {
        let id = &reply.body["in_reply_to"];
        let open = self.open.take_if(|(.., request)| request.body["msg_id"] == *id);
        let Some((op, operation, request)) = open else { return Ok(()) };
        let Some(call) = self.calls.get_mut(&op) else { return Ok(()) };
        let server = excerpt(&reply.src, 20);
        let ending = call.complete(request.type_name(), reply).map_err(|rule| {
            let body = excerpt(&reply.body.to_string(), 200);
            format!("received `{body}` from {server} in reply to `{operation}`: {rule}")
        })?;
        if let Call::Kafka(KafkaCall::Poll { messages, .. }) = call {
            let last = messages.iter().filter_map(|(key, log)| Some((key.clone(), log.last()?.0)));
            self.positions.extend(last.map(|(key, offset)| (key, offset.saturating_add(1))));
        }
        step.out.cancel_timer(Timer::Timeout);
        let (request, reply) = (operation.to_string(), reply.to_string());
        step.out.emit(Fact::Answered { server, request, reply });
        step.out.finish(op, ending);
        Ok(())
    }
}
