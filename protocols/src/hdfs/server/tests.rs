//! The cases of Hadoop's `TestQuorumJournalManager`, call by call on three journals.

use sim_engine::{Mutant, NodeId};

use super::journal::{Journal, Storage};
use super::name_node::recovery::choose;
use crate::hdfs::disk::{Change, Edit, Files, Segment};
use crate::hdfs::message::{Call, Invocation, Refusal, Return};
use crate::hdfs::mutants::{
    ACCEPT_NOT_ATOMIC, ACCEPTED_BEATS_NEWER_WRITER, JOURNAL_WITHOUT_SEGMENT_ID, LONGEST_WINS,
};

#[derive(Default)]
struct Memory {
    files: Files,
    mutant: Option<Mutant>,
    loses_renames: bool,
}

impl Storage for Memory {
    fn files(&self) -> &Files {
        &self.files
    }

    fn write(&mut self, change: Change) {
        if !(self.loses_renames && matches!(change, Change::Rename { .. })) {
            self.files.apply(&change);
        }
    }

    fn mutant(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }
}

struct Cluster {
    journals: [(Journal, Memory); 3],
    mutant: Option<Mutant>,
    epoch: u64,
    serial: u64,
}

const ALL: &[u16] = &[0, 1, 2];

impl Cluster {
    /// A first writer has started the segment 1 everywhere.
    fn new(mutant: Option<Mutant>) -> Self {
        let journal = |_| (Journal::default(), Memory { mutant, ..Memory::default() });
        let mut cluster = Self { journals: [0, 1, 2].map(journal), mutant, epoch: 0, serial: 0 };
        cluster.new_epoch(ALL);
        cluster.call(ALL, &Call::StartLogSegment { first: 1 });
        cluster
    }

    fn try_call(&mut self, journal: u16, call: Call) -> Result<Return, Refusal> {
        self.serial += 1;
        let (journal, memory) = &mut self.journals[usize::from(journal)];
        journal.serve(Invocation { epoch: self.epoch, serial: self.serial, call }, memory)
    }

    fn call(&mut self, journals: &[u16], call: &Call) -> Vec<(NodeId, Return)> {
        let mut answer = |journal| self.try_call(journal, call.clone()).expect("the call fits");
        journals.iter().map(|journal| (NodeId::new(*journal), answer(*journal))).collect()
    }

    fn new_epoch(&mut self, journals: &[u16]) -> Vec<(NodeId, Return)> {
        self.epoch += 1;
        self.call(journals, &Call::NewEpoch { epoch: self.epoch })
    }

    fn write(&mut self, journals: &[u16], segment: u64, txids: std::ops::RangeInclusive<u64>) {
        for txid in txids {
            self.call(journals, &edit(segment, txid));
        }
    }

    /// The copy that a new writer chooses if it reaches these journals.
    fn prepare(&mut self, journals: &[u16], first: u64) -> Segment {
        self.new_epoch(journals);
        let answers = self.call(journals, &Call::PrepareRecovery { first });
        let chosen = choose(&answers, |mutant| self.mutant == Some(mutant));
        chosen.expect("a journal has the segment").1.clone()
    }

    /// The journals have 3, 4 and 5 transactions.
    fn with_three_lengths(mutant: Option<Mutant>) -> Self {
        let mut cluster = Self::new(mutant);
        cluster.write(ALL, 1, 1..=3);
        cluster.write(&[1, 2], 1, 4..=4);
        cluster.write(&[2], 1, 5..=5);
        cluster
    }
}

fn edit(segment: u64, txid: u64) -> Call {
    Call::Journal { segment, txid, edits: vec![Edit::Marker] }
}

#[test]
fn a_recovery_keeps_what_an_incomplete_one_has_accepted() {
    for (mutant, last) in [(None, 4), (Some(LONGEST_WINS), 5)] {
        let mut cluster = Cluster::with_three_lengths(mutant);
        let chosen = cluster.prepare(&[0, 1], 1);
        assert_eq!(chosen.last(), 4);
        cluster.call(&[0, 1], &Call::AcceptRecovery(chosen));
        assert_eq!(cluster.prepare(&[1, 2], 1).last(), last);
    }
}

#[test]
fn a_later_writer_outranks_an_accepted_recovery() {
    for (mutant, last) in [(None, 150), (Some(ACCEPTED_BEATS_NEWER_WRITER), 101)] {
        let mut cluster = Cluster::new(mutant);
        cluster.write(ALL, 1, 1..=100);
        cluster.call(ALL, &Call::FinalizeLogSegment { first: 1, last: 100 });
        cluster.call(ALL, &Call::StartLogSegment { first: 101 });
        cluster.write(&[0], 101, 101..=101);
        let chosen = cluster.prepare(&[0, 1], 101);
        cluster.call(&[0], &Call::AcceptRecovery(chosen));
        for (_, promise) in cluster.new_epoch(&[1, 2]) {
            assert_eq!(promise, Return::Promise { last_segment: Some(1) });
        }
        cluster.call(&[1, 2], &Call::StartLogSegment { first: 101 });
        cluster.write(&[1, 2], 101, 101..=150);
        assert_eq!(cluster.prepare(&[0, 1], 101).last(), last);
    }
}

#[test]
fn a_journal_that_misses_a_roll_does_not_extend_its_segment() {
    let mutated = (Some(JOURNAL_WITHOUT_SEGMENT_ID), Ok(Return::Done), 4);
    for (mutant, result, last) in [(None, Err(Refusal::OutOfSync), 3), mutated] {
        let mut cluster = Cluster::new(mutant);
        cluster.write(ALL, 1, 1..=3);
        cluster.call(&[1, 2], &Call::FinalizeLogSegment { first: 1, last: 3 });
        cluster.call(&[1, 2], &Call::StartLogSegment { first: 4 });
        assert_eq!(cluster.try_call(0, edit(4, 4)), result);
        assert_eq!(cluster.journals[0].1.files.segment(1).map(Segment::last), Some(last));
    }
}

#[test]
fn the_next_recovery_completes_an_interrupted_rename() {
    for (mutant, last) in [(None, 4), (Some(ACCEPT_NOT_ATOMIC), 3)] {
        let mut cluster = Cluster::with_three_lengths(mutant);
        let chosen = cluster.prepare(&[0, 1], 1);
        cluster.journals[0].1.loses_renames = true;
        cluster.call(&[0], &Call::AcceptRecovery(chosen));
        cluster.journals[0].1.loses_renames = false;
        assert_eq!(cluster.prepare(&[0, 2], 1).last(), last);
    }
}

#[test]
fn a_promise_fences_the_former_writer() {
    let mut cluster = Cluster::new(None);
    cluster.new_epoch(&[0, 1]);
    cluster.epoch = 1;
    assert_eq!(cluster.try_call(0, edit(1, 1)), Err(Refusal::Promised(2)));
    assert_eq!(cluster.try_call(0, Call::NewEpoch { epoch: 2 }), Err(Refusal::Promised(2)));
    assert_eq!(cluster.try_call(2, edit(1, 1)), Ok(Return::Done));
}
