//! Fault detection: the master checks all nodes, and each node checks the master.

use sim_engine::{NodeId, VecMap, WaitKind};

use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{Alarm, Check, Message};
use crate::elasticsearch::waits;

pub(super) const RETRIES_EXCEEDED: &str = "check retry count exceeded";

/// The checks that a node sends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Checks {
    is_master: bool,
    watches: VecMap<NodeId, Watch>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Watch {
    /// That of the follower.
    incarnation: u32,
    /// The number of the check without a reply.
    open: Option<u64>,
    failures: u16,
}

impl Checks {
    pub(super) fn is_watching(&self, peer: NodeId) -> bool {
        self.watches.contains_key(&peer)
    }

    /// Checks these nodes from now on, and no others.
    pub(super) fn watch_only(
        &mut self,
        io: &mut Io<'_, '_>,
        peers: &VecMap<NodeId, u32>,
        is_master: bool,
    ) {
        self.is_master = is_master;
        self.watches.retain(|peer, watch| {
            let stays = peers.get(peer) == Some(&watch.incarnation);
            if !stays {
                io.out.cancel_timer(Alarm::Check(peer.number()));
            }
            stays
        });
        for (&peer, &incarnation) in peers.iter() {
            if peer != io.me() && !self.is_watching(peer) {
                self.watches.insert(peer, Watch { incarnation, open: None, failures: 0 });
                self.restart(io, peer);
            }
        }
    }

    /// Sends a new check in place of the open one.
    pub(super) fn restart(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        let Some(watch) = self.watches.get_mut(&peer) else { return };
        let check = Check {
            number: io.cx.nonce(),
            term: io.disk.term,
            version: io.disk.accepted.version,
            incarnation: watch.incarnation,
        };
        watch.open = Some(check.number);
        let message = if self.is_master { Message::FollowerCheck } else { Message::LeaderCheck };
        io.send(peer, message(check));
        let timeout = io.config().check_times(self.is_master).timeout;
        io.out.set_timer(Alarm::Check(peer.number()), timeout);
    }

    /// Returns `true` if the peer has failed.
    pub(super) fn on_timer(&mut self, io: &mut Io<'_, '_>, peer: NodeId) -> bool {
        let Some(watch) = self.watches.get(&peer) else { return false };
        let config = io.config();
        io.out.explain_wait(|| {
            let is_routine = watch.open.is_none() && watch.failures == 0;
            let kind = if is_routine { WaitKind::Pause } else { WaitKind::Deadline };
            Some(waits::for_check(config, self.is_master, watch.open.is_some(), kind, peer))
        });
        if watch.open.is_some() {
            if self.conclude(io, peer, false) {
                io.out.explain_wait(|| Some(waits::for_retries(config, self.is_master, peer)));
                return true;
            }
            if !io.config().check_times(self.is_master).is_strict {
                return false;
            }
        }
        self.restart(io, peer);
        false
    }

    /// Returns `true` if the peer has failed.
    pub(super) fn on_reply(
        &mut self,
        io: &mut Io<'_, '_>,
        peer: NodeId,
        number: u64,
        is_ok: bool,
    ) -> bool {
        if self.watches.get(&peer).is_none_or(|watch| watch.open != Some(number)) {
            return false;
        }
        let is_final = !is_ok && io.config().check_times(self.is_master).is_strict;
        self.conclude(io, peer, is_ok) || is_final
    }

    fn conclude(&mut self, io: &mut Io<'_, '_>, peer: NodeId, is_ok: bool) -> bool {
        let Some(watch) = self.watches.get_mut(&peer) else { return false };
        let times = io.config().check_times(self.is_master);
        watch.open = None;
        watch.failures = if is_ok { 0 } else { watch.failures + 1 };
        io.out.set_timer(Alarm::Check(peer.number()), times.interval);
        watch.failures >= times.retries
    }
}
