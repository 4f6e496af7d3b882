//! The coordinator of an operation. It runs at the client, which contacts the replicas itself.

use sim_engine::{Detail, Ending, Event, NodeId, Operation, Reply, Row, Tone, Wait, WaitKind};

use super::config::{Quorums, Reads, Versions};
use super::facts::Fact;
use super::message::Message;
use super::mutants;
use super::roles::{ClientSettings, QuorumRole, replicas};
use super::server::Replica;
use super::state::{Record, Register, Version};
use crate::kit::{ClientOptions, Cx, EventOf, Next, Out, Pending, Round, Router, caption};

/// Sends each phase of an operation to all replicas and counts the replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinator {
    quorums: Quorums,
    replicas: Vec<NodeId>,
    /// The replicas that receive reads.
    reads_from: Vec<NodeId>,
    /// The highest counter that this client has used. A write that failed may have left its version
    /// on some replicas, so that the version must not be used again.
    counter: u64,
    phase: Phase,
    /// The replies: a copy of the register, also for an acknowledged write.
    round: Round<Record>,
    /// The replicas that the first attempt of a blocking repair is limited to.
    repairs_only: Option<Vec<NodeId>>,
}

/// The phase of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// No operation has begun.
    Idle,
    /// Reads the latest version, for a write.
    Version,
    /// Reads the register.
    Read,
    /// Writes the register, or writes it back.
    Write(Register),
    /// The read has returned this register. Later replies still show which replicas need repair.
    Returned {
        register: Register,
        /// The number of replies that the read has counted.
        counted: usize,
    },
}

impl Router<Replica> for Coordinator {
    fn boot(cx: &Cx<'_, Replica>, _: &ClientOptions) -> Self {
        let node_list = cx.node_list();
        let replicas: Vec<NodeId> = replicas(node_list).collect();
        let reads_from = match &cx.node_spec().role {
            QuorumRole::Client(ClientSettings { reads_from: Some(names), .. }) => {
                names.iter().filter_map(|name| node_list.find(name)).collect()
            }
            QuorumRole::Client(_) | QuorumRole::Replica {} => replicas.clone(),
        };
        Self {
            quorums: cx.config().quorums(u64::try_from(replicas.len()).unwrap_or(u64::MAX)),
            replicas,
            reads_from,
            counter: 0,
            phase: Phase::Idle,
            round: Round::new(0),
            repairs_only: None,
        }
    }

    fn begin(&mut self, _: &Pending) {
        self.phase = Phase::Idle;
    }

    fn send(&mut self, cx: &mut Cx<'_, Replica>, pending: &Pending, out: &mut Out<Replica>) {
        if self.phase == Phase::Idle {
            let first = self.first_phase(cx, pending);
            self.enter(cx, first);
        }
        assert_ne!(self.phase, Phase::Idle, "a request belongs to a phase");
        out.explain_wait(|| self.lack_of_replies(pending));

        let round = self.round.number();
        let key = pending.request.key();
        let (receivers, message) = match self.phase {
            Phase::Write(register) => {
                let receivers = self.repairs_only.as_ref().unwrap_or(&self.replicas);
                (receivers, Message::Write { round, register })
            }
            Phase::Version => (&self.replicas, Message::Read { round, key }),
            Phase::Read | Phase::Idle | Phase::Returned { .. } => {
                (&self.reads_from, Message::Read { round, key })
            }
        };
        // The request goes to all, not only to a quorum: any of them can be down or slow.
        for replica in receivers.iter().filter(|id| !self.round.has_reply(**id)) {
            out.send(*replica, message.clone());
        }
    }

    /// A read that found too few copies of the latest version starts again, also while a replica
    /// is down: the write may have completed since.
    fn timed_out(&mut self, _: &Pending) {
        if self.phase == Phase::Read && self.reply_count() >= self.quorums.read {
            self.phase = Phase::Idle;
        }

        // A replica can fail during its repair. Cassandra then writes to others instead.
        self.repairs_only = None;
    }

    /// Counts the reply of a replica, and continues the phase that it belongs to.
    fn on_event(
        &mut self,
        cx: &mut Cx<'_, Replica>,
        pending: Option<&Pending>,
        event: EventOf<Replica>,
        out: &mut Out<Replica>,
    ) -> Next {
        let Event::Message { from, message } = event else { return Next::Wait };
        let (round, record) = match (message, self.phase) {
            (Message::WriteReply { round }, Phase::Write(register)) => (round, register.record),
            (Message::ReadReply { round, register }, Phase::Version | Phase::Read) => {
                (round, register.record)
            }
            (Message::ReadReply { round, register }, Phase::Returned { register: latest, .. }) => {
                if cx.mutant(mutants::NO_LATE_REPAIR) {
                    return Next::Wait;
                }
                if self.round.record(round, from, register.record) {
                    Self::repair(cx, latest, (from, register.record), out);
                }
                return Next::Wait;
            }
            _ => return Next::Wait,
        };

        let Some(pending) = pending else { return Next::Wait };
        if !self.record(cx, round, from, record) {
            return Next::Wait;
        }

        match self.phase {
            Phase::Version => self.on_version(cx, pending),
            Phase::Read => self.on_read(cx, pending, out),
            Phase::Write(register) => self.on_acknowledgment(cx, pending, register, out),
            Phase::Idle | Phase::Returned { .. } => Next::Wait,
        }
    }

    /// The versions in the replies that a read has counted, in the order of the replicas.
    fn rows(&self) -> Vec<Row> {
        let Phase::Returned { register, counted } = self.phase else { return Vec::new() };
        let mut replies = self.round.replies()[..counted].to_vec();
        replies.sort_by_key(|(replica, _)| *replica);
        let versions = replies.iter().map(|(_, record)| record.version.to_string());
        let versions = versions.collect::<Vec<_>>().join(" ");
        let version = register.record.version;
        // A hue stands for one version.
        let is_unanimous = replies.iter().all(|(_, record)| record.version == version);
        let tone = Tone::Settled(if is_unanimous { version.counter } else { 0 });
        vec![Row::boxed("replies to the read", versions, tone)]
    }
}

impl Coordinator {
    /// Begins a phase, with a new number and no replies.
    fn enter(&mut self, cx: &mut Cx<'_, Replica>, phase: Phase) {
        self.phase = phase;
        self.repairs_only = None;
        // A late reply shows a replica before this phase began, and may miss a completed write.
        self.round = Round::new(cx.nonce());
    }

    /// Returns the first phase of an operation.
    fn first_phase(&mut self, cx: &Cx<'_, Replica>, pending: &Pending) -> Phase {
        let Operation::Write { .. } = pending.request.operation else { return Phase::Read };
        let versions =
            if cx.mutant(mutants::OWN_COUNTER) { Versions::Counted } else { cx.config().versions };
        match versions {
            Versions::Read => Phase::Version,
            Versions::Counted => self.write(cx, pending, 0),
            Versions::Clock => {
                let now = cx.local_now().since(sim_engine::Instant::ZERO);
                self.write(cx, pending, now.as_millis())
            }
        }
    }

    /// Chooses the version of the pending write, and returns the phase that sends it. The version
    /// is unique, and its counter is at least `counter_min`.
    fn write(&mut self, cx: &Cx<'_, Replica>, pending: &Pending, counter_min: u64) -> Phase {
        // No counter is used twice: a failed write may have left it on some replicas.
        self.counter = counter_min.max(self.counter + 1);

        // Concurrent writers can choose the same counter. The ID of the writer breaks the tie, so
        // that all replicas order their writes in the same way (Lynch and Shvartsman).
        let mut version = Version { counter: self.counter, writer: pending.request.session };
        if cx.mutant(mutants::NO_WRITER) {
            version.writer = 0;
        }

        // Only writes get here.
        let Operation::Write { value, .. } = pending.request.operation else { return Phase::Read };
        let record = Record { version, value: Some(value) };
        Phase::Write(Register { key: pending.request.key(), record })
    }

    /// Records a reply to the phase with the number `round`. Returns `false` if it does not count:
    /// it belongs to another phase, or the replica has replied already.
    ///
    /// Quorums overlap only if each consists of different replicas, and a late reply says nothing
    /// about the present request. `Round::record` makes both checks.
    fn record(&mut self, cx: &Cx<'_, Replica>, round: u64, from: NodeId, record: Record) -> bool {
        if cx.mutant(mutants::COUNT_LATE_REPLIES) {
            // Bug: each reply passes for one to this phase.
            return self.round.record(self.round.number(), from, record);
        }
        if cx.mutant(mutants::COUNT_DUPLICATES) && self.round.has_reply(from) {
            // Bug: a duplicate passes for the reply of another replica.
            let silent = self.replicas.iter().copied().find(|id| !self.round.has_reply(*id));
            return self.round.record(round, silent.unwrap_or(from), record);
        }

        self.round.record(round, from, record)
    }

    /// What the client lacks when it repeats a request that some replicas have answered.
    fn lack_of_replies(&self, pending: &Pending) -> Option<Wait> {
        let is_write = matches!(pending.request.operation, Operation::Write { .. });
        let (setting, quorum) = match self.phase {
            Phase::Read => ("read_quorum", self.quorums.read),
            Phase::Write(_) if is_write => ("write_quorum", self.quorums.write),
            _ => return None,
        };
        if !(1..quorum).contains(&self.reply_count()) {
            return None;
        }

        let all = self.quorums.replicas;
        let (found, silent): (Vec<NodeId>, Vec<NodeId>) =
            self.replicas.iter().partition(|replica| self.round.has_reply(**replica));
        let mut what = caption!(
            "{node} needs {quorum} of {all} replicas, and finds {found}",
            quorum,
            all,
            found
        );

        // An outage that is blamed on one of the others gets this reason instead.
        what.values.extend(silent.into_iter().map(|replica| ("needed", Detail::Node(replica))));
        let mut lack = Wait::new(WaitKind::Lack, what);
        lack.setting = Some((setting, quorum.to_string()));
        Some(lack)
    }

    /// Returns the number of replicas that have replied in this phase.
    fn reply_count(&self) -> u64 {
        self.round.count(|_| true)
    }

    /// Returns the highest version in the replies, and the number of replies with it.
    fn latest(&self, pending: &Pending) -> (Register, u64) {
        let records = self.round.replies().iter().map(|(_, record)| *record);
        let record = records.max().unwrap_or_default();
        let register = Register { key: pending.request.key(), record };
        (register, self.round.count(|other| *other == record))
    }

    /// Returns `true` if all replicas that received the read have replied.
    fn has_all_replies(&self) -> bool {
        self.reads_from.iter().all(|replica| self.round.has_reply(*replica))
    }

    /// Handles a reply in the first phase of a write. Once N - W + 1 replicas have reported their
    /// versions, begins to write with a higher one (Lynch and Shvartsman).
    fn on_version(&mut self, cx: &mut Cx<'_, Replica>, pending: &Pending) -> Next {
        // W acknowledgments leave out at most N - W replicas. One more reply than that includes
        // each completed write, whatever R is.
        if self.reply_count() < self.quorums.version() {
            return Next::Wait;
        }

        let (latest, _) = self.latest(pending);
        let highest = latest.record.version.counter;
        let phase = self.write(cx, pending, highest + 1);
        assert!(highest < self.counter, "a write exceeds what it has read");

        self.enter(cx, phase);
        Next::Send
    }

    /// Handles a reply to a read. Once R replicas have replied, chooses the highest version. The
    /// setting `reads` decides what happens if fewer than W of them have it.
    fn on_read(
        &mut self,
        cx: &mut Cx<'_, Replica>,
        pending: &Pending,
        out: &mut Out<Replica>,
    ) -> Next {
        let replies = self.reply_count();
        if replies < self.quorums.read {
            return Next::Wait;
        }

        // If R + W > N, one of the replies has the last completed write or a later one (Gifford).
        // The version decides, not the number of copies.
        let (register, copies) = self.latest(pending);
        assert!((1..=replies).contains(&copies), "the latest version is one of the replies");

        // With fewer than W copies the write may be incomplete, and a later read can miss it.
        let needed = self.copies_for_read(cx);
        match cx.config().reads {
            // The reader waits for more copies.
            Reads::Confirmed if copies < needed => {
                if self.has_all_replies() {
                    out.emit(Fact::ReadUnconfirmed { register, copies, replies, needed });
                }
                return Next::Wait;
            }
            Reads::WriteBack | Reads::BlockingRepair if cx.mutant(mutants::NO_WRITE_BACK) => {}
            // The reader makes the copies itself, unless the register was never written.
            Reads::WriteBack | Reads::BlockingRepair
                if copies < needed && register.record.value.is_some() =>
            {
                out.emit(Fact::WriteBackBegan { register, copies, replies });
                self.write_back(cx, register);
                return Next::Send;
            }
            Reads::Plain | Reads::Confirmed | Reads::WriteBack | Reads::BlockingRepair => {}
        }

        let version = register.record.version;
        out.emit(Fact::ReadCompleted { register, version, copies, replies });
        self.phase = Phase::Returned { register, counted: self.round.replies().len() };

        // The read does not wait for repairs, so they do not make it linearizable.
        for reply in self.round.replies() {
            Self::repair(cx, register, *reply, out);
        }
        Next::Finish(Ending::Ok(Reply::Value(register.record.value)))
    }

    /// Returns the number of replicas that must have a value before a read may return it.
    fn copies_for_read(&self, cx: &Cx<'_, Replica>) -> u64 {
        let Quorums { read, write, .. } = self.quorums;
        if cx.config().reads == Reads::BlockingRepair { read } else { write }
    }

    /// Begins the second phase of a read: writes the chosen register with its version unchanged.
    /// `on_acknowledgment` returns the value once enough replicas have it.
    ///
    /// The reader completes the write itself, since the writer may have crashed. No later read
    /// then returns an older value (Attiya, Bar-Noy and Dolev).
    fn write_back(&mut self, cx: &mut Cx<'_, Replica>, register: Register) {
        assert!(register.record.value.is_some(), "only a written register is written back");
        let read = self.round.clone();
        self.enter(cx, Phase::Write(register));

        if cx.config().reads == Reads::BlockingRepair {
            self.repairs_only = Some(read.replies().iter().map(|(replica, _)| *replica).collect());
        }

        // The replicas that have reported this version count as acknowledged.
        for &(replica, record) in read.replies() {
            if record == register.record {
                self.round.record(self.round.number(), replica, record);
            }
        }
    }

    /// Completes a write, or a read that writes back, once enough replicas have acknowledged it.
    fn on_acknowledgment(
        &mut self,
        cx: &Cx<'_, Replica>,
        pending: &Pending,
        register: Register,
        out: &mut Out<Replica>,
    ) -> Next {
        let Quorums { write, replicas, .. } = self.quorums;
        let copies = self.reply_count();
        assert!(copies <= replicas, "each replica counts once");

        let is_write = matches!(pending.request.operation, Operation::Write { .. });
        let needed = if is_write { write } else { self.copies_for_read(cx) };
        if cx.mutant(mutants::WRITE_BACK_TO_ONE) && !is_write {
            // Bug: one acknowledgment ends a write-back.
        } else if copies < needed {
            return Next::Wait;
        }

        if cx.mutant(mutants::WRITE_RETURNS_VALUE) && is_write {
            return Next::Finish(Ending::Ok(Reply::Value(register.record.value)));
        }
        if is_write {
            let version = register.record.version;
            out.emit(Fact::WriteCompleted { register, version, copies, replicas });
            return Next::Finish(Ending::Ok(Reply::Done));
        }
        out.emit(Fact::WriteBackCompleted { register, copies, replicas });
        Next::Finish(Ending::Ok(Reply::Value(register.record.value)))
    }

    /// Sends the latest version to a replica that replied with an older one.
    fn repair(
        cx: &Cx<'_, Replica>,
        register: Register,
        (replica, record): (NodeId, Record),
        out: &mut Out<Replica>,
    ) {
        let is_outdated = record.version < register.record.version;
        if cx.mutant(mutants::ALWAYS_REPAIRS) && is_outdated {
            return out.send(replica, Message::Repair { register });
        }
        if is_outdated && cx.config().read_repair && !cx.mutant(mutants::NO_READ_REPAIR) {
            out.send(replica, Message::Repair { register });
            out.emit(Fact::ReplicaRepaired { replica, register });
        }
    }
}
