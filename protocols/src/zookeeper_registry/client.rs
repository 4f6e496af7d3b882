//! A client. A server without a quorum closes its connection, and lookups then wait.

use sim_engine::{Ending, Reply, Wait};

use super::mutants::NO_LOOKUP_AFTER_EXPIRY;
use super::{Cx, Event, Out, Process, Zookeeper, in_zookeeper, service, waits};
use crate::kit::{ClientOptions, Next, Pending, Router};
use crate::registry::Admin;
use crate::zab;
use crate::znodes::{News, Znodes};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lookups {
    znodes: Znodes,
    /// A call for the list is under way. It also serves the lookup after one that has timed out.
    is_reading: bool,
}

impl Router<Process> for Lookups {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        let config = cx.config().zookeeper();
        let mut znodes = Znodes::boot(cx, &config, in_zookeeper, &zab::Durable::default());
        znodes.write(service(), 0, None);
        Self { znodes, is_reading: false }
    }

    fn send(&mut self, cx: &mut Cx<'_>, _: &Pending, out: &mut Out) {
        if !std::mem::replace(&mut self.is_reading, true) {
            self.znodes.children(service());
            self.znodes.flush(&Zookeeper, cx, &cx.config().zookeeper(), out);
        }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        _: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        if matches!(event, Event::Admin(Admin::Stop | Admin::Leave)) {
            out.halt();
        }
        let config = cx.config().zookeeper();
        let Some(event) = Zookeeper::event(event) else { return Next::Wait };
        let next = match self.znodes.step(&Zookeeper, cx, &config, event, out) {
            Some(News::Children(paths)) => {
                self.is_reading = false;
                let numbers = paths.iter().filter_map(|path| i64::try_from(path.child?).ok());
                Next::Finish(Ending::Ok(Reply::List(numbers.collect())))
            }
            Some(News::SessionExpired) if cx.mutant(NO_LOOKUP_AFTER_EXPIRY) => Next::Wait,
            // The calls are dropped, perhaps also the one that creates the parent.
            Some(News::SessionExpired) => {
                self.is_reading = false;
                self.znodes.write(service(), 0, None);
                Next::Send
            }
            _ => Next::Wait,
        };
        self.znodes.flush(&Zookeeper, cx, &config, out);
        out.revise_waits(|wait| waits::of_zookeeper(cx.config(), wait));
        next
    }

    fn wait(&self, cx: &Cx<'_>, alarm: zab::Alarm) -> Option<Wait> {
        let is_of_lookup = matches!(alarm, zab::Alarm::Retry | zab::Alarm::GiveUp);
        is_of_lookup.then(|| waits::for_lookup(cx.config()))
    }
}
