//! What a server replies to the commands of clients.

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, Reads,
    Violation,
};

use super::{has_waited, server, slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::server::Server;
use crate::redis::state::{Command, Item, Reply};

pub(super) const REPLIES_FIT_COMMANDS: InvariantInfo = InvariantInfo {
    name: "replies-fit-commands",
    kind: InvariantKind::Safety,
    statement: "a reply follows from the command and the data of the server; WAIT returns no later \
                than its timeout",
    short: "replies fit commands and data",
};

/// The period of `serverCron`, by which Redis can notice a timeout late.
const SLACK: Duration = Duration::millis(100);

/// Replication is not linearizable, so no check of the history notices a wrong reply.
#[derive(Debug, Default)]
pub(super) struct RepliesFitCommands {
    /// The last command of each client, by server and client.
    requests: Vec<Vec<Option<Request>>>,
    exercised: u64,
}

#[derive(Clone, Debug)]
struct Request {
    number: u64,
    delivered: EventId,
    at: Instant,
    due: Due,
}

#[derive(Clone, Debug)]
enum Due {
    /// The reply, if the server executes the command at once.
    Reply(Reply),
    /// The timeout of a `WAIT`.
    Within(Duration),
}

/// Returns what a server owes for the command of this delivery.
fn due(delivery: &Delivery<'_, RedisNode>, own: &Server, command: &Command) -> Option<Due> {
    if let Command::Wait(_, timeout) = command {
        return (*timeout > Duration::ZERO).then_some(Due::Within(*timeout));
    }
    let millis = || delivery.machine(delivery.to).time_of_day.nanos() / 1_000_000;
    let is_alive = |item: &&Item| item.expires_at.is_none_or(|at| millis() < at);
    let value = own.keyspace().get(command.key()?).filter(is_alive).map(|item| item.value);
    let number = value.map(|value| value.number);
    Some(Due::Reply(match command {
        Command::Get(_) => value.map_or(Reply::Nil, Reply::Value),
        Command::Set { if_absent: true, .. } if value.is_some() => Reply::Nil,
        Command::Set { .. } => Reply::Ok,
        Command::Del(_) => Reply::Number(i64::from(value.is_some())),
        Command::Incr(_) => Reply::Number(number.unwrap_or(0).checked_add(1)?),
        Command::CompareAndSet(_, old, _) | Command::CompareAndDelete(_, old) => {
            Reply::Number(i64::from(number == Some(old.number)))
        }
        _ => return None,
    }))
}

impl Request {
    /// Returns what is wrong with the reply that a server sends in this step.
    fn defect(&self, look: &Look<'_, RedisNode>, reply: &Reply) -> Option<String> {
        let name = look.node_list().name(look.node);
        match &self.due {
            Due::Reply(expected) if look.event == self.delivered && reply != expected => {
                Some(format!("{name} replies {reply}, but its data requires {expected}"))
            }
            Due::Within(timeout) if look.at.since(self.at) > *timeout + SLACK => {
                let length = look.at.since(self.at);
                let machine = look.machine(look.node);
                let delay = stepped(look)?.last_delay();
                let was_blocked = delay.is_some_and(|at| machine.monotonic.since(at) <= length);
                let is_late = !was_blocked && !machine.had_fault(self.at);
                is_late.then(|| {
                    format!("{name} answers WAIT after {length}; the timeout is {timeout}")
                })
            }
            Due::Reply(_) | Due::Within(_) => None,
        }
    }
}

impl Invariant<RedisNode> for RepliesFitCommands {
    fn name(&self) -> &'static str {
        REPLIES_FIT_COMMANDS.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::MESSAGES
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Command { number, command } = delivery.message else { return };
        // A server that is paused or blocked executes the command later.
        let own = server(delivery.memory(delivery.to)).filter(|own| own.hold().is_none());
        let request =
            |due| Request { number: *number, delivered: delivery.event, at: delivery.at, due };
        *slot(slot(&mut self.requests, delivery.to), delivery.from) =
            own.and_then(|own| due(delivery, own, command)).map(request);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        for (event, client, message) in look.sent() {
            let Message::Reply { number, reply } = message else { continue };
            let last = slot(slot(&mut self.requests, look.node), client);
            let Some(request) = last.take_if(|last| last.number == *number) else { continue };
            if matches!(reply, Reply::Error(_)) || has_waited(look, event) {
                continue;
            }
            self.exercised += 1;
            if let Some(why) = request.defect(look, reply) {
                return Err(Violation::new(why, [request.delivered, event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
