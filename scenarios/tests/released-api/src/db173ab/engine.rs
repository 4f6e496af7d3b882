//! A node without the kit, run by the engine alone.

use std::fmt;

use serde::Deserialize;
use sim_engine::faults::{Clear, DelayFault, Duplication, Loss, Partition};
use sim_engine::{
    Action, Caption, Cell, Delay, Detail, DiskSpec, Duration, Effect, Effects, End, Ending, Event,
    Exemption, Fact, FactView, Fault, Instant, Invariant, InvariantResult, Key, Lexicon, Link,
    Look, Mark, Never, Node, NodeHarness, NodeId, NodeList, NodeSpec, NodeView, Operation, Outcome,
    Payload, PlannedOperation, Reads, Recording, Reply, Role, RoleClass, Row, Selector, Setting,
    Simulation, Spec, Standing, Status, Step, StepContext, Stopped, Tone, Trace, TraceEvent,
    Trigger, Violation, ViolationRecord,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub struct Peer;

impl Role for Peer {
    fn kind(&self) -> &'static str {
        "peer"
    }

    fn is_client(&self) -> bool {
        false
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Ping(u64);

impl fmt::Display for Ping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Ping {}", self.0)
    }
}

impl Payload for Ping {
    fn kind(&self) -> &'static str {
        "Ping"
    }

    fn bytes(&self) -> u32 {
        8
    }

    fn epoch(&self) -> Option<u64> {
        None
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, protocols::kit::Timer)]
pub enum Alarm {
    Round,
    Suspicion(u16),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Received;

impl Fact for Received {
    fn name(&self) -> &'static str {
        "received"
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        Vec::new()
    }

    fn weight(&self) -> u8 {
        10
    }

    fn caption(&self) -> Option<Caption> {
        Some(Caption { template: "{node} receives a ping.", values: self.details() })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Pinger {
    highest: u64,
}

impl Node for Pinger {
    type Config = ();
    type Role = Peer;
    type Message = Ping;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Operation;
    type Admin = Never;
    type Fact = Received;

    fn boot(_: &StepContext<'_, Self>, (): &()) -> Self {
        Self { highest: 0 }
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        out: &mut Effects<Self>,
    ) {
        match event {
            Event::Started => out.set_timer(Alarm::Round, Duration::millis(1 + cx.choose(50))),
            Event::Message { from: _, message } | Event::Received { link: _, message } => {
                self.highest = self.highest.max(message.0);
                out.emit(Received);
            }
            Event::Timer(_) => {
                for peer in cx.node_list().ids().filter(|peer| *peer != cx.id()) {
                    out.send(peer, Ping(self.highest + 1));
                }
            }
            Event::Command { op, command } => out.finish(op, ending(command)),
            Event::Admin(never) => match never {},
            Event::LinkUp(_)
            | Event::LinkDown { link: _, why: _ }
            | Event::Synced(_)
            | Event::DiskFailed => {}
        }
    }

    fn standing(&self) -> Standing {
        Standing { role: "peer", class: RoleClass::Follower, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        let cell = Cell { index: 1, value: "x".to_owned(), epoch: 1, committed: true };
        let value = self.highest.to_string();
        let row = Row { name: "highest", value, tone: Tone::Plain, of: None };
        NodeView { cells: vec![cell], rows: vec![row] }
    }
}

fn ending(operation: Operation) -> Ending {
    match operation {
        Operation::Read { key: _ } => Ending::Ok(Reply::Value(None)),
        Operation::Write { key: _, value: _ } => Ending::Ok(Reply::Done),
        Operation::Append { key: _, value } => Ending::Ok(Reply::List(vec![value])),
        Operation::Cas { key: _, old: _, new: _ }
        | Operation::Increment { key: _ }
        | Operation::Acquire { lock: _ }
        | Operation::Release { lock: _ }
        | Operation::Transfer { from: _, to: _, amount: _ } => Ending::Failed("unsupported"),
        Operation::Custom(_) => Ending::Unknown("timeout"),
    }
}

#[derive(Debug, Default)]
pub struct Bounded(u64);

impl Invariant<Pinger> for Bounded {
    fn name(&self) -> &'static str {
        "bounded"
    }

    fn reads(&self, (): &()) -> Reads {
        Reads::STEPS
    }

    fn look(&mut self, look: &Look<'_, Pinger>) -> Result<(), Violation> {
        self.0 += 1;
        match look.sent().find(|(_, _, ping)| ping.0 > 100) {
            Some((event, ..)) => Err(Violation::new("a ping exceeds 100", [event])),
            None => Ok(()),
        }
    }

    fn at_end(&mut self, _: &End<'_, Pinger>) -> Result<(), Violation> {
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.0
    }
}

fn node_list() -> NodeList<Peer> {
    let node_spec = |name: &str| NodeSpec {
        name: name.to_owned(),
        kind: "peer".to_owned(),
        role: Peer,
        place: None,
        is_client: false,
    };
    NodeList::new(vec![node_spec("a"), node_spec("b")])
}

fn steps() -> Vec<Step<Never>> {
    let delay = Delay::Fixed(Duration::millis(20));
    let faults = [
        Fault::Partition(Partition { groups: vec![vec![Selector::Node(NodeId::new(0))]] }),
        Fault::Delay(DelayFault { from: None, to: None, delay }),
        Fault::Loss(Loss { from: None, to: None, per_million: 1_000 }),
        Fault::Duplicate(Duplication { from: None, to: None, per_million: 1_000 }),
        Fault::Heal,
        Fault::Clear(Clear::Everything),
    ];
    let mark = Step {
        trigger: Trigger::Previous,
        after: Duration::ZERO,
        bind: Vec::new(),
        action: Action::Mark,
        lasts: None,
        repeat: None,
        say: None,
        may_miss: false,
    };
    let step = |fault| Step::at(Instant::ZERO, Action::Fault(fault));
    faults.into_iter().map(step).chain([mark]).collect()
}

pub fn simulate(seed: u64, key: Key) -> (Outcome, Trace) {
    let delay = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(5) };
    let operation = Operation::Read { key };
    let spec = Spec::<Pinger> {
        seed,
        config: (),
        node_list: node_list(),
        lexicon: Lexicon { epoch: "epoch", epoch_sign: "", cells: "Log" },
        durables: vec![(), ()],
        late: Vec::new(),
        link: Link { delay, loss: 0, duplication: 0 },
        topology: None,
        disk: DiskSpec { sync: delay },
        steps: steps(),
        operations: vec![PlannedOperation { at: Instant::ZERO, client: NodeId::new(0), operation }],
        mutant: None,
        invariants: vec![Box::new(Bounded::default())],
        until: Instant::ZERO + Duration::secs(1),
        events_max: 10_000,
        recording: Recording::Everything,
    };
    let mut simulation = Simulation::new(spec);
    simulation.reseed_after(Instant::ZERO, seed + 1);
    simulation.run()
}

pub fn usual_spec() -> Spec<Pinger> {
    Spec::new(1, (), node_list(), Duration::secs(1))
}

pub fn visible_effects_of_start() -> usize {
    let mut harness = NodeHarness::<Pinger>::new((), node_list(), NodeId::new(0));
    let mut node = harness.boot(&());
    let is_visible = |effect: &Effect<Pinger>| match effect {
        Effect::Send { to: _, message: _ }
        | Effect::SendNow { to: _, message: _ }
        | Effect::Transmit { link: _, message: _ }
        | Effect::TransmitNow { link: _, message: _ }
        | Effect::Dial { to: _, port: _ }
        | Effect::Close(_)
        | Effect::Finish { op: _, ending: _ }
        | Effect::Emit(_)
        | Effect::EmitNow(_) => true,
        Effect::SetTimer { timer: _, after: _ }
        | Effect::CancelTimer(_)
        | Effect::Persist { delta: _, force: _, ticket: _ }
        | Effect::Halt => false,
    };
    harness.step(&mut node, Event::Started).into_iter().filter(is_visible).count()
}

pub fn is_clean(outcome: &Outcome) -> bool {
    let is_complete = match outcome.stopped {
        Stopped::Time | Stopped::Quiet => true,
        Stopped::EventLimit | Stopped::MailLimit => false,
    };
    let is_kept = |result: &InvariantResult| match result.status() {
        Status::Held | Status::NotExercised | Status::Suspended => true,
        Status::Violated | Status::Undecided => false,
    };
    is_complete && outcome.invariants.iter().all(is_kept) && outcome.history.counts().unknown == 0
}

pub fn violation_at(event: &TraceEvent) -> InvariantResult {
    let TraceEvent { id, at, node: _, cause, what: _ } = *event;
    let witness = cause.into_iter().collect();
    let violation = ViolationRecord { at, event: id, why: String::new(), witness, exemption: None };
    InvariantResult {
        name: "bounded",
        exercised: 1,
        violation: Some(violation),
        suspended: None,
        is_undecided: false,
    }
}

pub fn fact_view() -> FactView {
    FactView { name: "received", details: Vec::new(), weight: 10, caption: None, mark: Mark::None }
}

pub const EXEMPTION: Exemption = Exemption { invariant: "bounded", reason: "pings are repeated" };
pub const SETTING: Setting = Setting { name: "rounds", values: &["1", "2"], reason: "both work" };
