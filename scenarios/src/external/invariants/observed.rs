//! The client history, together with the requests and results of the workload.

use history_checkers::Completion;
use sim_engine::{End, Ending, Instant, OperationRecord, Reply, Violation, Window};

use crate::external::call::{Call, REFUSALS, REJECTIONS};
use crate::external::client::contact;
use crate::external::node::{Proxy, Session};

/// What the clients of a run have observed.
pub(super) struct Observed<'r> {
    pub(super) end: &'r End<'r, Proxy>,
    pub(super) operations: Vec<Exchange<'r>>,
    recovery: Option<&'r Window>,
}

/// An operation with its request.
#[derive(Clone, Copy)]
pub(super) struct Exchange<'r> {
    pub(super) record: &'r OperationRecord,
    pub(super) call: &'r Call,
    /// True if its operation went on with another request, which it does only after a success.
    is_followed: bool,
}

const SUCCESS: &Ending = &Ending::Ok(Reply::Done);

impl<'r> Exchange<'r> {
    pub(super) fn ending(self) -> Option<&'r Ending> {
        let last = self.record.ended.as_ref().map(|ended| &ended.ending);
        if self.is_followed { Some(SUCCESS) } else { last }
    }

    pub(super) fn reply(self) -> Option<&'r Reply> {
        if let Ending::Ok(reply) = self.ending()? { Some(reply) } else { None }
    }

    /// Returns why it was not served. A comparison that fails is an answer.
    pub(super) fn error(self) -> Option<&'static str> {
        match self.ending()? {
            Ending::Failed(why) | Ending::Unknown(why) if !REFUSALS.contains(why) => Some(*why),
            _ => None,
        }
    }

    /// Returns the operation with the keys that it used.
    pub(super) fn words(self) -> String {
        self.call.words().unwrap_or_else(|| self.record.operation.to_string())
    }

    /// Returns `true` if the program does not understand the request.
    pub(super) fn is_rejected(self) -> bool {
        self.error().is_some_and(|why| REJECTIONS.contains(&why))
    }

    pub(super) fn ended_at(self) -> Instant {
        self.record.ended.as_ref().map_or(Instant::NEVER, |ended| ended.at)
    }

    pub(super) fn completion(self) -> Completion {
        let end = self.record.ended.as_ref().map_or(u64::MAX, |ended| ended.event.0);
        match self.ending() {
            Some(Ending::Ok(_)) => Completion::Ok(end),
            Some(Ending::Failed(_)) => Completion::Failed,
            Some(Ending::Unknown(_)) | None => Completion::Unknown,
        }
    }

    /// Returns `true` if `read` may reflect this update.
    pub(super) fn may_precede(self, read: Self) -> bool {
        self.completion() != Completion::Failed && self.record.invoked_at <= read.ended_at()
    }

    /// Returns the value that it adds to a set.
    pub(super) fn element(self) -> Option<i64> {
        let (Call::Broadcast(value) | Call::AddElement(value)) = self.call else { return None };
        Some(*value)
    }
}

impl<'r> Observed<'r> {
    pub(super) fn new(
        end: &'r End<'r, Proxy>,
        session: &'r Session,
        recovery: Option<&'r Window>,
    ) -> Self {
        let operations = end.history.operations.iter().flat_map(|record| {
            let calls = session.clients.get(&record.client).and_then(|of| of.calls.get(&record.op));
            let calls = calls.map_or(&[][..], Vec::as_slice);
            let exchange = move |(index, call)| Exchange {
                record,
                call,
                is_followed: index + 1 < calls.len(),
            };
            calls.iter().enumerate().map(exchange)
        });
        Self { end, operations: operations.collect(), recovery }
    }

    pub(super) fn acknowledged(&self) -> impl Iterator<Item = Exchange<'r>> {
        self.operations.iter().copied().filter(|it| it.reply().is_some())
    }

    pub(super) fn ended(&self) -> impl Iterator<Item = Exchange<'r>> {
        self.operations.iter().copied().filter(|operation| operation.ending().is_some())
    }

    /// Returns `true` if the run had no faults, or an operation began after they had ended.
    pub(super) fn is_without_faults(&self, operation: Exchange<'_>) -> bool {
        self.recovery.is_some_and(|window| window.since <= operation.record.invoked_at)
    }

    /// Returns the operations that ran without faults, after the time for convergence.
    pub(super) fn recovered(&self) -> impl Iterator<Item = Exchange<'r>> {
        self.operations.iter().copied().filter(|it| {
            let fits =
                |window: &Window| self.is_due(window.since, *it) && it.ended_at() <= window.until;
            self.recovery.is_some_and(fits)
        })
    }

    /// Returns `true` if the time for convergence has passed between `since` and an operation.
    pub(super) fn is_due(&self, since: Instant, operation: Exchange<'_>) -> bool {
        since + self.end.config().convergence <= operation.record.invoked_at
    }

    /// Returns the name of the server that received an operation.
    pub(super) fn server(&self, operation: Exchange<'_>) -> &'r str {
        let nodes = self.end.node_list();
        nodes.name(contact(nodes, operation.record.client))
    }
}

/// Returns a violation that these operations show.
pub(super) fn violation(why: String, operations: &[Exchange<'_>]) -> Violation {
    let events = operations.iter().flat_map(|Exchange { record, .. }| {
        record.ended.iter().map(|ended| ended.event).chain([record.invoked])
    });
    Violation::new(why, events)
}
