//! The workloads of the throughput example and of the benchmarks.

use std::fmt;

use serde::Deserialize;
use sim_engine::faults::{Clear, DelayFault, Duplication, Loss, Partition};
use sim_engine::{
    Action, Delay, Duration, Effects, Event, Fault, Instant, Link, Never, Node, NodeId, NodeList,
    NodeSpec, NodeView, Operation, Outcome, Payload, Recording, Role, RoleClass, Selector,
    Simulation, Spec, Standing, Step, StepContext, Timer, TimerSlot,
};

/// The behavior of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
enum Behavior {
    /// Sends a message with this number and returns every reply.
    Serve(u64),
    /// Returns every message with its number reduced by 1.
    Return,
    /// Sends a heartbeat to all others every 50 ms.
    Lead,
    /// Replies to heartbeats.
    Answer,
    /// Sends five messages to random nodes every 100 ms.
    Gossip,
    /// Does nothing.
    Sleep,
}

impl Role for Behavior {
    fn kind(&self) -> &'static str {
        "node"
    }
    fn is_client(&self) -> bool {
        false
    }
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Message {
    Ball(u64),
    Beat(u64),
    Echo(u64),
    Gossip(u64),
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())
    }
}

impl Payload for Message {
    fn kind(&self) -> &'static str {
        match self {
            Self::Ball(_) => "Ball",
            Self::Beat(_) => "Beat",
            Self::Echo(_) => "Echo",
            Self::Gossip(_) => "Gossip",
        }
    }
    fn bytes(&self) -> u32 {
        16
    }
    fn epoch(&self) -> Option<u64> {
        None
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Tick;

impl Timer for Tick {
    const PLAIN: u16 = 1;
    fn slot(self) -> TimerSlot {
        TimerSlot::Plain(0)
    }
    fn name(self) -> &'static str {
        "tick"
    }
    fn named(name: &str) -> Option<Self> {
        (name == "tick").then_some(Self)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct BenchNode {
    behavior: Behavior,
    number: u64,
}

impl Node for BenchNode {
    type Config = ();
    type Role = Behavior;
    type Message = Message;
    type Port = Never;
    type Timer = Tick;
    type Durable = ();
    type Command = Operation;
    type Admin = Never;
    type Fact = Never;

    fn boot(cx: &StepContext<'_, Self>, (): &()) -> Self {
        Self { behavior: cx.node_spec().role, number: 0 }
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        out: &mut Effects<Self>,
    ) {
        // Most events are messages; the others are handled in a function that is not inlined.
        if let Event::Message { from, message } = event {
            self.on_message(from, message, out);
        } else {
            self.on_other(cx, &event, out);
        }
    }

    fn standing(&self) -> Standing {
        Standing { role: "node", class: RoleClass::Follower, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }
}

impl BenchNode {
    #[inline(never)]
    fn on_other(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: &Event<Self>,
        out: &mut Effects<Self>,
    ) {
        match event {
            Event::Timer(Tick) => self.on_tick(cx, out),
            Event::Started => self.on_started(cx, out),
            Event::Message { .. }
            | Event::Received { .. }
            | Event::LinkUp(_)
            | Event::LinkDown { .. }
            | Event::Command { .. }
            | Event::Synced(_)
            | Event::DiskFailed => {}
            Event::Admin(never) => match *never {},
        }
    }

    fn on_started(&mut self, cx: &mut StepContext<'_, Self>, out: &mut Effects<Self>) {
        match self.behavior {
            Behavior::Serve(n) => out.send(NodeId::new(1), Message::Ball(n - 1)),
            Behavior::Lead => out.set_timer(Tick, Duration::millis(50)),
            Behavior::Gossip => {
                let first = cx.choose(Duration::millis(100).as_nanos());
                out.set_timer(Tick, Duration::nanos(first));
            }
            Behavior::Return | Behavior::Answer | Behavior::Sleep => {}
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, out: &mut Effects<Self>) {
        match message {
            Message::Ball(0) | Message::Echo(_) => {}
            Message::Ball(n) => out.send(from, Message::Ball(n - 1)),
            Message::Beat(term) => {
                self.number = term;
                out.send(from, Message::Echo(term));
            }
            Message::Gossip(n) => self.number = self.number.max(n) + 1,
        }
    }

    fn on_tick(&mut self, cx: &mut StepContext<'_, Self>, out: &mut Effects<Self>) {
        if self.behavior == Behavior::Lead {
            for peer in cx.node_list().ids().skip(1) {
                out.send(peer, Message::Beat(self.number));
            }
            self.number += 1;
            return out.set_timer(Tick, Duration::millis(50));
        }
        let me = cx.id().number();
        let others = u64::from(u16::try_from(cx.node_list().len()).unwrap_or(u16::MAX)) - 1;
        for _ in 0..5 {
            let index = u16::try_from(cx.choose(others)).unwrap_or(0);
            let peer = NodeId::new(if index >= me { index + 1 } else { index });
            out.send(peer, Message::Gossip(self.number));
        }
        out.set_timer(Tick, Duration::millis(100));
    }
}

/// Runs nodes with these behaviors.
fn run(
    behaviors: impl Iterator<Item = Behavior>,
    length: Duration,
    delay: Delay,
    how: (u64, Recording),
) -> Outcome {
    run_through(Vec::new(), behaviors, length, delay, how)
}

/// Runs nodes with these behaviors and faults.
fn run_through(
    steps: Vec<Step<Never>>,
    behaviors: impl Iterator<Item = Behavior>,
    length: Duration,
    delay: Delay,
    (seed, recording): (u64, Recording),
) -> Outcome {
    let node_spec = |(n, role)| NodeSpec {
        name: format!("n{n}"),
        kind: "node".to_owned(),
        role,
        place: None,
        is_client: false,
    };
    let node_list = NodeList::new(
        (0..)
            .zip(behaviors)
            .map(|(n, behavior): (u32, Behavior)| node_spec((n, behavior)))
            .collect(),
    );
    let link = Link::clean(delay);
    let spec: Spec<BenchNode> = Spec::new(seed, (), node_list, length);
    Simulation::new(Spec { link, recording, steps, ..spec }).run().0
}

/// Two nodes exchange one message `n` times, with a delay of 1 ms.
pub(crate) fn pingpong(n: u64, how: (u64, Recording)) -> Outcome {
    let behaviors = [Behavior::Serve(n), Behavior::Return];
    let delay = Delay::Fixed(Duration::millis(1));
    run(behaviors.into_iter(), Duration::millis(n + 1), delay, how)
}

/// A leader sends heartbeats to four followers.
pub(crate) fn heartbeat(seconds: u64, how: (u64, Recording)) -> Outcome {
    let behaviors = std::iter::once(Behavior::Lead).chain(std::iter::repeat_n(Behavior::Answer, 4));
    run(behaviors, Duration::secs(seconds), jittered(), how)
}

/// Returns the same after faults of all links in the first 250 ms, which measures the cost of
/// faults that have ended.
pub(crate) fn recovered(seconds: u64, how: (u64, Recording)) -> Outcome {
    let from = None;
    let to = None;
    let per_million = 100_000;
    let slow = Delay::Fixed(Duration::millis(20));
    let faults = [
        Fault::Partition(Partition { groups: vec![vec![Selector::Node(NodeId::new(0))]] }),
        Fault::Delay(DelayFault { from: None, to: None, delay: slow }),
        Fault::Loss(Loss { from: None, to: None, per_million }),
        Fault::Duplicate(Duplication { from, to, per_million }),
    ];
    let ends = [Fault::Heal, Fault::Clear(Clear::Everything)];
    let step =
        |ms| move |fault| Step::at(Instant::ZERO + Duration::millis(ms), Action::Fault(fault));
    let steps = faults.into_iter().map(step(60)).chain(ends.into_iter().map(step(250)));
    let behaviors = std::iter::once(Behavior::Lead).chain(std::iter::repeat_n(Behavior::Answer, 4));
    run_through(steps.collect(), behaviors, Duration::secs(seconds), jittered(), how)
}

/// Nodes that do nothing for an hour.
pub(crate) fn idle(nodes: u16, how: (u64, Recording)) -> Outcome {
    let behaviors = std::iter::repeat_n(Behavior::Sleep, usize::from(nodes));
    run(behaviors, Duration::secs(3_600), jittered(), how)
}

/// Nodes that send messages to random others.
pub(crate) fn broadcast(nodes: u16, seconds: u64, how: (u64, Recording)) -> Outcome {
    let behaviors = std::iter::repeat_n(Behavior::Gossip, usize::from(nodes));
    run(behaviors, Duration::secs(seconds), jittered(), how)
}

fn jittered() -> Delay {
    Delay::Uniform { min: Duration::millis(1), max: Duration::millis(10) }
}
