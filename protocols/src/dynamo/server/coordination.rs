//! Gets and puts: the coordinator contacts the homes of the key, or servers that stand in for them.

use sim_engine::{Key, NodeId, Wait, WaitKind};

use super::Server;
use crate::dynamo::config::DynamoConfig;
use crate::dynamo::facts::Fact;
use crate::dynamo::message::{Alarm, Message};
use crate::dynamo::mutants;
use crate::dynamo::state::{Change, Context, Dot, Siblings, Version};
use crate::kit::{Cx, Out, RequestId, Round, caption};

/// An operation that a server coordinates.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Coordination {
    key: Key,
    /// The request of the client; `None` for a command of an administrator.
    request: Option<RequestId>,
    /// The version to store; `None` for a get.
    put: Option<Version>,
    /// The replies. An acknowledgment of a put contains no versions.
    round: Round<Siblings>,
    /// Whether the time for the first replies is over.
    is_late: bool,
    is_complete: bool,
}

impl Coordination {
    /// The home without which it has failed, if its quorum needs all of them.
    fn lack(&self, config: &DynamoConfig, homes: &[NodeId]) -> Option<Wait> {
        let (setting, quorum) = match self.put {
            Some(_) => ("write_quorum", config.write_quorum),
            None => ("read_quorum", config.read_quorum),
        };
        if self.is_complete || config.sloppy_quorum || quorum < config.replicas {
            return None;
        }
        let needed = *homes.iter().find(|home| !self.round.has_reply(**home))?;
        let template = "a quorum is {quorum} of {replicas} replicas, and {needed} does not reply";
        let what = caption!(template, quorum, replicas = config.replicas, needed);
        Some(Wait::new(WaitKind::Lack, what).by(setting, &quorum))
    }
}

impl Server {
    /// Coordinates a get.
    pub(super) fn get(
        &mut self,
        cx: &mut Cx<'_, Self>,
        request: RequestId,
        key: Key,
        out: &mut Out<Self>,
    ) {
        let round = self.begin(cx, (Some(request), key), None, out);
        out.emit(Fact::GetBegan { round, key });
        self.contact_homes(cx, round, out);
    }

    /// Coordinates a put, or a deletion if there is no value.
    pub(super) fn put(
        &mut self,
        cx: &mut Cx<'_, Self>,
        request: Option<RequestId>,
        (key, value, context): (Key, Option<i64>, Context),
        out: &mut Out<Self>,
    ) {
        let earlier = self.disk.puts.get(&key).copied().unwrap_or(0);
        if earlier == 0 || !cx.mutant(mutants::NO_INCREMENT) {
            out.persist(&mut self.disk, Change::Counted(key));
        }
        let count = self.disk.puts.get(&key).copied().unwrap_or(0);
        let written_at = cx.local_now().nanos() / 1_000_000;
        let dot = Dot { server: self.id, count };
        let version = Version { dot, context: context.into(), written_at, value };
        let round = self.begin(cx, (request, key), Some(version), out);
        self.contact_homes(cx, round, out);
    }

    fn begin(
        &mut self,
        cx: &mut Cx<'_, Self>,
        (request, key): (Option<RequestId>, Key),
        put: Option<Version>,
        out: &mut Out<Self>,
    ) -> u64 {
        let number = cx.nonce();
        let round = Round::new(number);
        let coordination =
            Coordination { key, request, put, round, is_late: false, is_complete: false };
        self.coordinations.insert(number, coordination);
        out.set_timer(Alarm::StandIn(number), cx.config().stand_in_after);
        number
    }

    fn contact_homes(&mut self, cx: &Cx<'_, Self>, round: u64, out: &mut Out<Self>) {
        for home in self.homes.clone() {
            self.contact(cx, round, (home, None), out);
        }
    }

    /// Contacts a server, which can be this one. With a home, the server stands in for it.
    fn contact(
        &mut self,
        cx: &Cx<'_, Self>,
        round: u64,
        (server, home): (NodeId, Option<NodeId>),
        out: &mut Out<Self>,
    ) {
        let Some(Coordination { key, put, .. }) = self.coordinations.get(&round) else { return };
        let key = *key;
        let put = put.clone();
        match put {
            Some(version) if server == self.id => {
                self.store(cx, (home, key), &Siblings::from(version), out);
                self.on_reply(cx, round, (server, Siblings::default()), out);
            }
            None if server == self.id => {
                self.on_reply(cx, round, (server, self.versions(key)), out);
            }
            Some(version) => out.send(server, Message::Store { round, key, version, home }),
            None => out.send(server, Message::Fetch { round, key }),
        }
    }

    /// The time for the first replies is over: other servers stand in for the homes that have not
    /// replied. The second time, the client has given up and the coordination ends.
    pub(super) fn on_missing_replies(
        &mut self,
        cx: &Cx<'_, Self>,
        number: u64,
        out: &mut Out<Self>,
    ) {
        let Some(coordination) = self.coordinations.get_mut(&number) else { return };
        if coordination.is_late || coordination.is_complete {
            out.explain_wait(|| coordination.lack(cx.config(), &self.homes));
            self.coordinations.remove(&number);
            return;
        }
        coordination.is_late = true;
        out.set_timer(Alarm::StandIn(number), cx.config().client_give_up);
        let counts_hints = cx.mutant(mutants::COUNT_HINTS) && coordination.put.is_some();
        if cx.config().sloppy_quorum || counts_hints {
            let missing = self.homes.iter().filter(|home| !coordination.round.has_reply(**home));
            let pairs: Vec<_> =
                self.others.iter().copied().zip(missing.map(|home| Some(*home))).collect();
            for pair in pairs {
                self.contact(cx, number, pair, out);
            }
        }
    }

    /// Processes the reply of a server.
    pub(super) fn on_reply(
        &mut self,
        cx: &Cx<'_, Self>,
        number: u64,
        (from, siblings): (NodeId, Siblings),
        out: &mut Out<Self>,
    ) {
        let Some(coordination) = self.coordinations.get_mut(&number) else { return };
        if !coordination.round.record(number, from, siblings) {
            return;
        }
        let config = cx.config();
        let replies = coordination.round.count(|_| true);
        let Some(version) = coordination.put.clone() else {
            if replies >= config.read_quorum {
                self.complete_get(cx, number, out);
            }
            return;
        };
        if replies >= config.write_quorum && !coordination.is_complete {
            coordination.is_complete = true;
            let key = coordination.key;
            let context = version.clock();
            if let Some(id) = coordination.request {
                out.send(id.client, Message::PutReply { id, context });
            }
            let replicas = config.replicas;
            out.emit(Fact::PutCompleted { key, version, copies: replies, replicas });
        }
    }

    /// Returns the versions in all replies to the client, and updates homes with older ones. Later
    /// replies only lead to repairs.
    fn complete_get(&mut self, cx: &Cx<'_, Self>, number: u64, out: &mut Out<Self>) {
        let Some(coordination) = self.coordinations.get_mut(&number) else { return };
        let key = coordination.key;
        let replies = coordination.round.replies().to_vec();
        let mut siblings = Siblings::default();
        for (_, reply) in &replies {
            siblings.merge(reply, cx.config().versions);
        }
        let mut outdated: Vec<_> =
            replies.iter().filter(|(_, reply)| *reply != siblings).cloned().collect();
        if coordination.is_complete {
            outdated.retain(|(server, _)| Some(server) == replies.last().map(|(last, _)| last));
        } else if let Some(id) = coordination.request {
            coordination.is_complete = true;
            out.send(id.client, Message::GetReply { id, siblings: siblings.clone() });
            let siblings = siblings.clone();
            let client = id.client;
            out.emit(Fact::GetCompleted { round: number, key, siblings, client });
        }
        outdated.retain(|(server, _)| self.homes.contains(server) && cx.config().read_repair);
        for (replica, old) in outdated {
            if replica == self.id {
                self.store(cx, (None, key), &siblings, out);
            } else {
                out.send(replica, Message::Repair { key, siblings: siblings.clone() });
                let siblings = siblings.clone();
                out.emit(Fact::ReplicaRepaired { replica, key, siblings, old });
            }
        }
    }
}
