//! Prepares a system of a scenario: types and checks it once, for any number of runs.
//!
//! # Terms
//!
//! - An **entry** is a protocol in the registry. It builds a **runner**, which hides the types of
//!   the protocol, so that the code here is compiled only once.
//! - The **expectation** is the checked `expect` of the file. The **incident** is its part about
//!   replies, final states and measurements.
//! - A **complaint** is a mistake at a path of the JSON. A **problem** is ready to be printed.
//!
//! # The path of a seed
//!
//! 1. `prepare` chooses the protocol and the mutant, and checks the file against them.
//! 2. `run` gives the seed to the runner, which draws faults and operations, and calls the engine.
//! 3. `judge_run` compares the outcome with the expectation.
//! 4. `narration` marks what captions and figures need.
//!
//! Only `prepare` returns an error. A run that violates an invariant is an ordinary result.

use std::collections::BTreeSet;
use std::sync::Arc;

use reports::figure_options::FigureOptions;
use reports::findings::{self, Finding};
use serde_json::Value;
use sim_engine::{Exemption, InvariantInfo, Mutant, Outcome, Recording, Topology, Trace};

use super::choice::{choose_expectation, choose_mutant, choose_survives, find_protocol};
use super::epilogue::extent_of_failure;
use super::incident::{Incident, Observer};
use super::judge::expectation::Expectation;
use super::judge::judge_run;
use super::loss::{EndCheck, Survival};
use super::narration::Narration;
use super::protocol::{Built, Draft, Entry, Extent, Logs, Runner};
use super::randomize::SearchStart;
use crate::check::{Scenario, nodes_of, topology};
use crate::document::{Complaint, Path, Problem};
use crate::file::ChaosTimes;

/// A system of a scenario that is ready to run.
///
/// Its core is a runner, which simulates a seed, and an expectation, which judges the outcome.
#[derive(Debug)]
pub struct Prepared {
    // What runs.
    /// The scenario's name, with its variant.
    pub scenario: String,
    /// The system's name.
    pub system: String,
    /// The protocol's name.
    pub protocol: &'static str,
    /// The mutant, if there is one.
    pub mutant: Option<Mutant>,
    /// The rooms of the nodes, if there are any.
    pub topology: Option<Topology>,
    /// True if the system has clients.
    pub(crate) has_clients: bool,
    /// The file, with the variant and the changes applied.
    pub(super) value: Value,
    /// Simulates a seed.
    pub(super) runner: Box<dyn Runner>,
    /// What the servers write to stderr, if they are external programs.
    pub(super) logs: Option<Logs>,

    // How a run is judged.
    /// The expected result.
    pub expectation: Expectation,
    /// The expected replies, final states and measurements.
    pub(crate) incident: Incident,
    /// The losses of servers that the system must survive.
    pub(super) survival: Option<Survival>,
    /// The check that clients are served at the end. The seeds of a search share that of their
    /// file. `None` for the servers of a user, whose tests choose their own checks.
    pub(crate) end_check: Option<Arc<EndCheck>>,
    /// The invariants that are checked.
    pub invariants: &'static [InvariantInfo],
    /// The reasons for which the protocol rejects an operation because of its state.
    pub refusals: &'static [&'static str],
    /// The names of the facts of the protocol.
    pub facts: &'static [&'static str],

    // How a run is told.
    /// The title.
    pub title: String,
    /// The lesson.
    pub lesson: String,
    /// The main settings.
    pub subtitle: Vec<String>,
    /// What the file says about captions and the figure.
    pub(super) narration: Narration,
    /// Likely mistakes that do not keep the scenario from running.
    pub warnings: Vec<Problem>,
    /// Valid settings that can never work. Unlike `warnings`, a seed may draw them.
    pub futile_settings: Vec<Problem>,

    // For seeds that draw their own faults or settings.
    /// The times of the random faults, if there are any.
    pub(super) chaos_times: Option<ChaosTimes>,
    /// Present if each seed draws a scenario of its own; see [`Self::searched`].
    pub(super) search: Option<Box<SearchStart>>,
    /// What random settings may violate.
    pub exemptions: Vec<Exemption>,
    /// Why random settings guarantee no progress, if they do not.
    pub(crate) no_progress: Option<&'static str>,
    /// The conditions of a strict seed.
    pub(crate) strict: Option<&'static sim_engine::Strict>,
}

/// The result of a run.
#[derive(Clone, Debug)]
pub struct Run {
    /// Counts, invariants and faults.
    pub outcome: Outcome,
    /// The recorded events.
    pub trace: Trace,
    /// Each way in which the run is not as it should be, including those that the scenario accepts.
    pub findings: Vec<Finding>,
    /// What the scenario says about the figure, if the run was recorded.
    pub figure: FigureOptions,
}

impl Run {
    /// True if the run meets the scenario's expectation.
    pub fn is_met(&self) -> bool {
        findings::is_met(&self.findings)
    }

    /// The unmet expectations, one sentence each.
    pub fn unmet(&self) -> Vec<String> {
        findings::unmet(&self.findings)
    }
}

/// Types and checks one system of a scenario. `mutant` replaces that of the file; the expectations
/// stay those of the protocol without a mutant.
pub fn prepare(
    scenario: &Scenario,
    system: &str,
    mutant: Option<&str>,
) -> Result<Prepared, Problem> {
    // Choose the code that runs.
    let index = scenario.system(system)?;
    let entry = find_protocol(scenario, index)?;
    let active_mutant = choose_mutant(scenario, index, entry, mutant)?;
    let overrides_file = mutant.is_some();
    let choice = Choice { index, entry, mutant: active_mutant, overrides_file };

    // Check the file against it. To find the change that has caused a mistake, `problem_in`
    // prepares other versions of the scenario.
    let problem_of = |other: &Scenario| prepare(other, system, mutant).err();
    let Checked { built, expectation, incident, survival, topology } =
        check_system(scenario, &choice)
            .map_err(|complaint| scenario.problem_in(index, complaint, &problem_of))?;

    let is_users_code = is_users_code(scenario, &built);

    // Decide how a run is told. The texts of the file do not describe one with another mutant.
    let own_seed = if overrides_file { None } else { scenario.own_seed() };
    let stories = is_scripted_incident(scenario, &choice, &built).then_some(built.stories);
    let narration = Narration { subjects: built.subjects, figure: built.lesson, own_seed, stories };

    // Give each warning its line in the file.
    let warnings = built.warnings.into_iter().map(|warning| scenario.document.problem(warning));
    let futile = built.futile_settings.into_iter().map(|it| scenario.document.problem(it));

    Ok(Prepared {
        scenario: scenario.label(),
        system: system.to_owned(),
        protocol: entry.name,
        mutant: active_mutant,
        topology,
        has_clients: !built.clients.is_empty(),
        value: scenario.value().clone(),
        runner: built.runner,
        logs: built.logs,

        expectation,
        incident,
        survival,
        end_check: (!is_users_code).then(|| Arc::new(EndCheck::new(scenario, index))),
        invariants: built.invariants.unwrap_or(entry.invariants),
        refusals: entry.refusals,
        facts: entry.facts,

        title: scenario.title().to_owned(),
        lesson: scenario.lesson().to_owned(),
        subtitle: built.subtitle,
        narration,
        warnings: warnings.collect(),
        futile_settings: futile.collect(),

        chaos_times: built.chaos_times,
        search: SearchStart::of(scenario, mutant),
        exemptions: built.exemptions,
        no_progress: None,
        strict: None,
    })
}

/// Runs one seed.
pub fn run(prepared: &Prepared, seed: u64, recording: Recording) -> Run {
    run_and_judge(prepared, seed, recording.into())
}

/// Runs one seed, and judges it.
pub(super) fn run_and_judge(prepared: &Prepared, seed: u64, extent: Extent) -> Run {
    // In a search, each seed draws a scenario of its own.
    let searched = prepared.searched(seed);
    let prepared = searched.as_ref().map_or(prepared, |searched| &searched.prepared);

    // Simulate. The observer collects the replies to commands, and the final states.
    let is_recorded = matches!(extent.recording, Recording::Everything);
    let needs_observer =
        prepared.incident.needs_observer() || prepared.expectation.requires_commands();
    let (observer, receiver) = needs_observer.then(Observer::new).unzip();
    let (mut outcome, mut trace) = prepared.runner.run(seed, extent.clone(), observer);
    if needs_observer {
        remove_observer_result(&mut outcome);
    }
    let evidence = receiver.and_then(|receiver| receiver.try_recv().ok()).unwrap_or_default();

    // Measure the outage again: the engine counts regular refusals as failures.
    if !prepared.refusals.is_empty() && outcome.history.counts().failed > 0 {
        outcome.measurements.unavailable = outcome.longest_outage(&trace, prepared.refusals);
    }

    // Compare the run with the expectation.
    let mut observations = prepared.incident.compare(&outcome, &evidence, &trace.node_list);
    observations.stuck = prepared.check_end(&mut outcome);
    let findings = judge_run(&prepared.expectation, &outcome, observations);

    // If the epilogue has failed the run, repeat the run to record that, too.
    let script = (&outcome, &trace);
    if let Some(whole) = extent_of_failure(&prepared.expectation, script, &findings, extent) {
        (_, trace) = prepared.runner.run(seed, whole, None);
    }

    // Mark the events that captions and figures need.
    let mut run = Run { outcome, trace, findings, figure: FigureOptions::default() };
    prepared.narration.declare_subjects(&mut run.trace);
    if is_recorded {
        prepared.narration.declare_figure(prepared, seed, &mut run);
    }
    run
}

/// Removes the result of the observer, which runs as the last invariant but has no verdict.
fn remove_observer_result(outcome: &mut Outcome) {
    // Set the result of a panic aside: the engine adds it after those of all invariants.
    let has_panicked = outcome.failed_assertion().is_some();
    let panic_result = if has_panicked { outcome.invariants.pop() } else { None };

    outcome.invariants.pop();
    outcome.invariants.extend(panic_result);
}

/// The code that a system runs.
struct Choice<'s> {
    /// The position of the system in the file.
    index: usize,
    entry: &'s Entry,
    mutant: Option<Mutant>,
    /// True if the caller has chosen the mutant.
    overrides_file: bool,
}

/// The parts of a file, with all their names checked.
struct Checked {
    built: Built,
    expectation: Expectation,
    incident: Incident,
    survival: Option<Survival>,
    topology: Option<Topology>,
}

/// Checks a system against its protocol. Returns the first mistake, if there is one.
fn check_system(scenario: &Scenario, choice: &Choice<'_>) -> Result<Checked, Complaint> {
    // These parts need no types of the protocol.
    let node_specs = nodes_of(&scenario.file, choice.index)?;
    let topology = topology(&scenario.file, &node_specs)?;
    check_charts(scenario)?;

    // The protocol reads its settings, roles and commands, in `typed::build_with`.
    let draft = Draft {
        file: &scenario.file,
        system: choice.index,
        entry: choice.entry,
        setup: scenario.registry.setup.as_deref(),
        own_draws: scenario.registry.own_draws.clone(),
        mutant: choice.mutant,
        node_specs,
        topology: topology.as_ref(),
    };
    let mut built = (choice.entry.build)(&draft)?;

    // The expectation comes last, because the settings can decide which invariants exist.
    let (expect, path) = choose_expectation(scenario, choice.index, choice.overrides_file);
    let mut expectation = Expectation::new(expect, &path, &draft, &mut built)?;
    expectation.why_no_faults = why_no_faults(scenario, built.chaos_times);
    let incident = Incident::new(expect, &path, &draft)?;

    let survives = choose_survives(scenario, choice.index, (expect, path));
    let survival =
        survives.map(|(it, path)| Survival::new(it, &path, (scenario, &draft), &built.clients));
    Ok(Checked { built, expectation, incident, survival: survival.transpose()?, topology })
}

/// Why no random fault can occur in a file that asks for them, if that is so.
fn why_no_faults(scenario: &Scenario, times: Option<ChaosTimes>) -> Option<String> {
    let ChaosTimes { from, until, every, .. } = times?;
    let first = from + every.min;

    // `Cluster` writes its own `chaos`, also for a test without faults.
    let is_of_file = scenario.registry.setup.is_none();
    (is_of_file && first >= until).then(|| {
        format!(
            "no random fault fits into the run: the first one is due at {first}, but they end at \
             {until}; shorten `chaos.every`, or increase `chaos.until` and `duration`"
        )
    })
}

/// True for external programs and for the servers of a `Cluster`.
fn is_users_code(scenario: &Scenario, built: &Built) -> bool {
    built.logs.is_some() || scenario.registry.setup.is_some()
}

/// True if a run is drawn as the incident that the steps of its file describe.
fn is_scripted_incident(scenario: &Scenario, choice: &Choice<'_>, built: &Built) -> bool {
    let file = &scenario.file;

    // Under random faults and in a user's code, a violation is a bug to look for.
    if file.chaos.is_some() || is_users_code(scenario, built) {
        return false;
    }

    // The same holds for a mutant, unless the file teaches it with a figure.
    let is_taught = !choice.overrides_file && file.figure.is_some();
    if choice.mutant.is_some() && !is_taught {
        return false;
    }

    // A workload without any step is a measurement.
    !file.steps.is_empty() || file.workload.is_empty()
}

/// Checks that the fact of each chart belongs to one of the systems and has its value.
fn check_charts(scenario: &Scenario) -> Result<(), Complaint> {
    let protocols =
        scenario.file.systems.iter().filter_map(|system| scenario.registry.find(&system.protocol));
    let known = protocols.clone().flat_map(|entry| entry.facts).copied();

    for (index, chart) in scenario.file.charts.iter().enumerate() {
        let Some(fact) = &chart.fact else { continue };
        let path = |field| Path::root().key("charts").index(index).key(field);
        if known.clone().all(|name| name != fact) {
            return Err(Complaint::unknown(&path("fact"), "fact", fact, known));
        }

        let details = protocols.clone().map(|entry| (entry.detail_names)(fact));
        if let (Some(value), Some(details)) = (&chart.value, details.collect::<Option<Vec<_>>>()) {
            let details: BTreeSet<&str> = details.into_iter().flatten().chain(["time"]).collect();
            if !details.contains(value.as_str()) {
                return Err(Complaint::unknown(&path("value"), "detail", value, details));
            }
        }
    }
    Ok(())
}
