//! The network between nodes. It is independent of the protocol.

mod bandwidth;
mod cuts;
mod datagram;
mod filter;
mod impairments;
mod rooms;
mod scoped;
mod segment;
mod state;
mod topology;

pub(crate) use bandwidth::BandwidthLimit;
pub use filter::{Filter, FilterAction};
pub use impairments::CorruptionMode;
pub use rooms::RoomLinks;
pub(crate) use rooms::Rooms;
pub(crate) use scoped::Scope;
pub(crate) use segment::{Attempt, Outgoing, Passage};
pub use topology::{Room, RoomLink, Topology};

use std::collections::BTreeMap;

use crate::conditions::Link;
use crate::id::NodeId;
use crate::protocol::node::Payload;
use crate::rng::{Rng, RngPurpose, RngSet};
use crate::time::{Duration, Instant};
use crate::trace::DropCause;
use bandwidth::BandwidthLimits;
use cuts::Cuts;
use impairments::Impairments;
use rooms::RoomRng;
use segment::SegmentRng;

/// What happens to a message, determined when it is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It arrives after this delay, unless a fault stops it on the way.
    Arrives(Duration),
    /// It arrives twice.
    Duplicated(Duration, Duration),
    /// It arrives corrupted, and a duplicate arrives intact.
    Corrupted { mode: CorruptionMode, after: Duration, copy_after: Option<Duration> },
    /// It is held until the schedule releases it.
    Held,
    /// It is lost.
    Lost(DropCause),
}

/// How often each kind of network fault took effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Affected {
    pub(crate) partition: u64,
    pub(crate) loss: u64,
    pub(crate) duplication: u64,
    pub(crate) delay: u64,
    pub(crate) directed: u64,
    pub(crate) cut: u64,
    pub(crate) reordering: u64,
    pub(crate) corruption: u64,
    pub(crate) bandwidth: u64,
}

/// The properties of a message that matter to the network.
#[derive(Clone, Copy, Debug)]
struct MessageInfo {
    from: NodeId,
    to: NodeId,
    kind: &'static str,
    bytes: u32,
}

/// The state of the network.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each one skips other checks of a message")]
pub(crate) struct Network {
    /// The default link of the scenario.
    base: Link,
    /// The same, or the longest path between two rooms if that is slower.
    slowest: Link,
    /// The default link with the faults that apply to all links.
    usual: Link,
    /// Links changed by faults.
    changed: BTreeMap<(NodeId, NodeId), Link>,
    /// The partition group of each node; empty without a partition.
    groups: Vec<u16>,
    pub(crate) cuts: Cuts,
    pub(crate) impairments: Impairments,
    bandwidth: BandwidthLimits,
    /// The rooms of the nodes, if the scenario has any.
    pub(crate) rooms: Option<Box<Rooms>>,
    room_rng: RoomRng,
    /// The directives for messages, newest first.
    pub(crate) filters: Vec<Filter>,
    /// The steps whose filter must match a message, but has not yet done so.
    pub(crate) unmatched: Vec<(u32, Filter)>,
    rng: Vec<Rng>,
    segment_rng: SegmentRng,
    /// True while messages are only delayed.
    is_unimpaired: bool,
    /// True while only delay, loss, duplication and partitions are possible.
    is_plain: bool,
    /// True while any node cannot reach another.
    is_partitioned: bool,
    /// True while any stream of datagrams waits for a retransmission, or is closed.
    is_stalled: bool,
    pub(crate) affected: Affected,
}

impl Network {
    pub(crate) fn new(usual: Link, node_count: usize, rng_set: &RngSet) -> Self {
        let node_count = u16::try_from(node_count).unwrap_or(u16::MAX);
        let rng = (0..node_count).map(|node| rng_set.stream(RngPurpose::Network, node)).collect();
        let mut network = Self {
            base: usual,
            slowest: usual,
            usual,
            changed: BTreeMap::new(),
            groups: Vec::new(),
            cuts: Cuts::new(node_count),
            impairments: Impairments::new(rng_set),
            bandwidth: BandwidthLimits::default(),
            rooms: None,
            room_rng: RoomRng::default(),
            filters: Vec::new(),
            unmatched: Vec::new(),
            rng,
            segment_rng: SegmentRng::default(),
            is_unimpaired: true,
            is_plain: true,
            is_partitioned: false,
            is_stalled: false,
            affected: Affected::default(),
        };
        network.update_flags();
        network
    }

    /// Replaces all random streams.
    pub(crate) fn reseed(&mut self, rng_set: &RngSet) {
        for (rng, node) in self.rng.iter_mut().zip(0..) {
            *rng = rng_set.stream(RngPurpose::Network, node);
        }
        self.room_rng = RoomRng::default();
        self.segment_rng = SegmentRng::default();
        self.impairments.reseed(rng_set);
    }

    /// Updates the flags that select the fast paths.
    pub(crate) fn update_flags(&mut self) {
        let is_split = self.rooms.as_ref().is_some_and(|rooms| rooms.is_split);
        self.is_partitioned = is_split || !(self.groups.is_empty() && self.cuts.is_empty());
        self.is_plain = self.rooms.is_none()
            && self.filters.is_empty()
            && self.impairments.is_empty()
            && self.bandwidth.is_empty();
        self.is_unimpaired = self.is_plain
            && self.changed.is_empty()
            && !self.is_partitioned
            && !self.is_stalled
            && self.usual.delay == self.base.delay
            && self.usual.loss == 0
            && self.usual.duplication == 0;
    }

    /// A stall can outlast its fault, and must keep later messages off the fast path.
    pub(crate) fn set_stalled(&mut self, is_stalled: bool) {
        self.is_stalled = is_stalled;
        self.update_flags();
    }

    /// The delay of a message sent now; `None` unless the fast path applies.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "a call for each message costs several percent")]
    pub(crate) fn send_unimpaired(&mut self, from: NodeId) -> Option<Duration> {
        if !self.is_unimpaired {
            return None;
        }
        Some(self.usual.delay.draw(&mut self.rng[from.index()]))
    }

    /// Determines what happens to a message sent now.
    pub(crate) fn send(
        &mut self,
        now: Instant,
        from: NodeId,
        to: NodeId,
        message: &impl Payload,
    ) -> Fate {
        if let Some(length) = self.send_unimpaired(from) {
            return Fate::Arrives(length);
        }
        let info = MessageInfo { from, to, kind: message.kind(), bytes: message.bytes() };
        self.send_through_faults(now, info)
    }

    /// The current properties of a link.
    fn link(&self, from: NodeId, to: NodeId) -> Link {
        self.changed.get(&(from, to)).copied().unwrap_or(self.usual)
    }

    /// Draws the delay of a message that is released now.
    pub(crate) fn delay(&mut self, from: NodeId, to: NodeId) -> Duration {
        self.travel(&self.link(from, to), from, to)
    }

    /// True while any node cannot reach another.
    #[inline]
    pub(crate) fn is_partitioned(&self) -> bool {
        self.is_partitioned
    }

    /// Why a message between these nodes is dropped now, if it is.
    #[inline]
    pub(crate) fn drop_cause(&mut self, from: NodeId, to: NodeId) -> Option<DropCause> {
        if self.is_partitioned { self.find_drop_cause(from, to) } else { None }
    }

    #[cold]
    fn find_drop_cause(&mut self, from: NodeId, to: NodeId) -> Option<DropCause> {
        if self.separates(from, to) {
            self.affected.partition += 1;
            return Some(DropCause::Partition);
        }
        if self.cuts.has(from, to) {
            self.affected.cut += 1;
            return Some(DropCause::Cut);
        }
        if self.separates_rooms(from, to) {
            self.affected.cut += 1;
            return Some(DropCause::Partition);
        }
        None
    }

    fn separates(&self, from: NodeId, to: NodeId) -> bool {
        !self.groups.is_empty() && self.groups[from.index()] != self.groups[to.index()]
    }

    fn filtered(&mut self, from: NodeId, to: NodeId, kind: &str) -> Option<FilterAction> {
        let index = self.filters.iter().position(|filter| filter.matches(from, to, kind))?;
        let action = self.filters[index].action;
        self.unmatched.retain(|(_, filter)| !filter.matches(from, to, kind));
        if self.filters[index].use_up() {
            self.filters.remove(index);
            self.update_flags();
        }
        Some(action)
    }

    /// Partitions the network into groups. Nodes in no group form one more.
    pub(crate) fn partition(&mut self, groups: &[Vec<NodeId>]) {
        let no_node = u16::try_from(groups.len()).unwrap_or(u16::MAX);
        self.groups = vec![no_node; self.rng.len()];
        for (number, group) in (0_u16..).zip(groups) {
            for node in group {
                self.groups[node.index()] = number;
            }
        }
        self.update_flags();
    }

    /// The nodes in the same group as `id`; all nodes without a partition.
    pub(crate) fn side_of(&self, id: NodeId, nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
        nodes.filter(|other| !self.separates(id, *other)).collect()
    }

    /// Ends the matching directives that hold messages. Returns how many.
    pub(crate) fn end_holds(
        &mut self,
        kind: Option<&str>,
        from: Option<&[NodeId]>,
        to: Option<&[NodeId]>,
    ) -> u64 {
        let before = self.filters.len();
        self.filters.retain(|filter| {
            filter.action != FilterAction::Hold
                || kind.is_some_and(|kind| filter.kind.as_deref() != Some(kind))
                || from.is_some_and(|from| filter.from.as_deref() != Some(from))
                || to.is_some_and(|to| filter.to.as_deref() != Some(to))
        });
        self.update_flags();
        u64::try_from(before - self.filters.len()).unwrap_or(u64::MAX)
    }

    /// Ends the partition and heals all cut links. Returns false if there was nothing to heal.
    pub(crate) fn heal(&mut self) -> bool {
        let healed = self.rooms.as_mut().map_or(0, |rooms| rooms.heal_all());
        let was_partitioned = self.is_partitioned || healed > 0;
        self.groups.clear();
        self.cuts.clear();
        self.update_flags();
        was_partitioned
    }

    /// Cuts links, with `both` in both directions.
    pub(crate) fn cut(&mut self, scope: &Scope, both: bool) {
        self.cuts.cut(scope, both);
        self.update_flags();
    }

    /// Heals links, with `both` in both directions. Returns how many were cut.
    pub(crate) fn heal_links(&mut self, scope: &Scope, both: bool) -> u64 {
        let healed = self.cuts.heal_links(scope, both);
        self.update_flags();
        healed
    }

    /// Limits the bandwidth of some links.
    pub(crate) fn limit_bandwidth(&mut self, scope: Scope, limit: BandwidthLimit) {
        self.bandwidth.set(scope, limit);
        self.update_flags();
    }

    /// Changes links; `None` stands for all nodes.
    pub(crate) fn change(
        &mut self,
        from: Option<&[NodeId]>,
        to: Option<&[NodeId]>,
        change: impl Fn(&mut Link),
    ) {
        if from.is_none() && to.is_none() && self.changed.is_empty() {
            // All links change: no entry for each pair is needed.
            change(&mut self.usual);
            return self.update_flags();
        }
        let all: Vec<NodeId> =
            (0..u16::try_from(self.rng.len()).unwrap_or(u16::MAX)).map(NodeId::new).collect();
        for source in from.unwrap_or(&all) {
            for target in to.unwrap_or(&all) {
                change(self.changed.entry((*source, *target)).or_insert(self.usual));
            }
        }
        self.update_flags();
    }
}
