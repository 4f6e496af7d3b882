//! A database with one row for the lock. Each statement is a durable transaction.

use sim_engine::{Event, NodeId};

use crate::locks::durable::{Delta, Disk, LockRow};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::state::{Granted, Owner, Request};
use crate::locks::{Cx, LockNode, Out};

pub(super) fn step(disk: &mut Disk, cx: &Cx<'_>, event: &Event<LockNode>, out: &mut Out) {
    match *event {
        Event::Received { link, message: Message::Command { number, request, owner } } => {
            let has_expired = |row: &LockRow| row.expires.is_some_and(|at| at <= cx.local_now());
            if let Some(row) = disk.row.filter(has_expired) {
                out.persist(disk, Delta::Row(None));
                out.emit(Fact::LockExpired { owner: row.client });
            }
            let row = execute(disk, cx, (link.peer, owner), request, out);
            out.transmit(link, Message::Reply { number, row });
        }
        Event::DiskFailed => out.halt(),
        _ => {}
    }
}

fn execute(
    disk: &mut Disk,
    cx: &Cx<'_>,
    (by, owner): (NodeId, Owner),
    request: Request,
    out: &mut Out,
) -> Granted {
    let is_own = disk.row.is_some_and(|row| row.owner == owner);
    let (row, fact) = match request {
        Request::Create(ttl) if disk.row.is_none() || is_own && cx.config().recognizes_own => {
            let id = disk.last_id + 1;
            let expires = ttl.map(|ttl| cx.local_now() + ttl);
            (Some(LockRow { id, owner, client: by, expires }), Fact::LockStored { owner: by })
        }
        Request::Create(_) => return None,
        Request::Token | Request::Get => return is_own.then_some(disk.last_id),
        Request::ExpireOwn(_) | Request::DeleteOwn if !is_own => return None,
        Request::Expire(ttl) | Request::ExpireOwn(ttl) => {
            let row = LockRow { expires: Some(cx.local_now() + ttl), ..disk.row? };
            (Some(row), Fact::LockExtended { owner: row.client, by })
        }
        Request::Delete | Request::DeleteOwn => {
            (None, Fact::LockDeleted { owner: disk.row?.client, by })
        }
    };
    out.persist(disk, Delta::Row(row));
    out.emit(fact);
    Some(disk.last_id)
}
