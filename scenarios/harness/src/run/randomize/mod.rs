//! Random settings: each seed draws the configuration, the number of nodes, delays, the workload,
//! the kinds of faults and the commands of administrators.
//!
//! The JSON of the scenario is changed from the tables of its protocol (`SETTINGS`, `COMMANDS`,
//! `SURVIVES`), and drawn again until it is valid. `recovery.rs` sets the recovery, and turns
//! delays that allow no progress into a fault that ends before it. `Protocol::exemptions` declares
//! what settings give up; `Violation::exempt_if` marks a single violation whose cause is a known
//! limit of the real system.

mod incidents;
mod recovery;
mod steps;

use serde_json::{Value, json};
use sim_engine::{Rng, RngPurpose};

use super::incident::Incident;
use super::prepared::{Prepared, prepare};
use super::protocol::Entry;
use crate::check::Scenario;
use crate::document::Problem;
use crate::file::{ChaosFile, ChaosTimes};

/// The number of attempts to draw valid settings. Some exclude each other.
const ATTEMPTS: u32 = 1_000;

/// Message delays: from a fast network to delays beyond common timeouts.
const DELAYS: &[(&str, &str)] =
    &[("200us", "1ms"), ("5ms", "45ms"), ("1ms", "90ms"), ("20ms", "400ms")];
/// Durations of disk syncs.
const SYNCS: &[(&str, &str)] = &[("0s", "0s"), ("1ms", "30ms"), ("50ms", "400ms")];
/// The intervals between faults.
const EVERY: &[(&str, &str)] = &[("30ms", "150ms"), ("50ms", "900ms"), ("500ms", "2s")];
/// The durations of faults.
const LASTS: &[(&str, &str)] = &[("20ms", "2500ms"), ("50ms", "300ms"), ("500ms", "1500ms")];

/// A scenario with the settings of one seed.
#[derive(Debug)]
pub struct Randomized {
    /// The changed scenario.
    pub scenario: Scenario,
    /// Its system, which may violate what the settings exempt.
    pub prepared: Prepared,
    /// The changed fields with their values.
    pub changes: Vec<(String, Value)>,
}

/// Draws the settings of a seed for one system of a scenario with random faults.
pub fn randomized(
    scenario: &Scenario,
    system: &str,
    mutant: Option<&str>,
    seed: u64,
) -> Result<Randomized, Problem> {
    let Some(chaos) = &scenario.file.chaos else {
        let what = format!("`{}` has no random faults", scenario.name());
        let hint = "`--randomize` requires a scenario with `chaos`, such as `raft-chaos`";
        return Err(Problem::new(what).hint(hint.to_owned()));
    };
    let protocol = prepare(scenario, system, mutant)?.protocol;
    let Some(entry) = scenario.registry.find(protocol) else { unreachable!("it was prepared") };
    let rng = Rng::new(seed, RngPurpose::Settings, 0);
    let index = scenario.system(system)?;
    let times = chaos.times(scenario.file.duration);
    let mut draw = Draw { scenario, chaos, times, system: index, entry, rng, changes: Vec::new() };
    let mut attempt = || {
        draw.all();
        // The protocol can tell its recovery time only from settings that it has read.
        let drawn = scenario.clone().with_values(&draw.changes)?;
        let no_progress = draw.recovery(&drawn, &prepare(&drawn, system, mutant)?);
        let changes = std::mem::take(&mut draw.changes);
        let scenario = scenario.clone().with_values(&changes)?;
        let mut prepared = prepare(&scenario, system, mutant)?;
        prepared.no_progress = no_progress;
        // They describe the settings of the file.
        prepared.incident = Incident::default();
        prepared.expectation = prepared.expectation.with_random_settings(&prepared.exemptions);
        Ok(Randomized { scenario, prepared, changes })
    };
    (1..ATTEMPTS).find_map(|_| attempt().ok()).map_or_else(attempt, Ok)
}

struct Draw<'s> {
    scenario: &'s Scenario,
    chaos: &'s ChaosFile,
    times: ChaosTimes,
    system: usize,
    entry: &'s Entry,
    rng: Rng,
    changes: Vec<(String, Value)>,
}

impl Draw<'_> {
    /// Draws everything but the recovery.
    fn all(&mut self) {
        self.changes.clear();
        // A longer recovery must not move the faults.
        if self.chaos.scales_with_duration() {
            self.change("chaos.from", json!(self.times.from));
            self.change("chaos.until", json!(self.times.until));
        }
        self.settings();
        let servers = self.nodes();
        self.span("network.delay", DELAYS, true);
        self.span("disk.sync", SYNCS, true);
        self.workload();
        let survives = |kind| self.entry.survives.contains(kind);
        let aims = steps::AIMED.iter().all(survives) && self.is(50);
        self.faults(aims);
        self.steps(&servers, aims);
    }

    fn is(&mut self, percent: u32) -> bool {
        self.rng.chance(percent * 10_000)
    }

    fn pick<'v, T>(&mut self, values: &'v [T]) -> Option<&'v T> {
        let n = u64::try_from(values.len()).ok().filter(|n| *n > 0)?;
        values.get(usize::try_from(self.rng.below(n)).ok()?)
    }

    fn change(&mut self, path: impl Into<String>, value: Value) {
        let path = path.into();
        self.undo(&path);
        self.changes.push((path, value));
    }

    fn undo(&mut self, path: &str) {
        self.changes.retain(|(changed, _)| changed != path);
    }

    /// A third of the fields of the configuration.
    fn settings(&mut self) {
        let system = self.system;
        for setting in self.entry.settings {
            if self.is(33)
                && let Some(text) = self.pick(setting.values)
            {
                let value = serde_json::from_str(text);
                let value = value.unwrap_or_else(|_| json!(text));
                self.change(format!("systems.{system}.config.{}", setting.name), value);
            }
        }
    }

    /// The size of each group of nodes without names. Returns the names of all but the clients.
    fn nodes(&mut self) -> Vec<String> {
        let file = self.scenario.value();
        let system = self.system;
        let mut servers = Vec::new();
        let own = &file["systems"][system]["nodes"];
        let (path, groups) = if own.is_array() {
            (format!("systems.{system}.nodes"), own)
        } else {
            ("nodes".to_owned(), &file["nodes"])
        };
        for (index, group) in groups.as_array().into_iter().flatten().enumerate() {
            let is_server = group["role"]["client"].is_null();
            let mut count = group["count"].as_u64().unwrap_or(0);
            if count > 0 && self.is(50) {
                count = self.rng.between(1, if is_server { 7 } else { 4 });
                self.change(format!("{path}.{index}.count"), json!(count));
            }
            if is_server {
                self.own_setting(group, &format!("{path}.{index}"));
                let prefix = group["prefix"].as_str().unwrap_or("n");
                servers.extend((1..=count).map(|n| format!("{prefix}{n}")));
                let named = group["names"].as_array().into_iter().flatten().chain([&group["name"]]);
                servers.extend(named.filter_map(Value::as_str).map(str::to_owned));
            }
        }
        servers
    }

    /// A range of durations, as a distribution or as its limits.
    fn span(&mut self, path: &str, spans: &[(&str, &str)], is_distribution: bool) {
        if self.is(50)
            && let Some((min, max)) = self.pick(spans)
        {
            let span = json!({ "min": min, "max": max });
            self.change(path, if is_distribution { json!({ "uniform": span }) } else { span });
        }
    }

    /// The weights of the operations. Sometimes one kind dominates.
    fn workload(&mut self) {
        let workloads = self.scenario.value()["workload"].as_array().into_iter().flatten();
        for (index, workload) in workloads.enumerate().filter(|(_, one)| one["mix"].is_object()) {
            let kinds = workload["mix"].as_object().into_iter().flat_map(|mix| mix.keys());
            for kind in kinds {
                if self.is(33) {
                    let weight = if self.is(25) { 30 } else { self.rng.between(0, 5) };
                    self.change(format!("workload.{index}.mix.{kind}"), json!(weight));
                }
            }
        }
    }

    /// Exemptions depend on the kinds of faults, so those of aimed faults are among them.
    fn faults(&mut self, aims: bool) {
        let mut kinds: Vec<&str> = self.entry.survives.to_vec();
        kinds.retain(|kind| self.is(25) || aims && steps::AIMED.contains(kind));
        if !kinds.is_empty() {
            self.change("chaos.kinds", json!(kinds));
        }
        self.span("chaos.every", EVERY, false);
        self.span("chaos.lasts", LASTS, false);
        if self.is(50) {
            let most = self.rng.between(1, 3);
            self.change("chaos.down_max", json!(most));
        }
    }

    /// Up to four commands, and aimed faults, after the steps of the file.
    fn steps(&mut self, servers: &[String], aims: bool) {
        let count = if self.is(50) { self.rng.between(1, 4) } else { 0 };
        let mut drawn: Vec<Value> =
            (0..count).filter_map(|_| self.repeated_command(servers)).collect();
        if aims {
            drawn.extend(self.aimed_faults(servers));
        }
        drawn.extend(self.incident(servers).unwrap_or_default());
        if !drawn.is_empty() {
            let own = self.scenario.value()["steps"].as_array().into_iter().flatten().cloned();
            self.change("steps", own.chain(drawn).collect());
        }
    }
}
