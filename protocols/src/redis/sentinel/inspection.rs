//! What figures and invariants read of a Sentinel.

use sim_engine::{Instant, Meaning, NodeId, NodeView, RoleClass, Row, Standing};

use super::failover::Phase;
use super::{Failover, Monitored, Peer, Reconfiguration, Replica, Sentinel};

impl Sentinel {
    /// The monitored master.
    pub const fn master(&self) -> &Monitored {
        &self.master
    }

    /// The replicas.
    pub fn replicas(&self) -> &[Replica] {
        &self.replicas
    }

    /// The number of Sentinels of which a leader needs a majority, this one included.
    pub(super) const fn voters(&self) -> usize {
        self.sentinels.len() + self.vanished + 1
    }

    /// The other Sentinels.
    pub fn peers(&self) -> &[Peer] {
        &self.sentinels
    }

    /// The failover.
    pub const fn failover(&self) -> &Failover {
        &self.failover
    }

    /// Returns `true` if enough Sentinels consider the master down.
    pub const fn is_odown(&self) -> bool {
        self.is_odown
    }

    /// The epoch of the failover that made the master the master.
    pub const fn config_epoch(&self) -> u64 {
        self.config_epoch
    }

    /// The time of the last tick, by the clock of the Sentinel.
    pub const fn last_tick(&self) -> Instant {
        self.last_tick
    }

    /// Returns the role. The epoch is the master, so that a Sentinel has the color of its master.
    pub fn standing(&self) -> Standing {
        let (role, class) = match self.failover.phase {
            Phase::None if self.is_odown => ("odown", RoleClass::Candidate),
            Phase::None if self.master.is_down() => ("sdown", RoleClass::Candidate),
            Phase::None => ("sentinel", RoleClass::Observer),
            Phase::WaitStart => ("election", RoleClass::Candidate),
            _ => ("failover", RoleClass::Candidate),
        };
        Standing { role, class, leads: false, epoch: color(self.current_master()) }
    }

    pub(in crate::redis) fn meanings(&self) -> Vec<Meaning> {
        match self.failover.phase {
            Phase::None if self.is_odown => vec![Meaning::ShownAs("ODOWN")],
            Phase::None if self.master.is_down() => {
                vec![Meaning::Suspects { peer: self.current_master() }, Meaning::ShownAs("SDOWN")]
            }
            Phase::None => vec![Meaning::ObservesLeader],
            // The tick that finds ODOWN usually starts the election, too.
            Phase::WaitStart if self.is_odown => {
                vec![Meaning::Campaigns, Meaning::ShownAs("ODOWN + election")]
            }
            Phase::WaitStart => vec![Meaning::Campaigns],
            _ => vec![Meaning::ReplacesLeader],
        }
    }

    /// Returns the configuration and the last vote.
    pub fn view(&self) -> NodeView {
        let vote = match (self.vote, self.leader_epoch) {
            (Some(vote), epoch) => Row::of_node("last vote", vote, format!(", epoch {epoch}")),
            (None, 0) => Row::plain("last vote", "–"),
            (None, epoch) => Row::plain("last vote", format!("epoch {epoch}")),
        };
        let epoch = format!(", epoch {}", self.config_epoch);
        let rows = vec![Row::of_node("names as master", self.current_master(), epoch), vote];
        NodeView { cells: Vec::new(), rows }
    }
}

impl Replica {
    /// Returns `true` if the replica is being connected to the new master of a failover.
    pub const fn is_synchronizing(&self) -> bool {
        matches!(self.reconfiguration, Reconfiguration::Sent(_) | Reconfiguration::InProgress)
    }
}

fn color(master: NodeId) -> u64 {
    u64::from(master.number()) + 1
}
