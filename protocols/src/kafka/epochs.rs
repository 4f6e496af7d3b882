//! Where two logs diverge, by the leader epochs of their records (KIP-101, KIP-279).

use super::disk::Log;

/// The end of the records up to a leader epoch, and the last epoch among them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct EpochEnd {
    pub(super) epoch: u64,
    pub(super) offset: u64,
}

impl EpochEnd {
    /// The end of the records before `offset`.
    pub(super) fn at(log: &Log, offset: u64) -> Self {
        Self { epoch: log.term_at(offset).unwrap_or(0), offset }
    }

    /// `LeaderEpochFileCache.endOffsetFor`. Its file is implied by the epochs of the records.
    pub(super) fn of(log: &Log, epoch: u64) -> Self {
        match log.last_at_most(log.last_index(), epoch) {
            0 => Self { epoch, offset: 0 },
            offset => Self::at(log, offset),
        }
    }

    /// Returns the offset to which a follower truncates if this is the answer of its leader
    /// (`AbstractFetcherThread.getOffsetTruncationState`). If it has no record of the epoch, it
    /// removes only the later ones, and its next fetch names an earlier epoch.
    pub(super) fn truncation(self, log: &Log) -> u64 {
        let own = Self::of(log, self.epoch);
        if own.epoch == self.epoch { own.offset.min(self.offset) } else { own.offset }
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::Operation;

    use super::*;
    use crate::kafka::disk::Entry;
    use crate::kit::Request;

    fn log(epochs: &[u64]) -> Log {
        let operation = Operation::Read { key: "x".parse().unwrap() };
        let entry = |epoch: &u64| Entry::new(*epoch, Request { session: 1, seq: 1, operation });
        let mut log = Log::default();
        log.append(&epochs.iter().map(entry).collect::<Vec<_>>());
        log
    }

    #[test]
    fn follower_without_the_epoch_of_the_answer_truncates_twice() {
        let leader = log(&[1, 3, 3, 3, 5, 5]);
        assert_eq!(EpochEnd::of(&leader, 4), EpochEnd { epoch: 3, offset: 4 });
        assert_eq!(EpochEnd::of(&leader, 4).truncation(&log(&[1, 2, 4])), 2);
        assert_eq!(EpochEnd::of(&leader, 2).truncation(&log(&[1, 2])), 1);
    }

    #[test]
    fn follower_truncates_everything_if_the_leader_has_only_later_epochs() {
        assert_eq!(EpochEnd::of(&log(&[3]), 2).truncation(&log(&[1, 2])), 0);
    }
}
