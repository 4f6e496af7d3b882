//! The agent of an instance. It owns the service, and writes it until the catalog has it
//! (`StateSyncer`).

use sim_engine::{Duration, NodeId};

use crate::consul::facts::Fact;
use crate::consul::message::{Alarm, Query, Return, Timer};
use crate::consul::requests::Calls;
use crate::consul::serf::Serf;
use crate::consul::{Cx, Event, Out};
use crate::registry::{self, Admin, servers};

const SYNC: Timer = Timer::Consul(Alarm::Sync);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Instance {
    calls: Calls,
    stage: Stage,
    /// Each server, and whether gossip has found it dead.
    servers: Vec<(NodeId, bool)>,
    /// From the decision to write until the result.
    is_syncing: bool,
    /// A server has joined during that time.
    has_missed_join: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Registering,
    Registered,
    Leaving,
}

impl Instance {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self {
            calls: Calls::new(cx),
            stage: Stage::Registering,
            servers: servers(cx.node_list()).map(|server| (server, false)).collect(),
            is_syncing: true,
            // To an agent that starts, all servers join.
            has_missed_join: true,
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, members: &Serf, event: Event, out: &mut Out) {
        match event {
            Event::Started => {
                out.emit(Fact::Registry(registry::Fact::registering(cx)));
                self.calls.call(cx, members, Query::Register, out);
            }
            Event::Timer(SYNC) => {
                self.is_syncing = true;
                self.calls.call(cx, members, Query::Register, out);
            }
            Event::Admin(Admin::Stop | Admin::Leave) => {
                self.stage = Stage::Leaving;
                out.emit(Fact::Registry(registry::Fact::Deregistering));
                out.cancel_timer(SYNC);
                self.calls.call(cx, members, Query::Deregister, out);
            }
            event => {
                if let Some(result) = self.calls.step(cx, members, event, out) {
                    self.on_result(cx, &result, out);
                }
            }
        }
    }

    /// A server that joins may bring a quorum back, so the agent does not wait for its next turn.
    pub(super) fn on_gossip(&mut self, cx: &Cx<'_>, members: &Serf, out: &mut Out) {
        let mut has_joined = false;
        for (server, was_dead) in &mut self.servers {
            let is_dead = members.is_dead(*server);
            has_joined |= *was_dead && !is_dead;
            *was_dead = is_dead;
        }
        if !has_joined || self.stage == Stage::Leaving {
            return;
        }
        if self.is_syncing {
            self.has_missed_join = true;
        } else {
            self.sync_soon(cx, out);
        }
    }

    fn sync_soon(&mut self, cx: &Cx<'_>, out: &mut Out) {
        self.is_syncing = true;
        out.set_timer_between(SYNC, Duration::ZERO, cx.config().sync_after_join);
    }

    fn on_result(&mut self, cx: &Cx<'_>, result: &Return, out: &mut Out) {
        let is_done = *result == Return::Done;
        match self.stage {
            Stage::Leaving => return out.halt(),
            Stage::Registering if is_done => {
                self.stage = Stage::Registered;
                out.emit(Fact::Registry(registry::Fact::Registered));
            }
            Stage::Registering => out.emit(Fact::SyncFailed),
            Stage::Registered => {}
        }
        if std::mem::take(&mut self.has_missed_join) && !is_done {
            return self.sync_soon(cx, out);
        }
        self.is_syncing = false;
        let pause = if is_done { cx.config().sync_interval } else { cx.config().sync_retry };
        out.set_timer_between(SYNC, pause, pause.times(2));
    }
}
