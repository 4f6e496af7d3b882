//! A node that executes the commands of the test.

mod notebook;

use std::fmt;

use serde::Deserialize;
use sim_engine::{
    Action, Delay, Detail, Duration, Effects, Ending, Event, EventKind, Fault, Instant, Link,
    Never, Node, NodeId, NodeList, NodeSpec, NodeView, Operation, Outcome, Payload, Recording,
    Reply, Rng, Role, RoleClass, Row, Selector, Spec, Standing, Step, StepContext, TimerSlot,
    Topics, Trace, Trigger,
};

pub(crate) use notebook::Notebook;

/// A command for a puppet.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(crate) enum Act {
    /// Send a word to a node.
    Send(u16, u8),
    /// Send a word without waiting for the disk.
    SendNow(u16, u8),
    /// Send a ball, which is returned this many times.
    Serve(u16, u64),
    /// Write a number to disk.
    Write(u32),
    /// Write a number, and emit a fact when it is on disk.
    WriteAndTell(u32),
    /// Write a number without waiting for it.
    WriteLazily(u32),
    /// Write and sync a number without waiting for it.
    WriteInBackground(u32),
    /// Report the numbers in memory.
    TellNotes,
    /// Set a timer to this many milliseconds.
    Set(Alarm, u64),
    /// Cancel a timer.
    Cancel(Alarm),
    /// Emit a number.
    Tell(u32),
    /// Emit a number without waiting for the disk.
    TellNow(u32),
    /// Emit the time of both clocks.
    Clocks,
    /// Become leader in this epoch.
    Lead(u64),
    /// Become follower.
    Follow,
    /// End the process.
    Halt,
}

/// The commands of one step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(crate) struct Do(pub(crate) Vec<Act>);

impl fmt::Display for Do {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}
impl sim_engine::Admin for Do {}

/// The timers: two plain ones, and keyed ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(crate) enum Alarm {
    A,
    B,
    For(u64),
}

impl sim_engine::Timer for Alarm {
    const PLAIN: u16 = 2;

    fn slot(self) -> TimerSlot {
        match self {
            Self::A => TimerSlot::Plain(0),
            Self::B => TimerSlot::Plain(1),
            Self::For(key) => TimerSlot::Keyed(0, key),
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::A => "a",
            Self::B => "b",
            Self::For(_) => "for",
        }
    }

    fn named(name: &str) -> Option<Self> {
        [Self::A, Self::B, Self::For(0)].into_iter().find(|alarm| alarm.name() == name)
    }
}

/// The topic of words and of emitted numbers.
pub(crate) const WORDS: Topics = Topics::one(3);

/// The messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Note {
    Word(u8),
    Ball(u64),
    Ask(u32),
    Answer(u32),
}

impl Payload for Note {
    fn kind(&self) -> &'static str {
        match self {
            Self::Word(_) => "Word",
            Self::Ball(_) => "Ball",
            Self::Ask(_) => "Ask",
            Self::Answer(_) => "Answer",
        }
    }

    fn bytes(&self) -> u32 {
        8
    }

    fn epoch(&self) -> Option<u64> {
        None
    }

    /// Covers a topic, no topic, and unspecified content.
    fn topics(&self) -> Topics {
        match self {
            Self::Word(_) => WORDS,
            Self::Ball(_) => Topics::OTHER,
            Self::Ask(_) | Self::Answer(_) => Topics::UNKNOWN,
        }
    }

    /// Only words can be corrupted without detection.
    fn corrupted(&self, rng: &mut Rng) -> Option<Self> {
        let Self::Word(n) = self else { return None };
        u8::try_from(rng.below(8)).ok().map(|bit| Self::Word(n ^ 1 << bit))
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Word(n) => write!(f, "Word {n}"),
            Self::Ball(n) => write!(f, "Ball {n}"),
            Self::Ask(n) => write!(f, "Ask {n}"),
            Self::Answer(n) => write!(f, "Answer {n}"),
        }
    }
}

/// The facts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum News {
    Woke { notes: Vec<u32> },
    Told(u32),
    OnDisk(u64),
    DiskFailed,
    Rang(Alarm),
    Clocks(Instant, Instant),
}

impl sim_engine::Fact for News {
    fn name(&self) -> &'static str {
        match self {
            Self::Woke { .. } => "woke",
            Self::Told(_) => "told",
            Self::OnDisk(_) => "on-disk",
            Self::DiskFailed => "disk-failed",
            Self::Rang(_) => "rang",
            Self::Clocks(..) => "sees",
        }
    }

    fn details(&self) -> Vec<(&'static str, Detail)> {
        let text = match self {
            Self::Woke { notes } => format!("{notes:?}"),
            Self::Told(n) => n.to_string(),
            Self::OnDisk(n) => n.to_string(),
            Self::DiskFailed => String::new(),
            Self::Rang(alarm) => format!("{alarm:?}"),
            Self::Clocks(wall, monotonic) => format!("{wall}, {monotonic}"),
        };
        vec![("", Detail::Text(text))]
    }

    fn weight(&self) -> u8 {
        10
    }

    fn caption(&self) -> Option<sim_engine::Caption> {
        None
    }

    fn topics(&self) -> Topics {
        if matches!(self, Self::Told(_)) { WORDS } else { Topics::UNKNOWN }
    }
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub(crate) enum Kind {
    Server,
    Client,
}

impl Role for Kind {
    fn kind(&self) -> &'static str {
        match self {
            Self::Server => "server",
            Self::Client => "client",
        }
    }

    fn is_client(&self) -> bool {
        *self == Self::Client
    }
}

/// The node under test.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Puppet {
    pub(crate) notebook: Notebook,
    pub(crate) leads: bool,
    pub(crate) epoch: u64,
}

impl Node for Puppet {
    type Config = ();
    type Role = Kind;
    type Message = Note;
    type Port = Never;
    type Timer = Alarm;
    type Durable = Notebook;
    type Command = Operation;
    type Admin = Do;
    type Fact = News;

    fn boot(_: &StepContext<'_, Self>, durable: &Notebook) -> Self {
        Self { notebook: durable.clone(), leads: false, epoch: 0 }
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        effects: &mut Effects<Self>,
    ) {
        match event {
            Event::Started => effects.emit(News::Woke { notes: self.notebook.0.clone() }),
            Event::Admin(Do(acts)) => {
                for act in acts {
                    self.act(&act, cx, effects);
                }
            }
            Event::Message { from, message } => match message {
                Note::Ball(0) | Note::Word(_) => {}
                Note::Ball(n) => effects.send(from, Note::Ball(n - 1)),
                Note::Ask(n) => effects.send(from, Note::Answer(n)),
                Note::Answer(n) => {
                    effects.finish(sim_engine::OpId(n), Ending::Ok(Reply::Done));
                }
            },
            Event::Timer(alarm) => effects.emit(News::Rang(alarm)),
            Event::Synced(ticket) => effects.emit(News::OnDisk(ticket.0)),
            Event::DiskFailed => effects.emit(News::DiskFailed),
            // Clients send their requests to node 0, but complete reads themselves.
            Event::Command { op, command: Operation::Read { .. } } => {
                effects.finish(op, Ending::Ok(Reply::Value(None)));
            }
            Event::Command { op, .. } => effects.send(NodeId::new(0), Note::Ask(op.0)),
        }
    }

    fn reread(&mut self, durable: &Notebook) {
        self.notebook.clone_from(durable);
    }

    fn standing(&self) -> Standing {
        let role = if self.leads { "leader" } else { "follower" };
        let class = if self.leads { RoleClass::Leader } else { RoleClass::Follower };
        Standing { role, class, leads: self.leads, epoch: self.epoch }
    }

    fn view(&self) -> NodeView {
        let value = format!("{:?}", self.notebook.0);
        NodeView { cells: Vec::new(), rows: vec![Row::plain("notes", value)] }
    }
}

impl Puppet {
    fn act(&mut self, act: &Act, cx: &StepContext<'_, Self>, effects: &mut Effects<Self>) {
        match *act {
            Act::Send(to, n) => effects.send(NodeId::new(to), Note::Word(n)),
            Act::SendNow(to, n) => effects.send_now(NodeId::new(to), Note::Word(n)),
            Act::Serve(to, n) => effects.send(NodeId::new(to), Note::Ball(n)),
            Act::Write(n) => effects.persist(&mut self.notebook, n),
            Act::WriteAndTell(n) => {
                effects.persist_with_ticket(&mut self.notebook, n);
            }
            Act::WriteLazily(n) => effects.persist_lazily(&mut self.notebook, n),
            Act::WriteInBackground(n) => {
                effects.persist_in_background(&mut self.notebook, n);
            }
            Act::TellNotes => effects.emit(News::Woke { notes: self.notebook.0.clone() }),
            Act::Set(alarm, ms) => effects.set_timer(alarm, Duration::millis(ms)),
            Act::Cancel(alarm) => effects.cancel_timer(alarm),
            Act::Tell(n) => effects.emit(News::Told(n)),
            Act::TellNow(n) => effects.emit_now(News::Told(n)),
            Act::Clocks => effects.emit(News::Clocks(cx.local_now(), cx.monotonic())),
            Act::Lead(epoch) => (self.leads, self.epoch) = (true, epoch),
            Act::Follow => self.leads = false,
            Act::Halt => effects.halt(),
        }
    }
}

/// Servers `n0`, `n1` ..., followed by clients `c0`, `c1` ...
pub(crate) fn node_list(servers: u16, clients: u16) -> NodeList<Kind> {
    let node_spec = |sign: &str, n: u16, role: Kind| NodeSpec {
        name: format!("{sign}{n}"),
        kind: role.kind().to_owned(),
        role,
        place: Some(format!("room-{}", n % 2)),
        is_client: role.is_client(),
    };
    let servers = (0..servers).map(|n| node_spec("n", n, Kind::Server));
    let clients = (0..clients).map(|n| node_spec("c", n, Kind::Client));
    NodeList::new(servers.chain(clients).collect())
}

/// Returns a run of one second with a message delay of 5 ms and a full trace.
pub(crate) fn spec(servers: u16, clients: u16) -> Spec<Puppet> {
    let mut spec = Spec::new(1, (), node_list(servers, clients), Duration::secs(1));
    spec.link = Link::clean(Delay::Fixed(Duration::millis(5)));
    spec.recording = Recording::Everything;
    spec
}

pub(crate) fn at(ms: u64) -> Instant {
    Instant::ZERO + Duration::millis(ms)
}

pub(crate) fn whom(name: &str) -> Selector {
    Selector::parse(name)
}

pub(crate) fn step<A>(trigger: Trigger, action: Action<A>) -> Step<A> {
    Step { trigger, ..Step::at(Instant::ZERO, action) }
}

/// Returns a step that sends commands to nodes at a time in milliseconds.
pub(crate) fn tell(ms: u64, nodes: &str, acts: impl Into<Vec<Act>>) -> Step<Do> {
    let command = Do(acts.into());
    step(Trigger::At(at(ms)), Action::Admin { nodes: whom(nodes), command })
}

/// Returns a step that injects a fault at a time in milliseconds.
pub(crate) fn inject<A>(ms: u64, fault: Fault<Selector>) -> Step<A> {
    step(Trigger::At(at(ms)), Action::Fault(fault))
}

pub(crate) fn crash<A>(ms: u64, node: &str) -> Step<A> {
    inject(
        ms,
        Fault::Crash(sim_engine::faults::Crash {
            nodes: vec![whom(node)],
            of: sim_engine::faults::CrashOf::Machine,
        }),
    )
}

pub(crate) fn restart<A>(ms: u64, node: &str) -> Step<A> {
    inject(ms, Fault::Restart(sim_engine::faults::Restart { nodes: vec![whom(node)] }))
}

pub(crate) fn partition<A>(ms: u64, groups: &[&[&str]]) -> Step<A> {
    let groups = groups.iter().map(|group| group.iter().map(|name| whom(name)).collect()).collect();
    inject(ms, Fault::Partition(sim_engine::faults::Partition { groups }))
}

/// Runs these steps with this number of servers and clients.
pub(crate) fn play(servers: u16, clients: u16, steps: Vec<Step<Do>>) -> (Outcome, Trace) {
    let mut spec = spec(servers, clients);
    spec.steps = steps;
    sim_engine::Simulation::new(spec).run()
}

/// Returns the deliveries, losses, facts, completed operations and crashes of a run, one per line.
/// The facts of the first starts are omitted.
pub(crate) fn lines(trace: &Trace) -> Vec<String> {
    let name = |id: NodeId| trace.node_list.name(id);
    let label = |wanted| {
        let sent = trace.events.iter().find(|event| event.id == wanted)?;
        match &sent.what {
            EventKind::Sent { label, .. } => Some(label.as_str()),
            EventKind::Duplicated { .. } => Some("a copy"),
            _ => None,
        }
    };
    let line = |event: &sim_engine::TraceEvent| {
        let node = event.node.map(name).unwrap_or_default();
        let what = match &event.what {
            EventKind::Delivered { message, from } => {
                format!("{node} gets {} from {}", label(*message)?, name(*from))
            }
            EventKind::Dropped { message, to, why } => {
                format!("{node} loses {} for {}: {}", label(*message)?, name(*to), why.words())
            }
            EventKind::Fact(fact) if fact.name == "woke" && event.at == Instant::ZERO => {
                return None;
            }
            EventKind::Fact(fact) => {
                format!("{node} {} {}", fact.name, fact.details_text(&trace.node_list))
            }
            EventKind::Finished { op, .. } => format!("{node} ends {}", op.0),
            EventKind::Crashed { death: sim_engine::CrashCause::Halt, .. } => {
                format!("{node} exits")
            }
            EventKind::Crashed { writes_lost, .. } => {
                format!("{node} crashes and loses {writes_lost}")
            }
            EventKind::DiskFailed { writes_lost } => format!("{node} has lost {writes_lost}"),
            _ => return None,
        };
        Some(format!("{} {what}", event.at.to_string().trim_end_matches(" ms")))
    };
    trace.events.iter().filter_map(line).collect()
}

/// Returns how often faults of a kind were injected and took effect.
pub(crate) fn fault_count(outcome: &Outcome, kind: &str) -> (u64, u64) {
    let count = outcome.faults.iter().find(|count| count.kind == kind);
    count.map_or((0, 0), |count| (count.injected, count.effective))
}

/// Checks that each sent message was delivered, was dropped, or is in flight.
pub(crate) fn balanced(outcome: &Outcome) {
    let messages = outcome.messages;
    assert_eq!(messages.sent, messages.delivered + messages.dropped + messages.in_flight);
}
