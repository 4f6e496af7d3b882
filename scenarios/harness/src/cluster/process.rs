//! A user's server without its types.
//!
//! The engine is compiled for [`Process`], once, in this crate. An edit of a test then compiles
//! only this file for the user's types.

use std::any::Any;
use std::fmt::{self, Debug};
use std::sync::Arc;
use std::time::Duration;

use sim_engine::{DiskError, Rng, RngPurpose};

use super::calls::Call;
use super::hosting::{DiskFaults, Link, LinkEvent, Port};
use super::server::{Action, Context, Request, Server, Situation};

/// The most wake-ups in a row that ask for the next one at a time that has passed.
const OVERDUE_MAX: u32 = 1_000;

/// A message of any server.
pub(super) trait AnyMessage: Any + Debug {
    fn label(&self) -> String;
    fn duplicate(&self) -> Message;
}

/// A record of any server.
pub(super) trait AnyRecord: Any + Debug {
    fn label(&self) -> String;
    fn is_checked(&self) -> bool;
    fn noticed_fault(&self) -> Option<DiskError>;
    fn torn(&self, random: u64) -> Option<Record>;
}

pub(super) type Message = Box<dyn AnyMessage>;
pub(super) type Record = Arc<dyn AnyRecord>;

/// The constants of a type of servers, and how to create one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Program {
    pub(super) tick: Duration,
    pub(super) is_ordered: bool,
    pub(super) create: fn(Situation, &[Record]) -> Box<dyn Process>,
}

impl Program {
    pub(super) const fn of<S: Server>() -> Self {
        Self { tick: S::TICK, is_ordered: S::IS_ORDERED, create: Typed::<S>::create }
    }
}

/// The clocks and the disk of a server in a step.
#[derive(Clone, Copy)]
pub(super) struct MachineState {
    pub(super) monotonic: Duration,
    pub(super) wall: Duration,
    pub(super) disk: DiskFaults,
}

/// The reason for a step. Each has its method of [`Server`].
pub(super) enum Input {
    Boot { seed: u64 },
    Tick,
    Wake,
    Action(Call),
    Request(Request),
    Message { from: u64, message: Message },
    Connected { peer: u64 },
    Synced { token: u64 },
    Link(Link, LinkEvent<Message>),
}

/// A server with its context.
pub(super) trait Process {
    fn take(&mut self, machine: MachineState, input: Input);
    /// Moves the actions so far to the end of a list.
    fn release(&mut self, actions: &mut Vec<Action<Message, Record>>);
    /// The time of the wake-up that it has asked for.
    fn wake(&self) -> Option<Duration>;
    /// Drops the server, after its panic.
    fn stop(&mut self);
    /// `None` before the first step, and after a panic.
    fn server(&self) -> Option<&dyn Any>;
    fn leads(&self) -> Option<u64>;
    fn listens(&self, port: Port) -> bool;
    fn state(&self) -> Vec<(&'static str, String)>;
}

struct Typed<S: Server> {
    server: Option<S>,
    context: Context<S>,
    overdue_wakes: u32,
}

impl<S: Server> Typed<S> {
    fn create(situation: Situation, disk: &[Record]) -> Box<dyn Process> {
        let records = disk.iter().map(|record| Arc::clone(typed_record::<S>(record)));
        let context = Context::new(situation, records.collect());
        Box::new(Self { server: None, context, overdue_wakes: 0 })
    }
}

impl<S: Server> Process for Typed<S> {
    fn take(&mut self, machine: MachineState, input: Input) {
        let cx = &mut self.context;
        cx.now = machine.monotonic;
        cx.wall_clock = machine.wall;
        cx.disk_faults = machine.disk;
        let Some(server) = &mut self.server else {
            let Input::Boot { seed } = input else { unreachable!("a panic halts the node") };
            cx.rng = Rng::new(seed, RngPurpose::Choice, 0);
            let records = cx.records.iter().map(|record| (**record).clone()).collect();
            self.server = Some(S::boot(cx, records));
            return;
        };
        match input {
            Input::Boot { .. } => unreachable!("each boot creates a process"),
            Input::Tick => server.on_tick(cx),
            Input::Wake => wake_if_due(server, cx, &mut self.overdue_wakes),
            Input::Action(action) => server.on_action(cx, action),
            Input::Request(request) => server.on_request(cx, request),
            Input::Message { from, message } => {
                server.on_message(cx, from, typed_message::<S>(message));
            }
            Input::Connected { peer } => server.on_connected(cx, peer),
            Input::Synced { token } => server.on_synced(cx, token),
            Input::Link(link, event) => server.on_link(cx, link, event.map(typed_message::<S>)),
        }
    }

    fn release(&mut self, actions: &mut Vec<Action<Message, Record>>) {
        let any_message = |message| -> Message { Box::new(MessageOf::<S>(message)) };
        let any_record = |record| -> Record { Arc::new(RecordOf::<S>(record)) };
        let typed = self.context.actions.drain(..);
        actions.extend(typed.map(|action| action.map(any_message, any_record)));
    }

    fn wake(&self) -> Option<Duration> {
        self.context.wake
    }

    fn stop(&mut self) {
        self.server = None;
    }

    fn server(&self) -> Option<&dyn Any> {
        Some(self.server.as_ref()?)
    }

    fn leads(&self) -> Option<u64> {
        self.server.as_ref()?.leads()
    }

    fn listens(&self, port: Port) -> bool {
        self.server.as_ref().is_some_and(|server| server.listens(port))
    }

    fn state(&self) -> Vec<(&'static str, String)> {
        self.server.as_ref().map(S::state).unwrap_or_default()
    }
}

/// The timer can expire early, if the clock has begun to drift. It is then set again.
fn wake_if_due<S: Server>(server: &mut S, cx: &mut Context<S>, overdue: &mut u32) {
    let now = cx.now;
    if cx.wake.take_if(|time| *time <= now).is_none() {
        return;
    }
    server.on_wake(cx);
    *overdue = if cx.wake.is_some_and(|time| time <= now) { *overdue + 1 } else { 0 };
    assert!(
        *overdue < OVERDUE_MAX,
        "`Context::wake_at` got a time that has passed, in {OVERDUE_MAX} wake-ups in a row; \
         it takes a time of `Context::now`, not a delay"
    );
}

const ONE_TYPE: &str = "all servers of a run have one type";

struct MessageOf<S: Server>(S::Message);

fn typed_message<S: Server>(message: Message) -> S::Message {
    let any: Box<dyn Any> = message;
    any.downcast::<MessageOf<S>>().expect(ONE_TYPE).0
}

impl<S: Server> Debug for MessageOf<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<S: Server> AnyMessage for MessageOf<S> {
    fn label(&self) -> String {
        S::label(&self.0)
    }

    fn duplicate(&self) -> Message {
        Box::new(Self(self.0.clone()))
    }
}

struct RecordOf<S: Server>(Arc<S::Record>);

pub(super) fn typed_record<S: Server>(record: &Record) -> &Arc<S::Record> {
    let any: &dyn Any = &**record;
    &any.downcast_ref::<RecordOf<S>>().expect(ONE_TYPE).0
}

#[inline]
pub(super) fn typed_server<S: Server>(server: &dyn Any) -> &S {
    server.downcast_ref().expect(ONE_TYPE)
}

impl<S: Server> Debug for RecordOf<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<S: Server> AnyRecord for RecordOf<S> {
    fn label(&self) -> String {
        S::record_label(&self.0)
    }

    fn is_checked(&self) -> bool {
        S::is_checked(&self.0)
    }

    fn noticed_fault(&self) -> Option<DiskError> {
        S::noticed_fault(&self.0)
    }

    fn torn(&self, random: u64) -> Option<Record> {
        Some(Arc::new(Self(Arc::new(S::torn(&self.0, random)?))))
    }
}
