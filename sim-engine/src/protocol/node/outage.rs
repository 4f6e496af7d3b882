//! Outages: the periods in which a client is not served. Runs, sweeps and comparisons all measure
//! them here.

use std::ops::Range;

use super::history::{History, OperationRecord};
use super::operation::{Ending, Operation};
use crate::id::NodeId;
use crate::time::{Duration, Instant};

/// The reason of an operation whose client crashed before it had a result.
pub(crate) const CLIENT_CRASHED: &str = "the client crashed";

/// A period in which a client is not served.
///
/// It begins with an operation that fails, has no result, or takes [`Outage::STALL`]. It ends with
/// the next one that is served; after a write was not served, that must be a write, too.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Outage {
    /// The client.
    pub client: NodeId,
    /// If it has not ended: until the last failure, or until the end of a run in which the client
    /// was still trying.
    pub time: Range<Instant>,
    /// The error with which it began; `None` for a missing or a late reply.
    pub error: Option<&'static str>,
    /// Whether the client was served again.
    pub has_ended: bool,
}

impl Outage {
    /// An operation that takes this long is an outage, even if it succeeds.
    pub const STALL: Duration = Duration::millis(100);

    /// Returns its length.
    pub fn length(&self) -> Duration {
        self.time.end.since(self.time.start)
    }
}

impl History {
    /// Returns the outages of a run that ended at `end`, by client and then by time.
    ///
    /// A failure with one of the `refusals` of the protocol is a regular reply: a comparison has
    /// failed, or a lock is taken. If there are none, only operations without a condition can
    /// begin an outage by failing.
    pub fn outages(&self, end: Instant, refusals: &[&str]) -> Vec<Outage> {
        let mut clients: Vec<Client> = Vec::new();
        for record in &self.operations {
            let index = record.client.index();
            if clients.len() <= index {
                clients.resize_with(index + 1, Client::default);
            }
            clients[index].add(record, Service::of(record, refusals), end);
        }
        clients.into_iter().flat_map(|client| client.finish(end)).collect()
    }

    /// Returns the length of the longest of the [`outages`](Self::outages).
    pub fn longest_outage(&self, end: Instant, refusals: &[&str]) -> Duration {
        self.outages(end, refusals).iter().map(Outage::length).max().unwrap_or_default()
    }
}

/// What the result of an operation says about the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    Served,
    /// With the error, if there was a reply.
    Denied(Option<&'static str>),
    /// It is still open, or its failure may be a regular reply.
    Unclear,
    ClientCrashed,
}

impl Service {
    fn of(record: &OperationRecord, refusals: &[&str]) -> Self {
        let has_condition = matches!(
            record.operation,
            Operation::Cas { .. }
                | Operation::Acquire { .. }
                | Operation::Release { .. }
                | Operation::Transfer { .. }
                | Operation::Custom(_)
        );
        match record.ended.as_ref().map(|ended| &ended.ending) {
            Some(Ending::Ok(_)) => Self::Served,
            Some(Ending::Failed(why)) if refusals.contains(why) => Self::Served,
            Some(Ending::Failed(_)) if refusals.is_empty() && has_condition => Self::Unclear,
            Some(Ending::Failed(why)) => Self::Denied(Some(why)),
            Some(Ending::Unknown(CLIENT_CRASHED)) => Self::ClientCrashed,
            Some(Ending::Unknown(_)) => Self::Denied(None),
            None => Self::Unclear,
        }
    }
}

/// One client while its operations are read.
#[derive(Debug, Default)]
struct Client {
    outages: Vec<Outage>,
    open: Option<Outage>,
    /// A write has not been served in the open outage.
    lacks_write: bool,
    /// The invocation of the last operation that was not served in the open outage.
    last_attempt: Option<Instant>,
    /// The time since the one before it; zero if there was none.
    interval: Duration,
}

impl Client {
    fn add(&mut self, record: &OperationRecord, service: Service, end: Instant) {
        let invoked = record.invoked_at;
        let ended = record.ended.as_ref().map_or(end.max(invoked), |ended| ended.at);
        let is_write = !matches!(record.operation, Operation::Read { .. });
        let is_stalled = ended.since(invoked) >= Outage::STALL;
        let is_waiting = record.ended.is_none() && self.open.is_some();
        if is_stalled || is_waiting || matches!(service, Service::Denied(_)) {
            let error = if let Service::Denied(error) = service { error } else { None };
            let begun =
                Outage { client: record.client, time: invoked..ended, error, has_ended: false };
            self.open.get_or_insert(begun).time.end = ended;
            self.lacks_write |= is_write;
            let previous = self.last_attempt.replace(invoked);
            self.interval = previous.map_or(Duration::ZERO, |previous| invoked.since(previous));
        }
        match service {
            Service::Served if is_write || !self.lacks_write => {
                self.close(if is_stalled { ended } else { invoked }, true);
            }
            // The time that the client itself is down does not count.
            Service::ClientCrashed => self.close(ended, false),
            Service::Served | Service::Denied(_) | Service::Unclear => {}
        }
    }

    fn close(&mut self, at: Instant, has_ended: bool) {
        if let Some(open) = self.open.take() {
            self.outages.push(Outage { time: open.time.start..at, has_ended, ..open });
        }
        self.lacks_write = false;
        self.last_attempt = None;
    }

    fn finish(mut self, end: Instant) -> Vec<Outage> {
        if let Some(last_failure) = self.open.as_ref().map(|open| open.time.end) {
            let is_still_trying = end.since(last_failure) <= self.interval;
            self.close(if is_still_trying { end.max(last_failure) } else { last_failure }, false);
        }
        self.outages
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{EventId, OpId};
    use crate::protocol::node::{Ended, Key, Reply};

    const OK: Option<Ending> = Some(Ending::Ok(Reply::Done));
    const DOWN: Option<Ending> = Some(Ending::Failed("DOWN"));
    const DIFFERS: Option<Ending> = Some(Ending::Failed("differs"));

    fn at(ms: u64) -> Instant {
        Instant::ZERO + Duration::millis(ms)
    }

    fn key() -> Key {
        "x".parse().unwrap()
    }

    fn record(operation: Operation, time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
        OperationRecord {
            op: OpId(0),
            client: NodeId::new(1),
            operation,
            invoked_at: at(time.start),
            invoked: EventId(time.start),
            ended: ending.map(|ending| Ended { at: at(time.end), event: EventId(0), ending }),
        }
    }

    fn write(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
        record(Operation::Write { key: key(), value: 1 }, time, ending)
    }

    fn read(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
        record(Operation::Read { key: key() }, time, ending)
    }

    fn cas(time: Range<u64>, ending: Option<Ending>) -> OperationRecord {
        record(Operation::Cas { key: key(), old: 1, new: 2 }, time, ending)
    }

    /// The outages in a run of one second, as pairs of milliseconds.
    fn outages(operations: &[OperationRecord], refusals: &[&str]) -> Vec<(u64, u64)> {
        let history = History { operations: operations.to_vec(), initial: Vec::new() };
        let ms = |time: Instant| time.since(Instant::ZERO).as_millis();
        let all = history.outages(at(1_000), refusals).into_iter();
        all.map(|outage| (ms(outage.time.start), ms(outage.time.end))).collect()
    }

    #[test]
    fn time_between_quick_failures_counts() {
        let all =
            [write(0..1, OK), write(200..201, DOWN), write(400..401, DOWN), write(600..601, OK)];
        assert_eq!(outages(&all, &[]), [(200, 600)]);
    }

    #[test]
    fn usual_latency_and_idle_time_do_not_count() {
        assert_eq!(
            outages(&[write(0..99, OK), write(800..801, OK), write(950..950, None)], &[]),
            []
        );
    }

    #[test]
    fn stalled_operation_ends_its_own_outage() {
        assert_eq!(outages(&[read(0..150, OK), write(800..900, OK)], &[]), [(0, 150), (800, 900)]);
    }

    #[test]
    fn served_read_ends_only_an_outage_of_reads() {
        let after = |first| outages(&[first, read(100..101, OK), write(300..301, OK)], &[]);
        assert_eq!(after(write(0..1, DOWN)), [(0, 300)]);
        assert_eq!(after(read(0..1, DOWN)), [(0, 100)]);
    }

    #[test]
    fn outage_lasts_to_the_end_only_while_the_client_tries() {
        assert_eq!(outages(&[write(0..1, DOWN), write(200..201, DOWN)], &[]), [(0, 201)]);
        assert_eq!(outages(&[write(600..601, DOWN), write(800..801, DOWN)], &[]), [(600, 1_000)]);
        assert_eq!(outages(&[write(0..1, OK), write(600..601, DOWN)], &[]), [(600, 601)]);
        assert_eq!(outages(&[write(300..300, None)], &[]), [(300, 1_000)]);
    }

    #[test]
    fn failed_condition_is_a_reply_and_an_error_is_not() {
        let all = [cas(0..1, DIFFERS), cas(100..101, DOWN), cas(300..301, DIFFERS)];
        assert_eq!(outages(&all, &["differs"]), [(100, 300)]);
        assert_eq!(outages(&all, &[]), []);
    }

    #[test]
    fn downtime_of_the_client_does_not_count() {
        let crashed = || Some(Ending::Unknown(CLIENT_CRASHED));
        assert_eq!(outages(&[write(0..5, crashed()), write(900..901, OK)], &[]), []);
        assert_eq!(outages(&[write(0..200, crashed()), write(900..901, OK)], &[]), [(0, 200)]);
    }
}
