//! A client (`DiscoveryClient`). It answers each lookup from its own copy of the registry, so a
//! lookup never fails. Until the first fetch succeeds, that copy is empty.

use sim_engine::{Duration, Ending, NodeId};

use super::facts::Fact;
use super::message::Alarm;
use super::requests::{Call, Ended, Transport};
use super::{Cx, Event, Out, Process};
use crate::kit::{ClientOptions, Next, Pending, Router};
use crate::registry::{Admin, announce, reply};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Cache {
    instances: Vec<NodeId>,
    transport: Transport,
}

impl Router<Process> for Cache {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        Self { instances: Vec::new(), transport: Transport::new(cx) }
    }

    fn send(&mut self, _: &mut Cx<'_>, _: &Pending, out: &mut Out) {
        out.set_timer(Alarm::Lookup, Duration::ZERO);
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        _: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let interval = cx.config().fetch_interval;
        match event {
            Event::Timer(Alarm::Lookup) => {
                return Next::Finish(Ending::Ok(reply(cx.node_list(), &self.instances)));
            }
            Event::Started => {
                // Real processes do not start together, so their periods are out of step.
                out.set_timer_between(Alarm::Fetch, Duration::ZERO, interval);
                self.transport.call(cx, Call::Fetch, out);
            }
            Event::Timer(Alarm::Fetch) => {
                out.set_timer(Alarm::Fetch, interval);
                self.transport.call_if_idle(cx, Call::Fetch, out);
            }
            Event::Admin(Admin::Stop | Admin::Leave) => out.halt(),
            event => {
                if let Some(Ended::Fetched { instances, .. }) = self.transport.step(cx, event, out)
                {
                    announce(&mut self.instances, instances, |fact| out.emit(Fact::Registry(fact)));
                }
            }
        }
        Next::Wait
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        alarm.wait(cx.config())
    }
}
