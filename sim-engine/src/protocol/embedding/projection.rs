//! Invariants of embedded nodes, checked on their hosts.

use std::cell::OnceCell;
use std::fmt::{Debug, Display};

use super::DeltaOf;
use crate::id::NodeId;
use crate::protocol::invariants::{
    Delivery, End, Invariant, Look, MachineTimes, Moment, Nodes, Reads, Recovery, Violation, known,
    there_is,
};
use crate::protocol::node::{Effect, History, Meaning, Node, NodeList, Operation, Released};
use crate::time::Instant;

/// Extracts the embedded nodes of one kind from their hosts, for [`PerEmbedded`]. `Display` is the
/// name of the kind in messages: `g2`.
pub trait Projection: Debug + Display + Sized + 'static {
    /// The host.
    type Host: Node;
    /// The embedded node.
    type Embedded: Node;

    /// Returns all kinds of embedded nodes in a run, such as the groups of a store.
    fn all(
        config: &<Self::Host as Node>::Config,
        node_list: &NodeList<<Self::Host as Node>::Role>,
    ) -> Vec<Self>;

    /// Returns the settings of the embedded nodes.
    fn config<'a>(
        &self,
        config: &'a <Self::Host as Node>::Config,
    ) -> &'a <Self::Embedded as Node>::Config;

    /// Returns the node list of the embedded nodes.
    fn node_list(&self) -> &NodeList<<Self::Embedded as Node>::Role>;

    /// Returns the embedded node in this host, if there is one.
    fn memory<'a>(&'a self, host: &'a Self::Host) -> Option<&'a Self::Embedded>;

    /// Returns the part of the durable state that belongs to the embedded node; empty if there is
    /// none.
    fn durable<'a>(
        &'a self,
        durable: &'a <Self::Host as Node>::Durable,
    ) -> &'a <Self::Embedded as Node>::Durable;

    /// Returns the message of an embedded node in a message of its host.
    fn message(
        &self,
        message: &<Self::Host as Node>::Message,
    ) -> Option<<Self::Embedded as Node>::Message>;

    /// Returns the write of an embedded node in a write of its host.
    fn delta(&self, delta: &DeltaOf<Self::Host>) -> Option<DeltaOf<Self::Embedded>>;

    /// Returns the fact of an embedded node in a fact of its host.
    fn fact(&self, fact: &<Self::Host as Node>::Fact) -> Option<<Self::Embedded as Node>::Fact>;

    /// Returns `true` if the embedded node took part in the latest step of its host. If not, its
    /// invariants are not checked.
    fn took_part(&self, host: &Self::Host) -> bool;

    /// Returns `true` if operations like this one are executed by the embedded nodes.
    fn serves(&self, config: &<Self::Host as Node>::Config, operation: &Operation) -> bool;
}

/// Checks an invariant of an embedded node for each kind of embedded nodes in a run.
///
/// It is violated if the invariant is violated for one kind, and suspended if it is suspended for
/// all. The invariant sees only memory, disks, messages, writes, facts and operations of the
/// embedded nodes. Messages on links appear as sent messages; dialing and closing links is not
/// visible.
#[derive(Debug)]
pub struct PerEmbedded<P: Projection> {
    make: fn() -> Box<dyn Invariant<P::Embedded>>,
    name: &'static str,
    reads_deliveries: bool,
    checks: Vec<Check<P>>,
}

/// The part of one kind of embedded nodes in a step.
#[derive(Debug)]
struct Part<G: Node> {
    /// The index of the kind.
    index: usize,
    released: Vec<Released<G>>,
    synced: Vec<DeltaOf<G>>,
}

#[derive(Debug)]
struct Check<P: Projection> {
    projection: P,
    /// The list of the projection, with the faults of the host.
    node_list: NodeList<<P::Embedded as Node>::Role>,
    invariant: Box<dyn Invariant<P::Embedded>>,
}

impl<P: Projection> PerEmbedded<P> {
    /// Creates one invariant per kind with `make`.
    pub fn new(make: fn() -> Box<dyn Invariant<P::Embedded>>) -> Self {
        let sample = make();
        let reads_deliveries = sample.reads_deliveries();
        Self { make, name: sample.name(), reads_deliveries, checks: Vec::new() }
    }

    /// Creates the invariants at the first check, when the settings are known.
    fn prepare(
        &mut self,
        config: &<P::Host as Node>::Config,
        node_list: &NodeList<<P::Host as Node>::Role>,
    ) {
        if self.checks.is_empty() {
            let check = |projection: P| {
                let node_list = projection.node_list().clone();
                Check { projection, node_list, invariant: (self.make)() }
            };
            self.checks = P::all(config, node_list).into_iter().map(check).collect();
        }
        self.adopt_faults(node_list);
    }

    fn adopt_faults(&mut self, host: &NodeList<<P::Host as Node>::Role>) {
        if self.checks.first().is_some_and(|check| check.node_list.has_faults_of(host)) {
            return;
        }
        for check in &mut self.checks {
            check.node_list.adopt_faults_of(host);
        }
    }

    /// Checks the invariants of the embedded nodes that took part in the step.
    fn check_parts(
        &mut self,
        look: &Look<'_, P::Host>,
        parts: &[Part<P::Embedded>],
    ) -> Result<(), Violation> {
        parts.iter().try_for_each(|part| self.checks[part.index].look(look, part))
    }

    /// Returns the parts of all embedded nodes that took part in the step.
    fn parts(&self, look: &Look<'_, P::Host>) -> Vec<Part<P::Embedded>> {
        let all = self.checks.iter().enumerate();
        all.filter_map(|(index, check)| check.part(index, look)).collect()
    }
}

impl<P: Projection> Check<P> {
    /// Returns the part of the embedded node in a step; `None` if it took no part.
    fn part(&self, index: usize, look: &Look<'_, P::Host>) -> Option<Part<P::Embedded>> {
        let released = look.released.iter().filter_map(|released| {
            let effect = self.effect(&released.effect)?;
            Some(Released { id: released.id, cause: released.cause, effect })
        });
        let synced = look.synced.iter().filter_map(|delta| self.projection.delta(delta));
        let released: Vec<_> = released.collect();
        let synced: Vec<_> = synced.collect();
        let host = look.memory(look.node);
        let is_idle = look.moment == Moment::Step
            && released.is_empty()
            && synced.is_empty()
            && host.is_some_and(|host| !self.projection.took_part(host));
        (!is_idle).then_some(Part { index, released, synced })
    }

    /// Checks the invariant for one step.
    fn look(
        &mut self,
        look: &Look<'_, P::Host>,
        part: &Part<P::Embedded>,
    ) -> Result<(), Violation> {
        let projected = ProjectedNodes { hosts: look.nodes, projection: &self.projection };
        let config = self.projection.config(look.config);
        // The owner of a write is known only when the write is on disk.
        let known = known(look.moment, !part.synced.is_empty(), look.has(Reads::WRITES));
        let there_is = there_is(known, &part.released);
        if !self.invariant.reads(config).has(there_is) {
            return Ok(());
        }
        let found = self.invariant.look(&Look {
            at: look.at,
            event: look.event,
            node: look.node,
            moment: look.moment,
            released: &part.released,
            synced: &part.synced,
            own: projected.memory(look.node),
            nodes: &projected,
            node_list: &self.node_list,
            config,
            embedded_nodes: &OnceCell::new(),
            there_is,
        });
        self.with_name(found)
    }

    fn effect(&self, effect: &Effect<P::Host>) -> Option<Effect<P::Embedded>> {
        let projection = &self.projection;
        Some(match effect {
            Effect::Send { to, message } | Effect::SendNow { to, message } => {
                Effect::Send { to: *to, message: projection.message(message)? }
            }
            Effect::Transmit { link, message } | Effect::TransmitNow { link, message } => {
                Effect::Send { to: link.peer, message: projection.message(message)? }
            }
            Effect::Emit(fact) | Effect::EmitNow(fact) => Effect::Emit(projection.fact(fact)?),
            Effect::Finish { op, ending } => Effect::Finish { op: *op, ending: ending.clone() },
            Effect::Halt => Effect::Halt,
            Effect::Dial { .. }
            | Effect::Close(_)
            | Effect::SetTimer { .. }
            | Effect::CancelTimer(_)
            | Effect::Persist { .. } => return None,
        })
    }

    /// Adds the name of the kind to a violation.
    fn with_name(&self, found: Result<(), Violation>) -> Result<(), Violation> {
        found.map_err(|violation| {
            let why = format!("{}: {}", self.projection, violation.why);
            Violation { why, ..violation }
        })
    }

    /// Returns the operations that the embedded nodes execute.
    fn history(&self, config: &<P::Host as Node>::Config, history: &History) -> History {
        let all = history.operations.iter();
        let own = all.filter(|record| self.projection.serves(config, &record.operation));
        History { operations: own.cloned().collect(), initial: Vec::new() }
    }
}

impl<P: Projection> Invariant<P::Host> for PerEmbedded<P> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn look(&mut self, look: &Look<'_, P::Host>) -> Result<(), Violation> {
        self.prepare(look.config, look.node_list);
        let shared = look.embedded_nodes.get_or_init(|| Box::new(self.parts(look)));
        if let Some(parts) = shared.downcast_ref::<Vec<Part<P::Embedded>>>() {
            return self.check_parts(look, parts);
        }
        // The cached parts belong to another type of embedded nodes.
        let parts = self.parts(look);
        self.check_parts(look, &parts)
    }

    fn reads_deliveries(&self) -> bool {
        self.reads_deliveries
    }

    fn delivered(&mut self, delivery: &Delivery<'_, P::Host>) {
        self.prepare(delivery.config, delivery.node_list);
        for Check { projection, node_list, invariant } in &mut self.checks {
            let Some(message) = projection.message(delivery.message) else { continue };
            invariant.delivered(&Delivery {
                at: delivery.at,
                event: delivery.event,
                from: delivery.from,
                to: delivery.to,
                message: &message,
                nodes: &ProjectedNodes { hosts: delivery.nodes, projection },
                node_list,
                config: projection.config(delivery.config),
            });
        }
    }

    fn recovery(&mut self, recovery: &Recovery<'_, P::Host>) -> Result<(), Violation> {
        self.prepare(recovery.config, recovery.node_list);
        for check in &mut self.checks {
            let history = check.history(recovery.config, recovery.history);
            let projected = ProjectedNodes { hosts: recovery.nodes, projection: &check.projection };
            let found = check.invariant.recovery(&Recovery {
                at: recovery.at,
                event: recovery.event,
                phase: recovery.phase,
                window: recovery.window,
                history: &history,
                declarations: recovery.declarations,
                lost: recovery.lost,
                links: recovery.links,
                link: recovery.link,
                retransmissions: recovery.retransmissions,
                late_senders: recovery.late_senders,
                doublings: recovery.doublings,
                disk: recovery.disk,
                nodes: &projected,
                node_list: &check.node_list,
                config: check.projection.config(recovery.config),
            });
            check.with_name(found)?;
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        let mut all = self.checks.iter().map(|check| check.invariant.suspension_reason());
        let first = all.next()??;
        all.all(|suspended| suspended.is_some()).then_some(first)
    }

    fn at_end(&mut self, end: &End<'_, P::Host>) -> Result<(), Violation> {
        self.adopt_faults(end.node_list);
        for check in &mut self.checks {
            let history = check.history(end.config, end.history);
            let projected = ProjectedNodes { hosts: end.nodes, projection: &check.projection };
            let found = check.invariant.at_end(&End {
                at: end.at,
                links: end.links,
                history: &history,
                nodes: &projected,
                node_list: &check.node_list,
                config: check.projection.config(end.config),
            });
            check.with_name(found)?;
        }
        Ok(())
    }

    fn meanings(&self) -> Vec<Meaning> {
        let mut all = Vec::new();
        for meaning in self.checks.iter().flat_map(|check| check.invariant.meanings()) {
            if !all.contains(&meaning) {
                all.push(meaning);
            }
        }
        all
    }

    fn is_undecided(&self) -> bool {
        self.checks.iter().any(|check| check.invariant.is_undecided())
    }

    fn exercised(&self) -> u64 {
        self.checks.iter().map(|check| check.invariant.exercised()).sum()
    }
}

/// The hosts of a run, and the projection to their embedded nodes.
#[derive(Debug)]
struct ProjectedNodes<'a, P: Projection> {
    hosts: &'a dyn Nodes<P::Host>,
    projection: &'a P,
}

impl<P: Projection> Nodes<P::Embedded> for ProjectedNodes<'_, P> {
    fn memory(&self, id: NodeId) -> Option<&P::Embedded> {
        self.hosts.memory(id).and_then(|host| self.projection.memory(host))
    }

    fn durable(&self, id: NodeId) -> &<P::Embedded as Node>::Durable {
        self.projection.durable(self.hosts.durable(id))
    }

    fn is_up(&self, id: NodeId) -> bool {
        self.hosts.is_up(id)
    }

    fn is_well(&self, id: NodeId) -> bool {
        self.hosts.is_well(id)
    }

    fn machine(&self, id: NodeId, now: Instant) -> MachineTimes {
        self.hosts.machine(id, now)
    }
}
