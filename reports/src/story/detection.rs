//! How a majority of masters detects that one of them has failed, and replaces it.

use sim_engine::{Instant, Meaning, NodeId};

use super::facts::{self, Fact};
use super::scene::{Message, Scene};
use crate::sort::Sort;

/// The maximum number of masters on a ballot.
const MASTERS_MAX: usize = 5;

/// The events from the first suspicion of a master to the election of its successor.
#[derive(Clone, Debug)]
pub(crate) struct Detection<'a> {
    pub(crate) suspect: NodeId,
    pub(crate) masters: Vec<NodeId>,
    /// PFAIL at each node, in order.
    pub(crate) suspicions: Vec<Fact<'a>>,
    /// The first FAIL.
    pub(crate) verdict: Fact<'a>,
    /// The messages that increased the count of the node with the first FAIL.
    pub(crate) reports: Vec<Message<'a>>,
    /// FAIL at each node, in order.
    pub(crate) verdicts: Vec<Fact<'a>>,
    pub(crate) election: Option<Election<'a>>,
}

/// The only election of a run.
#[derive(Clone, Debug)]
pub(crate) struct Election<'a> {
    pub(crate) started: Instant,
    pub(crate) votes: Vec<Message<'a>>,
    pub(crate) won: Fact<'a>,
}

/// A failure that a fact declares.
struct Failure<'a> {
    peer: NodeId,
    reporters: &'a [NodeId],
}

impl<'a> Failure<'a> {
    fn of(fact: Fact<'a>) -> Option<Self> {
        fact.meanings.iter().find_map(|meaning| match meaning {
            Meaning::DeclaresFailed { peer, reporters } => Some(Self { peer: *peer, reporters }),
            _ => None,
        })
    }
}

impl<'a> Detection<'a> {
    /// The detection in a run; `None` if there are several, or if a node changes its opinion.
    pub(super) fn of(scene: &Scene<'a>) -> Option<Self> {
        let (verdict, failure) =
            facts::all(scene).find_map(|fact| Some((fact, Failure::of(fact)?)))?;
        let suspect = failure.peer;
        let masters = scene.owners(verdict.at);
        let election = Election::of(scene).filter(|it| it.started > verdict.at);
        let end = election.as_ref().map_or(scene.trace.end, |it| it.won.at);
        let until_end = |meaning| facts::meaning(scene, meaning).filter(|fact| fact.at <= end);
        let counted = until_end(Meaning::CountsSuspicion { peer: suspect })
            .filter(|count| count.of == verdict.of && count.at <= verdict.at);
        let reports: Vec<_> =
            counted.filter_map(|it| scene.received(it.event.id).cloned()).collect();
        let others = failure.reporters.iter().filter(|id| **id != verdict.of);
        let is_simple = masters.len() <= MASTERS_MAX
            && masters.contains(&suspect)
            && reports.len() == others.count()
            && facts::meaning(scene, Meaning::Campaigns).count() == usize::from(election.is_some())
            && until_end(Meaning::ClearsSuspicion { peer: suspect }).next().is_none();
        let suspicions = until_end(Meaning::Suspects { peer: suspect }).collect();
        let is_verdict = |fact: &Fact<'_>| {
            fact.at <= end && Failure::of(*fact).is_some_and(|failure| failure.peer == suspect)
        };
        let verdicts = facts::all(scene).filter(is_verdict).collect();
        is_simple.then_some(Self {
            suspect,
            masters,
            suspicions,
            verdict,
            reports,
            verdicts,
            election,
        })
    }

    /// True if a node suspects, counts or is elected on the way to the result.
    pub(crate) fn involves(&self, node: NodeId) -> bool {
        let is_winner = self.election.as_ref().is_some_and(|it| it.won.of == node);
        is_winner || node == self.verdict.of || self.masters.contains(&node)
    }

    /// True if a fact is the count of another node than the one with the first FAIL.
    pub(super) fn is_other_count(&self, meanings: &[Meaning], node: Option<NodeId>) -> bool {
        let is_count = |meaning| matches!(meaning, &Meaning::CountsSuspicion { .. });
        meanings.iter().any(is_count) && node != Some(self.verdict.of)
    }

    /// The times of the decisive events, in order.
    pub(crate) fn times(&self) -> Vec<Instant> {
        let counts =
            |node| node == self.verdict.of || self.reports.iter().any(|it| it.from == node);
        let mut times = vec![self.verdict.at];
        times.extend(self.suspicions.iter().filter(|it| counts(it.of)).map(|it| it.at));
        times.extend(self.reports.iter().map(|report| report.sent_at));
        times.extend(self.election.iter().flat_map(|it| [it.started, it.won.at]));
        times.order();
        times.dedup();
        times
    }
}

impl<'a> Election<'a> {
    fn of(scene: &Scene<'a>) -> Option<Self> {
        let started = facts::meaning(scene, Meaning::Campaigns).next()?.at;
        let won = facts::meaning(scene, Meaning::WinsElection).next()?;
        let received =
            facts::meaning(scene, Meaning::CountsVote).filter(|it| it.event.id < won.event.id);
        let votes = received.filter_map(|it| scene.received(it.event.id).cloned()).collect();
        Some(Self { started, votes, won })
    }
}
