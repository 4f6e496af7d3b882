//! What became of the reply to a request that creates a key or a row without an expiry.

use std::collections::BTreeSet;

use sim_engine::{Instant, NodeId, VecMap};

use super::{Delivery, Look};
use crate::locks::config::{Design, LockConfig};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::state::{Asked, Owner, Request, StoredKey};
use crate::redis::{self, state::Reply};

#[derive(Debug, Default)]
pub(super) struct Replies {
    clients: VecMap<NodeId, Requests>,
    /// The last `SETNX` whose client has received the grant, until a crash ends its obligation.
    grant: Option<Grant>,
    /// The rows whose ids have reached their clients in time.
    known_rows: BTreeSet<u64>,
}

/// The requests of one incarnation of a client.
#[derive(Clone, Copy, Debug, Default)]
struct Requests {
    /// The last one that it has sent.
    last: Option<Asked>,
    /// The earliest begin of its timeout. It can have waited for its link.
    began: Instant,
    /// The same for the next one: the last reply, or the begin of the job.
    next_begins: Instant,
    /// The row in the last reply that had one.
    row: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Grant {
    client: NodeId,
    server: NodeId,
    owner: Owner,
    expire: Expire,
}

/// The fate of the `EXPIRE` that must follow a `SETNX`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Expire {
    Due,
    Omitted,
    Sent { number: u64 },
    Executed,
}

/// Returns `true` if a key or a row is created without an expiry.
pub(super) fn can_stay(config: &LockConfig) -> bool {
    config.design == Design::SetnxExpire || config.design == Design::Database && !config.expires()
}

impl Replies {
    /// Returns `true` if the grant or the `EXPIRE` of this key was lost, late or refused.
    pub(super) fn has_lost_expire(&self, key: StoredKey) -> bool {
        let grant = self.grant.filter(|it| it.client == key.client && it.owner == key.owner);
        grant.is_none_or(|grant| matches!(grant.expire, Expire::Sent { .. }))
    }

    pub(super) fn has_lost_row(&self, id: u64) -> bool {
        !self.known_rows.contains(&id)
    }

    pub(super) fn note_delivery(&mut self, delivery: &Delivery<'_>) {
        // Several attempts can have the same owner.
        if let Some(Asked { request: Request::Create(_), owner, .. }) = delivery.message.asked() {
            self.grant.take_if(|it| it.client == delivery.from && Some(it.owner) == owner);
        }
        let client = delivery.to;
        let Some(requests) = self.clients.get_mut(&client) else { return };
        if let Message::Reply { row, .. } = *delivery.message {
            requests.next_begins = delivery.at;
            requests.row = row.or(requests.row);
        }
        let Some(Asked { number, request: Request::Create(_), owner: Some(owner) }) = requests.last
        else {
            return;
        };
        let machine = delivery.machine(client);
        // In a stall, the reply can wait behind its timeout.
        if !delivery.message.grants(number, owner) || machine.was_stalled(requests.began) {
            return;
        }
        if delivery.config().design == Design::SetnxExpire {
            self.grant = Some(Grant { client, server: delivery.from, owner, expire: Expire::Due });
        } else if delivery.at.since(requests.began) < delivery.config().timeout
            && !machine.had_clock_fault(requests.began)
        {
            self.known_rows.extend(requests.row);
        }
    }

    pub(super) fn note_step(&mut self, look: &Look<'_>) {
        if look.memory(look.node).is_none() {
            return self.note_crash(look.node);
        }
        for (_, fact) in look.facts() {
            match fact {
                Fact::LockRequested => {
                    self.clients.entry(look.node).or_default().next_begins = look.at;
                }
                // The client has used the reply, however late it was.
                Fact::LockAcquired { .. } => {
                    self.known_rows.extend(self.clients.get(&look.node).and_then(|it| it.row));
                }
                _ => {}
            }
        }
        if let Some(asked) = look.sent().filter_map(|(_, _, message)| message.asked()).last() {
            let requests = self.clients.entry(look.node).or_default();
            requests.last = Some(asked);
            requests.began = requests.next_begins;
        }
        if let Some(grant) = &mut self.grant {
            grant.note_step(look);
        }
    }

    /// A server can restart with the key as it was before its `EXPIRE`.
    fn note_crash(&mut self, node: NodeId) {
        self.clients.remove(&node);
        self.grant.take_if(|grant| {
            let is_open = matches!(grant.expire, Expire::Due | Expire::Sent { .. });
            grant.server == node || grant.client == node && is_open
        });
    }
}

impl Grant {
    fn note_step(&mut self, look: &Look<'_>) {
        match self.expire {
            Expire::Due if look.node == self.client => {
                let mut requests = look.sent().filter_map(|(_, _, message)| message.asked());
                if let Some(asked) = requests.find(|it| matches!(it.request, Request::Expire(_))) {
                    self.expire = Expire::Sent { number: asked.number };
                } else if look.sent().next().is_some() || look.facts().next().is_some() {
                    self.expire = Expire::Omitted;
                }
            }
            Expire::Sent { number } if look.node == self.server => {
                let mut replies = look.sent().filter(|(_, to, _)| *to == self.client);
                if replies.any(|(_, _, reply)| is_result(reply, number)) {
                    self.expire = Expire::Executed;
                }
            }
            _ => {}
        }
    }
}

/// Returns `true` for a reply of Redis to this request that is no refusal.
fn is_result(message: &Message, request: u64) -> bool {
    let Message::Redis(redis::Message::Reply { number, reply }) = message else { return false };
    *number == request && !matches!(reply, Reply::Error(_))
}
