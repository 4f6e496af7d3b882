//! What a single operation shows about the availability of a system.

use crate::id::NodeId;
use crate::protocol::node::{Ending, Key, Operation, OperationRecord};
use crate::time::{Duration, Instant};

/// The reason of an operation whose client crashed before it had a result.
pub(crate) const CLIENT_CRASHED: &str = "the client crashed";

/// An operation that shows whether its client was served.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt<'h> {
    operation: &'h Operation,
    pub(super) client: NodeId,
    pub(super) start: Instant,
    /// The time of its result, or the end of the run.
    pub(super) end: Instant,
    pub(super) service: Service,
    /// The error in its reply.
    pub(super) error: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Service {
    Served,
    /// It was served after a stall.
    Late,
    Denied,
}

impl<'h> Attempt<'h> {
    /// Returns `None` for a short operation that is open, or whose failure may be a regular reply.
    pub(super) fn of(
        record: &'h OperationRecord,
        end_of_run: Instant,
        stall: Duration,
        refusals: &[&str],
    ) -> Option<Self> {
        let operation = &record.operation;
        let start = record.invoked_at;
        let end = record.ended.as_ref().map_or(end_of_run.max(start), |ended| ended.at);
        let is_stalled = end.since(start) >= stall;
        let served = if is_stalled { Service::Late } else { Service::Served };
        let unclear = is_stalled.then_some(Service::Denied);
        let mut error = None;
        let service = match record.ended.as_ref().map(|ended| &ended.ending) {
            Some(Ending::Ok(_)) => served,
            Some(Ending::Failed(why)) if refusals.contains(why) => served,
            Some(Ending::Failed(_)) if refusals.is_empty() && operation.has_condition() => unclear?,
            Some(Ending::Failed(why)) => {
                error = Some(*why);
                Service::Denied
            }
            Some(Ending::Unknown(CLIENT_CRASHED)) | None => unclear?,
            Some(Ending::Unknown(_)) => Service::Denied,
        };
        Some(Self { operation, client: record.client, start, end, service, error })
    }

    pub(super) const fn is_write(&self) -> bool {
        !matches!(self.operation, Operation::Read { .. })
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = Option<Key>> + use<> {
        keys(self.operation)
    }
}

/// The keys that an operation needs. All operations with unknown keys share `None`.
pub(super) fn keys(operation: &Operation) -> impl Iterator<Item = Option<Key>> + use<> {
    let mut known = operation.keys();
    std::iter::once(known.next()).chain(known.map(Some))
}

/// The time at which its client crashed during an operation.
pub(super) fn crash_of_client(record: &OperationRecord) -> Option<Instant> {
    let ended = record.ended.as_ref()?;
    (ended.ending == Ending::Unknown(CLIENT_CRASHED)).then_some(ended.at)
}
