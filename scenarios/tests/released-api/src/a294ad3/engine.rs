//! The items that the engine and the kit have gained.

use partitura::kit::{OPERATIONS_SUCCEED, OperationsSucceed, Recovers, RecoveryWatch};
use reports::sweep::SweepSummary;
use sim_engine::{
    Duration, Instant, Invariant, Key, MachineTimes, NodeId, NodeList, Operation, Recovery, Strict,
};

pub const NAME: &str = OPERATIONS_SUCCEED.name;
pub const STRICT: [Strict; 2] = [
    Strict::ANY_FAULT,
    Strict::under(&["crash"]).with_commands(&[]).with_fields(&[]).promising(&[NAME]).calm(),
];

pub fn extension<N: Recovers>() -> Option<Duration> {
    OperationsSucceed::<N>::default().extension()
}

pub fn is_due<N: Recovers>(recovery: &Recovery<'_, N>, reason: Option<String>) -> bool {
    let may_fail = N::may_fail(recovery, &recovery.history.operations[0], "busy");
    let is_settled = N::settling_time(recovery) <= recovery.window.length();
    RecoveryWatch::default().is_due_unless(recovery, |_| reason) && is_settled && !may_fail
}

pub fn faults(machine: &MachineTimes, since: Instant) -> [bool; 3] {
    [machine.had_fault(since), machine.had_disk_fault(since), machine.had_disk_error(since)]
}

pub fn disk(nodes: &NodeList<()>, id: NodeId) -> [bool; 3] {
    [nodes.is_disk_full(id), nodes.is_sync_failing(id), nodes.has_lost_synced_writes(id)]
}

pub fn conditional_keys(operation: &Operation) -> Vec<Key> {
    operation.keys().filter(|_| operation.has_condition()).collect()
}

pub fn strictness(summary: &SweepSummary) -> (u64, u64, usize) {
    (summary.strict_seeds(), summary.excused_seeds(), summary.exemptions().count())
}
