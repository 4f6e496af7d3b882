//! The check at the end of a run: are the clients served?
//!
//! Faults can be too much for any system, so stuck clients alone prove nothing. The check therefore
//! starts the deployment again and only takes away the lost servers. If that second run is stuck as
//! well, although the system is meant to survive the loss, the deployment is at fault.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use serde_json::Value;
use sim_engine::{
    EventId, History, Instant, InvariantResult, NodeId, Operation, OperationRecord, Outcome,
    RunEnd, ViolationRecord,
};

use super::causes::{Trial, wait_of};
use super::scenario::{
    Base, Deployment, duration_of, file_after_loss, longest_timeout, starts, workloads,
};
use super::targets::{Loss, Survival, role_of};
use crate::check::{NodeFile, Scenario, nodes_of};
use crate::document::Problem;
use crate::run::judge::unserved::{STUCK, Series, unserved_at_end};
use crate::run::prepared::{Prepared, prepare};

/// The second run doesn't depend on the seed of the first, so that all seeds can share it. A lost
/// server may only matter as the leader, so that run tries this many seeds of its own.
const SEEDS: u64 = 12;
/// The settling times at the end of the second run in which its clients must be served.
const JUDGED_TIMES: u64 = 2;
/// If clients are only stuck because messages get lost, they get this many times as long.
const LOSSY_TIMES: u64 = 8;

/// The property of a registry that a dead instance leaves its lists.
const DEAD_REMOVED: &str = "dead-instances-removed";

/// The check for one deployment.
#[derive(Debug)]
pub(crate) struct EndCheck {
    scenario: Scenario,
    system: usize,
    /// The second run for each set of lost servers, or `None` if its clients were served.
    second_runs: Mutex<BTreeMap<Vec<String>, Option<SecondRun>>>,
}

/// A second run whose clients were not served.
#[derive(Clone, Debug)]
struct SecondRun {
    unserved: Vec<Series>,
    /// What they were waiting for, and which settings are to blame.
    causes: Vec<String>,
}

/// Why the clients of a run are not served at its end.
#[derive(Debug)]
pub(crate) enum Stuck {
    /// The faults were too much for the system, for this reason.
    Excused(String),
    /// The deployment is at fault, as this sentence explains. The outcome has the violation.
    Blamed(String),
}

impl Prepared {
    /// Checks the end of a run. If the deployment is at fault, this adds a violation to the outcome.
    pub(crate) fn check_end(&self, outcome: &mut Outcome) -> Option<Stuck> {
        let check = self.end_check.as_deref()?;
        let end = outcome.end.as_ref().filter(|end| !end.is_cut_short)?;
        let has_failed = violation_of(outcome, STUCK).is_some_and(|it| it.exemption.is_none());
        if has_failed || outcome.failed_assertion().is_some() {
            return None;
        }

        let history = end.history.as_ref().unwrap_or(&outcome.history);
        let unserved = unserved_at_end(self.refusals, history, &end.period);
        if unserved.is_empty() {
            return self.why_stuck_without_requests(check, outcome, end).map(Stuck::Excused);
        }

        let nodes = check.nodes();
        let lost = check.lost(&nodes, end);
        let is_due = |series: &Series| {
            let client = &nodes[series.client.index()];
            !is_pinned(client, &lost)
                && (series.are_reads || !only_reads(&outcome.history, series.client))
        };
        if !unserved.iter().any(is_due) {
            let mut clients = unserved.iter().map(|series| &nodes[series.client.index()]);
            let pinned = clients.find(|client| is_pinned(client, &lost))?;
            return Some(Stuck::Excused(format!("{} is pinned to a lost server", pinned.name)));
        }

        // Drawn settings may be too weak on purpose.
        if self.expectation.scope.draws_settings() && !self.expectation.is_in_holds(STUCK) {
            return Some(Stuck::Excused("the settings were drawn at random".to_owned()));
        }

        // Servers can also end by themselves, so even a loss that's too large may be no excuse.
        let is_tolerable = check.is_meant_to_survive(&nodes, &lost);
        let tried: &[String] = if is_tolerable { &lost } else { &[] };
        let second = check.second_run(self, tried);
        let series = second.as_ref().and_then(|run| run.unserved.iter().find(|it| is_due(it)));
        let (Some(second), Some(series)) = (&second, series) else {
            let why = self.why_suspended(outcome).unwrap_or_else(|| {
                if is_tolerable {
                    "a fresh deployment would recover".to_owned()
                } else {
                    format!("without {}", lost.join(", "))
                }
            });
            return Some(Stuck::Excused(why));
        };

        let requests = if series.are_reads { "reads" } else { "writes" };
        let client = &nodes[series.client.index()].name;
        let why = format!("the {requests} of {client} no longer succeed");
        let violation = violation(why, history, end, series.client);
        add_violation(outcome, violation);
        Some(Stuck::Blamed(explain(tried, &second.causes)))
    }

    /// The clients of a lock have jobs, and a registry answers even if its lists are wrong. Only the
    /// liveness properties show whether such a system could go on without its lost servers.
    fn why_stuck_without_requests(
        &self,
        check: &EndCheck,
        outcome: &Outcome,
        end: &RunEnd,
    ) -> Option<String> {
        end.lost.first()?;
        let has_requests = end.history.as_ref().is_none_or(|all| !all.operations.is_empty());
        let is_relevant = |it: &&InvariantResult| {
            if has_requests {
                it.name == DEAD_REMOVED && check.has_lost_instance(end)
            } else {
                check.has_clients() && self.expectation.liveness.contains(&it.name)
            }
        };

        let mut results = outcome.invariants.iter().filter(is_relevant).peekable();
        let reason = results.peek()?.suspended.clone();
        reason.filter(|_| results.all(|result| result.suspended.is_some()))
    }

    /// The protocol's own reason why it can't make progress.
    fn why_suspended(&self, outcome: &Outcome) -> Option<String> {
        let liveness =
            outcome.invariants.iter().filter(|it| self.expectation.liveness.contains(&it.name));
        let mut suspended = liveness.filter(|result| result.suspended.is_some());
        let result = suspended.clone().find(|it| it.name == STUCK).or_else(|| suspended.next())?;
        result.suspended.clone()
    }
}

impl EndCheck {
    pub(in crate::run) fn new(scenario: &Scenario, system: usize) -> Self {
        Self { scenario: scenario.clone(), system, second_runs: Mutex::default() }
    }

    fn nodes(&self) -> Vec<NodeFile<'_>> {
        nodes_of(&self.scenario.file, self.system).expect("the nodes are checked")
    }

    /// True if some node has the role of a client, even if it has jobs instead of requests.
    fn has_clients(&self) -> bool {
        self.nodes().iter().any(|node| role_of(node) == "client")
    }

    /// True if a registry has lost one of the instances that it lists.
    fn has_lost_instance(&self, end: &RunEnd) -> bool {
        let nodes = self.nodes();
        end.lost.iter().any(|id| role_of(&nodes[id.index()]) == "instance")
    }

    /// The names of the lost servers. A late node that no step starts was never there.
    fn lost(&self, nodes: &[NodeFile<'_>], end: &RunEnd) -> Vec<String> {
        let lost = end.lost.iter().map(|id| &nodes[id.index()]);
        lost.filter(|node| self.is_deployed(node)).map(|node| node.name.clone()).collect()
    }

    fn is_deployed(&self, node: &NodeFile<'_>) -> bool {
        !node.is_late || !starts(&self.scenario).is_empty()
    }

    /// True if the loss of each role is within what `deployments.json` lists for the system.
    fn is_meant_to_survive(&self, nodes: &[NodeFile<'_>], lost: &[String]) -> bool {
        let is_lost = |node: &&NodeFile<'_>| lost.contains(&node.name);
        nodes.iter().filter(is_lost).all(|node| {
            let role = role_of(node);
            let alike = nodes.iter().filter(|it| role_of(it) == role && self.is_deployed(it));

            // Redis has a single role for masters and replicas.
            let is_replica = !node.role[role]["replica_of"].is_null();
            let of_replica = self.scenario.tolerance(self.system, "replica").filter(|_| is_replica);
            let tolerance = of_replica.or_else(|| self.scenario.tolerance(self.system, role));
            tolerance
                .is_some_and(|it| alike.clone().filter(is_lost).count() <= it.of(alike.count()))
        })
    }

    fn second_run(&self, first: &Prepared, lost: &[String]) -> Option<SecondRun> {
        let mut known = self.second_runs.lock().unwrap_or_else(PoisonError::into_inner);
        let run = || self.try_seeds(first, lost).expect("it has the parts of a valid file");
        known.entry(lost.to_vec()).or_insert_with(run).clone()
    }

    fn try_seeds(&self, first: &Prepared, lost: &[String]) -> Result<Option<SecondRun>, Problem> {
        let (scenario, system) = (&self.scenario, first.system.as_str());
        if workloads(scenario, self.system).is_empty() {
            return Ok(None);
        }

        // A seed of a search has its own workload, so start from the file.
        let base =
            Base::of(scenario, &prepare(scenario, system, first.mutant.map(|mutant| mutant.0))?);
        let timeout = longest_timeout(&scenario.value()["systems"][self.system]["config"]);
        let within = scenario.settling_time(self.system).max(timeout).times(JUDGED_TIMES);
        let failure = Loss::of_servers(&lost.join(", "), lost.to_vec());
        let nodes = self.nodes();

        // Returns the run and its unserved clients, if it has any.
        let try_run = |seed, within, is_lossless| -> Result<Option<_>, Problem> {
            let (survival, declared) = (Survival::within(within), (&failure, Deployment::Declared));
            let (mut file, _) = file_after_loss(&base, &survival, declared, (seed, 0))?;
            if is_lossless {
                file["network"]["loss"] = "0%".into();
            }
            let trial = Trial { scenario, system, seed, within, client: None };
            let outcome = trial.outcome(&file)?;

            let until = outcome.simulated.as_nanos();
            let from = until.saturating_sub(within.as_nanos());
            let period = Instant::from_nanos(from)..Instant::from_nanos(until);
            let mut unserved = unserved_at_end(first.refusals, &outcome.history, &period);
            unserved
                .retain(|it| !it.follows_success && !is_pinned(&nodes[it.client.index()], lost));
            Ok((!unserved.is_empty()).then_some((trial, file, unserved)))
        };

        let seeds = if lost.is_empty() { 1 } else { SEEDS };
        for seed in 0..seeds {
            let mut stuck = try_run(seed, within, false)?;

            // A streak of lost messages is no fault of the deployment.
            if stuck.is_some() && scenario.file.network.loss.0 > 0 {
                stuck = match try_run(seed, within, true)? {
                    None => try_run(seed, within.times(LOSSY_TIMES), false)?,
                    lossless => lossless,
                };
            }

            if let Some((trial, file, unserved)) = stuck {
                let causes = trial.longest_outage(&file, lost, wait_of)?.causes;
                return Ok(Some(SecondRun { unserved, causes }));
            }
        }
        Ok(None)
    }
}

fn violation_of<'o>(outcome: &'o Outcome, invariant: &str) -> Option<&'o ViolationRecord> {
    outcome.invariants.iter().find(|result| result.name == invariant)?.violation.as_ref()
}

/// True for a client that only ever connects to a server which is lost.
fn is_pinned(client: &NodeFile<'_>, lost: &[String]) -> bool {
    let settings = &client.role[role_of(client)];
    let is_lost = |server: &Value| lost.iter().any(|name| server == name);
    let reads_from_lost =
        settings["reads_from"].as_array().is_some_and(|all| all.iter().any(is_lost));

    // A client that gives up before it would retry never tries another server.
    let times = duration_of(&settings["retry"]).zip(duration_of(&settings["give_up"]));
    let never_retries = times.is_some_and(|(retry, give_up)| retry >= give_up);
    let keeps_contact = settings["keeps_contact"] == true || never_retries;
    reads_from_lost || (keeps_contact && is_lost(&settings["contact"]))
}

/// True for a client that has only read while others have written, such as one of a replica.
fn only_reads(history: &History, client: NodeId) -> bool {
    let (own, others): (Vec<_>, Vec<_>) =
        history.operations.iter().partition(|it| it.client == client);
    let is_read = |record: &&OperationRecord| matches!(record.operation, Operation::Read { .. });
    !own.is_empty() && own.iter().all(is_read) && !others.iter().all(is_read)
}

/// Says what the second run has shown.
fn explain(lost: &[String], causes: &[String]) -> String {
    let proof = if lost.is_empty() {
        "caused by the deployment: it is also stuck without any fault".to_owned()
    } else {
        format!("caused by the deployment: it doesn't survive the loss of {}", lost.join(", "))
    };
    [&[proof], causes].concat().join("; ")
}

/// The violation at the end of a run. Its witness is the last request of the client.
fn violation(why: String, history: &History, end: &RunEnd, client: NodeId) -> ViolationRecord {
    let last = history.operations.iter().rfind(|record| record.client == client);
    let witness: Vec<EventId> = last.iter().map(|record| record.invoked).collect();
    let event = witness.first().copied().unwrap_or(EventId(0));
    ViolationRecord { at: end.period.end, event, why, witness, exemption: None, limit: None }
}

/// Replaces whatever the protocol has reported about its operations.
fn add_violation(outcome: &mut Outcome, violation: ViolationRecord) {
    let violated = InvariantResult {
        name: STUCK,
        exercised: 1,
        violation: Some(violation),
        suspended: None,
        is_undecided: false,
        overtime: None,
        is_due_to_loss: false,
    };

    match outcome.invariants.iter_mut().find(|result| result.name == STUCK) {
        Some(result) => *result = violated,
        None => outcome.invariants.push(violated),
    }
}
