//! `CLUSTER FAILOVER`: a replica replaces its master by command.

use sim_engine::{Duration, Instant, NodeId};

use super::Member;
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::mutants::{ENDLESS_PAUSE, NO_CATCH_UP};
use crate::redis::message::Message;
use crate::redis::state::cluster::FailoverMode;
use crate::redis::{Cx, Out, waits};

const TIMEOUT: Duration = Duration::secs(5);

/// A manual failover under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Manual {
    until: Instant,
    phase: Phase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// The master postpones writes for this replica.
    Paused(NodeId),
    /// The replica waits for the offset of the master.
    Requested,
    /// The replica waits for the stream up to this offset.
    CatchingUp(u64),
    /// The replica may start an election.
    Ready,
}

impl Member {
    /// The replica for which this master postpones writes.
    pub(in crate::redis::cluster) fn successor(&self) -> Option<NodeId> {
        if let Phase::Paused(replica) = self.manual?.phase { Some(replica) } else { None }
    }

    pub(in crate::redis::cluster) fn is_paused(&self) -> bool {
        self.successor().is_some()
    }

    /// Returns `true` if this replica waits for the offset of its master.
    pub(in crate::redis::cluster) fn awaits_offset(&self) -> bool {
        self.manual.is_some_and(|it| it.phase == Phase::Requested)
    }

    /// Returns `true` if this replica knows the offset of its master, but has not reached it.
    pub(in crate::redis::cluster) fn is_catching_up(&self) -> bool {
        self.manual.is_some_and(|it| matches!(it.phase, Phase::CatchingUp(_)))
    }

    /// Returns `true` if an election needs no FAIL.
    pub(in crate::redis::cluster) fn is_forced(&self) -> bool {
        self.manual.is_some_and(|it| it.phase == Phase::Ready)
    }

    pub(super) fn fail_over(
        &mut self,
        cx: &mut Cx<'_>,
        mode: FailoverMode,
        out: &mut Out,
    ) -> Result<(), &'static str> {
        let master = self.master().ok_or("You should send CLUSTER FAILOVER to a replica")?;
        let phase = match mode {
            FailoverMode::Takeover => {
                // There are no votes, so this works in a minority, and the epoch may not be unique.
                let epoch = self.bumped_epoch();
                let slots = self.claim.slots.clone();
                self.take_slots();
                self.bump_epoch(Some(ClusterFact::Takeover { epoch, slots }), out);
                self.replace_master(cx, out);
                return Ok(());
            }
            FailoverMode::Force => Phase::Ready,
            _ if self.fail.contains_key(&master)
                || self.is_small() && !self.links.contains_key(&master) =>
            {
                return Err("Master is down or failed, please use CLUSTER FAILOVER FORCE");
            }
            FailoverMode::Coordinated => {
                self.send(master, Message::MfStart, out);
                Phase::Requested
            }
        };
        ClusterFact::ManualFailoverAccepted.emit(out);
        self.manual = Some(Manual { until: cx.monotonic() + TIMEOUT, phase });
        Ok(())
    }

    pub(super) fn pause_for(&mut self, cx: &mut Cx<'_>, by: NodeId, out: &mut Out) {
        if self.conf().master(by) == Some(self.id) {
            out.explain_wait(|| {
                let length = (cx.monotonic() + TIMEOUT).since(self.manual?.until);
                Some(waits::for_successor(self.successor()?, length))
            });
            // The offset must stand still, so that the replica can reach it.
            self.manual =
                Some(Manual { until: cx.monotonic() + TIMEOUT, phase: Phase::Paused(by) });
            ClusterFact::ManualFailoverRequested { by }.emit(out);
            self.ping(cx, by, out);
        }
    }

    pub(super) fn on_master_paused(&mut self, offset: u64, out: &mut Out) {
        if let Some(manual) = self.manual.as_mut().filter(|it| it.phase == Phase::Requested) {
            manual.phase = Phase::CatchingUp(offset);
            ClusterFact::ManualFailoverOffset { offset }.emit(out);
        }
    }

    pub(super) fn continue_manual_failover(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.is_paused() && cx.mutant(ENDLESS_PAUSE) {
            return;
        }
        let Some(manual) = &mut self.manual else { return };
        if matches!(manual.phase, Phase::CatchingUp(_)) && cx.mutant(NO_CATCH_UP) {
            manual.phase = Phase::CatchingUp(self.server.position().offset);
        }
        if cx.monotonic() > manual.until {
            out.explain_wait(|| Some(waits::for_successor(self.successor()?, TIMEOUT)));
            self.manual = None;
            ClusterFact::ManualFailoverTimeout.emit(out);
        } else if manual.phase == Phase::CatchingUp(self.server.position().offset) {
            // The replica has each write of the paused master (`clusterHandleManualFailover`).
            manual.phase = Phase::Ready;
            ClusterFact::ManualFailoverReady.emit(out);
            self.run_election(cx, out);
        }
    }
}
