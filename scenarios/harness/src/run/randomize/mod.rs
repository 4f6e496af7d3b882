//! Random settings: each seed draws a variant, the configuration, the number of nodes, delays, the
//! workload, the kinds of faults and the commands of administrators.
//!
//! The JSON of the scenario is changed from the tables of its protocol (`SETTINGS`, `COMMANDS`,
//! `SURVIVES`), and drawn again until it is valid. Each seed has only some of the features, so that
//! these occur often and do not mask each other (swarm testing, Groce et al. 2012).
//!
//! `recovery.rs` sets the recovery, and turns delays that allow no progress into a fault that ends
//! before it. `Protocol::exemptions` declares what settings give up; `Violation::exempt_if` marks a
//! single violation whose cause is a known limit of the real system. `strict.rs` has the seeds
//! in which neither applies. `search.rs` draws less, and `limits.rs` has what a seed must keep.

mod extras;
mod faults;
mod incidents;
mod late;
mod limits;
mod reactions;
mod recovery;
mod search;
mod steps;
mod strict;
mod variant;
mod workload;

use serde_json::{Value, json};
use sim_engine::{Exemption, Rng, RngPurpose, Strict};

use super::judge::expectation;
use super::prepared::{Prepared, prepare};
use super::protocol::Entry;
use crate::check::Scenario;
use crate::document::Problem;
use crate::file::{ChaosFile, ChaosTimes, Search};
pub(super) use search::SearchStart;

/// The number of attempts to draw valid settings. Some exclude each other.
const ATTEMPTS: u32 = 1_000;
/// The same for a strict seed, which otherwise becomes an ordinary one.
const STRICT_ATTEMPTS: u32 = 100;

/// Message delays: from a fast network to delays beyond common timeouts.
const DELAYS: &[(&str, &str)] =
    &[("200us", "1ms"), ("5ms", "45ms"), ("1ms", "90ms"), ("20ms", "400ms")];
/// Durations of disk syncs.
const SYNCS: &[(&str, &str)] = &[("0s", "0s"), ("1ms", "30ms"), ("50ms", "400ms")];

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
    let mut drawn = randomized_without_variants(scenario, system, mutant, seed)?;
    drawn.scenario.restore_variants(scenario);
    Ok(drawn)
}

/// The same for a caller that only runs the seed.
pub(crate) fn randomized_without_variants(
    scenario: &Scenario,
    system: &str,
    mutant: Option<&str>,
    seed: u64,
) -> Result<Randomized, Problem> {
    scenario.check_random_faults("--randomize")?;
    let own = prepare(scenario, system, mutant)?;
    let Some(entry) = scenario.registry.find(own.protocol) else { unreachable!("it was prepared") };
    let request = Request { scenario, own: &own, entry, mutant, seed, scope: Scope::Settings };
    // The file can exclude the strict conditions, for example by a setting that is not drawn.
    let mut conditions = strict::of_seed(scenario, entry, seed).into_iter();
    let strictly = conditions.find_map(|strict| draw(request, Some(strict)).ok());
    strictly.map_or_else(|| draw(request, None), Ok)
}

/// What is to be drawn.
#[derive(Clone, Copy)]
struct Request<'s> {
    scenario: &'s Scenario,
    /// The system with the settings of the file.
    own: &'s Prepared,
    entry: &'s Entry,
    mutant: Option<&'s str>,
    seed: u64,
    scope: Scope,
}

/// How much a seed draws. Each includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Aimed,
    Wide,
    /// `--randomize`.
    Settings,
}

fn draw(request: Request<'_>, strict: Option<&'static Strict>) -> Result<Randomized, Problem> {
    let Request { scenario, own, entry, seed, scope, .. } = request;
    let mut rng = Rng::new(seed, RngPurpose::Settings, 0);
    let is_restricted = strict.is_some_and(|strict| strict.faults.is_some());
    let has_variants = scope == Scope::Settings && !is_restricted;
    let varied = if has_variants { variant::draw(scenario, own, &mut rng) } else { None };
    let varied = varied.unwrap_or_else(|| variant::Varied {
        scenario: scenario.clone().without_unused_variants(None),
        times: own.chaos_times.expect("the scenario has random faults"),
        changes: Vec::new(),
    });
    let scenario = &varied.scenario;
    let chaos = scenario.file.chaos.as_ref().expect("only variants with random faults are drawn");
    let keeps_workload = scope == Scope::Aimed || own.expectation.describes_workload();
    let mut commands = strict.and_then(|strict| strict.commands).unwrap_or(entry.commands).to_vec();
    commands.retain(|it| {
        !keeps_workload && (scope == Scope::Settings || !entry.beyond_assumptions.contains(it))
    });
    let mut draw = Draw {
        scenario,
        chaos,
        times: varied.times,
        system: scenario.system(&own.system)?,
        entry,
        scope,
        strict,
        overridden: limits::overridden(scenario, entry),
        survives: Vec::new(),
        commands,
        keeps_workload,
        rng,
        changes: Vec::new(),
        clients: Vec::new(),
        steps: Vec::new(),
        kinds: Vec::new(),
        has_reserved_crashes: false,
    };
    draw.survives = draw.allowed_kinds();
    draw.check_overrides()?;
    let mut attempt = || draw.attempt(request);
    let attempts = if strict.is_some() { STRICT_ATTEMPTS } else { ATTEMPTS };
    let mut drawn = (1..attempts).find_map(|_| attempt().ok()).map_or_else(attempt, Ok)?;
    drawn.changes.splice(..0, varied.changes);
    Ok(drawn)
}

struct Draw<'s> {
    scenario: &'s Scenario,
    chaos: &'s ChaosFile,
    times: ChaosTimes,
    system: usize,
    entry: &'s Entry,
    scope: Scope,
    strict: Option<&'static Strict>,
    /// The paths that `--set` has changed.
    overridden: Vec<String>,
    /// The kinds of faults and the commands that the seed may draw.
    survives: Vec<&'static str>,
    commands: Vec<&'static str>,
    /// True if the seed has the workload of the file, and adds no commands.
    keeps_workload: bool,
    rng: Rng,
    changes: Vec<(String, Value)>,
    clients: Vec<String>,
    /// The steps that follow those of the file.
    steps: Vec<Value>,
    /// The kinds of faults in these steps. Exemptions depend on them.
    kinds: Vec<&'static str>,
    /// True if these steps use one node of `down_max`.
    has_reserved_crashes: bool,
}

/// What the drawn settings give up. Those that can never work, such as a quorum above the number of
/// voters, must still be safe, but they give up all progress.
fn given_up(drawn: &Prepared, own: &Prepared) -> Vec<Exemption> {
    let mut given_up = drawn.exemptions.clone();
    if own.futile_settings.is_empty() && !drawn.futile_settings.is_empty() {
        let reason = "the drawn settings can never work";
        let liveness = drawn.expectation.liveness.iter();
        given_up.extend(liveness.map(|invariant| Exemption { invariant, reason }));
    }
    given_up
}

impl<'s> Draw<'s> {
    /// Draws a scenario, which may be invalid.
    fn attempt(&mut self, request: Request<'_>) -> Result<Randomized, Problem> {
        let own = request.own;
        self.all();
        let mut scenario = self.scenario.clone().with_values(&self.changes)?;
        let mut prepared = prepare(&scenario, &own.system, request.mutant)?;
        // Fewer servers can leave a command without its node.
        if let Some(warning) = prepared.warnings.get(own.warnings.len()) {
            return Err(warning.clone());
        }
        match self.scope {
            Scope::Aimed => prepared.exemptions.clear(),
            Scope::Wide => {
                // Only the file may give up a guarantee, so such a seed is drawn again.
                let is_own = |name| own.exemptions.iter().any(|it| it.invariant == name);
                if let Some(new) = prepared.exemptions.drain(..).find(|it| !is_own(it.invariant)) {
                    return Err(Problem::new(new.reason));
                }
                prepared.expectation =
                    prepared.expectation.beyond_the_file(expectation::Scope::MoreFaults, &[]);
            }
            Scope::Settings => {
                // The protocol can tell its recovery time only from settings that it has read.
                let no_progress = self.recovery(&scenario, &prepared);
                self.check_slowness()?;
                scenario = self.scenario.clone().with_values(&self.changes)?;
                prepared = prepare(&scenario, &own.system, request.mutant)?;
                prepared.no_progress = no_progress;
                self.apply_strictness(&mut prepared)?;
                let scope =
                    self.strict.map_or(expectation::Scope::Random, expectation::Scope::Strict);
                let given_up = given_up(&prepared, own);
                prepared.expectation = prepared.expectation.beyond_the_file(scope, &given_up);
            }
        }
        // A seed may draw a slow pace for its faults. What counts is the pace of the file.
        prepared.expectation.why_no_faults.clone_from(&own.expectation.why_no_faults);
        if self.scope != Scope::Settings {
            prepared.end_check.clone_from(&own.end_check);
        }
        Ok(Randomized { scenario, prepared, changes: std::mem::take(&mut self.changes) })
    }

    /// Draws everything but the recovery.
    fn all(&mut self) {
        self.changes.clear();
        self.has_reserved_crashes = false;
        if self.chaos.search != Search::Plain {
            self.force("chaos.search", json!(Search::Plain));
        }
        let has_settings = self.scope == Scope::Settings;
        // A longer recovery must not move the faults.
        if has_settings && self.chaos.scales_with_duration() {
            self.force("chaos.from", json!(self.times.from));
            self.force("chaos.until", json!(self.times.until));
        }
        if has_settings {
            self.settings();
        }
        let (servers, clients) = self.nodes();
        self.clients = clients;
        if has_settings {
            self.delay("network.delay", DELAYS);
            self.delay("disk.sync", SYNCS);
        }
        // The checks of a user's program need each kind of request, and its final ones.
        if !self.keeps_workload && (has_settings || !self.is_of_program()) {
            self.workload();
            self.commands(&servers);
        }
        if !self.is_calm() {
            self.aimed_faults(&servers);
            self.reactions(&servers);
            self.late_messages(&servers);
            self.incident(&servers);
            self.drifting_clocks(&servers);
            self.lasting_failure(&servers);
        }
        let has_extras = self.scope == Scope::Wide && self.chaos.extras != Some(false);
        if has_extras && !self.is_calm() {
            self.torn_batch(&servers);
        }
        self.random_faults();
        if has_extras && !self.keeps_workload {
            self.extras(&servers);
        }
        let drawn = std::mem::take(&mut self.steps);
        if self.is_calm() && self.scenario.value()["chaos"].get("core").is_some() {
            self.change("chaos.core", json!(["all nodes"]));
        }
        if self.is_restricted() {
            self.change("steps", Value::Array(drawn));
        } else if !drawn.is_empty() {
            let own = self.scenario.value()["steps"].as_array().into_iter().flatten().cloned();
            self.force("steps", own.chain(drawn).collect());
        }
        self.fix_fields();
    }

    /// True if the protocol survives these kinds of faults. They then count among those of the run.
    fn may_inject(&mut self, kinds: &[&'static str]) -> bool {
        let survives = kinds.iter().all(|kind| self.survives.contains(kind));
        if survives {
            self.kinds.extend(kinds);
        }
        survives
    }

    fn is(&mut self, percent: u32) -> bool {
        self.rng.chance(percent * 10_000)
    }

    fn pick<'v, T>(&mut self, values: &'v [T]) -> Option<&'v T> {
        let n = u64::try_from(values.len()).ok().filter(|n| *n > 0)?;
        values.get(usize::try_from(self.rng.below(n)).ok()?)
    }

    /// Changes a field, unless `--set` has.
    fn change(&mut self, path: impl Into<String>, value: Value) {
        let path = path.into();
        if !self.is_overridden(&path) {
            self.force(path, value);
        }
    }

    /// Changes a field in a way that keeps what a `--set` of it means.
    fn force(&mut self, path: impl Into<String>, value: Value) {
        let path = path.into();
        self.undo(&path);
        self.changes.push((path, value));
    }

    fn undo(&mut self, path: &str) {
        self.changes.retain(|(changed, _)| changed != path);
    }

    /// Few or many fields of the configuration. Some features need several settings together.
    fn settings(&mut self) {
        let system = self.system;
        let percent = if self.is(50) { 25 } else { 60 };
        for setting in self.entry.settings {
            if self.is(percent)
                && !self.has_varied_member(setting.name)
                && let Some(text) = self.pick(setting.values)
            {
                let value = serde_json::from_str(text);
                let value = value.unwrap_or_else(|_| json!(text));
                self.change(format!("systems.{system}.config.{}", setting.name), value);
            }
        }
    }

    /// True if the variant sets a member of this setting. A drawn object would drop that member.
    fn has_varied_member(&self, setting: &str) -> bool {
        let of_named = self.scenario.variant.iter().flat_map(|variant| variant.set.keys());
        let members = format!("config.{setting}.");
        of_named.chain(&self.scenario.drawn).any(|path| path.contains(&members))
    }

    /// The groups of nodes of the system, with the path of their list.
    fn groups(&self) -> (String, &'s [Value]) {
        let file = self.scenario.value();
        if let Some(own) = file["systems"][self.system]["nodes"].as_array() {
            return (format!("systems.{}.nodes", self.system), own);
        }
        ("nodes".to_owned(), file["nodes"].as_array().map_or(&[], Vec::as_slice))
    }

    /// The size of each group of nodes without names. Returns the names of servers and clients.
    fn nodes(&mut self) -> (Vec<String>, Vec<String>) {
        let mut servers = Vec::new();
        let mut clients = Vec::new();
        let (path, groups) = self.groups();
        for (index, group) in groups.iter().enumerate() {
            let is_server = group["role"]["client"].is_null();
            let mut count = group["count"].as_u64().unwrap_or(0);
            let of_count = format!("{path}.{index}.count");
            let has_settings = self.scope == Scope::Settings;
            if has_settings && count > 0 && !self.is_overridden(&of_count) && self.is(50) {
                count = self.rng.between(1, if is_server { 7 } else { 4 });
                self.change(of_count, json!(count));
            }
            if has_settings && is_server {
                self.own_setting(group, &format!("{path}.{index}"));
            }
            let names = if is_server { &mut servers } else { &mut clients };
            let prefix = group["prefix"].as_str().unwrap_or("n");
            names.extend((1..=count).map(|n| format!("{prefix}{n}")));
            let listed = group["names"].as_array().into_iter().flatten().chain([&group["name"]]);
            names.extend(listed.filter_map(Value::as_str).map(str::to_owned));
        }
        (servers, clients)
    }

    /// In half of the seeds, one of these ranges as a uniform distribution.
    fn delay(&mut self, path: &str, ranges: &[(&str, &str)]) {
        if self.is(50)
            && let Some((min, max)) = self.pick(ranges)
        {
            self.change(path, json!({ "uniform": { "min": min, "max": max } }));
        }
    }
}
