//! `CLIENT PAUSE`: commands wait, and a replica does not execute the stream of its master.

use sim_engine::{Duration, Instant, LinkId};

use super::Server;
use crate::redis::admin::{Admin, Paused};
use crate::redis::message::Message;
use crate::redis::mutants::{ENDLESS_PAUSE, SHORT_PAUSE};
use crate::redis::process::ProcessFact;
use crate::redis::roles::{Port, Timer};
use crate::redis::{Cx, Out};

/// No client has this number.
pub(super) const UNPAUSE: Timer = Timer::Wait(1 << u16::BITS);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ClientPause {
    paused: Paused,
    end: Instant,
    /// The commands of an administrator that no client can send.
    postponed: Vec<Admin>,
    /// The replicas whose handshake has begun.
    greeted: Vec<LinkId<Port>>,
}

impl Server {
    /// The commands that `CLIENT PAUSE` delays now.
    pub(in crate::redis) fn paused_commands(&self) -> Option<Paused> {
        self.client_pause.as_ref().map(|pause| pause.paused)
    }

    /// `pauseClients`: a second pause can only extend the first.
    pub(super) fn pause_clients(
        &mut self,
        cx: &Cx<'_>,
        paused: Paused,
        length: Duration,
        out: &mut Out,
    ) {
        let now = cx.monotonic();
        let length =
            if cx.mutant(SHORT_PAUSE) { Duration::nanos(length.as_nanos() / 2) } else { length };
        let new = || ClientPause { paused, end: now, postponed: Vec::new(), greeted: Vec::new() };
        let pause = self.client_pause.get_or_insert_with(new);
        pause.paused = pause.paused.max(paused);
        pause.end = pause.end.max(now + length);
        let length = pause.end.since(now);
        if !cx.mutant(ENDLESS_PAUSE) {
            out.set_timer(UNPAUSE, length);
        }
        out.emit(match pause.paused {
            Paused::Writes => ProcessFact::WritesPaused { length }.into(),
            Paused::All => ProcessFact::ClientsPaused { length }.into(),
        });
    }

    /// A pause of all commands also delays `CLIENT UNPAUSE`. Returns whether this one waits.
    pub(super) fn postpone_admin(&mut self, admin: &Admin) -> bool {
        let pause = self.client_pause.as_mut().filter(|pause| pause.paused == Paused::All);
        pause.map(|pause| pause.postponed.push(admin.clone())).is_some()
    }

    /// A replica is a client until its handshake is over. Returns whether its `PING` waits.
    pub(super) fn postpone_handshake(&mut self, link: LinkId<Port>) -> bool {
        let pause = self.client_pause.as_mut().filter(|pause| pause.paused == Paused::All);
        let Some(pause) = pause else { return false };
        if !pause.greeted.contains(&link) {
            pause.greeted.push(link);
        }
        true
    }

    /// The reply must not reach a later connection of that replica.
    pub(super) fn forget_handshake(&mut self, link: LinkId<Port>) {
        if let Some(pause) = &mut self.client_pause {
            pause.greeted.retain(|greeted| *greeted != link);
        }
    }

    pub(super) fn unpause_clients(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(pause) = self.client_pause.take() else { return };
        out.cancel_timer(UNPAUSE);
        out.emit(ProcessFact::ClientsUnpaused.into());
        self.read_stream(cx, out);
        for link in pause.greeted {
            self.on_message(cx, link, Message::Ping, out);
        }
        self.run_in_order(cx, pause.postponed, out);
    }
}
