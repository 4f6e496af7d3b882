//! Runs with a common beginning: they go on with another seed, or as copies with another fault.

use super::Simulation;
use super::nodes::NodeRngs;
use crate::protocol::node::{Interception, Node, Occasion};
use crate::rng::RngSet;
use crate::scenario::Spec;
use crate::time::Instant;
use crate::trace::{InvariantResult, Outcome, Stopped};

/// A run in progress, without the types of its protocol.
pub trait Branch {
    /// Processes all events before this time.
    fn advance_to(&mut self, at: Instant);
    /// Returns a copy with one more fault; `None` if an invariant cannot be copied.
    fn fork(&self, fault: Interception, is_watched: bool) -> Option<Box<dyn Branch>>;
    /// Runs to the end.
    fn end(self: Box<Self>) -> BranchEnd;
    /// Runs to the end, including the epilogue.
    fn into_outcome(self: Box<Self>) -> Outcome;
}

/// What a search needs to know of a run.
#[derive(Clone, Debug)]
pub struct BranchEnd {
    /// The result of each invariant.
    pub invariants: Vec<InvariantResult>,
    /// The reason why the run ended.
    pub stopped: Stopped,
    /// The occasions after its last fault, in order, if it was watched.
    pub occasions: Vec<Occasion>,
}

impl<N: Node> Simulation<N> {
    /// Creates a run as a branch.
    pub fn branch(spec: Spec<N>) -> Box<dyn Branch> {
        Box::new(Self::new(spec))
    }

    /// The same for a protocol whose invariants cannot be copied. It compiles no code for copies.
    pub fn single_branch(spec: Spec<N>) -> Box<dyn Branch> {
        Box::new(Single(Box::new(Self::new(spec))))
    }

    /// Runs up to and including `at`, then replaces all random streams by those of `seed`.
    /// Messages in flight and running timers keep their times. The outcome has the new seed.
    pub fn reseed_after(&mut self, at: Instant, seed: u64) {
        self.process_until(at);
        self.seed = seed;
        let rng_set = RngSet::new(seed);
        self.network.reseed(&rng_set);
        for id in self.node_list.ids() {
            let rng = &mut self.rng[id.index()];
            *rng = NodeRngs { nonces: rng.nonces, ..NodeRngs::new(id.number(), &rng_set) };
            self.hosts[id.index()].reseed(id.number(), &rng_set);
        }
    }

    /// Runs up to and including `at`, so that the run can go on.
    pub(super) fn process_until(&mut self, at: Instant) {
        self.pause = at;
        self.until = at.min(self.end);
        self.process_events();
        self.pause = Instant::NEVER;
        self.until = self.end;
        if self.stopped == Stopped::Time {
            self.stopped = Stopped::Quiet;
        }
    }
}

/// A run that is never copied.
struct Single<N: Node>(Box<Simulation<N>>);

impl<N: Node> Branch for Single<N> {
    fn advance_to(&mut self, at: Instant) {
        self.0.advance_to(at);
    }

    fn fork(&self, _: Interception, _: bool) -> Option<Box<dyn Branch>> {
        None
    }

    fn end(self: Box<Self>) -> BranchEnd {
        self.0.end()
    }

    fn into_outcome(self: Box<Self>) -> Outcome {
        self.0.into_outcome()
    }
}

impl<N: Node> Branch for Simulation<N> {
    fn advance_to(&mut self, at: Instant) {
        let before = at.nanos().checked_sub(1).map(Instant::from_nanos);
        if let Some(before) = before.filter(|before| *before >= self.now) {
            self.process_until(before);
        }
    }

    fn fork(&self, fault: Interception, is_watched: bool) -> Option<Box<dyn Branch>> {
        assert!(self.now < fault.at, "the inputs at the time of the fault must be counted");
        let mut copy = Box::new(Self {
            invariants: self.invariants.duplicate()?,
            config: self.config.clone(),
            node_list: self.node_list.clone(),
            options: self.options.clone(),
            queue: self.queue.clone(),
            mail: self.mail.clone(),
            timers: self.timers.clone(),
            hosts: self.hosts.clone(),
            rng: self.rng.clone(),
            network: self.network.clone(),
            connections: self.connections.clone(),
            stalls: self.stalls.clone(),
            last_arrivals: self.last_arrivals.clone(),
            plan: self.plan.clone(),
            history: self.history.clone(),
            meter: self.meter.clone(),
            leaders: self.leaders.clone(),
            sink: self.sink.clone(),
            milestones: self.milestones.clone(),
            effects: self.effects.clone(),
            synced: self.synced.clone(),
            ..*self
        });
        copy.intercept(fault);
        if is_watched {
            copy.watch();
        }
        Some(copy)
    }

    fn end(mut self: Box<Self>) -> BranchEnd {
        self.process_events();
        self.check_at_end();
        BranchEnd {
            invariants: self.invariants.results(),
            stopped: self.stopped,
            occasions: self.plan.interceptions.take_occasions(),
        }
    }

    fn into_outcome(self: Box<Self>) -> Outcome {
        let (outcome, _) = self.run();
        outcome
    }
}
