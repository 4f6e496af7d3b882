//! The event loop: take the next event, step the node, check the invariants, dispatch the effects.
//!
//! `Simulation` holds the whole state of a run. Most files here add the methods for one subject.
//!
//! # Terms
//!
//! - A **step** is one call of `Node::step`: one input, and an ordered list of **effects**. The
//!   steps of a *scenario* are its scripted actions; `Kind::Step` and `schedule` refer to those.
//! - An effect is **visible** if it can be observed outside the node, like a message or a fact. It
//!   is **released** once it waits for no write, and **dispatched** when the engine executes it.
//! - A **host** is the machine of a node: its memory, its disk and its faults. The node is running,
//!   down, or **suspended**, which means that its process is paused or slow.
//! - The **mail** holds the messages in flight, the **plan** the steps of the scenario, and the
//!   **sink** the recorded events. The **digest** is a hash of the events, recorded or not.
//!
//! # The path of a message
//!
//! 1. `advance` takes the earliest entry from the queue, and moves the time there.
//! 2. `arrive` drops the message if its receiver is cut off or down, and defers it if the receiver
//!    is suspended. Otherwise the delivery goes into the digest and the trace.
//! 3. `step_now` calls the node.
//! 4. `apply_effects` sets timers, starts writes and releases visible effects. Those that follow a
//!    forced write wait at the disk, and continue with 5 when it is synced.
//! 5. `check_invariants` shows the new state and the released effects to the invariants.
//! 6. `dispatch_effect` passes each message to the network, and queues its arrival.
//!
//! Timers, client commands and all other inputs join this path at 3.
//!
//! The loop ends when the queue is empty, at the end of the run, at the limit of events or of mail,
//! or when a node panics. The violation of an invariant does not end it.
//!
//! # What always holds
//!
//! - A run depends only on its `Spec`. All random numbers come from streams of its seed.
//! - Time never runs backward, and stands still during a step. Entries with the same time leave the
//!   queue in the order of their insertion.
//! - No visible effect overtakes an earlier forced write of its node, except `Halt` and those that
//!   opt out, such as `SendNow`. A crash discards the effects that still wait.
//! - Recording does not change a run, so a seed that fails in a sweep can be repeated with a trace.
//!
//! # Order of reading
//!
//! Read `advance` below, then `step`, `datagrams` and `nodes/disk`. `schedule` injects the faults,
//! `invariants`, `overtime` and `epilogue` judge the run, and `finish` builds its outcome.
//! `connections` models TCP. `branch`, `by_hand` and `paced` are other ways to drive the same
//! loop. `assemble` builds the state with which a run begins.

#[macro_use]
mod recording;

mod assemble;
mod assertions;
mod branch;
mod by_hand;
mod clients;
mod code;
mod connections;
mod datagrams;
mod epilogue;
mod finish;
mod in_flight;
mod invariants;
mod leaders;
mod measure;
mod nodes;
mod outline;
mod overtime;
mod paced;
mod queue;
mod readers;
mod recorded_timers;
mod schedule;
mod stalls;
mod step;
mod timers;
mod unacknowledged;

pub use branch::{Branch, BranchEnd};
pub(crate) use by_hand::MessageAction;

use std::collections::BTreeMap;

use crate::conditions::DiskSpec;
use crate::digest::DigestHasher;
use crate::engine::connections::Connections;
use crate::engine::nodes::{Host, NodeRngs};
use crate::engine::schedule::Plan;
use crate::id::{EventId, NodeId};
use crate::network::Network;
use crate::protocol::node::{Durable, Effects, History, Mutant, Node, NodeList};
use crate::scenario::{PlannedOperation, RunOptions, Spec};
use crate::time::{Duration, Instant};
use crate::trace::{MessageCounts, Outcome, Sink, Stopped, Trace};
use in_flight::Mail;
use invariants::InvariantChecks;
use leaders::Leaders;
use measure::{Meter, Milestones};
use queue::{Kind, Queue};
use timers::{Due, Timers};

/// A simulation run.
///
/// Two nodes exchange a ball nine times:
///
/// ```
/// use sim_engine::{
///     Duration, Effects, Event, Never, Node, NodeId, NodeList, NodeSpec, NodeView, Payload,
///     RoleClass, Simulation, Spec, Standing, StepContext,
/// };
///
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// struct Ball(u64);
///
/// impl std::fmt::Display for Ball {
///     fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
///         write!(f, "ball {}", self.0)
///     }
/// }
///
/// impl Payload for Ball {
///     fn kind(&self) -> &'static str { "Ball" }
///     fn bytes(&self) -> u32 { 8 }
///     fn epoch(&self) -> Option<u64> { None }
/// }
///
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// struct Peer;
///
/// impl Node for Peer {
///     type Config = ();
///     type Role = ();
///     type Message = Ball;
///     type Port = Never;
///     type Timer = Never;
///     type Durable = ();
///     type Command = Never;
///     type Admin = Never;
///     type Fact = Never;
///
///     fn boot(_: &StepContext<'_, Self>, _: &()) -> Self {
///         Peer
///     }
///
///     fn step(
///         &mut self,
///         cx: &mut StepContext<'_, Self>,
///         event: Event<Self>,
///         out: &mut Effects<Self>,
///     ) {
///         match event {
///             Event::Started if cx.id() == NodeId::new(0) => out.send(NodeId::new(1), Ball(1)),
///             Event::Message { from, message: Ball(n) } if n < 9 => out.send(from, Ball(n + 1)),
///             Event::Started | Event::Message { .. } | Event::Synced(_) => {}
///             Event::DiskFailed => out.halt(),
///             Event::Timer(never) | Event::Admin(never) => match never {},
///             Event::Command { command, .. } => match command {},
///         }
///     }
///
///     fn standing(&self) -> Standing {
///         Standing { role: "peer", class: RoleClass::Follower, leads: false, epoch: 0 }
///     }
///
///     fn view(&self) -> NodeView {
///         NodeView::default()
///     }
/// }
///
/// let node = |name: &str| NodeSpec {
///     name: name.to_owned(),
///     kind: "peer".to_owned(),
///     role: (),
///     place: None,
///     is_client: false,
/// };
/// let run = || {
///     let nodes = NodeList::new(vec![node("ping"), node("pong")]);
///     let spec: Spec<Peer> = Spec::new(42, (), nodes, Duration::secs(1));
///     Simulation::new(spec).run()
/// };
/// let (outcome, _) = run();
/// assert_eq!(outcome.messages.delivered, 9);
/// assert_eq!(outcome.digest, run().0.digest);
/// ```
#[derive(Debug)]
pub struct Simulation<N: Node> {
    // The settings and limits of the run.
    seed: u64,
    config: N::Config,
    node_list: NodeList<N::Role>,
    options: RunOptions,
    lexicon: crate::protocol::node::Lexicon,
    mutant: Option<Mutant>,
    disk_spec: DiskSpec,
    default_link: crate::conditions::Link,
    /// The end of the run. A recovery can postpone it.
    end: Instant,
    /// The time at which a caller interrupts the run.
    pause: Instant,
    /// The earlier of the two.
    until: Instant,
    events_max: u64,
    /// The limit of the scenario. Each postponed end adds it once more.
    planned_events_max: u64,

    // The simulated world, and its observers.
    now: Instant,
    queue: Queue,
    mail: Mail<N::Message>,
    timers: Timers<N::Timer>,
    hosts: Vec<Host<N>>,
    rng: Vec<NodeRngs>,
    network: Network,
    /// Created with the first dial.
    connections: Option<Box<Connections<N::Port>>>,
    stalls: stalls::Stalls,
    /// For each sender and receiver, when the latest datagram that keeps its order arrives.
    last_arrivals: BTreeMap<(NodeId, NodeId), Instant>,
    plan: Plan<N::Admin>,
    history: History,
    invariants: InvariantChecks<N>,
    meter: Meter,
    leaders: Leaders,
    /// The latency from which on an operation is an outage.
    stall: Duration,

    // What goes into the outcome and the trace.
    sink: Sink,
    digest: DigestHasher,
    last_id: u64,
    events: u64,
    messages: MessageCounts,
    milestones: Milestones,
    stopped: Stopped,

    /// Buffers, kept so that steady traffic allocates nothing.
    effects: Effects<N>,
    synced: Vec<<N::Durable as Durable>::Delta>,
    /// True if the current step has written to a disk.
    has_written: bool,
}

impl<N: Node> Simulation<N> {
    /// False if the type of ports has no values. The code of connections is then not compiled.
    const HAS_LINKS: bool = size_of::<Option<N::Port>>() > 0;

    /// Creates a run and boots its nodes.
    pub fn new(mut spec: Spec<N>) -> Self {
        let late = std::mem::take(&mut spec.late);
        let operations = std::mem::take(&mut spec.operations);

        let mut simulation = Self::assemble(spec, operations.len());
        simulation.start(&late, operations);
        simulation
    }

    /// Runs to the end.
    pub fn run(mut self) -> (Outcome, Trace) {
        let detailed = self.options.detailed.take().filter(|_| self.sink.is_full());
        match &detailed {
            Some(detailed) => self.process_in_outline(detailed),
            None => self.process_events(),
        }

        match self.options.epilogue.take() {
            Some(epilogue) if self.has_reached_end() => {
                self.finish_with_epilogue(epilogue, detailed.as_deref())
            }
            _ => self.finish(),
        }
    }

    /// Creates a run and runs it to the end. With `reseed`, it continues after that time with that
    /// seed, as in [`Self::reseed_after`].
    pub fn execute(spec: Spec<N>, reseed: Option<(Instant, u64)>) -> (Outcome, Trace) {
        let mut simulation = Self::new(spec);
        if let Some((at, seed)) = reseed {
            simulation.reseed_after(at, seed);
        }
        simulation.run()
    }

    /// Processes events until the run ends or pauses. Not inlined, so that it is compiled once.
    #[inline(never)]
    fn process_events(&mut self) {
        while self.advance() {}
    }

    /// Boots all nodes that do not start late, and schedules the operations and the first steps.
    fn start(&mut self, late: &[NodeId], operations: Vec<PlannedOperation>) {
        self.node_list.environment_mut().late.extend(late);
        self.begin_interceptions();

        self.digest.word(self.seed);
        for operation in operations {
            self.plan_operation(operation);
        }
        // Before the nodes boot: the first step may wait for an event of a boot.
        self.schedule_first_steps();
        for id in self.node_list.ids() {
            if !late.contains(&id) {
                self.boot(id, None);
            }
        }
    }

    /// Processes one event. Returns false when the run has ended, or has reached its `pause`.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "a call for each event costs several percent")]
    pub(crate) fn advance(&mut self) -> bool {
        // Too much mail and a panic of a node lower this limit, so one comparison covers all three.
        if self.events >= self.events_max {
            if self.stopped != Stopped::MailLimit {
                self.stopped = Stopped::EventLimit;
            }
            return false;
        }

        // Time jumps to the next event. If none is left at all, the run has gone quiet.
        let Some((at, kind, index)) = self.queue.pop(self.until) else {
            if !self.queue.is_empty() {
                self.now = self.until;
                self.stopped = Stopped::Time;
            }
            return false;
        };
        assert!(at >= self.now, "time does not run backward");
        self.now = at;

        // Most events are messages: they skip the jump table below.
        if kind == Kind::Mail {
            self.arrive(index);
        } else {
            self.advance_other(kind, index);
        }
        true
    }

    /// Processes all other events. Kept apart, because a jump table before every message would
    /// often be mispredicted.
    #[inline(never)]
    fn advance_other(&mut self, kind: Kind, index: u32) {
        match kind {
            Kind::Mail | Kind::Corrupted | Kind::Mutated => self.arrive_with_fault(index, kind),
            Kind::Timer => self.on_timer(index),
            Kind::Disk => self.on_disk(node_id(index)),
            Kind::Client => self.on_client(node_id(index)),
            Kind::Step => self.on_step(index),
            Kind::Link => {
                if Self::HAS_LINKS {
                    self.on_link(index);
                }
            }
            Kind::Stall => self.on_stall(node_id(index)),
            Kind::Processor => self.on_processor(node_id(index)),
        }
    }

    /// Fires a timer, unless it was canceled or postponed since its entry was queued.
    #[inline]
    fn on_timer(&mut self, index: u32) {
        match self.timers.due(index, self.now) {
            Due::Stale => {}
            Due::Later(deadline) => self.queue.push(deadline, Kind::Timer, index),
            Due::Fire { node, timer, set_at } => {
                if self.plan.interceptions.is_active && self.intercept_timer(node, timer, set_at) {
                    return;
                }
                self.fire(node, timer, set_at, None);
            }
        }
    }

    #[inline]
    fn next_id(&mut self) -> EventId {
        self.last_id += 1;
        EventId(self.last_id)
    }

    /// Counts an event and adds it to the digest.
    #[inline]
    fn count(&mut self, node: NodeId, code: u64) {
        self.count_with(node, code, EventId(0));
    }

    /// Counts an event that refers to another one.
    #[inline]
    fn count_with(&mut self, node: NodeId, code: u64, about: EventId) {
        self.events += 1;
        // Everything goes into one word. The odd factors spread time and event over its bits.
        let time = self.now.nanos().wrapping_mul(0xD6E8_FEB8_6659_FD93);
        let about = about.0.wrapping_mul(0xA076_1D64_78BD_642F);
        let word = time.wrapping_add(about).wrapping_add(code << 16 | u64::from(node.number()));
        self.digest.word(word);
    }

    /// Returns the fault state of a node, which is created on first use.
    fn fault_state(&mut self, id: NodeId) -> &mut nodes::FaultState<N> {
        let seed = self.seed;
        self.hosts[id.index()].fault_state.get_or_insert_with(|| nodes::FaultState::new(seed, id))
    }
}

/// The node id in a queued key.
fn node_id(index: u32) -> NodeId {
    NodeId::new(u16::try_from(index).unwrap_or(u16::MAX))
}
