//! The former names of types and methods. `docs/upgrading.md` lists what they cannot restore.

#![expect(non_upper_case_globals, reason = "these constants stand for variants")]

use crate::id::NodeId;
use crate::network::Topology;
use crate::protocol::invariants::{End, Look, Phase, Reads, Recovery};
use crate::protocol::node::{
    Detail, Dialer, Effects, LinkId, Node, NodeList, NodeSpec, RoleClass, StepContext,
};
use crate::protocol::{InvariantInfo, SetupError, SetupPart};
use crate::rng::{Rng, RngPurpose};
use crate::scenario::faults::ChaosKind;
use crate::scenario::{KindOptions, Occurrence};
use crate::testing::NodeHarness;
use crate::trace::{CrashCause, EventKind, InvariantResult, SelectorMatch, ViolationRecord};

// Rust does not warn about a deprecated re-export, and a trait can have no other alias.
#[deprecated = "renamed to `Invariant`"]
pub use crate::protocol::invariants::Invariant as Promise;
#[deprecated = "renamed to `ClientCommand`"]
pub use crate::protocol::node::ClientCommand as Vocabulary;

#[deprecated = "renamed to `ViolationRecord`"]
pub type Broken = ViolationRecord;
#[deprecated = "renamed to `NodeList`"]
pub type Cast<R> = NodeList<R>;
#[deprecated = "renamed to `RngPurpose`"]
pub type Concern = RngPurpose;
#[deprecated = "renamed to `CrashCause`"]
pub type Death = CrashCause;
#[deprecated = "renamed to `Dialer`"]
pub type Dialler = Dialer;
#[deprecated = "renamed to `Rng`"]
pub type Dice = Rng;
#[deprecated = "renamed to `Occurrence`"]
pub type Happening = Occurrence;
#[deprecated = "renamed to `KindOptions`"]
pub type Knobs = KindOptions;
#[deprecated = "renamed to `SelectorMatch`"]
pub type Meant = SelectorMatch;
#[deprecated = "renamed to `SetupError`"]
pub type Misfit = SetupError;
#[deprecated = "renamed to `SetupPart`"]
pub type MisfitAt = SetupPart;
#[deprecated = "renamed to `InvariantInfo`"]
pub type PromiseInfo = InvariantInfo;
#[deprecated = "renamed to `InvariantResult`"]
pub type PromiseResult = InvariantResult;
#[deprecated = "renamed to `NodeHarness`"]
pub type Rehearsal<N> = NodeHarness<N>;
#[deprecated = "renamed to `NodeSpec`"]
pub type Seat<R> = NodeSpec<R>;
#[deprecated = "renamed to `Detail`"]
pub type Slot = Detail;
#[deprecated = "renamed to `EventKind`"]
pub type What = EventKind;

#[doc(hidden)]
impl<N: Node> Effects<N> {
    #[deprecated = "renamed to `emit`"]
    pub fn announce(&mut self, fact: N::Fact) {
        self.emit(fact);
    }

    #[deprecated = "renamed to `emit_now`"]
    pub fn announce_now(&mut self, fact: N::Fact) {
        self.emit_now(fact);
    }

    #[deprecated = "renamed to `close`"]
    pub fn hang(&mut self, link: LinkId<N::Port>) {
        self.close(link);
    }
}

#[doc(hidden)]
impl<'a, N: Node> StepContext<'a, N> {
    #[deprecated = "renamed to `node_list`"]
    pub fn cast(&self) -> &'a NodeList<N::Role> {
        self.node_list()
    }

    #[deprecated = "renamed to `incarnation`"]
    pub fn life(&self) -> u32 {
        self.incarnation()
    }

    #[deprecated = "renamed to `node_spec`"]
    pub fn seat(&self) -> &'a NodeSpec<N::Role> {
        self.node_spec()
    }
}

#[doc(hidden)]
impl<'a, N: Node> Look<'a, N> {
    #[deprecated = "renamed to `node_list`"]
    pub fn cast(&self) -> &'a NodeList<N::Role> {
        self.node_list()
    }
}

#[doc(hidden)]
impl<'a, N: Node> End<'a, N> {
    #[deprecated = "renamed to `node_list`"]
    pub fn cast(&self) -> &'a NodeList<N::Role> {
        self.node_list()
    }
}

#[doc(hidden)]
impl<'a, N: Node> Recovery<'a, N> {
    #[deprecated = "renamed to `node_list`"]
    pub fn cast(&self) -> &'a NodeList<N::Role> {
        self.node_list()
    }
}

#[doc(hidden)]
impl<R> NodeList<R> {
    #[deprecated = "renamed to `node_spec`"]
    pub fn seat(&self, id: NodeId) -> &NodeSpec<R> {
        self.node_spec(id)
    }
}

#[doc(hidden)]
impl<P> LinkId<P> {
    #[deprecated = "renamed to `dialed`"]
    pub const fn dialled(peer: NodeId, port: P) -> Self {
        Self::dialed(peer, port)
    }

    #[deprecated = "renamed to `is_dialed`"]
    pub const fn is_dialled(&self) -> bool {
        self.is_dialed()
    }
}

#[doc(hidden)]
impl Topology {
    #[deprecated = "renamed to `has_location`"]
    pub fn has_place(&self, name: &str) -> bool {
        self.has_location(name)
    }

    #[deprecated = "renamed to `components`"]
    pub fn islands(&self) -> Vec<Vec<u16>> {
        self.components()
    }

    #[deprecated = "renamed to `links_leaving`"]
    pub fn links_around(&self, location: &str) -> Vec<u16> {
        self.links_leaving(location)
    }
}

#[doc(hidden)]
impl ChaosKind {
    #[deprecated = "renamed to `targets_a_node`"]
    pub const fn strikes_a_node(self) -> bool {
        self.targets_a_node()
    }
}

#[doc(hidden)]
impl Reads {
    #[deprecated = "renamed to `INCARNATIONS`"]
    pub const LIVES: Self = Self::INCARNATIONS;
}

#[doc(hidden)]
impl Phase {
    #[deprecated = "renamed to `Changed`"]
    pub const Troubled: Self = Self::Changed;
}

#[doc(hidden)]
impl RoleClass {
    #[deprecated = "renamed to `Leader`"]
    pub const InCharge: Self = Self::Leader;

    #[deprecated = "renamed to `Candidate`"]
    pub const Trying: Self = Self::Candidate;

    #[deprecated = "renamed to `Follower`"]
    pub const Following: Self = Self::Follower;

    #[deprecated = "renamed to `Observer`"]
    pub const Observing: Self = Self::Observer;

    #[deprecated = "renamed to `Client`"]
    pub const Asking: Self = Self::Client;
}
