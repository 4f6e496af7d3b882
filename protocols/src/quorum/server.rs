//! A replica: it stores the latest version of each register, and decides nothing.

use sim_engine::{Detail, Event, Never, NodeView, RoleClass, Standing};

use super::Coordinator;
use super::config::QuorumConfig;
use super::facts::Fact;
use super::message::Message;
use super::mutants;
use super::roles::QuorumRole;
use super::state::{Register, Registers};
use crate::kit::{ClientOptions, ClientTimer, Cx, EventOf, Only, Out, READ, Service, WRITE};

/// A replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica {
    /// A copy of the disk in memory.
    registers: Registers,
    /// The register that was written last, for figures.
    latest: Option<Register>,
}

impl Service for Replica {
    type Config = QuorumConfig;
    type Role = QuorumRole;
    type Message = Message;
    type Port = Never;
    type Timer = ClientTimer;
    type Durable = Registers;
    type Command = Only<{ READ | WRITE }>;
    type Admin = Never;
    type Fact = Fact;
    type Router = Coordinator;

    const HAS_CLIENT_TIMES: bool = true;

    fn client(cx: &Cx<'_, Self>) -> ClientOptions {
        let mut times = cx.config().client_times();
        if let QuorumRole::Client(settings) = &cx.node_spec().role {
            times.client_retry = settings.retry.unwrap_or(times.client_retry);
            times.client_give_up = settings.give_up.unwrap_or(times.client_give_up);
        }
        if cx.mutant(mutants::IGNORES_GIVE_UP) {
            times.client_give_up = cx.config().client_give_up;
        }
        times.into()
    }

    fn boot(_: &Cx<'_, Self>, disk: &Registers) -> Self {
        Self { registers: disk.clone(), latest: disk.iter().max_by_key(|it| it.record.version) }
    }

    /// Answers a read with the stored register, and acknowledges a write. Both replies wait until
    /// earlier writes are on disk.
    fn step(&mut self, cx: &mut Cx<'_, Self>, event: EventOf<Self>, out: &mut Out<Self>) {
        match event {
            Event::Message { from, message: Message::Read { round, key } } => {
                let register = Register { key, record: self.registers.get(key) };
                out.send(from, Message::ReadReply { round, register });
            }
            Event::Message { from, message: Message::Write { round, register } } => {
                self.store(cx, register, out);
                let stored = self.registers.get(register.key).version;
                assert!(register.record.version <= stored, "a write is stored or replaced");
                // Also if the version is older: the write is then already replaced.
                out.send(from, Message::WriteReply { round });
            }
            Event::Message { message: Message::Repair { register }, .. } => {
                self.store(cx, register, out);
            }
            // The registers on disk are unknown. They are read again after the restart.
            Event::DiskFailed => out.halt(),
            Event::Message {
                message: Message::ReadReply { .. } | Message::WriteReply { .. },
                ..
            }
            | Event::Command { .. }
            | Event::Timer(_)
            | Event::Started
            | Event::Synced(_) => {}
        }
    }

    /// The epoch is the version that was stored last: it colors the replica in figures.
    fn standing(&self) -> Standing {
        let epoch = self.latest.map_or(0, |register| register.record.version.counter);
        Standing { role: "replica", class: RoleClass::Follower, leads: false, epoch }
    }

    fn view(&self) -> NodeView {
        NodeView { cells: Vec::new(), rows: vec![self.registers.row()] }
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        let text = self.latest.map_or_else(|| "nothing".to_owned(), |it| it.to_string());
        vec![("value", Detail::Text(text))]
    }

    fn disk_view(disk: &Registers) -> Option<NodeView> {
        Some(NodeView { cells: Vec::new(), rows: vec![disk.row()] })
    }
}

impl Replica {
    /// Writes a register to disk if its version is higher than the stored one (Attiya, Bar-Noy and
    /// Dolev). The version of a replica thus never decreases.
    fn store(&mut self, cx: &Cx<'_, Self>, register: Register, out: &mut Out<Self>) {
        let own = self.registers.get(register.key);
        let version = register.record.version;

        // Retries, write-backs and repairs deliver the same write again.
        if own.version == version {
            return;
        }

        // Writes arrive in any order. A late one must not take a newer one out of its quorum.
        if cx.mutant(mutants::STORE_OLDER) {
            // Bug: the write that arrives last wins.
        } else if version < own.version {
            out.emit(Fact::OlderIgnored { register, own: Register { record: own, ..register } });
            return;
        }

        if cx.mutant(mutants::ACK_BEFORE_FSYNC) {
            out.persist_lazily(&mut self.registers, register);
        } else {
            // The acknowledgment waits for the disk: two quorums may share only this replica.
            out.persist(&mut self.registers, register);
        }

        self.latest = Some(register);
        out.emit(Fact::Stored { register, version });
    }
}
