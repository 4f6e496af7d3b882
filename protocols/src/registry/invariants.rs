//! The lists of a registry become right after faults. Both properties compare the lookups of
//! clients with the processes that run, and measure for how long these differ.
//!
//! They judge only the lookups that succeed. Consul and the ZooKeeper registry therefore also check
//! `operations-succeed`, which is suspended whenever `live-instances-listed` is. Eureka does not:
//! its clients answer from their own copies, so a lookup cannot fail.

use sim_engine::{
    DiskSpec, Duration, End, Ending, Excuse, Instant, Invariant, InvariantInfo, Link, Look, Moment,
    Node, NodeId, NodeList, OperationRecord, Reads, Recovery, Reply, VecMap, Violation,
};

use super::roles::{RegistryRole, instances, servers};
use crate::kit::time_bounds::Replies;
use crate::kit::{
    Precondition, RecoveryWatch, Service, ServiceNode, liveness, reply_limit, unsettled,
};

pub(crate) const LIVE_INSTANCES_LISTED: InvariantInfo = liveness(
    "live-instances-listed",
    "running instances are listed",
    "after faults end, all servers and lookups list each instance that runs",
);
pub(crate) const DEAD_INSTANCES_REMOVED: InvariantInfo = liveness(
    "dead-instances-removed",
    "dead instances are removed",
    "after faults end, no server and no lookup lists an instance that is down",
);

/// The servers and instances of a registry.
pub(crate) trait Registry: Service<Role = RegistryRole> {
    /// Watches for what [`bounds`](Self::bounds) can't foresee.
    type Delay: Delay<ServiceNode<Self>>;

    /// The time after faults until all lists are right, and the timeouts that it depends on.
    fn bounds(
        config: &Self::Config,
        node_list: &NodeList<RegistryRole>,
        link: &Link,
        disk: DiskSpec,
    ) -> Result<Replies, &'static str>;

    /// Why the servers that have recovered cannot serve.
    fn obstacle(recovery: &Recovery<'_, ServiceNode<Self>>) -> Option<String>;

    /// Why they may keep dead instances.
    fn keeps_dead(_recovery: &Recovery<'_, ServiceNode<Self>>) -> Option<String> {
        None
    }

    /// The instances that a server would return; `None` if only lookups show them.
    fn listed(&self) -> Option<&[NodeId]>;
}

/// An aftereffect of faults that can make servers recover later than their bounds say.
pub(crate) trait Delay<N: Node>: Precondition<N> {
    /// How much longer than the bounds it has made this recovery so far.
    fn length(&self, _recovery: &Recovery<'_, N>) -> Duration {
        Duration::ZERO
    }
}

/// The [`Delay`] of a registry whose bounds cover everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct NoDelay;

impl<N: Node> Precondition<N> for NoDelay {}

impl<N: Node> Delay<N> for NoDelay {}

fn bounds<R: Registry>(recovery: &Recovery<'_, ServiceNode<R>>) -> Result<Replies, &'static str> {
    R::bounds(recovery.config(), recovery.node_list(), recovery.usual_link(), recovery.usual_disk())
}

/// Why no progress is due in a recovery.
pub(crate) fn suspension<R: Registry>(recovery: &Recovery<'_, ServiceNode<R>>) -> Option<String> {
    match bounds::<R>(recovery) {
        Ok(bounds) => R::obstacle(recovery)
            .or_else(|| bounds.suspension(recovery))
            .or_else(|| unsettled(recovery, "a reply", bounds.wait)),
        Err(reason) => Some(reason.to_owned()),
    }
}

pub(crate) fn live_instances_listed<R: Registry>() -> Box<dyn Invariant<ServiceNode<R>>> {
    Box::new(Lists::<R>::new(Subject::Live))
}

pub(crate) fn dead_instances_removed<R: Registry>() -> Box<dyn Invariant<ServiceNode<R>>> {
    Box::new(Lists::<R>::new(Subject::Dead))
}

/// The instances that a property is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    Live,
    Dead,
}

impl Subject {
    const fn of(is_up: bool) -> Self {
        if is_up { Self::Live } else { Self::Dead }
    }

    /// True if a list is wrong about such an instance.
    fn is_wrong(self, is_listed: bool) -> bool {
        is_listed == (self == Self::Dead)
    }
}

#[derive(Debug)]
struct Lists<R: Registry> {
    subject: Subject,
    watch: RecoveryWatch,
    /// The starts and crashes of each node.
    changes: VecMap<NodeId, Vec<(Instant, Subject)>>,
    longest_error: Option<Duration>,
    exercised: u64,
    delay: R::Delay,
}

/// The time and the result of a lookup that has succeeded.
fn found(record: &OperationRecord) -> Option<(Instant, &[i64])> {
    let ended = record.ended.as_ref()?;
    let Ending::Ok(Reply::List(numbers)) = &ended.ending else { return None };
    Some((ended.at, numbers))
}

impl<R: Registry> Lists<R> {
    fn new(subject: Subject) -> Self {
        Self {
            subject,
            watch: RecoveryWatch::default(),
            changes: VecMap::new(),
            longest_error: None,
            exercised: 0,
            delay: R::Delay::default(),
        }
    }

    fn check(&mut self, recovery: &Recovery<'_, ServiceNode<R>>) -> Result<(), Violation> {
        // If the worst case is unknown or beyond the limit, the last quarter counts.
        let wait = bounds::<R>(recovery).ok().map(|bounds| bounds.wait);
        let wait = wait.filter(|wait| *wait <= recovery.window.length());
        let usually_due = recovery.window.since + wait.unwrap_or_else(|| reply_limit(recovery));

        let due = usually_due + self.delay.length(recovery);
        let lookups = recovery.history.operations.iter();
        let mut late_lookups = lookups.filter(|record| record.invoked_at >= due);
        if due == usually_due || late_lookups.clone().any(|record| found(record).is_some()) {
            return self.check_since(due, recovery);
        }

        // All answers came too early. If one was wrong, the recovery must go on until a later one
        // shows whether that was only the delay. Lookups that fail may never show that.
        let late_lookup_failed = late_lookups.any(|record| record.ended.is_some());
        let awaiting_lookup = if late_lookup_failed { Excuse::NoBound } else { Excuse::Time };
        self.check_since(usually_due, recovery).inspect_err(|failure| {
            let why = "the servers have recovered late".to_owned();
            let of_delay = self.delay.excuse(failure, recovery);
            recovery.excuse(of_delay.unwrap_or(awaiting_lookup(why)));
        })
    }

    /// Checks the lists of the servers, and the lookups that began at or after `due`.
    fn check_since(
        &mut self,
        due: Instant,
        recovery: &Recovery<'_, ServiceNode<R>>,
    ) -> Result<(), Violation> {
        let node_list = recovery.node_list();
        let lookups = recovery.history.operations.iter().filter(|record| record.invoked_at >= due);
        for (instance, number) in instances(node_list).zip(1..) {
            if Subject::of(recovery.is_up(instance)) != self.subject {
                continue;
            }
            let of_servers = servers(node_list).filter_map(|id| {
                Some((id, recovery.memory(id)?.server()?.listed()?.contains(&instance)))
            });
            let of_clients = lookups
                .clone()
                .filter_map(|record| Some((record.client, found(record)?.1.contains(&number))));
            for (node, is_listed) in of_servers.chain(of_clients) {
                self.exercised += 1;
                if self.subject.is_wrong(is_listed) {
                    let node = node_list.name(node);
                    let instance = node_list.name(instance);
                    let why = match self.subject {
                        Subject::Live => format!("{node} does not list {instance}, which runs"),
                        Subject::Dead => format!("{node} still lists {instance}, which is down"),
                    };
                    return Err(Violation::new(why, [recovery.event]));
                }
            }
        }
        Ok(())
    }

    /// The last start or crash of a node until this time.
    fn last_change(&self, node: NodeId, at: Instant) -> Option<(Instant, Subject)> {
        let changes = self.changes.get(&node)?;
        changes[..changes.partition_point(|(changed, _)| *changed <= at)].last().copied()
    }

    /// The longest series of lookups of one client process that are all wrong about an instance.
    fn longest_error(
        &self,
        end: &End<'_, ServiceNode<R>>,
        instance: NodeId,
        number: i64,
    ) -> Duration {
        let mut series: VecMap<NodeId, Instant> = VecMap::new();
        let mut longest = Duration::ZERO;
        for record in &end.history.operations {
            let wrong = found(record).filter(|(at, numbers)| {
                let state =
                    self.last_change(instance, *at).map_or(Subject::Dead, |(_, state)| state);
                state == self.subject && self.subject.is_wrong(numbers.contains(&number))
            });
            let Some((at, _)) = wrong else {
                series.remove(&record.client);
                continue;
            };
            let since = series.entry(record.client).or_insert(at);
            if self.last_change(record.client, at).is_some_and(|(started, _)| started > *since) {
                *since = at;
            }
            longest = longest.max(at - *since);
        }
        longest
    }
}

impl<R: Registry> Invariant<ServiceNode<R>> for Lists<R> {
    fn name(&self) -> &'static str {
        match self.subject {
            Subject::Live => LIVE_INSTANCES_LISTED.name,
            Subject::Dead => DEAD_INSTANCES_REMOVED.name,
        }
    }

    fn reads(&self, _: &R::Config) -> Reads {
        Reads::INCARNATIONS.and(R::Delay::READS)
    }

    fn look(&mut self, look: &Look<'_, ServiceNode<R>>) -> Result<(), Violation> {
        self.delay.look(look);
        if look.moment != Moment::Step {
            let state = Subject::of(look.moment == Moment::Boot);
            self.changes.entry(look.node).or_default().push((look.at, state));
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ServiceNode<R>>) -> Result<(), Violation> {
        let subject = self.subject;
        let is_due = self.watch.judges(recovery, &|recovery| {
            let own = || (subject == Subject::Dead).then(|| R::keeps_dead(recovery)).flatten();
            suspension::<R>(recovery).or_else(own)
        });
        if is_due { self.check(recovery) } else { Ok(()) }
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn at_end(&mut self, end: &End<'_, ServiceNode<R>>) -> Result<(), Violation> {
        if end.history.operations.iter().any(|record| found(record).is_some()) {
            let numbered = instances(end.node_list()).zip(1..);
            self.longest_error = numbered.map(|(id, n)| self.longest_error(end, id, n)).max();
        }
        Ok(())
    }

    fn measured(&self) -> Option<(&'static str, u64)> {
        let name = match self.subject {
            Subject::Live => "live_missing_ms",
            Subject::Dead => "dead_listed_ms",
        };
        Some((name, self.longest_error?.as_millis()))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
