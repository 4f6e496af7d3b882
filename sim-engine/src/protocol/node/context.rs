//! What a node can read during a step.

use super::{Clock, Mutant, Node, NodeList, NodeSpec};
use crate::id::NodeId;
use crate::rng::Rng;
use crate::time::Instant;

/// The context of a step: identity, settings, clocks and random choices of the node.
#[derive(Debug)]
pub struct StepContext<'a, N: Node> {
    pub(crate) id: NodeId,
    pub(crate) config: &'a N::Config,
    pub(crate) node_list: &'a NodeList<N::Role>,
    pub(crate) now: Instant,
    pub(crate) clock: Option<&'a Clock>,
    pub(crate) incarnation: u32,
    pub(crate) mutant: Option<Mutant>,
    pub(crate) choices: &'a mut Rng,
    pub(crate) nonces: &'a mut u64,
}

impl<'a, N: Node> StepContext<'a, N> {
    /// Returns the id of this node.
    #[inline]
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns the settings of the system.
    #[inline]
    pub fn config(&self) -> &'a N::Config {
        self.config
    }

    /// Returns all nodes of the run. The members of a cluster are part of the protocol's own state.
    #[inline]
    pub fn node_list(&self) -> &'a NodeList<N::Role> {
        self.node_list
    }

    /// Returns the specification of this node.
    #[inline]
    pub fn node_spec(&self) -> &'a NodeSpec<N::Role> {
        self.node_list.node_spec(self.id)
    }

    /// Returns the wall clock of this node. It may be wrong and may jump.
    #[inline]
    pub fn local_now(&self) -> Instant {
        self.clock.map_or(self.now, |clock| clock.wall(self.now))
    }

    /// Returns the monotonic clock of this node, for measuring durations. It may drift but never
    /// jumps.
    #[inline]
    pub fn monotonic(&self) -> Instant {
        self.clock.map_or(self.now, |clock| clock.monotonic(self.now))
    }

    /// Returns the same context for an embedded node, with the settings and the node list it is
    /// given.
    pub fn nested<'b, G: Node>(
        &'b mut self,
        config: &'b G::Config,
        node_list: &'b NodeList<G::Role>,
    ) -> StepContext<'b, G> {
        let Self { id, now, clock, incarnation, mutant, .. } = *self;
        let choices = &mut *self.choices;
        let nonces = &mut *self.nonces;
        StepContext { id, config, node_list, now, clock, incarnation, mutant, choices, nonces }
    }

    /// Returns the context with another mutant, for a host whose mutant is one of an embedded node.
    #[must_use]
    pub fn with_mutant(self, mutant: Option<Mutant>) -> Self {
        Self { mutant, ..self }
    }

    /// Returns the number of crashes of this node so far.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// Returns a random number in `0..n`, from the random stream of this node.
    #[inline]
    pub fn choose(&mut self, n: u64) -> u64 {
        self.choices.below(n)
    }

    /// Returns a number that is unique within the run: the node in the highest 16 bits, and a count
    /// that a crash does not reset.
    pub fn nonce(&mut self) -> u64 {
        *self.nonces += 1;
        u64::from(self.id.number()) << 48 | *self.nonces
    }

    /// Returns `true` if the given mutant is active in this run.
    #[inline]
    pub fn mutant(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }
}
