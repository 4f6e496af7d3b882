//! Plays recordings of keepalived.
//!
//! Real adverts drift by some milliseconds each, so times since a fault say little. Each timer is
//! compared from the event that has started it, and the phases of faults are drawn.

mod measures;
mod plan;

use std::ops::Range;

use partitura::internal::document::Problem;
use partitura::internal::run::Prepared;
use partitura::internal::sweep::Workers;
use protocols::vrrp::Vrrp;
use sim_engine::{Protocol, Rng, RngPurpose};

use super::observed::{Observed, recorded_events, simulated_events};
use super::recording::Recording;
use super::verdict::{Conformity, Subject, judge};
use super::violations;
use super::windows::Lateness;
use measures::Course;
use plan::Plan;

/// The lines of keepalived's log. Packets have no order among them.
const ORDERED: &[&str] = &[
    "master-down",
    "became-master",
    "became-backup",
    "became-fault",
    "advert-discarded",
    "lower-advert-received",
    "higher-advert-received",
    "priority-zero-received",
    "preempt-delay-started",
    "stopping",
    "resigned",
    "script-status",
    "script-failed",
    "script-succeeded",
    "priority-changed",
];

/// How often the phases of a run are drawn until the right router advertises first after a heal.
const ATTEMPTS: usize = 12;

/// True for a recording of keepalived.
pub(super) fn has_made(recording: &Recording) -> bool {
    recording.protocol == Vrrp::NAME
}

pub(super) fn conform(
    recording: &Recording,
    seeds: Range<u64>,
    mutant: Option<&str>,
    workers: &Workers,
) -> Result<Conformity, Problem> {
    let plan = Plan::of(recording).map_err(|complaint| recording.document.problem(complaint))?;
    let recorded = Course::recorded(&plan, recorded_events(recording));
    let first_advertisers = recorded.first_advertisers();
    let work = |prepared: &Prepared, seed| (run(&plan, prepared, seed, &first_advertisers), false);
    let runs = workers.each(seeds.clone(), None, &|| plan.prepared(mutant), &work)?.results;
    let subject = Subject {
        recording,
        members: plan.routers.iter().map(|name| (*name, (*name).to_owned())).collect(),
        actions: Vec::new(),
        ordered: ORDERED,
        not_played: plan.not_played.clone(),
        lateness: Lateness::default(),
    };
    let mut one = judge(&subject, &recorded.observed(), &runs, &seeds);
    one.ignored_options.retain(|name| !plan.reads_option(name));
    Ok(one)
}

/// One run. The driver has timed each heal so that a certain router advertises first.
fn run(plan: &Plan<'_>, prepared: &Prepared, seed: u64, first_advertisers: &[String]) -> Observed {
    let table = plan.recording.table;
    let mut rng = Rng::new(seed, RngPurpose::Workload, u16::MAX);
    let mut attempts = 0;
    loop {
        let times = plan.play(&mut rng);
        let (outcome, trace) = prepared.emitted(seed, table.kinds, &times.timetable);
        let course = Course::simulated(plan, &times, simulated_events(&trace, table, times.zero));
        attempts += 1;
        if attempts == ATTEMPTS || course.first_advertisers() == first_advertisers {
            let violations = violations::of_run(prepared, &outcome);
            return Observed { violations, ..course.observed() };
        }
    }
}
