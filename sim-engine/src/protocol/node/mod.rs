//! The trait [`Node`], which a protocol implements, and the traits of its associated types.
//!
//! # Terms
//!
//! - An **event** is an input of a node, and an **effect** an action that the node requests.
//! - A **datagram** can be lost, duplicated or reordered. A **link** delivers in order, like TCP.
//! - A **fact** is a node's report about itself, like a line in its log.
//! - The **standing** is its current role and epoch, and the **view** its state for figures.
//! - An **incarnation** lasts from a boot to the next crash.
//!
//! # Stages of an incarnation
//!
//! 1. `Node::boot` builds the node from its `Durable` state. It has no effects.
//! 2. The first step receives `Event::Started`, and can set timers and send messages.
//! 3. Each further input is one step, after which the engine reads the standing.
//! 4. A crash discards the node, its timers and the effects that wait for its disk.
//!
//! # What must always hold
//!
//! - A step depends only on the node, the event and the `StepContext`.
//! - Only what was persisted survives a crash. A node therefore persists a change *before* it sends
//!   a message that relies on it; the engine holds that message until the write is synced.
//! - `view`, `variables` and `meanings` only describe. Runs without a trace do not need them.
//!
//! # Order of reading
//!
//! Read `Node` and `Event` below, then `effects`, `context` and `durable`. `links` adds
//! connections. `operation`, `history` and `outage` describe what clients request and experience.
//! `fact` has what nodes report. `view`, `meaning` and `story` declare what figures show.

mod clock;
mod context;
mod crash_scope;
mod custom;
mod declared;
mod durable;
mod effects;
mod environment;
mod epilogue;
mod evidence;
mod fact;
mod history;
mod interception;
mod internals;
mod led_shards;
mod links;
mod meaning;
mod never;
mod node_list;
mod operation;
mod outage;
mod run_notes;
mod story;
mod topics;
mod view;
mod wait;

pub(crate) use clock::Clock;
pub use context::StepContext;
pub use crash_scope::CrashOf;
pub use custom::CustomOperation;
pub(crate) use declared::{Declared, Subject};
pub use durable::{DiskError, Durable};
pub(crate) use effects::Observable;
pub use effects::{Effect, Effects, Force, Released};
pub use epilogue::{Epilogue, EpilogueNotes};
pub use evidence::Evidence;
pub use fact::{Fact, FactSpan};
pub use history::{
    Ended, History, InitialWrite, OperationCounts, OperationRecord, PlannedOperation,
};
pub(crate) use interception::Input;
pub use interception::{HoldUntil, Interception, Interference, Occasion, OccasionKind};
pub(crate) use internals::Internals;
pub use internals::{TimerSetting, Variables};
pub use led_shards::LedShards;
pub(crate) use led_shards::ShardClaim;
pub use links::{Dialer, Disconnection, LinkId, LinkView, Port};
pub use meaning::{Health, Meaning, Question};
pub use never::Never;
pub use node_list::{NodeList, NodeSpec};
pub use operation::{ClientCommand, Ending, Key, Operation, Reply};
pub(crate) use outage::CLIENT_CRASHED;
pub use outage::Outage;
pub use run_notes::Turmoil;
pub(crate) use run_notes::{Omitted, RunNotes};
pub use story::{StoryEvent, UsualStory};
pub use topics::Topics;
pub use view::{
    Caption, Cell, Detail, FactView, Lexicon, Mark, NodeView, RoleClass, Row, Standing, Tone,
};
pub use wait::{Wait, WaitKind};

use std::fmt::{Debug, Display};
use std::hash::Hash;

use serde::de::DeserializeOwned;

use crate::id::{NodeId, OpId, Ticket};
use crate::rng::Rng;
use crate::time::Duration;

/// A plain value: it can be cloned, compared, hashed and printed.
pub trait Data: Clone + Debug + Eq + Hash + 'static {}
impl<T: Clone + Debug + Eq + Hash + 'static> Data for T {}

/// A node of a protocol: a pure state machine.
///
/// A step depends only on its arguments: clocks and random numbers come from the [`StepContext`],
/// and there is no I/O and no shared state. The engine can therefore clone, replay and compare
/// nodes. Types that are hashed contain no `usize`, because its hash depends on the platform.
///
/// Start from the protocol `echo` in the crate `protocols`. It implements the smaller trait
/// `Service` of the kit, which adds a client and implements `Node` for both.
pub trait Node: Data {
    /// The settings of the system, the same for all nodes of a run.
    type Config: DeserializeOwned + Clone + Debug + 'static;
    /// The role of a node, such as server or client, and the settings of that node alone.
    type Role: Role;
    /// The messages between nodes.
    type Message: Payload;
    /// Distinguishes several links between two nodes; [`Never`](never::Never) for a protocol that
    /// sends only datagrams.
    type Port: Port;
    /// The timers.
    type Timer: Timer;
    /// The state that survives a crash.
    type Durable: Durable;
    /// The commands that clients issue.
    type Command: ClientCommand;
    /// The commands of an administrator; [`Never`](never::Never) if there are none.
    type Admin: Admin;
    /// The facts that a node emits.
    type Fact: Fact;

    /// Returns the command for `operation`; `None` if the protocol does not support it. A protocol
    /// overrides this if it shares its type of commands with protocols that support less.
    fn command_for(operation: &Operation) -> Option<Self::Command> {
        Self::Command::from_operation(operation)
    }

    /// Declares that datagrams travel in one TCP stream for each sender and receiver, which is
    /// closed after this time without progress. A datagram that a fault stops when it is sent is
    /// then sent again as on a [link](LinkId), and the later ones wait behind it. Those that wait
    /// are lost with their stream.
    fn stream_timeout(_config: &Self::Config) -> Option<Duration> {
        None
    }

    /// Returns `true` if clients drop their overdue operations when a recovery reaches its time
    /// limit. By default, a client that has fallen behind its workload catches up later.
    fn drops_backlog(_config: &Self::Config) -> bool {
        false
    }

    /// Returns whether the node listens on a port. A dial to any other is refused, unless the
    /// process is paused.
    fn listens(&self, _port: Self::Port) -> bool {
        true
    }

    /// Creates the node when it starts or restarts, from its durable state.
    fn boot(cx: &StepContext<'_, Self>, durable: &Self::Durable) -> Self;

    /// Processes one event and appends effects in the order in which they take place. A step cannot
    /// fail: a message from an earlier incarnation is also a valid event, to be answered or
    /// ignored.
    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        effects: &mut Effects<Self>,
    );

    /// Shows the node what it can read from its disk, just before [`Event::DiskFailed`]. A node
    /// that goes on after the failure can start over from this state.
    fn reread(&mut self, _durable: &Self::Durable) {}

    /// Returns the current role and epoch. Called after every step, so it must not allocate.
    fn standing(&self) -> Standing;

    /// Returns the epoch in which this node believes that it holds an office, such as `controller`.
    /// A selector with that name finds the holder with the highest epoch. The name must be among
    /// [`Protocol::ROLES`](crate::Protocol::ROLES).
    fn term_of_office(&self, _office: &str) -> Option<u64> {
        None
    }

    /// Returns the state of the node for figures and tables. Called only for snapshots.
    fn view(&self) -> NodeView;

    /// Returns named values for captions of scenario steps: `{old.copies}`. Called only for such a
    /// caption.
    fn details(&self) -> Vec<(&'static str, Detail)> {
        Vec::new()
    }

    /// Returns the values that only the player shows, since they change too often for a figure:
    /// `nextIndex`. Called after each step of a recorded run.
    fn variables(&self, _nodes: &NodeList<Self::Role>) -> Vec<Row> {
        Vec::new()
    }

    /// Returns what the current state means to figures and measurements. Called only in recorded
    /// runs, whenever the standing or the view has changed.
    fn meanings(&self) -> Vec<Meaning> {
        Vec::new()
    }

    /// Returns a number for the shard that this node knows as the owner of `key`, if keys have
    /// shards. It lets an [`Outage`] of one shard outlast served operations on others. Called only
    /// at the end of a run.
    fn shard_of(&self, _config: &Self::Config, _key: Key) -> Option<usize> {
        None
    }

    /// Returns the shards that this node leads, if each shard has a leader of its own. The times
    /// with two leaders and with none are then those of any shard. Called after every step, so it
    /// must not allocate.
    #[inline]
    fn led_shards(&self) -> Option<impl Iterator<Item = LedShards>> {
        None::<std::iter::Empty<LedShards>>
    }

    /// Returns the disk of a crashed node for figures; `None` if it is not shown. Called only for
    /// snapshots.
    fn disk_view(_durable: &Self::Durable) -> Option<NodeView> {
        None
    }
}

/// An input of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<N: Node> {
    /// The node has started.
    Started,
    /// A datagram has arrived. It may be late, duplicated, or from an earlier incarnation of its
    /// sender.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: N::Message,
    },
    /// A message has arrived on a link. Links deliver in order and without gaps.
    Received {
        /// The link.
        link: LinkId<N::Port>,
        /// The message.
        message: N::Message,
    },
    /// A link is established: this node dialed a peer, or a peer dialed this node.
    LinkUp(LinkId<N::Port>),
    /// A link is down, and this node did not close it.
    LinkDown {
        /// The link.
        link: LinkId<N::Port>,
        /// The reason.
        why: Disconnection,
    },
    /// A timer has expired. It is no longer set.
    Timer(N::Timer),
    /// A client operation begins. Only clients receive this event.
    Command {
        /// The number of the operation, to be passed to [`Effects::finish`].
        op: OpId,
        /// The command.
        command: N::Command,
    },
    /// A command of an administrator.
    Admin(N::Admin),
    /// All writes up to the one with this ticket are on disk.
    Synced(Ticket),
    /// A sync failed, or the disk is full. Writes that were not on disk are lost, and so are the
    /// effects that waited for them, but the memory of the node still contains these changes. The
    /// node must call [`Effects::halt`], write everything again that it relies on, or return to
    /// the state of [`Node::reread`]. For the exception see [`Durable::may_fail`].
    DiskFailed,
}

/// The role of a node.
pub trait Role: DeserializeOwned + Data {
    /// Returns the name of the role: `server`, `client`.
    fn kind(&self) -> &'static str;
    /// Returns `true` if nodes of this role invoke client operations.
    fn is_client(&self) -> bool;
}

/// A message. `Display` is the label of its arrow in a figure: at most 14 characters if possible.
pub trait Payload: Data + Display {
    /// Returns the kind of message, named as in the paper: `AppendEntries`.
    fn kind(&self) -> &'static str;
    /// Returns the size on the wire, in bytes.
    fn bytes(&self) -> u32;
    /// Returns the epoch that the message carries; determines its color in a figure.
    fn epoch(&self) -> Option<u64>;
    /// Returns the message after corruption that no checksum detects. `None` means that the
    /// protocol does not model such corruption; the message is then never corrupted in this way.
    fn corrupted(&self, _rng: &mut Rng) -> Option<Self> {
        None
    }
    /// Returns `true` if it is a heartbeat, a ping, or the reply to one.
    fn is_routine(&self) -> bool {
        false
    }
    /// Returns `true` if the datagram never overtakes an earlier one of this sort on its way from
    /// one node to another. It can still be lost.
    fn keeps_order(&self) -> bool {
        false
    }
    /// Returns what the message means to figures. Called only if labels are recorded.
    fn meanings(&self) -> Vec<Meaning> {
        Vec::new()
    }
    /// Returns the topics of the message, for invariants that read only some of them.
    fn topics(&self) -> Topics {
        Topics::UNKNOWN
    }
}

/// The slot of a timer in the timer table of its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TimerSlot {
    /// One of the [`Timer::PLAIN`] timers without a key, counted from 0.
    Plain(u16),
    /// A timer with a key, such as a transaction or a peer: kind and key.
    Keyed(u16, u64),
}

/// The timers of a protocol: an enum with one slot for each timer.
pub trait Timer: Data + Copy {
    /// The number of timers without a key.
    const PLAIN: u16;
    /// Returns the slot of this timer.
    fn slot(self) -> TimerSlot;
    /// Returns the name in scenario files: `election`.
    fn name(self) -> &'static str;
    /// Returns the timer with this name; a keyed timer gets the key 0.
    fn named(name: &str) -> Option<Self>;
    /// Returns what the timer means to figures. Called only in recorded runs.
    fn meanings(self) -> Vec<Meaning> {
        Vec::new()
    }
}

/// A command that an administrator can send to any node.
pub trait Admin: DeserializeOwned + Data + Display {
    /// Calls `rename` for each argument that names a node.
    ///
    /// A scenario is then refused if such a name is unknown. It may also be a selector or a bound
    /// name, which the engine replaces with the name of its node when the step is executed.
    fn rename_nodes(&mut self, _rename: &mut dyn FnMut(&mut String)) {}
}

/// The name of a mutant, an intentionally broken variant. Kebab-case, unique within a protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Mutant(pub &'static str);

/// A range of durations, both ends included, from which the engine draws the duration of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Span {
    /// The shortest duration.
    pub min: Duration,
    /// The longest duration.
    pub max: Duration,
}

impl From<Duration> for Span {
    fn from(exact: Duration) -> Self {
        Self { min: exact, max: exact }
    }
}

/// Conversion of client operations, for tests.
impl<N: Node> Event<N> {
    /// Returns the event for `operation`; `None` if the protocol does not support it.
    pub fn command(op: OpId, operation: &Operation) -> Option<Self> {
        N::command_for(operation).map(|command| Self::Command { op, command })
    }
}
