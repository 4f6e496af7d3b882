//! The reasons of outages and losses, from the recording of a typical run.

use std::collections::BTreeMap;

use partitura::Problem;
use reports::Report;
use reports::formats::{OutageReason, outage_reasons};
use sim_engine::{Detail, FaultView, Instant, NodeList, NodePart, NodeSpec};

use super::case::{Case, Node};
use super::deployment::{Kind, Role};
use super::effect::{Effect, Loss, Writes};
use super::failure::{Fault, Order};
use super::running::WriteBlocker;
use super::scenario;
use super::study::Study;
use super::words::{self, seconds, some_of};

/// A part is left out if the longest one is this many times as long.
const RATIO_MAX: u64 = 10;
const PARTS_MAX: usize = 4;
/// A shorter part would read `0.0 s`.
const MILLIS_MIN: u64 = 50;
/// The settings of the simulated clients, which no deployment has.
const OWN_SETTINGS: &str = "client_";
const WAITING_CLIENT: &str = "a client that waits on its connection (redis-py 5)";

/// The reasons for each probe of a study. The id of a server is its position in the case.
#[derive(Clone, Debug, Default)]
pub(super) struct Reasons {
    outages: Vec<Vec<OutageReason>>,
    /// The position of the master of each slot that begins a range.
    masters: BTreeMap<u64, usize>,
}

/// Why a failure has its effect on one group.
#[derive(Clone, Debug, Default)]
pub(super) struct Why {
    /// The reason of the worst part of the effect.
    pub(super) main: Option<String>,
    /// All reasons, with the times of the waits.
    pub(super) lines: Vec<String>,
}

pub(super) fn recorded(case: &Case<'_>, study: &Study, command: String) -> Result<Report, Problem> {
    let typical = &study.typical;
    let file = scenario::file(case, typical.seed, typical.schedule);
    let prepared = scenario::prepared(typical.registry, &file)?;
    Ok(partitura::internal::run::abridged(&prepared, typical.seed, command))
}

impl Reasons {
    pub(super) fn of(case: &Case<'_>, study: &Study) -> Result<Self, Problem> {
        if study.summaries.iter().all(|summary| summary.writes == Writes::Unaffected) {
            return Ok(Self::default());
        }
        let report = recorded(case, study, String::new())?;
        let recorded_names = report.trace.node_list.iter().map(|(_, spec)| &spec.name);
        let names = case.nodes.iter().map(|node| &node.name);
        assert!(recorded_names.take(case.nodes.len()).eq(names), "servers keep their positions");
        let mut outages =
            outage_reasons(&report, Instant::ZERO + study.typical.schedule.last_fault);
        let writers = scenario::writers(case).into_iter().take(case.probes.len());
        let first_slots = |(position, node): (usize, &Node<'_>)| -> Vec<_> {
            node.process.slots().iter().map(|range| (u64::from(*range.start()), position)).collect()
        };
        Ok(Self {
            outages: writers
                .map(|writer| outages.remove(&writer.name).unwrap_or_default())
                .map(|parts| main_parts(with_distinct_lacks(parts, case)))
                .collect(),
            masters: case.nodes.iter().enumerate().flat_map(first_slots).collect(),
        })
    }

    /// Explains one probe of a case with the same shape.
    pub(super) fn why(&self, case: &Case<'_>, study: &Study, probe: usize) -> Why {
        let summary = study.summaries[probe];
        let is_stopped = summary.writes == Writes::Stop
            || study.lasts_as_long_as_fault(case.failure.fault, probe);
        let recorded =
            if summary.writes == Writes::Unaffected { None } else { self.outages.get(probe) };
        // After a failover, the client has waited for the new master and not for the paused one.
        let holds = |part: &&OutageReason| is_stopped || !is_pause(part);
        let parts: Vec<&OutageReason> = recorded.into_iter().flatten().filter(holds).collect();
        let unfit = unfit_replica(case);
        let real_reason = |part: &OutageReason| unfit.clone().filter(|_| is_stand_in(part));
        let clause = |part: &OutageReason| {
            if let Some(reason) = real_reason(part) {
                return reason;
            }
            let setting = if has_own_setting(part) { None } else { part.setting.as_ref() };
            let setting = setting.map(|setting| format!(" ({setting})")).unwrap_or_default();
            self.clause(part, case) + &setting
        };
        // The length of what does not end is that of the run.
        let is_endless = |part: &OutageReason| summary.writes == Writes::Stop && !part.is_wait;
        let line = |part: &OutageReason| {
            if is_endless(part) {
                return clause(part);
            }
            format!("{}: {}", seconds(part.length.as_millis()), clause(part))
        };
        let mut told = parts.clone();
        told.retain(|part| is_endless(part) || part.length.as_millis() >= MILLIS_MIN);
        let replacement = told.iter().copied().find_map(real_reason);
        told.retain(|part| real_reason(part).is_none());
        let mut lines: Vec<String> = told.iter().copied().map(line).collect();
        let longest = parts.iter().copied().max_by_key(|part| {
            (is_stopped && part.is_blocked, is_stopped && !part.is_wait, part.length)
        });
        let mut main = longest.map(clause);
        if is_stopped {
            main = obstacles(case, probe, &[]).into_iter().next().or(main);
            lines.extend(obstacles(case, probe, &told));
        }
        let untold = replacement.filter(|reason| !lines.contains(reason));
        lines.extend(untold);
        let Effect { outages, without_writes, .. } = study.typical.effects[probe];
        if outages > 1 && summary.writes == Writes::Resume {
            lines.push(format!(
                "{outages} outages last {} in all",
                seconds(without_writes.as_millis())
            ));
        }
        if summary.seeds < study.seeds {
            let verb = if summary.writes == Writes::Stop { "stop" } else { "fail" };
            lines.push(format!("writes {verb} in {} of {} seeds", summary.seeds, study.seeds));
        }
        let loss = of_loss(case, study, probe);
        lines.extend(loss.clone());
        Why { main: if summary.writes == Writes::Stop { main } else { loss.or(main) }, lines }
    }

    /// Writes a recorded reason with the addresses and slots of this case.
    fn clause(&self, part: &OutageReason, case: &Case<'_>) -> String {
        // Its own clause lists the nodes on both sides, and the simulated clients among them.
        if matches!(part.fault, Some(FaultView::Partition { .. })) {
            return case.failure.to_string();
        }
        let mut own = part.clone();
        for (name, detail) in own.caption.iter_mut().flat_map(|(_, caption)| &mut caption.values) {
            if *name == "slot"
                && let Detail::Number(slot) = detail
                && let Some(master) = self.masters.get(&*slot)
            {
                *slot = u64::from(*case.nodes[*master].process.slots()[0].start());
            }
        }
        own.clause_for(&addresses(case))
    }
}

/// The nodes of a run, as the reader knows them.
fn addresses(case: &Case<'_>) -> NodeList<()> {
    let spec = |name: String, is_client: bool| NodeSpec {
        name,
        kind: String::new(),
        role: (),
        place: None,
        is_client,
    };
    let servers = case.nodes.iter().map(|node| spec(node.process.address.to_string(), false));
    let clients = scenario::writers(case).into_iter().enumerate().map(|(position, writer)| {
        let is_probe = position < case.probes.len();
        spec(if is_probe { "the client".to_owned() } else { writer.name }, true)
    });
    NodeList::new(servers.chain(clients).collect())
}

fn is_pause(part: &OutageReason) -> bool {
    matches!(part.fault, Some(FaultView::Node { part: NodePart::Pause, .. }))
}

fn has_own_setting(part: &OutageReason) -> bool {
    part.option.as_ref().is_some_and(|option| option.starts_with(OWN_SETTINGS))
}

fn is_left(node: &Node<'_>) -> bool {
    !node.process.is_down && !node.fails.first
}

/// Whether a reason can come from the settings with which the model imitates a [`WriteBlocker`].
fn is_stand_in(part: &OutageReason) -> bool {
    // Only a Sentinel that finds no replica to promote lists them.
    let mut values = part.caption.iter().flat_map(|(_, caption)| &caption.values);
    values.any(|(name, detail)| *name == "replicas" && matches!(detail, Detail::Nodes(_)))
        || matches!(part.option.as_deref(), Some("replica-priority" | WriteBlocker::CLUSTER_OPTION))
}

/// Names a replica with a [`WriteBlocker`] that can replace a failing master.
fn unfit_replica(case: &Case<'_>) -> Option<String> {
    let loses_master =
        |node: &&Node<'_>| node.master.is_some_and(|master| case.nodes[master].fails.ever());
    let replica = case.nodes.iter().filter(loses_master).find_map(|node| node.barred_by)?;
    let address = &replica.address;
    let keyword = replica.write_blocker?.keyword();
    Some(format!("a failover can choose {address}, which would take no writes ({keyword})"))
}

/// Whether Sentinels lack voters, or votes: the only rule of theirs that no option decides.
fn lacks_majority(part: &OutageReason) -> bool {
    match &part.caption {
        Some((_, caption)) => caption.values.iter().any(|(name, _)| *name == "voters"),
        None => part.is_blocked && part.option.is_none(),
    }
}

/// Whether two reasons differ at most in their nodes.
fn are_alike(one: &OutageReason, other: &OutageReason) -> bool {
    let (Some((_, first)), Some((_, second))) = (&one.caption, &other.caption) else {
        return one.clause == other.clause;
    };
    let are_same = |detail: &Detail, counterpart: &Detail| {
        matches!(detail, Detail::Node(_) | Detail::Nodes(_)) || detail == counterpart
    };
    let mut pairs = first.values.iter().zip(&second.values);
    first.template == second.template
        && pairs.all(|((_, detail), (_, counterpart))| are_same(detail, counterpart))
}

/// Joins what several nodes lack, and leaves out what nodes lack that the client cannot reach.
fn with_distinct_lacks(parts: Vec<OutageReason>, case: &Case<'_>) -> Vec<OutageReason> {
    let mut kept: Vec<OutageReason> = Vec::new();
    for part in parts {
        let subject = part.subject.and_then(|subject| case.nodes.get(subject.index()));
        let is_cut_off =
            case.failure.fault == Fault::Cut && subject.is_some_and(|subject| subject.fails.first);
        if part.is_blocked && is_cut_off {
            continue;
        }
        let same = kept
            .iter()
            .position(|earlier| earlier.is_blocked && part.is_blocked && are_alike(earlier, &part));
        match same {
            Some(index) => kept[index].length = kept[index].length + part.length,
            None => kept.push(part),
        }
    }
    kept
}

/// What the processes that are left cannot do, unless the `told` reasons say so.
fn obstacles(case: &Case<'_>, probe: usize, told: &[&OutageReason]) -> Vec<String> {
    let is_told = |option: &str| told.iter().any(|part| part.option.as_deref() == Some(option));
    let mut lines = Vec::new();
    // In a sequence, the master at the last fault depends on the run.
    let is_sequence = case.failure.order().is_some_and(|order| order != Order::Together);
    if is_sequence || case.failure.fault == Fault::Restart {
        return lines;
    }
    let leader = case.probes[probe].leader;
    let master = &case.nodes[leader];
    let survivors = || case.nodes.iter().filter(|node| is_left(node));
    let replicas: Vec<_> = survivors().filter(|node| node.master == Some(leader)).collect();
    if is_left(master) {
        let needed = master.process.number("min-replicas-to-write").unwrap_or(0);
        let is_short = usize::try_from(needed).is_ok_and(|needed| replicas.len() < needed);
        if is_short && !is_told("min-replicas-to-write") {
            let address = &master.process.address;
            lines.push(format!(
                "{address} has too few replicas to take writes (min-replicas-to-write {needed})"
            ));
        }
    } else if case.system.kind == Kind::Sentinel {
        let sentinels = case.nodes.iter().filter(|node| node.process.role == Role::Sentinel);
        let all = sentinels.clone().count();
        let left = sentinels.filter(|node| is_left(node)).count();
        let majority = all / 2 + 1;
        let quorums = survivors().filter_map(|node| node.process.number("quorum"));
        let quorum = quorums.min().unwrap_or(0);
        if usize::try_from(quorum).is_ok_and(|quorum| left < quorum) {
            let subject = if left == 1 { "Sentinel is" } else { "Sentinels are" };
            lines.push(format!("{left} {subject} left, and the quorum is {quorum}"));
        }
        if left < majority && !told.iter().copied().any(lacks_majority) {
            lines.push(format!(
                "a failover needs a majority of all Sentinels ({majority} of {all}), and has {left}"
            ));
        }
        let is_barred = replicas.iter().all(|node| {
            node.barred_by.is_some() || node.process.number("replica-priority") == Some(0)
        });
        if is_barred && !replicas.is_empty() && !is_told("replica-priority") {
            let has_renamed = replicas.iter().any(|node| node.process.rejects_promotion);
            let setting = if has_renamed { "rename-command" } else { "replica-priority 0" };
            let names: Vec<_> =
                replicas.iter().map(|node| node.process.address.to_string()).collect();
            let barred = format!("{} cannot be promoted ({setting})", some_of(&names, 3));
            lines.push(unfit_replica(case).unwrap_or(barred));
        }
    }
    lines
}

/// The longest parts, in their order.
fn main_parts(mut parts: Vec<OutageReason>) -> Vec<OutageReason> {
    let mut lengths: Vec<u64> = parts.iter().map(|part| part.length.as_millis()).collect();
    lengths.sort_unstable_by(|one, other| other.cmp(one));
    let least = lengths.get(PARTS_MAX - 1).copied().unwrap_or(0);
    parts.retain(|part| {
        part.is_blocked || part.length.as_millis() >= least.max(lengths[0] / RATIO_MAX)
    });
    parts
}

fn of_loss(case: &Case<'_>, study: &Study, probe: usize) -> Option<String> {
    let master = &case.nodes[case.probes[probe].leader];
    let address = &master.process.address;
    let setting = |option: &str| match master.process.settings.get(option) {
        Some(value) if !value.is_empty() => format!("{option} {value}"),
        _ => format!("{option} \"\""),
    };
    let summary = study.summaries[probe];
    let lasts = if master.fails.first { study.typical.schedule.lasts } else { None };
    let (fault, lasts) = match (summary.loss, case.failure.fault, lasts) {
        (Loss::None, _, _) => return None,
        (Loss::AllUnsaved, _, _) => {
            return Some(format!(
                "{address} returns as master with only what it has saved ({}, {})",
                setting("appendonly"),
                setting("save")
            ));
        }
        (Loss::Of(_), Fault::Cut, Some(lasts)) => ("in a cut", lasts),
        (Loss::Of(_), Fault::Pause, Some(lasts)) => ("after a pause", lasts),
        _ => return Some("a master acknowledges writes before its successor has them".to_owned()),
    };
    let when = format!("{fault} of {}", seconds(lasts.as_millis()));
    let limit = setting("min-replicas-to-write");
    Some(if summary.is_loss_of_waiting_client() {
        format!(
            "{when}, {WAITING_CLIENT} loses {} of writes to the old master ({limit})",
            words::loss(summary.loss)
        )
    } else {
        format!("{when}, {address} acknowledges writes that its successor lacks ({limit})")
    })
}
