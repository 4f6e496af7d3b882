//! The scenario of a recording, and its times in the run of one seed.
//!
//! The set-up is played first: the recorded leader is elected in the recorded epoch, and clients
//! open their sessions. Phases of timers that the recording does not show are drawn.

use partitura::internal::document::{Complaint, Problem};
use partitura::internal::run::{Prepared, Timetable, prepare};
use protocols::zab::mutants::FAILED_WRITE_KEPT;
use serde_json::{Value, json};
use sim_engine::{Rng, RngPurpose};

use super::calls::{Line, Values};
use crate::conform::micros::Micros;
use crate::conform::observed::{Seen, recorded_events};
use crate::conform::recording::Recording;
use crate::conform::settings::settings;
use crate::registry::shipped;

/// The times of the set-up: the leader serves, all servers serve, the initial nodes exist, the end.
const ELECTED: Micros = Micros::millis(340);
pub(super) const SERVING: Micros = Micros::millis(1_500);
const CREATED: Micros = Micros::secs(2);
const SET_UP: Micros = Micros::millis(4_500);
/// The range of the times at which clients start.
const STARTS: Micros = Micros::secs(2);
/// The most scenarios among which the seeds of a recording are divided.
const PLACEMENTS_MAX: usize = 27;

/// The time of a step.
#[derive(Clone, Copy, Debug)]
pub(super) enum When {
    /// Since the start of the first server.
    SetUp(Micros),
    /// At the start of the clients.
    ClientsStart,
    /// Since the first fault.
    Recorded(Micros),
    /// The same, and later by up to the second time.
    Within(Micros, Micros),
    /// Since the first fault, in half of the runs.
    Maybe(Micros),
}

/// A recording that is ready for simulation.
#[derive(Debug)]
pub(super) struct Plan<'r> {
    pub(super) recording: &'r Recording,
    pub(super) events: Vec<Seen>,
    pub(super) servers: Vec<&'r str>,
    pub(super) clients: Vec<&'r str>,
    /// What the clients reported, as far as it is played.
    pub(super) lines: Vec<Line>,
    pub(super) values: Values,
    /// The commands of the recorded clients: time, client and command.
    pub(super) commands: Vec<(Micros, String, String)>,
    /// The actions that begin a phase.
    pub(super) actions: Vec<(Micros, &'static str)>,
    pub(super) not_played: Vec<String>,
    /// The longest time from the launch of a server to its first election.
    pub(super) start_up: Option<Micros>,
    /// The driver deletes a data directory.
    pub(super) has_wipe: bool,
    pub(super) nodes: Vec<Value>,
    /// The indexes in `nodes` of the clients whose server the recording does not name.
    pub(super) unplaced: Vec<usize>,
    pub(super) steps: Vec<(When, Value)>,
    /// The time of the last line of the recording.
    pub(super) end: Micros,
    settings: Value,
}

pub(super) fn log_normal(median: &str, p99: &str) -> Value {
    json!({"log-normal": {"median": median, "p99": p99}})
}

impl<'r> Plan<'r> {
    pub(super) fn of(recording: &'r Recording) -> Result<Self, Complaint> {
        let file = &recording.file;
        let names = |is_client: bool| {
            let nodes = file.nodes.iter();
            let own = nodes.filter(|node| (node.role.as_deref() == Some("client")) == is_client);
            own.map(|node| node.name.as_str()).collect()
        };
        let times = file.events.iter().map(|it| it.at).chain(file.faults.iter().map(|it| it.at));
        let mut plan = Self {
            recording,
            events: recorded_events(recording),
            servers: names(false),
            clients: names(true),
            lines: Vec::new(),
            values: Values::default(),
            commands: Vec::new(),
            actions: Vec::new(),
            not_played: Vec::new(),
            start_up: None,
            has_wipe: false,
            nodes: Vec::new(),
            unplaced: Vec::new(),
            steps: Vec::new(),
            end: times.max().unwrap_or_default(),
            settings: settings(recording)?,
        };
        plan.settings["initial_counter"] = json!(plan.initial_counter());
        if !plan.leaders_listen_late() {
            plan.settings["listen_delay"] = json!("0ms");
        }
        plan.add_servers();
        plan.add_actions()?;
        plan.add_overtaken_acks();
        plan.add_omitted_sessions();
        plan.add_clients();
        Ok(plan)
    }

    /// An option in milliseconds.
    pub(super) fn option(&self, name: &str) -> Option<Micros> {
        Some(Micros::millis(1).times(self.recording.file.config.get(name)?.as_i64()?))
    }

    fn tick(&self) -> Micros {
        self.option("tickTime").unwrap_or(Micros::secs(2))
    }

    pub(super) fn step(&mut self, when: When, action: &str, arguments: &Value) {
        self.steps.push((when, json!({"at": "0us", "may_miss": true, "do": {action: arguments}})));
    }

    pub(super) fn command(&mut self, when: When, client: &str, command: &str) {
        self.step(when, "admin", &json!({"node": client, "command": command}));
    }

    /// Adds a client that starts at this time.
    pub(super) fn client(&mut self, when: When, name: &str, settings: &Value) {
        self.nodes.push(json!({"name": name, "role": {"client": settings}, "late": true}));
        self.step(when, "start", &json!({"node": name}));
    }

    /// One scenario for each way to give servers to the clients that have none.
    pub(super) fn prepared(&self, mutant: Option<&str>) -> Result<Vec<Prepared>, Problem> {
        let choices = self.servers.len().max(1);
        let ways = self.unplaced.iter().fold(1, |ways, _| (ways * choices).min(PLACEMENTS_MAX));
        let placed = |mut way: usize| {
            let mut nodes = self.nodes.clone();
            for client in &self.unplaced {
                nodes[*client]["role"]["client"]["contact"] =
                    json!(self.servers.get(way % choices));
                way /= choices;
            }
            self.with_nodes(&nodes, mutant)
        };
        (0..ways).map(placed).collect()
    }

    fn with_nodes(&self, nodes: &[Value], mutant: Option<&str>) -> Result<Prepared, Problem> {
        let Recording { file, protocol, .. } = self.recording;
        let scenario = json!({
            "format": 2,
            "name": "recorded",
            "family": "recorded",
            "title": file.case,
            "lesson": "A simulated recording of ZooKeeper.",
            "systems": [{"name": protocol, "protocol": protocol, "config": self.settings}],
            "nodes": nodes,
            "network": {"delay": log_normal("1ms", "12ms")},
            "disk": {"sync": log_normal("1ms", "12ms")},
            "duration": "7200s",
            "steps": self.steps.iter().map(|(_, step)| step).collect::<Vec<_>>(),
        });
        // This version has the bug.
        let mutant = mutant.or(file.system.ends_with("3.8.0").then_some(FAILED_WRITE_KEPT.0));
        let origin = format!("the scenario of {}", file.case);
        prepare(&shipped().parse(&origin, &scenario.to_string())?, protocol, mutant)
    }

    /// Returns the times of one run, and that of its first fault.
    pub(super) fn timetable(&self, seed: u64) -> (Timetable, Micros) {
        let mut rng = Rng::new(seed, RngPurpose::Workload, u16::MAX);
        let mut draw = |length: Micros| {
            Micros::whole(i64::try_from(rng.below(1 << 40)).unwrap_or(0)).within(length)
        };
        let tick = self.tick();
        let begin = draw(tick);
        let clients = CREATED + draw(STARTS);
        let phase = draw(tick);
        // The leader counts its ticks from the begin of its service.
        let serving = self.events.iter().rfind(|seen| {
            seen.at < Micros::ZERO && seen.kind == "serving" && seen.detail("as") == Some("leader")
        });
        let phase = serving.map_or(phase, |seen| (-seen.at).within(tick));
        let earliest = self.commands.iter().map(|(at, ..)| *at).fold(Micros::ZERO, Micros::min);
        let zero = begin + ELECTED + tick.times((SET_UP - earliest).over(tick) + 1) + phase;
        let steps = self.steps.iter().map(|(when, _)| match *when {
            When::SetUp(at) => Some(begin + at),
            When::ClientsStart => Some(begin + clients),
            When::Recorded(at) => Some(zero + at),
            When::Within(at, length) => Some(zero + at + draw(length)),
            When::Maybe(at) => (draw(Micros::whole(2)) == Micros::ZERO).then_some(zero + at),
        });
        let steps = steps.map(|at| at.map(Micros::in_run)).collect();
        let until = (zero + self.until()).in_run();
        (Timetable { steps, operations: Vec::new(), until, is_checked: true }, zero)
    }

    /// The end of a run: a session can expire later than in the recording.
    pub(super) fn until(&self) -> Micros {
        self.end + self.tick().times(2)
    }
}
