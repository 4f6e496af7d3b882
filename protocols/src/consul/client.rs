//! A client with its agent. Each lookup goes to a server.

use sim_engine::Ending;

use super::message::{Query, Return, Timer};
use super::requests::Calls;
use super::serf::Serf;
use super::{Agent, Cx, Event, Out};
use crate::kit::{ClientOptions, Next, Pending, Router};
use crate::registry::{Admin, reply};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lookups {
    serf: Serf,
    calls: Calls,
}

impl Router<Agent> for Lookups {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        Self { serf: Serf::boot(cx), calls: Calls::new(cx) }
    }

    fn send(&mut self, cx: &mut Cx<'_>, _: &Pending, out: &mut Out) {
        let mode = cx.node_spec().role.consistency().unwrap_or(cx.config().consistency);
        self.calls.call(cx, Query::Lookup(mode), out);
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        let Timer::Consul(alarm) = timer else { return None };
        alarm.wait(cx.config())
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        _: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        if matches!(event, Event::Admin(Admin::Stop)) {
            out.halt();
        }
        let event = self.serf.step(cx, event, out);
        match event.and_then(|event| self.calls.step(cx, event, out)) {
            Some(Return::Instances(listed)) => {
                Next::Finish(Ending::Ok(reply(cx.node_list(), &listed)))
            }
            Some(Return::NoLeader) => Next::Finish(Ending::Failed("no cluster leader")),
            Some(Return::Done) | None => Next::Wait,
        }
    }
}
