//! Recoveries: the state of a run after its faults have ended, for liveness properties.

#![expect(
    clippy::disallowed_types,
    reason = "a second result of one call, whose signature is released"
)]

use std::cell::Cell;
use std::fmt;

use super::End;
use super::cluster::{Links, Nodes};
use super::machine::MachineTimes;
use crate::conditions::{DiskSpec, Link};
use crate::id::{EventId, NodeId};
use crate::protocol::node::{History, Node, NodeList};
use crate::time::{Duration, Instant};

/// How often a recovery doubles if lost messages can explain a failure.
pub(crate) const LOSSY_DOUBLINGS: u32 = 3;

/// A recovery: the nodes without faults, and the time limit for progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// The time at which the faults ended.
    pub since: Instant,
    /// The time limit for progress.
    pub until: Instant,
    /// The nodes whose faults ended, including all clients, in the order of ids.
    pub core: Vec<NodeId>,
}

impl Window {
    /// Returns the time that is allowed for progress.
    pub const fn length(&self) -> Duration {
        self.until.since(self.since)
    }
}

/// The reason why a recovery is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The faults have ended.
    Begins,
    /// A fault began or ended, a node crashed, a step of the scenario affected messages, or the
    /// recovery goes on beyond its time limit.
    Changed,
    /// The time limit is reached.
    Ends,
}

/// Why a liveness property that fails at the end of a recovery is not violated yet. Of several
/// excuses, the last variant counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Excuse {
    /// There would be a worst case if the network lost no messages. The recovery goes on up to
    /// eight times its limit. A property that still fails then has no verdict, and random settings
    /// aren't to blame.
    Loss(String),
    /// No worst case is known, as when delays exceed a timeout. The recovery goes on up to four
    /// times its limit. A property that still fails then has no verdict.
    NoBound(String),
    /// The worst case takes longer. The recovery goes on while the property has this excuse.
    Time(String),
    /// The scenario itself has prevented progress. The property is suspended.
    Cause(String),
}

/// What an invariant has declared during one check of a recovery.
#[derive(Default)]
pub(crate) struct Declarations {
    pub(crate) is_repeatable: Cell<bool>,
    pub(crate) excuse: Cell<Option<Excuse>>,
}

impl fmt::Debug for Declarations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Declarations").finish_non_exhaustive()
    }
}

/// The next attempt of a kernel to send a segment that was lost.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Retransmission {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) at: Instant,
}

/// A recovery, as an invariant sees it: running nodes, connections and disks.
#[derive(Debug)]
pub struct Recovery<'a, N: Node> {
    /// The time.
    pub at: Instant,
    /// The latest event.
    pub event: EventId,
    /// The reason for the check.
    pub phase: Phase,
    /// The recovery and its time limit.
    pub window: &'a Window,
    /// The client operations.
    pub history: &'a History,
    pub(crate) declarations: &'a Declarations,
    /// How often the recovery has doubled its length.
    pub(crate) doublings: u32,
    /// `None` unless the recovery is an epilogue.
    pub(crate) lost: Option<&'a [NodeId]>,
    pub(crate) links: &'a dyn Links,
    pub(crate) link: &'a Link,
    pub(crate) retransmissions: &'a [Retransmission],
    pub(crate) late_senders: &'a [NodeId],
    pub(crate) disk: DiskSpec,
    pub(crate) nodes: &'a dyn Nodes<N>,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) config: &'a N::Config,
}

impl<'a, N: Node> Recovery<'a, N> {
    /// Declares why the property is not violated if this check of the end fails. If the recovery
    /// goes on, the invariant gets [`Phase::Changed`] and [`Phase::Ends`] with a longer window.
    pub fn excuse(&self, excuse: Excuse) {
        let earlier = self.declarations.excuse.take();
        self.declarations.excuse.set(earlier.max(Some(excuse)));
    }

    /// Declares that a few lost messages can delay the progress that this check looks for, but
    /// can't undo it. On a network that loses messages at all times, the property is then only
    /// violated if it still fails after eight times the limit.
    pub fn excuse_losses(&self) {
        if self.link.loss > 0 && self.doublings < LOSSY_DOUBLINGS {
            self.excuse(Excuse::Time("the network loses messages at all times".to_owned()));
        }
    }

    /// Declares that a check of the end that finds nothing to judge can be repeated, if the
    /// recovery goes on for another property.
    pub fn allow_repetition(&self) {
        self.declarations.is_repeatable.set(true);
    }

    /// Returns the same state with another time limit, network and disk.
    #[doc(hidden)]
    pub fn assuming<'b>(
        &self,
        window: &'b Window,
        link: &'b Link,
        disk: DiskSpec,
    ) -> Recovery<'b, N>
    where
        'a: 'b,
    {
        Recovery {
            at: self.at,
            event: self.event,
            phase: self.phase,
            window,
            history: self.history,
            declarations: self.declarations,
            doublings: self.doublings,
            lost: self.lost,
            links: self.links,
            link,
            retransmissions: self.retransmissions,
            late_senders: self.late_senders,
            disk,
            nodes: self.nodes,
            node_list: self.node_list,
            config: self.config,
        }
    }

    /// Returns the same state as if the run ended here.
    #[doc(hidden)]
    pub fn as_end(&self) -> End<'a, N> {
        let Self { at, history, nodes, node_list, config, links, .. } = *self;
        End { at, history, nodes, node_list, config, links }
    }

    /// Returns the memory of a node; `None` while it is down.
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

    /// Returns the nodes of the run.
    pub fn node_list(&self) -> &'a NodeList<N::Role> {
        self.node_list
    }

    /// Returns the settings of the system.
    pub fn config(&self) -> &'a N::Config {
        self.config
    }

    /// Returns the properties of a link without faults. With rooms, its delay covers the longest
    /// path.
    pub fn usual_link(&self) -> &'a Link {
        self.link
    }

    /// Returns the properties of a disk without faults.
    pub fn usual_disk(&self) -> DiskSpec {
        self.disk
    }

    /// Returns `true` if the node is up.
    pub fn is_up(&self, id: NodeId) -> bool {
        self.nodes.is_up(id)
    }

    /// Returns `true` if the node itself has no fault: it is up and running, and its disk and
    /// clocks are normal.
    pub fn is_well(&self, id: NodeId) -> bool {
        self.nodes.is_well(id)
    }

    /// Returns `true` if messages pass in both directions between two nodes without any fault.
    pub fn are_connected(&self, one: NodeId, two: NodeId) -> bool {
        self.links.is_as_usual(one, two) && self.links.is_as_usual(two, one)
    }

    /// Returns the time until which an open link waits to retransmit a lost segment. The timeout
    /// doubles with each loss, so a link can be blocked long after its faults have ended.
    pub fn blocked_until(&self, from: NodeId, to: NodeId) -> Option<Instant> {
        let of_pair = self.retransmissions.iter().filter(|next| next.from == from && next.to == to);
        of_pair.map(|next| next.at).max()
    }

    /// Returns `true` if no message from one node can reach the other.
    pub fn is_silent_for(&self, from: NodeId, to: NodeId) -> bool {
        let is_lost_to_receiver = self.is_lost(from) && !self.is_lost(to);
        !self.is_up(from) || is_lost_to_receiver || self.links.is_severed(from, to)
    }

    /// Returns `true` if a node outside the core has sent a message that a fault has delayed, and
    /// that is still in flight. It can arrive even if the node has crashed since.
    pub fn has_late_messages(&self, id: NodeId) -> bool {
        self.late_senders.contains(&id)
    }

    /// Returns `true` if a server is gone for good: it is down, paused or cut off from all
    /// recovered nodes, and no step is left that could bring it back. That only happens in an
    /// epilogue.
    pub fn is_lost(&self, id: NodeId) -> bool {
        self.lost.is_some_and(|lost| lost.contains(&id))
    }

    /// Returns `true` if the recovery is the epilogue of a script, whose lost servers never return.
    pub const fn is_epilogue(&self) -> bool {
        self.lost.is_some()
    }
}
