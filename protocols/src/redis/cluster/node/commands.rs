//! Commands with keys: served, redirected or refused, as in `getNodeByQuery`.

use sim_engine::{Event, Key, LinkId, NodeId};

use super::Member;
use crate::redis::admin::{Admin, AdminLine, Order, Paused};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::mutants::{
    IGNORE_ASKING, LAST_BRACE, NO_ASK, REPLICA_SERVES_READS, SERVE_WITHOUT_ASKING, STICKY_ASKING,
    TRYAGAIN_FOR_ASK,
};
use crate::redis::message::Message;
use crate::redis::roles::Port;
use crate::redis::server::{Access, Caller, Server};
use crate::redis::state::cluster::{
    ClusterCommand, CommandLine, Migration, NodesConf, Redirect, SLOTS, crc16, slot_of,
};
use crate::redis::state::{Command, Refusal, Reply};
use crate::redis::{Cx, Out, RedisConfig, RedisRole};

pub(in crate::redis::cluster) const NOT_SERVED: &str = "CLUSTERDOWN Hash slot not served";
const DOWN: &str = "CLUSTERDOWN The cluster is down";
const ONLY_READS: &str = "CLUSTERDOWN The cluster is down and only accepts read commands";
pub(in crate::redis::cluster) const CROSS_SLOT: &str =
    "CROSSSLOT Keys in request don't hash to the same slot";
pub(in crate::redis::cluster) const TRY_AGAIN: &str =
    "TRYAGAIN Multiple keys request during rehashing of slot";

/// A command, and where its reply goes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Request {
    Client(Caller, Command),
    Admin(Admin),
}

impl Request {
    fn command(&self) -> Option<&Command> {
        match self {
            Self::Client(_, command)
            | Self::Admin(Admin::Run(command) | Admin::Cli(CommandLine { command, .. })) => {
                Some(command)
            }
            Self::Admin(_) => None,
        }
    }

    fn is_write(&self) -> bool {
        self.command().map_or(matches!(self, Self::Admin(Admin::Set(_))), Command::is_write)
    }

    pub(super) fn finish(&self, reply: Reply, out: &mut Out) {
        match self {
            Self::Client(Caller { link, number }, _) => {
                out.transmit(*link, Message::Reply { number: *number, reply });
            }
            Self::Admin(admin) => {
                ClusterFact::Reply { command: admin.to_string(), reply: reply.as_json() }.emit(out);
            }
        }
    }
}

/// What a client has sent before a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::redis::cluster) enum Prefix {
    None,
    Asking,
    ReadOnly,
    /// The command is `MIGRATE`, which runs at both ends of a migration.
    Migration,
}

/// Decides which node executes a command.
pub(super) struct Gate<'a> {
    id: NodeId,
    conf: &'a NodesConf,
    config: &'a RedisConfig,
    node_list: &'a sim_engine::NodeList<RedisRole>,
    now: sim_engine::Instant,
    is_ok: bool,
    omits_ask_by_mutant: bool,
    slot_of: fn(Key) -> u16,
}

impl<'a> Gate<'a> {
    pub(super) fn new<'c: 'a>(cx: &Cx<'c>, conf: &'a NodesConf, is_ok: bool) -> Self {
        let slot_of = if cx.mutant(LAST_BRACE) { slot_of_mutant } else { slot_of };
        let config = cx.config();
        let node_list = cx.node_list();
        Self {
            id: cx.id(),
            now: cx.local_now(),
            conf,
            config,
            node_list,
            is_ok,
            omits_ask_by_mutant: cx.mutant(NO_ASK),
            slot_of,
        }
    }

    /// Returns the error or the redirect for a command, or `None` if this node executes it. The
    /// checks are those of `getNodeByQuery`, in its order.
    ///
    /// One master serves each key, even while its slot moves: the source as long as it has the key,
    /// and the target from then on.
    pub(super) fn refusal(
        &self,
        server: &Server,
        command: &Command,
        prefix: Prefix,
    ) -> Option<Reply> {
        let refuse = |why| Some(Reply::Error(Refusal::Cluster(why)));
        let parts = match command {
            Command::Transaction(parts) => parts,
            _ => std::slice::from_ref(command),
        };
        let keys = || parts.iter().filter_map(Command::key);

        // 1. All keys must be in one slot that has an owner. A command without keys runs anywhere.
        let first = keys().next()?;
        let slot = (self.slot_of)(first);
        let Some(owner) = self.conf.map.owner(slot) else { return refuse(NOT_SERVED) };
        if keys().skip(1).any(|key| (self.slot_of)(key) != slot) {
            return refuse(CROSS_SLOT);
        }

        // 2. The cluster must be up.
        let allows_reads = self.config.cluster.allow_reads_when_down;
        if !self.is_ok && (!allows_reads || command.is_write()) {
            return refuse(if allows_reads { ONLY_READS } else { DOWN });
        }

        // 3. While the slot moves, a command runs where its keys are. If they are split between
        // both ends, the client must try again.
        let exists = |key| server.living(self.now, key).is_some();
        match self.conf.open.get(&slot) {
            Some(_) if prefix == Prefix::Migration => return None,
            Some(Migration::Migrating(_)) if self.omits_ask_by_mutant => {}
            // The source: a missing key may be at the target already. The redirect is `ASK`, not
            // `MOVED`, because other keys of the slot may still be here.
            Some(Migration::Migrating(target)) if owner == self.id && !keys().all(exists) => {
                let is_split = keys().any(exists);
                return if is_split { refuse(TRY_AGAIN) } else { Some(self.ask(slot, *target)) };
            }
            // The target: only `ASKING` shows that the client has tried the source first.
            Some(Migration::Importing) if prefix == Prefix::Asking => {
                let has_several_keys = keys().any(|key| key != first);
                let may_be_split = has_several_keys && !keys().all(exists);
                return if may_be_split { refuse(TRY_AGAIN) } else { None };
            }
            Some(_) | None => {}
        }

        // 4. The owner executes the command. After `READONLY`, its replicas serve reads, too.
        let may_read = prefix == Prefix::ReadOnly && !command.is_write();
        if owner == self.id || may_read && self.conf.master(self.id) == Some(owner) {
            return None;
        }
        Some(self.moved(slot, owner))
    }

    /// Returns `ASK`, which redirects one command.
    fn ask(&self, slot: u16, to: NodeId) -> Reply {
        let address = self.node_list.name(to).to_owned();
        Reply::Redirect(Box::new(Redirect { is_ask: true, slot, to, address }))
    }

    /// Returns `MOVED`, which redirects all commands for a slot.
    fn moved(&self, slot: u16, to: NodeId) -> Reply {
        let address = self.node_list.name(to).to_owned();
        Reply::Redirect(Box::new(Redirect { is_ask: false, slot, to, address }))
    }
}

/// Returns the slot of a key with the mutant `last-brace`, whose hash tag ends at the last brace.
fn slot_of_mutant(key: Key) -> u16 {
    let tag = key.as_str().split_once('{').and_then(|(_, rest)| rest.rsplit_once('}'));
    crc16(tag.map_or(key.as_str(), |(tag, _)| tag)) % SLOTS
}

impl Member {
    /// Dispatches the command of a client or an administrator. It waits during a `MIGRATE` or a
    /// pause.
    pub(super) fn on_request(&mut self, cx: &mut Cx<'_>, request: Request, out: &mut Out) {
        assert!(!self.server.is_blocked(), "a server executes one command at a time");
        if self.transfer.is_some() || self.delays(cx, &request) {
            return self.blocked.push_back(request);
        }

        match (&request, request.command()) {
            (_, Some(command)) => {
                if let Some(reply) = self.execute(cx, &request, command, out) {
                    request.finish(reply, out);
                }
            }
            (Request::Admin(Admin::Set(series)), _) => {
                let gate = Gate::new(cx, &self.disk.nodes, self.is_ok);
                self.server.write_series(cx, series, out, |server, set| {
                    gate.refusal(server, set, Prefix::None)
                });
            }
            (Request::Admin(Admin::Replicaof { .. } | Admin::ReplicaofNoOne {}), _) => {
                request.finish(Reply::error("REPLICAOF not allowed in cluster mode."), out);
            }
            (Request::Admin(Admin::Inspect { key }), _) => out.emit(self.inspect(cx, *key)),
            (
                Request::Admin(
                    Admin::Failover { .. }
                    | Admin::Line(AdminLine { order: Order::AbortFailover, .. }),
                ),
                _,
            ) => {
                let why =
                    "FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.";
                request.finish(Reply::error(why), out);
            }
            (Request::Admin(Admin::Line(AdminLine { order: Order::ClusterInfo, .. })), _) => {
                let refusal = self.server.refusal(cx, Access::Stale);
                request.finish(refusal.map_or_else(|| self.cluster_info(), Reply::Error), out);
            }
            (Request::Admin(admin), _) => self.server.process(cx, Event::Admin(admin.clone()), out),
            (Request::Client(..), None) => {}
        }
    }

    fn is_delaying(&self) -> bool {
        self.is_paused() || self.server.paused_commands().is_some()
    }

    /// A pause does not delay an error or a redirect.
    fn delays(&self, cx: &Cx<'_>, request: &Request) -> bool {
        let is_affected = request.is_write() || self.server.paused_commands() == Some(Paused::All);
        self.is_delaying() && is_affected && !self.refuses(cx, request)
    }

    fn refuses(&self, cx: &Cx<'_>, request: &Request) -> bool {
        let access = if request.is_write() { Access::Write } else { Access::Loading };
        let gate = Gate::new(cx, self.conf(), self.is_ok);
        let redirects = |command| gate.refusal(&self.server, command, Prefix::None).is_some();
        request.command().is_some_and(redirects) || self.server.refusal(cx, access).is_some()
    }

    pub(super) fn unblock(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        while self.transfer.is_none()
            && !self.server.is_blocked()
            && !self.is_delaying()
            && let Some(request) = self.blocked.pop_front()
        {
            let waiting = self.blocked.len();
            self.on_request(cx, request, out);
            assert_eq!(self.blocked.len(), waiting, "only a pause or MIGRATE delays a command");
            self.update_state(cx, out);
        }
    }

    /// Executes a command unless the gate refuses it. Returns `None` if the reply follows later.
    fn execute(
        &mut self,
        cx: &mut Cx<'_>,
        request: &Request,
        command: &Command,
        out: &mut Out,
    ) -> Option<Reply> {
        assert!(self.transfer.is_none(), "no command sees the keys that `MIGRATE` is moving");

        let (command, prefix) = match command {
            Command::Cluster(inner) => match &**inner {
                ClusterCommand::Asking(command) => (command, Prefix::Asking),
                ClusterCommand::ReadOnly(command) => (command, Prefix::ReadOnly),
                other => {
                    if let Some(why) = self.server.refusal(cx, Access::Stale) {
                        return Some(Reply::Error(why));
                    }
                    let reply = self.administrate(cx, request, other, out);
                    return reply.unwrap_or_else(|why| Some(Reply::error(&why)));
                }
            },
            _ => (command, Prefix::None),
        };

        let caller = match request {
            Request::Client(caller, _) => *caller,
            Request::Admin(_) => {
                Caller { link: LinkId::accepted(self.id, Port::Commands), number: 0 }
            }
        };
        let prefix = self.change_prefix_by_mutant(cx, caller.link.peer, prefix);

        let refusal = Gate::new(cx, self.conf(), self.is_ok).refusal(&self.server, command, prefix);
        if cx.mutant(TRYAGAIN_FOR_ASK) && matches!(&refusal, Some(Reply::Redirect(it)) if it.is_ask)
        {
            return Some(Reply::Error(Refusal::Cluster(TRY_AGAIN)));
        }
        refusal.or_else(|| self.server.execute(cx, caller, command, out))
    }

    /// Returns the prefix as a mutant reads it; without one, `prefix` itself.
    fn change_prefix_by_mutant(&mut self, cx: &Cx<'_>, client: NodeId, prefix: Prefix) -> Prefix {
        if prefix == Prefix::Asking && cx.mutant(STICKY_ASKING) {
            self.asking = Some(client);
        }
        if self.asking == Some(client) || cx.mutant(SERVE_WITHOUT_ASKING) {
            Prefix::Asking
        } else if prefix == Prefix::Asking && cx.mutant(IGNORE_ASKING) {
            Prefix::None
        } else if prefix == Prefix::None && cx.mutant(REPLICA_SERVES_READS) {
            Prefix::ReadOnly
        } else {
            prefix
        }
    }
}
