//! The resource that the lock guards. It compares the fencing token atomically with the write.

use sim_engine::{Event, RoleClass, Row, Standing};

use crate::locks::durable::{Delta, Disk, LastWrite};
use crate::locks::facts::Fact;
use crate::locks::message::Message;
use crate::locks::mutants::TOKEN_NOT_TRACKED;
use crate::locks::{Cx, LockNode, Out};

pub(in crate::locks) const STANDING: Standing =
    Standing { role: "store", class: RoleClass::Client, leads: false, epoch: 0 };

pub(in crate::locks) fn step(disk: &mut Disk, cx: &Cx<'_>, event: &Event<LockNode>, out: &mut Out) {
    match *event {
        Event::Message { from: client, message: Message::Write { job, token, is_last } } => {
            // A counter that was lost gives the same token to two jobs: only the first may use it.
            let newer =
                disk.write.filter(|it| token.is_some() && it.job != job && it.token >= token);
            if let Some(LastWrite { client: of, token: highest, .. }) = newer {
                out.emit(Fact::WriteRefused { client, token, highest, of });
            } else {
                let kept = if cx.mutant(TOKEN_NOT_TRACKED) { None } else { token };
                out.persist(disk, Delta::Write(LastWrite { client, job, token: kept }));
                out.emit(Fact::WriteAccepted { client, job, token });
            }
            out.send(client, Message::WriteReply { job, is_last, is_accepted: newer.is_none() });
        }
        Event::DiskFailed => out.halt(),
        _ => {}
    }
}

pub(in crate::locks) fn rows(disk: &Disk) -> Vec<Row> {
    let Some(LastWrite { client, token, .. }) = disk.write else { return Vec::new() };
    let token = token.map(|token| Row::plain("token", token.to_string()));
    token.into_iter().chain([Row::of_node("last write", client, "")]).collect()
}
