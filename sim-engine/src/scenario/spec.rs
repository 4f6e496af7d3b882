//! The specification of a run.

use super::run_options::RunOptions;
use super::steps::Step;
use crate::conditions::{Delay, DiskSpec, Link};
use crate::id::NodeId;
use crate::network::Topology;
use crate::protocol::invariants::Invariant;
use crate::protocol::node::{Lexicon, Mutant, Node, NodeList, PlannedOperation};
use crate::time::{Duration, Instant};
use crate::trace::Recording;

/// Everything that a run depends on.
#[derive(Debug)]
pub struct Spec<N: Node> {
    /// Random seed.
    pub seed: u64,
    /// The configuration of the system.
    pub config: N::Config,
    /// The nodes.
    pub node_list: NodeList<N::Role>,
    /// The terms of the protocol.
    pub lexicon: Lexicon,
    /// The initial content of the disks, by node; empty where missing.
    pub durables: Vec<N::Durable>,
    /// Nodes that do not start until a step starts them.
    pub late: Vec<NodeId>,
    /// The default link. Between rooms only its loss and duplication apply: the links between rooms
    /// have their own delays.
    pub link: Link,
    /// The rooms of the nodes; without them the default link connects any two nodes.
    pub topology: Option<Topology>,
    /// The disks.
    pub disk: DiskSpec,
    /// The steps of the scenario, in the order of its file.
    pub steps: Vec<Step<N::Admin>>,
    /// Client operations in addition to those of the steps.
    pub operations: Vec<PlannedOperation>,
    /// The mutant to run, if any.
    pub mutant: Option<Mutant>,
    /// The invariants to check.
    pub invariants: Vec<Box<dyn Invariant<N>>>,
    /// When the run ends.
    pub until: Instant,
    /// The maximum number of events.
    pub events_max: u64,
    /// What is recorded.
    pub recording: Recording,
    /// The remaining options.
    pub options: RunOptions,
}

impl<N: Node> Spec<N> {
    /// A run of `node_list` for `length` with default settings: messages take 1 to 10 ms, disks
    /// take no time, and nothing is checked or recorded.
    pub fn new(
        seed: u64,
        config: N::Config,
        node_list: NodeList<N::Role>,
        length: Duration,
    ) -> Self {
        let delay = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(10) };
        Self {
            seed,
            config,
            node_list,
            lexicon: Lexicon { epoch: "epoch", epoch_sign: "E", cells: "Slots" },
            durables: Vec::new(),
            late: Vec::new(),
            link: Link::clean(delay),
            topology: None,
            disk: DiskSpec::default(),
            steps: Vec::new(),
            operations: Vec::new(),
            mutant: None,
            invariants: Vec::new(),
            until: Instant::ZERO + length,
            events_max: u64::MAX,
            recording: Recording::Nothing,
            options: RunOptions::default(),
        }
    }
}
