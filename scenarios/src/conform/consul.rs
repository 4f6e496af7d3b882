//! Plays recordings of Consul.
//!
//! A real agent picks its server at random, so the seeds try all of them. A client of the model has
//! one consistency mode, so each recorded agent becomes one client for each mode that it uses.

use std::ops::Range;

use partitura::internal::document::{Complaint, Path, Problem};
use partitura::internal::run::{Prepared, Timetable, prepare};
use partitura::internal::sweep::Workers;
use protocols::consul::Consul;
use reports::sort::Sort;
use serde_json::{Value, json};
use sim_engine::{Ending, NodeId, Operation, PlannedOperation, Protocol, Reply, Rng, RngPurpose};

use super::driver::{members, target_links};
use super::micros::Micros;
use super::observed::{Observed, Seen, recorded_events, simulated_events};
use super::recording::{DriverActionFile, MemberFile, Recording};
use super::settings::settings;
use super::verdict::{Conformity, Subject, judge};
use super::violations;
use super::windows::Lateness;
use crate::registry::shipped;

/// Refused votes have no order: TCP delivers old requests after a heal, and the model drops them.
const ORDERED: &[&str] =
    &["heartbeat-timeout", "leadership-acquired", "lease-lost", "leadership-lost", "registered"];
const ROLES: [&str; 4] = ["leader", "follower", "instance", "client"];
const MODES: [&str; 3] = ["stale", "default", "consistent"];
const ACTIONS: [&str; 8] = ["start", "kill", "restart", "pause", "resume", "cut", "heal", "read"];
/// The time at which the recorded leader campaigns.
const ELECTED: Micros = Micros::millis(5);
/// The first fault comes after one to two times this, at any phase of the followers' timers.
const SETTLED: Micros = Micros::secs(20);
/// How long before the first fault each client looks up, which opens its connection.
const WARM_UP: Micros = Micros::secs(2);
const FAILED: &str = "failed";

/// True for a recording of Consul.
pub(super) fn has_made(recording: &Recording) -> bool {
    recording.protocol == Consul::NAME
}

pub(super) fn conform(
    recording: &Recording,
    seeds: Range<u64>,
    mutant: Option<&str>,
    workers: &Workers,
) -> Result<Conformity, Problem> {
    let plan = Plan::of(recording).map_err(|complaint| recording.document.problem(complaint))?;
    let placements = || -> Result<Vec<Prepared>, Problem> {
        plan.servers().map(|contact| plan.prepared(contact, mutant)).collect()
    };
    let work = |placements: &Vec<Prepared>, seed: u64| {
        let prepared = &placements[usize::try_from(seed).unwrap_or(0) % placements.len()];
        (plan.run(prepared, seed), false)
    };
    let runs = workers.each(seeds.clone(), None, &placements, &work)?.results;
    let nodes = recording.file.nodes.iter();
    let subject = Subject {
        recording,
        members: nodes.map(|node| (node.name.as_str(), plan.situation(node))).collect(),
        actions: plan.steps.iter().map(|step| (step.at, step.name)).collect(),
        ordered: ORDERED,
        not_played: plan.not_played.clone(),
        lateness: Lateness::default(),
    };
    Ok(judge(&subject, &plan.recorded(), &runs, &seeds))
}

/// A recording that is ready for simulation.
#[derive(Debug)]
struct Plan<'r> {
    recording: &'r Recording,
    leader: &'r str,
    settings: Value,
    /// The agent and the mode of each client. They are the first nodes.
    clients: Vec<(&'r str, &'r str)>,
    /// The time and the client of each lookup.
    reads: Vec<(Micros, usize)>,
    steps: Vec<Step>,
    not_played: Vec<String>,
}

#[derive(Debug)]
struct Step {
    at: Micros,
    name: &'static str,
    /// The nodes of the action, or those on one side of its links; none if all links are healed.
    nodes: Vec<String>,
    /// Those on the other side.
    others: Vec<String>,
}

fn role(node: &MemberFile) -> &str {
    node.role.as_deref().unwrap_or_default()
}

fn client_name((agent, mode): (&str, &str)) -> String {
    format!("{agent}-{mode}")
}

impl<'r> Plan<'r> {
    fn of(recording: &'r Recording) -> Result<Self, Complaint> {
        let nodes = Path::root().key("nodes");
        for (index, node) in recording.file.nodes.iter().enumerate() {
            if !ROLES.contains(&role(node)) {
                let path = nodes.index(index).key("role");
                return Err(Complaint::unknown(&path, "role", role(node), ROLES));
            }
        }
        let no_leader = || Complaint::new(&nodes, "one node must have the role `leader`");
        let mut plan = Self {
            recording,
            leader: recording.leader().ok_or_else(no_leader)?,
            settings: settings(recording)?,
            clients: Vec::new(),
            reads: Vec::new(),
            steps: Vec::new(),
            not_played: Vec::new(),
        };
        for (index, action) in recording.file.faults.iter().enumerate() {
            plan.add(action, &Path::root().key("faults").index(index))?;
        }
        // An agent without lookups still takes part in gossip.
        for agent in plan.with_roles(&["client"]) {
            if plan.clients.iter().all(|(other, _)| *other != agent) {
                plan.clients.push((agent, "default"));
            }
        }
        plan.steps.order_by(|step| step.at);
        plan.reads.order();
        Ok(plan)
    }

    fn with_roles(&self, roles: &'static [&str]) -> impl Iterator<Item = &'r str> + use<'r> {
        let nodes = self.recording.file.nodes.iter();
        nodes.filter(move |node| roles.contains(&role(node))).map(|node| node.name.as_str())
    }

    fn servers(&self) -> impl Iterator<Item = &'r str> + use<'r> {
        self.with_roles(&["leader", "follower"])
    }

    fn add(&mut self, action: &'r DriverActionFile, path: &Path) -> Result<(), Complaint> {
        let at = action.at;
        let Some(name) = ACTIONS.into_iter().find(|name| *name == action.action) else {
            return Err(Complaint::unknown(&path.key("action"), "action", &action.action, ACTIONS));
        };
        match name {
            "start" if at < Micros::ZERO => {}
            _ if at < Micros::ZERO => self.not_played.push(format!("{name} {}", action.target)),
            "read" => self.add_read(action, path)?,
            "heal" if action.target == "all" => {
                self.steps.push(Step { at, name, nodes: Vec::new(), others: Vec::new() });
            }
            "cut" | "heal" => {
                for links in target_links(action, &self.recording.names(), path)? {
                    self.steps.push(Step { at, name, nodes: links.one, others: links.other });
                }
            }
            _ => {
                let nodes = members(self.recording, &action.target, path)?;
                self.steps.push(Step { at, name, nodes, others: Vec::new() });
            }
        }
        Ok(())
    }

    fn add_read(&mut self, action: &'r DriverActionFile, path: &Path) -> Result<(), Complaint> {
        let agent = action.target.as_str();
        let agents: Vec<&str> = self.with_roles(&["client"]).collect();
        if !agents.contains(&agent) {
            return Err(Complaint::unknown(&path.key("target"), "client", agent, agents));
        }
        let mode = action.details.split(' ').next().unwrap_or_default();
        if !MODES.contains(&mode) {
            return Err(Complaint::unknown(&path.key("details"), "mode", mode, MODES));
        }
        let known = self.clients.iter().position(|client| *client == (agent, mode));
        self.reads.push((action.at, known.unwrap_or(self.clients.len())));
        self.clients.extend(known.is_none().then_some((agent, mode)));
        Ok(())
    }

    /// Nodes with the same role and the same actions are interchangeable.
    fn situation(&self, node: &MemberFile) -> String {
        let targets = self.steps.iter().map(|step| step.nodes.contains(&node.name));
        format!("{} {:?}", role(node), targets.collect::<Vec<_>>())
    }

    /// The nodes of the scenario that stand for these recorded ones.
    fn simulated_names(&self, recorded: &[String]) -> Vec<String> {
        let is_agent = |name: &&String| self.clients.iter().any(|client| client.0 == name.as_str());
        let others = recorded.iter().filter(|name| !is_agent(name)).cloned();
        let is_meant = |agent: &str| recorded.iter().any(|name| name == agent);
        let clients = self.clients.iter().copied().filter(|client| is_meant(client.0));
        others.chain(clients.map(client_name)).collect()
    }

    /// The actions of the scenario, each with its recorded time.
    fn actions(&self) -> Vec<(Micros, Value)> {
        let of_step = |step: &Step| -> Vec<Value> {
            let name = step.name;
            let nodes = self.simulated_names(&step.nodes);
            let others = self.simulated_names(&step.others);
            match name {
                "kill" => vec![json!({"crash": {"nodes": nodes, "of": "process"}})],
                "heal" if nodes.is_empty() => vec![json!({"heal": {}})],
                "cut" | "heal" => vec![json!({name: {"from": nodes, "to": others, "both": true}})],
                _ => nodes.iter().map(|node| json!({name: {"node": node}})).collect(),
            }
        };
        let mut actions = Vec::new();
        for step in &self.steps {
            actions.extend(of_step(step).into_iter().map(|action| (step.at, action)));
        }
        actions
    }

    fn node_specs(&self, contact: &str) -> Vec<Value> {
        let node_spec = |name: String, recorded: &str, role: Value| {
            let starts = self.steps.iter().filter(|step| step.name == "start");
            let is_late = starts.flat_map(|step| &step.nodes).any(|node| node == recorded);
            json!({"name": name, "role": role, "late": is_late})
        };
        let clients = self.clients.iter().map(|&(agent, mode)| {
            let role = json!({"client": {"contact": contact, "consistency": mode}});
            node_spec(client_name((agent, mode)), agent, role)
        });
        let server = |name: &str| node_spec(name.to_owned(), name, json!({"server": {}}));
        let instance = |name: &str| {
            node_spec(name.to_owned(), name, json!({"instance": {"contact": contact}}))
        };
        let instances = self.with_roles(&["instance"]).map(instance);
        clients.chain(self.servers().map(server)).chain(instances).collect()
    }

    /// The scenario in which all agents begin with this server.
    fn prepared(&self, contact: &str, mutant: Option<&str>) -> Result<Prepared, Problem> {
        let Recording { file, protocol, table, .. } = self.recording;
        let election = json!({"fire": {"node": self.leader, "timer": table.leads_by}});
        let recorded = self.actions().into_iter().map(|(_, action)| action);
        let actions = std::iter::once(election).chain(recorded);
        let steps = actions.map(|action| json!({"at": "0us", "may_miss": true, "do": action}));
        let scenario = json!({
            "format": 2,
            "name": "recorded",
            "family": "recorded",
            "title": file.case,
            "lesson": "A simulated recording of Consul.",
            "systems": [{"name": protocol, "protocol": protocol, "config": self.settings}],
            "nodes": self.node_specs(contact),
            "network": {"delay": {"log-normal": {"median": "1ms", "p99": "12ms"}}},
            "duration": "10800s",
            "steps": steps.collect::<Vec<_>>(),
        });
        let origin = format!("the scenario of {}", file.case);
        prepare(&shipped().parse(&origin, &scenario.to_string())?, protocol, mutant)
    }

    fn timetable(&self, zero: Micros) -> Timetable {
        let key = "x".parse().expect("the key is valid");
        let warm_ups = (0..self.clients.len()).map(|client| (-WARM_UP, client));
        let operations = warm_ups.chain(self.reads.iter().copied()).map(|(at, client)| {
            let client = NodeId::new(u16::try_from(client).expect("the nodes are counted"));
            PlannedOperation {
                at: (zero + at).in_run(),
                client,
                operation: Operation::Read { key },
            }
        });
        let file = &self.recording.file;
        let events = file.events.iter().map(|event| event.at);
        let end = events.chain(file.faults.iter().map(|action| action.at)).max();
        let recorded = self.actions().into_iter().map(|(at, _)| zero + at);
        let steps = std::iter::once(ELECTED).chain(recorded);
        Timetable {
            steps: steps.map(|at| Some(at.in_run())).collect(),
            operations: operations.collect(),
            until: (zero + end.unwrap_or_default().max(Micros::ZERO)).in_run(),
            is_checked: true,
        }
    }

    fn recorded(&self) -> Observed {
        let mut observed = self.observed(recorded_events(self.recording));
        let events = &self.recording.file.events;
        for (index, &(at, client)) in self.reads.iter().enumerate() {
            let (agent, _) = self.clients[client];
            let mut replies = events.iter().filter(|event| event.event == "client-reply");
            if let Some(reply) = replies.find(|reply| reply.source == agent && reply.at >= at) {
                let result = reply.details.split(';').next().unwrap_or_default();
                note_read(&mut observed, index, result, reply.at - at);
            }
        }
        observed
    }

    fn run(&self, prepared: &Prepared, seed: u64) -> Observed {
        let table = self.recording.table;
        let mut rng = Rng::new(seed, RngPurpose::Workload, u16::MAX);
        let phase = Micros::whole(i64::try_from(rng.below(1 << 40)).unwrap_or(0));
        let zero = SETTLED + phase.within(SETTLED);
        let (outcome, trace) = prepared.emitted(seed, table.kinds, &self.timetable(zero));
        let mut observed = self.observed(simulated_events(&trace, table, zero));
        for (index, &(at, client)) in self.reads.iter().enumerate() {
            let record = outcome.history.operations.iter().find(|record| {
                record.client.index() == client && record.invoked_at >= (zero + at).in_run()
            });
            let Some(ended) = record.and_then(|record| record.ended.as_ref()) else { continue };
            let result = match &ended.ending {
                Ending::Ok(Reply::List(listed)) => format!("ok instances={}", listed.len()),
                Ending::Failed(_) => FAILED.to_owned(),
                _ => "unknown".to_owned(),
            };
            note_read(&mut observed, index, &result, Micros::of(ended.at) - zero - at);
        }
        Observed { violations: violations::of_run(prepared, &outcome), ..observed }
    }

    fn observed(&self, events: Vec<Seen>) -> Observed {
        let actions = self.steps.iter().map(|step| step.at).collect();
        Observed { events, actions, ..Observed::default() }
    }
}

/// Only the time of a failure is compared: timers decide it.
fn note_read(observed: &mut Observed, index: usize, result: &str, took: Micros) {
    let name = format!("lookup #{}", index + 1);
    if result == FAILED {
        observed.replies.insert(format!("failure of {name}"), took);
    }
    observed.results.insert(name, result.to_owned());
}
