//! The leases of a server, their eviction, and self-preservation (`AbstractInstanceRegistry`).

use sim_engine::{Duration, Instant, Meaning, NodeId, Row, VecMap};

use crate::eureka::config::EurekaConfig;
use crate::eureka::facts::Fact;
use crate::eureka::message::{Action, Task};
use crate::eureka::mutants::{
    EVICT_IN_SELF_PRESERVATION, EVICTION_KEEPS_EXPECTED, NO_PAUSE_COMPENSATION,
};
use crate::eureka::{Cx, Out};
use crate::kit::{sample, to_u64};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::eureka) struct Leases {
    by_instance: VecMap<NodeId, Lease>,
    /// The number of instances that should send heartbeats. 0 stays until the next count.
    expected: u64,
    threshold: u64,
    /// The heartbeats of this window, and of the last complete one.
    renewals: u64,
    last_renewals: u64,
    /// The monotonic clock at the last eviction.
    last_eviction: Option<Instant>,
    is_preserving: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Lease {
    /// A time of day, so a step of the clock moves it.
    end: Instant,
    is_reported_as_kept: bool,
}

impl Lease {
    fn lasting(cx: &Cx<'_>, length: Duration) -> Self {
        Self { end: cx.local_now() + length, is_reported_as_kept: false }
    }
}

impl Leases {
    pub(in crate::eureka) fn instances(&self) -> impl Iterator<Item = NodeId> {
        self.by_instance.keys().copied()
    }

    pub(in crate::eureka) fn size(&self) -> u64 {
        to_u64(self.by_instance.len())
    }

    pub(in crate::eureka) fn latest_end(&self) -> Option<Instant> {
        self.by_instance.values().map(|lease| lease.end).max()
    }

    pub(super) const fn is_preserving(&self) -> bool {
        self.is_preserving
    }

    /// Returns `false` if the task needs a lease that the server does not have.
    pub(super) fn apply(&mut self, cx: &Cx<'_>, task: Task, out: &mut Out) -> bool {
        let Task { instance, action } = task;
        let duration = cx.config().lease_duration;
        match action {
            Action::Register => {
                if self.by_instance.insert(instance, Lease::lasting(cx, duration)).is_none() {
                    out.emit(Fact::InstanceRegistered { instance });
                    if self.expected > 0 {
                        self.expected += 1;
                    }
                }
            }
            Action::Renew => {
                let Some(lease) = self.by_instance.get_mut(&instance) else { return false };
                // `Lease.renew` adds the duration, and `Lease.isExpired` adds it again.
                *lease = Lease::lasting(cx, duration.times(2));
                self.renewals += 1;
            }
            Action::Cancel => {
                if self.by_instance.remove(&instance).is_none() {
                    return false;
                }
                self.expected = self.expected.saturating_sub(1);
                out.emit(Fact::InstanceCancelled { instance });
            }
        }
        true
    }

    pub(super) fn end_window(&mut self, out: &mut Out) {
        self.last_renewals = std::mem::take(&mut self.renewals);
        out.emit(Fact::RenewalsCounted { renewals: self.last_renewals });
    }

    /// `openForTraffic`: the count replaces that of the registrations so far.
    pub(super) const fn set_expected(&mut self, instances: u64) {
        self.expected = instances;
    }

    pub(super) fn has(&self, instance: NodeId) -> bool {
        self.by_instance.contains_key(&instance)
    }

    /// A much lower count is ignored, because it would end self-preservation.
    pub(super) fn recount(&mut self, config: &EurekaConfig) {
        let is_plausible = self.size() * 100 > self.expected * u64::from(config.renewal_percent);
        if is_plausible || !config.self_preservation {
            self.expected = self.size();
        }
    }

    /// `isLeaseExpirationEnabled`. A server cannot tell many dead instances from a partition, and
    /// assumes the partition.
    pub(super) fn update_preservation(&mut self, config: &EurekaConfig, out: &mut Out) {
        self.threshold = config.threshold(self.expected);
        let Self { threshold, last_renewals: renewals, .. } = *self;
        let has_enough = threshold > 0 && renewals > threshold;
        let is_preserving = config.self_preservation && !has_enough;
        match (std::mem::replace(&mut self.is_preserving, is_preserving), is_preserving) {
            (false, true) if threshold == 0 => out.emit(Fact::NoRenewalsExpected),
            (false, true) => out.emit(Fact::SelfPreservationBegan { renewals, threshold }),
            (true, false) => out.emit(Fact::SelfPreservationEnded { renewals, threshold }),
            (false, false) | (true, true) => {}
        }
    }

    pub(super) fn evict(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let compensation = self.compensation(cx);
        let is_expired = |lease: &Lease| cx.local_now() > lease.end + compensation;
        let expired = self.by_instance.iter().filter(|(_, lease)| is_expired(lease));
        let expired: Vec<NodeId> = expired.map(|(instance, _)| *instance).collect();
        if self.is_preserving && !cx.mutant(EVICT_IN_SELF_PRESERVATION) {
            return self.keep(&expired, out);
        }
        let limit = cx.config().eviction_limit(self.size());
        for instance in sample(cx, expired, usize::try_from(limit).expect("it counts leases")) {
            self.by_instance.remove(&instance);
            out.emit(Fact::LeaseExpired { instance });
            if cx.mutant(EVICTION_KEEPS_EXPECTED) {
                continue;
            }
            self.expected = self.expected.saturating_sub(1);
        }
    }

    pub(in crate::eureka) const fn has_searched(&self) -> bool {
        self.last_eviction.is_some()
    }

    /// How late this eviction is. The heartbeats of that time may still wait to be read.
    fn compensation(&mut self, cx: &Cx<'_>) -> Duration {
        let last = self.last_eviction.replace(cx.monotonic());
        if cx.mutant(NO_PAUSE_COMPENSATION) {
            return Duration::ZERO;
        }
        let due = last.map_or(cx.monotonic(), |last| last + cx.config().eviction_interval);
        cx.monotonic().since(due.min(cx.monotonic()))
    }

    fn keep(&mut self, expired: &[NodeId], out: &mut Out) {
        for &instance in expired {
            let lease = self.by_instance.get_mut(&instance).expect("it has just been found");
            if !std::mem::replace(&mut lease.is_reported_as_kept, true) {
                out.emit(Fact::LeaseKept { instance });
            }
        }
        if expired.is_empty() {
            return;
        }
        let rule = if self.expected == 0 {
            "a server that has started empty evicts nothing until it counts its instances"
        } else {
            "a server evicts nothing while too few heartbeats arrive"
        };
        let setting = "enableSelfPreservation true";
        out.explain(|| Meaning::BlockedBy { rule: rule.to_owned(), setting: setting.to_owned() });
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        vec![
            Row::plain("leases", self.size().to_string()),
            Row::plain("heartbeats", self.last_renewals.to_string()),
            Row::plain("threshold", self.threshold.to_string()),
        ]
    }
}
