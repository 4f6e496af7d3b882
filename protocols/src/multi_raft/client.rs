//! The client, which caches the partition map and the leader of each group.

use sim_engine::{Ending, Event, NodeId, Row, Wait, WaitKind};

use super::facts::Fact;
use super::map::{GroupId, PartitionMap};
use super::message::{Message, Request};
use super::mutants::KEEPS_STALE_MAP;
use super::roles::{Alarm, MultiRaftRole};
use super::server::{Cx, Out, Server};
use crate::kit::{self, Answer, ClientOptions, EventOf, Next, Pending, Router, caption};
use crate::raft;

/// The maximum number of redirects between two retries.
const REDIRECTS_MAX: u8 = 3;

/// The router of a client. Its session is the same in all groups.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RouteCache {
    map: PartitionMap,
    /// The route to each group, in the order of the groups.
    routes: Vec<Route>,
    /// The number of redirects that the client still follows before the next retry.
    redirects: u8,
}

/// The server to contact for a group.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Route {
    replicas: Vec<NodeId>,
    /// The leader, if known; otherwise the replicas are contacted in turn.
    leader: Option<NodeId>,
    next: u64,
}

impl Route {
    fn target(&self) -> Option<NodeId> {
        let n = u64::try_from(self.replicas.len()).ok().filter(|n| *n > 0)?;
        let index = usize::try_from(self.next % n).ok()?;
        self.leader.or_else(|| self.replicas.get(index).copied())
    }

    /// Selects the next replica after a timeout.
    fn advance(&mut self) {
        let silent = self.target();
        self.leader = None;
        self.next += 1;
        if self.target() == silent {
            self.next += 1;
        }
    }
}

impl Router<Server> for RouteCache {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        let config = cx.config();
        let is_old = matches!(&cx.node_spec().role, MultiRaftRole::Client(own) if own.old_map);
        let map = match &config.old_map {
            Some(old_map) if is_old => old_map.clone(),
            _ => config.map.clone(),
        };
        let replicas = config.groups().map(|group| config.replica_ids(group, cx.node_list()));
        let routes = replicas.map(|replicas| Route { replicas, leader: None, next: 0 }).collect();
        Self { map, routes, redirects: REDIRECTS_MAX }
    }

    fn begin(&mut self, _: &Pending) {
        self.redirects = REDIRECTS_MAX;
    }

    fn send(&mut self, _: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let kit::Request { session, seq, operation } = pending.request;
        let group = self.group(pending);
        let epoch = self.map.epoch;
        if let Some(server) = self.routes[group.index()].target() {
            out.send(server, Message::Request(Request { group, epoch, session, seq, operation }));
        }
    }

    fn timed_out(&mut self, pending: &Pending) {
        let group = self.group(pending);
        self.routes[group.index()].advance();
        self.redirects = REDIRECTS_MAX;
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf<Server>,
        out: &mut Out,
    ) -> Next {
        let Event::Message { from, message } = event else { return Next::Wait };
        match message {
            // Other replies belong to an earlier command or to an older map.
            Message::Raft { group, message: raft::Message::ClientReply { seq, answer } }
                if pending.is_some_and(|it| it.request.seq == seq && self.group(it) == group) =>
            {
                self.on_answer(from, group, answer)
            }
            Message::StaleMap { seq, map }
                if map.epoch > self.map.epoch && !cx.mutant(KEEPS_STALE_MAP) =>
            {
                self.map.clone_from(&map);
                let Some(pending) = pending else { return Next::Wait };
                let key = pending.request.key();
                let group = self.group(pending);
                out.emit(Fact::MapRefreshed { from, epoch: map.epoch, key, group });
                if seq != pending.request.seq {
                    return Next::Wait;
                }
                self.redirects = REDIRECTS_MAX;
                Next::Send
            }
            Message::Raft { .. } | Message::StaleMap { .. } | Message::Request(_) => Next::Wait,
        }
    }

    /// A time that the client has for itself is no setting of the system.
    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<Wait> {
        let MultiRaftRole::Client(own) = &cx.node_spec().role else { return None };
        let config = &cx.config().raft;
        let wait = Wait::new(WaitKind::Attempt, caption!("{node} waits for a reply"));
        match alarm {
            Alarm::Retry if own.retry.is_none() => {
                Some(wait.by_time("raft.client_retry", config.client_retry))
            }
            Alarm::GiveUp if own.give_up.is_none() => {
                Some(wait.by_time("raft.client_give_up", config.client_give_up))
            }
            Alarm::Retry | Alarm::GiveUp | Alarm::Group(..) => None,
        }
    }

    fn rows(&self) -> Vec<Row> {
        vec![Row::plain("map", self.map.epoch.to_string())]
    }
}

impl RouteCache {
    fn group(&self, pending: &Pending) -> GroupId {
        self.map.group_of(pending.request.key())
    }

    /// Records the leader of the group. Duplicate redirects and those of other servers are ignored,
    /// and so are further ones once the limit is reached, until the next retry.
    fn on_answer(&mut self, from: NodeId, group: GroupId, answer: Answer) -> Next {
        let route = &mut self.routes[group.index()];
        let follows = route.target() == Some(from) && self.redirects > 0;
        let (leader, next) = match answer {
            Answer::Applied(reply) => (from, Next::Finish(Ending::Ok(reply))),
            Answer::Refused(why) => (from, Next::Finish(Ending::Failed(why))),
            Answer::Redirect(Some(leader)) if follows && leader != from => {
                self.redirects -= 1;
                (leader, Next::Send)
            }
            Answer::Redirect(_) | Answer::Unknown(_) => return Next::Wait,
        };
        route.leader = Some(leader);
        next
    }
}
