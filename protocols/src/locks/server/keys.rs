//! A Redis server or a Sentinel. Its host reports what each step does to the key of the lock.

use sim_engine::{Duration, Event, Instant, NodeId};

use crate::embedded::Embedded;
use crate::locks::durable::Disk;
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::mutants::{MASTER_FOLLOWS, NX_IGNORED};
use crate::locks::roles::{LockRole, of_kind};
use crate::locks::state::{LOCK, Owner, StoredKey, key};
use crate::locks::{Cx, LockNode, Out, Redis};
use crate::redis::state::{Command, Item, Refusal, Reply};
use crate::redis::{self, Instance, RedisNode};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct RedisHost {
    redis: Embedded<RedisNode>,
    /// The key after the last step, and the client that created it.
    known: Option<(NodeId, Item)>,
    /// The end of `restart_delay`.
    ready_at: Instant,
}

fn expiry(item: Item) -> Option<Instant> {
    item.expires_at.map(|ms| Instant::ZERO + Duration::millis(ms))
}

/// Changes a command as a mutant understands it.
fn mutate(cx: &Cx<'_>, command: &mut Command) {
    match command {
        Command::Set { if_absent, .. } if cx.mutant(NX_IGNORED) => *if_absent = false,
        Command::CompareAndDelete(..) if cx.mutant(MASTER_FOLLOWS) && cx.incarnation() > 0 => {
            let nodes = cx.node_list();
            let replica = of_kind(nodes, "redis").find(|id| !nodes.node_spec(*id).role.is_master());
            if replica.is_some() && cx.node_spec().role.is_master() {
                *command = Command::ReplicaOf(replica);
            }
        }
        _ => {}
    }
}

impl RedisHost {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let delay = if cx.incarnation() == 0 { Duration::ZERO } else { cx.config().restart_delay };
        let redis = Embedded::boot(cx, &cx.config().redis, LockRole::in_redis, &disk.redis);
        Self { redis, known: None, ready_at: cx.monotonic() + delay }
    }

    pub(super) fn instance(&self) -> Option<&Instance> {
        self.redis.node.server()
    }

    pub(super) fn key(&self) -> Option<StoredKey> {
        let (client, item) = self.known?;
        Some(StoredKey { client, owner: Owner::of(item.value), expires: expiry(item) })
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event<LockNode>, out: &mut Out) {
        let mut caller = None;
        if let Event::Received { link, message: Message::Redis(message) } = &event
            && let redis::Message::Command { number, ref command } = *message
            && command.key().is_some()
        {
            if cx.monotonic() < self.ready_at {
                let reply = Reply::Error(Refusal::Loading);
                return out
                    .transmit(*link, Message::Redis(redis::Message::Reply { number, reply }));
            }
            caller = Some(link.peer);
        }
        if let Some(mut event) = Redis::event(event) {
            if let Event::Received { message: redis::Message::Command { command, .. }, .. } =
                &mut event
            {
                mutate(cx, command);
            }
            self.redis.step(&Redis, cx, &cx.config().redis, event, out);
            self.report_change(cx, caller, out);
        }
    }

    /// `caller` is the client whose command the step has executed.
    fn report_change(&mut self, cx: &Cx<'_>, caller: Option<NodeId>, out: &mut Out) {
        let Some(Instance::Server(server)) = self.instance() else { return };
        let current = server.keyspace().get(key(LOCK)).copied();
        if current == self.known.map(|(_, item)| item) {
            return;
        }
        match (self.known.take(), current, caller) {
            (Some((owner, old)), ..) if expiry(old).is_some_and(|at| at <= cx.local_now()) => {
                out.emit_now(Fact::LockExpired { owner });
            }
            (Some((owner, _)), None, Some(by)) => out.emit_now(Fact::LockDeleted { owner, by }),
            (Some((owner, _)), Some(item), Some(by)) => {
                self.known = Some((owner, item));
                return out.emit_now(Fact::LockExtended { owner, by });
            }
            _ => {}
        }
        if let Some(item) = current
            && let Some(owner) = Owner::of(item.value).client().or(caller)
        {
            self.known = Some((owner, item));
            out.emit_now(Fact::LockStored { owner });
        }
    }
}
