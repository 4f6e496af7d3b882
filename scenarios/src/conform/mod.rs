//! Compares simulated runs with recordings of real systems.
//!
//! ```text
//! Recording ──> Stage ──> one scenario, times for each seed ──> runs ──┐
//!     │                                                                ├──> Conformity
//!     └────────────────────> what was recorded ────────────────────────┘
//! ```
//!
//! The comparison is independent of protocols: the table [`sim_engine::Recorded`] of a protocol
//! names the real system and maps its events and options. `zookeeper` has a stage of its own,
//! because its recordings contain clients with sessions, `keepalived`, because its times count
//! from adverts, and `consul`, because its nodes have several roles.

mod answers;
mod cases;
mod clients;
mod consul;
mod driver;
mod edges;
mod keepalived;
mod limits;
mod losses;
mod micros;
mod observed;
mod order;
#[cfg(test)]
mod own_tests;
mod recording;
mod replayed;
mod results;
mod scene;
mod set_up;
mod settings;
mod stage;
#[cfg(test)]
mod tests;
mod verdict;
mod violations;
mod windows;
mod words;
mod zookeeper;

pub(crate) use cases::judge_together;
pub(crate) use recording::Recording;
pub(crate) use verdict::{Conformance, Conformity};

use std::ops::Range;

use partitura::internal::document::Problem;
use partitura::internal::run::{Prepared, Timetable};
use partitura::internal::sweep::Workers;

use observed::{Observed, first_write};
use stage::{Stage, Written};
use violations::{ABOUT_KEYS, EARLY_COMMAND};

/// Simulates a recording with many seeds and compares the runs with it.
pub(crate) fn conform(
    recording: &Recording,
    seeds: Range<u64>,
    mutant: Option<&str>,
    workers: &Workers,
) -> Result<Conformity, Problem> {
    if zookeeper::has_made(recording) {
        return zookeeper::conform(recording, seeds, mutant, workers);
    }
    if keepalived::has_made(recording) {
        return keepalived::conform(recording, seeds, mutant, workers);
    }
    if consul::has_made(recording) {
        return consul::conform(recording, seeds, mutant, workers);
    }
    let stage = Stage::of(recording)?;
    let recorded = Observed::recorded(recording, &stage);
    let prepare = || stage.prepared(mutant);
    let work = |prepared: &Prepared, seed| (perform(&stage, &recorded, prepared, seed), false);
    let runs = workers.each(seeds.clone(), None, &prepare, &work)?.results;
    Ok(verdict::judge(&stage.subject(), &recorded, &runs, &seeds))
}

/// One run. Some driver actions wait for the first successful write: a shorter run determines its
/// time first. Both runs are equal up to that time.
fn perform(stage: &Stage<'_>, recorded: &Observed, prepared: &Prepared, seed: u64) -> Observed {
    let kinds = stage.recording.table.kinds;
    let written = stage.driver.probe.as_ref().map_or(Written::Never, |_| {
        let try_until = |until| {
            let play = stage.play(seed, Written::Unknown(until));
            let unchecked = Timetable { is_checked: false, ..play.timetable.clone() };
            let (outcome, _) = prepared.emitted(seed, &[], &unchecked);
            first_write(stage, &play, &outcome)
        };
        let written = try_until(stage.soon()).or_else(|| try_until(micros::Micros::MAX));
        written.map_or(Written::Never, Written::At)
    });
    let play = stage.play(seed, written);
    let (outcome, trace) = prepared.emitted(seed, kinds, &play.timetable);
    let observed = Observed::simulated(stage, &play, written.time(), (&outcome, &trace));
    let mut violations = violations::of_play(stage, prepared, &play, &outcome);
    if let Some(since) = stage.unconfirmed_migration(recorded, &observed) {
        let is_later = |at| micros::Micros::of(at) - play.zero >= since;
        let about_keys = violations.iter_mut().filter(|line| ABOUT_KEYS.contains(&line.invariant));
        for line in about_keys.filter(|line| is_later(line.at)) {
            line.exemption.get_or_insert(EARLY_COMMAND);
        }
    }
    Observed { violations, ..observed }
}
