//! Plays recordings of ZooKeeper, whose clients are nodes with sessions, calls and watches.

mod actions;
mod calls;
mod clients;
mod decisions;
mod observations;
mod plan;
mod servers;
mod starts;
mod znodes;

use std::ops::Range;

use partitura::internal::document::Problem;
use partitura::internal::run::Prepared;
use partitura::internal::sweep::Workers;
use protocols::zab::Zab;
use sim_engine::Protocol;

use super::micros::Micros;
use super::observed::{Observed, simulated_events};
use super::recording::Recording;
use super::verdict::{Conformity, Subject, judge};
use super::violations;
use super::windows::Lateness;
use plan::Plan;

/// The events of the main thread of a server. The others have no order among them.
const ORDERED: &[&str] = &[
    "vote-changed",
    "looking",
    "following",
    "leading",
    "new-epoch",
    "serving",
    "leader-lost",
    "leader-shutdown",
];

/// Linux probes once before it begins to retransmit (RFC 8985), so each retransmission is later
/// than that of a simulated kernel by the shortest retransmission timeout.
const TAIL_LOSS_PROBE: Micros = Micros::millis(200);

/// Why the epochs on a disk can go back.
const WIPED: &str = "the driver has deleted a data directory";

/// The options that the plan reads itself, or that repeat the list of nodes.
const OPTIONS: &[&str] =
    &["servers", "client", "session_timeout", "reconfigEnabled", "initialZxid"];

/// True for a recording of ZooKeeper.
pub(super) fn has_made(recording: &Recording) -> bool {
    recording.protocol == Zab::NAME
}

pub(super) fn conform(
    recording: &Recording,
    seeds: Range<u64>,
    mutant: Option<&str>,
    workers: &Workers,
) -> Result<Conformity, Problem> {
    if recording.file.nodes.is_empty() {
        return decisions::compare(recording);
    }
    let plan = Plan::of(recording).map_err(|complaint| recording.document.problem(complaint))?;
    let work = |placements: &Vec<Prepared>, seed| {
        let prepared = &placements[usize::try_from(seed).unwrap_or(0) % placements.len()];
        let (timetable, zero) = plan.timetable(seed);
        let (outcome, trace) = prepared.emitted(seed, recording.table.kinds, &timetable);
        let observed = plan.simulated(&simulated_events(&trace, recording.table, zero));
        let mut violations = violations::of_run(prepared, &outcome);
        for line in &mut violations {
            if plan.has_wipe && line.invariant == "epoch-order" {
                line.exemption.get_or_insert(WIPED);
            }
        }
        (Observed { violations, ..observed }, false)
    };
    let runs = workers.each(seeds.clone(), None, &|| plan.prepared(mutant), &work)?.results;
    // Votes are logged at a level that not all recordings have.
    let has_votes = recording.file.events.iter().any(|event| event.event == ORDERED[0]);
    let subject = Subject {
        recording,
        // The server id decides elections, so no two servers are interchangeable.
        members: plan.servers.iter().map(|name| (*name, (*name).to_owned())).collect(),
        actions: plan.actions.clone(),
        ordered: &ORDERED[usize::from(!has_votes)..],
        not_played: plan.not_played.clone(),
        lateness: Lateness { start_up: plan.start_up, retransmission: TAIL_LOSS_PROBE },
    };
    let mut one = judge(&subject, &plan.recorded(), &runs, &seeds);
    one.ignored_options.retain(|name| !OPTIONS.iter().any(|known| name.ends_with(known)));
    Ok(one)
}
