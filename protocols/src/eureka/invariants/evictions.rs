//! When a server may evict. Both invariants count the messages that it has received.

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, Look, Moment, NodeId, Reads, VecMap, Violation,
};

use super::{EVICTION_AFTER_LEASE, SELF_PRESERVATION};
use crate::eureka::EurekaNode;
use crate::eureka::config::EurekaConfig;
use crate::eureka::facts::Fact;
use crate::eureka::message::{Action, Message, Task};
use crate::kit::to_u64;

/// What a message tells a server about instances, directly or through a peer.
fn tasks<'a>(delivery: &Delivery<'a, EurekaNode>) -> impl Iterator<Item = Task> + use<'a> {
    let instance = delivery.from;
    let own = delivery.message.action().map(|(_, action)| Task { instance, action });
    let forwarded =
        if let Message::Batch { tasks, .. } = delivery.message { &tasks[..] } else { &[] };
    own.into_iter().chain(forwarded.iter().copied())
}

fn evictions<'a>(look: &Look<'a, EurekaNode>) -> impl Iterator<Item = (EventId, NodeId)> + use<'a> {
    look.facts().filter_map(|(event, fact)| {
        if let Fact::LeaseExpired { instance } = fact { Some((event, *instance)) } else { None }
    })
}

#[derive(Debug, Default)]
pub(super) struct EvictionAfterLease {
    /// By server and instance: the time of day at which the lease ends, and the message behind it.
    ends: VecMap<(NodeId, NodeId), (Instant, EventId)>,
    /// By server: its monotonic clock at its last step, and at the last earlier instant with one.
    steps: VecMap<NodeId, [Instant; 2]>,
    /// By server: whether it has searched for expired leases since its start.
    has_searched: VecMap<NodeId, bool>,
    exercised: u64,
}

impl Invariant<EurekaNode> for EvictionAfterLease {
    fn name(&self) -> &'static str {
        EVICTION_AFTER_LEASE.name
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, EurekaNode>) {
        let duration = delivery.config().lease_duration;
        let server = delivery.to;
        let mut note = |instance: NodeId, length: Duration| {
            let end = delivery.machine(server).time_of_day + length;
            self.ends.insert((server, instance), (end, delivery.event));
        };
        for Task { instance, action } in tasks(delivery) {
            match action {
                Action::Register => note(instance, duration),
                Action::Renew => note(instance, duration.times(2)),
                Action::Cancel => {}
            }
        }
    }

    fn look(&mut self, look: &Look<'_, EurekaNode>) -> Result<(), Violation> {
        let machine = look.machine(look.node);
        let [latest, before] = self.steps.entry(look.node).or_default();
        if *latest != machine.monotonic {
            *before = std::mem::replace(latest, machine.monotonic);
        }
        // A server that runs has a step in each interval, so the rest of a gap was a pause.
        let due = *before + look.config().eviction_interval;
        let gap = machine.monotonic.since(due.min(machine.monotonic));
        // Eureka measures a delay from its last search, so the first one makes up for no pause.
        let registry = look.memory(look.node).and_then(|node| node.server()?.registry());
        let has_searched = registry.is_some_and(|registry| registry.leases.has_searched());
        let is_first = self.has_searched.insert(look.node, has_searched) != Some(true);
        let pause = if is_first { Duration::ZERO } else { gap };
        for (event, fact) in look.facts() {
            match *fact {
                // What has arrived before is void: a starting server reads only its copy.
                Fact::InstanceRegistered { instance } => {
                    let end = machine.time_of_day + look.config().lease_duration;
                    let known = self.ends.entry((look.node, instance)).or_insert((end, event));
                    if look.facts().any(|(_, fact)| matches!(fact, Fact::RegistryCopied { .. })) {
                        *known = (end, event);
                    }
                }
                Fact::LeaseExpired { instance } => {
                    self.exercised += 1;
                    let (end, renewal) =
                        *self.ends.get(&(look.node, instance)).expect("it was known");
                    if machine.time_of_day <= end + pause {
                        let server = look.node_list().name(look.node);
                        let instance = look.node_list().name(instance);
                        let why =
                            format!("{server} evicts {instance}, whose lease has not expired");
                        return Err(Violation::new(why, [renewal, event]));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

#[derive(Debug, Default)]
pub(super) struct SelfPreservation {
    heartbeats: VecMap<NodeId, Heartbeats>,
    exercised: u64,
}

/// Those that have reached a server.
#[derive(Clone, Copy, Debug, Default)]
struct Heartbeats {
    current: u64,
    last_window: u64,
}

impl Invariant<EurekaNode> for SelfPreservation {
    fn name(&self) -> &'static str {
        SELF_PRESERVATION.name
    }

    fn reads(&self, config: &EurekaConfig) -> Reads {
        if config.self_preservation {
            Reads::FACTS.and(Reads::INCARNATIONS)
        } else {
            Reads::NOTHING
        }
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, EurekaNode>) {
        let renewals = tasks(delivery).filter(|task| task.action == Action::Renew).count();
        self.heartbeats.entry(delivery.to).or_default().current += to_u64(renewals);
    }

    fn look(&mut self, look: &Look<'_, EurekaNode>) -> Result<(), Violation> {
        let heartbeats = self.heartbeats.entry(look.node).or_default();
        if look.moment == Moment::Boot {
            *heartbeats = Heartbeats::default();
        }
        if look.facts().any(|(_, fact)| matches!(fact, Fact::RenewalsCounted { .. })) {
            heartbeats.last_window = std::mem::take(&mut heartbeats.current);
        }
        let Some((event, instance)) = evictions(look).next() else { return Ok(()) };
        if !look.config().self_preservation {
            return Ok(());
        }
        // A crash in this step has taken the leases with it.
        let server = look.memory(look.node).and_then(|node| node.server()?.registry());
        let Some(server) = server else {
            return Ok(());
        };
        self.exercised += 1;
        let leases = server.leases.size() + to_u64(evictions(look).count());
        // Spring Cloud's server does not expect the instances that registered during its start.
        let threshold = look.config().threshold(leases.saturating_sub(server.uncounted));
        if heartbeats.last_window > threshold {
            return Ok(());
        }
        let why = format!(
            "{} evicts {} after {} heartbeats, with a threshold of {threshold} before the eviction",
            look.node_list().name(look.node),
            look.node_list().name(instance),
            heartbeats.last_window
        );
        Err(Violation::new(why, [event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
