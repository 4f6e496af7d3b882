//! Random fault schedules. A schedule is a list of steps, generated before the run. Each fault ends
//! by itself, so that removing one does not change the others.

use std::collections::BTreeMap;

use super::selector::Selector;
use super::steps::{Action, Step};
use crate::id::NodeId;
use crate::protocol::node::{NodeList, Span};
use crate::rng::{Rng, RngPurpose};
use crate::scenario::faults::{ChaosKind, DiskCondition, Draw, Fault, Recover, pick};
use crate::time::{Duration, Instant};

/// The maximum number of faults in a schedule.
const FAULTS_MAX: u32 = 1_000;
/// 1 to 30 %.
const RATE: Rate = Rate { min: 10_000, max: 300_000 };

/// The options of a random fault schedule.
///
/// Of each kind that affects the whole network, at most one fault is active at a time. Faults of
/// nodes overlap up to `down_max` and the options of their kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chaos {
    /// The earliest time of the first fault.
    pub from: Instant,
    /// The time at which all faults of the recovering nodes end.
    pub until: Instant,
    /// The kinds of faults. Each seed uses a random, non-empty subset of them.
    pub kinds: Vec<ChaosKind>,
    /// The interval between the starts of two faults.
    pub every: Span,
    /// The duration of a fault.
    pub lasts: Span,
    /// The maximum number of nodes that are down at the same time.
    pub down_max: u16,
    /// The options of single kinds.
    pub knobs: BTreeMap<ChaosKind, KindOptions>,
    /// The nodes that recover at the end, in addition to all clients; all nodes if `None`. Faults
    /// of other nodes stay active.
    pub core: Option<Vec<Selector>>,
    /// The time limit for liveness properties after the recovery; `None` if they are not checked.
    pub within: Option<Duration>,
}

/// The options of one kind of fault. `None` selects the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KindOptions {
    /// The duration of a fault.
    pub lasts: Option<Span>,
    /// The share of affected messages, for kinds with a rate.
    pub rate: Option<Rate>,
    /// The maximum number of nodes with this fault at the same time, for kinds that affect single
    /// nodes. The default is 1, and [`Chaos::down_max`] for crashes.
    pub at_once: Option<u16>,
}

/// A range of shares in parts per million, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// The minimum.
    pub min: u32,
    /// The maximum.
    pub max: u32,
}

/// A schedule that is being generated.
struct Draft {
    rng: Rng,
    steps: Vec<Scheduled>,
    nodes: Vec<NodeId>,
    servers: Vec<NodeId>,
    /// For each node, the end of its latest crash.
    down_until: Vec<Instant>,
    /// The end of the latest fault by kind and node. [`NETWORK`] represents the whole network.
    busy_until: BTreeMap<(ChaosKind, NodeId), Instant>,
}

/// Start, duration and fault.
type Scheduled = (Instant, Option<Duration>, Fault<Selector>);

/// The start and the end of a fault.
type Times = (Instant, Instant);

impl Chaos {
    /// Generates the schedule for a seed.
    pub fn draw<R, A>(&self, seed: u64, node_list: &NodeList<R>) -> Vec<Step<A>> {
        let servers = node_list.iter().filter(|(_, node_spec)| !node_spec.is_client);
        let servers = servers.map(|(id, _)| id).collect();
        let faults = self.draw_faults(seed, node_list.ids().collect(), servers);
        faults.into_iter().map(|(at, lasts, fault)| step(at, lasts, fault)).collect()
    }

    /// The part of [`Self::draw`] that is compiled only once.
    fn draw_faults(&self, seed: u64, nodes: Vec<NodeId>, servers: Vec<NodeId>) -> Vec<Scheduled> {
        let mut draft = Draft {
            rng: Rng::new(seed, RngPurpose::Chaos, 0),
            steps: Vec::new(),
            down_until: vec![Instant::ZERO; nodes.len()],
            nodes,
            servers,
            busy_until: BTreeMap::new(),
        };
        let kinds = self.subset(&mut draft.rng);
        let mut at = self.from + draw(self.every, &mut draft.rng);
        for _ in 0..FAULTS_MAX {
            if at >= self.until || kinds.is_empty() {
                break;
            }
            let lasts = draw(self.lasts, &mut draft.rng);
            let free: Vec<ChaosKind> =
                kinds.iter().copied().filter(|kind| draft.is_free(*kind, at)).collect();
            if let Some(kind) = pick(&free, &mut draft.rng) {
                let own = self.knobs(kind).lasts.map(|span| draw(span, &mut draft.rng));
                let end = (at + own.unwrap_or(lasts)).min(self.until);
                self.draw_one(kind, (at, end), &mut draft);
            }
            at = at + draw(self.every, &mut draft.rng);
        }
        draft.steps.sort_by_key(|(at, ..)| *at);
        let nodes = self.core.clone().unwrap_or_else(|| vec![Selector::AllNodes]);
        let recover = Fault::Recover(Recover { nodes, within: self.within });
        draft.steps.push((self.until, None, recover));
        draft.steps
    }

    fn knobs(&self, kind: ChaosKind) -> KindOptions {
        self.knobs.get(&kind).cloned().unwrap_or_default()
    }

    /// Selects each kind with a probability of one half, and at least one kind.
    fn subset(&self, rng: &mut Rng) -> Vec<ChaosKind> {
        let mut kinds = self.kinds.clone();
        kinds.retain(|_| rng.chance(500_000));
        if kinds.is_empty() {
            kinds.extend(pick(&self.kinds, rng));
        }
        kinds
    }

    /// Adds a fault, unless too many nodes have it or no node can have it.
    fn draw_one(&self, kind: ChaosKind, times: Times, draft: &mut Draft) {
        if kind.targets_a_node() {
            let Some(node) = self.draw_node(kind, times, draft) else { return };
            let nodes = vec![Selector::Node(node)];
            let faults = match kind.draw() {
                Draw::Node(draw) => vec![draw(nodes, &mut draft.rng)],
                Draw::Down(draw) => draw(nodes, &mut draft.rng),
                Draw::Network(_) | Draw::Share(_) => Vec::new(),
            };
            return faults.into_iter().for_each(|fault| self.add(times, fault, draft));
        }
        let rng = &mut draft.rng;
        let fault = match kind.draw() {
            Draw::Network(draw) => draw(&draft.nodes, &draft.servers, rng),
            Draw::Share(draw) => {
                let Rate { min, max } = self.knobs(kind).rate.unwrap_or(RATE);
                let per_million = rng.between(u64::from(min), u64::from(max));
                Some(draw(u32::try_from(per_million).unwrap_or(max), rng))
            }
            Draw::Node(_) | Draw::Down(_) => None,
        };
        if let Some(fault) = fault {
            draft.busy_until.insert((kind, NETWORK), times.1);
            self.add(times, fault, draft);
        }
    }

    /// Returns a random node that does not have the fault; `None` if too many nodes have it.
    fn draw_node(&self, kind: ChaosKind, times: Times, draft: &mut Draft) -> Option<NodeId> {
        let at = times.0;
        let is_down = |id: NodeId| draft.down_until[id.index()] >= at;
        let has_fault =
            |id: NodeId| draft.busy_until.get(&(kind, id)).is_some_and(|until| *until >= at);
        let (excluded, available): (Vec<NodeId>, Vec<NodeId>) = draft
            .servers
            .iter()
            .partition(|id| has_fault(**id) || kind.takes_down() && is_down(**id));
        let default = if kind.takes_down() { self.down_max } else { 1 };
        let limit = self.knobs(kind).at_once.unwrap_or(default);
        let affected = excluded.iter().filter(|id| has_fault(**id)).count();
        let too_many_down = kind.takes_down() && excluded.len() >= usize::from(self.down_max);
        if affected >= usize::from(limit) || too_many_down {
            return None;
        }
        let node = pick(&available, &mut draft.rng)?;
        draft.busy_until.insert((kind, node), times.1);
        if kind.takes_down() {
            draft.down_until[node.index()] = times.1;
        }
        Some(node)
    }

    fn add(&self, times: Times, fault: Fault<Selector>, draft: &mut Draft) {
        // Corrupted data is read at the restart, when the crash has ended.
        let is_read_later =
            matches!(&fault, Fault::Disk(fault) if fault.condition == DiskCondition::Rot);
        let lasts = if is_read_later { None } else { self.length(times) };
        draft.steps.push((times.0, lasts, fault));
    }

    /// Returns the duration of a fault; `None` if it stays active on nodes that do not recover.
    fn length(&self, (at, end): Times) -> Option<Duration> {
        (self.core.is_none() || end < self.until).then(|| end.since(at))
    }
}

/// Represents the whole network in `busy_until`.
const NETWORK: NodeId = NodeId::new(0);

impl Draft {
    /// Returns `true` if a fault of this kind can start. Faults of single nodes are checked per
    /// node.
    fn is_free(&self, kind: ChaosKind, at: Instant) -> bool {
        kind.targets_a_node()
            || self.busy_until.get(&(kind, NETWORK)).is_none_or(|until| *until <= at)
    }
}

fn draw(span: Span, rng: &mut Rng) -> Duration {
    Duration::nanos(rng.between(span.min.as_nanos(), span.max.as_nanos()))
}

fn step<A>(at: Instant, lasts: Option<Duration>, fault: Fault<Selector>) -> Step<A> {
    // The step may have no effect, for example a crash of a node that has halted.
    Step { lasts, may_miss: true, ..Step::at(at, Action::Fault(fault)) }
}
