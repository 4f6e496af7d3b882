//! Leases, times to live and waits in true time.

use sim_engine::{Duration, Instant, Meaning, NodeId, VecMap};

use super::clocks::Clocks;
use super::holdings::Holding;
use super::scene::Scene;
use super::window::Window;

/// A term that a node drops at most this long before or after its end has run out in time.
const SLACK: Duration = Duration::micros(100);

/// A term that a node has declared. All times are true times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Term {
    pub(crate) node: NodeId,
    pub(crate) holder: Option<NodeId>,
    pub(crate) name: &'static str,
    /// The length on the clock of the node.
    pub(crate) length: Option<Duration>,
    /// The time from which it counts.
    pub(crate) since: Instant,
    /// The time from which the node has it.
    pub(crate) known: Instant,
    /// The time at which the clock of the node reaches its end.
    pub(crate) expires: Instant,
    /// The time from which the node no longer has it.
    pub(crate) dropped: Instant,
    /// True if another term of the same holder replaces it.
    pub(crate) is_replaced: bool,
    /// True if it has no effect after its end, whenever the node drops it.
    pub(crate) lapses: bool,
}

impl Term {
    /// True if the node itself is the holder.
    pub(crate) fn is_held(&self) -> bool {
        self.holder == Some(self.node)
    }

    pub(crate) fn runs_out(&self) -> bool {
        self.expires != Instant::NEVER && self.expires <= self.dropped + SLACK
    }

    /// True if the next term follows in time.
    pub(crate) fn is_renewed(&self) -> bool {
        self.is_replaced && !self.runs_out()
    }

    /// The time in which the node still has the term after its end.
    pub(crate) fn overrun(&self) -> Option<Window> {
        (self.runs_out() && self.expires + SLACK < self.dropped)
            .then_some(Window { from: self.expires, to: self.dropped })
    }

    /// The end of its effect.
    pub(crate) fn end(&self) -> Instant {
        if self.lapses { self.dropped.min(self.expires) } else { self.dropped }
    }
}

/// What a node declares, on its own clock.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Declared {
    name: &'static str,
    since: Instant,
    length: Option<Duration>,
    is_by_time_of_day: bool,
}

/// The latest term of each holder in a view.
fn declared(holding: &Holding<'_>) -> VecMap<Option<NodeId>, Declared> {
    let mut terms = VecMap::new();
    for meaning in holding.meanings {
        if let Meaning::Term { name, holder, since, length, is_by_time_of_day } = *meaning
            && terms.get(&holder).is_none_or(|other: &Declared| other.since < since)
        {
            terms.insert(holder, Declared { name, since, length, is_by_time_of_day });
        }
    }
    terms
}

/// The terms of all nodes, those of each node in the order of time.
pub(super) fn of(scene: &Scene<'_>) -> Vec<Term> {
    let is_term = |meaning: &Meaning| matches!(meaning, Meaning::Term { .. });
    let mut nodes = Vec::new();
    for holding in scene.holdings.iter().filter(|holding| holding.meanings.iter().any(is_term)) {
        if !nodes.contains(&holding.node) {
            nodes.push(holding.node);
        }
    }
    nodes.into_iter().flat_map(|node| of_node(scene, node)).collect()
}

fn of_node(scene: &Scene<'_>, node: NodeId) -> Vec<Term> {
    let clocks = Clocks::of(scene, node);
    let mut terms: Vec<Term> = Vec::new();
    // The terms of the previous view, with their positions in `terms`.
    let mut open: VecMap<Option<NodeId>, (Declared, usize)> = VecMap::new();
    for (holding, until) in scene.holdings_of(node) {
        let earlier = std::mem::take(&mut open);
        for (holder, now) in declared(&holding) {
            let previous = earlier.get(&holder).filter(|(_, i)| terms[*i].dropped == holding.at);
            let index = match previous {
                Some((before, index)) if *before == now => *index,
                _ => {
                    if let Some((_, index)) = previous {
                        terms[*index].is_replaced = true;
                    }
                    terms.push(in_true_time(now, holder, &holding, &clocks));
                    terms.len() - 1
                }
            };
            terms[index].dropped = until;
            open.insert(holder, (now, index));
        }
    }
    terms
}

fn in_true_time(
    declared: Declared,
    holder: Option<NodeId>,
    holding: &Holding<'_>,
    clocks: &Clocks,
) -> Term {
    let Declared { name, since, length, is_by_time_of_day } = declared;
    let clock = if is_by_time_of_day { &clocks.time_of_day } else { &clocks.monotonic };
    let known = holding.at;
    Term {
        node: holding.node,
        holder,
        name,
        length,
        since: length.map_or(known, |_| clock.showed(since, known)),
        known,
        expires: length.map_or(Instant::NEVER, |length| clock.reaches(since + length, known)),
        dropped: known,
        is_replaced: false,
        lapses: holding.meanings.contains(&Meaning::EndsWithTerm),
    }
}

impl<'a> Scene<'a> {
    /// The views of a node, each with its end: the next view, a crash or the end of the run. A view
    /// that a restart leaves unchanged is listed again.
    pub(super) fn holdings_of(&self, node: NodeId) -> Vec<(Holding<'a>, Instant)> {
        let views: Vec<Holding<'a>> =
            self.views_by_node.onward_from(node, Instant::ZERO).map(|i| self.holdings[i]).collect();
        let crashes = self.downs.iter().filter(|down| down.node == node && down.is_crash);
        let mut holdings = Vec::new();
        for (index, view) in views.iter().enumerate() {
            let next = views.get(index + 1).map_or(self.trace.end, |next| next.at);
            let restarts = crashes.clone().filter_map(|down| down.to);
            let restarts = restarts.filter(|at| view.at < *at && *at < next);
            for at in std::iter::once(view.at).chain(restarts) {
                let later = crashes.clone().map(|down| down.from).filter(|crash| at <= *crash);
                holdings.push((Holding { at, ..*view }, later.fold(next, Instant::min).max(at)));
            }
        }
        holdings
    }

    /// The times in which the state of a node has lapsed, although the node has not noticed it.
    pub(crate) fn lapses(&self, node: NodeId) -> impl Iterator<Item = Window> {
        let terms = self.terms.iter().filter(move |term| term.node == node && term.lapses);
        terms.filter_map(Term::overrun)
    }
}
