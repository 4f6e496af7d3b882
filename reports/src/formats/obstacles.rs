//! What has blocked recovery, for the terminal: rules with their settings, and what nodes lack.

use std::collections::BTreeMap;

use sim_engine::{Instant, Meaning, NodeId, TraceEvent};

use crate::lang::{fragment, template, translate};
use crate::report::{Report, violations};
use crate::sort::Sort;
use crate::story::outages::{self, Explained};
use crate::words;
use crate::words::faults;

/// A rule that applies this often without a fault keeps a node from recovering.
const REPEATS_MIN: usize = 3;

/// A rule that nodes have applied, or something that they have lacked.
#[derive(Clone)]
pub(super) struct Obstacle<'r> {
    /// Equal for the same rule, and for the same lack at another node or time.
    template: &'r str,
    clause: String,
    /// The settings of the real system, with their values.
    pub(super) setting: String,
    is_lack: bool,
    /// Without voters there is no leader, whatever else follows from that.
    lacks_voters: bool,
    first_at: Instant,
    nodes: Vec<NodeId>,
    count: usize,
}

impl<'r> Obstacle<'r> {
    /// The rules of a step and the voters that its node lacks, or else whatever that lacks.
    fn of_step(report: &'r Report, step: &TraceEvent) -> Vec<Self> {
        let Some(node) = step.node else { return Vec::new() };
        let new = |template, clause, setting, is_lack| Self {
            template,
            clause,
            setting,
            is_lack,
            lacks_voters: false,
            first_at: step.at,
            nodes: vec![node],
            count: 1,
        };
        let obstacle = |meaning: &'r Meaning| match meaning {
            Meaning::BlockedBy { rule, setting } => {
                Some(new(rule.as_str(), rule.clone(), setting.clone(), false))
            }
            Meaning::Waited(wait) if outages::is_open_lack(wait) => {
                let clause = words::fill(&wait.what, node, &report.trace.node_list);
                let setting = wait.setting.as_ref().map(|(name, value)| format!("{name} {value}"));
                let lack = new(wait.what.template, clause, setting.unwrap_or_default(), true);
                Some(Self { lacks_voters: wait.lacks_majority, ..lack })
            }
            _ => None,
        };
        let mut all: Vec<Self> = report.trace.meanings(step).iter().filter_map(obstacle).collect();
        if all.iter().any(|obstacle| !obstacle.is_lack) {
            all.retain(|obstacle| !obstacle.is_lack || obstacle.lacks_voters);
        }
        all
    }

    pub(super) fn sentence(&self, report: &Report) -> String {
        const NAMED_MAX: usize = 4;
        let name = |node: &NodeId| words::name(&report.trace.node_list, *node);
        let nodes = match self.nodes.len() {
            0..=NAMED_MAX => self.nodes.iter().map(name).collect::<Vec<_>>().join(", "),
            count => format!("{count} nodes"),
        };
        // A rule can have commas, at which the whole sentence would be taken apart.
        let sentence = template("at {nodes}, first at {time}: {rule}")
            .replace("{time}", &words::moment(self.first_at))
            .replace("{rule}", &translate(&self.clause))
            .replace("{nodes}", &translate(&nodes));
        fragment(sentence)
    }
}

/// What has blocked recovery, oldest first. Missing voters count even if no client notices them.
pub(super) fn all<'a>(report: &'a Report, explained: &[Explained]) -> Vec<Obstacle<'a>> {
    let mut obstacles = of_recovery(report, explained);
    let first_fault = faults::all(&report.trace).first().map(|fault| fault.at);
    let Some(first_fault) = first_fault else {
        return obstacles;
    };
    if super::clients::is_brief(report) {
        return obstacles;
    }
    let served_from = explained.iter().map(|found| found.outage.time.end).max();
    let mut unnoticed = between(report, served_from.unwrap_or(first_fault), Instant::NEVER);
    unnoticed.retain(|lack| {
        let is_listed = obstacles.iter().any(|listed| listed.template == lack.template);
        lack.lacks_voters && !is_listed && !is_told(explained, lack)
    });
    obstacles.extend(unnoticed);
    obstacles.order_by(|obstacle| obstacle.first_at);
    obstacles
}

/// While all clients are served and all invariants hold, only a rule counts that applies again and
/// again after all faults have ended.
fn of_recovery<'r>(report: &'r Report, explained: &[Explained]) -> Vec<Obstacle<'r>> {
    let trace = &report.trace;
    let times = || explained.iter().map(|found| &found.outage.time);
    let faults = faults::all(trace);
    let has_violation = violations(trace).next().is_some();
    let until = if has_violation || report.outcome.history_of(trace).operations.is_empty() {
        Some(Instant::NEVER)
    } else {
        times().map(|time| time.end).max()
    };
    let Some(until) = until else {
        let last = trace.events.last().map(|event| event.id);
        let have_ended = last.is_some_and(|last| faults::in_force(trace, last).is_empty());
        if !have_ended {
            return Vec::new();
        }
        let Some(repair) = faults.last() else { return Vec::new() };
        let mut obstacles = between(report, repair.at, Instant::NEVER);
        obstacles.retain(|obstacle| obstacle.count >= REPEATS_MIN && !obstacle.is_lack);
        for earlier in between(report, faults[0].at, repair.at) {
            let same = obstacles.iter_mut().filter(|own| own.template == earlier.template);
            same.for_each(|own| own.first_at = earlier.first_at);
        }
        return obstacles;
    };
    // Nodes that are starting are not blocked.
    let begins = faults.first().map(|fault| fault.at).into_iter().chain(times().map(|it| it.start));
    let Some(from) = begins.min() else { return Vec::new() };
    let mut obstacles = between(report, from, until);
    // A lack that a rule has followed, or another lack of the same node, is no news.
    let all = obstacles.clone();
    let is_followed = |lack: &Obstacle<'_>| {
        !lack.lacks_voters
            && all.iter().any(|later| later.first_at > lack.first_at && later.nodes == lack.nodes)
    };
    let is_brief = super::clients::is_brief(report);
    obstacles
        .retain(|own| !own.is_lack || !(is_brief || is_told(explained, own) || is_followed(own)));
    obstacles
}

/// Returns `true` if an outage that is long enough to list its reasons names the same lack.
fn is_told(explained: &[Explained], lack: &Obstacle<'_>) -> bool {
    let listed = explained.iter().filter(|found| found.outage.length() >= super::clients::PROMPT);
    listed.flat_map(|found| &found.parts).any(|part| part.reason.template() == Some(lack.template))
}

fn between(report: &Report, from: Instant, until: Instant) -> Vec<Obstacle<'_>> {
    let steps = report.trace.events.iter().filter(|event| (from..=until).contains(&event.at));
    let mut obstacles: Vec<Obstacle<'_>> = Vec::new();
    let mut first_times: BTreeMap<(NodeId, String), Instant> = BTreeMap::new();
    for new in steps.flat_map(|step| Obstacle::of_step(report, step)) {
        let key = (new.nodes[0], new.clause.clone());
        let first_at = *first_times.entry(key).or_insert(new.first_at);
        let is_same = |known: &&mut Obstacle<'_>| {
            known.template == new.template && known.setting == new.setting
        };
        let Some(known) = obstacles.iter_mut().find(is_same) else {
            obstacles.push(new);
            continue;
        };
        known.count += 1;
        if new.is_lack {
            // Its clause is about one node, and the last one is the nearest to the truth.
            if known.clause != new.clause {
                *known = Obstacle { first_at, ..new };
            }
        } else if !known.nodes.contains(&new.nodes[0]) {
            known.nodes.extend(new.nodes);
            known.nodes.order();
        }
    }
    obstacles.order_by(|obstacle| obstacle.first_at);
    obstacles
}
