//! How a client finds a row (`AsyncRegionLocator`): ZooKeeper names the server of `hbase:meta`, and
//! that one the server of the region. Both are cached until a call fails. No master takes part.

use std::collections::BTreeSet;

use sim_engine::{Duration, Ending, LinkId, NodeId, VecMap, Wait};

use super::facts::Fact;
use super::message::Message;
use super::mutants::CLIENT_KEEPS_LOCATION;
use super::roles::{HbaseRole, Port};
use super::state::{META_SERVER, Region, znode};
use super::timers::{Alarm, Timer};
use super::{Cx, Event, Hbase, Out, Server, Zookeeper, waits};
use crate::kit::{
    Answer, ClientOptions, ClientTimers, Next, Pending, Response, Router, by_setting,
    wait_for_connection, wait_for_reply, wait_to_retry,
};
use crate::zab;
use crate::znodes::{News, Znodes, addressee};

const CONNECT: Timer = Timer::Hbase(Alarm::Connect);
/// `hbase.ipc.client.socket.timeout.connect`.
const CONNECT_TIMEOUT: Duration = Duration::secs(10);

/// The cache and the connections of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Locator {
    znodes: Znodes,
    cache: VecMap<Region, NodeId>,
    connected: BTreeSet<NodeId>,
    /// The call without an answer.
    awaited: Option<Awaited>,
    /// Those of the pending operation.
    errors: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Awaited {
    region: Region,
    server: NodeId,
}

impl Locator {
    fn call(&mut self, region: Region, server: NodeId, message: Message, out: &mut Out) {
        self.awaited = Some(Awaited { region, server });
        if self.connected.contains(&server) {
            out.transmit(LinkId::dialed(server, Port::Rpc), message);
        } else {
            out.dial(server, Port::Rpc);
            out.set_timer(CONNECT, CONNECT_TIMEOUT);
        }
    }

    fn forget(&mut self, cx: &Cx<'_>, region: Region, out: &mut Out) {
        if cx.mutant(CLIENT_KEEPS_LOCATION) {
            return;
        }
        self.cache.remove(&region);
        out.emit_now(Fact::LocationDropped { region });
    }

    fn back_off(&mut self, cx: &Cx<'_>, out: &mut Out) -> Next {
        out.set_timer(Timer::RETRY, cx.config().backoff(self.errors));
        self.errors = self.errors.saturating_add(1);
        Next::Wait
    }

    /// Processes an event of the link on which it waits. Answers to earlier requests are ignored.
    fn on_answer(
        &mut self,
        cx: &Cx<'_>,
        pending: &Pending,
        awaited: Awaited,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let own = pending.request.seq;
        let message = match event {
            Event::LinkUp(_) => return Next::Send,
            Event::Received { message, .. } => message,
            // A connection that is lost or times out has the same effect.
            _ => Message::NotServingRegion { seq: own },
        };
        match message {
            Message::Response(Response { seq, answer: Answer::Applied(reply) }) if seq == own => {
                Next::Finish(Ending::Ok(reply))
            }
            Message::Location { seq, server } if seq == own => {
                let Some(server) = server else { return self.back_off(cx, out) };
                let region = Region::of_row(cx.config(), pending.request.key());
                self.cache.insert(region, server);
                out.emit_now(Fact::RegionLocated { region, server });
                Next::Send
            }
            Message::NotServingRegion { seq } if seq == own => {
                self.forget(cx, awaited.region, out);
                self.back_off(cx, out)
            }
            _ => {
                self.awaited = Some(awaited);
                Next::Wait
            }
        }
    }

    fn on_zookeeper(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) -> Next {
        let config = cx.config().zookeeper();
        let Some(event) = Zookeeper::event(event) else { return Next::Wait };
        let news = self.znodes.step(&Zookeeper, cx, &config, event, out);
        self.znodes.flush(&Zookeeper, cx, &config, out);
        out.revise_waits(|wait| waits::of_zookeeper(cx.config(), wait));
        let found = match news {
            Some(News::Read(_, found)) => found.and_then(addressee),
            Some(News::SessionExpired) => None,
            _ => return Next::Wait,
        };
        if let Some(server) = found {
            self.cache.insert(Region::META, server);
            out.emit_now(Fact::MetaLocated { server });
        }
        match (self.awaited, found) {
            (Some(_), _) => Next::Wait,
            (None, Some(_)) => Next::Send,
            (None, None) => self.back_off(cx, out),
        }
    }
}

impl Router<Server> for Locator {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        let config = cx.config().zookeeper();
        let znodes = Znodes::boot(cx, &config, HbaseRole::in_zookeeper, &zab::Durable::default());
        Self { znodes, cache: VecMap::new(), connected: BTreeSet::new(), awaited: None, errors: 0 }
    }

    fn begin(&mut self, _: &Pending) {
        self.errors = 0;
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        if let Some(overdue) = self.awaited.take() {
            self.connected.remove(&overdue.server);
            out.close(LinkId::dialed(overdue.server, Port::Rpc));
            self.forget(cx, overdue.region, out);
        }
        let request = pending.request;
        let region = Region::of_row(cx.config(), request.key());
        if let Some(&server) = self.cache.get(&region) {
            self.call(region, server, Message::Request(request), out);
        } else if let Some(&server) = self.cache.get(&Region::META) {
            self.call(Region::META, server, Message::ScanMeta { seq: request.seq, region }, out);
        } else if self.znodes.is_idle() {
            self.znodes.read(znode(META_SERVER));
            self.znodes.flush(&Zookeeper, cx, &cx.config().zookeeper(), out);
        }
    }

    /// The timer `retry` ends either a call or the pause after an error.
    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<Wait> {
        let config = cx.config();
        let Timer::Hbase(alarm) = timer else { return None };
        let server = self.awaited.map(|call| call.server);
        let is_pausing = server.is_none() && self.znodes.is_idle();
        let for_call = || server.map_or_else(waits::for_location, wait_for_reply);
        match alarm {
            Alarm::Retry if is_pausing => {
                Some(by_setting!(wait_to_retry(), Hbase, config.client_pause))
            }
            Alarm::Retry => Some(by_setting!(for_call(), Hbase, config.client_retry)),
            Alarm::GiveUp => Some(by_setting!(for_call(), Hbase, config.client_give_up)),
            Alarm::Connect => server.map(wait_for_connection),
            _ => None,
        }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let server = match event {
            Event::LinkUp(link) | Event::Received { link, .. } if link.port == Port::Rpc => {
                self.connected.insert(link.peer);
                link.peer
            }
            Event::LinkDown { link, .. } if link.port == Port::Rpc => {
                self.connected.remove(&link.peer);
                link.peer
            }
            Event::Timer(CONNECT) => {
                let dialed = self.awaited.filter(|call| !self.connected.contains(&call.server));
                let Some(Awaited { server, .. }) = dialed else { return Next::Wait };
                out.close(LinkId::dialed(server, Port::Rpc));
                server
            }
            event => return self.on_zookeeper(cx, event, out),
        };
        match (pending, self.awaited.take_if(|awaited| awaited.server == server)) {
            (Some(pending), Some(awaited)) => self.on_answer(cx, pending, awaited, event, out),
            _ => Next::Wait,
        }
    }
}
