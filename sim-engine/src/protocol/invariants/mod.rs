//! Invariants, which are checked while a run goes on or, like linearizability, at its end.
//!
//! `Invariant::look` receives a step: the released effects with their event ids, and the writes
//! that became durable. `Invariant::delivered` shows a message before its receiver processes it,
//! `Invariant::commanded` the command of an administrator, and `MachineTimes` the clocks and pauses
//! of a node. An invariant that was never exercised is reported as such, not as held.
//!
//! `Invariant::reads` declares which steps an invariant depends on; the others are skipped. Tests
//! also check every invariant on every step, and compare the results
//! (`scenarios/tests/it/systems/every_step.rs`).

mod cluster;
mod delivery;
mod machine;
mod reads;
mod recovery;

pub(crate) use cluster::{Links, Nodes};
pub use delivery::Delivery;
pub use machine::MachineTimes;
pub use reads::Reads;
pub(crate) use reads::{Bits, known, there_is};
pub(crate) use recovery::{Declarations, LOSSY_DOUBLINGS, Retransmission};
pub use recovery::{Excuse, Phase, Recovery, Window};

use std::any::Any;
use std::cell::OnceCell;
use std::fmt::Debug;

use crate::id::{EventId, NodeId};
use crate::protocol::node::{Durable, History, Meaning, Node, NodeList, Observable, Released};
use crate::time::{Duration, Instant};

/// An invariant of a protocol, checked while the run goes on.
///
/// An implementation keeps the state that it needs, so that the cost of a check does not grow with
/// the length of the run.
pub trait Invariant<N: Node>: Debug {
    /// Returns the name in kebab-case: `election-safety`.
    fn name(&self) -> &'static str;

    /// Checks one step. Invariants on the history of a run read released effects, not memory: a
    /// crash can discard a vote before it is sent.
    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation>;

    /// Declares what [`look`](Self::look) reads. It is called only for steps that contain some of
    /// it. An invariant that does not apply to these settings returns [`Reads::NOTHING`].
    fn reads(&self, _config: &N::Config) -> Reads {
        Reads::STEPS
    }

    /// Returns `false` if the steps of nodes with this role, and deliveries to them, do not matter.
    /// The engine may then skip them.
    fn reads_role(&self, _role: &N::Role) -> bool {
        true
    }

    /// Returns `true` if [`delivered`](Self::delivered) is to be called.
    fn reads_deliveries(&self) -> bool {
        false
    }

    /// Declares the topics of the messages that those calls need. The engine may skip the others.
    fn deliveries(&self, _config: &N::Config) -> Reads {
        Reads::MESSAGES
    }

    /// Notes a message before its receiver processes it. What a node has received is evidence that
    /// does not depend on its own tables. Called only if
    /// [`reads_deliveries`](Self::reads_deliveries) returns `true`.
    fn delivered(&mut self, _delivery: &Delivery<'_, N>) {}

    /// Notes the command of an administrator when it is sent. The node may be down or paused.
    fn commanded(&mut self, _at: Instant, _node: NodeId, _command: &N::Admin) {}

    /// Checks a recovery. Called when the faults of the recovering nodes end, whenever another
    /// fault or crash happens before the time limit, and at the time limit. Liveness properties are
    /// judged here, and only if the remaining faults are within what the protocol tolerates.
    fn recovery(&mut self, _recovery: &Recovery<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Returns the time by which this invariant extends the recovery that has just ended. It alone
    /// is then told of the faults in that time, and of the new end. A recovery is extended once,
    /// and not by the invariants of an embedded protocol.
    fn extension(&self) -> Option<Duration> {
        None
    }

    /// Returns the reason why the invariant is suspended: the faults exceed what the protocol
    /// tolerates.
    fn suspension_reason(&self) -> Option<&str> {
        None
    }

    /// Checks the whole run at its end.
    fn at_end(&mut self, _end: &End<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Returns `true` if the check ran out of budget before it reached a verdict.
    fn is_undecided(&self) -> bool {
        false
    }

    /// Returns a number for the measurements of the run, with its name: `acknowledged_writes_lost`.
    fn measured(&self) -> Option<(&'static str, u64)> {
        None
    }

    /// Returns what the violation that was just found means to figures, and when it was complete.
    /// An invariant that wraps another one forwards this.
    fn meanings(&self) -> Vec<Meaning> {
        Vec::new()
    }

    /// Returns a copy with the same state. If all invariants of a run have one, a search for faults
    /// simulates the common beginning of its runs only once.
    fn duplicate(&self) -> Option<Box<dyn Invariant<N>>> {
        None
    }

    /// Returns how often the invariant was exercised. At 0 its status is `not-exercised` instead of
    /// `held`.
    fn exercised(&self) -> u64;
}

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violation in one sentence.
    pub why: String,
    /// The events that show the violation, oldest first. Figures highlight their nodes and
    /// messages.
    pub witness: Vec<EventId>,
    /// The reason and its source, if the real system permits this particular violation.
    pub exemption: Option<&'static str>,
}

impl Violation {
    /// Creates a violation with its witness.
    pub fn new(why: impl Into<String>, witness: impl IntoIterator<Item = EventId>) -> Self {
        let mut witness: Vec<_> = witness.into_iter().collect();
        witness.sort_unstable();
        witness.dedup();
        Self { why: why.into(), witness, exemption: None }
    }

    /// Records that the real system permits this violation, if the reason `applies` to it.
    #[must_use]
    pub fn exempt_if(self, applies: bool, reason: &'static str) -> Self {
        Self { exemption: self.exemption.or(applies.then_some(reason)), ..self }
    }
}

/// The kind of step that an invariant checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// A node started or restarted, and processed its first event.
    Boot,
    /// A node processed an event, or its writes became durable.
    Step,
    /// A node crashed. Its memory is lost, and its unsynced writes if the machine lost power.
    Crash,
}

/// One step, as an invariant sees it.
#[derive(Debug)]
pub struct Look<'a, N: Node> {
    /// The time.
    pub at: Instant,
    /// The event.
    pub event: EventId,
    /// The node.
    pub node: NodeId,
    /// The kind of step.
    pub moment: Moment,
    /// The observable effects released in this step.
    pub released: &'a [Released<N>],
    /// The writes of the node that became durable in this step.
    pub synced: &'a [<N::Durable as Durable>::Delta],
    /// The memory of `node`, which most invariants read.
    pub(crate) own: Option<&'a N>,
    pub(crate) nodes: &'a dyn Nodes<N>,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) config: &'a N::Config,
    /// The parts of embedded nodes in this step, computed once for all invariants.
    pub(crate) embedded_nodes: &'a OnceCell<Box<dyn Any>>,
    /// What the step contains.
    pub(crate) there_is: Reads,
}

impl<'a, N: Node> Look<'a, N> {
    /// Returns the memory of a node; `None` while it is down.
    #[inline]
    pub fn memory(&self, id: NodeId) -> Option<&'a N> {
        if id == self.node { self.own } else { self.nodes.memory(id) }
    }

    /// Returns the durable state of a node, even if its disk has reported more writes as durable.
    pub fn durable(&self, id: NodeId) -> &'a N::Durable {
        self.nodes.durable(id)
    }

    /// Returns the processor and the clocks of a node.
    pub fn machine(&self, id: NodeId) -> MachineTimes {
        self.nodes.machine(id, self.at)
    }

    /// Returns `true` if the step contains anything in `reads`.
    pub fn has(&self, reads: Reads) -> bool {
        self.there_is.has(reads)
    }

    /// Returns the nodes of the run.
    pub fn node_list(&self) -> &'a NodeList<N::Role> {
        self.node_list
    }

    /// Returns the settings of the system.
    pub fn config(&self) -> &'a N::Config {
        self.config
    }

    /// Returns the facts emitted in this step, with their events.
    pub fn facts(&self) -> impl Iterator<Item = (EventId, &'a N::Fact)> + use<'a, N> {
        let released = if self.has(Reads::FACTS) { self.released } else { &[] };
        released.iter().filter_map(|released| match released.effect.observable() {
            Observable::Fact(fact) => Some((released.id, fact)),
            Observable::Message(..) | Observable::Nothing => None,
        })
    }

    /// Returns the messages sent in this step, as datagrams or on links, with their events and
    /// receivers.
    pub fn sent(&self) -> impl Iterator<Item = (EventId, NodeId, &'a N::Message)> + use<'a, N> {
        let released = if self.has(Reads::MESSAGES) { self.released } else { &[] };
        released.iter().filter_map(|released| match released.effect.observable() {
            Observable::Message(to, message) => Some((released.id, to, message)),
            Observable::Fact(_) | Observable::Nothing => None,
        })
    }
}

/// The end of a run, as an invariant sees it.
#[derive(Debug)]
pub struct End<'a, N: Node> {
    /// The time of the end.
    pub at: Instant,
    /// The client operations.
    pub history: &'a History,
    pub(crate) nodes: &'a dyn Nodes<N>,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) config: &'a N::Config,
    pub(crate) links: &'a dyn Links,
}

impl<'a, N: Node> End<'a, N> {
    /// Returns `true` if two nodes can exchange messages, but a fault delays them.
    pub fn is_only_delayed(&self, one: NodeId, two: NodeId) -> bool {
        let is_severed = self.links.is_severed(one, two) || self.links.is_severed(two, one);
        !is_severed && (self.links.is_delayed(one, two) || self.links.is_delayed(two, one))
    }

    /// Returns the memory of a node; `None` if it is down.
    pub fn memory(&self, id: NodeId) -> Option<&'a N> {
        self.nodes.memory(id)
    }

    /// Returns the durable state of a node.
    pub fn durable(&self, id: NodeId) -> &'a N::Durable {
        self.nodes.durable(id)
    }

    /// Returns the processor and the clocks of a node.
    pub fn machine(&self, id: NodeId) -> MachineTimes {
        self.nodes.machine(id, self.at)
    }

    /// Returns the settings of the system.
    pub fn config(&self) -> &'a N::Config {
        self.config
    }

    /// Returns the nodes of the run.
    pub fn node_list(&self) -> &'a NodeList<N::Role> {
        self.node_list
    }
}
