//! Liveness properties: progress after faults have ended.

use std::fmt::Debug;
use std::marker::PhantomData;

use sim_engine::{
    Duration, Ended, Ending, Excuse, Instant, Invariant, InvariantInfo, InvariantKind, Look, Node,
    NodeId, OperationRecord, Phase, Reads, Recovery, Violation, Window,
};

use super::hindrance::Hindrance;
use super::lasting::{lasting_state, stuck_client};
use super::requirements::{Shortfall, Surroundings};

use crate::service::{Service, ServiceNode};
use crate::time_bounds::LOSS_MAX;

/// A node type whose protocol makes progress under certain conditions. A [`Service`] implements
/// [`RecoveringService`] instead.
pub trait Recovers: Node {
    /// The reasons for which a working system refuses to acquire or release a lock.
    const LOCK_REFUSALS: &'static [&'static str] = crate::store::REFUSALS;

    /// Returns the members of the cluster, if they can change. Progress is not guaranteed if they
    /// change during a recovery.
    fn members(_recovery: &Recovery<'_, Self>) -> Vec<NodeId> {
        Vec::new()
    }

    /// Returns the reason why progress is not guaranteed, if there is one.
    fn suspension(recovery: &Recovery<'_, Self>) -> Option<String>;

    /// Returns a fault that can delay progress for any length of time. Unlike a suspension, it lets
    /// a system that recovers pass. One that doesn't is unrecovered while the fault remains, and
    /// gets more time once it has ended.
    ///
    /// Only [`RecoveryWatch::is_due`] applies it, which [`RequestsAnswered`] and
    /// [`OperationsSucceed`](crate::OperationsSucceed) use. A check with requirements of its own
    /// has to pass it to [`RecoveryWatch::judges_despite`].
    fn hindrance(_recovery: &Recovery<'_, Self>) -> Option<String> {
        None
    }

    /// Returns the time after the faults from which on operations succeed.
    fn settling_time(recovery: &Recovery<'_, Self>) -> Duration {
        reply_limit(recovery)
    }

    /// Returns `true` if an operation can end without success for this reason in a system without
    /// faults.
    ///
    /// `operations-succeed` ignores such failures. By default, they are those of a `cas`, a
    /// transfer, a lock operation or a custom operation other than a deletion, because the data can
    /// refuse these.
    fn may_fail(_recovery: &Recovery<'_, Self>, record: &OperationRecord, _reason: &str) -> bool {
        record.operation.has_condition()
    }
}

/// Implements [`Recovers`] for the [`ServiceNode`] of a service, which only this crate can do.
pub trait RecoveringService: Service {
    /// See [`Recovers::LOCK_REFUSALS`].
    const LOCK_REFUSALS: &'static [&'static str] = crate::store::REFUSALS;

    /// See [`Recovers::members`].
    fn members(_recovery: &Recovery<'_, ServiceNode<Self>>) -> Vec<NodeId> {
        Vec::new()
    }

    /// See [`Recovers::suspension`].
    fn suspension(recovery: &Recovery<'_, ServiceNode<Self>>) -> Option<String>;

    /// See [`Recovers::hindrance`].
    fn hindrance(_recovery: &Recovery<'_, ServiceNode<Self>>) -> Option<String> {
        None
    }

    /// See [`Recovers::settling_time`].
    fn settling_time(recovery: &Recovery<'_, ServiceNode<Self>>) -> Duration {
        reply_limit(recovery)
    }

    /// See [`Recovers::may_fail`].
    fn may_fail(
        _recovery: &Recovery<'_, ServiceNode<Self>>,
        record: &OperationRecord,
        _reason: &str,
    ) -> bool {
        record.operation.has_condition()
    }
}

impl<S: RecoveringService> Recovers for ServiceNode<S> {
    const LOCK_REFUSALS: &'static [&'static str] = S::LOCK_REFUSALS;

    fn members(recovery: &Recovery<'_, Self>) -> Vec<NodeId> {
        <S as RecoveringService>::members(recovery)
    }

    fn suspension(recovery: &Recovery<'_, Self>) -> Option<String> {
        // In an epilogue no server returns, so more time can't help such a client.
        let stuck_for_good = || recovery.is_epilogue().then(|| stuck_client(recovery))?;
        S::suspension(recovery).or_else(stuck_for_good)
    }

    fn hindrance(recovery: &Recovery<'_, Self>) -> Option<String> {
        stuck_client(recovery).or_else(|| <S as RecoveringService>::hindrance(recovery))
    }

    fn settling_time(recovery: &Recovery<'_, Self>) -> Duration {
        S::settling_time(recovery)
    }

    fn may_fail(recovery: &Recovery<'_, Self>, record: &OperationRecord, reason: &str) -> bool {
        S::may_fail(recovery, record, reason)
    }
}

/// Tracks a recovery and decides whether progress is due.
#[derive(Clone, Debug, Default)]
pub struct RecoveryWatch {
    is_on: bool,
    since: Instant,
    suspension: Option<String>,
    /// A reason that only the state at the end has. It can pass if the recovery goes on.
    suspension_at_end: Option<String>,
    hindrance: Hindrance,
    shortfall: Shortfall,
    members: Vec<NodeId>,
}

impl RecoveryWatch {
    /// [`judges`](Self::judges), with the requirements of the protocol.
    pub fn is_due<N: Recovers>(&mut self, recovery: &Recovery<'_, N>) -> bool {
        if recovery.phase == Phase::Begins {
            self.members = N::members(recovery);
        }

        let has_changed = N::members(recovery) != self.members;
        let change = || "the configuration changed during the recovery".to_owned();
        let unmet = |it: &Recovery<'_, N>| N::suspension(it).or_else(|| has_changed.then(change));
        self.judges_despite(recovery, &unmet, N::hindrance(recovery))
    }

    /// [`judges`](Self::judges), with an excuse for a failure that a
    /// [`hindrance`](Recovers::hindrance) of this or an earlier check can have caused.
    pub fn judges_despite<N: Node>(
        &mut self,
        recovery: &Recovery<'_, N>,
        unmet: &dyn Fn(&Recovery<'_, N>) -> Option<String>,
        hindrance: Option<String>,
    ) -> bool {
        if recovery.phase == Phase::Begins {
            self.hindrance = Hindrance::new(recovery.window);
        }
        let is_due = self.judges(recovery, unmet);
        if self.suspension.is_some() {
            return false;
        }

        self.hindrance.note(recovery.at, hindrance, self.shortfall.worst_case_end());
        if is_due && let Some(excuse) = self.hindrance.excuse(recovery.at) {
            recovery.excuse(excuse);
        }
        is_due
    }

    /// Returns `true` at the end of a recovery, unless a fault has remained in it. `unmet` returns
    /// why progress is not guaranteed, and is also called with other time limits and networks. If
    /// its reason depends on those, the recovery is judged, and a failure has an
    /// [`Excuse`]. So does any failure with a message loss above [`LOSS_MAX`].
    pub fn judges<N: Node>(
        &mut self,
        recovery: &Recovery<'_, N>,
        unmet: &dyn Fn(&Recovery<'_, N>) -> Option<String>,
    ) -> bool {
        if recovery.phase == Phase::Begins {
            self.since = recovery.at;
            self.suspension = None;
            self.shortfall = Shortfall::default();
        }
        self.is_on = recovery.phase != Phase::Ends;
        self.suspension_at_end = None;
        if self.suspension.is_some() {
            return false;
        }
        let actual = Surroundings { link: *recovery.usual_link(), disk: recovery.usual_disk() };
        let assuming = |window: &Window, surroundings: &Surroundings| {
            unmet(&recovery.assuming(window, &surroundings.link, surroundings.disk))
        };
        let suspension = self.shortfall.add(recovery.window, &actual, &assuming);
        if self.is_on {
            self.suspension = suspension;
            return false;
        }
        recovery.allow_repetition();
        if let Some(excuse) = self.shortfall.excuse(recovery.at) {
            recovery.excuse(excuse);
        } else if actual.link.loss > LOSS_MAX {
            recovery.excuse(Excuse::Loss("the message loss is too high".to_owned()));
        }
        self.suspension_at_end = suspension;
        self.suspension_at_end.is_none()
    }

    /// Returns `true` at the end of a recovery in which the requirements were met throughout. This
    /// suits a check that more time cannot correct; others use [`judges`](Self::judges).
    pub fn is_due_unless<N: Node>(
        &mut self,
        recovery: &Recovery<'_, N>,
        suspension: impl FnOnce(&Recovery<'_, N>) -> Option<String>,
    ) -> bool {
        if recovery.phase == Phase::Begins {
            self.since = recovery.at;
            self.suspension = None;
        }
        if self.suspension.is_none() {
            self.suspension = suspension(recovery);
        }
        self.is_on = recovery.phase != Phase::Ends;
        recovery.phase == Phase::Ends && self.suspension.is_none()
    }

    /// Returns why a failure at this time has an excuse. The lack of a failure is then no evidence,
    /// since such a recovery can have too few operations to show one.
    pub(super) fn shortfall(&self, now: Instant) -> Option<&str> {
        self.shortfall.reason(now)
    }

    /// Returns `true` during a recovery.
    pub const fn is_on(&self) -> bool {
        self.is_on
    }

    /// The begin of the recovery.
    pub const fn since(&self) -> Instant {
        self.since
    }

    /// The members of the cluster, if they can change.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// The reason why progress was not guaranteed in this recovery.
    pub fn suspension_reason(&self) -> Option<&str> {
        self.suspension.as_deref().or(self.suspension_at_end.as_deref())
    }
}

/// Returns these servers and the clients that have recovered.
pub fn with_clients<N: Node>(recovery: &Recovery<'_, N>, servers: &[NodeId]) -> Vec<NodeId> {
    let is_client =
        |id: &NodeId| recovery.node_list().node_spec(*id).is_client && recovery.is_up(*id);
    let clients = recovery.window.core.iter().copied().filter(is_client);
    servers.iter().copied().chain(clients).collect()
}

/// Returns the first fault of these servers, or between any two of them and the recovered clients.
pub fn impairment<N: Node>(recovery: &Recovery<'_, N>, servers: &[NodeId]) -> Option<String> {
    node_fault(recovery, servers)
        .or_else(|| connection_fault(recovery, &with_clients(recovery, servers)))
}

/// Returns the first of these nodes that has a fault.
pub fn node_fault<N: Node>(recovery: &Recovery<'_, N>, nodes: &[NodeId]) -> Option<String> {
    let id = *nodes.iter().find(|id| !recovery.is_well(**id))?;
    let name = recovery.node_list().name(id);
    if recovery.is_lost(id) {
        return Some(format!("{name} is still {}", lasting_state(recovery, id)));
    }

    let what = if recovery.is_up(id) { "is impaired" } else { "is down" };
    Some(format!("{name} {what}"))
}

/// Returns the first impaired connection between any two of these nodes.
pub fn connection_fault<N: Node>(recovery: &Recovery<'_, N>, all: &[NodeId]) -> Option<String> {
    let node_list = recovery.node_list();
    for (position, one) in all.iter().enumerate() {
        let later = &all[position + 1..];
        if let Some(two) = later.iter().find(|two| !recovery.are_connected(*one, **two)) {
            if let Some(lost) = [*one, *two].into_iter().find(|id| recovery.is_lost(*id)) {
                let state = lasting_state(recovery, lost);
                return Some(format!("{} is still {state}", node_list.name(lost)));
            }
            let one = node_list.name(*one);
            let two = node_list.name(*two);
            return Some(format!("the connection of {one} and {two} is impaired"));
        }
    }
    None
}

/// The description of [`RequestsAnswered`].
pub const REQUESTS_ANSWERED: InvariantInfo = InvariantInfo {
    name: "requests-answered",
    kind: InvariantKind::Liveness,
    statement: "after faults end, clients get replies within a limited time",
    short: "requests are answered after recovery",
};

/// The time that [`RequestsAnswered`] lets a client wait.
pub fn reply_limit<N: Node>(recovery: &Recovery<'_, N>) -> Duration {
    Duration::nanos(recovery.window.length().as_nanos() / 4 * 3)
}

/// No client waits for a reply for three quarters of the time. Operations repeated after a timeout
/// count together.
#[derive(Clone, Debug)]
pub struct RequestsAnswered<N> {
    watch: RecoveryWatch,
    exercised: u64,
    node: PhantomData<N>,
}

impl<N> Default for RequestsAnswered<N> {
    fn default() -> Self {
        Self { watch: RecoveryWatch::default(), exercised: 0, node: PhantomData }
    }
}

impl<N: Recovers> Invariant<N> for RequestsAnswered<N> {
    fn name(&self) -> &'static str {
        REQUESTS_ANSWERED.name
    }

    fn reads(&self, _: &N::Config) -> Reads {
        Reads::NOTHING
    }

    fn look(&mut self, _: &Look<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        self.exercised += check_waits(recovery).inspect_err(|_| recovery.excuse_losses())?;

        let is_hindered = self.watch.hindrance.excuse(recovery.at).is_some();
        let has_excuse = is_hindered || self.watch.shortfall(recovery.at).is_some();
        if has_excuse { check_any_reply(recovery) } else { Ok(()) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Checks that each client that has given up an operation of the recovery has also got a reply.
fn check_any_reply<N: Node>(recovery: &Recovery<'_, N>) -> Result<(), Violation> {
    let mut has_reply = vec![false; recovery.node_list().len()];
    let mut given_up = Vec::new();
    for record in &recovery.history.operations {
        let Some(ended) = record.ended.as_ref().filter(|it| it.at > recovery.window.since) else {
            continue;
        };
        if !matches!(ended.ending, Ending::Unknown(_)) {
            has_reply[record.client.index()] = true;
        } else if record.invoked_at >= recovery.window.since && recovery.is_up(record.client) {
            given_up.push(record);
        }
    }
    let Some(record) = given_up.iter().find(|it| !has_reply[it.client.index()]) else {
        return Ok(());
    };
    let client = recovery.node_list().name(record.client);
    let why = format!("{client} has got no reply since the recovery");
    Err(Violation::new(why, [record.invoked, recovery.event]))
}

/// Checks that no client has waited too long. Returns the number of clients with operations.
pub(super) fn check_waits<N: Node>(recovery: &Recovery<'_, N>) -> Result<u64, Violation> {
    let since = recovery.window.since;
    let until = recovery.window.until;
    let most = reply_limit(recovery);
    let mut waited = vec![None; recovery.node_list().len()];
    for record in &recovery.history.operations {
        let end = record.ended.as_ref().map_or(until, |ended| ended.at);
        if end <= since {
            continue;
        }
        let length = waited[record.client.index()].unwrap_or(Duration::ZERO)
            + end.since(record.invoked_at.max(since));
        waited[record.client.index()] = Some(length);
        if length >= most {
            let client = recovery.node_list().name(record.client);
            let why = format!("{client} has waited for a reply for {length}");
            return Err(Violation::new(why, [record.invoked, recovery.event]));
        }
        let is_known = |ended: &Ended| !matches!(ended.ending, Ending::Unknown(_));
        if record.ended.as_ref().is_some_and(is_known) {
            waited[record.client.index()] = Some(Duration::ZERO);
        }
    }
    let active_clients = waited.iter().flatten().count();
    Ok(u64::try_from(active_clients).unwrap_or(u64::MAX))
}
