//! The invariants of Sentinel, beside those of replication.
//!
//! `TABLE` lists them. Because a bug can falsify the tables of a Sentinel, most of them judge it by
//! the messages that have reached it, which the `evidence` module collects. Read them in the order
//! of a failover:
//!
//! 1. The detection: `silence`, `odown`, `opinions`.
//! 2. The leader and its work: `election`, `selection`, `failover`, `ending`.
//! 3. The new configuration: `configuration`, `adoption`, `agreement`.
//! 4. Progress after the faults have ended: `availability`, `monitoring`, `served`.
//!
//! A *known limit* is a violation that Redis has, too. The `known_limits` module next to this one
//! declares and recognizes them.

mod adoption;
mod agreement;
mod availability;
mod configuration;
mod election;
mod ending;
mod failover;
mod monitoring;
mod odown;
mod opinions;
mod selection;
mod served;
mod silence;

pub use agreement::SentinelsAgree;
pub(super) use agreement::recovery_time;
pub use availability::FailedMasterReplaced;
pub use configuration::{ConfigEpochOrder, PatientConversion, PromotedBeforeAnnounced};
pub use election::{LeaderHasMajority, OneLeaderPerEpoch, OneVotePerEpoch};
pub use failover::{FailoverInterval, ParallelSyncs};
pub use opinions::TiltDecidesNothing;

use sim_engine::{Duration, EventId, Instant, Invariant, InvariantInfo, Look, Reads};

use super::Sentinel;
use super::evidence::sentinel;
use crate::invariant_table::{Row, create_all, descriptions};
use crate::kit::{
    FactInvariant, OPERATIONS_SUCCEED, OperationsSucceed, REQUESTS_ANSWERED, RequestsAnswered,
    conditional, liveness, safety,
};
use crate::redis::{RedisNode, invariants};

const TILT_DECIDES_NOTHING: InvariantInfo = safety(
    "tilt-decides-nothing",
    "no decision in the mode TILT",
    "for 30 s after its clock jumped, a Sentinel forms no opinion and starts no failover",
);
const SENTINELS_AGREE: InvariantInfo = liveness(
    "sentinels-agree",
    "all agree on the master",
    "after a recovery all Sentinels name the same master, and all servers follow it; no two of \
     them name different masters in one configuration epoch",
);
const FAILED_MASTER_REPLACED: InvariantInfo = liveness(
    "failed-master-replaced",
    "a failed master is replaced",
    "at the end no Sentinel has waited for the replacement of a failed master for longer than a \
     failover takes; Redis does not guarantee it",
);

/// The invariants that Sentinel adds to those of replication.
const TABLE: &[Row<RedisNode>] = &[
    Row::of_facts::<OneLeaderPerEpoch>(),
    Row::of_facts::<OneVotePerEpoch>(),
    Row::of_facts::<LeaderHasMajority>(),
    Row::of::<odown::OdownAnswers>(odown::ODOWN_NEEDS_QUORUM),
    Row::of::<selection::SelectedReplicas>(selection::REPLICA_SELECTION),
    Row::of_facts::<PromotedBeforeAnnounced>(),
    Row::of_facts::<ConfigEpochOrder>(),
    Row::of_facts::<PatientConversion>(),
    Row::of::<failover::SyncsSent>(ParallelSyncs::INFO),
    Row::of_facts::<FailoverInterval>(),
    Row::of::<TiltDecidesNothing>(TILT_DECIDES_NOTHING),
    Row::of::<SentinelsAgree>(SENTINELS_AGREE),
    Row::of::<FailedMasterReplaced>(FAILED_MASTER_REPLACED),
    Row::of::<silence::SilenceIsNoticed>(silence::SILENCE_IS_NOTICED),
    Row::of::<ending::FailoversEnd>(ending::FAILOVERS_END),
    Row::of::<monitoring::MonitoringResumes>(monitoring::MONITORING_RESUMES),
    Row::new(REQUESTS_ANSWERED, || {
        conditional::<_, served::Agreement>(Box::new(RequestsAnswered::default()))
    }),
    Row::new(OPERATIONS_SUCCEED, || {
        conditional::<_, served::Agreement>(Box::new(OperationsSucceed::default()))
    }),
];

/// The descriptions of all invariants.
pub const INFO: &[InvariantInfo] = descriptions!(invariants::REPLICATION, TABLE);

/// Creates the invariants for a run.
pub fn all() -> Vec<Box<dyn Invariant<RedisNode>>> {
    create_all(&[invariants::REPLICATION, TABLE])
}

/// The time between two checks of the time limits of a Sentinel.
const SAMPLE_PERIOD: Duration = Duration::secs(1);

/// When the time limits of each Sentinel are checked next.
#[derive(Debug, Default)]
struct Samples(Vec<Instant>);

impl Samples {
    /// Returns `true` if the time limits are to be checked in this step. The memory of its Sentinel
    /// is then not ahead of the facts, which can wait for the disk.
    fn is_due(&mut self, look: &Look<'_, RedisNode>) -> bool {
        let next = invariants::slot(&mut self.0, look.node);
        if look.at < *next
            || look.has(Reads::WRITES)
            || look.released.iter().all(|effect| effect.cause != look.event)
        {
            return false;
        }
        *next = look.at + SAMPLE_PERIOD;
        // A clock that has gone back leaves times in the future, long after its fault.
        let has_true_times = !look.machine(look.node).had_clock_fault(Instant::default());
        // `tilt-decides-nothing` checks that TILT has a cause, and ends.
        has_true_times && stepped(look).is_some_and(|own| own.tilt_since.is_none())
    }
}

/// Returns the Sentinel that processed the step.
fn stepped<'a>(look: &Look<'a, RedisNode>) -> Option<&'a Sentinel> {
    sentinel(look.memory(look.node))
}

/// Returns the Sentinel in the state in which it emitted a fact.
fn emitter<'a>(look: &Look<'a, RedisNode>, fact: EventId) -> Option<&'a Sentinel> {
    if invariants::has_waited(look, fact) { None } else { stepped(look) }
}
