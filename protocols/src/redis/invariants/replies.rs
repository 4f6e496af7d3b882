//! What a server replies to the commands of clients.

use std::collections::BTreeSet;

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, InvariantInfo, InvariantKind, Look, Moment,
    NodeId, Reads, Topics, Violation,
};

use super::{closed_links, has_waited, server, slot, stepped};
use crate::redis::admin::{Admin, AdminLine, Order, Paused};
use crate::redis::config::RedisConfig;
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::server::{Hold, Server};
use crate::redis::state::{Change, Command, Entry, Item, Refusal, Reply};
use crate::redis::{Fact, ProcessFact, RedisNode};

pub(super) const REPLIES_FIT_COMMANDS: InvariantInfo = InvariantInfo {
    name: "replies-fit-commands",
    kind: InvariantKind::Safety,
    statement: "a reply follows from the command and the data of the server; WAIT returns no later \
                than its timeout, and at once if it needs no replica",
    short: "replies fit commands and data",
};

/// The period of `serverCron`, by which Redis can notice a timeout late.
const SLACK: Duration = Duration::millis(100);

/// Replication is not linearizable, so no check of the history notices a wrong reply.
#[derive(Debug, Default)]
pub(super) struct RepliesFitCommands {
    /// The last command of each client, by server and client.
    requests: Vec<Vec<Option<Request>>>,
    /// When the snapshot of each server has failed, unless another one can have succeeded since.
    failed_saves: Vec<Option<Instant>>,
    /// The servers that have been sent `SAVE`, which reports its success only by its reply.
    told_to_save: BTreeSet<NodeId>,
    /// The last delivery of a `WAIT` that needs no replica.
    satisfied_wait: Option<EventId>,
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
    /// An error, or no reply in this step.
    Refusal,
}

/// Returns what a server owes for the command of this delivery.
fn due(delivery: &Delivery<'_, RedisNode>, own: &Server, command: &Command) -> Option<Due> {
    if let Command::Wait(_, timeout) = command {
        // A server that is paused or blocked executes the command later.
        let is_limited = *timeout > Duration::ZERO && own.hold().is_none();
        return is_limited.then_some(Due::Within(*timeout));
    }
    let millis = || delivery.machine(delivery.to).time_of_day.nanos() / 1_000_000;
    let is_alive = |item: &&Item| item.expires_at.is_none_or(|at| millis() < at);
    let value = own.keyspace().get(command.key()?).filter(is_alive).map(|item| item.value);
    let number = value.map(|value| value.number);
    let reply = match command {
        Command::Get(_) => value.map_or(Reply::Nil, Reply::Value),
        Command::Set { if_absent: true, .. } if value.is_some() => Reply::Nil,
        Command::Set { .. } => Reply::Ok,
        Command::Del(_) => Reply::Number(i64::from(value.is_some())),
        Command::Incr(_) => Reply::Number(number.unwrap_or(0).checked_add(1)?),
        Command::CompareAndSet(_, old, _) | Command::CompareAndDelete(_, old) => {
            Reply::Number(i64::from(number == Some(old.number)))
        }
        _ => return None,
    };
    Some(if is_barred(delivery, own, command) { Due::Refusal } else { Due::Reply(reply) })
}

/// Returns `true` if the state or the settings of a server forbid a read or a write now.
fn is_barred(delivery: &Delivery<'_, RedisNode>, own: &Server, command: &Command) -> bool {
    let role = &delivery.node_list().node_spec(delivery.to).role;
    let config = delivery.config().of_node(role, delivery.memory(delivery.to));
    if command.is_write() {
        return own.master().is_some()
            || own.hold().is_some()
            || own.is_loading()
            || own.disk_error(&config).is_some();
    }
    let lacks_master = own.master().is_some_and(|link| !link.is_up());
    let is_stale = lacks_master && !config.replica_serve_stale_data;
    let is_blocked = matches!(own.hold(), Some(Hold::Command | Hold::Script));
    is_stale || is_blocked || own.is_loading() || own.paused_commands() == Some(Paused::All)
}

impl Request {
    /// Returns what is wrong with the reply that a server sends in this step.
    fn defect(&self, look: &Look<'_, RedisNode>, reply: &Reply) -> Option<String> {
        let name = look.node_list().name(look.node);
        match &self.due {
            Due::Reply(expected) if look.event == self.delivered && reply != expected => {
                Some(format!("{name} replies {reply}, but its data requires {expected}"))
            }
            Due::Refusal if look.event == self.delivered => {
                Some(format!("{name} replies {reply}, but must refuse or postpone the command"))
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
            Due::Reply(_) | Due::Within(_) | Due::Refusal => None,
        }
    }
}

/// A replica that cannot store the snapshot of its master closes their link. That is no failed save
/// of its own, and stops no writes.
fn leaves_master(look: &Look<'_, RedisNode>) -> bool {
    closed_links(look).any(|link| link.is_dialed())
}

impl RepliesFitCommands {
    fn note_saves(&mut self, look: &Look<'_, RedisNode>) {
        let failed_at = slot(&mut self.failed_saves, look.node);
        for (event, fact) in look.facts() {
            match fact {
                Fact::Process(ProcessFact::RdbSaveFailed)
                    if !has_waited(look, event) && !leaves_master(look) =>
                {
                    *failed_at = Some(look.at);
                }
                Fact::RdbSave { .. } => *failed_at = None,
                Fact::Reply { .. } if self.told_to_save.contains(&look.node) => *failed_at = None,
                _ => {}
            }
        }
        let has_saved = look.synced.iter().any(|change| matches!(change, Change::Rdb(_)));
        if look.moment != Moment::Step || has_saved {
            *failed_at = None;
        }
    }

    /// Returns `true` if `stop-writes-on-bgsave-error` applies to the receiver.
    ///
    /// That lasts from a failed snapshot until the next event that may be a successful save.
    fn must_stop_writes(&self, delivery: &Delivery<'_, RedisNode>) -> bool {
        let Some(&Some(failed_at)) = self.failed_saves.get(delivery.to.index()) else {
            return false;
        };
        let role = &delivery.node_list().node_spec(delivery.to).role;
        let config = delivery.config().of_node(role, delivery.memory(delivery.to));
        // A later error can have discarded the fact about the next snapshot.
        let later = failed_at + Duration::nanos(1);
        config.stops_writes() && !delivery.machine(delivery.to).had_disk_error(later)
    }
}

impl Invariant<RedisNode> for RepliesFitCommands {
    fn name(&self) -> &'static str {
        REPLIES_FIT_COMMANDS.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::MESSAGES.and(Reads::facts(Topics::OTHER)).and(Reads::DISKS)
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn commanded(&mut self, _: Instant, node: NodeId, command: &Admin) {
        if matches!(command, Admin::Line(AdminLine { order: Order::Save, .. })) {
            self.told_to_save.insert(node);
        }
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Message::Command { number, command } = delivery.message else { return };
        if matches!(command, Command::Wait(0, _)) {
            self.satisfied_wait = Some(delivery.event);
        }
        let own = server(delivery.memory(delivery.to));
        let owed = if self.must_stop_writes(delivery) && command.is_write() {
            Some(Due::Refusal)
        } else {
            own.and_then(|own| due(delivery, own, command))
        };
        let request =
            |due| Request { number: *number, delivered: delivery.event, at: delivery.at, due };
        *slot(slot(&mut self.requests, delivery.to), delivery.from) = owed.map(request);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        self.note_saves(look);
        for (event, client, message) in look.sent() {
            // Only a `WAIT` that blocks requests acknowledgements.
            if self.satisfied_wait == Some(look.event)
                && matches!(message, Message::Stream(Entry::GetAck))
                && !has_waited(look, event)
            {
                let name = look.node_list().name(look.node);
                let why = format!("{name} blocks a WAIT that needs no replica");
                return Err(Violation::new(why, [look.event, event]));
            }
            let Message::Reply { number, reply } = message else { continue };
            let last = slot(slot(&mut self.requests, look.node), client);
            let Some(request) = last.take_if(|last| last.number == *number) else { continue };
            // These two errors have no other causes than those that bar a command.
            let is_unfounded = matches!(request.due, Due::Reply(_))
                && matches!(reply, Reply::Error(Refusal::MasterDown | Refusal::ReadOnly));
            let is_refused = matches!(reply, Reply::Error(_)) && !is_unfounded;
            if is_refused || has_waited(look, event) {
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
