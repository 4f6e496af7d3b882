//! Builds the state of a run from its `Spec`. No node boots here, and no event is queued.

use std::collections::BTreeMap;

use super::Simulation;
use super::in_flight::Mail;
use super::invariants::InvariantChecks;
use super::leaders::Leaders;
use super::measure::{self, Meter, Milestones};
use super::nodes::{Host, NodeRngs};
use super::queue::Queue;
use super::schedule::Plan;
use super::stalls::Stalls;
use super::timers::Timers;
use crate::digest::DigestHasher;
use crate::network::{Network, Rooms};
use crate::protocol::node::{Durable, Effects, History, Node};
use crate::rng::RngSet;
use crate::scenario::Spec;
use crate::time::Instant;
use crate::trace::{MessageCounts, Sink, Stopped};

impl<N: Node> Simulation<N> {
    /// Returns a run at time zero, whose history has room for `operation_count` operations.
    pub(super) fn assemble(spec: Spec<N>, operation_count: usize) -> Self {
        let options = spec.options;
        let checks = InvariantChecks::new(spec.invariants, &spec.config, &spec.node_list, &options);

        // Give each node its host, its disk and its random numbers.
        let rng_set = RngSet::new(spec.seed);
        let mut durables = spec.durables.into_iter();
        let mut hosts = Vec::with_capacity(spec.node_list.len());
        let mut rng = Vec::with_capacity(spec.node_list.len());
        let mut places = Vec::with_capacity(spec.node_list.len());
        let mut initial = Vec::new();
        for id in spec.node_list.ids() {
            let durable = durables.next().unwrap_or_default();
            initial.extend(std::iter::repeat(id).zip(durable.initial_writes()));
            hosts.push(Host::new(durable));
            rng.push(NodeRngs::new(id.number(), &rng_set));
            places.push(spec.node_list.node_spec(id).place.as_deref());
        }

        // Derive from the links how slow the network can be.
        let stall = measure::stall(&spec.link, spec.topology.as_ref(), spec.disk);
        let slowest = spec.topology.as_ref().map_or(spec.link, |it| it.slowest_link(spec.link));
        let rooms = spec.topology.map(|topology| Rooms::new(topology, places.into_iter()));

        let mut simulation = Self {
            seed: spec.seed,
            network: Network::new(spec.link, hosts.len(), &rng_set).between(rooms, slowest),
            connections: None,
            stalls: Stalls::default(),
            last_arrivals: BTreeMap::new(),
            timers: Timers::new(spec.node_list.ids()),
            plan: Plan::new(spec.steps),
            meter: Meter::default(),
            leaders: Leaders::default(),
            stall,
            invariants: checks,
            config: spec.config,
            node_list: spec.node_list,
            options,
            lexicon: spec.lexicon,
            mutant: spec.mutant,
            disk_spec: spec.disk,
            default_link: spec.link,
            end: spec.until,
            pause: Instant::NEVER,
            until: spec.until,
            planned_events_max: spec.events_max,
            events_max: spec.events_max,
            now: Instant::ZERO,
            queue: Queue::default(),
            mail: Mail::new(),
            hosts,
            rng,
            history: History { operations: Vec::with_capacity(operation_count), initial },
            sink: Sink::new(spec.recording),
            digest: DigestHasher::default(),
            last_id: 0,
            events: 0,
            messages: MessageCounts::default(),
            milestones: Milestones::default(),
            stopped: Stopped::Quiet,
            effects: Effects::default(),
            synced: Vec::new(),
            has_written: false,
        };

        if simulation.sink.is_full() {
            simulation.effects.keep_meanings();
        }
        simulation.node_list.round_trip = slowest.delay.longest().times(2);
        simulation
    }
}
