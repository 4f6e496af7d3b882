//! An instance of the service (`DiscoveryClient.renew`, `InstanceInfoReplicator`).

use sim_engine::Duration;

use crate::eureka::facts::Fact;
use crate::eureka::message::{Action, Alarm};
use crate::eureka::mutants::NO_REGISTER_AFTER_404;
use crate::eureka::requests::{Call, Ended, Transport};
use crate::eureka::{Cx, Event, Out};
use crate::registry::{self, Admin};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Instance {
    /// What it tells a server next.
    action: Action,
    transport: Transport,
}

impl Instance {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self { action: Action::Register, transport: Transport::new(cx) }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let interval = cx.config().renewal_interval;
        match event {
            Event::Started => {
                out.emit(Fact::Registry(registry::Fact::registering(cx)));
                out.set_timer_between(Alarm::Heartbeat, Duration::ZERO, interval);
                self.tell(cx, Action::Register, out);
            }
            Event::Timer(Alarm::Heartbeat) => {
                out.set_timer(Alarm::Heartbeat, interval);
                self.transport.call_if_idle(cx, Call::Tell(self.action), out);
            }
            Event::Admin(Admin::Stop | Admin::Leave) => {
                out.emit(Fact::Registry(registry::Fact::Deregistering));
                out.cancel_timer(Alarm::Heartbeat);
                self.tell(cx, Action::Cancel, out);
            }
            event => {
                if let Some(ended) = self.transport.step(cx, event, out) {
                    self.on_ended(cx, &ended, out);
                }
            }
        }
    }

    fn tell(&mut self, cx: &mut Cx<'_>, action: Action, out: &mut Out) {
        self.action = action;
        self.transport.call(cx, Call::Tell(action), out);
    }

    fn on_ended(&mut self, cx: &mut Cx<'_>, ended: &Ended, out: &mut Out) {
        match (self.action, ended) {
            (Action::Cancel, _) => out.halt(),
            (Action::Register, Ended::Done) => {
                self.action = Action::Renew;
                out.emit(Fact::Registry(registry::Fact::Registered));
            }
            (_, Ended::NotFound { .. }) if cx.mutant(NO_REGISTER_AFTER_404) => {}
            // This repairs an eviction, and a server that has restarted or missed the registration.
            (_, &Ended::NotFound { server }) => {
                out.emit(Fact::Reregistering { server });
                self.tell(cx, Action::Register, out);
            }
            _ => {}
        }
    }
}
