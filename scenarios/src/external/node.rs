//! The node type of the engine, and the session that holds the state of all nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_engine::{
    ClientCommand, Effects, Event, Never, Node, NodeId, NodeView, Operation, Role as _, RoleClass,
    Standing, StepContext,
};

use super::client::Client;
use super::config::{Config, Role};
use super::facts::Fact;
use super::message::Message;
use super::process::Launcher;
use super::server::Server;
use super::services::Services;

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, protocols::kit::Timer)]
pub(crate) enum Timer {
    /// A request of a client, or `init`, has no reply.
    Timeout,
    /// The program has written something, or exited, while it had no input.
    Own,
    /// A reply of `sim-clock` is due.
    Sleep(u64),
    /// A reply of a service that is not a node, or a message to the server itself, is due.
    Local(u64),
}

/// The state of a run.
#[derive(Debug, Default)]
pub(super) struct Session {
    pub(super) servers: BTreeMap<NodeId, Server>,
    pub(super) clients: BTreeMap<NodeId, Client>,
    pub(super) services: Services,
    pub(super) launcher: Launcher,
    /// What the ended processes of each server wrote to stderr.
    pub(super) logs: BTreeMap<NodeId, Vec<u8>>,
    /// A program has violated the protocol.
    pub(super) has_failed: bool,
    delivered: BTreeSet<u64>,
}

/// The session, for the nodes, the invariants and the driver of one run.
#[derive(Clone, Debug, Default)]
pub(super) struct SharedSession(Arc<Mutex<Session>>);

impl SharedSession {
    pub(super) fn lock(&self) -> MutexGuard<'_, Session> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The context and the effects of a step.
pub(super) struct Step<'s, 'c> {
    pub(super) cx: &'s mut StepContext<'c, Proxy>,
    pub(super) out: &'s mut Effects<Proxy>,
}

impl<'c> Step<'_, 'c> {
    pub(super) fn name(&self) -> &'c str {
        &self.cx.node_spec().name
    }

    pub(super) fn send(&mut self, to: NodeId, mut message: Message) {
        message.nonce = self.cx.nonce();
        self.out.send(to, message);
    }
}

impl Session {
    /// Ends the processes of a server.
    pub(super) fn kill(&mut self, id: NodeId) {
        if let Some(server) = self.servers.remove(&id) {
            self.logs.entry(id).or_default().extend(self.launcher.kill(server.process));
        }
    }

    /// The requests of clients and those to services are not idempotent, so only messages between
    /// servers may arrive twice.
    fn is_duplicate(&mut self, step: &Step<'_, '_>, message: &Message) -> bool {
        let nodes = step.cx.node_list();
        let role = |name| nodes.find(name).map(|id| nodes.node_spec(id).role);
        let roles = [role(&message.src), role(&message.dest)];
        roles != [Some(Role::Server {}); 2] && !self.delivered.insert(message.nonce)
    }

    /// Processes an event. An error continues a sentence about the node.
    fn step(&mut self, step: &mut Step<'_, '_>, event: Event<Proxy>) -> Result<(), String> {
        let id = step.cx.id();
        match (step.cx.node_spec().role, event) {
            (_, Event::Message { message, .. }) if self.is_duplicate(step, &message) => {}
            (Role::Server {}, event) => {
                if event == Event::Started {
                    self.kill(id);
                    self.servers.insert(id, Server::start(step, &mut self.launcher)?);
                }
                if let Some(server) = self.servers.get_mut(&id) {
                    server.step(step, &mut self.services, event)?;
                }
            }
            (Role::Service {}, Event::Message { from, message }) => {
                let reply = self.services.execute(step.cx, &message);
                step.send(step.cx.node_list().find(&reply.dest).unwrap_or(from), reply);
            }
            (Role::Service {}, _) => {}
            (Role::Client {}, event) => {
                let client = self.clients.entry(id).or_default();
                match event {
                    Event::Command { op, command } => client.invoke(step, op, command.0),
                    Event::Message { message, .. } => client.receive(step, &message)?,
                    Event::Timer(_) => client.give_up(step),
                    _ => {}
                }
            }
        }
        Ok(())
    }
}

/// Any operation: the workload determines which ones are valid.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Command(Operation);

impl ClientCommand for Command {
    fn from_operation(operation: &Operation) -> Option<Self> {
        Some(Self(*operation))
    }
}

/// Stands for a node of the session in the engine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Proxy(Role);

impl Node for Proxy {
    type Config = Config;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Timer;
    type Durable = ();
    type Command = Command;
    type Admin = Never;
    type Fact = Fact;

    fn boot(cx: &StepContext<'_, Self>, (): &()) -> Self {
        Self(cx.node_spec().role)
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        out: &mut Effects<Self>,
    ) {
        let mut session = cx.config().session.lock();
        if !session.has_failed
            && let Err(what) = session.step(&mut Step { cx, out }, event)
        {
            session.has_failed = true;
            out.emit(Fact::Failed { what });
        }
    }

    fn standing(&self) -> Standing {
        let class = if self.0.is_client() { RoleClass::Client } else { RoleClass::Follower };
        Standing { role: self.0.kind(), class, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }
}
