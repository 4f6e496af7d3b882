//! What clients may rely on.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use sim_engine::{EventId, InvariantInfo, Look, NodeId, Reads, VecMap, Violation};

use super::info;
use crate::kit::{Checked, FactInvariant, ServiceNode};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::state::{Change, Path, Session, Watch, WatchKind, Zxid};
use crate::zab::topics::{COMMITS, REPLIES, SESSIONS};

/// The session of the client whose step this is.
pub(super) fn own_session(look: &Look<'_, ZabNode>) -> Option<Session> {
    let ServiceNode::Client(client) = look.memory(look.node)? else { return None };
    client.router().session()
}

/// A session never sees an older state than before, even after it has moved to another server.
#[derive(Debug, Default)]
pub struct SessionOrder {
    seen: VecMap<Session, (Zxid, EventId)>,
}

impl SessionOrder {
    /// The newest state that a session has seen.
    pub(super) fn newest(&self, session: Session) -> Zxid {
        self.seen.get(&session).map(|(zxid, _)| *zxid).unwrap_or_default()
    }
}

impl FactInvariant<ZabNode> for SessionOrder {
    const INFO: InvariantInfo = info(
        "session-order",
        "a session never sees older data",
        "the replies to a session come from states that are never older than the ones before; a \
         server answers the calls of a connection in order, and a `sync` involves the leader",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(REPLIES)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        let Fact::ReplyReceived { zxid, .. } = *fact else { return Ok(false) };
        let Some(session) = own_session(look) else { return Ok(false) };
        let Some((last, earlier)) = self.seen.insert(session, (zxid, event)) else {
            return Ok(false);
        };
        if zxid < last {
            // Later replies are still compared with the newest state.
            self.seen.insert(session, (last, earlier));
            let name = look.node_list().name(look.node);
            let why = format!("{name} has seen the state at {last}, and then that at {zxid}");
            return Err(Violation::new(why, [earlier, event]));
        }
        Ok(true)
    }
}

/// An ephemeral node lasts as long as its session, which only the leader can end.
#[derive(Debug, Default)]
pub struct EphemeralLifetime {
    /// The client and the number of each session that a leader has ended.
    ended: BTreeSet<(NodeId, u64)>,
    /// The last reply that each client has received, which shows its session in use.
    last_replies: VecMap<NodeId, EventId>,
}

impl FactInvariant<ZabNode> for EphemeralLifetime {
    const INFO: InvariantInfo = info(
        "ephemeral-lifetime",
        "ephemerals last as long as sessions",
        "an ephemeral node is deleted only after its client has closed the session, or the leader \
         has had no sign of it for its timeout",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(SESSIONS).and(Reads::facts(REPLIES))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        match fact {
            Fact::SessionExpired { client, session, .. }
            | Fact::SessionClosed { client, session } => {
                self.ended.insert((*client, *session));
                Ok(false)
            }
            Fact::EphemeralRemoved { client, path, session }
                if !self.ended.contains(&(*client, *session)) =>
            {
                let node_list = look.node_list();
                let name = node_list.name(look.node);
                let reply = self.last_replies.get(client).copied();
                let client = node_list.name(*client);
                let why =
                    format!("{name} deleted {path}, although the session of {client} is open");
                Err(Violation::new(why, reply.into_iter().chain([event])))
            }
            Fact::ReplyReceived { .. } => {
                self.last_replies.insert(look.node, event);
                Ok(false)
            }
            Fact::EphemeralRemoved { .. } => Ok(true),
            _ => Ok(false),
        }
    }
}

/// A client receives the event of a watch before it sees the change.
#[derive(Debug, Default)]
pub struct WatchOrder {
    /// The committed changes that trigger each watch.
    changes: BTreeMap<Watch, BTreeMap<Zxid, EventId>>,
    /// The state at which each session set a watch.
    watched: BTreeMap<(Session, Watch), Zxid>,
}

impl WatchOrder {
    fn note_change(&mut self, change: Change, zxid: Zxid, event: EventId) {
        let data = |path: Path| Some((WatchKind::Data, path));
        let siblings = |path: Path| path.parent().map(|parent| (WatchKind::Children, parent));
        let watches = match change {
            Change::Create { path, .. } => [siblings(path), None, None],
            Change::Set { path, .. } => [data(path), None, None],
            Change::Delete { path } => {
                [data(path), siblings(path), Some((WatchKind::Children, path))]
            }
            Change::CreateSession { .. } | Change::CloseSession | Change::Error(_) => return,
        };
        for watch in watches.into_iter().flatten() {
            self.changes.entry(watch).or_default().entry(zxid).or_insert(event);
        }
    }
}

/// The transaction that a server applies next after this event of the step.
fn next_applied(look: &Look<'_, ZabNode>, after: EventId) -> Option<Zxid> {
    look.facts().find_map(|(event, fact)| match fact {
        Fact::Applied { zxid, .. } if event > after => Some(*zxid),
        _ => None,
    })
}

impl FactInvariant<ZabNode> for WatchOrder {
    const INFO: InvariantInfo = info(
        "watch-order",
        "watch events come before the change",
        "a client that watches a node receives the event before it can see the change, and only \
         for a watch that it has set",
    );

    fn reads(_: &ZabConfig) -> Reads {
        Reads::facts(COMMITS.and(REPLIES).and(SESSIONS))
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        if let Fact::Committed { zxid, change, .. } = fact {
            self.note_change(*change, *zxid, event);
        }
        if let Fact::EphemeralRemoved { path, .. } = fact
            && let Some(zxid) = next_applied(look, event)
        {
            self.note_change(Change::Delete { path: *path }, zxid, event);
        }
        if let Fact::WatchTriggered { key, .. } = fact {
            self.watched
                .retain(|(session, (_, path)), _| session.client != look.node || path != key);
        }
        let (Fact::ReplyReceived { zxid, .. }, Some(ServiceNode::Client(client))) =
            (fact, look.memory(look.node))
        else {
            return Ok(false);
        };
        let Some(own) = client.router().session() else { return Ok(false) };
        let watched: Vec<Watch> = client.router().watched().collect();
        // Watches end with their session, also if the client restarts.
        self.watched.retain(|(session, watch), _| {
            session.client != look.node || *session == own && watched.contains(watch)
        });
        for watch in &watched {
            let since = *self.watched.entry((own, *watch)).or_insert(*zxid);
            let Some(changes) = self.changes.get(watch) else { continue };
            let next = changes.range((Bound::Excluded(since), Bound::Unbounded)).next();
            if let Some((change, earlier)) = next.filter(|(change, _)| *change <= zxid) {
                let (_, key) = watch;
                let name = look.node_list().name(look.node);
                let why =
                    format!("{name} sees the change {change} of {key}, but no event of its watch");
                return Err(Violation::new(why, [*earlier, event]));
            }
        }
        Ok(!watched.is_empty())
    }
}
