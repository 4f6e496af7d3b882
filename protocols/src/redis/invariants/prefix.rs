//! The stream of a replica is a prefix of that of its master.

use sim_engine::{
    EventId, Evidence, Invariant, Look, Meaning, Moment, NodeId, Reads, VecMap, Violation,
};

use super::{slot, stepped};
use crate::redis::RedisNode;
use crate::redis::config::RedisConfig;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::roles::RedisRole;
use crate::redis::server::Server;
use crate::redis::state::{Entry, Position, ReplicationId};

/// No replica is ahead of the master that wrote its history, and it has executed the command that
/// this master wrote at each offset.
#[derive(Clone, Debug, Default)]
pub struct ReplicationPrefix {
    streams: VecMap<ReplicationId, Stream>,
    servers: Vec<Progress>,
    exercised: u64,
    evidence: Vec<Meaning>,
}

/// What the master of a history has written.
#[derive(Clone, Debug, Default)]
struct Stream {
    /// The last offset.
    written: u64,
    /// The commands with the offsets of their last bytes, from the backlog with which the history
    /// began. Commands that have left the backlog within one step are missing.
    commands: Vec<(u64, Entry)>,
    /// The steps of the master, each with the last offset after it.
    steps: Vec<(u64, NodeId, EventId)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// The position after the last step.
    position: Option<Position>,
    is_master: bool,
    /// Whether the server has not got beyond the snapshot on its disk since its start.
    is_starting: bool,
    /// The history that it wrote when it crashed within a step.
    interrupted: Option<ReplicationId>,
}

impl Stream {
    fn extend_to(&mut self, offset: u64) {
        self.written = self.written.max(offset);
    }

    /// Adds the new commands of the master.
    fn record(&mut self, master: &Server, look: &Look<'_, RedisNode>) {
        self.extend_to(master.position().offset);
        self.steps.push((self.written, look.node, look.event));
        let known = self.commands.last().map_or(0, |(end, _)| *end);
        if let Some(backlog) = master.backlog() {
            self.commands.extend(backlog.commands_after(known).cloned());
        }
    }

    /// Returns the command that contains an offset, with the offset of its last byte.
    fn command_at(&self, offset: u64) -> Option<&(u64, Entry)> {
        // Most replicas are at the last command.
        if let Some(last) = self.commands.last().filter(|(end, _)| *end == offset) {
            return Some(last);
        }
        let index = self.commands.partition_point(|(end, _)| *end < offset);
        self.commands
            .get(index)
            .filter(|(end, entry)| *end == offset || *end < offset + entry.bytes())
    }

    /// The master and the step in which it reached `offset`, or else its last step.
    fn writer(&self, offset: u64) -> Option<(NodeId, EventId)> {
        let reached = self.steps.iter().find(|(written, ..)| *written >= offset);
        reached.or(self.steps.last()).map(|(_, master, event)| (*master, *event))
    }
}

/// A server has this command in its stream.
fn has_command(node: NodeId, event: EventId, entry: &Entry, offset: u64) -> Meaning {
    let mut evidence = Evidence::new(node, event, format!("has {entry} at offset {offset}"));
    if let Entry::Set { key, item } = entry {
        evidence = evidence.about_write(*key, item.value.number);
    }
    evidence.into()
}

impl ReplicationPrefix {
    /// A master that crashes within a step has written what it sent before the crash, and what a
    /// snapshot of that step contains.
    fn note_interrupted_step(&mut self, look: &Look<'_, RedisNode>) {
        let progress = slot(&mut self.servers, look.node);
        if !progress.is_master {
            return;
        }
        let Some(Position { id, offset }) = progress.position else {
            return;
        };
        if look.moment == Moment::Step {
            progress.interrupted = Some(id);
        }
        let stream = self.streams.entry(id).or_default();
        let mut sent = VecMap::new();
        for (_, replica, message) in look.sent() {
            if let Message::Stream(entry) = message {
                let end = sent.entry(replica).or_insert(offset);
                *end += entry.bytes();
                stream.extend_to(*end);
            }
        }
    }

    /// A step can write to a history and then begin another one.
    fn note_ended_histories(&mut self, look: &Look<'_, RedisNode>) {
        for (_, fact) in look.facts() {
            if let Fact::IdChange { before, .. } | Fact::BacklogCreated { before, .. } = fact {
                self.streams.entry(before.id).or_default().extend_to(before.offset);
            }
        }
    }

    /// Compares the commands of a replica after the offset `checked` with those of its master.
    fn check(
        &mut self,
        look: &Look<'_, RedisNode>,
        replica: &Server,
        checked: u64,
    ) -> Result<(), Violation> {
        let Position { id, offset } = replica.position();
        let Some(stream) = self.streams.get(&id) else { return Ok(()) };
        self.exercised += 1;
        let name = look.node_list().name(look.node);
        if offset > stream.written {
            let written = stream.written;
            let why = format!("{name} is at offset {offset}, but its masters wrote only {written}");
            let master = stream.writer(written).map(|(node, event)| {
                Evidence::new(node, event, format!("writes only up to offset {written}"))
            });
            let ahead = Evidence::new(look.node, look.event, format!("is at offset {offset}"));
            self.evidence = master.into_iter().chain([ahead]).map(Meaning::from).collect();
            return Err(Violation::new(why, [look.event]));
        }
        let Some(backlog) = replica.backlog() else { return Ok(()) };
        for command @ (end, executed) in backlog.commands_after(checked) {
            if let Some((written_end, written)) =
                stream.command_at(*end).filter(|other| *other != command)
            {
                // The same command can end at another offset.
                let place = if written == executed {
                    format!(" at offset {written_end}")
                } else {
                    String::new()
                };
                let why = format!(
                    "{name} has executed `{executed}` at offset {end}, where its master wrote \
                     `{written}`{place}"
                );
                let writer = stream.writer(*end);
                let master =
                    writer.map(|(node, event)| has_command(node, event, written, *written_end));
                let own = has_command(look.node, look.event, executed, *end);
                self.evidence = master.into_iter().chain([own]).collect();
                return Err(Violation::new(why, [look.event]));
            }
        }
        Ok(())
    }
}

impl Invariant<RedisNode> for ReplicationPrefix {
    fn name(&self) -> &'static str {
        "replication-prefix"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        if look.memory(look.node).is_none() {
            self.note_interrupted_step(look);
        }
        let Some(server) = stepped(look) else { return Ok(()) };
        let position = server.position();
        let is_master = server.master().is_none();
        let progress = slot(&mut self.servers, look.node);
        if look.moment == Moment::Boot {
            *progress = Progress {
                is_starting: true,
                interrupted: progress.interrupted,
                ..Progress::default()
            };
        }
        let before = *progress;
        progress.position = Some(position);
        progress.is_master = is_master;
        progress.is_starting &= server.is_loading();
        if before.position == Some(position) && before.is_master == is_master {
            return Ok(());
        }
        let earlier = before.position.filter(|earlier| earlier.id == position.id);
        if is_master {
            self.note_ended_histories(look);
        }
        // A step can also write and then make the master a replica.
        if is_master || before.is_master && earlier.is_some() {
            self.streams.entry(position.id).or_default().record(server, look);
            return Ok(());
        }
        if before.is_starting && before.interrupted == Some(position.id) {
            self.streams.entry(position.id).or_default().extend_to(position.offset);
        }
        // With a new ID, all earlier commands must also be those of the new history.
        self.check(look, server, earlier.map_or(0, |earlier| earlier.offset))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.evidence.clone()
    }
}
