//! The scenario of a recording, and its times in one run.

use std::net::Ipv4Addr;

use partitura::internal::document::{Complaint, Path, Problem};
use partitura::internal::run::{Prepared, Timetable, prepare};
use reports::sort::Sort;
use serde_json::{Value, json};
use sim_engine::{Duration, NodeId, Operation, PlannedOperation, Rng};

use crate::conform::driver::{members, target_links};
use crate::conform::micros::Micros;
use crate::conform::recording::{DriverActionFile, Recording};
use crate::conform::settings::settings;
use crate::conform::windows::ONE_FAULT;
use crate::conform::words::Links;
use crate::registry::shipped;

/// The time between two datagrams of the driver to the virtual address.
pub(super) const PROBE_INTERVAL: Micros = Micros::millis(50);
/// The name of the client that sends them.
const CLIENT: &str = "driver";
const ACTIONS: [&str; 6] = ["start", "restart", "kill", "cut", "heal", "command"];
/// The beginning of the details of a recorded command, and the command of the protocol.
const COMMANDS: [(&str, &str); 3] = [
    ("stop", "stop"),
    ("tracked script fails", "fail-service"),
    ("tracked script succeeds", "repair-service"),
];

/// What an action changes outside of keepalived.
#[derive(Clone, Debug)]
pub(super) enum Change {
    /// With the time that the driver took for it.
    Cut(Links, Micros),
    Heal(Links),
    MachineDies(String),
    Nothing,
}

/// A step of the scenario.
#[derive(Debug)]
pub(super) struct Step {
    pub(super) at: Micros,
    pub(super) change: Change,
    action: Value,
}

/// A recording that is ready for simulation.
#[derive(Debug)]
pub(super) struct Plan<'r> {
    pub(super) recording: &'r Recording,
    /// In the order of their IP addresses.
    pub(super) routers: Vec<&'r str>,
    pub(super) steps: Vec<Step>,
    pub(super) not_played: Vec<String>,
    pub(super) end: Micros,
    settings: Value,
}

/// The times of one run, since its first fault.
#[derive(Debug)]
pub(super) struct Play {
    pub(super) timetable: Timetable,
    /// The time of the first fault in the run.
    pub(super) zero: Micros,
    pub(super) steps: Vec<Micros>,
    pub(super) end: Micros,
}

impl<'r> Plan<'r> {
    pub(super) fn of(recording: &'r Recording) -> Result<Self, Complaint> {
        let file = &recording.file;
        let mut nodes: Vec<_> = file.nodes.iter().collect();
        nodes.order_by(|node| node.id.as_str().and_then(|id| id.parse::<Ipv4Addr>().ok()));
        let events = file.events.iter().map(|event| event.at);
        let times = events.chain(file.faults.iter().map(|action| action.at));
        let mut plan = Self {
            recording,
            routers: nodes.iter().map(|node| node.name.as_str()).collect(),
            steps: Vec::new(),
            not_played: Vec::new(),
            end: times.max().unwrap_or_default().max(Micros::ZERO),
            settings: settings(recording)?,
        };
        // One datagram must not delay the next.
        let patience = (PROBE_INTERVAL - Micros::millis(1)).in_file();
        plan.settings["client_retry"] = json!(patience);
        plan.settings["client_give_up"] = json!(patience);
        for (index, action) in file.faults.iter().enumerate() {
            plan.add(action, &Path::root().key("faults").index(index))?;
        }
        plan.steps.order_by(|step| step.at);
        Ok(plan)
    }

    /// True for an option that is no setting, but has its effect.
    pub(super) fn reads_option(&self, name: &str) -> bool {
        name == "priority" || name == "state" && self.recording.file.config[name] == "BACKUP"
    }

    fn add(&mut self, action: &DriverActionFile, path: &Path) -> Result<(), Complaint> {
        let at = action.at;
        let kind = action.action.as_str();
        if !ACTIONS.contains(&kind) {
            return Err(Complaint::unknown(&path.key("action"), "action", kind, ACTIONS));
        }
        if kind == "cut" || kind == "heal" {
            let took = recorded_duration(&action.details);
            for links in target_links(action, &self.recording.names(), path)? {
                let action = json!({kind: {"from": links.one, "to": links.other, "both": true}});
                let change =
                    if kind == "cut" { Change::Cut(links, took) } else { Change::Heal(links) };
                self.steps.push(Step { at, change, action });
            }
            return Ok(());
        }
        for router in members(self.recording, &action.target, path)? {
            match self.router_step(action, router) {
                Some(step) => self.steps.push(step),
                None => {
                    self.not_played.push(format!("{kind} {}: {}", action.target, action.details));
                }
            }
        }
        Ok(())
    }

    fn router_step(&self, recorded: &DriverActionFile, router: String) -> Option<Step> {
        let node = json!({"node": router});
        let admin = |command: &str| json!({"admin": {"node": router, "command": command}});
        let mut own = self.steps.iter().filter(|step| {
            step.action.as_object().is_some_and(|all| all.values().any(|it| it["node"] == router))
        });
        let says = |words: &str| recorded.details.starts_with(words);
        let action = match (recorded.action.as_str(), own.next_back().map(|step| &step.change)) {
            ("kill", _) if says("processes only") => admin("kill"),
            ("kill", _) => {
                let change = Change::MachineDies(router);
                return Some(Step { at: recorded.at, change, action: json!({"crash": node}) });
            }
            ("command", _) => admin(COMMANDS.iter().find(|(words, _)| says(words))?.1),
            ("start", None) => json!({"start": node}),
            (_, Some(Change::MachineDies(_))) => json!({"restart": node}),
            _ => admin("start"),
        };
        Some(Step { at: recorded.at, change: Change::Nothing, action })
    }

    fn router_node(&self, name: &str) -> Value {
        let priorities = self.recording.file.config.get("priority");
        let own =
            priorities.and_then(|all| if all.is_object() { all.get(name) } else { Some(all) });
        let role = own.map_or_else(|| json!({}), |priority| json!({"priority": priority}));
        let is_late = self.steps.iter().any(|step| step.action["start"]["node"] == name);
        json!({"name": name, "role": {"router": role}, "late": is_late})
    }

    pub(super) fn prepared(&self, mutant: Option<&str>) -> Result<Prepared, Problem> {
        let Recording { file, protocol, .. } = self.recording;
        let routers = self.routers.iter().map(|name| self.router_node(name));
        let client = json!({"name": CLIENT, "role": {"client": {}}});
        let step = |step: &Step| json!({"at": "0us", "may_miss": true, "do": step.action});
        let scenario = json!({
            "format": 2,
            "name": "recorded",
            "family": "recorded",
            "title": file.case,
            "lesson": "A simulated recording of keepalived.",
            "systems": [{"name": protocol, "protocol": protocol, "config": self.settings}],
            "nodes": std::iter::once(client).chain(routers).collect::<Vec<_>>(),
            "network": {"delay": {"log-normal": {"median": "1ms", "p99": "12ms"}}},
            "duration": "10800s",
            "steps": self.steps.iter().map(step).collect::<Vec<_>>(),
        });
        let origin = format!("the scenario of {}", file.case);
        prepare(&shipped().parse(&origin, &scenario.to_string())?, protocol, mutant)
    }

    /// The longer one of the periods of adverts and scripts.
    fn period(&self) -> Micros {
        let settings = [&self.settings["advert_int"], &self.settings["track_script"]["interval"]];
        let lengths =
            settings.into_iter().filter_map(|text| text.as_str()?.parse::<Duration>().ok());
        let longest = lengths.max().unwrap_or(Duration::secs(1));
        Micros::of(sim_engine::Instant::ZERO + longest)
    }

    /// Draws the phases: each fault comes up to one period later, and moves all that follow.
    pub(super) fn play(&self, rng: &mut Rng) -> Play {
        let period = self.period();
        let mut draw =
            || Micros::whole(i64::try_from(rng.below(1 << 40)).unwrap_or(0)).within(period);
        let begin = self.steps.first().map_or(Micros::ZERO, |step| step.at.min(Micros::ZERO));
        let first_delay = draw();
        let zero = first_delay - begin;
        let mut delay = Micros::ZERO;
        let mut previous = Micros::ZERO;
        let mut steps = Vec::new();
        for step in &self.steps {
            if step.at > previous + ONE_FAULT {
                delay = delay + draw();
            }
            previous = step.at.max(Micros::ZERO);
            steps.push(if step.at < Micros::ZERO {
                step.at - first_delay
            } else {
                step.at + delay
            });
        }
        // The last recorded event can be one period later in a run.
        let end = self.end + delay + period;
        let timetable = Timetable {
            steps: steps.iter().map(|at| Some((zero + *at).in_run())).collect(),
            operations: probes(zero + end),
            until: (zero + end).in_run(),
            is_checked: true,
        };
        Play { timetable, zero, steps, end }
    }
}

/// The time in `...; took_ms=24`.
fn recorded_duration(details: &str) -> Micros {
    let text = details.split([' ', ';']).find_map(|word| word.strip_prefix("took_ms="));
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

/// The datagrams of the driver, which is the first node.
fn probes(until: Micros) -> Vec<PlannedOperation> {
    let key = "x".parse().expect("the key is valid");
    let probe = |number| PlannedOperation {
        at: PROBE_INTERVAL.times(number).in_run(),
        client: NodeId::new(0),
        operation: Operation::Read { key },
    };
    (0..until.over(PROBE_INTERVAL)).map(probe).collect()
}
