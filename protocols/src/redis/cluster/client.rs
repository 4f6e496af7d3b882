//! A client of a cluster: it caches the owners of slots and follows redirects.

use std::collections::BTreeSet;

use sim_engine::{Ending, Event, LinkId, NodeId, Row};

use super::facts::ClusterFact;
use super::layout;
use super::mutants::ASK_UPDATES_MAP;
use super::reshard::Resharding;
use crate::kit::{ClientOptions, Next, Pending, Router, Servers};
use crate::redis::admin::Admin;
use crate::redis::client::{Dialing, command, ending};
use crate::redis::message::Message;
use crate::redis::roles::{Port, RedisRole, servers};
use crate::redis::state::Reply;
use crate::redis::state::cluster::{ClusterCommand, Redirect, SlotMap, Slots, slot_of};
use crate::redis::{Cx, EventOf, Instance, Out};

/// The number of redirects after which an operation fails.
const REDIRECTS_MAX: u8 = 5;

/// The reason for the unknown outcome of a command whose connection has broken.
pub(super) const CONNECTION_LOST: &str = "connection lost";

/// The connections of a client. It begins with the initial slot map; with `contact`, without one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClusterConnections {
    pub(super) map: SlotMap,
    /// The nodes for slots whose owner is unknown or did not reply.
    seeds: Servers,
    keeps_contact: bool,
    connected: BTreeSet<NodeId>,
    pub(in crate::redis) dialing: Dialing,
    /// The last node that did not reply.
    silent: Option<NodeId>,
    attempt: Option<Attempt>,
    redirects: u64,
    resharding: Option<Resharding>,
}

/// A command without a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Attempt {
    to: NodeId,
    is_asking: bool,
    is_sent: bool,
    redirects: u8,
}

impl Router<Instance> for ClusterConnections {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let ClientOptions { contact, keeps_contact, .. } = *options;
        Self {
            map: if contact.is_some() { SlotMap::default() } else { layout::initial(cx).map },
            seeds: Servers::new(servers(cx.node_list()).collect(), contact, keeps_contact),
            keeps_contact,
            connected: BTreeSet::new(),
            dialing: Dialing::new(cx, options, 1),
            silent: None,
            attempt: None,
            redirects: 0,
            resharding: None,
        }
    }

    fn begin(&mut self, pending: &Pending) {
        if let Some(Attempt { to, .. }) = self.attempt {
            self.connected.remove(&to);
            self.silent = Some(to);
            if self.seeds.target() == Some(to) {
                self.seeds.advance();
            }
        }
        self.dialing.end();
        self.seeds.begin();
        let owner = self.map.owner(slot_of(pending.request.key()));
        let owner = if owner != self.silent && !self.keeps_contact { owner } else { None };
        let to = owner.or(self.seeds.target());
        self.attempt = to.map(|to| Attempt { to, is_asking: false, is_sent: false, redirects: 0 });
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let Some(attempt) = self.attempt.as_mut().filter(|it| !it.is_sent) else { return };
        let RedisRole::Client(settings) = &cx.node_spec().role else { return };
        if !self.connected.contains(&attempt.to) {
            if self.dialing.node() != Some(attempt.to) || !self.dialing.is_waiting(cx) {
                out.dial(attempt.to, Port::Commands);
                self.dialing.begin(cx, attempt.to);
            }
            return;
        }
        self.dialing.end();
        let mut command =
            command(&pending.request.operation, cx.id().number().into(), settings.value_bytes);
        if attempt.is_asking {
            command = ClusterCommand::Asking(command).into();
        }
        let message = Message::Command { number: pending.request.seq, command };
        out.transmit(LinkId::dialed(attempt.to, Port::Commands), message);
        attempt.is_sent = true;
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf,
        out: &mut Out,
    ) -> Next {
        match event {
            Event::Admin(Admin::Reshard(task)) => {
                self.resharding = Resharding::begin(cx, task, out);
            }
            Event::LinkUp(link) | Event::LinkDown { link, .. } | Event::Received { link, .. }
                if link.port == Port::Migration =>
            {
                self.resharding = self.resharding.take().and_then(|it| it.step(cx, event, out));
            }
            Event::LinkUp(link) => {
                self.connected.insert(link.peer);
                self.silent.take_if(|node| *node == link.peer);
                return Next::Send;
            }
            Event::LinkDown { link, .. } => {
                self.connected.remove(&link.peer);
                if let Some(attempt) = self.attempt.filter(|it| it.to == link.peer) {
                    return Next::Finish(if attempt.is_sent {
                        Ending::Unknown(CONNECTION_LOST)
                    } else {
                        Ending::Failed("connection refused")
                    });
                }
            }
            Event::Received { message: Message::Reply { number, reply }, .. } => {
                if let Some(pending) = pending.filter(|it| it.request.seq == number)
                    && let Some(attempt) = self.attempt.take()
                {
                    return match reply {
                        Reply::Redirect(redirect) => self.follow(cx, attempt, &redirect, out),
                        Reply::Error(why) => Next::Finish(Ending::Failed(why.text())),
                        _ => Next::Finish(ending(&pending.request.operation, &reply)),
                    };
                }
            }
            _ => {}
        }
        Next::Wait
    }

    fn rows(&self) -> Vec<Row> {
        vec![Row::plain("redirects", self.redirects.to_string())]
    }
}

impl ClusterConnections {
    /// `MOVED` names the owner of the slot. `ASK` applies to one command.
    fn follow(&mut self, cx: &Cx<'_>, last: Attempt, redirect: &Redirect, out: &mut Out) -> Next {
        let Redirect { is_ask, slot, to, .. } = *redirect;
        let from = last.to;
        let is_new = self.map.owner(slot) != Some(to);
        if !is_ask || cx.mutant(ASK_UPDATES_MAP) {
            self.map.assign(&Slots::one(slot), Some(to));
        }
        let slot = slot.into();
        let fact = if is_ask {
            ClusterFact::Ask { slot, from, to, is_new }
        } else {
            ClusterFact::Moved { slot, from, to, is_new }
        };
        fact.emit(out);
        self.redirects += 1;
        if last.redirects == REDIRECTS_MAX {
            return Next::Finish(Ending::Failed("too many redirects"));
        }
        self.attempt =
            Some(Attempt { to, is_asking: is_ask, is_sent: false, redirects: last.redirects + 1 });
        Next::Send
    }
}
