//! A JournalNode (`Journal`). It only answers calls.

use sim_engine::{Meaning, Mutant, NodeView};

use crate::hdfs::disk::{Change, Decision, Delta, Disk, Edit, Files, Segment};
use crate::hdfs::facts::Fact;
use crate::hdfs::message::{Call, Invocation, Message, Offer, Refusal, Return};
use crate::hdfs::mutants::{ACCEPT_NOT_ATOMIC, EQUAL_EPOCH_ACCEPTED, JOURNAL_WITHOUT_SEGMENT_ID};
use crate::hdfs::{Cx, Event, Out, waits};

/// What a journal needs of its process.
pub(super) trait Storage {
    fn files(&self) -> &Files;
    /// Writes and syncs. A crash can come between two writes.
    fn write(&mut self, change: Change);
    fn mutant(&self, mutant: Mutant) -> bool;
}

/// The state that a crash loses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Journal {
    /// The first txid of the segment that takes edits.
    open: Option<u64>,
    /// That of the last call in the promised epoch.
    serial: Option<u64>,
}

type Served = Result<Return, Refusal>;

const fn require_in_sync(fits: bool) -> Result<(), Refusal> {
    if fits { Ok(()) } else { Err(Refusal::OutOfSync) }
}

impl Journal {
    pub(super) fn serve(&mut self, invocation: Invocation, storage: &mut impl Storage) -> Served {
        let Invocation { epoch, serial, call } = invocation;
        let needs_epoch =
            !matches!(call, Call::GetJournalState | Call::NewEpoch { .. } | Call::GetEdits { .. });
        if needs_epoch {
            self.check_caller(epoch, serial, storage)?;
        }
        match call {
            Call::GetJournalState => {
                Ok(Return::JournalState { epoch: storage.files().promised_epoch })
            }
            Call::GetEdits { txid } => {
                let segments = storage.files().segments.values();
                let wanted =
                    segments.filter(|segment| segment.is_finalized && segment.last() >= txid);
                Ok(Return::Edits(wanted.cloned().collect()))
            }
            Call::NewEpoch { epoch } => self.new_epoch(epoch, storage),
            Call::PrepareRecovery { first } => Ok(self.prepare_recovery(first, storage)),
            Call::AcceptRecovery(segment) => self.accept_recovery(epoch, segment, storage),
            Call::FinalizeLogSegment { first, last } => self.finalize(first, last, storage),
            Call::StartLogSegment { first } => self.start_segment(epoch, first, storage),
            Call::Journal { segment, txid, edits } => {
                require_in_sync(epoch == storage.files().writer_epoch)?;
                self.append(segment, txid, edits, storage)
            }
        }
    }

    /// This is the fence: a caller with an earlier epoch changes nothing.
    fn check_caller(
        &mut self,
        epoch: u64,
        serial: u64,
        storage: &mut impl Storage,
    ) -> Result<(), Refusal> {
        let promised = storage.files().promised_epoch;
        if epoch < promised {
            return Err(Refusal::Promised(promised));
        }
        // This JournalNode has missed `NewEpoch`.
        if epoch > promised {
            self.promise(epoch, storage);
        }
        assert_eq!(epoch, storage.files().promised_epoch, "only the promised epoch is served");
        // A late call on an earlier connection must not follow the calls that came after it.
        require_in_sync(self.serial < Some(serial))?;
        self.serial = Some(serial);
        Ok(())
    }

    fn promise(&mut self, epoch: u64, storage: &mut impl Storage) {
        assert!(epoch >= storage.files().promised_epoch, "the promised epoch never decreases");
        storage.write(Change::Promise { epoch });
        self.serial = None;
    }

    fn new_epoch(&mut self, epoch: u64, storage: &mut impl Storage) -> Served {
        let promised = storage.files().promised_epoch;
        // An epoch is promised once, so at most one NameNode gets a majority for it.
        let is_new =
            if storage.mutant(EQUAL_EPOCH_ACCEPTED) { epoch >= promised } else { epoch > promised };
        if !is_new {
            return Err(Refusal::Promised(promised));
        }
        self.promise(epoch, storage);
        self.open = None;
        let last = storage.files().segments.values().rfind(|segment| !segment.edits.is_empty());
        Ok(Return::Promise { last_segment: last.map(|segment| segment.first) })
    }

    fn prepare_recovery(&mut self, first: u64, storage: &mut impl Storage) -> Return {
        self.open = None;
        let accepted = storage.files().decisions.get(&first).copied();
        if let Some(Decision { epoch, .. }) = accepted
            && storage.files().downloads.contains_key(&(first, epoch))
            && !storage.mutant(ACCEPT_NOT_ATOMIC)
        {
            // A crash has come between the decision and the rename.
            storage.write(Change::Rename { first, epoch });
        }
        let files = storage.files();
        let segment = files.segment(first).cloned();
        Return::Prepared(Offer { segment, accepted, writer_epoch: files.writer_epoch })
    }

    /// The decision is the commit point, so the copy is on disk before it and replaces the segment
    /// after it.
    fn accept_recovery(
        &mut self,
        epoch: u64,
        chosen: Segment,
        storage: &mut impl Storage,
    ) -> Served {
        self.open = None;
        let first = chosen.first;
        let last = chosen.last();
        let own = storage.files().segment(first);
        let needs_copy = own.is_none_or(|own| own.last() != last);
        if needs_copy {
            // A standby can have applied a finalized segment, so it is never replaced.
            require_in_sync(own.is_none_or(|own| !own.is_finalized))?;
            storage.write(Change::Download { segment: chosen, epoch });
        }
        storage.write(Change::Decide { first, decision: Decision { epoch, last } });
        if needs_copy {
            storage.write(Change::Rename { first, epoch });
        }
        Ok(Return::Done)
    }

    fn finalize(&mut self, first: u64, last: u64, storage: &mut impl Storage) -> Served {
        self.open.take_if(|open| *open == first);
        require_in_sync(storage.files().segment(first).is_some_and(|own| own.last() == last))?;
        storage.write(Change::Finalize { first });
        Ok(Return::Done)
    }

    fn start_segment(&mut self, epoch: u64, first: u64, storage: &mut impl Storage) -> Served {
        self.open = None;
        // Only a marker can be left that no recovery has seen: edits wait until a majority has it.
        let is_leftover = |own: &Segment| !own.is_finalized && own.edits.len() == 1;
        require_in_sync(storage.files().segment(first).is_none_or(is_leftover))?;
        storage.write(Change::Start { first, epoch });
        self.open = Some(first);
        Ok(Return::Done)
    }

    fn append(
        &mut self,
        meant: u64,
        txid: u64,
        edits: Vec<Edit>,
        storage: &mut impl Storage,
    ) -> Served {
        let segment = self.open.ok_or(Refusal::OutOfSync)?;
        if segment != meant && !storage.mutant(JOURNAL_WITHOUT_SEGMENT_ID) {
            self.open = None;
            return Err(Refusal::OutOfSync);
        }
        let own = storage.files().segments.get(&segment);
        // A segment has no gaps: recovery compares copies only by their last txid.
        require_in_sync(own.is_some_and(|own| own.last() + 1 == txid))?;
        storage.write(Change::Append { segment, txid, edits });
        Ok(Return::Done)
    }
}

/// A journal on a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct JournalNode {
    journal: Journal,
    disk: Disk,
}

struct NodeStorage<'s, 'c> {
    disk: &'s mut Disk,
    cx: &'s Cx<'c>,
    out: &'s mut Out,
}

impl Storage for NodeStorage<'_, '_> {
    fn files(&self) -> &Files {
        &self.disk.journal
    }

    fn write(&mut self, change: Change) {
        let fact = match change {
            Change::Decide { first, decision } => {
                Some(Fact::RecoveryAccepted { first, last: decision.last })
            }
            Change::Rename { first, .. } => Some(Fact::SegmentReplaced { first }),
            _ => None,
        };
        self.out.persist(self.disk, Delta::Journal(change));
        if let Some(fact) = fact {
            self.out.emit(fact);
        }
    }

    fn mutant(&self, mutant: Mutant) -> bool {
        self.cx.mutant(mutant)
    }
}

impl JournalNode {
    pub(super) fn boot(disk: &Disk) -> Self {
        Self { journal: Journal::default(), disk: disk.clone() }
    }

    /// A write has failed, and its call stays unanswered. The segment takes no more edits.
    pub(super) fn reread(&mut self, disk: &Disk) {
        self.disk.clone_from(disk);
        self.journal.open = None;
    }

    pub(super) const fn promised_epoch(&self) -> u64 {
        self.disk.journal.promised_epoch
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) {
        if matches!(event, Event::DiskFailed) {
            out.explain(waits::failed_write);
        }
        let Event::Received { link, message: Message::Call(invocation) } = event else { return };
        let serial = invocation.serial;
        // `checkFormatted`: an empty journal would deny the edits that it has acknowledged.
        if cx.node_list().wipes(cx.id()) > 0 {
            out.explain(|| Meaning::BlockedBy {
                rule: "a JournalNode that has lost its files refuses all calls".to_owned(),
                setting: String::new(),
            });
            let result = Return::Refused(Refusal::NotFormatted);
            return out.transmit(link, Message::Return { serial, result });
        }
        let epoch = match invocation.call {
            Call::NewEpoch { epoch } => epoch,
            _ => invocation.epoch,
        };
        let mut storage = NodeStorage { disk: &mut self.disk, cx, out };
        let served = self.journal.serve(invocation, &mut storage);
        if let Err(Refusal::Promised(promised)) = served {
            out.emit(Fact::EpochRefused { epoch, promised });
        }
        let result = served.unwrap_or_else(Return::Refused);
        out.transmit(link, Message::Return { serial, result });
    }

    pub(super) fn view(&self) -> NodeView {
        self.disk.journal.view()
    }
}
