//! Runs the losses of `expect.survives`, and explains the first outage that is too long.

use reports::Report;
use reports::findings::stopped_sentence;
use reports::formats::{OutageReason, outage_reasons};
use reports::times::spoken;
use serde_json::Value;
use sim_engine::{Duration, Instant, Outage, Outcome, Recording};

use super::scenario::{Deployment, file_after_loss};
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::outline::abridged;
use crate::run::prepared::{Prepared, prepare, run};
use crate::run::standalone::without;

/// Elections have a long tail, so new seeds would sooner or later exceed any useful bound.
const SEEDS: [u64; 3] = [0, 1, 2];

/// A loss that a system has not been shown to survive.
#[derive(Debug)]
pub(crate) struct FatalLoss {
    /// The server or the place, as `--lose` takes it.
    pub(crate) lost: String,
    pub(crate) seed: u64,
    /// What happened and why, in one sentence.
    pub(crate) why: String,
    /// True if the run ended early, or if the result depends on the `admin` steps.
    pub(crate) is_undecided: bool,
}

/// Returns the first loss that a system must survive but doesn't.
///
/// An `admin` step can belong to the deployment, like the removal of a voter, or to an incident,
/// like a manual failover. So the losses run with and without these steps, and have to agree.
pub(crate) fn first_fatal_loss(
    scenario: &Scenario,
    prepared: &Prepared,
) -> Result<Option<FatalLoss>, Problem> {
    let declared = try_losses(scenario, prepared, Deployment::Declared)?;
    if scenario.file.steps.iter().all(|step| step.action.kind() != "admin") {
        return Ok(declared);
    }

    let (mut loss, remark) =
        match (declared, try_losses(scenario, prepared, Deployment::AfterCommands)?) {
            (Some(loss), None) => (loss, "this only happens before the `admin` steps"),
            (None, Some(loss)) => {
                (loss, "this only happens after the `admin` steps, which run without the others")
            }
            (declared, _) => return Ok(declared),
        };
    let advice = "move `survives` to a file that has no `admin` steps";
    loss.why = format!("{}; {remark}; {advice}", loss.why);
    loss.is_undecided = true;
    Ok(Some(loss))
}

/// Runs each loss that a system must survive, until the first one that it doesn't.
fn try_losses(
    scenario: &Scenario,
    prepared: &Prepared,
    deployment: Deployment,
) -> Result<Option<FatalLoss>, Problem> {
    let Some(survival) = &prepared.survival else { return Ok(None) };

    for loss in &survival.losses {
        for seed in SEEDS {
            let file =
                file_after_loss(scenario, prepared, (loss, deployment), survival.within, seed)?;
            let trial = Trial { scenario, system: &prepared.system, seed, within: survival.within };
            let outcome = trial.outcome(&file)?;

            let is_too_long = outcome.measurements.unavailable > survival.within;
            let panic = outcome.failed_assertion().map(|panic| panic.why.clone());
            let what = if is_too_long {
                trial.explain(&file, &loss.servers)?
            } else if let Some(why) = panic.clone().or_else(|| stopped_sentence(&outcome)) {
                why
            } else if let Some(name) = unexplained_violation(&outcome, deployment) {
                format!("`{name}` is violated")
            } else if outcome.history.operations.is_empty() {
                "no client runs an operation, so no outage was measured".to_owned()
            } else {
                continue;
            };

            let why = format!("without {}, {what}", loss.name);
            let is_undecided = !is_too_long && panic.is_none();
            return Ok(Some(FatalLoss {
                lost: deployment.argument(loss),
                seed,
                why,
                is_undecided,
            }));
        }
    }
    Ok(None)
}

/// An invariant that the commands break once they lack the faults of their script, for example by
/// forming a second cluster. Such a run serves its clients, but shows nothing about the deployment.
fn unexplained_violation(outcome: &Outcome, deployment: Deployment) -> Option<&'static str> {
    let mut results = outcome.invariants.iter().filter(|_| deployment == Deployment::AfterCommands);
    let violated =
        results.find(|it| it.violation.as_ref().is_some_and(|it| it.exemption.is_none()));
    violated.map(|result| result.name)
}

/// One seed of one loss, which can be run with different files.
struct Trial<'s> {
    scenario: &'s Scenario,
    system: &'s str,
    seed: u64,
    within: Duration,
}

impl Trial<'_> {
    fn prepare(&self, file: &Value) -> Result<Prepared, Problem> {
        prepare(&self.scenario.of_file(file)?, self.system, None)
    }

    fn outcome(&self, file: &Value) -> Result<Outcome, Problem> {
        Ok(run(&self.prepare(file)?, self.seed, Recording::Nothing).outcome)
    }

    /// Says how long the outage of a file is, and what accounts for most of it.
    fn explain(&self, file: &Value, lost: &[String]) -> Result<String, Problem> {
        let report = abridged(&self.prepare(file)?, self.seed, String::new());
        let outages = report.outcome.outages(&report.trace, report.refusals);
        let longest = outages.iter().max_by_key(|outage| outage.length());

        let length = report.outcome.measurements.unavailable;
        let has_ended = longest.is_some_and(|outage| outage.time.end < report.trace.end);
        let harm = if has_ended { "are not served for" } else { "are still not served after" };
        let excess = format!("clients {harm} {length}, but `survives` allows {}", self.within);
        let mut clauses = vec![spoken(&excess)];

        // A node that waits names its setting. For other outages, experiments find it.
        let reasons = longest.map(|outage| main_reasons(&report, outage)).unwrap_or_default();
        if let Some(server) = self.blamed_contact(file, lost) {
            clauses.push(format!("`keeps_contact` ties a client to {server}"));
        } else {
            clauses.extend(reasons.iter().map(describe));

            // A request is only blocked by one rule at a time, but another could block it too.
            if reasons.iter().all(|reason| reason.setting.is_none() || reason.is_blocked) {
                let blamed = self.blamed_settings(file, length).into_iter();
                let blamed = blamed.filter(|name| !reasons.iter().any(|it| has_setting(it, name)));
                clauses.extend(blamed.map(|name| format!("the `{name}` setting causes this")));
            }
        }
        Ok(clauses.join("; "))
    }

    /// The lost server that a client insists on, if the outage is short enough without that.
    fn blamed_contact(&self, file: &Value, lost: &[String]) -> Option<String> {
        let mut file = file.clone();
        let mut contact = None;
        for list in ["/nodes", "/systems/0/nodes"] {
            let groups = file.pointer_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
            for client in groups.filter_map(|group| group.pointer_mut("/role/client")) {
                let server = lost.iter().find(|name| client["contact"] == **name);
                if server.is_some() && client["keeps_contact"] == true {
                    client["keeps_contact"] = Value::Bool(false);
                    contact = server.cloned();
                }
            }
        }
        contact.filter(|_| self.outage(&file).is_some_and(|length| length <= self.within))
    }

    /// The settings that make an outage of this length too long. Returning one of them to its
    /// default at least halves the outage or ends the excess, or else each is enough to cause it.
    fn blamed_settings(&self, file: &Value, length: Duration) -> Vec<String> {
        let harmless = self.within.max(Duration::nanos(length.as_nanos() / 2));
        let helps_without = |names: &[String]| {
            let mut file = file.clone();
            for name in names {
                remove_setting(&mut file["systems"][0]["config"], name);
            }
            self.outage(&file).map(|length| length <= harmless)
        };

        let names = setting_names(&file["systems"][0]["config"]);
        let mut blamed = names.clone();
        blamed.retain(|name| helps_without(std::slice::from_ref(name)) == Some(true));

        if blamed.is_empty() && helps_without(&names) == Some(true) {
            blamed.clone_from(&names);
            blamed.retain(|name| {
                let others: Vec<String> = names.iter().filter(|it| *it != name).cloned().collect();
                helps_without(&others) == Some(false)
            });
        }
        blamed
    }

    /// The longest outage in the run of a file. Returns `None` if the file is invalid.
    fn outage(&self, file: &Value) -> Option<Duration> {
        Some(self.outcome(file).ok()?.measurements.unavailable)
    }
}

/// The names of the settings in `config`. Those in a group have a dot: `sentinel.down_after`.
fn setting_names(config: &Value) -> Vec<String> {
    let mut names = Vec::new();
    for (name, value) in config.as_object().into_iter().flatten() {
        // A range is one setting, although it is written as an object.
        match value.as_object().filter(|members| !members.contains_key("min")) {
            Some(members) => names.extend(members.keys().map(|member| format!("{name}.{member}"))),
            None => names.push(name.clone()),
        }
    }
    names
}

fn remove_setting(config: &mut Value, name: &str) {
    match name.split_once('.') {
        Some((group, member)) => config[group] = without(&config[group], &[member]),
        None => *config = without(config, &[name]),
    }
}

/// The reason that accounts for most of an outage, and the longest one that names a setting.
fn main_reasons(report: &Report, outage: &Outage) -> Vec<OutageReason> {
    let client = report.trace.node_list.name(outage.client);
    let mut reasons = outage_reasons(report, Instant::ZERO).remove(client).unwrap_or_default();
    reasons.sort_by_key(|reason| std::cmp::Reverse(reason.length));

    // A short wait isn't the cause of a long outage, whatever its setting is.
    let is_telling =
        |it: &OutageReason| it.setting.is_some() && it.length.times(4) >= outage.length();
    let with_setting = reasons.iter().position(is_telling).filter(|position| *position > 0);
    let chosen = [0].into_iter().chain(with_setting);
    chosen.filter_map(|position| reasons.get(position).cloned()).collect()
}

/// True if a reason names this setting, which it does without the setting's group.
fn has_setting(reason: &OutageReason, setting: &str) -> bool {
    let named = reason.setting.as_deref().and_then(|it| it.split(' ').next());
    named == setting.rsplit('.').next()
}

fn describe(reason: &OutageReason) -> String {
    let share = spoken(&format!("for {} of that time", reason.length));
    match &reason.setting {
        Some(setting) => format!("{share}, {}, because of `{setting}`", reason.clause),
        None => format!("{share}, {}", reason.clause),
    }
}
