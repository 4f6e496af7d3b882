//! Compares the reply to a command with the reply that the state of its node demands.

use sim_engine::{
    Delivery, EventId, Instant, Invariant, InvariantInfo, Moment, NodeId, Released, Violation,
};

use super::duties::{Case, Duty};
use super::earlier::Earlier;
use super::manual::ManualFailovers;
use super::violation;
use crate::kit::safety;
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::evidence::{Output, Step, member};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::invariants::slot;
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::state::cluster::CommandLine;
use crate::redis::state::{Command, Item};

/// Judges a command only if its node handles it in the step of its arrival.
#[derive(Debug, Default)]
pub(super) struct RepliesFollowTables {
    earlier: Earlier,
    /// The command that each node has received since its last step.
    requests: Vec<Option<Request>>,
    /// The replies of each node that wait for its disk, oldest first.
    debts: Vec<Vec<Debt>>,
    failovers: ManualFailovers,
    exercised: u64,
}

#[derive(Clone, Debug)]
struct Request {
    caller: Caller,
    command: Command,
    /// What the node had under the keys of a `RESTORE`.
    copies: Vec<Item>,
}

#[derive(Clone, Debug)]
enum Caller {
    /// With the text of the command.
    Administrator(String),
    /// With the number of the command.
    Client(NodeId, u64),
}

#[derive(Clone, Debug)]
struct Debt {
    step: EventId,
    caller: Caller,
    duty: Duty,
}

impl Debt {
    fn is_answered_by(&self, released: &Released<RedisNode>) -> bool {
        if released.cause != self.step {
            return false;
        }
        match (&self.caller, Output::of(released)) {
            (Caller::Administrator(text), Output::Fact(ClusterFact::Reply { command, .. })) => {
                text == command
            }
            (Caller::Client(client, asked), Output::Sent(to, Message::Reply { number, .. })) => {
                *client == to && asked == number
            }
            _ => false,
        }
    }
}

/// The text of a reply that is an error or a redirect.
fn error(released: &Released<RedisNode>) -> Option<String> {
    match Output::of(released) {
        Output::Fact(ClusterFact::Reply { reply, .. }) => {
            reply.strip_prefix("\"(error) ").map(str::to_owned)
        }
        Output::Sent(_, Message::Reply { reply, .. }) => reply.error_text(),
        _ => None,
    }
}

impl RepliesFollowTables {
    pub(super) const INFO: InvariantInfo = safety(
        "replies-follow-tables",
        "replies follow the table",
        "a node serves, redirects or refuses a command as its table demands, and a CLUSTER command \
         that it accepts takes effect",
    );

    fn debt(&self, look: &Step<'_>, request: Request) -> Option<Debt> {
        let case = Case::new(look, self.earlier.of(look)?)?;
        let duty = case.duty(&request.command, &request.copies)?;
        Some(Debt { step: look.event, caller: request.caller, duty })
    }
}

impl Invariant<RedisNode> for RepliesFollowTables {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn commanded(&mut self, _: Instant, node: NodeId, admin: &Admin) {
        self.failovers.commanded(node);
        if let Admin::Run(command) | Admin::Cli(CommandLine { command, .. }) = admin {
            let caller = Caller::Administrator(admin.to_string());
            let request = Request { caller, command: command.clone(), copies: Vec::new() };
            *slot(&mut self.requests, node) = Some(request);
        }
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.failovers.delivered(delivery);
        let Message::Command { number, command } = delivery.message else { return };
        let Some(node) = member(delivery.memory(delivery.to)) else { return };
        let restored = delivery.message.restored().iter();
        let copies = restored.filter_map(|(key, _)| node.server.keyspace().get(*key).copied());
        let caller = Caller::Client(delivery.from, *number);
        let request = Request { caller, command: command.clone(), copies: copies.collect() };
        *slot(&mut self.requests, delivery.to) = Some(request);
    }

    fn look(&mut self, look: &Step<'_>) -> Result<(), Violation> {
        let request = slot(&mut self.requests, look.node).take();
        if look.moment == Moment::Boot {
            slot(&mut self.debts, look.node).clear();
        }
        if let Some(debt) = request.and_then(|it| self.debt(look, it)) {
            slot(&mut self.debts, look.node).push(debt);
        }
        let failover = self.failovers.look(look, self.earlier.of(look).is_some());
        self.earlier.note(look);
        let debts = slot(&mut self.debts, look.node);
        if debts.is_empty() {
            return failover;
        }
        for released in look.released {
            let Some(index) = debts.iter().position(|it| it.is_answered_by(released)) else {
                continue;
            };
            let duty = debts[index].duty;
            // Effects leave in order, so the earlier commands had to wait and are not judged.
            debts.drain(..=index);
            self.exercised += 1;
            if let Some(what) = duty.breach(error(released).as_deref()) {
                return Err(violation(look, released.id, what));
            }
        }
        failover
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
