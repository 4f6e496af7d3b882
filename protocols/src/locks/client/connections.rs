//! The links of a client to the database, or to the Redis masters and their Sentinels.

use sim_engine::{Event, Instant, NodeId, VecMap};

use crate::kit::{Connection, Servers};
use crate::locks::config::Design;
use crate::locks::message::Message;
use crate::locks::mutants::NO_REDIAL;
use crate::locks::roles::{Port, of_kind};
use crate::locks::state::{Granted, Owner, Request, granted};
use crate::locks::{Cx, LockNode, Out};
use crate::redis;
use crate::redis::state::{Command, Query, Reply};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Connections {
    /// The servers that receive each request.
    pub(super) masters: Vec<NodeId>,
    sentinels: Servers,
    /// Each link with the time since which a reply is missing.
    links: VecMap<NodeId, (Connection<Port, Message>, Option<Instant>)>,
    /// The number of the last request.
    number: u64,
}

fn dial(cx: &Cx<'_>, peer: NodeId, out: &mut Out) -> Connection<Port, Message> {
    let is_sql = cx.config().design == Design::Database;
    let port = if is_sql { Port::Sql } else { Port::Redis(redis::Port::Commands) };
    let mut connection = Connection::new(peer, port);
    connection.dial(out);
    connection
}

impl Connections {
    pub(super) fn boot(cx: &Cx<'_>) -> Self {
        let masters = cx.node_list().iter().filter(|(_, it)| it.role.is_master());
        Self {
            masters: masters.map(|(id, _)| id).collect(),
            sentinels: Servers::new(of_kind(cx.node_list(), "sentinel").collect(), None, false),
            links: VecMap::new(),
            number: 0,
        }
    }

    /// Sends a request to all masters. Replies to earlier requests are ignored from now on.
    pub(super) fn broadcast(&mut self, cx: &Cx<'_>, request: Request, owner: Owner, out: &mut Out) {
        self.number += 1;
        let number = self.number;
        let message = match cx.config().design {
            Design::Database => Message::Command { number, request, owner },
            _ => {
                Message::Redis(redis::Message::Command { number, command: request.command(owner) })
            }
        };
        for master in self.masters.clone() {
            self.send(cx, master, message.clone(), out);
        }
    }

    /// Requests the address of the master from the next Sentinel, if there are any.
    pub(super) fn find_master(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if let Some(sentinel) = self.sentinels.target() {
            let command = Command::Sentinel(Query::MasterAddress);
            let message = Message::Redis(redis::Message::Command { number: 0, command });
            self.send(cx, sentinel, message, out);
            self.sentinels.advance();
        }
    }

    /// A link that has been silent for the whole timeout is replaced.
    fn send(&mut self, cx: &Cx<'_>, to: NodeId, message: Message, out: &mut Out) {
        if cx.mutant(NO_REDIAL) && self.masters.contains(&to) && !self.links.contains_key(&to) {
            return;
        }
        let now = cx.monotonic();
        let (link, since) = self.links.entry(to).or_insert_with(|| (dial(cx, to, out), None));
        if since.take_if(|since| now.since(*since) >= cx.config().timeout).is_some() {
            *link = dial(cx, to, out);
        }
        since.get_or_insert(now);
        link.send(message, out);
    }

    /// Returns the sender and the result if the event is a reply to the last request.
    pub(super) fn step(
        &mut self,
        cx: &Cx<'_>,
        event: &Event<LockNode>,
        owner: Owner,
        out: &mut Out,
    ) -> Option<(NodeId, Granted)> {
        match event {
            Event::Started => {
                self.links.extend(self.masters.iter().map(|id| (*id, (dial(cx, *id, out), None))));
                self.find_master(cx, out);
            }
            Event::LinkUp(link) => drop(self.links.get_mut(&link.peer)?.0.came_up(*link, out)),
            Event::LinkDown { link, .. } => drop(self.links.remove(&link.peer)),
            Event::Received { link, message } => {
                self.links.get_mut(&link.peer)?.1 = None;
                let (number, result) = match message {
                    Message::Reply { number, row } => (*number, *row),
                    Message::Redis(redis::Message::Reply { number, reply }) => {
                        match reply {
                            Reply::Address(master) => self.masters = vec![*master],
                            Reply::Error(_) => self.find_master(cx, out),
                            _ => {}
                        }
                        (*number, granted(reply, owner))
                    }
                    _ => return None,
                };
                return (number == self.number).then_some((link.peer, result));
            }
            _ => {}
        }
        None
    }
}
