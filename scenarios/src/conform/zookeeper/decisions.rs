//! Compares recorded decisions between DIFF, TRUNC and SNAP with the decision function alone.

use std::collections::BTreeSet;

use partitura::internal::document::Problem;
use protocols::zab::{Change, CommittedLog, Entry, Log, Txn, ZabConfig, Zxid, decide};
use serde::Deserialize;

use crate::conform::recording::Recording;
use crate::conform::results::ResultLine;
use crate::conform::verdict::{Conformance, Conformity};

#[derive(Deserialize)]
struct File {
    observations: Observations,
}

#[derive(Deserialize)]
struct Observations {
    vectors: Vec<Decision>,
}

/// What a leader knew, and what it decided.
#[derive(Deserialize)]
struct Decision {
    #[serde(rename = "peerLastZxid")]
    peer: Zxid,
    #[serde(rename = "minCommittedLog")]
    min: Zxid,
    #[serde(rename = "maxCommittedLog")]
    max: Zxid,
    #[serde(rename = "lastProcessedZxid")]
    last: Zxid,
    /// The leader has the last transaction of the learner.
    in_history: bool,
    txnlog_sync: bool,
    observed: String,
}

impl Decision {
    fn compare(self) -> ResultLine {
        let Self { peer, min, max, last, .. } = self;
        let known = [min, max].into_iter().chain(self.in_history.then_some(peer));
        let zxids: BTreeSet<Zxid> = known.filter(|zxid| !zxid.is_new_epoch()).collect();
        let mut log = Log::default();
        let mut committed = CommittedLog { first: 1, last: 0 };
        for zxid in zxids {
            let txn = Txn { zxid, session: None, seq: 0, change: Change::CloseSession };
            log.append(&[Entry::new(zxid.epoch, txn)]);
            committed.first += u64::from(zxid < min);
            committed.last += u64::from(zxid <= max);
        }
        let config = ZabConfig { diff_from_disk: self.txnlog_sync, ..ZabConfig::default() };
        let kind = decide(&config, &log, committed, last, peer).kind.name();
        ResultLine {
            what: format!("learner at {peer}, leader at {last} with {min} to {max} in memory"),
            ok: kind == self.observed,
            recorded: self.observed,
            simulated: vec![kind.to_owned()],
        }
    }
}

pub(super) fn compare(recording: &Recording) -> Result<Conformity, Problem> {
    let file: File = recording.document.typed()?;
    let mut one = Conformity::new(recording, &["vectors"], &(0..0));
    one.results = file.observations.vectors.into_iter().map(Decision::compare).collect();
    if !one.results.is_empty() {
        one.decide(if one.differs() { Conformance::Differs } else { Conformance::Conforms });
    }
    Ok(one)
}
