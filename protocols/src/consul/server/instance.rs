//! The agent of an instance. It owns the service, and writes it until the catalog has it.

use crate::consul::facts::Fact;
use crate::consul::message::{Alarm, Query, Return, Timer};
use crate::consul::requests::Calls;
use crate::consul::{Cx, Event, Out};
use crate::registry::{self, Admin};

const SYNC: Timer = Timer::Consul(Alarm::Sync);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Instance {
    calls: Calls,
    stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Registering,
    Registered,
    Leaving,
}

impl Instance {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self { calls: Calls::new(cx), stage: Stage::Registering }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match event {
            Event::Started => {
                out.emit(Fact::Registry(registry::Fact::registering(cx)));
                self.calls.call(cx, Query::Register, out);
            }
            Event::Timer(SYNC) => self.calls.call(cx, Query::Register, out),
            Event::Admin(Admin::Stop) => {
                self.stage = Stage::Leaving;
                out.emit(Fact::Registry(registry::Fact::Deregistering));
                out.cancel_timer(SYNC);
                self.calls.call(cx, Query::Deregister, out);
            }
            event => {
                if let Some(result) = self.calls.step(cx, event, out) {
                    self.on_result(cx, &result, out);
                }
            }
        }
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
        let pause = if is_done { cx.config().sync_interval } else { cx.config().sync_retry };
        out.set_timer_between(SYNC, pause, pause.times(2));
    }
}
