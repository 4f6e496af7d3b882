//! The trace of a run: a list of events with their causes, without the types of a protocol.

use crate::id::{EventId, NodeId, OpId};
use crate::protocol::node::{
    Declared, Disconnection, Ending, FactView, Lexicon, LinkView, NodeList, NodeView, Operation,
    RunNotes, Standing,
};
use crate::time::{Duration, Instant};

/// The recorded events of a run.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The nodes of the run.
    pub node_list: NodeList<()>,
    /// The protocol's terms for epochs and logs.
    pub lexicon: Lexicon,
    /// The time of the last event.
    pub end: Instant,
    /// The events in order.
    pub events: Vec<TraceEvent>,
    /// The number of earlier events that a bounded recording has discarded.
    pub forgotten: u64,
    /// The meanings of the events.
    pub(crate) declared: Declared,
    /// What measurements need, whatever was recorded. `None` in a trace that a caller has built.
    pub(crate) run: Option<Box<RunNotes>>,
}

impl Trace {
    /// Creates a trace of these events, which have no meanings yet.
    pub fn new(
        node_list: NodeList<()>,
        lexicon: Lexicon,
        end: Instant,
        events: Vec<TraceEvent>,
    ) -> Self {
        Self {
            node_list,
            lexicon,
            end,
            events,
            forgotten: 0,
            declared: Declared::default(),
            run: None,
        }
    }
}

/// An event of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceEvent {
    /// The unique number, increasing and independent of what is recorded. [`EventKind::Viewed`] has
    /// no number of its own: it uses the number of its cause, whose resulting state it shows.
    pub id: EventId,
    /// The time.
    pub at: Instant,
    /// The node; `None` for events of the network or of the whole run.
    pub node: Option<NodeId>,
    /// The event that caused this one, if any.
    pub cause: Option<EventId>,
    /// The kind of event, with its data.
    pub what: EventKind,
}

/// A selector of a step, such as `leader`, and the nodes that it matched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SelectorMatch {
    /// The text of the selector. Names of nodes are omitted, because they always match that node;
    /// only `wipe-disk` lists them.
    pub word: String,
    /// The matching nodes.
    pub node_specs: Vec<NodeId>,
}

/// The kinds of events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The node started or restarted.
    Started {
        /// The number of earlier crashes of this node.
        incarnation: u32,
    },
    /// The node crashed and lost its memory.
    Crashed {
        /// The cause of the crash.
        death: CrashCause,
        /// The number of lost writes, which were not yet on disk.
        writes_lost: u32,
    },
    /// The node sent a message. The id of the event is the id of the message.
    Sent {
        /// The receiver.
        to: NodeId,
        /// The kind of message: `AppendEntries`.
        kind: &'static str,
        /// The label of the arrow; empty in a bounded recording.
        label: String,
        /// The epoch the message carries.
        epoch: Option<u64>,
        /// Whether it is a heartbeat or similar, which figures draw thin and combine.
        routine: bool,
        /// The size in the model of the protocol, without headers of the network.
        bytes: u32,
        /// The link; `None` for a datagram.
        link: Option<LinkView>,
    },
    /// The node dialed a peer. The resulting events have this event as their cause.
    Dialed {
        /// The peer.
        to: NodeId,
        /// The name of the port.
        port: &'static str,
    },
    /// A link is established.
    LinkUp {
        /// The link.
        link: LinkView,
    },
    /// A link is down, and this node did not close it.
    LinkDown {
        /// The link.
        link: LinkView,
        /// The reason.
        why: Disconnection,
    },
    /// The node closed a link.
    LinkClosed {
        /// The link.
        link: LinkView,
    },
    /// The network duplicated a message. The id of the event is the id of the copy.
    Duplicated {
        /// The original message.
        message: EventId,
    },
    /// A message was corrupted without being detected: the delivered content differs from the sent
    /// one. The node of the event is the receiver.
    Mutated {
        /// The message.
        message: EventId,
        /// The new label; empty in a bounded recording.
        label: String,
    },
    /// A message was delivered to the node.
    Delivered {
        /// The message.
        message: EventId,
        /// The sender.
        from: NodeId,
    },
    /// A message was lost. The node of the event is the sender.
    Dropped {
        /// The message.
        message: EventId,
        /// The receiver.
        to: NodeId,
        /// The reason.
        why: DropCause,
    },
    /// A message is held by the scenario. The node of the event is the sender.
    Held {
        /// The message.
        message: EventId,
        /// The receiver.
        to: NodeId,
    },
    /// A timer was set or reset.
    TimerSet {
        /// The name of the timer.
        timer: &'static str,
        /// The time at which it expires.
        due: Instant,
    },
    /// A timer expired.
    TimerFired {
        /// The name of the timer.
        timer: &'static str,
        /// The time since it was last set.
        waited: Duration,
    },
    /// The node handed a write to its disk.
    Written {
        /// The write: `vote for n1 in term 2`; empty in a bounded recording.
        label: String,
        /// Whether later effects of the node wait for it.
        forced: bool,
    },
    /// A sync completed.
    Synced {
        /// The number of writes of this node that are on disk.
        writes: u64,
    },
    /// A sync failed, or the disk is full.
    DiskFailed {
        /// The number of lost writes.
        writes_lost: u32,
    },
    /// The node emitted a fact.
    Fact(FactView),
    /// A client invoked an operation.
    Invoked {
        /// The number of the operation.
        op: OpId,
        /// The operation.
        operation: Operation,
    },
    /// A client operation completed.
    Finished {
        /// The number of the operation.
        op: OpId,
        /// The result.
        ending: Ending,
    },
    /// The role or epoch of the node changed.
    StateChanged(Standing),
    /// A snapshot of the node's state.
    Viewed(NodeView),
    /// A fault was injected.
    FaultBegan(FaultView),
    /// A fault ended.
    FaultEnded {
        /// The event at which the fault began.
        began: EventId,
        /// The fault.
        fault: FaultView,
    },
    /// A step of the scenario was executed.
    Step {
        /// The index of the step in the scenario.
        step: u32,
        /// The caption from the scenario.
        say: Option<String>,
        /// A description of the action.
        did: String,
        /// The nodes that the selectors matched, in the order of the description.
        meant: Vec<SelectorMatch>,
    },
    /// An invariant was violated.
    Violated {
        /// The name of the invariant.
        invariant: &'static str,
        /// The violation in one sentence.
        why: String,
        /// The events that show it.
        witness: Vec<EventId>,
    },
}

/// The cause of a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CrashCause {
    /// The machine lost power.
    Machine,
    /// The process was killed.
    Process,
    /// The node called [`Effects::halt`](crate::Effects::halt).
    Halt,
}

impl CrashCause {
    /// Returns the name in exports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Machine => "machine",
            Self::Process => "process",
            Self::Halt => "halt",
        }
    }
}

/// The reason why a message was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DropCause {
    /// A partition separated sender and receiver when the message was sent or should have arrived.
    Partition,
    /// Random loss.
    Loss,
    /// The receiver was down.
    Down,
    /// The scenario dropped it.
    Directed,
    /// The connection was cut when the message was sent or should have arrived.
    Cut,
    /// The receiver detected that it was corrupted.
    Corrupted,
    /// The queue of the connection was full.
    Congestion,
    /// The link was not established.
    NoLink,
    /// The sender or the receiver closed the link before the delivery.
    LinkClosed,
    /// The link was reset before the delivery.
    Reset,
    /// The link was dialed again before the delivery.
    Superseded,
    /// The machine of the sender lost power while the message was in its kernel.
    PowerLost,
}

impl DropCause {
    /// Returns the description in figures.
    pub const fn words(self) -> &'static str {
        match self {
            Self::Partition => "partition",
            Self::Loss => "random loss",
            Self::Down => "receiver down",
            Self::Directed => "dropped by the scenario",
            Self::Cut => "link cut",
            Self::Corrupted => "corrupted",
            Self::Congestion => "queue full",
            Self::NoLink => "no link",
            Self::LinkClosed => "link closed",
            Self::Reset => "link reset",
            Self::Superseded => "link superseded",
            Self::PowerLost => "sender lost power",
        }
    }
}

/// A fault for figures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultView {
    /// The network is partitioned: nodes in different groups cannot communicate.
    Partition {
        /// The groups, each in the order of ids.
        groups: Vec<Vec<NodeId>>,
    },
    /// Connections are cut in one direction or in both.
    Cut {
        /// The senders whose messages are lost; all if `None`.
        from: Option<Vec<NodeId>>,
        /// The receivers that do not get them; all if `None`.
        to: Option<Vec<NodeId>>,
        /// Whether messages in the opposite direction are lost, too.
        both: bool,
    },
    /// Another fault of the whole network.
    Network {
        /// The description: `loss 10 %`.
        words: String,
    },
    /// A fault of one node.
    Node {
        /// The node.
        node: NodeId,
        /// The affected part of the node.
        part: NodePart,
        /// The description.
        words: String,
    },
}

impl FaultView {
    /// Returns `true` if this is a cut that affects messages between these nodes.
    pub fn cuts(&self, from: NodeId, to: NodeId) -> bool {
        let Self::Cut { from: senders, to: receivers, both } = self else { return false };
        let is_in = |node_specs: &Option<Vec<NodeId>>, node: NodeId| {
            node_specs.as_ref().is_none_or(|node_specs| node_specs.contains(&node))
        };
        is_in(senders, from) && is_in(receivers, to)
            || *both && is_in(senders, to) && is_in(receivers, from)
    }
}

/// The part of a node that has a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NodePart {
    /// The disk.
    Disk,
    /// The clock.
    Clock,
    /// The process is paused, for example by garbage collection.
    Pause,
    /// The CPU, or several parts.
    Processor,
}

impl NodePart {
    /// Returns the name in exports.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Disk => "disk",
            Self::Clock => "clock",
            Self::Pause => "pause",
            Self::Processor => "processor",
        }
    }
}
