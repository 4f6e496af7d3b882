//! What `WAIT` guarantees.

use sim_engine::{
    Delivery, EventId, Invariant, InvariantInfo, InvariantKind, Look, Moment, NodeId, Reads,
    VecMap, Violation,
};

use super::{server, slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::message::{COMMANDS, CONFIRMATIONS, Message, REPLICATION};
use crate::redis::roles::RedisRole;
use crate::redis::server::Server;
use crate::redis::state::{Command, Position, ReplicationId, Reply};

pub(super) const WAIT_MEANS_EXECUTED: InvariantInfo = InvariantInfo {
    name: "wait-means-executed",
    kind: InvariantKind::Safety,
    statement: "WAIT counts only replicas that have executed and acknowledged the write",
    short: "WAIT counts replicas with the write",
};

/// `WAIT` returns at most the number of replicas that have executed the write of the client, and
/// whose acknowledgement has reached the master. They may still lose it, or not be promoted.
#[derive(Debug, Default)]
pub(super) struct WaitReplies {
    servers: Vec<Evidence>,
    exercised: u64,
}

/// What a server has executed and received.
#[derive(Clone, Debug, Default)]
struct Evidence {
    position: Option<Position>,
    /// The highest offset that it has reached in each history.
    executed: VecMap<ReplicationId, u64>,
    /// The highest offset that each replica has acknowledged in the current history.
    acknowledged: VecMap<NodeId, u64>,
    /// The last write of each client.
    writes: VecMap<NodeId, Write>,
}

#[derive(Clone, Copy, Debug)]
struct Write {
    /// The number of the command, which its `WAIT` has, too.
    number: u64,
    delivered: EventId,
    /// The offset after it; `None` if it did not extend the stream in the step of its delivery.
    offset: Option<u64>,
    /// Whether the `WAIT` has arrived.
    is_awaited: bool,
}

impl Evidence {
    fn advance(&mut self, position: Position, event: EventId) {
        let before = self.position.replace(position);
        if before == Some(position) {
            return;
        }
        let executed = self.executed.entry(position.id).or_default();
        *executed = position.offset.max(*executed);
        if before.is_none_or(|before| before.id != position.id) {
            // Redis compares bare offsets, which say nothing about a write of another history.
            self.writes.clear();
            self.acknowledged.clear();
        }
        for (_, write) in self.writes.iter_mut().filter(|(_, write)| write.delivered == event) {
            write.offset = Some(position.offset);
        }
    }
}

impl WaitReplies {
    /// The number of replicas that have executed and acknowledged a position of a master.
    fn having(&self, master: NodeId, Position { id, offset }: Position) -> usize {
        let has_executed = |replica: NodeId| {
            let executed = self.servers.get(replica.index()).and_then(|it| it.executed.get(&id));
            executed.is_some_and(|executed| *executed >= offset)
        };
        let acknowledged = self.servers[master.index()].acknowledged.iter();
        acknowledged.filter(|(replica, acked)| **acked >= offset && has_executed(**replica)).count()
    }

    fn check(&mut self, look: &Look<'_, RedisNode>, master: &Server) -> Result<(), Violation> {
        for (event, client, message) in look.sent() {
            let Message::Reply { number, reply: Reply::Number(replicas) } = message else {
                continue;
            };
            let writes = &mut slot(&mut self.servers, look.node).writes;
            let write = writes.get(&client).filter(|it| it.is_awaited && it.number == *number);
            let Some(offset) = write.and_then(|write| write.offset) else { continue };
            writes.remove(&client);
            self.exercised += u64::from(*replicas > 0);
            let having = self.having(look.node, Position { id: master.position().id, offset });
            if usize::try_from(*replicas).is_ok_and(|replicas| replicas > having) {
                let why = format!("WAIT returned {replicas}, but {having} replicas have the write");
                return Err(Violation::new(why, [event]));
            }
        }
        Ok(())
    }
}

impl Invariant<RedisNode> for WaitReplies {
    fn name(&self) -> &'static str {
        WAIT_MEANS_EXECUTED.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(COMMANDS.and(REPLICATION))
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Delivery { event, from, to, .. } = *delivery;
        match delivery.message {
            Message::Ack(offset) => {
                let acknowledged =
                    slot(&mut self.servers, to).acknowledged.entry(from).or_default();
                *acknowledged = (*offset).max(*acknowledged);
            }
            Message::Command { number, command: Command::Wait(..) } => {
                if let Some(write) = slot(&mut self.servers, to).writes.get_mut(&from) {
                    write.is_awaited = write.number == *number;
                }
            }
            Message::Command { number, command }
                if command.is_write() && server(delivery.memory(to)).is_some() =>
            {
                let write =
                    Write { number: *number, delivered: event, offset: None, is_awaited: false };
                slot(&mut self.servers, to).writes.insert(from, write);
            }
            _ => {}
        }
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(server) = stepped(look) else {
            self.note_interrupted_step(look);
            return Ok(());
        };
        let evidence = slot(&mut self.servers, look.node);
        if look.moment == Moment::Boot {
            evidence.position = None;
        }
        evidence.advance(server.position(), look.event);
        if look.has(Reads::messages(CONFIRMATIONS)) { self.check(look, server) } else { Ok(()) }
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

impl WaitReplies {
    /// The memory of a replica that crashes within a step is hidden. It can have executed what it
    /// acknowledges, in the history of its master.
    fn note_interrupted_step(&mut self, look: &Look<'_, RedisNode>) {
        if look.memory(look.node).is_some() {
            return;
        }
        for (_, master, message) in look.sent() {
            if let Message::Ack(offset) = message
                && let Some(Position { id, .. }) = slot(&mut self.servers, master).position
            {
                let executed = slot(&mut self.servers, look.node).executed.entry(id).or_default();
                *executed = (*offset).max(*executed);
            }
        }
    }
}
