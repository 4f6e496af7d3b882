//! A server has one thread: during a long command, all messages and timers wait.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

use sim_engine::{Duration, Event, Instant, LinkId, Ticket};

use super::Server;
use crate::redis::admin::Admin;
use crate::redis::process::ProcessFact;
use crate::redis::roles::{Port, Timer};
use crate::redis::{Cx, EventOf, Out};

/// The command that runs, and the events behind it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Blocking {
    pub(super) task: Option<Task>,
    inbox: VecDeque<EventOf>,
    /// The last time at which an event waited, by the monotonic clock.
    pub(super) last_delay: Option<Instant>,
}

impl Hash for Blocking {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.task, self.inbox.len()).hash(state);
    }
}

/// What ends the wait.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Task {
    /// The timer, after which the command takes effect.
    Running(Admin),
    /// The sync of the snapshot that the command has written.
    Syncing(Admin, Ticket),
}

/// What a server does about an event.
#[derive(Debug)]
pub(in crate::redis) enum Turn {
    /// It processes this event.
    Process(EventOf),
    /// It completes a command that has blocked it.
    Complete(Admin),
    /// Nothing for now.
    Wait,
}

impl Blocking {
    pub(super) fn is_active(&self) -> bool {
        self.task.is_some() || !self.inbox.is_empty()
    }

    fn defer(&mut self, event: EventOf) {
        if let Event::LinkUp(link) | Event::LinkDown { link, .. } = event
            && link.port != Port::Commands
        {
            // The replies to these would go to the next connection.
            self.inbox.retain(|earlier| !is_message_on(earlier, link));
        }
        self.inbox.push_back(event);
    }
}

fn is_message_on(event: &EventOf, wanted: LinkId<Port>) -> bool {
    matches!(event, Event::Received { link, .. } if *link == wanted && !link.is_dialed())
}

impl Server {
    /// Begins a command that takes time.
    pub(super) fn block(&mut self, admin: &Admin, length: Duration, out: &mut Out) {
        self.blocking.task = Some(Task::Running(admin.clone()));
        out.set_timer(Timer::Unblock, length);
    }

    /// Like [`block`](Self::block), for a command that is meant to be slow.
    pub(super) fn stall(&mut self, admin: &Admin, length: Duration, out: &mut Out) {
        self.block(admin, length, out);
        out.emit(ProcessFact::Blocked { command: admin.to_string(), length }.into());
    }

    /// Returns `true` while a command runs.
    pub(in crate::redis) const fn is_blocked(&self) -> bool {
        self.blocking.task.is_some()
    }

    /// Executes commands that have waited. Those behind one that blocks the server get their turn
    /// after it, and before the events that have arrived later.
    pub(super) fn run_in_order(&mut self, cx: &mut Cx<'_>, commands: Vec<Admin>, out: &mut Out) {
        let mut commands = commands.into_iter();
        while !self.is_blocked()
            && let Some(admin) = commands.next()
        {
            self.on_admin(cx, &admin, out);
        }
        for admin in commands.rev() {
            self.blocking.inbox.push_front(Event::Admin(admin));
        }
    }

    /// Decides what the server does about an event. Deferred events get one step each, in order.
    /// `is_held` means that the owner of the server waits for something else.
    pub(in crate::redis) fn turn(
        &mut self,
        cx: &Cx<'_>,
        event: EventOf,
        is_held: bool,
        out: &mut Out,
    ) -> Turn {
        let blocking = &mut self.blocking;
        let is_blocked = is_held || blocking.task.is_some();
        if !is_blocked && blocking.inbox.is_empty() {
            return Turn::Process(event);
        }
        blocking.last_delay = Some(cx.monotonic());
        let is_running = |task: &mut Task| matches!(task, Task::Running(_));
        let turn = match event {
            // Other threads and processes write the files.
            Event::Synced(_) | Event::DiskFailed => Turn::Process(event),
            Event::Timer(Timer::Unblock) => match blocking.task.take_if(is_running) {
                Some(Task::Running(admin)) => Turn::Complete(admin),
                Some(Task::Syncing(..)) | None => Turn::Wait,
            },
            Event::Timer(Timer::Inbox) if is_blocked => return Turn::Wait,
            Event::Timer(Timer::Inbox) => {
                blocking.inbox.pop_front().map_or(Turn::Wait, Turn::Process)
            }
            _ => {
                blocking.defer(event);
                return Turn::Wait;
            }
        };
        self.read_inbox_soon(out);
        turn
    }

    pub(in crate::redis) fn read_inbox_soon(&self, out: &mut Out) {
        if !self.blocking.inbox.is_empty() {
            out.set_timer(Timer::Inbox, Duration::ZERO);
        }
    }

    /// Returns `true` while a command blocks the server, or events that it has delayed still wait.
    pub(in crate::redis) fn defers_events(&self) -> bool {
        self.blocking.is_active()
    }

    /// The last time at which an event has waited for a command, by the monotonic clock.
    pub(in crate::redis) const fn last_delay(&self) -> Option<Instant> {
        self.blocking.last_delay
    }
}
